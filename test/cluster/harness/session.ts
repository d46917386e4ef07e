/**
 * What an operator would see of a test: the typed commands, their answers, and each fault. Only
 * `npm run play` shows it. It names a file in HA_TEST_SESSION, which gets the notes for its end.
 */

import {AsyncLocalStorage} from 'node:async_hooks';
import {appendFileSync} from 'node:fs';
import {stripVTControlCharacters} from 'node:util';
import {shellWord} from '../../../src/base/common/shell-word.ts';

const notes = process.env['HA_TEST_SESSION'];
export const isPlayed = notes !== undefined;
const held = new AsyncLocalStorage<string[]>();

function show(text: string): void {
  if (!isPlayed) return;
  const lines = held.getStore();
  if (lines === undefined) process.stdout.write(text);
  else lines.push(text);
}

function clock(): string {
  const seconds = Math.floor(process.uptime());
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
}

/** The line that an operator would type for these words. */
export function lineOf(argv: readonly string[]): string {
  const isShell = /^(?:ba)?sh$/.test(argv[0]!) && /^-e?c$/.test(argv.at(-2)!);
  if (!isShell) return argv.map(shellWord).join(' ').replace('/run/bin/', '');
  return argv
    .at(-1)!
    .replace(/^PATH=\S+\s+/, '')
    .replace(/ 2>&1 \|\| :$/, '');
}

export function showTyped(host: string, line: string, screen: string, code: number | null): void {
  const answer = stripVTControlCharacters(screen).replaceAll('\r', '').trimEnd();
  const typed = line.trim().replaceAll('\n', '\n> ');
  const lines = [`${host}# ${typed}`, answer, code === 0 ? '' : `(exit code ${code})`];
  show(`${lines.filter((one) => one !== '').join('\n')}\n`);
}

export const chapter = (title: string): void => show(`\n==== ${title}\n\n`);

/** A fault, or something else that nobody types. */
export const happens = (what: string): void => show(`\n**** ${clock()}  ${what}\n\n`);

export function note(kind: 'run' | 'checked', text: string): void {
  if (notes !== undefined) appendFileSync(notes, `${kind} ${text}\n`);
}

/** Call this right after the assertions that the text sums up. */
export const checked = (text: string): void => note('checked', text);

/** Somebody who waits asks again and again. Only the answer that `isLast` accepts is shown. */
export async function askedAgain<Value>(
  ask: () => Promise<Value> | Value,
  isLast: (value: Value) => boolean,
): Promise<Value> {
  if (!isPlayed) return ask();
  const lines: string[] = [];
  const value = await held.run(lines, ask);
  if (isLast(value)) lines.forEach(show);
  return value;
}

/** For what the test does to build its world, or to look behind the screen. */
export const unseen = <Value>(work: () => Promise<Value>): Promise<Value> =>
  askedAgain(work, () => false);

/** The lines that an operator types to write a file. */
export const file = (path: string, text: string): string => `cat >${path} <<'END'\n${text}\nEND`;
