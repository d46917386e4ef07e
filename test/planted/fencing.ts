/** Slips in switching a node off (fencing.ts, automatic-fencing.ts, power-check.ts ...). */

import type {Defect} from './defect.ts';

export const fencing: readonly Defect[] = [
  {
    name: 'off of a node that the device never knew is taken for a proof',
    file: 'config/times/fence-seen.ts',
    find: "if (state !== 'on') return;",
    replace: "if (state === 'unknown') return;",
    by: {scenario: 'fence-never-on'},
  },
  {
    name: 'a shot that failed is taken for a hit',
    file: 'engine/proof/fencing.ts',
    find: "fence.state = newLife ? 'none' : off ? 'confirmed' : 'failed';",
    replace: "fence.state = newLife ? 'none' : 'confirmed';",
    by: {scenario: 'fence-unreachable'},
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
    name: 'a node that has power is taken for off',
    file: 'engine/proof/power-check.ts',
    find: "if (answer.state !== 'off') return;",
    replace: "if (answer.state === 'unknown') return;",
    by: {scenario: 'fence-bias'},
  },
  {
    name: 'a device that says off of a living node is believed',
    file: 'engine/proof/power-check.ts',
    find: 'test.hasSaidOn || ',
    replace: 'test.last !== null || ',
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
    file: 'judge/judge.ts',
    find: 'own.isolated || own.pingReachable === false',
    replace: 'own.isolated',
    by: {scenario: 'fence-withheld-by-ping'},
  },
  {
    name: 'who renews its lease in the arbiter is fenced',
    file: 'judge/judge.ts',
    find: ' || peer.arbiter?.present === true',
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
    find: 'startedMs + config.timing.startupFencingMs - nowMs',
    replace: 'startedMs - nowMs',
    by: {scenario: 'fence-missing-late'},
  },
  {
    name: 'a proof from before the start of this daemon is learned',
    file: 'engine/proof/told-off.ts',
    find: 'begunMs < engine.startedMs || ',
    replace: '',
    by: {scenario: 'fence-told-too-old'},
  },
  {
    name: 'what a device said before the daemon ended is forgotten',
    file: 'engine/proof/power-check.ts',
    find: 'device !== null && fence.look.known === deviceMark(device)',
    replace: "device !== null && fence.look.known === ''",
    by: {scenario: 'fence-missing-off'},
  },
];
