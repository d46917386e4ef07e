/**
 * Finds the paths to a SCSI disk in sysfs. A plain disk has one, and a multipath disk has several.
 * A reservation always covers a whole disk. So partitions and volumes are refused.
 */

import {readdir, realpath} from 'node:fs/promises';
import {basename, join} from 'node:path';
import {compareNames} from '../../../base/common/ids.ts';
import {blockFolder} from '../../../base/os/linux/block-devices.ts';
import {textOf} from '../../../base/os/linux/file-text.ts';
import type {ToolName} from './text.ts';
import type {Lun} from './tool.ts';

/** The host's folders, files and programs that this module uses. Tests replace them. */
export interface HostTree {
  readonly sys: string;
  readonly dev: string;
  readonly multipathConf: string;
  readonly tools: Readonly<Record<ToolName, string>>;
}

export const hostTree: HostTree = {
  sys: blockFolder,
  dev: '/dev',
  multipathConf: '/etc/multipath.conf',
  tools: {sg_persist: 'sg_persist', mpathpersist: 'mpathpersist'},
};

const pathsMax = 32;

export async function findLun(device: string, tree: HostTree = hostTree): Promise<Lun | string> {
  const real = await realpath(device).catch(() => null);
  if (real === null) return `${device}: no such device`;
  const folder = join(tree.sys, basename(real));
  if ((await textOf(join(folder, 'partition'))) !== null) {
    return `${device} is a partition, but a SCSI reservation always covers a whole disk`;
  }
  const uuid = await textOf(join(folder, 'dm/uuid'));
  if (uuid === null) return single(device, real, tree);
  if (!uuid.startsWith('mpath-')) {
    return `${device} is a volume, not a disk. Configure the underlying disks instead`;
  }
  const slaves = await readdir(join(folder, 'slaves')).catch((): string[] => []);
  if (slaves.length === 0 || slaves.length > pathsMax) {
    return `${device} has ${slaves.length} paths, but only 1 to ${pathsMax} are supported`;
  }
  const registrations = await registrationsOf(slaves, tree);
  const common = {device, registrations};
  const whole = await usesMpathpersist(tree);
  const paths = slaves.map((name) => `/dev/${name}`).toSorted(compareNames);
  return whole
    ? {...common, ...toolOf('mpathpersist', tree), targets: [real]}
    : {...common, ...toolOf('sg_persist', tree), targets: paths};
}

function single(device: string, real: string, tree: HostTree): Lun {
  return {device, ...toolOf('sg_persist', tree), targets: [real], registrations: 1};
}

function toolOf(tool: ToolName, {tools}: HostTree): Pick<Lun, 'tool' | 'program'> {
  return {tool, program: tools[tool]};
}

/**
 * Returns how many entries with this node's key the disk should list when the key is registered on
 * all paths. Most disks have one entry per path, but a 3PAR array has one per host adapter.
 */
async function registrationsOf(slaves: readonly string[], tree: HostTree): Promise<number> {
  const adapters = new Set<string>();
  for (const name of slaves) {
    const folder = join(tree.sys, name, 'device');
    if ((await textOf(join(folder, 'vendor'))) !== '3PARdata') return slaves.length;
    const address = basename(await realpath(folder).catch(() => name));
    adapters.add(address.split(':')[0]!);
  }
  return adapters.size;
}

/**
 * True if mpathpersist should be used instead of sg_persist, which is the case if multipath.conf
 * has `reservation_key file`. multipathd then also registers our key on paths that appear later.
 */
async function usesMpathpersist(tree: HostTree): Promise<boolean> {
  const conf = await textOf(tree.multipathConf);
  return conf !== null && /^\s*reservation_key\s+"?file"?\s*$/m.test(conf);
}
