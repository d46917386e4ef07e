/**
 * Starts and stops the replicated subvolume of a service.
 *
 * A stop takes a last snapshot and sends it to the other nodes. The snapshot is marked as final if
 * everything else in the service has stopped.
 *
 * A start normally uses the subvolume as it is. But if another node has sent newer data, the start
 * replaces the subvolume with a writable copy of the latest received snapshot. The old subvolume is
 * kept as `former`.
 */

import {judgeStart, unfinishedText, unsent} from '../judge-start.ts';
import type {SubvolumeOriginResource} from './type.ts';
import {isWhole} from '../zfs/rules/judge-promotion.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import {defineDriver, done, failed, neutral, refused, succeeded, unknown} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, Readiness, Untimed} from '../../kit.ts';
import {originKillTarget} from '../../kit/calls-kill-target.ts';
import {byOrder, scheduledReadiness, reportCopied, senderOf, withoutSender} from '../scheduled.ts';
import {callAt} from '../place.ts';
import {renameCommand} from '../../../base/os/linux/snapshot-commands.ts';
import {copyTo, keepHere, takeSnapshot} from './driver.ts';
import {mustKeep} from './kept.ts';
import {writeRun} from './run-number.ts';
import {absentText, standingOf} from './standing.ts';
import {drop, lookAt, order, type BtrfsJob, type CopyPoint, type Store} from './store.ts';

export function createSubvolumeOriginDriver(
  host: DriverHost,
): DefinedDriver<SubvolumeOriginResource> {
  const jobOf = (act: Act<SubvolumeOriginResource>): BtrfsJob => ({
    ...act,
    resource: act.resource.copy,
  });
  return defineDriver(host, {
    type: 'fs.subvolume',
    label: ({copy: {src}}) => `promotion of ${src.label}:${src.path}`,
    describe: ({copy: {src}}, action) =>
      action === 'start'
        ? [
            `# if another node has sent newer data: restore ${src.label}:${src.path} from the ` +
              'received snapshot',
          ]
        : [`# send the latest changes in ${src.label}:${src.path} to the other nodes`],
    probe: async () => neutral('this resource only acts when the service starts or stops'),
    ready: async (act) => byOrder(await ready(jobOf(act)), act.resource.autoTakeover),
    killTarget: async ({resource: {copy}, context}) => originKillTarget(host, copy, context),
    start: (act) => promote(jobOf(act), act.resource),
    stop: (act) => handOver(jobOf(act)),
  });
}

async function ready(job: BtrfsJob): Promise<Readiness> {
  const run = senderOf(job);
  if (run === null) return withoutSender(job);
  const {rid, src} = job.resource;
  const store = await lookAt(job, null, src);
  if (typeof store === 'string') return unknown(store);
  const {copy, last, asOfMs} = standingOf(store, src.path);
  if (copy === null && (last === 0 || !store.subvolumes.has(src.path))) {
    return scheduledReadiness(job, run, {kind: 'never-whole'});
  }
  if (asOfMs !== null) return scheduledReadiness(job, run, {kind: 'whole', asOfMs, final: last});
  // A transfer does not touch the subvolume, and the next start keeps it under another name.
  const remedy = `ha sync update ${job.context.service.name} --rid ${rid} --node ${run.node}`;
  return {...scheduledReadiness(job, run, {kind: 'diverged'}), remedy, isMendedByMove: true};
}

async function promote(
  job: BtrfsJob,
  {autoTakeover}: Pick<SubvolumeOriginResource, 'autoTakeover'>,
): Promise<Untimed> {
  const {context, resource} = job;
  const {src, maxDelayMs} = resource;
  const store = await lookAt(job, null, src);
  if (typeof store === 'string') return refused(store);
  const {copy, last, asOfMs} = standingOf(store, src.path);
  if (copy === null && !store.subvolumes.has(src.path)) return refused(absentText(job), 'absent');
  let text = `${src.label}:${src.path} has all of the service's data`;
  if (!isWhole(context.epoch, last) && !(await hasNobodyMore(job, last))) {
    const judged = judgeStart(job, {
      dataset: `${src.label}:${src.path}`,
      wasOriginal: asOfMs === null,
      isUnused: last === 0,
      asOfMs: asOfMs ?? 0,
      autoTakeover,
      maxDelayMs,
    });
    if (!judged.ok) return refused(judged.text, 'outdated');
    ({text} = judged);
  }
  context.log(text);
  const fault = await takeUp(job, store, copy);
  return fault === null ? done(text) : failed(fault);
}

/**
 * True if all other nodes respond, and none has newer data than this node. The test compares
 * `last`, the epoch of the local data, with the epoch of each other node's data.
 *
 * Comparing `last` with the service's current epoch would be wrong. Even a start that fails before
 * writing anything raises the service's epoch, so up-to-date local data could look outdated.
 */
async function hasNobodyMore(job: BtrfsJob, last: number | null): Promise<boolean> {
  if (last === null) return false;
  const {resource, context, host} = job;
  const others = context.service.nodes.filter((node) => node !== host.node);
  if (others.some((node) => context.gone?.includes(node))) return false;
  const answers = others.map(async (node) => {
    const store = await lookAt(job, node, resource.dst);
    if (typeof store === 'string') return false;
    const theirs = Math.max(store.run ?? 0, ...store.points.map(({epoch}) => epoch));
    if (theirs > 0 || last > 0) return theirs <= last;
    return isEmpty(job, node, store);
  });
  return (await Promise.all(answers)).every(Boolean);
}

