/**
 * The table of what arrays and copies do in the daemon. Only a node that has one of them, or a
 * schedule for its files, loads it (see lazy.ts).
 */

import {inTurn} from '../process/in-turn.ts';
import {
  besideGroups,
  groupsFor,
  runGroups,
  timedGroups,
} from '../../drivers/array/daemon/array-copies.ts';
import {DataCopies, type DataPorts} from '../../drivers/copy/daemon/data-copies.ts';
import {tryTransfers} from '../../drivers/copy/daemon/try-transfers.ts';
import {timeCopies} from './timed-copies.ts';
import {runTrial} from '../../drivers/copy/daemon/trials.ts';

export type {ArrayOrder, ArrayPorts} from '../../drivers/array/daemon/array-copies.ts';
export type {DataCopies, DataPorts};
export type Replicas = ReturnType<typeof createReplicas>;

export function createReplicas(ports: DataPorts, copiesIn: Parameters<typeof timeCopies>[1]) {
  const data = new DataCopies(ports);
  const timed = timeCopies(ports, copiesIn);
  const read = inTurn({
    'reading the history of scheduled transfers': () => timed.timetable.history.load(),
    'reading the history of data transfers': () => data.load(),
  });
  const arrays = {besideGroups, groupsFor, runGroups, timedGroups};
  return {...timed, ...arrays, data, read, runTrial, tryTransfers};
}
