/**
 * The driver for `[sync#N]` with `type = btrfs`. Each sync takes one snapshot and sends it to the
 * other nodes, incrementally if sender and receiver share an earlier snapshot. A transfer can not
 * damage the receiver's existing data, because each received snapshot is separate and read-only.
 * When the service starts on the receiver, its subvolume is recreated from the latest snapshot.
 */

import type {BtrfsCopyResource} from './type.ts';
import type {KeepRule} from '../../../base/common/retention.ts';
import {planRetention} from '../zfs/rules/plan-retention.ts';
import {inWorker} from '../../worker/worker-runs.ts';
import {actOf, done, failed, refused, sentence, succeeded, timed} from '../../kit.ts';
import type {DriverHost, Untimed} from '../../kit.ts';
import {createCopier, type Copier, type CopyOutcome} from '../copier.ts';
import {betweenTriggers} from '../freeze.ts';
import {runJoined, slowStage, type Stage} from '../joined.ts';
import {nameOf, withConnection, type Place} from '../place.ts';
import {renameCommand} from '../../../base/os/linux/snapshot-commands.ts';
import {keepIfReplaced, keepIfUnknown, KeptSubvolumes} from './kept.ts';
import {noteRun} from './run-number.ts';
import {lossHere} from './standing.ts';
import {
  brokenIn,
  drop,
  folderOf,
  lookAt,
  order,
  pointName,
  wholeName,
  type BtrfsJob,
  type CopyPoint,
  type Store,
} from './store.ts';

/** Maximum number of parallel transfers, one per node. */
const nodesMax = 4;

export function createBtrfsCopyDriver(host: DriverHost): Copier<BtrfsCopyResource> {
  const kept = new KeptSubvolumes();
  return createCopier(host, 'task.btrfs', {
    label: ({src, targets}) => `btrfs of ${src.label}:${src.path} to ${targets.join(', ')}`,
    noteUse: (resource, context) => noteRun(actOf(host, resource, context)),
    begin: (resource, context) => timed(() => takeSnapshot(actOf(host, resource, context), false)),
    copy: (resource, node, context) =>
      inWorker('btrfs', copyTo, actOf(host, resource, context), node),
    end: (resource, context) => keepHere(actOf(host, resource, context)),
    forecast: (resource, node, context) => foresee(actOf(host, resource, context), node),
    lossHere: (resource, context) => lossHere(actOf(host, resource, context)),
    kept: (resource, context) => kept.of(actOf(host, resource, context)),
    nodesMax,
  });
}

/** True if the path is in a snapshot folder (`.snap`, `.snapshots`), which is not service data. */
const isSnapshot = (path: string): boolean => /(?:^|\/)\.snap(?:shots)?(?:\/|$)/.test(path);

/**
 * Takes a snapshot. `isFinal` is true if the service is down, so that nothing is written after this
 * snapshot.
 */
export async function takeSnapshot(job: BtrfsJob, isFinal: boolean): Promise<Untimed> {
  const {src} = job.resource;
  const store = await lookAt(job, null, src);
  if (typeof store === 'string') return refused(store);
  const {top, subvolumes, run} = store;
  if (!subvolumes.has(src.path)) {
    return refused(`${src.path} is not a subvolume of ${src.label} on ${job.host.node}`, 'absent');
  }
  const below = [...subvolumes.keys()].find(
    (path) => path.startsWith(`${src.path}/`) && !isSnapshot(path.slice(src.path.length)),
  );
  if (below !== undefined) {
    const remedy = `move ${below} out of ${src.path}, and give it its own [sync#N] section`;
    return refused(
      `the subvolume ${below} would be missing from the replica, because a snapshot of ` +
        `${src.path} does not include nested subvolumes: ${remedy}`,
      'unsupported',
    );
  }
  const name = pointName(Date.now(), run ?? job.context.epoch, isFinal);
  const folder = `${top}/${folderOf(job)}`;
  const made =
    (await keepIfReplaced(job, store)) ??
    (await order(job, null, ['mkdir', '-p', `${folder}/sent`]));
  if (made !== null) return refused(made);
  const argv = ['btrfs', 'subvolume', 'snapshot', '-r', `${top}/${src.path}`];
  const take = (): Promise<string | null> => order(job, null, [...argv, `${folder}/sent/${name}`]);
  // The commands `before` and `after` pause and resume the application. The final snapshot skips
  // them, because the application has already stopped.
  const still = {...job, resource: {...job.resource, before: null, after: null}};
  const fault = await betweenTriggers(isFinal ? still : job, take);
  return fault ?? done(name);
}

export function copyTo(job: BtrfsJob, place: Place): Promise<CopyOutcome> {
  return timed(() => withConnection(job, place, (within) => copyOnce(within, place)));
}

interface Ends {
  readonly source: Store;
  readonly target: Store;
  readonly goal: CopyPoint;
  /** The last snapshot that both nodes have. If there is none, everything must be sent. */
  readonly common?: CopyPoint;
}

