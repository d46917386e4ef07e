/**
 * Tests a replica (`ha dr test`). One of its snapshots is cloned, and the clone is mounted
 * writable. The replica itself is not changed.
 * The daemon finds a running test by its clone in the pool. So a test can also be ended after a
 * restart of the daemon.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {holdTag, markOf} from './rules/copy-names.ts';
import {markProperty} from '../../disk/zpool/rules/copy-mark.ts';
import {arrivedSnapshots, chooseSnapshot} from './rules/choose-snapshot.ts';
import type {Point, Tree} from './rules/types.ts';
import type {TrialOrder} from '../../../base/common/trial.ts';
import {system} from '../../../base/os/system.ts';
import {commandLine, done, failed, refused, succeeded, type Untimed} from '../../kit.ts';
import {foreseeLuns, hideLuns, showLuns} from '../../share/iscsi/trial-luns.ts';
import {loadKey} from '../../disk/zpool/open-datasets.ts';
import {callAt} from '../place.ts';
import {lookAt, order, quietly} from './ask.ts';
import {copyNameOf, type CopyJob} from './job.ts';

export async function tryOut(job: CopyJob, {step, at, dryRun}: TrialOrder): Promise<Untimed> {
  const copy = await copyHere(job);
  if (copy === null) {
    const {rid} = job.resource;
    return refused(
      `${job.host.node} has no replica of ${rid}. To test another node's replica, add --node NODE`,
    );
  }
  if (typeof copy === 'string') return refused(copy);
  const {root} = copy;
  const trial = trialOf(root);
  const origin = await originOf(job, trial);
  if (origin !== null && !origin.startsWith(`${root}@`)) {
    const aside = commandLine(['zfs', 'rename', trial, `${trial}.old`]);
    return refused(
      `${trial} exists, but is not a test clone of ${root}. ha needs this name for the test ` +
        `clone. To free the name, run: ${aside}`,
    );
  }
  if (step === 'end') {
    if (origin === null && !dryRun) await hideLuns(lunsAt(job, {root, trial}));
    if (origin === null) return done(`${root} is not being tested`);
    if (dryRun) return done(`would delete ${trial}, the test clone of ${origin}`);
    return end(job, {root, trial, origin});
  }
  if (origin !== null && step === 'begin') {
    const detail =
      `a test of ${origin} is already running. To test another snapshot, use --move. ` +
      'To end the test, use --end';
    return refused(detail);
  }
  const tree = await lookAt(job, null, root);
  if (tree === null || typeof tree === 'string') return refused(tree ?? `${root} no longer exists`);
  const {points} = tree.datasets[0]!;
  const isNamed = points.some(({name}) => name === at);
  const chosen = chooseSnapshot(isNamed ? points : arrivedSnapshots(tree.datasets), at, Date.now());
  if (!chosen.ok) return refused(`${root}: ${chosen.error}`);
  if (dryRun) {
    const shown = `would make ${root}@${chosen.value.name} available in ${trialFolder(job)}`;
    const luns = foreseeLuns(lunsAt(job, {root, trial}));
    return done([shown, ...luns].join('\n  '));
  }
  if (origin !== null) {
    const ended = await end(job, {root, trial, origin});
    if (ended.kind !== 'done') return ended;
  }
  return begin(job, {root, trial, tree, point: chosen.value});
}

interface Trial {
  readonly root: string;
  readonly trial: string;
}

/**
 * Returns the name of the test clone. The clone is a sibling of the replica, or its child if the
 * replica is a whole pool.
 */
function trialOf(root: string): string {
  return root.includes('/') ? `${root}.trial` : `${root}/trial`;
}

/** Returns what is needed to export the disks of the test clone over iSCSI. */
function lunsAt(job: CopyJob, {root, trial}: Trial) {
  const {host, resource, context} = job;
  const place = {source: resource.src, root, trial, folder: trialFolder(job)};
  return {host, context, place};
}

const tagOf = (job: CopyJob): string => `${holdTag(copyNameOf(job), null)}.trial`;

export function trialFolder({host, resource, context}: CopyJob): string {
  const run = host.environment?.['HA_RUN'] ?? '/run/ha';
  return `${run}/trial/${context.service.name}/${resource.rid.replace('#', '.')}`;
}

