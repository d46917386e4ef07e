/**
 * Moves a replicated dataset with its service. The dataset that the service writes to is the
 * original, and the other nodes have copies. The epoch is a number that grows with each start of
 * the service.
 * A stop sends the last changes to the other nodes. Each copy that received everything is marked as
 * complete, with the current epoch. This is not done if a part of the service may still be running.
 * A start turns the copy on this node into the original. An incomplete copy may lack the last
 * writes, so it is only used if an operator forces the start or the configuration allows the loss.
 */

import {judgeStart, unfinishedText, unsent} from '../judge-start.ts';
import type {ZfsOriginResource} from './type.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import {finalProperty, markOf, runProperty} from './rules/copy-names.ts';
import {markProperty} from '../../disk/zpool/rules/copy-mark.ts';
import {isWhole, lossText} from './rules/judge-promotion.ts';
import type {Tree} from './rules/types.ts';
import {defineDriver, done, failed, neutral, refused, succeeded, unknown} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, Readiness, Untimed} from '../../kit.ts';
import {originKillTarget} from '../../kit/calls-kill-target.ts';
import {
  byOrder,
  neverWholeText,
  scheduledReadiness,
  reportCopied,
  senderOf,
  withoutSender,
} from '../scheduled.ts';
import {untilFree} from '../../kit/until-free.ts';
import {openDatasets} from '../../disk/zpool/open-datasets.ts';
import {lookAt, order, quietly} from './ask.ts';
import {copyTo} from './copy-to.ts';
import {copyNameOf, ownOf, type CopyJob} from './job.ts';
import {keepHere} from './keep.ts';
import {takeSnapshot} from './snapshot.ts';
import {standingOf, type Standing} from './original-or-copy.ts';
import {callAt} from '../place.ts';

export function createOriginDriver(host: DriverHost): DefinedDriver<ZfsOriginResource> {
  const jobOf = (act: Act<ZfsOriginResource>): CopyJob => ({
    ...act,
    resource: act.resource.copy,
  });
  return defineDriver(host, {
    type: 'fs.origin',
    label: ({copy}) => `promotion of ${copy.src}`,
    describe: ({copy}, action) =>
      action === 'start'
        ? [`zfs inherit -r -S readonly ${copy.src}`, `zfs inherit ${markProperty} ${copy.src}`]
        : [`# send the latest changes in ${copy.src} to the other nodes`],
    probe: async () => neutral('this resource only acts when the service starts or stops'),
    ready: async (act) => byOrder(await ready(jobOf(act)), act.resource.autoTakeover),
    killTarget: async ({resource: {copy}, context}) => originKillTarget(host, copy, context),
    start: (act) => promote(jobOf(act), act.resource),
    // If a start with `--force` fails, the stop that rolls it back also has the flag `forced`. In a
    // transfer, this flag allows overwriting newer data on the other nodes. A stop must not do
    // that, so clear the flag.
    stop: (act) => handOver(jobOf({...act, context: {...act.context, forced: false}})),
  });
}

/**
 * Describes the data that would be lost if the service started on this node. Null if this node has
 * the original, or does not have the dataset.
 */
export async function lossHere(job: CopyJob): Promise<string | null> {
  const {src} = job.resource;
  const tree = await lookAt(job, null, src);
  if (typeof tree === 'string') return tree;
  if (tree === null) return null;
  const standing = await standingOf(job, null, {dataset: src, tree});
  if (typeof standing === 'string') return standing;
  if (!standing.isCopy) return null;
  if (isHalf(tree)) return halfText(src);
  const times = {asOfMs: asOf(tree), nowMs: Date.now()};
  const bytes = await writtenWithin(job, {dataset: src, tree}, times.nowMs - times.asOfMs);
  return lossText({dataset: src, wasOriginal: false, ...times}, bytes);
}

