/**
 * `npm run mutants [FILE...] [COUNT]`: changes one expression of a source file at a time and asks
 * whether its tests notice. Prints what survived, and how many did not. FILE is the begin of a path
 * below src/. COUNT: so many, spread evenly over each file, instead of all. Without it the exit
 * code is 1 if the tests notice less than the manual says.
 */

import {spawn} from 'node:child_process';
import {cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {createInterface} from 'node:readline';
import {projectRoot} from '../tidy/files.ts';
import {describe, mutantsOf} from './mutants.ts';
import {filesNamed, promised, testsOf} from './subjects.ts';

/** A change that makes a loop endless is noticed by that. */
const silenceMsMax = 60_000;

const words = process.argv.slice(2);
const count = words.find((word) => /^\d+$/.test(word)) ?? '';

const sourceOf = (file: string): string => readFileSync(join(projectRoot, 'src', file), 'utf8');

/** Every so many-th, so that each part of the file has its share. */
function spread(total: number, wanted: number): readonly number[] {
  const taken = Math.min(total, wanted);
  return Array.from({length: taken}, (_, index) => Math.floor((index * total) / taken));
}

/** Runs the mutants of these numbers until one takes the process with it; says which are left. */
async function ask(
  tree: string,
  file: string,
  numbers: readonly number[],
  survivors: number[],
): Promise<readonly number[]> {
  // The last one may have left its change there.
  writeFileSync(join(tree, 'src', file), sourceOf(file));
  const probe = join(projectRoot, 'test/mutants/probe.ts');
  const args = [probe, tree, file, numbers.join(','), ...testsOf(file)];
  const child = spawn(process.execPath, args, {
    detached: true,
    stdio: ['ignore', 'pipe', 'inherit'],
    env: {...process.env, CI: 'true'},
  });
  let last: number | null = null;
  let isAnswered = true;
  const end = (): void => {
    try {
      process.kill(-child.pid!, 'SIGKILL');
    } catch {
      // It has ended by itself.
    }
  };
  process.once('exit', end);
  let timer = setTimeout(end, silenceMsMax);
  for await (const line of createInterface({input: child.stdout})) {
    const [word, number] = line.split(' ');
    last = Number(number);
    isAnswered = word !== 'begin';
    if (word === 'survived') survivors.push(last);
    clearTimeout(timer);
    timer = setTimeout(end, silenceMsMax);
  }
  clearTimeout(timer);
  process.off('exit', end);
  if (last === null) throw new Error(`the tests of ${file} do not run`);
  const next = numbers.indexOf(last) + 1;
  if (isAnswered && next < numbers.length) throw new Error('the run ended early');
  return numbers.slice(next);
}

interface Score {
  readonly noticed: number;
  readonly tried: number;
}

/** Prints the score, and returns it in percent. */
function tell(name: string, {noticed, tried}: Score): number {
  const percent = (100 * noticed) / tried;
  process.stdout.write(`${name}: ${noticed} of ${tried} were noticed, ${percent.toFixed(1)} %\n`);
  return percent;
}

async function scoreOf(file: string): Promise<Score> {
  const source = sourceOf(file);
  const mutants = mutantsOf(source);
  const all = spread(mutants.length, count === '' ? Infinity : Number(count));
  const tree = mkdtempSync(join(tmpdir(), 'ha-mutants-'));
  const survivors: number[] = [];
  try {
    for (const part of ['src', 'test']) {
      cpSync(join(projectRoot, part), join(tree, part), {recursive: true});
    }
    symlinkSync(join(projectRoot, 'node_modules'), join(tree, 'node_modules'));
    writeFileSync(join(tree, 'package.json'), '{"type": "module"}\n');
    for (let left = all; left.length > 0;) left = await ask(tree, file, left, survivors);
  } finally {
    rmSync(tree, {recursive: true, force: true});
  }
  for (const number of survivors) {
    process.stdout.write(`${describe(source, mutants[number]!)}\n`);
  }
  const score = {noticed: all.length - survivors.length, tried: all.length};
  tell(file, score);
  return score;
}

for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1));

const core = {noticed: 0, tried: 0};
for (const file of filesNamed(words.filter((word) => word !== count))) {
  const {noticed, tried} = await scoreOf(file);
  if (!promised.files.includes(file)) continue;
  core.noticed += noticed;
  core.tried += tried;
}
if (count === '' && core.tried > 0) {
  process.exitCode = tell('of the verdict and the machine', core) >= promised.percentMin ? 0 : 1;
}
