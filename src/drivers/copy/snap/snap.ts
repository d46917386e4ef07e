/**
 * Lets rsync copy from snapshots (`snap = yes`). rsync runs in a separate mount namespace, in which
 * each source folder is covered by a mount of its snapshot. So rsync uses the same paths as without
 * snapshots.
 *
 * These mounts are invisible to the host, and disappear when rsync exits or is killed. So a
 * leftover snapshot is never mounted, and can not block the deactivation of its volume group.
 */

import {commandLine} from '../../../base/common/shell-word.ts';
import type {PlaceJob} from '../place.ts';
import {
  checkFunction,
  bindCommand,
  withOwnMounts,
} from '../../../base/os/linux/snapshot-commands.ts';
import {findSource, findSources, outermost, volumesOf, type Source} from './sources.ts';
import {detached, output, type Volume} from './volume.ts';

export interface Taken {
  readonly sources: readonly Source[];
  /** The snapshots contain all writes up to this time (ms since 1970). */
  readonly asOfMs: number;
}

/** Timeout for creating one snapshot, ms. It allows for the file system to flush its cache. */
const createMs = 120_000;

/**
 * Takes the snapshots. Each volume is added to `made` before its snapshot is created, so that the
 * caller can clean up after a failure.
 */
export async function takeSnapshots(
  job: PlaceJob,
  paths: readonly string[],
  made: Volume[],
): Promise<Taken | string> {
  const sources = await findSources(job, paths);
  if (typeof sources === 'string') return sources;
  for (const volume of volumesOf(sources)) {
    const fault = await removeSnapshot(job, volume);
    if (fault !== null) return fault;
  }
  const asOfMs = Date.now();
  for (const volume of volumesOf(sources)) {
    if (job.context.signal.aborted) return 'the sync was cancelled';
    made.push(volume);
    // lvcreate is never cancelled, because it could leave the service's volume suspended.
    const created = await output(detached(job, createMs), 'run', volume.create);
    if (typeof created === 'string') return created;
  }
  for (const {volume, inside} of outermost(sources)) {
    const fault = (await volume.lacks?.(job, inside)) ?? null;
    if (fault !== null) return fault;
  }
  return {sources, asOfMs};
}

/** Removes the snapshot if it exists and is ours. Returns null if it is gone, otherwise why not. */
async function removeSnapshot(job: PlaceJob, volume: Volume): Promise<string | null> {
  const exists = await volume.exists(job);
  if (typeof exists === 'string') return exists;
  if (!exists) return null;
  const removed = await output(job, 'run', volume.remove);
  return typeof removed === 'string' ? removed : null;
}

/** Removes snapshots. A failure is only logged, because the next sync tries again. */
export async function removeSnapshots(job: PlaceJob, volumes: readonly Volume[]): Promise<void> {
  for (const volume of volumes) {
    const fault = await removeSnapshot(job, volume);
    if (fault !== null) job.context.log(`${volume.snapshot} was not removed: ${fault}`);
  }
}

/**
 * Removes snapshots that were left behind, for example by a crash of the daemon. Only volumes that
 * are mounted on this node are searched, so a snapshot that another node is using is never removed.
 */
export async function removeLeftovers(job: PlaceJob, paths: readonly string[]): Promise<void> {
  const sources: Source[] = [];
  for (const path of paths) {
    const source = await findSource(job, path);
    if (typeof source !== 'string') sources.push(source);
  }
  await removeSnapshots(job, volumesOf(sources));
}

/** Returns why a snapshot has become unusable, or null if all are intact. */
export async function damageOf(job: PlaceJob, {sources}: Taken): Promise<string | null> {
  for (const volume of volumesOf(sources)) {
    const damage = (await volume.damage?.(job)) ?? null;
    if (damage !== null) return damage;
  }
  return null;
}

/**
 * Builds the shell commands for rsync's mount namespace. `mounts` mount the snapshots over the
 * source folders. `checks` verify that each source path leads into its snapshot.
 */
function scriptOf(
  {host}: PlaceJob,
  sources: readonly Source[],
): Record<'mounts' | 'checks', readonly string[]> {
  const volumes = volumesOf(sources);
  const stage = `${host.environment?.['HA_RUN'] ?? '/run/ha'}/snap`;
  const placeOf = ({snapshot}: Volume): string =>
    `${stage}/${volumes.findIndex((one) => one.snapshot === snapshot)}`;
  const mounts = [
    ['mkdir', '-p', ...volumes.map(placeOf)],
    ...volumes.map((volume) => volume.mount(placeOf(volume))),
    ...outermost(sources).map(({volume, inside, folder}) => {
      return bindCommand(`${placeOf(volume)}${inside}`, folder);
    }),
  ];
  const checks = sources.map(({path, volume}) => ['check', path, placeOf(volume)]);
  return {mounts: mounts.map(commandLine), checks: checks.map(commandLine)};
}

/** Returns the command that runs `argv` with the snapshots in place of the sources. */
export function onSnapshots(
  job: PlaceJob,
  {sources}: Taken,
  argv: readonly string[],
): readonly string[] {
  const {mounts, checks} = scriptOf(job, sources);
  const run = ['code=0', '"$@" || code=$?'];
  const lines = [checkFunction, ...mounts, ...checks, ...run, ...checks, 'exit $code'];
  return [...withOwnMounts, 'sh', '-ec', lines.join('; '), 'sh', ...argv];
}

/** For `--dry-run`: returns the commands that a sync would run, or why the sync would fail. */
export async function foreseeSnapshots(
  job: PlaceJob,
  paths: readonly string[],
  argv: readonly string[],
): Promise<readonly string[]> {
  const found = await findSources(job, paths);
  if (typeof found === 'string')
    return [`# the sync would fail, because no snapshot can be taken: ${found}`];
  const volumes = volumesOf(found);
  const {mounts} = scriptOf(job, found);
  return [
    ...volumes.map(({create}) => `${commandLine(create)}  # once for all nodes`),
    commandLine(withOwnMounts),
    ...[...mounts, commandLine(argv)].map((line) => `  ${line}`),
    ...volumes.map(({remove}) => `${commandLine(remove)}  # after the last node`),
  ];
}
