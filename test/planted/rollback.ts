/** Slips in the rollback of a failed start, which the simulator runs as the daemon does. */

import type {Defect} from './defect.ts';

export const rollback: readonly Defect[] = [
  {
    name: 'a rollback leaves optional resources up',
    file: 'failover/run/undo.ts',
    find: 'stage.filter(({step}) => isUndone(step))',
    replace: 'stage.filter(({step}) => isUndone(step) && !step.optional)',
    by: {seeds: 200, from: 14},
    knownSeed: 14,
  },
  {
    name: 'a rollback stops only one of the resources that started side by side',
    file: 'failover/run/undo.ts',
    find: 'isUndone(step)).toReversed()',
    replace: 'isUndone(step)).slice(-1)',
    by: {seeds: 200},
    knownSeed: 34,
  },
];
