/** Every moment at which the power may fail during some work, and what is found after it. */

import {chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {Chance} from '../../src/base/common/chance.ts';
import {endRecording, startRecording} from './recorded-files.ts';
import {imageOf, lucks} from './shadow.ts';
import type {Image} from './shadow.ts';

export interface Cut<Promised> {
  /** The last call before it, and what of it had reached the disk. */
  readonly when: string;
  /** What had been promised by then; null: nothing yet. */
  readonly promised: Promised | null;
  readonly image: Image;
}

/**
 * Does the work on `directory` and collects the cuts. `promise` is called by the work when
 * somebody may count on what it has done.
 */
export async function cutsOf<Promised>(
  directory: string,
  work: (promise: (what: Promised) => void) => Promise<void>,
): Promise<readonly Cut<Promised>[]> {
  const cuts: Cut<Promised>[] = [];
  const seen = new Set<string>();
  let promised: Promised | null = null;
  const chance = new Chance(1);
  const collect = (call: string): void => {
    for (const [luck, choose] of lucks(chance)) {
      const image = imageOf(recorded.shadow, choose);
      const key = `${JSON.stringify(promised)} ${textOf(image)}`;
      if (seen.has(key)) continue;
      seen.add(key);
      cuts.push({when: `after "${call}", with ${luck}`, promised, image});
    }
  };
  const recorded = startRecording(directory, {onCall: collect});
  try {
    await work((what) => {
      promised = what;
      collect(`promise ${JSON.stringify(what)}`);
    });
  } finally {
    endRecording();
  }
  return cuts;
}

function textOf(image: Image): string {
  if (image.kind === 'link') return `-> ${image.target}`;
  if (image.kind === 'file') return `${image.mode} ${image.bytes.toString('base64')}`;
  return `{${[...image.names].map(([name, one]) => `${name}: ${textOf(one)}`).join()}}`;
}

/** Puts what the cut has left into a folder of its own, and takes that away again. */
export async function afterCut<Answer>(
  cut: Cut<unknown>,
  look: (directory: string) => Promise<Answer>,
): Promise<Answer> {
  const directory = mkdtempSync(join(tmpdir(), 'ha-power-cut-'));
  try {
    place(cut.image, directory);
    return await look(directory);
  } finally {
    rmSync(directory, {recursive: true, force: true});
  }
}

function place(image: Image, path: string): void {
  if (image.kind === 'link') symlinkSync(image.target, path);
  else if (image.kind === 'file') {
    writeFileSync(path, image.bytes);
    chmodSync(path, image.mode);
  } else {
    mkdirSync(path, {recursive: true, mode: 0o700});
    for (const [name, one] of image.names) place(one, join(path, name));
  }
}