/** The dataset that is marked as a copy of this resource. Null if this node has none. */
async function copyHere(job: CopyJob): Promise<{readonly root: string} | string | null> {
  const argv = ['zfs', 'get', '-H', '-s', 'local', '-o', 'name,value', markProperty];
  const result = await callAt(job, null, {argv, action: 'status'});
  if (!succeeded(result)) return `zfs get: ${result.stderr.trim() || result.kind}`;
  const mark = markOf(copyNameOf(job));
  const rows = result.stdout.split('\n').map((line) => line.split('\t'));
  const names = rows.flatMap(([name = '', value]) => (value === mark ? [name] : []));
  // Several datasets can have the mark, if an older replica still exists under another name. In
  // that case, choose the dataset with the configured name (`dst`).
  const {dst} = job.resource;
  if (names.includes(dst)) return {root: dst};
  if (names.length < 2) return names[0] === undefined ? null : {root: names[0]};
  return (
    `cannot tell which dataset to test: the datasets ${names.join(', ')} are each marked ` +
    `as a replica of ${mark}, and none of them has the configured name ${dst}`
  );
}

/**
 * Returns the snapshot from which the test clone was made. `-` if the dataset is not a clone. Null
 * if it does not exist.
 */
async function originOf(job: CopyJob, trial: string): Promise<string | null> {
  const argv = ['zfs', 'get', '-H', '-o', 'value', 'origin', trial];
  const result = await callAt(job, null, {argv, action: 'status'});
  return succeeded(result) ? result.stdout.trim() : null;
}

async function begin(
  job: CopyJob,
  {root, trial, tree, point}: Trial & {readonly tree: Tree; readonly point: Point},
): Promise<Untimed> {
  for (const {path} of tree.datasets.filter(({encrypted}) => encrypted)) {
    const locked = await loadKey(job, `${root}${path}`);
    if (locked !== null) return refused(locked);
  }
  // Hold the snapshot, so that the retention rules do not delete it during the test.
  await quietly(job, null, ['zfs', 'hold', '-r', tagOf(job), `${root}@${point.name}`]);
  const origin = `${root}@${point.name}`;
  const shown: string[] = [];
  for (const {path, isVolume, points} of tree.datasets) {
    if (!points.some(({kind, name}) => kind === 'snapshot' && name === point.name)) continue;
    const place = path === '' && !isVolume ? ['-o', `mountpoint=${trialFolder(job)}`] : [];
    const own = [...place, '-o', 'readonly=off'];
    const names = [`${root}${path}@${point.name}`, `${trial}${path}`];
    const fault = await order(job, null, ['zfs', 'clone', ...own, ...names]);
    if (fault !== null) {
      await end(job, {root, trial, origin});
      return failed(fault);
    }
    shown.push(isVolume ? `${system.zfs.volumes}/${trial}${path}` : `${trialFolder(job)}${path}`);
  }
  const luns = await showLuns(lunsAt(job, {root, trial}));
  if (typeof luns === 'string') {
    await end(job, {root, trial, origin});
    return failed(luns);
  }
  const time = new Date(point.createdMs).toISOString();
  const lines = [
    `a writable copy of ${origin}, as of ${time}, is available at:`,
    ...shown,
    ...luns,
  ];
  return done(lines.join('\n  '));
}

/**
 * Maximum number of attempts to delete the test clone. A clone that was just in use can not be
 * unmounted at once.
 */
const triesMax = 5;
const pauseMs = 200;

async function end(
  job: CopyJob,
  {root, trial, origin}: Trial & {readonly origin: string},
): Promise<Untimed> {
  let fault = await hideLuns(lunsAt(job, {root, trial}));
  if (fault !== null) return failed(fault);
  for (let tries = 0; tries < triesMax; tries += 1) {
    fault = await order(job, null, ['zfs', 'destroy', '-r', trial]);
    if (fault === null || !/busy/.test(fault)) break;
    await sleep(pauseMs);
  }
  if (fault !== null && (await originOf(job, trial)) !== null) {
    const who = `to list the processes that use the test clone: fuser -vm ${trialFolder(job)}`;
    return failed(`${fault} (${who})`);
  }
  await quietly(job, null, ['zfs', 'release', '-r', tagOf(job), origin]);
  return done(`the test of ${root} has ended, and the test clone was deleted`);
}
