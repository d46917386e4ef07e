/**
 * Keeps the output of programs that outlive the daemon, in one file each. A pipe would block or
 * kill its writer while no daemon reads. The files are in the run directory, where no disk hangs.
 *
 * The kernel tells us of a write, so a silent program costs nothing. A file that is too large gets
 * a trimmer: a process that needs no daemon, and that ends when the flood does.
 */

import {spawn} from 'node:child_process';
import {watch} from 'node:fs';
import {chmod, mkdir, open, readdir, rm, stat, statfs, truncate, writeFile} from 'node:fs/promises';
import {setTimeout as sleep} from 'node:timers/promises';
import {fixedPath} from './fixed-path.ts';

/** A file is emptied when it is larger. */
export const outputBytesMax = 1_024 * 1_024;
/** So much of its end is then kept in `FILE.old`. */
const tailBytes = 16 * 1_024;
/** With less room, a write of the program might fail. */
const freeBytesMin = 8 * outputBytesMax;
/** The least time between two looks at the size of a file. */
const restMs = 50;
/** The pause after a trimmer has found that of an earlier daemon at work, or could not run. */
const refusedMs = 5_000;

/** It looks more often right after a cut, and ends 30 s after the last one. */
const trimmer = `n=0
while [ $n -lt 125 ] && size=$(wc -c <"$0"); do
  n=$((n + 1))
  if [ "$size" -gt ${outputBytesMax} ]; then
    (umask 077; tail -c ${tailBytes} "$0" | head -c ${tailBytes} >"$0.old"); true >"$0"; n=0
  fi
  if [ $n -lt 5 ]; then sleep 0.01; else sleep 0.25; fi
done`;

export class OutputFiles {
  readonly #folder: string;
  readonly #tended = new Set<string>();
  #hasListed = false;

  constructor(folder: string) {
    this.#folder = folder;
  }

  fileOf(name: string): string {
    return `${this.#folder}/${name.replaceAll(/[/#]/g, '.')}.log`;
  }

  /** Empties the file for a new start. Rejects if the program should not write to it. */
  async begin(name: string): Promise<string> {
    const file = this.fileOf(name);
    await mkdir(this.#folder, {recursive: true, mode: 0o700});
    await Promise.all([writeFile(file, '', {mode: 0o600}), rm(`${file}.old`, {force: true})]);
    // A program that is not root must be able to open /dev/stderr. The folder keeps others out.
    await chmod(file, 0o622);
    const {bavail, bsize} = await statfs(file);
    if (bavail * bsize < freeBytesMin) throw new Error('its file system is nearly full');
    void this.#tend(file);
    return file;
  }

  /** Takes over the files of earlier daemons. Costs nothing once all of them are watched. */
  adopt(): void {
    if (this.#hasListed) return;
    this.#hasListed = true;
    void readdir(this.#folder).then(
      (names) => {
        const logs = names.filter((name) => name.endsWith('.log'));
        for (const name of logs) void this.#tend(`${this.#folder}/${name}`);
      },
      () => undefined, // No program was started yet.
    );
  }

  /** The last whole lines. */
  async tail(name: string): Promise<string> {
    const file = this.fileOf(name);
    const [old, now] = await Promise.all([endOf(`${file}.old`), endOf(file)]);
    const text = Buffer.concat([old, now]);
    if (text.length < tailBytes) return text.toString();
    return text
      .subarray(-tailBytes)
      .toString()
      .replace(/^.*\n(?=.)/, '');
  }

  async #tend(file: string): Promise<void> {
    if (this.#tended.has(file)) return;
    this.#tended.add(file);
    try {
      for (;;) {
        const isWell = !(await isTooLarge(file)) || (await trim(file));
        if (!isWell) await truncate(file);
        await sleep(isWell ? restMs : refusedMs, null, {ref: false});
      }
    } catch {
      // The file is gone, or can not be watched. The next `adopt` tries again.
      this.#tended.delete(file);
      this.#hasListed = false;
    }
  }
}

/** Resolves to true if the file is too large now, or else to false after the next write. */
async function isTooLarge(file: string): Promise<boolean> {
  const isOver = async (): Promise<boolean> => (await stat(file)).size > outputBytesMax;
  if (await isOver()) return true;
  const watcher = watch(file, {persistent: false});
  const written = new Promise<false>((resolve) => {
    watcher.once('change', () => resolve(false)).on('error', () => resolve(false));
  });
  try {
    return (await isOver()) || (await written);
  } finally {
    watcher.close();
  }
}

/** Resolves when the trimmer has ended: to false if it has not run. */
function trim(file: string): Promise<boolean> {
  const child = spawn('flock', ['-n', `${file}.lock`, '/bin/sh', '-c', trimmer, file], {
    stdio: 'ignore',
    detached: true,
    cwd: '/',
    env: {PATH: fixedPath},
  });
  child.unref();
  return new Promise((resolve) => {
    child.once('exit', (code) => resolve(code === 0)).once('error', () => resolve(false));
  });
}

async function endOf(file: string): Promise<Buffer> {
  const handle = await open(file, 'r').catch(() => null);
  if (handle === null) return Buffer.alloc(0);
  try {
    const position = Math.max(0, (await handle.stat()).size - tailBytes);
    const {buffer, bytesRead} = await handle.read(Buffer.alloc(tailBytes), {position});
    return buffer.subarray(0, bytesRead);
  } finally {
    await handle.close();
  }
}
