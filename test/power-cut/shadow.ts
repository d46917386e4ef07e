/**
 * What a disk would hold after a power cut: a shadow of a folder that knows which bytes of a file
 * were synced, and which names of each folder. POSIX promises no more; a file system may have
 * written more.
 */

import {lstatSync, readdirSync, readFileSync, readlinkSync} from 'node:fs';
import {join} from 'node:path';
import type {Chance} from '../../src/base/common/chance.ts';

export type Entry = ShadowFile | ShadowFolder | ShadowLink;

export interface ShadowFile {
  readonly kind: 'file';
  bytes: Buffer;
  synced: Buffer;
  mode: number;
}

export interface ShadowFolder {
  readonly kind: 'folder';
  names: Map<string, Entry>;
  synced: ReadonlyMap<string, Entry>;
}

export interface ShadowLink {
  readonly kind: 'link';
  readonly target: string;
}

export const emptyFolder = (): ShadowFolder => ({
  kind: 'folder',
  names: new Map(),
  synced: new Map(),
});

export const emptyFile = (mode: number): ShadowFile => ({
  kind: 'file',
  bytes: Buffer.alloc(0),
  synced: Buffer.alloc(0),
  mode,
});

/** What lies there when the work begins has been on the disk for long. */
export function readShadow(path: string): Entry {
  const stat = lstatSync(path);
  if (stat.isSymbolicLink()) return {kind: 'link', target: readlinkSync(path)};
  if (!stat.isDirectory()) {
    const bytes = readFileSync(path);
    return {kind: 'file', bytes, synced: bytes, mode: stat.mode & 0o7777};
  }
  const names = new Map(readdirSync(path).map((name) => [name, readShadow(join(path, name))]));
  return {kind: 'folder', names, synced: new Map(names)};
}

/** A tree of names as one power cut leaves it. */
export type Image =
  | {readonly kind: 'file'; readonly bytes: Buffer; readonly mode: number}
  | {readonly kind: 'folder'; readonly names: ReadonlyMap<string, Image>}
  | ShadowLink;

/** Whether a file or a folder is found as last written; else as last synced. */
export type Luck = (entry: ShadowFile | ShadowFolder) => boolean;

export function imageOf(entry: Entry, luck: Luck): Image {
  if (entry.kind === 'link') return entry;
  const isWhole = luck(entry);
  if (entry.kind === 'file') {
    return {kind: 'file', bytes: isWhole ? entry.bytes : entry.synced, mode: entry.mode};
  }
  const names = isWhole ? entry.names : entry.synced;
  return {
    kind: 'folder',
    names: new Map([...names].map(([name, one]) => [name, imageOf(one, luck)])),
  };
}

/**
 * The extremes, and a few mixtures: the bytes of each file for themselves. Names reach the disk in
 * the order in which they were changed, as the journals of ext4, XFS and ZFS keep them.
 */
export function lucks(chance: Chance): readonly (readonly [string, Luck])[] {
  const mixed = Array.from({length: 3}, (_, index): readonly [string, Luck] => {
    const drawn = new Map<Entry, boolean>();
    return [
      `mixture ${index + 1}`,
      (entry) => {
        const known = entry.kind === 'folder' || (drawn.get(entry) ?? chance.percent(50));
        drawn.set(entry, known);
        return known;
      },
    ];
  });
  return [
    ['nothing but what was synced', () => false],
    ['all that was written', () => true],
    ['names without bytes', ({kind}) => kind === 'folder'],
    ['bytes without names', ({kind}) => kind === 'file'],
    ...mixed,
  ];
}
