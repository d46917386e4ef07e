/** Slips in switching a node off (fencing.ts, automatic-fencing.ts, power-check.ts ...). */

import type {Defect} from './defect.ts';

export const fencing: readonly Defect[] = [
  {
    name: 'off of a node that the device never knew is taken for a proof',
    file: 'config/cluster/fence-seen.ts',
    find: "if (state !== 'on') return;",
    replace: "if (state === 'unknown') return;",
    by: {scenario: 'fence-never-on'},
    fast: true,
  },
  {
    name: 'a shot that failed is taken for a hit',
    file: 'engine/proof/fencing.ts',
    find: "fence.state = newLife ? 'none' : off ? 'confirmed' : 'failed';",
    replace: "fence.state = newLife ? 'none' : 'confirmed';",
    by: {scenario: 'fence-unreachable'},
    fast: true,
  },
  {
    name: 'a fencing goes on although the node is heard again',
    file: 'engine/proof/fencing.ts',
    find: "const looksAgain = fence.automatic && peer.state === 'silent';",
    replace: 'const looksAgain = fence.attempt < 0;',
    by: {scenario: 'fence-switch-reboots'},
  },
  {
    name: 'of two that both wait, both wait for one turn',
    file: 'engine/service/automatic-fencing.ts',
    find: 'isEarlier || isIdle ? onceMs : onceMs + biasMs(config, node)',
    replace: 'onceMs',
    by: {scenario: 'fence-mutual-unheard-stop'},
  },
  {
    name: 'what nobody has heard of gives precedence',
    file: 'engine/service/automatic-fencing.ts',
    find: 'holds(service) && isTold(service, peer)',
    replace: 'holds(service)',
    by: {scenario: 'fence-mutual-unheard-start'},
  },
  {
    name: 'who has power is not let fire first',
    file: 'engine/proof/power-check.ts',
    find: "answer.state !== 'off' || ",
    replace: '',
    by: {scenario: 'fence-bias'},
  },
  {
    name: 'a device that says off of a living node ends a wait',
    file: 'engine/proof/fence-test.ts',
    find: "if (report.state !== 'on') return;",
    replace: "if (report.state === 'unknown') return;",
    by: {scenario: 'fence-wrong-outlet'},
  },
  {
    name: 'a device that lied is believed again',
    file: 'engine/service/automatic-fencing.ts',
    find: 'fence.lied || isSpent',
    replace: 'isSpent',
    by: {scenario: 'fence-lies'},
  },
  {
    name: 'a node that may be cut off itself fires',
    file: 'ownership/judge-fence.ts',
    find: 'own.isolated || own.pingReachable === false',
    replace: 'own.isolated',
    by: {scenario: 'fence-withheld-by-ping'},
  },
  {
    name: 'who renews its lease in the arbiter is fenced',
    file: 'ownership/judge-fence.ts',
    find: 'peer.arbiter?.present === true || ',
    replace: '',
    by: {scenario: 'fence-withheld-by-etcd'},
  },
  {
    name: 'one of three that came back alone switches the others off',
    file: 'engine/proof/missing-node.ts',
    find: 'answering.length + 1 >= majorityOf(engine)',
    replace: 'answering.length + 1 >= 0',
    by: {scenario: 'fence-missing-alone'},
  },
  {
    name: 'a machine that still boots is switched off',
    file: 'engine/proof/missing-node.ts',
    find: 'return startedMs + powerOnMs;',
    replace: 'return startedMs;',
    by: {scenario: 'fence-missing-late'},
  },
  {
    name: 'what a device said before the daemon ended is forgotten',
    file: 'engine/proof/power-check.ts',
    find: 'device !== null && fence.look.known === deviceMark(device)',
    replace: "device !== null && fence.look.known === ''",
    by: {scenario: 'fence-missing-off'},
  },
];
