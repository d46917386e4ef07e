/**
 * Finds out which host used a ZFS pool last. Each disk of the pool has this information in a label,
 * even if the pool is not imported. `zdb -l` prints the label of one disk.
 */

import type {Stats} from 'node:fs';
import {readdir, realpath, stat} from 'node:fs/promises';
import {join} from 'node:path';
import {hostIdOf, type PoolUser} from '../common/host-id.ts';
import {system} from '../os/system.ts';
import {printable} from './output.ts';
import type {RunResult} from './run.ts';

/** Runs a command. `limitMs` is an optional timeout. */
type Ask = (argv: readonly string[], limitMs?: number) => Promise<RunResult>;

export interface PoolPlace {
  readonly name: string;
  /** The folders or devices to search for labels if blkid finds no disk of the pool. */
  readonly devices: readonly string[];
}

/**
 * Maximum number of disk labels that are read in parallel. If blkid has listed the pool's disks,
 * only one batch of this size is read. One batch is enough, because any disk that is still in the
 * pool tells which host used the pool last.
 */
const labelsMax = 32;
/** Maximum number of disks that are searched for the pool. */
const searchedMax = 512;
/** Time limit for reading the label of one disk, ms. */
const labelMsMax = 5_000;

/** Finds the host that used the pool last. Null if no label of the pool is found. */
export async function lastUser({name, devices}: PoolPlace, ask: Ask): Promise<PoolUser | null> {
  const tagged = parseTagged((await askBlkid(name, ask))?.stdout ?? '');
  const isKnown = tagged.length > 0;
  const disks = isKnown ? tagged : await entriesOf(devices);
  const count = Math.min(disks.length, isKnown ? labelsMax : searchedMax);
  const texts: string[] = [];
  for (let at = 0; at < count; at += labelsMax) {
    const some = disks.slice(at, at + labelsMax);
    const printed = some.map((disk) => ask(['zdb', '-l', disk], labelMsMax));
    texts.push(...(await Promise.all(printed)).map(({stdout}) => stdout));
  }
  return newestUser(texts.join('\n'), name);
}

/** The disks that have a label of the pool. Null if neither blkid nor zdb can tell. */
export async function labelledDisks(
  {name, devices}: PoolPlace,
  ask: Ask,
): Promise<readonly string[] | null> {
  const listed = await askBlkid(name, ask);
  const tagged = parseTagged(listed?.stdout ?? '');
  if (tagged.length > 0) return tagged;
  // blkid exits with 2 if no device has the label. It does not look at files.
  if (devices.length === 0) return listed?.code === 2 ? [] : null;
  const found: string[] = [];
  const disks = await entriesOf(devices);
  let isSure = disks.length <= searchedMax;
  for (let at = 0; at < Math.min(disks.length, searchedMax); at += labelsMax) {
    const asked = disks.slice(at, at + labelsMax).map(async (disk) => {
      const {kind, stdout} = await ask(['zdb', '-l', disk], labelMsMax);
      isSure &&= kind === 'exited';
      return newestUser(stdout, name) === null ? [] : [disk];
    });
    found.push(...(await Promise.all(asked)).flat());
  }
  return found.length > 0 || isSure ? found : null;
}

async function askBlkid(name: string, ask: Ask): Promise<RunResult | null> {
  return system.zfs.hasBlkid ? ask(taggedCommand(name)) : null;
}

/**
 * The blkid command that lists the disks of a ZFS pool. blkid reports the pool's name as the LABEL
 * of each of its disks.
 */
export function taggedCommand(name: string): readonly string[] {
  return ['blkid', '-c', '/dev/null', '-o', 'export', '-t', `LABEL=${name}`];
}

export function parseTagged(text: string): readonly string[] {
  return text.split(/\n\s*\n/).flatMap((block) => {
    const isMember = /^TYPE=zfs_member$/m.test(block);
    const [, device] = /^DEVNAME=(.+)$/m.exec(block) ?? [];
    return isMember && device !== undefined ? [device] : [];
  });
}

/**
 * Returns the host that used the pool last, according to the newest label in the output of `zdb
 * -l`. Labels can differ, because a disk that was removed from the pool keeps its old label.
 */
export function newestUser(text: string, pool: string): PoolUser | null {
  let newest: (PoolUser & {readonly txg: bigint}) | null = null;
  for (const label of text.split(/^LABEL \d.*$/m).slice(1)) {
    const of = (key: string): string | undefined =>
      new RegExp(`^ {4}${key}(?:: |=)'?([^'\\n]*)'?$`, 'm').exec(label)?.[1];
    const txg = BigInt(/^\d+$/.exec(of('txg') ?? '')?.[0] ?? '0');
    if (of('name') !== pool || (newest !== null && txg <= newest.txg)) continue;
    const hostId = hostIdOf(BigInt(/^\d+$/.exec(of('hostid') ?? '')?.[0] ?? '0'));
    newest = {name: printable(of('hostname') ?? 'unknown', 100), hostId, txg};
  }
  return newest === null ? null : {name: newest.name, hostId: newest.hostId};
}

/**
 * Expands `paths`, which names disks and folders, to a list of disks. Each disk is listed once,
 * even if several symbolic links lead to it.
 */
async function entriesOf(paths: readonly string[]): Promise<readonly string[]> {
  const found = new Set<string>();
  for (const path of paths) {
    const names = await readdir(path).catch(() => null);
    const entries = names === null ? [path] : names.map((name) => join(path, name));
    for (const entry of entries) {
      const real = await realpath(entry).catch(() => null);
      const stats = real === null ? null : await stat(real).catch(() => null);
      if (real !== null && stats !== null && isDisk(real, stats)) found.add(real);
    }
  }
  return [...found];
}

/**
 * The paths of disks on FreeBSD: by driver name, and by alias such as /dev/gpt/NAME. Disks are
 * character devices there, so only the path tells them from other devices.
 */
const freebsdDisks = [
  /^\/dev\/(?:ada|da|nda|nvd|vtbd|xbd|mmcsd|mfid|mfisyspd|aacd|md)\d/,
  /^\/dev\/(?:gpt|gptid|diskid|label|hast|mirror|multipath|concat|stripe|raid3?|zvol)\/./,
];

/**
 * True if `path` is safe to search for a label: a disk, or a regular file that may be a disk image.
 * Other devices must not be opened. For example, opening and closing /dev/watchdog resets some
 * hosts.
 */
export function isDisk(
  path: string,
  stats: Pick<Stats, 'isFile' | 'isBlockDevice' | 'isCharacterDevice'>,
): boolean {
  if (stats.isFile() || stats.isBlockDevice()) return true;
  return stats.isCharacterDevice() && freebsdDisks.some((disks) => disks.test(path));
}
