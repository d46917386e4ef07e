/** Old configurations as tests write them, and the files that an importer makes of them. */

import {mkdirSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {dirname, join} from 'node:path';
import {afterAll} from 'vitest';
import type {ClusterConfig} from '../../src/config/types.ts';
import type {SourceOptions} from '../../src/tools/import/io/source.ts';
import {textOfBundle} from '../../src/tools/import/plan.ts';
import type {Imported} from '../../src/tools/import/types.ts';
import type {Result} from '../../src/base/common/result.ts';
import {accept} from '../config/support.ts';

export type Files = Readonly<Record<string, string | Buffer>>;

const made: string[] = [];

afterAll(() => {
  for (const folder of made.splice(0)) rmSync(folder, {recursive: true});
});

export function folderOf(files: Files = {}): string {
  const folder = mkdtempSync(join(tmpdir(), 'import-test-'));
  made.push(folder);
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), {recursive: true});
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

type Reader = (options: SourceOptions) => Promise<Result<Imported, string>>;
export type Around = Partial<Pick<SourceOptions, 'ownNode' | 'nodes'>>;

/** Reads the first file as node1 does. */
export async function imported(read: Reader, files: Files, around: Around = {}): Promise<Imported> {
  const result = await refusedOr(read, files, around);
  if (typeof result === 'string') throw new Error(result);
  return result;
}

export async function refusedOr(
  read: Reader,
  files: Files,
  around: Around = {},
): Promise<Imported | string> {
  const [first = ''] = Object.keys(files);
  const path = join(folderOf(files), first);
  const result = await read({path, ownNode: 'node1', nodes: null, ...around});
  return result.ok ? result.value : result.error;
}

/** All new files by name, without the line that names the old one. */
export function textsOf({cluster, services}: Imported): Readonly<Record<string, string>> {
  const rest = (text: string): string => text.replace(/^# Made by .*\n/, '');
  const files = services.map((one) => [`${one.service}.conf`, rest(textOfBundle(one))] as const);
  return {'cluster.conf': rest(cluster), ...Object.fromEntries(files)};
}

/** The configuration that a daemon reads from the new files. An error of `ha check` fails. */
export function accepted(result: Imported): ClusterConfig {
  return accept(textsOf(result));
}

export const notesOf = ({notes}: Imported, kind?: string): string =>
  notes
    .filter((note) => kind === undefined || note.kind === kind)
    .map(({text}) => text)
    .join('\n');

/** Numbers from 0 to 1, the same for the same seed (mulberry32). */
export function chanceOf(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}
