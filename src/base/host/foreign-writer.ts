/**
 * Checks that no untrusted user can modify a file that the daemon reads or runs as root. Only root,
 * the daemon's user and their groups may have write access. The check covers the file, its parent
 * folders and all symbolic links in its path, including the ACLs of the file and the folders.
 */

import type {Stats} from 'node:fs';
import {lstat, readlink} from 'node:fs/promises';
import {openToAll, type ForeignWriter} from '../common/foreign-writer.ts';
import {system} from '../os/system.ts';

export interface Trust {
  /** Reads the owner and mode of a path. Default: lstat(2). */
  readonly look?: (path: string) => Promise<Stats>;
  /** An additional user who may change the file. Null if there is none. */
  readonly owner?: number | null;
}

export type Walked =
  | {readonly writer: null; readonly stats: Stats}
  | {readonly writer: ForeignWriter; readonly stats: null};

/** Maximum number of symbolic links in a path. It is the limit of the kernel. */
const linksMax = 40;
const stickyBit = 0o1000;

/**
 * Returns who can change `path` besides root and the daemon's own user. Null if nobody else can.
 * Also null if the file can not be read, because the caller reports this when it reads the file.
 * `path` must be absolute.
 */
export async function foreignWriter(
  path: string,
  trust: Trust = {},
): Promise<ForeignWriter | null> {
  try {
    return (await walk(path, trust)).writer;
  } catch {
    return null;
  }
}

/**
 * Follows the path from the root, and checks every folder and link in it. If a part of the path can
 * not be read, rejects with the error of lstat(2).
 */
export async function walk(path: string, trust: Trust = {}): Promise<Walked> {
  const {look = lstat, owner = null} = trust;
  let pending = parts(path);
  let at = '';
  let stats = await look('/');
  let linkCount = 0;
  for (;;) {
    const writer = await writerOf(at === '' ? '/' : at, stats, {
      isLast: pending.length === 0,
      owner,
    });
    if (writer !== null) return {writer, stats: null};
    const part = pending.shift();
    if (part === undefined) return {writer: null, stats};
    if (part === '..') at = at.slice(0, Math.max(0, at.lastIndexOf('/')));
    const next = part === '..' ? at : `${at}/${part}`;
    stats = await look(next === '' ? '/' : next);
    if (!stats.isSymbolicLink()) {
      at = next;
      continue;
    }
    linkCount += 1;
    if (linkCount > linksMax) throw Object.assign(new Error('too many links'), {code: 'ELOOP'});
    // The permissions of a symbolic link have no effect, so only its owner is checked. The owner
    // can replace the link even in a sticky folder such as /tmp.
    if (!isOurUser(stats.uid, owner)) {
      const why = `the link belongs to the user ${stats.uid}, who could change it`;
      return {writer: {at: next, why, command: `chown -h ${ownName()}`}, stats: null};
    }
    const target = await readlink(next);
    pending = [...parts(target), ...pending];
    if (target.startsWith('/')) at = '';
    stats = await look(at === '' ? '/' : at);
  }
}

function parts(path: string): string[] {
  return path.split('/').filter((part) => part !== '' && part !== '.');
}

async function writerOf(
  at: string,
  stats: Stats,
  {isLast, owner}: {readonly isLast: boolean; readonly owner: number | null},
): Promise<ForeignWriter | null> {
  if (!isOurUser(stats.uid, owner)) {
    const why = `it belongs to the user ${stats.uid}, who could change it`;
    return {at, why, command: `chown ${ownName()}`};
  }
  // Skip the permission check for special files such as devices. The system sets their modes, and
  // the daemon does not trust their contents.
  if (!stats.isDirectory() && !stats.isFile()) return null;
  // A sticky folder such as /tmp is safe as a parent folder: only an entry's owner can replace the
  // entry, and that owner is checked next. It is not safe as the last part of the path, because
  // anybody can add files to it.
  if (stats.isDirectory() && !isLast && (stats.mode & stickyBit) !== 0) return null;
  if ((stats.mode & 0o002) !== 0) return openToAll(at);
  if ((stats.mode & 0o020) === 0) return null;
  if (!isOurGroup(stats.gid)) return writableBy(at, `the group ${stats.gid}`);
  const {users, groups} = await system.listedWriters(at);
  const user = users.find((uid) => !isOurUser(uid, owner));
  const group = groups.find((gid) => !isOurGroup(gid));
  if (user !== undefined) return writableBy(at, `the user ${user} (ACL)`);
  return group === undefined ? null : writableBy(at, `the group ${group} (ACL)`);
}

/**
 * Builds the report that `who` can write to the path `at`, with the command that removes this
 * access. The command is always `chmod go-w`, because it also disables write access that an ACL
 * grants.
 */
function writableBy(at: string, who: string): ForeignWriter {
  return {at, why: `it is writable by ${who}`, command: 'chmod go-w'};
}

function isOurUser(uid: number, owner: number | null): boolean {
  return uid === 0 || uid === process.geteuid?.() || uid === owner;
}

function isOurGroup(gid: number): boolean {
  return gid === 0 || gid === process.getegid?.();
}

/** The daemon's own user, in a form that chown(1) accepts. */
function ownName(): string {
  const uid = process.geteuid?.() ?? 0;
  return uid === 0 ? 'root' : String(uid);
}