async function ready(job: CopyJob): Promise<Readiness> {
  const run = senderOf(job);
  if (run === null) return withoutSender(job);
  const {src} = job.resource;
  const tree = await lookAt(job, null, src);
  if (typeof tree === 'string') return unknown(tree);
  if (tree === null) {
    const isImported = job.context.service.resources.some(
      (one) => one.type === 'disk.zpool' && !one.standby && `${src}/`.startsWith(`${one.name}/`),
    );
    if (isImported) return {word: 'n/a', detail: `the pool of ${src} is imported by the start`};
    return scheduledReadiness(job, run, {kind: 'never-whole'});
  }
  const standing = await standingOf(job, null, {dataset: src, tree});
  if (typeof standing === 'string') return unknown(standing);
  if (!standing.isCopy) {
    if (standing.last !== null) return scheduledReadiness(job, run, {kind: 'diverged'});
    return scheduledReadiness(
      job,
      run,
      {kind: 'never-whole'},
      `${src} exists, but is not a replica`,
    );
  }
  if (isPartial(job, tree, standing)) return scheduledReadiness(job, run, {kind: 'never-whole'});
  return scheduledReadiness(job, run, {kind: 'whole', asOfMs: asOf(tree), final: standing.last});
}

/**
 * True if a copy may lack datasets, because no transfer has brought all of them. One that did has
 * left a hold on its snapshot, or with an older ZFS has made the copy read-only.
 */
function isPartial(job: CopyJob, tree: Tree, {last}: Standing): boolean {
  if (isHalf(tree)) return true;
  const root = tree.datasets[0]!;
  const own = ownOf(job, root);
  if (last !== null || !job.resource.recursive) return false;
  // OpenSVC sets no holds.
  if (own.some(({name}) => !name.startsWith('ha.'))) return false;
  return tree.modern ? own.every(({holdCount}) => holdCount === 0) : !root.readonly;
}

/**
 * True if the dataset has no snapshot, which means that the very first transfer to this node was
 * interrupted. The service can not start with such a copy, not even with `--force`.
 */
const isHalf = ({datasets}: Tree): boolean =>
  datasets[0]!.points.every(({kind}) => kind !== 'snapshot');

const halfText = (dataset: string): string =>
  `the first transfer to ${dataset} did not finish, so the service cannot use this replica`;

/**
 * Returns the time of the latest snapshot. If that time differs between the datasets, returns the
 * earliest. Returns 0 if a dataset has no snapshot.
 */
function asOf({datasets}: Tree): number {
  return Math.min(...datasets.map(({points}) => points.at(-1)?.createdMs ?? 0));
}

async function promote(
  job: CopyJob,
  {autoTakeover}: Pick<ZfsOriginResource, 'autoTakeover'>,
): Promise<Untimed> {
  const {resource, context} = job;
  const {src, maxDelayMs} = resource;
  const tree = await lookAt(job, null, src);
  if (typeof tree === 'string') return refused(tree);
  const from = context.forced === true ? undefined : senderOf(job)?.node;
  if (tree === null) {
    if (from !== undefined) return refused(neverWholeText(src, job, from), 'outdated');
    return {...done(`${src} is not on this node`), untouched: true};
  }
  const standing = await standingOf(job, null, {dataset: src, tree});
  if (typeof standing === 'string') return refused(standing);
  const wasOriginal = !standing.isCopy;
  // Epoch 0 means that no start has used this dataset.
  const last = standing.last ?? (wasOriginal ? 0 : null);
  if (!wasOriginal && isHalf(tree)) return refused(halfText(src));
  if (!wasOriginal && from !== undefined && isPartial(job, tree, standing)) {
    return refused(neverWholeText(src, job, from), 'outdated');
  }
  let text = `${src} has all of the service's data`;
  if (!isWhole(context.epoch, last) && !(await hasNobodyMore(job, last))) {
    const judged = judgeStart(job, {
      dataset: src,
      wasOriginal,
      isUnused: last === 0,
      asOfMs: asOf(tree),
      autoTakeover,
      maxDelayMs,
    });
    if (!judged.ok) return refused(judged.text);
    ({text} = judged);
  }
  const locked = await openDatasets(job, src);
  if (locked !== null) return refused(locked);
  context.log(text);
  // Retry while ZFS reports the dataset as busy. It does so for a moment after a transfer, or while
  // another program reads the dataset.
  return untilFree(context, async () => {
    const fault = await takeUp(job, wasOriginal);
    return fault === null ? done(text) : failed(fault);
  });
}

/**
 * Turns the dataset on this node into the original. Returns null if this succeeded. Each step is
 * safe to repeat after an interruption.
 */
