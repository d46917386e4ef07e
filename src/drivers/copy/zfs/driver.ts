/**
 * The driver for `[sync#N]` with `type = zfs`. Each sync takes one snapshot of all datasets. Then
 * each receiver gets the changes since the last snapshot that it shares with this node.
 *
 * `zfs hold` protects the new snapshot from deletion BEFORE it is sent. The snapshot is needed to
 * resume an interrupted transfer, and as the base of the next incremental transfer.
 */

import type {ZfsCopyResource} from './type.ts';
import {inWorker} from '../../worker/worker-runs.ts';
import {actOf, timed, type DriverHost} from '../../kit.ts';
import {createCopier, type Copier} from '../copier.ts';
import {copyTo, lookAtBoth} from './copy-to.ts';
import {keepHere} from './keep.ts';
import {lossHere} from './origin.ts';
import {noteRun} from './original-or-copy.ts';
import {takeSnapshot, isExcluded} from './snapshot.ts';
import {tryOut} from './trial.ts';
import type {KeepRule} from '../../../base/common/retention.ts';
import {plural} from '../../../base/common/plural.ts';
import {planCopy, type DatasetPlan, type SendStep} from './rules/plan-copy.ts';
import {planRetention, type Verdict} from './rules/plan-retention.ts';
import type {Dataset, Point, Tree} from './rules/types.ts';
import {nameOf, withConnection, type Place} from '../place.ts';
import {ownOf, type CopyJob} from './job.ts';

/**
 * Maximum number of parallel transfers, one per node. With only one, a slow node would delay the
 * others.
 */
const nodesMax = 4;

export function createZfsCopyDriver(host: DriverHost): Copier<ZfsCopyResource> {
  return createCopier(host, 'task.zfs', {
    label: ({src, targets}) => `zfs of ${src} to ${targets.join(', ')}`,
    noteUse: (resource, context) => noteRun(actOf(host, resource, context)),
    begin: (resource, context) =>
      timed(async () => {
        const job = actOf(host, resource, context);
        await noteRun(job);
        return takeSnapshot(job);
      }),
    copy: (resource, node, context, tell) =>
      inWorker('zfs', copyTo, {...actOf(host, resource, context), ...(tell && {tell})}, node),
    end: (resource, context) => keepHere(actOf(host, resource, context)),
    forecast: (resource, node, context) => foresee(actOf(host, resource, context), node),
    lossHere: (resource, context) => lossHere(actOf(host, resource, context)),
    tryOut: (resource, order, context) =>
      timed(() => tryOut(actOf(host, resource, context), order)),
    nodesMax,
  });
}

// The dry run of a ZFS sync. It lists which snapshots the sync would send, which it would delete,
// and why it would keep the rest.

/** Maximum number of lines for each list of snapshots. */
const linesMax = 50;
const newName = 'NEW';

function foresee(job: CopyJob, place: Place): Promise<readonly string[]> {
  return withConnection(job, place, async (within) => {
    const {resource, host} = job;
    const ends = await lookAtBoth(within, place);
    if (typeof ends === 'string') return [ends];
    const made = madeNow(resource.exclude);
    const source = {...ends.source, datasets: ends.source.datasets.map(made)};
    const {intermediary} = resource;
    const plans = planCopy({...ends, source}, {snapshot: newName, intermediary});
    const [there] = ends.target?.datasets ?? [];
    return [
      ...plans.flatMap((plan) => linesOf(resource.src, plan)),
      ...retention(`here, ${resource.src}`, ownAndNew(job, ends.source), resource.keepHere),
      ...(there === undefined
        ? []
        : retention(
            `on ${nameOf(host, place)}, ${resource.dst}`,
            [...ownOf(job, there), newPoint()],
            resource.keepThere,
          )),
    ];
  });
}

/** The snapshot that a sync would create now. */
const newPoint = (): Point => ({
  kind: 'snapshot',
  name: newName,
  guid: newName,
  txg: Number.MAX_SAFE_INTEGER,
  createdMs: Date.now(),
  holdCount: 0,
  clones: null,
});

function madeNow(exclude: readonly string[]): (one: Dataset) => Dataset {
  return (one) =>
    isExcluded(one.path, exclude) ? one : {...one, points: [...one.points, newPoint()]};
}

function ownAndNew(job: CopyJob, {datasets}: Tree): readonly Point[] {
  return [...ownOf(job, datasets[0]!), newPoint()];
}

function linesOf(src: string, {path, steps, fault}: DatasetPlan): readonly string[] {
  if (fault !== null) return [`would not send ${src}${path}: ${fault}`];
  return steps.map((step) => `would send ${src}${path} ${stepText(step)}`);
}

function stepText(step: SendStep): string {
  if (step.type === 'resume') return 'by resuming the interrupted transfer';
  if (step.type === 'full') return `in full, as of @${step.to}`;
  return `from ${step.from} to @${step.to}${step.all ? ', with intermediate snapshots' : ''}`;
}

function retention(
  where: string,
  own: readonly Point[],
  rules: readonly KeepRule[],
): readonly string[] {
  const past = planRetention(own, rules).filter(({point}) => point.name !== newName);
  const line = ({point, reasons}: Verdict): string =>
    reasons.length === 0
      ? `${where}@${point.name} would be deleted: no retention rule keeps it`
      : `${where}@${point.name} is kept: ${reasons.join(', ')}`;
  const shown = past.slice(-linesMax).map(line);
  const more = past.length - shown.length;
  const older = plural(more, 'older snapshot is', 'older snapshots are');
  return more > 0 ? [`${where}: ${older} not shown`, ...shown] : shown;
}
