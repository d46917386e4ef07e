/** Estimates how much data is written to a dataset, from the sizes of its last snapshots. */

import type {Tree} from './rules/types.ts';
import {callAt} from '../place.ts';
import type {CopyJob} from './job.ts';

/** How many of the last snapshots of each dataset are used for the estimate. */
const snapshotsMax = 6;
const datasetsMax = 50;

/**
 * Estimates how many bytes are written to the dataset in `ms` milliseconds. Null if there are too
 * few snapshots, or if an older ZFS does not report their sizes.
 */
export async function writtenWithin(
  job: CopyJob,
  {dataset, tree}: {readonly dataset: string; readonly tree: Tree},
  ms: number,
): Promise<number | null> {
  const own = tree.datasets[0]!.points.filter(({kind}) => kind === 'snapshot');
  const [first, ...later] = own.slice(-snapshotsMax);
  const last = later.at(-1);
  if (first === undefined || last === undefined || last.createdMs <= first.createdMs) return null;
  const names = tree.datasets.slice(0, datasetsMax).flatMap(({path, points}) => {
    const there = new Set(points.map(({name}) => name));
    return later.flatMap(({name}) => (there.has(name) ? [`${dataset}${path}@${name}`] : []));
  });
  const argv = ['zfs', 'get', '-H', '-p', '-o', 'value', 'written', ...names];
  const {kind, code, stdout} = await callAt(job, null, {argv, action: 'status'});
  const values = stdout.trim().split('\n').map(Number);
  if (kind !== 'exited' || code !== 0 || !values.every((one) => one >= 0)) return null;
  const bytes = values.reduce((sum, one) => sum + one, 0);
  return (bytes * ms) / (last.createdMs - first.createdMs);
}
