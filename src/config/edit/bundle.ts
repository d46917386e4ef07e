/**
 * A bundle holds the configuration files of one service, as an import reads or writes them. These
 * are `NAME.conf` or `NAME.env`, and the folder `NAME.d` (or a link with that name).
 */

import {limits} from '../../base/common/limit-table.ts';

export interface BundleEntry {
  /** Path below the configuration directory: `web.conf`, `web.d`, `web.d/S10web`. */
  readonly path: string;
  readonly kind: 'file' | 'folder' | 'link';
  /** Permission bits, without setuid and setgid. */
  readonly mode: number;
  /** The modification time, in ms since 1970. */
  readonly changedMs: number;
  /** The bytes of a file in base64, the target of a link, or '' for a folder. */
  readonly content: string;
}

export interface Bundle {
  readonly service: string;
  /** The files, sorted by path. So a folder comes before its contents. */
  readonly entries: readonly BundleEntry[];
}

/** Size limit for all files together. */
export const bundleBytesMax = limits.files.copiedBytes.most;
/**
 * The maximum number of files, links and folders in a bundle. It is twice the number of launchers
 * (scripts in `NAME.d`) that a service may have.
 */
export const bundleEntriesMax = limits.files.copiedFiles.most;
/** Limit for the depth of folders below `NAME.d`. */
export const bundleDepthMax = limits.files.copiedDepth.most;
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

/** Returns the first name of a path in the configuration directory. */
export function rootOf(path: string): string {
  return path.split('/', 1)[0]!;
}

/** True if the path is one of the service's own files. */
export function belongsTo(service: string, path: string): boolean {
  return rootNames(service).includes(rootOf(path));
}

/** Returns `NAME.conf` or `NAME.env`. Null if the bundle has neither or both. */
export function definingFile({service, entries}: Bundle): BundleEntry | null {
  const [conf, env] = rootNames(service);
  const found = entries.filter(({path, kind}) => kind === 'file' && [conf, env].includes(path));
  return found.length === 1 ? found[0]! : null;
}

/** Returns the size of the decoded data, in bytes. `content` is a base64 text. */
export function bytesOf(content: string): number {
  const padding = content.endsWith('==') ? 2 : content.endsWith('=') ? 1 : 0;
  return Math.floor((content.length * 3) / 4) - padding;
}
