/** Our own exports file for mountd. All shares of the node have their lines in it. */

import {readFile, rename, writeFile} from 'node:fs/promises';
import {exportsFile} from '../../../base/os/freebsd/mountd.ts';
import {Deadline} from '../../../base/host/deadline.ts';

const deadlineMs = 5_000;
/** One change follows the other, also if its caller has given up. */
let last: Promise<unknown> = Promise.resolve();

async function allLines(file: string): Promise<readonly string[]> {
  try {
    return (await readFile(file, 'utf8')).split('\n').filter((line) => line !== '');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

const isAbout = (path: string, line: string): boolean => line.split(' ')[0] === path;

function inTurn<Value>(work: () => Promise<Value>): Promise<Value | string> {
  const done = last
    .then(work)
    .catch((error: unknown) => `${exportsFile}: ${(error as NodeJS.ErrnoException).code}`);
  last = done;
  return Deadline.in(deadlineMs).race(done, `${exportsFile} is not responding`);
}

/** The lines of a folder, or an error message. */
export function linesOf(root: string, path: string): Promise<readonly string[] | string> {
  return inTurn(async () =>
    (await allLines(`${root}${exportsFile}`)).filter((line) => isAbout(path, line)),
  );
}

/** Replaces the lines of a folder. Returns an error message, or null. */
export function setLines(
  root: string,
  path: string,
  lines: readonly string[],
): Promise<string | null> {
  const file = `${root}${exportsFile}`;
  return inTurn(async () => {
    const others = (await allLines(file)).filter((line) => !isAbout(path, line));
    // mountd may read at any moment, because each mount(8) signals it.
    const text = [...others, ...lines].map((line) => `${line}\n`).join('');
    await writeFile(`${file}.new`, text, {mode: 0o644});
    await rename(`${file}.new`, file);
    return null;
  });
}
