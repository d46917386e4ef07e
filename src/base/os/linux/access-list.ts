/**
 * Reads the ACLs of files on Linux (acl(5)). An ACL can grant write access to additional users and
 * groups. Node.js can not read them, so this calls the C library through koffi.
 */

import {endianness} from 'node:os';
import type {ListedWriters} from '../parts/access-list.ts';
import {loadLibc} from '../libc.ts';

const none: ListedWriters = {users: [], groups: []};
const attribute = 'system.posix_acl_access';
/** The largest size of an extended attribute (xattr(7)). */
const listBytesMax = 64 * 1_024;
/**
 * The binary format of an access control list, as defined in linux/posix_acl_xattr.h: a header with
 * this version number, followed by entries. Each entry has a type, permissions and an id.
 */
const version = 2;
const headBytes = 4;
const entryBytes = 8;
const tags = {user: 0x02, group: 0x08, mask: 0x10} as const;
const mayWrite = 0x02;

/**
 * Reads the attribute `name` into `into`. Returns its length, or a negative value if it is absent.
 */
type GetAttribute = (path: string, name: string, into: Buffer) => Promise<number>;

let loading: Promise<GetAttribute | null> | null = null;

/**
 * Returns the users and groups to which the ACL of `path` grants write access. The caller must also
 * check the file mode. For a file with an ACL, the group bits of the mode are the ACL's mask, so
 * these grants only apply if the group write bit is set.
 */
export async function listedWriters(path: string): Promise<ListedWriters> {
  loading ??= loadGetAttribute();
  const getAttribute = await loading;
  if (getAttribute === null) return none;
  const bytes = Buffer.alloc(listBytesMax);
  const length = await getAttribute(path, attribute, bytes);
  return length < headBytes ? none : writersIn(bytes.subarray(0, length));
}

/** Parses the attribute in the format of the kernel. */
export function writersIn(list: Buffer): ListedWriters {
  if (list.readUInt32LE(0) !== version) return none;
  const entries = Array.from(
    {length: Math.floor((list.length - headBytes) / entryBytes)},
    (_, index) => {
      const at = headBytes + index * entryBytes;
      const canWrite = (list.readUInt16LE(at + 2) & mayWrite) !== 0;
      return {tag: list.readUInt16LE(at), canWrite, id: list.readUInt32LE(at + 4)};
    },
  );
  if (entries.some(({tag, canWrite}) => tag === tags.mask && !canWrite)) return none;
  const idsOf = (wanted: number): readonly number[] =>
    entries.filter(({tag, canWrite}) => tag === wanted && canWrite).map(({id}) => id);
  return {users: idsOf(tags.user), groups: idsOf(tags.group)};
}

async function loadGetAttribute(): Promise<GetAttribute | null> {
  if (endianness() !== 'LE') return null;
  try {
    const {libc} = await loadLibc();
    const words = 'const char *, const char *, _Out_ void *, size_t';
    const getxattr = libc.func(`long getxattr(${words})`);
    // getxattr(2) runs in another thread, because the file system may hang.
    return (path, name, into) =>
      new Promise((resolve) => {
        getxattr.async(path, name, into, into.length, (error: unknown, length: number) => {
          resolve(error === null ? length : -1);
        });
      });
  } catch {
    return null; // Without koffi, `ha check` checks only modes and owners.
  }
}
