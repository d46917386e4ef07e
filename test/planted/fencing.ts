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
    file: 'engine/fencing/fencing.ts',
    find: "fence.state = isBack ? 'none' : off ? 'confirmed' : 'failed';",
    replace: "fence.state = isBack ? 'none' : 'confirmed';",
    by: {scenario: 'fence-unreachable'},
  },
  {
    name: 'a fencing goes on although the node is heard again',
    file: 'engine/fencing/fencing.ts',
    find: "const rechecks = fence.automatic && peer.state === 'silent';",
    replace: 'const rechecks = fence.attempt < 0;',
    by: {scenario: 'fence-switch-reboots'},
  },
  {
    name: 'of two that both wait, both wait for one turn',
    file: 'engine/fencing/fence-turn.ts',
    find: 'isEarlier || isIdle ? 1 : 2',
    replace: '1',
    by: {scenario: 'fence-mutual-unheard-stop'},
  },
  {
    name: 'what nobody has heard of gives precedence',
    file: 'engine/fencing/fence-turn.ts',
    find: 'isStartedOrStarting(service) && hasAcknowledged(service, peer)',
    replace: 'isStartedOrStarting(service)',
    by: {scenario: 'fence-mutual-unheard-start'},
  },
  {
    name: 'a node that has power is taken for off',
    file: 'engine/fencing/power-check.ts',
    find: "if (answer.state !== 'off') return;",
    replace: "if (answer.state === 'unknown') return;",
    by: {scenario: 'fence-bias'},
  },
  {
    name: 'a device that says off of a living node is believed',
    file: 'engine/fencing/power-check.ts',
    find: 'test.wasSeenOn || ',
    replace: 'test.last !== null || ',
    by: {scenario: 'fence-wrong-outlet'},
  },
  {
    name: 'a device that lied is believed again',
    file: 'engine/fencing/automatic-fencing.ts',
    find: '!peer.fence.lied && !isInFenceCooldown',
    replace: '!isInFenceCooldown',
    by: {scenario: 'fence-lies'},
  },
  {
    name: 'the device is asked although the slot of the node still changes',
    file: 'engine/fencing/power-check.ts',
    find: 'medium.kind === (only ?? medium.kind)',
    replace: "medium.kind === (only ?? 'link')",
    by: {scenario: 'fence-lies-beside-disk'},
  },
  {
    name: 'a node that may be cut off itself fires',
    file: 'judge/when-to-fence.ts',
    find: 'own.isolated || own.pingReachable === false',
    replace: 'own.isolated',
    by: {scenario: 'fence-withheld-by-ping'},
  },
  {
    name: 'who renews its lease on the witness is fenced',
    file: 'engine/turn/peer-heartbeats.ts',
    find: 'if (oldEntry !== null) return',
    replace:
      'if (slot.disk === engine.config.witness?.id) return;\n  if (oldEntry !== null) return',
    by: {scenario: 'fence-withheld-by-etcd'},
  },
  {
    name: 'one of three that came back alone switches the others off',
    file: 'engine/fencing/missing-node.ts',
    find: 'answering.length + 1 >= quorumSize(engine)',
    replace: 'answering.length + 1 >= 0',
    by: {scenario: 'fence-missing-alone'},
  },
  {
    name: 'a machine that still boots is switched off',
    file: 'engine/fencing/missing-node.ts',
    find: 'startedMs + config.timing.startupFencingMs - nowMs',
    replace: 'startedMs - nowMs',
    by: {scenario: 'fence-missing-late'},
  },
  {
    name: 'a proof from before the start of this daemon is learned',
    file: 'engine/fencing/reported-off.ts',
    find: 'begunMs < engine.startedMs || ',
    replace: '',
    by: {scenario: 'fence-told-too-old'},
  },
  {
    name: 'what a device said before the daemon ended is forgotten',
    file: 'engine/fencing/power-check.ts',
    find: 'device !== null && fence.power.known === deviceMark(device)',
    replace: "device !== null && fence.power.known === ''",
    by: {scenario: 'fence-missing-off'},
  },
];
