/** Reads the state of one LIO target and its disk from configfs. */

import {readdir, readFile, realpath, stat} from 'node:fs/promises';
import type {IscsiShare} from './type.ts';
import {digestText} from '../../../base/common/hash.ts';
import {lioFolder} from '../../../base/os/linux/share-servers.ts';
import type {Seen, Unit} from './server-types.ts';

export interface LioSeen extends Seen {
  readonly base: string;
  /** The size of the file that is served, bytes. Null if the disk is not a regular file. */
  readonly fileBytes: number | null;
  /**
   * `links` and `folders` list what makes up the iSCSI target in configfs, each in the order of
   * removal. All links must be removed before the folders.
   */
  readonly links: readonly string[];
  readonly folders: readonly string[];
  /**
   * The "adapter" folders in configfs, such as `core/iblock_1`. An adapter is LIO's term for the
   * parent folder of a backstore (the folder that describes one disk). An adapter can be removed
   * only after all backstores in it are gone.
   */
  readonly adapters: readonly string[];
}

const diskKinds = ['iblock', 'fileio'] as const;

/**
 * Returns the configfs folder for a disk. Each disk gets a separate adapter folder. Its number is a
 * hash of the target name, which makes a collision with other programs unlikely.
 */
export function diskPath(
  base: string,
  {iqn}: Pick<IscsiShare, 'iqn'>,
  kind: (typeof diskKinds)[number],
): string {
  const number = Number.parseInt(digestText(iqn).slice(0, 7), 16);
  return `${base}/core/${kind}_${number}/${iqn.replaceAll(':', '.')}`;
}

/**
 * Computes the disk's NAA identifier from its serial number, in the same way as the kernel function
 * spc_parse_naa_6h_vendor_specific.
 */
export function naaOf(company: string, serial: string): string {
  const digits = serial.toLowerCase().replaceAll(/[^\da-f]/g, '');
  return `6${company}${digits.slice(0, 25).padEnd(25, '0')}`;
}

export async function readTree(root: string, share: IscsiShare): Promise<LioSeen> {
  const base = lioFolder(root);
  const target = `${base}/iscsi/${share.iqn}`;
  const groups = await Promise.all((await foldersOf(target, /^tpgt_\d+$/)).map(readGroup));
  // A stop must remove the target's backstore folders, or the disk stays in use. Find them by
  // following the target's links, because a hand-made target can use other folder names than
  // `diskPath` returns.
  const linked = await Promise.all(groups.flatMap(({disks}) => disks).map((one) => realpath(one)));
  const disks = [...diskKinds.map((kind) => diskPath(base, share, kind)), ...linked];
  const others = await thereOf([target, ...disks]);
  const adapters = await thereOf(disks.map((disk) => disk.slice(0, disk.lastIndexOf('/'))));
  const units = groups.flatMap((group) => group.units);
  const clients = groups.flatMap((group) => group.clients);
  const device = await stat(share.device).catch(() => null);
  return {
    base,
    fileBytes: device?.isFile() === true ? device.size : null,
    links: groups.flatMap(({links}) => links),
    folders: [...groups.flatMap(({folders}) => folders), ...others],
    adapters,
    // `others` holds the folders of the target and its backstores that still exist. Report the
    // target as existing while any of them is left, so that a stop cleans up a partly removed
    // target too.
    targets: others.length === 0 ? [] : [{iqn: share.iqn, units, clients}],
  };
}

async function thereOf(paths: readonly string[]): Promise<readonly string[]> {
  const all = [...new Set(paths)];
  const found = await Promise.all(all.map(entriesOf));
  return all.filter((_, index) => found[index] !== null);
}

type Group = Pick<LioSeen, 'links' | 'folders'> & {
  readonly disks: readonly string[];
  readonly units: readonly Unit[];
  readonly clients: readonly string[];
};

async function readGroup(group: string): Promise<Group> {
  const clients = await foldersOf(`${group}/acls`);
  const mapped = (await Promise.all(clients.map((one) => foldersOf(one, /^lun_/)))).flat();
  const luns = await foldersOf(`${group}/lun`, /^lun_/);
  const portals = await foldersOf(`${group}/np`);
  const links = (await Promise.all([...mapped, ...luns].map(linksOf))).flat();
  const isOpen = (await textOf(`${group}/attrib/generate_node_acls`)) === '1';
  const disks = links.filter((link) => link.startsWith(`${group}/lun/`));
  const units = await Promise.all(disks.map(readUnit));
  return {
    links,
    disks,
    folders: [...mapped, ...clients, ...luns, ...portals, group],
    units,
    clients: [...clients.map(lastPart), ...(isOpen ? ['ALL'] : [])],
  };
}

/**
 * Reads one disk. `link` is the symbolic link to the disk, in the folder `lun_NUMBER` of the
 * target.
 */
async function readUnit(link: string): Promise<Unit> {
  const company = (await textOf(`${link}/wwn/company_id`)).replace(/^0x/, '');
  const serial = (await textOf(`${link}/wwn/vpd_unit_serial`)).replace(/^.*: */, '');
  return {
    lun: Number(/\/lun_(\d+)\/[^/]+$/.exec(link)?.[1]),
    device: await textOf(`${link}/udev_path`),
    naa: naaOf(company || '001405', serial),
    isOnline: (await textOf(`${link}/enable`)) === '1',
  };
}

const lastPart = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/**
 * Lists a folder in configfs. Null if the folder does not exist, for example because the kernel
 * module is not loaded.
 */
async function entriesOf(path: string) {
  try {
    return await readdir(path, {withFileTypes: true});
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}

async function foldersOf(path: string, pattern = /./): Promise<readonly string[]> {
  const entries = (await entriesOf(path)) ?? [];
  return entries
    .filter((one) => one.isDirectory() && pattern.test(one.name))
    .map(({name}) => `${path}/${name}`);
}

async function linksOf(path: string): Promise<readonly string[]> {
  const entries = (await entriesOf(path)) ?? [];
  return entries.filter((one) => one.isSymbolicLink()).map(({name}) => `${path}/${name}`);
}

/** Reads a file in configfs. Returns an empty text if the kernel is too old to have this file. */
async function textOf(path: string): Promise<string> {
  return readFile(path, 'utf8').then(
    (text) => text.trim(),
    () => '',
  );
}
