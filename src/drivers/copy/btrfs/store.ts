/**
 * Reads what a node has stored about a replicated subvolume. Everything is in one folder at the top
 * of the file system:
 *
 * - `sent/NAME`: snapshots taken on this node
 * - `received/NAME.whole`: complete snapshots from another node
 * - `run`: a symbolic link that stores the epoch in which the subvolume was last used
 * - `to.NODE`: a symbolic link that stores the name of the last snapshot that NODE has received
 * - `former`, `former.eN`, `kept.NAME`: old data that was set aside (kept.ts)
 *
 * The sender adds `.whole` when both ends have reported success. A received snapshot without
 * `.whole` is incomplete.
 *
 * A snapshot's name consists of its time and its epoch. The suffix `final` means that the service
 * wrote nothing more in that epoch: `2026-11-20T22:47:07.123Z.e5.final`.
 */

import type {BtrfsCopyResource, Subvolume} from './type.ts';
import {sentence, succeeded} from '../../kit.ts';
import {callAt, nameOf, type Place, type PlaceJob} from '../place.ts';
import {mountsWithLabel} from './mounts.ts';

export interface BtrfsJob extends PlaceJob {
  readonly resource: BtrfsCopyResource;
}

/** A complete snapshot. */
export interface CopyPoint {
  /** The snapshot's path, relative to the top-level subvolume of the file system. */
  readonly path: string;
  readonly name: string;
  /** Identifies the snapshot. All nodes that have this snapshot use the same id. */
  readonly id: string;
  readonly timeMs: number;
  /** The epoch in which the service last wrote to the data in this snapshot. */
  readonly epoch: number;
  readonly isFinal: boolean;
  readonly isReceived: boolean;
}

/** The UUID of a subvolume, and that of the subvolume of which it is a snapshot, or `-`. */
export interface Lineage {
  readonly uuid: string;
  readonly parent: string;
}

export interface Store {
  /** The mount point of the top-level subvolume. */
  readonly top: string;
  /** The folder with the snapshots and links, relative to the top-level subvolume. */
  readonly folder: string;
  /** The paths of all subvolumes, relative to the top-level subvolume. */
  readonly subvolumes: ReadonlyMap<string, Lineage>;
  /** The complete snapshots. The oldest comes first. */
  readonly points: readonly CopyPoint[];
  /**
   * The service's epoch (a number that grows with each start) when it last used the subvolume on
   * this store's node. Null if it has never used it there.
   */
  readonly run: number | null;
  /**
   * The names of the snapshots that other nodes received last, one per node (from the links
   * `to.NODE`). These snapshots are kept, as the base for the next incremental transfer.
   */
  readonly common: ReadonlySet<string>;
  /** True if `former` may have data that no other node has received (from the link `unsent`). */
  readonly isFormerUnsent: boolean;
}

const whole = '.whole';
const namePattern = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z)\.e(\d{1,15})(\.final)?$/;

export function pointName(wallMs: number, epoch: number, isFinal: boolean): string {
  return `${new Date(wallMs).toISOString()}.e${epoch}${isFinal ? '.final' : ''}`;
}

export const folderOf = ({context, resource}: BtrfsJob): string =>
  `.ha/${context.service.name}.${resource.rid.replace('#', '.')}`;

/** Runs a command that changes something. Returns null if it succeeded, else the reason. */
export async function order(
  job: BtrfsJob,
  place: Place,
  argv: readonly string[],
): Promise<string | null> {
  const result = await callAt(job, place, {argv});
  if (succeeded(result)) return null;
  const program = `${argv.slice(0, 3).join(' ')} on ${nameOf(job.host, place)}`;
  return sentence(program, result);
}

/**
 * Reads a node's snapshots of a subvolume, and the epoch in which the subvolume was last used.
 * Returns an error message if this fails.
 */
