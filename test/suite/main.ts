/**
 * `npm run test:gate`, `test:nightly` and `test:release`, with `[--list] [--minutes N] [NAME ...]`.
 * After the last slice it updates docs/evidence.json and the pages that are generated from it, and
 * prints the failed tests, a line for each slice, and the totals. Exit 1 unless all have passed.
 */

import {parseArgs} from 'node:util';
import {currentSource, filePending, lastRuns, passedOn, readEvidence, record} from './evidence.ts';
import {sourceOf, testedCommit, thisSystem, type Evidence} from './evidence.ts';
import {oldestFirst, planned, within, type Planned} from './plan.ts';
import {lineOf, nameWidth, runSlices, typed, type Result} from './run-slices.ts';
import {deadlineMinutes, named, slices, suiteOf, type Slice} from './slices.ts';
import {countsOn, writePages} from './tested-table.ts';

const say = (line: string): void => void process.stderr.write(`understudy: ${line}\n`);

function slicesOf(command: string, names: readonly string[], evidence: Evidence): readonly Slice[] {
  if (command === 'gate') return named(names.length > 0 ? names : ['gate']);
  const usual = slices.filter((slice) => command === 'release' || suiteOf(slice) !== 'gate');
  const all = oldestFirst(names.length > 0 ? named(names) : usual, evidence);
  const source = currentSource();
  return command === 'release' ? all.filter(({name}) => !passedOn(source, evidence[name])) : all;
}

function asked(): {readonly plan: readonly Planned[]; readonly lists: boolean} {
  try {
    const options = {list: {type: 'boolean'}, minutes: {type: 'string'}} as const;
    const {values, positionals} = parseArgs({options, allowPositionals: true});
    const [command = '', ...names] = positionals;
    const minutes = Number(values.minutes ?? Infinity);
    if (!(minutes > 0)) throw new Error(`expected --minutes above 0, found "${values.minutes}"`);
    const evidence = lastRuns();
    const all = slicesOf(command, names, evidence).map((one) => planned(one, evidence[one.name]));
    return {plan: within(all, minutes), lists: values.list === true};
  } catch (error) {
    say((error as Error).message);
    process.exit(2);
  }
}

function list(plan: readonly Planned[], evidence: Evidence): void {
  for (const slice of plan) {
    const run = evidence[slice.name];
    const last = run && `${run.outcome} at ${run.commit}, ${run.date}, in ${run.minutes} min`;
    console.log(`${slice.name.padEnd(nameWidth)}${last ?? 'no run on record'}`);
    for (const step of slice.steps) console.log(`  ${typed(slice, step)}`);
  }
  say(countsOn(currentSource(), 'the current source', evidence));
}

/** `commit`: the one that was there when the first slice began. */
function keep({slice, outcome, tookMs}: Result, commit: string | null): void {
  if (outcome === 'interrupted' || outcome === 'not run') return;
  if (commit === null || commit !== testedCommit()) {
    say(`${slice.name} is not recorded, because the files are not those of one commit`);
    return;
  }
  const date = `${new Date().toISOString().slice(0, 16)}Z`;
  const minutes = Math.ceil(tookMs / 6_000) / 10;
  const seeds = slice.seeds && {seeds: slice.seeds};
  const source = sourceOf(commit)!;
  record(slice.name, {outcome, commit, source, date, minutes, ...seeds, system: thisSystem()});
}

async function runAll(plan: readonly Planned[]): Promise<number> {
  const interrupt = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interrupt.abort());
  const commit = testedCommit();
  if (commit === null) say('nothing will be recorded: commit your changes first, if you want that');
  const totals: (readonly number[])[] = [];
  const failures: string[] = [];
  const results = await runSlices(plan, {
    program: [process.execPath, 'scripts/run.mjs'],
    deadlineMs: deadlineMinutes * 60_000,
    graceMs: 30_000,
    interrupt: interrupt.signal,
    say,
    printed(line) {
      console.log(line);
      if (line.startsWith('failed: ')) failures.push(line);
      const counts = /^(\d+) passed, (\d+) failed, (\d+) skipped$/.exec(line);
      if (counts !== null) totals.push(counts.slice(1).map(Number));
    },
    ended: (result) => keep(result, commit),
  });
  if (filePending()) {
    writePages(readEvidence());
    say('docs/evidence.json and its pages are updated; commit them once, after your last run');
  }
  for (const line of [...failures, ...results.map(lineOf)]) console.log(line);
  const sum = (at: number): number => totals.reduce((all, counts) => all + counts[at]!, 0);
  if (totals.length > 0) console.log(`${sum(0)} passed, ${sum(1)} failed, ${sum(2)} skipped`);
  return results.every(({outcome}) => outcome === 'passed') ? 0 : 1;
}

const {plan, lists} = asked();
if (plan.length === 0) say('each of these slices has passed since the product last changed');
if (lists) list(plan, lastRuns());
else process.exitCode = await runAll(plan);
