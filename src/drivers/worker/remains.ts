/** Ends the programs of a run that the worker has not seen to their end. */

import {unkillableMs} from '../../base/common/ending.ts';
import {markName, type ActionRecord} from '../../base/host/action-records.ts';
import {endGroup, signalGroup} from '../../base/host/process-group.ts';
import {readProcesses, type ProcessSeen} from '../../base/host/process-table.ts';
import {Deadline} from '../../base/os/deadline.ts';

export interface Remains {
  readonly records: readonly ActionRecord[];
  /** Those of the records, and that of the worker if it was lost. */
  readonly marks: readonly string[];
  /** Process groups. They count for one look only, because their numbers are used again. */
  groups: readonly number[];
  /** What the last look has found. A program may have dropped its mark. */
  seen: readonly ProcessSeen[];
}

const readMsMax = 10_000;
const looksMax = 6;

/** Returns null if nothing is left, and closes the records then. Otherwise says what may run. */
export async function endRemains(remains: Remains, graceMs: number): Promise<string | null> {
  let wasEmpty = false;
  for (let look = 0; look < looksMax; look += 1) {
    const found = await find(remains);
    if (found === null) return 'the process table cannot be read';
    // One look can miss a process that is being forked, or whose program is being loaded.
    if (found.length === 0 && wasEmpty) {
      for (const record of remains.records) record.ended();
      return null;
    }
    wasEmpty = found.length === 0;
    const groups = [...new Set(found.map(({pgid}) => pgid))].filter((pgid) => pgid > 1);
    const how = {leaderExited: () => true, graceMs, unkillableMs, signalGroup};
    const ends = await Promise.all(groups.map((pgid) => endGroup({...how, pgid})));
    const stuck = groups.find((_, at) => !ends[at]);
    if (stuck !== undefined) return `process group ${stuck} still exists after SIGKILL`;
  }
  return 'its programs keep starting new processes';
}

async function find(remains: Remains): Promise<readonly ProcessSeen[] | null> {
  const {marks, groups, seen} = remains;
  remains.groups = [];
  const table = await Deadline.in(readMsMax).race(readProcesses(markName), null);
  if (table === null) return null;
  const isOwn = ({pid, pgid, started, mark}: ProcessSeen): boolean =>
    (mark !== null && marks.includes(mark)) ||
    groups.includes(pgid) ||
    seen.some((was) => was.pid === pid && was.pgid === pgid && was.started === started);
  remains.seen = table.filter((one) => one.state !== 'Z' && isOwn(one));
  return remains.seen;
}
