/**
 * The owners of files that go to another node. They travel by name, because the numbers of users
 * differ between nodes. They are in no checksum.
 */

import type {Stats} from 'node:fs';
import {lstat} from 'node:fs/promises';
import {err, ok, type Result} from '../../base/common/result.ts';
import {shellWord} from '../../base/common/shell-word.ts';
import {ask} from '../../base/host/query.ts';
import {foldersAbove, markOf, noSum, partsOf, type Kind, type Marks} from './marks.ts';

export type Ids = Pick<Stats, 'uid' | 'gid'>;
/** Maps paths to `USER:GROUP`. The number 0 is always `root`, and one without a name stays. */
export type Owners = ReadonlyMap<string, string>;
type Table = 'passwd' | 'group';

export const rootOwner = 'root:root';

/** Only root can give a file away. */
const isRoot = (): boolean => process.geteuid?.() === 0;

export const isSameIds = (one: Ids | null, other: Ids): boolean =>
  one?.uid === other.uid && one.gid === other.gid;

/** Looks each user and group up once. The result has the fields of its line, or none. */
function accounts(): (table: Table, key: string) => Promise<readonly string[]> {
  const known = new Map<string, readonly string[]>();
  return async (table, key) => {
    const argv = ['getent', table, key];
    const fields = known.get(argv.join()) ?? (await ask(argv))?.split(':') ?? [];
    known.set(argv.join(), fields);
    return fields;
  };
}

/** Leaves out links, and what belongs to root alone. `sourceOf` says where a path is on disk. */
export async function ownersOf(
  paths: Iterable<string>,
  sourceOf: (path: string) => string,
): Promise<Owners> {
  const lookUp = accounts();
  const nameOf = async (table: Table, id: number): Promise<string> =>
    id === 0 ? 'root' : ((await lookUp(table, `${id}`))[0] ?? `${id}`);
  const owners = new Map<string, string>();
  for (const path of isRoot() ? paths : []) {
    const found = await lstat(sourceOf(path)).catch(() => null);
    if (found === null || found.isSymbolicLink() || (found.uid === 0 && found.gid === 0)) continue;
    owners.set(path, `${await nameOf('passwd', found.uid)}:${await nameOf('group', found.gid)}`);
  }
  return owners;
}

/**
 * Returns the numbers that the owners have on this node, or why a file can not get its owner. An
 * owner that this node does not know is left out if everybody may read and run what that one may.
 */
export async function idsOf(
  conf: string,
  marks: Marks,
  owners: Owners,
): Promise<Result<ReadonlyMap<string, Ids>, string>> {
  const lookUp = accounts();
  const idOf = async (table: Table, name: string): Promise<number | null> => {
    if (name === 'root') return 0;
    if (!/^[^\s-]/.test(name)) return null;
    const [, , id] = await lookUp(table, name);
    // A number without a name must not be somebody else here.
    if (/^\d{1,9}$/.test(name)) return id === undefined ? Number(name) : null;
    return id === undefined ? null : Number(id);
  };
  const ids = new Map<string, Ids>();
  for (const [path, owner] of isRoot() ? owners : []) {
    const {kind, mode} = partsOf(marks.get(path) ?? 'link');
    if (kind === 'link') continue;
    const [user = '', group = ''] = owner.split(':');
    const [uid, gid] = [await idOf('passwd', user), await idOf('group', group)];
    if (uid !== null && gid !== null) ids.set(path, {uid, gid});
    else if (((mode >> (uid === null ? 6 : 3)) & ~mode & 0o5) !== 0) {
      const lacks = uid === null ? `user ${user}` : `group ${group}`;
      return err(
        `${path} belongs to ${owner}, and this node has no ${lacks}. ` +
          'Create it here, or give the file another owner with chown',
      );
    }
  }
  const fault = await openFolderFault(conf, marks, ids);
  return fault === null ? ok(ids) : err(fault);
}

/**
 * Who may write to a folder can replace a folder in it by a link, and so lead an installation
 * anywhere. So no such folder is given away, and no folder inside one.
 */
async function openFolderFault(
  conf: string,
  marks: Marks,
  ids: ReadonlyMap<string, Ids>,
): Promise<string | null> {
  const held = (path: string): Promise<Ids | null> => lstat(`${conf}/${path}`).catch(() => null);
  const isGiven = async (path: string): Promise<boolean> =>
    ids.has(path) && !isSameIds(await held(path), ids.get(path)!);
  for (const [path, mark] of ids.size === 0 ? [] : marks) {
    for (const above of partsOf(mark).kind === 'folder' ? foldersAbove(path) : []) {
      const {uid = 0, gid = 0} = ids.get(above) ?? (await held(above)) ?? {};
      const isOpen = uid !== 0 || (gid !== 0 && (partsOf(marks.get(above) ?? '').mode & 0o020) > 0);
      if (!isOpen || !((await isGiven(above)) || (await isGiven(path)))) continue;
      const folder = shellWord(`${conf}/${above}`);
      return (
        `${above} has subdirectories, so only root may write to it. On the node that the ` +
        `files come from, run: chown root ${folder} && chmod g-w ${folder}`
      );
    }
  }
  return null;
}

interface Entry {
  readonly path: string;
  readonly owner?: string;
}

/** `idsOf` for a list of files. */
export function idsOfEntries(
  conf: string,
  entries: readonly (Entry & {readonly kind: Kind; readonly mode: number})[],
): ReturnType<typeof idsOf> {
  const marks = new Map(entries.map(({path, kind, mode}) => [path, markOf(kind, mode, noSum)]));
  const named = entries.flatMap(({path, owner}) => (owner ? [[path, owner] as const] : []));
  return idsOf(conf, marks, new Map(named));
}
