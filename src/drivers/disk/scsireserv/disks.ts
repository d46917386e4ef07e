/**
 * Finds the physical disks that underlie a resource, in two steps. First vgs(8), mdadm(8) or
 * zpool(8) lists the devices of the volume group, array or pool, which works even while the
 * resource is down. Then each device is traced in sysfs to its disks. A multipath disk counts
 * as one.
 */

import {realpath} from 'node:fs/promises';
import {basename, dirname, join} from 'node:path';
import type {DiskSource} from '../../../base/common/disk-source.ts';
import {compareNames, type ResourceId} from '../../../base/common/ids.ts';
import {namesIn, textOf} from '../../../base/os/linux/file-text.ts';
import {call, sentence, type ActContext, type DriverHost} from '../../kit.ts';
import {parseTagged, taggedCommand} from '../../../base/host/pool-label.ts';
import {parsePhysicals, physicalsCommand} from '../volume-group.ts';
import {membersCommand, parseMembers} from '../md/text.ts';
import {poolDisksCommand, parsePoolDisks} from '../zpool/pool-disks.ts';
import type {HostTree} from './paths.ts';

export interface DiskSearch {
  readonly host: DriverHost;
  readonly tree: HostTree;
  readonly rid: ResourceId;
  readonly context: ActContext;
}

/** Thrown to abort the search for disks. The message says why no disk was found. */
class NotFound extends Error {}

/**
 * Maximum number of layers of devices below a device. The search for the underlying disks gives up
 * at this depth, assuming that the devices form a cycle.
 */
const layersMax = 16;

/**
 * Returns the paths of the disks, in the same order on all nodes, or an error message if they can
 * not be found.
 */
export async function findDisks(
  sources: readonly DiskSource[],
  search: DiskSearch,
): Promise<readonly string[] | string> {
  try {
    const found = new Set<string>();
    for (const source of sources) {
      for (const name of await disksOf(source, search)) found.add(name);
    }
    const disks = await Promise.all(
      [...found].map(async (name) => ({name, identity: await identityOf(name, search.tree)})),
    );
    // Sort the disks by their WWN, because their device names differ between nodes.
    disks.sort((one, other) => compareNames(one.identity, other.identity));
    return await Promise.all(disks.map(({name}) => pathOf(name, search.tree)));
  } catch (error) {
    if (!(error instanceof NotFound)) throw error;
    return error.message;
  }
}

/** The configured name of a disk source. The status shows it until the disks have been found. */
export function nameOf(source: DiskSource): string {
  switch (source.kind) {
    case 'device':
      return source.path;
    case 'array':
      return source.uuid;
    default:
      return source.name;
  }
}

async function disksOf(source: DiskSource, search: DiskSearch): Promise<readonly string[]> {
  const devices = await devicesOf(source, search);
  if (devices.length === 0) throw new NotFound(`${nameOf(source)}: none of its disks was found`);
  const entries = await Promise.all(devices.map((device) => entryOf(device)));
  return (await Promise.all(entries.map((name) => wholeDisks(name, search.tree)))).flat();
}

async function devicesOf(source: DiskSource, search: DiskSearch): Promise<readonly string[]> {
  if (source.kind === 'device') return [source.path];
  const found = await askedOf(source, search);
  if (found.includes('[unknown]')) {
    throw new NotFound(`${nameOf(source)}: one of its disks is missing`);
  }
  return found;
}

async function askedOf(
  source: Exclude<DiskSource, {readonly kind: 'device'}>,
  search: DiskSearch,
): Promise<readonly string[]> {
  if (source.kind === 'group') {
    return parsePhysicals(await ask(physicalsCommand(source.name), search), source.name);
  }
  if (source.kind === 'array') return parseMembers(await ask(membersCommand, search), source.uuid);
  const imported = parsePoolDisks(await ask(poolDisksCommand(source.name), search, [0, 1]));
  if (imported.length > 0) return imported;
  // The pool is not imported, so search the disks for labels with the pool's name. Exit code 2
  // means that no disk has such a label.
  return parseTagged(await ask(taggedCommand(source.name), search, [0, 2]));
}

async function ask(
  argv: readonly string[],
  {host, rid, context}: DiskSearch,
  codes: readonly number[] = [0],
): Promise<string> {
  const result = await call({host, resource: {rid}, context, action: 'status', argv});
  if (result.kind === 'exited' && codes.includes(result.code ?? -1)) return result.stdout;
  throw new NotFound(sentence(argv.join(' '), result));
}

/** The name of the device in sysfs. */
async function entryOf(device: string): Promise<string> {
  const real = await realpath(device).catch(() => null);
  if (real === null) throw new NotFound(`${device}: no such device`);
  return basename(real);
}

async function wholeDisks(name: string, tree: HostTree, layer = 0): Promise<readonly string[]> {
  if (layer === layersMax)
    throw new NotFound(`${name} is stacked on more than ${layersMax} layers of devices`);
  const folder = join(tree.sys, name);
  const below = async (names: readonly string[]): Promise<readonly string[]> =>
    (await Promise.all(names.map((one) => wholeDisks(one, tree, layer + 1)))).flat();
  if ((await textOf(join(folder, 'partition'))) !== null) {
    const real = await realpath(folder);
    return below([basename(dirname(real))]);
  }
  if (await isMultipath(name, tree)) return [name];
  const slaves = await namesIn(join(folder, 'slaves'));
  if (slaves.length > 0) return below(slaves);
  // If this device is one path of a multipath disk, return the multipath disk instead. Programs
  // such as vgs(8) may report a single path, because they find the same data on all paths.
  for (const holder of await namesIn(join(folder, 'holders'))) {
    if (await isMultipath(holder, tree)) return [holder];
  }
  return [name];
}

async function isMultipath(name: string, tree: HostTree): Promise<boolean> {
  return (await textOf(join(tree.sys, name, 'dm/uuid')))?.startsWith('mpath-') === true;
}

/** The World Wide Name (WWN) of the disk, or else its name on this node. */
async function identityOf(name: string, {sys}: HostTree): Promise<string> {
  const own = await textOf(join(sys, name, 'device/wwid'));
  const mapped = await textOf(join(sys, name, 'dm/uuid'));
  return own?.replace(/^naa\./, '') ?? mapped?.replace(/^mpath-3?/, '') ?? name;
}

async function pathOf(name: string, {sys, dev}: HostTree): Promise<string> {
  const mapped = await textOf(join(sys, name, 'dm/name'));
  return mapped === null ? join(dev, name) : join(dev, 'mapper', mapped);
}
