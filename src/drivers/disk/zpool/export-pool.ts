/**
 * Exports a pool, escalating while the pool is busy:
 * - First a normal export.
 * - Then unmount the pool's file systems, kill the processes that use them, and export again.
 * - Finally a forced export.
 *
 * If an export hangs, the remaining steps are skipped, because the pool's disks are not responding.
 */

import {call, done, outcomeOf, sentence, type Untimed} from '../../kit.ts';
import {holdersOf, holdersText} from '../../fs/holders.ts';
import type {Mount} from '../../kit/mount-table.ts';
import {onHost} from '../../fs/place.ts';
import {keptElsewhere} from '../../../base/os/linux/mounts.ts';
import {readMounts} from '../../fs/read-mounts.ts';
import {unmount} from '../../fs/unmount.ts';
import {system} from '../../../base/os/system.ts';
import type {PoolAct} from './import-pool.ts';
import {lookPool} from './look-pool.ts';

export function exportCommand(name: string, force: 'plain' | 'forced'): readonly string[] {
  return ['zpool', 'export', ...(force === 'forced' ? ['-f'] : []), name];
}

export async function exportPool(act: PoolAct): Promise<Untimed> {
  const {name} = act.resource;
  const first = await exportOnce(act, 'plain');
  if (isFinal(first)) return first;
  const mounts = poolMounts(await readMounts(), name);
  const held = await heldBy(mounts);
  act.context.log(`${name} is busy${held}: unmounting its file systems`);
  for (const {mountPoint} of mounts.toReversed()) {
    const fault = await unmount({...act, mountPoint, isRemote: false, place: onHost});
    if (fault !== null) act.context.log(fault.detail);
  }
  const second = await exportOnce(act, 'plain');
  if (isFinal(second)) return second;
  const last = await exportOnce(act, 'forced');
  if (isFinal(last)) return last;
  const left = await heldBy(mounts);
  return {...last, detail: `${name} cannot be exported${left || held}: ${last.detail}`};
}

/** True if no further step is useful: the pool is exported, or the export's result is unknown. */
function isFinal(outcome: Untimed): boolean {
  return outcome.kind !== 'failed';
}

async function exportOnce(act: PoolAct, force: 'plain' | 'forced'): Promise<Untimed> {
  const argv = exportCommand(act.resource.name, force);
  const result = await call({...act, action: 'stop', argv});

  const outcome = outcomeOf(argv.join(' '), result);
  if (result.kind === 'timed-out') {
    const hint =
      "the pool's disks might not be responding. If so, only a reboot of this node helps";
    return {...outcome, detail: `${sentence(argv.join(' '), result)}: ${hint}`};
  }
  if (outcome.kind !== 'failed') return outcome;
  const seen = await lookPool(act, act.stats);
  return seen.kind === 'absent' ? done(seen.why) : outcome;
}

/**
 * The mounted file systems of a pool, in the order in which they were mounted. zfs-fuse uses the
 * type `fuse.zfs`.
 */
export function poolMounts(mounts: readonly Mount[] | string, name: string): readonly Mount[] {
  if (typeof mounts === 'string') return [];
  const isOfPool = (source: string): boolean =>
    source.startsWith(name) && ['/', '@', undefined].includes(source[name.length]);
  return mounts.filter(({fsType, source}) => /^(?:fuse\.)?zfs$/.test(fsType) && isOfPool(source));
}

/**
 * Names the processes that use the file systems, as in `, held by ...`. Empty if none are found.
 */
async function heldBy(mounts: readonly Mount[]): Promise<string> {
  const seen = new Map<number, string>();
  for (const {mountPoint} of mounts) {
    const holders = (await holdersOf(mountPoint)).filter(({pid}) => !seen.has(pid));
    for (const holder of holders) seen.set(holder.pid, holdersText([holder]));
  }
  if (seen.size > 0) return `, held by ${[...seen.values()].slice(0, 8).join(', ')}`;
  if (!system.storage.keepsUnmounted) return '';
  const kept = await keptElsewhere((one) => mounts.some(({numbers}) => numbers === one.numbers));
  return kept === null ? '' : `, still mounted in the mount namespace of process ${kept}`;
}