async function takeUp(job: CopyJob, wasOriginal: boolean): Promise<string | null> {
  const number = `${runProperty}=${job.context.epoch}`;
  return (
    (wasOriginal ? null : await makeWritable(job)) ??
    (await order(job, null, ['zfs', 'set', number, job.resource.src])) ??
    (wasOriginal ? null : await takeMarkOff(job))
  );
}

/**
 * True if it is certain that no other node has newer data than this node. This compares epochs:
 * `last` is the epoch of the last start that used this node's dataset, and a dataset that a later
 * start has written to has a higher one. If a node does not answer, the result is false, because
 * that node could have newer data.
 */
async function hasNobodyMore(job: CopyJob, last: number | null): Promise<boolean> {
  if (last === null) return false;
  const {resource, context, host} = job;
  const others = context.service.nodes.filter((node) => node !== host.node);
  if (others.some((node) => context.gone?.includes(node))) return false;
  const answers = others.map(async (node) => {
    const tree = await lookAt(job, node, resource.dst);
    if (tree === null) return true;
    if (typeof tree === 'string') return false;
    const theirs = await standingOf(job, node, {dataset: resource.dst, tree});
    if (typeof theirs === 'string') return false;
    if (theirs.last !== null) return theirs.last <= last;
    // The other node's dataset has no epoch to compare with ours, so decide by whether it is a
    // copy.
    //
    // If the service has run here (`last` is not 0), a copy was made from our dataset and can not
    // be newer. If the service has never run here, a copy must have come from a third node, which
    // could have newer data.
    if (last !== 0) return theirs.isCopy;
    // If the other node has snapshots taken by this resource, the service has run on that node.
    // OpenSVC's snapshots do not count, because all nodes have them.
    const taken = ownOf(job, tree.datasets[0]!).filter(({name}) => name.startsWith('ha.'));
    return !theirs.isCopy && taken.length === 0;
  });
  return (await Promise.all(answers)).every(Boolean);
}

async function makeWritable(job: CopyJob): Promise<string | null> {
  const {src} = job.resource;
  // Undo the `readonly=on` that protected the copy. `zfs inherit -S` resets the property to the
  // value that came from the sender, if there is one. An older ZFS does not support -S, so fall
  // back to a plain `zfs inherit`.
  const words = ['zfs', 'inherit', '-r'];
  if (!(await quietly(job, null, [...words, '-S', 'readonly', src]))) {
    const fault = await order(job, null, [...words, 'readonly', src]);
    if (fault !== null) return fault;
  }
  for (const {device, mountPoint} of mountsIn(job)) {
    // Set `canmount=noauto` first. Otherwise ZFS would mount the dataset as soon as `mountpoint` is
    // set below, and again at each boot.
    const noauto = await order(job, null, ['zfs', 'set', 'canmount=noauto', device]);
    const fault =
      noauto ?? (await order(job, null, ['zfs', 'set', `mountpoint=${mountPoint}`, device]));
    if (fault !== null) return fault;
  }
  return null;
}

/**
 * Removes the property that marks the dataset as a copy. This must be the LAST step, so that the
 * dataset is still a copy if an earlier step is interrupted.
 */
async function takeMarkOff(job: CopyJob): Promise<string | null> {
  const {src} = job.resource;
  const fault = await order(job, null, ['zfs', 'inherit', markProperty, src]);
  if (fault === null) await quietly(job, null, ['zfs', 'inherit', finalProperty, src]);
  return fault;
}

/**
 * Returns the `fs` resources of the service that use the replicated dataset or one of its children.
 * Replication does not transfer mount points, so a start on a replica must set them from these
 * resources.
 */
function mountsIn({
  resource,
  context,
}: CopyJob): readonly {readonly device: string; readonly mountPoint: string}[] {
  const {src} = resource;
  return context.service.resources.flatMap((one) =>
    one.type === 'fs' && (one.device === src || one.device.startsWith(`${src}/`)) ? [one] : [],
  );
}

/**
 * Sends the last changes to the other nodes. A failure never prevents the stop. If a node did not
 * receive everything, a later start on that node detects it.
 */
