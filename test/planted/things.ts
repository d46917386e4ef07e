/** Slips that give a thing a second owner after an edit. */

import type {Defect} from './defect.ts';

export const things: readonly Defect[] = [
  {
    name: 'a service starts what another node still holds for the service that had the section',
    file: 'ownership/start-request.ts',
    find: 'thingsFree: refuseIfResourceHeld,',
    replace: 'thingsFree: () => null,',
    by: {seeds: 300, from: 4_000_000},
    knownSeed: 4_000_007,
  },
  {
    name: 'a resource that is disabled while it is up is left behind by the stop',
    file: 'engine/inventory/effective-resources.ts',
    find: 'return older.includes(own) ? effectiveResource(own) : one;',
    replace: 'return older.includes(own) && !one.disabled ? effectiveResource(own) : one;',
    by: {seeds: 300, from: 4_000_000},
    knownSeed: 4_000_022,
  },
  {
    name: 'a daemon that starts with files which lack a node needs no proof about that node',
    file: 'engine/change/admit.ts',
    find: 'mayRunHere(known) || dropsMetNode(files, known)',
    replace: 'mayRunHere(known)',
    by: {seeds: 300, from: 4_000_000},
    knownSeed: 4_000_087,
  },
];