async function lookAtBoth(job: BtrfsJob, place: Place): Promise<Ends | string> {
  const {src, dst} = job.resource;
  const [source, target] = await Promise.all([lookAt(job, null, src), lookAt(job, place, dst)]);
  if (typeof source === 'string') return source;
  if (typeof target === 'string') return target;
  const goal = source.points.findLast(({isReceived}) => !isReceived);
  if (goal === undefined)
    return `${src.label}:${src.path} has no snapshot to send, because no sync has created one yet`;
  const there = new Set(target.points.map(({id}) => id));
  const common = source.points.findLast(({id}) => there.has(id));
  return {source, target, goal, ...(common === undefined ? {} : {common})};
}

async function copyOnce(
  job: BtrfsJob,
  place: Place,
): Promise<Untimed & Pick<CopyOutcome, 'asOfMs'>> {
  const ends = await lookAtBoth(job, place);
  if (typeof ends === 'string') return refused(ends);
  const {source, goal, common} = ends;
  if (common !== goal) {
    const fault = (await keepIfUnknown(job, place, ends)) ?? (await send(job, place, ends));
    if (fault !== null) return {...failed(fault), asOfMs: common?.timeMs ?? null};
  }
  // A transfer counts as successful only if the receiver now lists the snapshot.
  const after = await lookAt(job, place, job.resource.dst);
  if (typeof after === 'string') return failed(after);
  const arrived = after.points.find(({id}) => id === goal.id);
  const node = nameOf(job.host, place);
  if (arrived === undefined) return failed(`the snapshot ${goal.name} did not arrive on ${node}`);
  const link = `${source.top}/${source.folder}/to.${node}`;
  await order(job, null, ['ln', '-sfn', goal.name, link]);
  const {keepThere} = job.resource;
  await dropOld(job, place, {store: after, rules: keepThere, isHeld: (one) => one === arrived});
  const {label, path} = job.resource.dst;
  const time = new Date(goal.timeMs).toISOString();
  return {...done(`${label}:${path} is up to date as of ${time}`), asOfMs: goal.timeMs};
}

async function send(
  job: BtrfsJob,
  place: Place,
  {source, target, goal, common}: Ends,
): Promise<string | null> {
  const folder = `${target.top}/${target.folder}/received`;
  const left = await drop(job, place, target, brokenIn(target));
  const ready = left ?? (await order(job, place, ['mkdir', '-p', folder]));
  if (ready !== null) return ready;
  const parent = common === undefined ? [] : ['-p', `${source.top}/${common.path}`];
  const stages: readonly Stage[] = [
    {name: 'btrfs receive', place, argv: ['btrfs', 'receive', '-e', folder]},
    ...slowStage(job.resource.bandwidth),
    {
      name: 'btrfs send',
      place: null,
      argv: ['btrfs', 'send', '-q', ...parent, `${source.top}/${goal.path}`],
    },
  ];
  const results = await runJoined(job, stages, () => undefined);
  const bad = results.findIndex((one) => !succeeded(one));
  if (bad !== -1 || results.length < stages.length) {
    const at = Math.max(0, bad);
    const program = `${stages[at]!.name} on ${nameOf(job.host, stages[at]!.place)}`;
    return sentence(program, results[at]!);
  }
  const arrived = `${folder}/${goal.name}`;
  return order(job, place, renameCommand(arrived, wholeName(arrived)));
}

interface Old {
  readonly store: Store;
  readonly rules: readonly KeepRule[];
  readonly isHeld: (point: CopyPoint) => boolean;
}

/** Maximum number of snapshots deleted after one sync. The next sync deletes the rest. */
const droppedMax = 100;

/** Deletes the snapshots that no retention rule keeps and no later transfer needs. */
async function dropOld(job: BtrfsJob, place: Place, {store, rules, isHeld}: Old): Promise<void> {
  const points = store.points.map((point) => ({
    kind: 'snapshot' as const,
    name: point.path,
    guid: point.id,
    txg: 0,
    createdMs: point.timeMs,
    holdCount: isHeld(point) ? 1 : 0,
    clones: null,
  }));
  const old = planRetention(points, rules).filter(({reasons}) => reasons.length === 0);
  const paths = old.map(({point}) => point.name).slice(0, droppedMax);
  const fault = await drop(job, place, store, paths);
  if (fault !== null) job.context.log(`old snapshots could not be deleted: ${fault}`);
}

/** Deletes old snapshots on this node, after the transfers to all nodes have ended. */
export async function keepHere(job: BtrfsJob): Promise<void> {
  const store = await lookAt(job, null, job.resource.src);
  if (typeof store === 'string') return;
  const isHeld = ({name}: CopyPoint): boolean => store.common.has(name);
  await dropOld(job, null, {store, rules: job.resource.keepHere, isHeld});
}

async function foresee(job: BtrfsJob, place: Place): Promise<readonly string[]> {
  const ends = await withConnection(job, place, (within) => lookAtBoth(within, place));
  if (typeof ends === 'string') return [ends];
  const {label, path} = job.resource.src;
  const since = ends.common === undefined ? 'in full' : `incrementally from ${ends.common.name}`;
  return [`would send ${label}:${path} ${since}`];
}