export async function lookAt(
  job: BtrfsJob,
  place: Place,
  {label}: Subvolume,
): Promise<Store | string> {
  const mounts = await mountsWithLabel(job, place, label);
  const top = typeof mounts === 'string' ? undefined : mounts.find(({root}) => root === '/');
  if (top === undefined) {
    const line = `LABEL=${label} /srv/${label} btrfs subvolid=5 0 0`;
    const what =
      typeof mounts === 'string' ? mounts : `the top-level subvolume of ${label} is not mounted`;
    return (
      `${what}. Add this line to /etc/fstab on ${nameOf(job.host, place)}, ` +
      `then mount the file system: ${line}`
    );
  }
  const folder = folderOf(job);
  const {mountPoint} = top;
  const listed = ['btrfs', 'subvolume', 'list', '-q', '-u', '-R', mountPoint];
  const linked = ['find', `${mountPoint}/${folder}`, '-maxdepth', '1', '-type', 'l'];
  const [list, links] = await Promise.all([
    callAt(job, place, {argv: listed, action: 'status', outputBytesMax: 16 * 1_024 * 1_024}),
    callAt(job, place, {argv: [...linked, '-printf', String.raw`%f %l\n`], action: 'status'}),
  ]);
  if (!succeeded(list)) {
    return sentence('btrfs subvolume list', list);
  }
  const isNew = links.code === 1 && /No such file/.test(links.stderr);
  if (links.kind !== 'exited' || (links.code !== 0 && !isNew)) {
    return sentence('find', links);
  }
  const {subvolumes, points} = readSubvolumes(list.stdout, folder);
  const {run, ...rest} = readLinks(links.stdout);
  // A start records its epoch in the symlink named `run`. If replication was configured while the
  // service was already running, this symlink can be missing. In that case, use the epoch of the
  // last snapshot that the node has taken itself.
  const sent = points.findLast(({isReceived}) => !isReceived);
  return {top: mountPoint, folder, subvolumes, points, run: run ?? sent?.epoch ?? null, ...rest};
}

function readLinks(text: string): Pick<Store, 'run' | 'common' | 'isFormerUnsent'> {
  const links = text.split('\n').map((line) => line.split(' '));
  const run = links.find(([name]) => name === 'run')?.[1] ?? '';
  const sent = links.flatMap(([name = '', to = '']) => (name.startsWith('to.') ? [to] : []));
  return {
    run: /^\d{1,15}$/.test(run) ? Number(run) : null,
    common: new Set(sent),
    isFormerUnsent: links.some(([name]) => name === 'unsent'),
  };
}

function readSubvolumes(text: string, folder: string): Pick<Store, 'subvolumes' | 'points'> {
  const subvolumes = new Map<string, Lineage>();
  const found: {readonly point: CopyPoint; readonly number: number}[] = [];
  for (const line of text.split('\n')) {
    const [, number, parent = '', received = '', own = '', path] =
      /^ID (\d+) .*?parent_uuid (\S+)\s+received_uuid (\S+)\s+uuid (\S+)\s+path (.+)$/.exec(line) ??
      [];
    if (path === undefined) continue;
    subvolumes.set(path, {uuid: own, parent});
    const point = pointOf(path, folder);
    if (point === null) continue;
    const id = received === '-' ? own : received;
    found.push({point: {...point, path, id}, number: Number(number)});
  }
  // Sort by epoch, then by btrfs subvolume id, which grows with each new snapshot. Timestamps are
  // not used, because the clock may have been set back.
  found.sort((one, two) => one.point.epoch - two.point.epoch || one.number - two.number);
  return {subvolumes, points: found.map(({point}) => point)};
}

/** Parses a snapshot's name. Null if the snapshot is incomplete or belongs to another resource. */
function pointOf(path: string, folder: string): Omit<CopyPoint, 'path' | 'id'> | null {
  const isReceived = path.startsWith(`${folder}/received/`) && path.endsWith(whole);
  if (!isReceived && !path.startsWith(`${folder}/sent/`)) return null;
  const file = path.slice(path.lastIndexOf('/') + 1);
  const name = isReceived ? file.slice(0, -whole.length) : file;
  const [, time = '', epoch = '', final] = namePattern.exec(name) ?? [];
  const timeMs = Date.parse(time);
  if (Number.isNaN(timeMs)) return null;
  return {name, timeMs, epoch: Number(epoch), isFinal: final !== undefined, isReceived};
}

/** Subvolumes whose transfer was not completed. */
export function brokenIn({subvolumes, folder}: Store): readonly string[] {
  return [...subvolumes.keys()].filter(
    (path) => path.startsWith(`${folder}/received/`) && !path.endsWith(whole),
  );
}

export const wholeName = (name: string): string => `${name}${whole}`;

/** Deletes subvolumes and all subvolumes below them. Returns null if this succeeded. */
export async function drop(
  job: BtrfsJob,
  place: Place,
  {top, subvolumes}: Store,
  paths: readonly string[],
): Promise<string | null> {
  const isMeant = (one: string): boolean => paths.some((path) => `${one}/`.startsWith(`${path}/`));
  const all = [...subvolumes.keys()]
    .filter(isMeant)
    .toSorted((one, two) => two.length - one.length);
  if (all.length === 0) return null;
  return order(job, place, [
    'btrfs',
    'subvolume',
    'delete',
    ...all.map((path) => `${top}/${path}`),
  ]);
}