async function handOver(job: CopyJob): Promise<Untimed> {
  const {resource, context, host} = job;
  const tree = await lookAt(job, null, resource.src);
  if (typeof tree === 'string') return unsent(tree);
  const standing =
    tree === null ? null : await standingOf(job, null, {dataset: resource.src, tree});
  if (typeof standing === 'string') return unsent(standing);
  if (standing === null || standing.isCopy) {
    const why =
      standing === null ? 'does not exist on this node' : 'is only a replica on this node';
    return done(`nothing to send, because ${resource.src} ${why}`);
  }
  const isFinal = context.stillRuns !== true;
  // The commands `before` and `after` pause and resume the application. Skip them if the service
  // has stopped completely.
  const still = isFinal ? {...job, resource: {...resource, before: null, after: null}} : job;
  const taken = await takeSnapshot(still);
  if (taken.kind !== 'done') return unsent(taken.detail);
  const others = context.service.nodes.filter((node) => node !== host.node);
  const sent = others.map(async (node) => ({
    node,
    fault: await sendLast(still, node, taken.detail),
  }));
  const ends = await Promise.all(sent);
  const detail = ends
    .map(({node, fault}) =>
      fault === null
        ? `${node} ${isFinal ? 'has all data' : unfinishedText}`
        : `${node} lacks the last changes: ${fault}`,
    )
    .join('; ');
  context.log(detail);
  await keepHere(still, isFinal ? taken.detail : undefined);
  // If the service has stopped completely and another node has received all data, that node can
  // run the service next. So the local dataset stops being the original, and becomes a copy too.
  const isHandedOver = isFinal && ends.some(({fault}) => fault === null);
  const failure = isHandedOver ? await makeCopy(still) : null;
  if (failure === null) return done(detail);
  const warning = `${resource.src} could not be turned into a read-only replica: ${failure}`;
  context.log(warning);
  return done(`${detail}; ${warning}`);
}

/**
 * Sends the last changes to `node`, and marks the copy there as complete by storing the epoch in a
 * ZFS property. If the service might still be running here, more changes could follow, so 0 is
 * stored instead: the copy does not count as complete. Returns null on success, otherwise an error
 * message.
 */
async function sendLast(job: CopyJob, node: NodeName, snapshot: string): Promise<string | null> {
  const {kind, detail, hasArrived} = await copyTo(job, node, snapshot);
  // A transfer can report an error although all data has arrived, for example if the replica could
  // not be made read-only. Only log such an error, and still mark the copy as complete, so that the
  // service can start on `node`.
  if (hasArrived === true) job.context.log(`${node}: ${detail}`);
  else if (kind !== 'done') return detail;
  reportCopied(job, node);
  const last = job.context.stillRuns === true ? 0 : job.context.epoch;
  const words = ['zfs', 'set', `${finalProperty}=${last}`, job.resource.dst];
  return order(job, node, words);
}

/**
 * Turns the original into a copy, in three steps: store the epoch, set the copy mark, and make the
 * dataset read-only. Returns null on success, otherwise an error message.
 * If a step fails, the later ones are skipped, because they would do harm. A dataset with the mark
 * but without the epoch would count as an incomplete copy. A read-only dataset without the mark
 * would not be made writable by the next start.
 */
async function makeCopy(job: CopyJob): Promise<string | null> {
  const {src} = job.resource;
  const mark = `${markProperty}=${markOf(copyNameOf(job))}`;
  for (const property of [`${finalProperty}=${job.context.epoch}`, mark, 'readonly=on']) {
    const fault = await order(job, null, ['zfs', 'set', property, src]);
    if (fault !== null) return fault;
  }
  return null;
}

// Estimates how much data is written to a dataset, from the sizes of its last snapshots.

/** How many of the last snapshots of each dataset are used for the estimate. */
const snapshotsMax = 6;
const datasetsMax = 50;

/**
 * Estimates how many bytes are written to the dataset in `ms` milliseconds. Null if there are too
 * few snapshots, or if an older ZFS does not report their sizes.
 */
async function writtenWithin(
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
  const result = await callAt(job, null, {argv, action: 'status'});
  const values = result.stdout.trim().split('\n').map(Number);
  if (!succeeded(result) || !values.every((one) => one >= 0)) return null;
  const bytes = values.reduce((sum, one) => sum + one, 0);
  return (bytes * ms) / (last.createdMs - first.createdMs);
}
