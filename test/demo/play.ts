/** Runs the demo as a child process, and checks how it has ended. */

import {spawn} from 'node:child_process';
import {existsSync, readdirSync, readFileSync} from 'node:fs';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {expect, onTestFinished} from 'vitest';
import {hangMs} from '../../src/tools/demo/patience.ts';

const pathOf = (file: string): string => fileURLToPath(new URL(`../../${file}`, import.meta.url));
export const demo = [pathOf('bin/ha'), 'demo'];
export const npmStart = [process.execPath, pathOf('scripts/run.mjs'), 'start'];
/** This limit is longer than the demo's own, so that a demo that hangs can say at which step. */
export const demoMs = 2 * hangMs;

interface Played {
  readonly exit: number | null;
  readonly text: string;
  readonly directory: string;
}

export function play(
  [program = '', ...args]: readonly string[],
  onText: (text: string) => void = () => {},
) {
  const child = spawn(program, args, {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let text = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (chunk: string) => {
      text += chunk;
      onText(text);
    });
  }
  const ended = new Promise<Played>((resolve) => {
    child.on('close', (exit) => {
      resolve({exit, text, directory: /files are in (\S+)/.exec(text)?.[1] ?? ''});
    });
  });
  onTestFinished(() => void child.kill('SIGTERM'));
  return {child, ended};
}

/** Processes whose command line names the folder of the demo. */
function left(directory: string): readonly string[] {
  if (process.platform !== 'linux') return [];
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      try {
        const line = readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ');
        return line.includes(directory) ? [line] : [];
      } catch {
        return []; // It ended while we looked.
      }
    });
}

/** Returns a function that requests a page from the demo, and yields '' if nobody answers. */
export function clientOf(text: string): () => Promise<string> {
  const directory = /files are in (\S+)/.exec(text)![1]!;
  const launcher = readFileSync(join(directory, 'node1/conf/web.d/web'), 'utf8');
  const [, port] = /web-server\.js'? (\d+)/.exec(launcher)!;
  return () =>
    fetch(`http://127.0.0.1:${port}/`, {signal: AbortSignal.timeout(10_000)})
      .then((response) => response.text())
      .catch(() => '');
}

/** With all that it said, because nothing else of it is left. */
export function expectExit({exit, text}: Played, wanted: number): void {
  expect(exit, text).toBe(wanted);
}

export function expectNothingLeft({directory}: Played): void {
  expect(directory).not.toBe('');
  expect(existsSync(directory)).toBe(false);
  expect(left(directory)).toEqual([]);
  // A guard names the folder only in the path of its socket.
  if (process.platform === 'linux') {
    expect(readFileSync('/proc/net/unix', 'utf8')).not.toContain(directory);
  }
}
