/**
 * `npm run tool -- mutants [FILE...]`: changes one expression of a source file at a time and asks whether
 * its tests notice. Prints what survived, and how many did not. FILE is the begin of a path below
 * src/. The exit code is 1 if the tests of a whole subject notice less than the manual says.
 */

import {execFileSync, spawn} from 'node:child_process';
import {cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {createInterface} from 'node:readline';
import {projectRoot} from '../tidy/files.ts';
import {describe, mutantsOf, switched} from './mutants.ts';
import {subjectsNamed, type Subject} from './subjects.ts';

/** A change that makes a loop endless is noticed by that. */
const silenceMsMax = 60_000;

const probe = join(projectRoot, 'test/mutants/probe.ts');

const sourceOf = (file: string): string => readFileSync(join(projectRoot, 'src', file), 'utf8');

/** Runs the mutants of these numbers until one takes the process with it; says which are left. */
async function ask(
  tree: string,
  {file, tests}: {readonly file: string; readonly tests: readonly string[]},
  numbers: readonly number[],
  survivors: number[],
): Promise<readonly number[]> {
  const args = [probe, tree, file, numbers.join(','), ...tests];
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
  // The last one may have left its change there.
  writeFileSync(join(tree, 'src', file), sourceOf(file));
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

/**
 * Tries all mutants in one run. Returns the lines of each-test.ts, and each file's first number.
 */
function trySwitched(tree: string, {files, tests}: Subject) {
  const log = join(tree, 'mutants.log');
  const firsts = new Map<string, number>();
  let count = 0;
  for (const file of files) {
    firsts.set(file, count);
    writeFileSync(join(tree, 'src', file), switched(sourceOf(file), count));
    count += mutantsOf(sourceOf(file)).length;
  }
  writeFileSync(log, '');
  const env = {...process.env, CI: 'true', MUTANTS_LOG: log};
  execFileSync(process.execPath, [probe, tree, '-', '-', ...tests], {env, stdio: ['ignore', 2, 2]});
  for (const file of files) writeFileSync(join(tree, 'src', file), sourceOf(file));
  return {lines: new Set(readFileSync(log, 'utf8').split('\n')), firsts};
}

async function scoreOf(tree: string, subject: Subject): Promise<Score> {
  const {lines, firsts} = trySwitched(tree, subject);
  const all = {noticed: 0, tried: 0};
  for (const [file, first] of firsts) {
    const source = sourceOf(file);
    const mutants = mutantsOf(source);
    const living = [...mutants.keys()].filter((one) => !lines.has(`killed ${first + one}`));
    let left: readonly number[] = living.filter((one) => lines.has(`loaded ${first + one}`));
    const survivors = living.filter((one) => !left.includes(one));
    while (left.length > 0) left = await ask(tree, {file, tests: subject.tests}, left, survivors);
    for (const one of survivors) process.stdout.write(`${describe(source, mutants[one]!)}\n`);
    const score = {noticed: mutants.length - survivors.length, tried: mutants.length};
    if (score.tried > 0) tell(file, score);
    all.noticed += score.noticed;
    all.tried += score.tried;
  }
  return all;
}

const copy = mkdtempSync(join(tmpdir(), 'ha-mutants-'));
process.once('exit', () => rmSync(copy, {recursive: true, force: true}));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1));
for (const part of ['src', 'test']) {
  cpSync(join(projectRoot, part), join(copy, part), {recursive: true});
}
symlinkSync(join(projectRoot, 'node_modules'), join(copy, 'node_modules'));
writeFileSync(join(copy, 'package.json'), '{"type": "module"}\n');
for (const subject of subjectsNamed(process.argv.slice(2))) {
  if (tell(subject.name, await scoreOf(copy, subject)) < subject.percentMin) process.exitCode = 1;
}
