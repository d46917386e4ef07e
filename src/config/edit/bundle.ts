/**
 * A bundle holds the configuration files of one service, for transfer to another node. These are
 * `NAME.conf` or `NAME.env`, and the folder `NAME.d` (or a link with that name). The receiver must
 * validate a bundle with `parseBundle` before it uses the files.
 */

import {isName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';
import {err, ok, type HaError, type Result} from '../../base/common/result.ts';
import {
  anyText,
  choice,
  count,
  isObject,
  object,
  only,
  optional,
  readOrNull,
} from '../../base/common/fields.ts';

export interface BundleEntry {
  /** Path below the configuration directory: `web.conf`, `web.d`, `web.d/S10web`. */
  readonly path: string;
  readonly kind: 'file' | 'folder' | 'link';
  /** Permission bits, without setuid and setgid. */
  readonly mode: number;
  /** The modification time on the sending node, in ms since 1970. */
  readonly changedMs: number;
  /** The bytes of a file in base64, the target of a link, or '' for a folder. */
  readonly content: string;
  /** `USER:GROUP`. Absent for root. */
  readonly owner?: string;
}

export interface Bundle {
  readonly service: string;
  /** The files, sorted by path. So a folder comes before its contents. */
  readonly entries: readonly BundleEntry[];
}

/**
 * Size limit for all files together. Encoded in base64, they must fit into one response to a peer.
 */
export const bundleBytesMax = limits.files.copiedBytes.most;
/**
 * The maximum number of files, links and folders in a bundle. It is twice the number of launchers
 * (scripts in `NAME.d`) that a service may have.
 */
export const bundleEntriesMax = limits.files.copiedFiles.most;
/** Limit for the depth of folders below `NAME.d`. */
export const bundleDepthMax = limits.files.copiedDepth.most;
const pathCharsMax = 512;
const targetCharsMax = 1_024;
export const modeMax = 0o777;

/** True for files that are never copied: editor backups, core dumps and our own temporary files. */
export function isLeftOut(name: string): boolean {
  return name.startsWith('.') || name.endsWith('~') || name.endsWith('.core') || name === 'core';
}

/** True for hidden files, and for the backups of editors and package managers. */
export function isBackup(name: string): boolean {
  const pattern = /^#.*#$|\.(?:bak|old|orig|rej|sw[op]|rpm(?:save|new|orig)|(?:dpkg|ucf)-[a-z]+)$/;
  return isLeftOut(name) || pattern.test(name);
}

/** The names in the configuration directory that can belong to the service. */
export function rootNames(service: string): readonly string[] {
  return [`${service}.conf`, `${service}.env`, `${service}.d`];
}

/** Returns `NAME.conf` or `NAME.env`. Null if the bundle has neither or both. */
export function definingFile({service, entries}: Bundle): BundleEntry | null {
  const [conf, env] = rootNames(service);
  const found = entries.filter(({path, kind}) => kind === 'file' && [conf, env].includes(path));
  return found.length === 1 ? found[0]! : null;
}

/** The time of the newest change to a file or link, ms since 1970. */
export function changedMsOf({entries}: Bundle): number {
  return Math.max(0, ...entries.map((one) => (one.kind === 'folder' ? 0 : one.changedMs)));
}

/** Returns the size of the decoded data, in bytes. `content` is a base64 text. */
export function bytesOf(content: string): number {
  const padding = content.endsWith('==') ? 2 : content.endsWith('=') ? 1 : 0;
  return Math.floor((content.length * 3) / 4) - padding;
}

/**
 * Validates a bundle that came from another node. Every path must be unique, must respect the
 * limits, and must belong to the service: `NAME.conf`, `NAME.env`, or `NAME.d` and its contents.
 */
export function parseBundle(value: unknown, service: string): Result<Bundle> {
  const list = isObject(value) && value['service'] === service ? value['entries'] : null;
  if (!isName(service) || !Array.isArray(list))
    return err(bad('the response does not list the files of the requested service'));
  if (list.length === 0 || list.length > bundleEntriesMax) {
    return err(bad(`there are ${list.length} files, but there must be 1 to ${bundleEntriesMax}`));
  }
  const kinds = new Map<string, BundleEntry['kind']>();
  const entries: BundleEntry[] = [];
  let bytes = 0;
  for (const item of list as readonly unknown[]) {
    const entry = readOrNull(bundleEntry, item);
    const fault =
      entry === null ? 'they include an invalid entry' : misplaced(entry, service, kinds);
    if (entry === null || fault !== null) return err(bad(fault ?? ''));
    kinds.set(entry.path, entry.kind);
    bytes += bytesOf(entry.content);
    entries.push(entry);
  }
  if (bytes > bundleBytesMax) {
    return err(bad(`together they exceed the limit of ${bundleBytesMax} bytes`));
  }
  const bundle = {service, entries};
  if (definingFile(bundle) === null) {
    return err(bad(`they must include exactly one of ${service}.conf and ${service}.env`));
  }
  return ok(bundle);
}

/**
 * Returns why an entry is not allowed. Null if the entry is allowed. Each path must belong to the
 * files of the service.
 */
function misplaced(
  {path, kind}: BundleEntry,
  service: string,
  kinds: ReadonlyMap<string, BundleEntry['kind']>,
): string | null {
  const parts = path.split('/');
  const isPlain = parts.every((part) => part !== '' && part !== '.' && part !== '..');
  const [root = ''] = parts;
  if (!isPlain || path.length > pathCharsMax || kinds.has(path)) {
    return 'they include an invalid path';
  }
  if (!rootNames(service).includes(root)) return `${root} does not belong to ${service}`;
  if (parts.length > bundleDepthMax + 1)
    return `directories are nested more than ${bundleDepthMax} deep`;
  if (parts.length === 1) {
    const isFolder = root.endsWith('.d');
    const what = kind === 'folder' ? 'directory' : kind;
    return isFolder === (kind === 'file') ? `${root} must not be a ${what}` : null;
  }
  const parent = kinds.get(parts.slice(0, -1).join('/'));
  return parent === 'folder' ? null : `the parent directory of ${path} is missing`;
}

const withoutZero = only(anyText, 'no zero byte', (text) => !text.includes('\0'));
const anyEntry = object({
  path: withoutZero,
  kind: choice(['file', 'folder', 'link']),
  mode: count(0, modeMax),
  changedMs: count(),
  content: withoutZero,
  owner: optional(withoutZero),
});
const bundleEntry = only(anyEntry, 'its content', ({kind, content}) => {
  if (kind === 'file') return /^[A-Za-z0-9+/]*={0,2}$/.test(content);
  return kind === 'folder' ? content === '' : content !== '' && content.length <= targetCharsMax;
});

function bad(message: string): HaError {
  return {
    code: 'HA_SYNC_MALFORMED',
    message: `refused the service files that the other node sent: ${message}`,
  };
}

/** The files of the service that this node has. */
export interface HeldFiles {
  readonly sum: string;
  readonly changedMs: number;
  /**
   * The checksum of the local files as of the last transfer to or from a peer. If it differs from
   * `sum`, somebody has edited the files since then. Null if unknown.
   */
  readonly base: string | null;
  /** True if the service runs on this node, or if its state is unknown. */
  readonly runs: boolean;
}

export interface OfferedFiles {
  readonly sum: string;
  readonly changedMs: number;
  /**
   * The checksum that the peer's files had when the peer last sent or received them. Null if
   * unknown. If our files have this checksum now, only the peer has made changes, so we lose
   * nothing by accepting its files.
   */
  readonly base: string | null;
  readonly force: boolean;
}

export type OfferVerdict = 'same' | 'take' | 'runs-here' | 'changed-here' | 'newer-here';

/**
 * Decides whether this node replaces its files of a service with the files of another node. The
 * first rule that applies decides:
 * - With `force`, this node replaces its files.
 * - If the service may be running on this node, this node keeps its files.
 * - If only the other node has changed its files since the last copy, this node replaces its files.
 * - If this node has changed its files since the last copy, this node keeps its files.
 * - Otherwise the newer files win.
 */
export function judgeOffer(held: HeldFiles | null, offered: OfferedFiles): OfferVerdict {
  if (held === null) return 'take';
  if (held.sum === offered.sum) return 'same';
  if (offered.force) return 'take';
  if (held.runs) return 'runs-here';
  if (held.sum === offered.base) return 'take';
  if (held.base !== null && held.base !== held.sum) return 'changed-here';
  return held.changedMs > offered.changedMs ? 'newer-here' : 'take';
}
