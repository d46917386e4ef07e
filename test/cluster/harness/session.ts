/**
 * Shows a test as its operator would see it: the commands, their output, and each fault. Only
 * `npm run play` shows this session. It sets HA_TEST_SESSION to the name of a file, in which the
 * test leaves notes for the summary, and HA_TEST_SESSION_BEGAN to the time at which it began.
 */

import {AsyncLocalStorage} from 'node:async_hooks';
import {appendFileSync} from 'node:fs';
import {shellWord} from '../../../src/base/common/shell-word.ts';
import {paragraph, typedText} from './session-text.ts';

const notes = process.env['HA_TEST_SESSION'];
const beganMs = Number(process.env['HA_TEST_SESSION_BEGAN'] ?? Date.now());
export const isPlayed = notes !== undefined;
const held = new AsyncLocalStorage<string[]>();
const intention = new AsyncLocalStorage<string>();

/** A progress line appears after this time without output. The interval then grows to its limit. */
const quietMs = 10_000;
const quietMsMax = 60_000;
/** What the test is waiting for, with the outermost wait first. */
const activities = new Set<{readonly text: string}>();
let progress: NodeJS.Timeout | undefined;
let endsWithBlankLine = false;

function write(text: string, nextMs = quietMs): void {
  process.stdout.write(endsWithBlankLine ? text.replace(/^\n/, '') : text);
  if (text !== '') endsWithBlankLine = text.endsWith('\n\n');
  clearTimeout(progress);
  progress = setTimeout(() => {
    const [{text: activity} = {text: 'The test is preparing its machines'}] = activities;
    write(`.... ${clock()}  ${activity} ...\n`, Math.min(quietMsMax, nextMs * 1.5));
  }, nextMs).unref();
}

function show(text: string): void {
  if (!isPlayed) return;
  const lines = held.getStore();
  if (lines === undefined) write(text);
  else lines.push(text);
}

function clock(): string {
  const seconds = Math.floor((Date.now() - beganMs) / 1_000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
}

/** Names the work in the progress lines that appear if it takes long. */
export async function during<Value>(text: string, work: () => Promise<Value>): Promise<Value> {
  const activity = {text};
  activities.add(activity);
  try {
    return await work();
  } finally {
    activities.delete(activity);
  }
}

/** Like `during`, for commands that the operator runs. */
export function whileRunning<Value>(
  host: string,
  commands: string,
  work: () => Promise<Value>,
): Promise<Value> {
  const [first, ...rest] = commands.trim().split('\n');
  const more = rest.length === 0 ? '' : ' and further commands';
  return during(`${host} is running \`${first}\`${more}`, work);
}

/** The line that an operator would type for these words. */
export function lineOf(argv: readonly string[]): string {
  const isShell = /^(?:ba)?sh$/.test(argv[0]!) && /^-e?c$/.test(argv.at(-2)!);
  if (!isShell) return argv.map(shellWord).join(' ').replace('/run/bin/', '');
  return argv.at(-1)!.replace(/^PATH=\S+\s+/, '');
}

export function showTyped(host: string, line: string, screen: string, code: number | null): void {
  if (isPlayed) show(typedText({host, line, screen, code, intention: intention.getStore()}));
}

/** Marks the commands that `work` runs as intended failures. `why` is shown before each of them. */
export const intended = <Value>(why: string, work: () => Promise<Value>): Promise<Value> =>
  intention.run(why, work);

/** Begins an act. The introduction tells the reader what to expect. */
export function chapter(title: string, introduction?: string): void {
  show(`\n==== ${title}\n\n${introduction === undefined ? '' : `${paragraph(introduction)}\n\n`}`);
}

/** Reports a fault, or another event that is not a command. */
export const happens = (what: string): void =>
  show(`\n${paragraph(what, `**** ${clock()}  `)}\n\n`);

export function note(kind: 'run' | 'checked', text: string): void {
  if (notes === undefined) return;
  appendFileSync(notes, `${kind} ${text}\n`);
  // The progress lines begin here and not on import, because helper programs import this file too.
  if (kind === 'run') write('');
}

/** Call this right after the assertions that the text sums up. */
export const checked = (text: string): void => note('checked', text);

/** For commands that are repeated during a wait. Shows only the output that `isLast` accepts. */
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

/** Hides the commands with which the test prepares or inspects its machines. */
export const unseen = <Value>(work: () => Promise<Value>): Promise<Value> =>
  askedAgain(work, () => false);

/** The lines that an operator types to write a file. */
export const file = (path: string, text: string): string => `cat >${path} <<'END'\n${text}\nEND`;
