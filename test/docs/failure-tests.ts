/**
 * The tests on real nodes for each failure of docs/internals/safety-evidence.md: a file, and the
 * end of the title of a test in it.
 */

export const failureTests: Readonly<Record<string, readonly (readonly [string, string])[]>> = {
  F01: [
    ['test/cluster/partition.test.ts', 'all cut while the disk lives: nobody takes over'],
    ['test/cluster/partition.test.ts', 'with the disk: one owner at a time, whoever it is'],
  ],
  F02: [['test/cluster/partition.test.ts', 'heard one way only: DEGRADED, and no takeover']],
  F03: [
    ['test/cluster/partition.test.ts', 'one of two cut: shown, and nothing else'],
    ['test/cluster/partition.test.ts', 's on both nodes stops nothing while a link is healthy'],
  ],
  F04: [
    ['test/cluster/stall.test.ts', 'the active one frozen: on return it stops what the other has'],
    [
      'test/vm/daemons.test.ts',
      'a paused machine, a lying controller and a hang never make two owners',
    ],
  ],
  F06: [['test/cluster/partition.test.ts', 'with a disk that hangs: the same']],
  F08: [['test/cluster/stall.test.ts', 'stopped for long: on return it yields to the new owner']],
  F09: [['test/cluster/interfaces.test.ts', 'that comes and goes moves nothing']],
  F10: [
    [
      'test/cluster/takeover.test.ts',
      'started together start the service once, on the first of its list',
    ],
    [
      'test/cluster/takeover.test.ts',
      'dead at once: the one that returns waits for the lease of the other',
    ],
    [
      'test/vm/daemons.test.ts',
      'a paused machine, a lying controller and a hang never make two owners',
    ],
  ],
  F11: [
    [
      'test/cluster/state-directory.test.ts',
      'starts nothing where it is damaged, until a person has looked',
    ],
    [
      'test/cluster/state-directory.test.ts',
      'that was put back from a copy counts on from what the disk knows',
    ],
  ],
  F12: [['test/cluster/service.test.ts', 'is never followed by a start elsewhere']],
  F13: [['test/cluster/scripts.test.ts', 's has failed, and nobody else starts']],
  F14: [
    ['test/cluster/scripts.test.ts', 'that fails half way is undone before the other node starts'],
  ],
  F15: [['test/cluster/scripts.test.ts', 's has failed, and the other node starts it']],
  F16: [['test/cluster/rejoin.test.ts', 'is frozen on both where its class is data']],
  F17: [
    [
      'test/cluster/takeover.test.ts',
      'by kill -9 leaves its service, and adopts it when it is back',
    ],
  ],
  F19: [
    ['test/cluster/forgery.test.ts', 'start nothing, and only the altered withhold a takeover'],
  ],
  F20: [['test/cluster/state-directory.test.ts', 'takes nothing over until there is room']],
  F21: [['test/cluster/rejoin.test.ts', 'is replaced when it is killed, and nothing else happens']],
  F22: [
    [
      'test/cluster/fence.test.ts',
      'with a wrong password fails with an alarm, and nothing is taken over',
    ],
    [
      'test/cluster/fence.test.ts',
      'of a controller that does not answer fails within its time-out',
    ],
    ['test/cluster/fence.test.ts', 'believes no controller that acknowledges and does nothing'],
    ['test/cluster/fence.test.ts', 'proves nothing by its "off": the cut node runs on, alone'],
    [
      'test/vm/daemons.test.ts',
      'a paused machine, a lying controller and a hang never make two owners',
    ],
  ],
  F23: [['test/cluster/fence.test.ts', 'while it lives fences or is fenced: exactly one is left']],
  F24: [['test/cluster/fence.test.ts', 'while it lives fences or is fenced: exactly one is left']],
  F29: [['test/cluster/etcd.test.ts', 'that is gone stops nothing, and proves nothing']],
  F30: [
    ['test/cluster/rejoin.test.ts', 'as the network was split stays on the first when it heals'],
  ],
  F37: [['test/cluster/partition.test.ts', 'that forget the groups are heard by copies']],
  F38: [
    [
      'test/cluster/uptime.test.ts',
      'pass the end of 32 bits of milliseconds, and take over after it',
    ],
  ],
  F39: [
    ['test/cluster/interfaces.test.ts', 'that is switched off and on again is used again'],
    ['test/cluster/interfaces.test.ts', 'that gets another address goes on'],
  ],
};