/**
 * True if the subvolume on `node` is missing or empty. This test is used if neither this node nor
 * `node` has recorded an epoch, so that epochs can not show whose data is newer. Even without an
 * epoch, `node` could hold data from before replication was configured.
 */
async function isEmpty(job: BtrfsJob, node: NodeName, store: Store): Promise<boolean> {
  const {path} = job.resource.dst;
  if (!store.subvolumes.has(path)) return true;
  const argv = ['find', `${store.top}/${path}`, '-mindepth', '1', '-maxdepth', '1', '-print'];
  const result = await callAt(job, node, {argv, action: 'status'});
  return succeeded(result) && result.stdout === '';
}

/**
 * Makes this node the replication source. If `copy` is not null, the subvolume is first restored
 * from that snapshot. Returns an error message, or null on success.
 *
 * `writeRun` records the current epoch, which marks the work as done. It must come LAST, so that
 * the next start repeats all steps after an interruption.
 */
async function takeUp(job: BtrfsJob, store: Store, copy: CopyPoint | null): Promise<string | null> {
  return (
    (await order(job, null, ['mkdir', '-p', `${store.top}/${store.folder}`])) ??
    (copy === null ? null : await install(job, store, copy)) ??
    (await writeRun(job, store))
  );
}

/**
 * Creates the service's subvolume from a received snapshot. The old subvolume is kept as `former`
 * until the next call, or for good if it has anything that exists only there.
 */
async function install(job: BtrfsJob, store: Store, copy: CopyPoint): Promise<string | null> {
  const {top, folder, subvolumes} = store;
  const {path} = job.resource.src;
  const [fresh, former] = [`${folder}/new`, `${folder}/former`];
  const made = ['btrfs', 'subvolume', 'snapshot', `${top}/${copy.path}`, `${top}/${fresh}`];
  const parent = `${top}/${path}`.replace(/\/[^/]*$/, '');
  const isThere = subvolumes.has(path);
  const hasOthers =
    (store.isFormerUnsent && subvolumes.has(former)) ||
    [...subvolumes.keys()].some((one) => one.startsWith(`${former}/`));
  const isKept = mustKeep(hasOthers ? 'unknown' : 'none');
  const isSent = [...store.common].some((name) => name.endsWith(`.e${store.run}.final`));
  const link = `${top}/${folder}/unsent`;
  const mark = isSent ? ['rm', '-f', link] : ['ln', '-sfn', 'former', link];
  return (
    (isThere && isKept ? await keepForeign(job, store, former) : null) ??
    (await drop(job, null, store, isThere && !isKept ? [fresh, former] : [fresh])) ??
    (await order(job, null, made)) ??
    (isThere ? await order(job, null, mark) : null) ??
    (isThere
      ? await order(job, null, renameCommand(`${top}/${path}`, `${top}/${former}`))
      : null) ??
    (await order(job, null, ['mkdir', '-p', parent])) ??
    (await order(job, null, renameCommand(`${top}/${fresh}`, `${top}/${path}`)))
  );
}

/**
 * Keeps the subvolume `former` under a new name instead of deleting it, because it contains writes
 * that were never sent, or subvolumes of other programs, such as snapper's snapshots. Returns an
 * error message, or null on success.
 */
async function keepForeign(job: BtrfsJob, store: Store, former: string): Promise<string | null> {
  const {top, subvolumes} = store;
  const name = `${former}.e${job.context.epoch}`;
  let free = name;
  // The new name contains the epoch. A retried start has the same epoch, so an earlier attempt
  // could have used this name already. In that case, append a counter.
  for (let count = 2; subvolumes.has(free); count += 1) free = `${name}.${count}`;
  const fault = await order(job, null, renameCommand(`${top}/${former}`, `${top}/${free}`));
  if (fault !== null) return fault;
  job.context.log(
    `${top}/${free} is an old version of ${job.resource.src.path}. It was not deleted, because ` +
      'it may have files or subvolumes that exist only there. When you no longer need them, ' +
      'delete the old version by hand',
  );
  return null;
}

/**
 * Sends the last changes to the other nodes. A failure never prevents the stop. If a node did not
 * receive everything, a later start on that node detects it.
 */
async function handOver(job: BtrfsJob): Promise<Untimed> {
  const {resource, context, host} = job;
  const store = await lookAt(job, null, resource.src);
  if (typeof store === 'string') return unsent(store);
  if (store.run !== context.epoch) {
    return done('nothing to send, because this node only has a replica');
  }
  // `forced` means that this stop rolls back a start with `--force`, so the local data might be
  // outdated. A snapshot taken now would still get the latest epoch, and so would count as newer
  // than the data on the other nodes. Send it only if no other node has newer data.
  if (context.forced === true) {
    const last = store.points.findLast((point) => point.isFinal)?.epoch ?? 0;
    if (!(await hasNobodyMore(job, last))) return unsent('another node might have newer data');
  }
  const isFinal = context.stillRuns !== true;
  const taken = await takeSnapshot(job, isFinal);
  if (taken.kind !== 'done') return unsent(taken.detail);
  const others = context.service.nodes.filter((node) => node !== host.node);
  const sent = others.map(async (node) => {
    const {kind, detail} = await copyTo(job, node);
    if (kind !== 'done') return `${node} lacks the last changes: ${detail}`;
    reportCopied(job, node);
    return isFinal ? `${node} has all data` : `${node} ${unfinishedText}`;
  });
  const detail = (await Promise.all(sent)).join('; ');
  context.log(detail);
  await keepHere(job);
  return done(detail);
}
