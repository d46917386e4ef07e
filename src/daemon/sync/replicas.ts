/** What only a node with copies of data, or with a schedule for its files, needs (see lazy.ts). */

import {inTurn} from '../process/in-turn.ts';
import {
  besideGroups,
  groupsFor,
  runGroups,
  timedGroups,
} from '../../drivers/array/daemon/array-copies.ts';
import {DataCopies, type DataPorts} from './data-copies.ts';
import {timeCopies} from './timed-copies.ts';
import {runTrial} from './trials.ts';

export type {ArrayOrder, ArrayPorts} from '../../drivers/array/daemon/array-copies.ts';
export type Replicas = ReturnType<typeof createReplicas>;

export function createReplicas(ports: DataPorts, copiesIn: Parameters<typeof timeCopies>[1]) {
  const data = new DataCopies(ports);
  const timed = timeCopies(ports, copiesIn);
  const read = inTurn({
    'reading the history of scheduled transfers': () => timed.timetable.history.load(),
    'reading the history of data transfers': () => data.load(),
  });
  return {...timed, data, read, besideGroups, groupsFor, runGroups, timedGroups, runTrial};
}
