/**
 * Compares the file systems that a pool should have mounted with those that it has. The exit code
 * of `zpool import` does not tell: since OpenZFS 2.2 it is 0 even if mounts fail, and a file system
 * whose key is not loaded is skipped without a word. The service would then write to the disk
 * below the mount point, and that data would stay behind when the pool moves.
 */

import {listBytesMax} from '../../../base/common/limits.ts';
import {markProperty} from './rules/copy-mark.ts';
import {answer, call, commandLine, sentence, succeeded} from '../../kit.ts';
import type {ProbeOutcome, Ran} from '../../kit.ts';
import {isWithin, mountAt} from '../../kit/mount-table.ts';
import {readMounts} from '../../fs/read-mounts.ts';
import {parseProperties} from '../../fs/zfs-dataset.ts';
import {poolMounts} from './export-pool.ts';
import type {PoolAct} from './import-pool.ts';

export interface PoolFs {
  readonly name: string;
  readonly mountPoint: string;
}

interface Unmounted extends PoolFs {
  readonly properties: ReadonlyMap<string, string>;
}

async function output(
  act: PoolAct,
  action: 'status' | 'start',
  argv: readonly string[],
): Promise<Ran | string> {
  const result = await call({...act, action, argv, outputBytesMax: listBytesMax});
  return succeeded(result) ? result : sentence(argv.join(' '), result);
}

/**
 * Lists the file systems that an import is meant to mount, outer ones first. Like ZFS, it leaves
 * out everything below a file system with `canmount=noauto`.
 */
export async function listWanted(act: PoolAct): Promise<readonly PoolFs[] | string> {
  const columns = ['-o', 'name,canmount,mountpoint'];
  const argv = ['zfs', 'list', '-H', '-r', '-t', 'filesystem', ...columns, act.resource.name];
  const listed = await output(act, 'status', argv);
  if (typeof listed === 'string') return listed;
  const wanted: PoolFs[] = [];
  const skipped = new Set<string>();
  for (const line of listed.stdout.split('\n').filter((one) => one !== '')) {
    const [name = '', canMount, mountPoint] = line.split('\t');
    if (mountPoint === undefined) return 'the output of "zfs list" was not understood';
    if (canMount === 'noauto' || skipped.has(name.replace(/\/[^/]*$/, ''))) skipped.add(name);
    else if (canMount === 'on' && mountPoint.startsWith('/')) wanted.push({name, mountPoint});
  }
  return wanted.toSorted((one, other) => one.mountPoint.length - other.mountPoint.length);
}

/**
 * Returns those of `wanted` that the mount table lacks. A file system with an `[fs#N]` of its own
 * is left to that resource, and so is what lies inside it while it is stopped.
 */
export async function absentOf(
  {resource, context}: PoolAct,
  wanted: readonly PoolFs[],
): Promise<readonly PoolFs[] | string> {
  const mounts = await readMounts();
  if (typeof mounts === 'string') return mounts;
  const mounted = new Set(poolMounts(mounts, resource.name).map(({source}) => source));
  const own = context.service.resources.flatMap((one) =>
    one.type === 'fs' && !one.disabled ? [one] : [],
  );
  const isLeft = ({name, mountPoint}: PoolFs): boolean =>
    own.some(
      (one) =>
        one.device === name ||
        (isWithin(mountPoint, one.mountPoint) && mountAt(mounts, one.mountPoint) === null),
    );
  return wanted.filter((one) => !mounted.has(one.name) && !isLeft(one));
}

/** True if this host is not meant to mount it: it belongs to a container, or is a replica. */
function isForOthers(properties: ReadonlyMap<string, string>): boolean {
  const isSet = (key: string): boolean => !['-', 'off', undefined].includes(properties.get(key));
  return ['zoned', 'jailed', 'receive_resume_token', markProperty].some(isSet);
}

/** Returns the first file system that should be mounted and is not, or null. */
async function firstUnmounted(
  act: PoolAct,
  wanted: readonly PoolFs[],
): Promise<Unmounted | null | string> {
  const absent = await absentOf(act, wanted);
  if (typeof absent === 'string') return absent;
  for (const one of absent) {
    // An older ZFS refuses the names of properties that it does not have, so ask for all.
    const argv = ['zfs', 'get', '-H', '-o', 'property,value', 'all', one.name];
    const told = await output(act, 'status', argv);
    if (typeof told === 'string') return told;
    const properties = parseProperties(told.stdout);
    if (properties.get('mounted') !== 'yes' && !isForOthers(properties)) {
      return {...one, properties};
    }
  }
  return null;
}

/** The state of a pool that lacks a mount, or may lack one. Null if it has them all. */
export async function mountVerdict(
  act: PoolAct,
  wanted: readonly PoolFs[],
): Promise<ProbeOutcome | null> {
  const found = await firstUnmounted(act, wanted);
  if (typeof found === 'string') return answer('unknown', found);
  return found === null ? null : {...answer('unknown', faultText(found, null)), unfit: true};
}

const isLocked = ({properties}: Unmounted): boolean =>
  properties.get('keystatus') === 'unavailable';

function faultText(one: Unmounted, why: string | null): string {
  const cause = why ?? (isLocked(one) ? 'its key is not loaded' : null);
  const leave = commandLine(['zfs', 'set', 'canmount=noauto', one.name]);
  return (
    `${one.name} is not mounted on ${one.mountPoint}${cause === null ? '' : ` (${cause})`}, ` +
    'so the service would write to the disk below it. If the service does not need it, run ' +
    `this while the pool is imported: ${leave}`
  );
}

/** Mounts what the import has left out. Returns null if nothing is missing, or else a message. */
export async function mountRest(act: PoolAct): Promise<string | null> {
  const wanted = await listWanted(act);
  if (typeof wanted === 'string') return wanted;
  const tried = new Set<string>();
  for (;;) {
    const found = await firstUnmounted(act, wanted);
    if (typeof found === 'string') return found;
    if (found === null) return null;
    if (tried.has(found.name)) return faultText(found, null);
    tried.add(found.name);
    const why = await mountOne(act, found);
    if (why !== null) return faultText(found, why);
  }
}

async function mountOne(act: PoolAct, one: Unmounted): Promise<string | null> {
  const inner = poolMounts(await readMounts(), act.resource.name).find(({mountPoint}) =>
    isWithin(mountPoint, one.mountPoint),
  );
  if (inner !== undefined) return `a mount would now hide ${inner.source}`;
  if (isLocked(one)) {
    // The standard input is empty, so this fails at once if the key must be typed.
    const root = one.properties.get('encryptionroot') ?? one.name;
    const loaded = await output(act, 'start', ['zfs', 'load-key', root]);
    if (typeof loaded === 'string')
      return `its key cannot be loaded from its keylocation: ${loaded}`;
  }
  const mounted = await output(act, 'start', ['zfs', 'mount', one.name]);
  return typeof mounted === 'string' ? mounted : null;
}
