/**
 * `ha simulate` runs clusters in memory with random faults. Each seed gives one or more runs
 * (sim/runs.ts), and after every step the rules of docs/internals/safety-evidence.md are checked.
 * If a run breaks a rule, the command searches for the shortest list of faults that still breaks
 * this rule, and prints the list as a scenario. With `--keep-going` it plays all seeds instead, and
 * counts. No real cluster is touched.
 */

import {readFile, writeFile} from 'node:fs/promises';
import {performance} from 'node:perf_hooks';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {plural} from '../../base/common/plural.ts';
import {Coverage} from '../sim/checks/coverage.ts';
import type {Violation} from '../sim/checks/index.ts';
import {reportOf} from '../sim/coverage-report.ts';
import {optionsOf, runSchedule, shrink} from '../sim/explore.ts';
import {parseScenario, playScenario, unknownNamesIn} from '../sim/scenario.ts';
import {formatSchedule, type Schedule} from '../sim/schedule.ts';
import {runsOf} from '../sim/runs.ts';
import {denseDensity} from '../sim/swarm.ts';
import {coverageText} from './coverage-text.ts';
import {hasFaults} from '../drill/fault-options.ts';
import type {Flags} from '../../cli/command-line/parse.ts';
import type {Invocation} from '../../cli/command-line/invocation.ts';
import {printJson} from '../../cli/terminal/print.ts';
import {misuse} from '../../cli/command-line/usage.ts';

/**
 * The default and the maximum number of simulated runs, one per random seed. A hundred seeds take
 * about a minute.
 */
const seedsDefault = 100;
const seedsMax = 1_000_000;
const nodesRange = [2, 8] as const;

interface Plan {
  readonly from: number;
  readonly count: number;
  readonly nodes: number | null;
  readonly density: number;
  /** True to play the other seeds after one has broken a rule. */
  readonly keepsGoing: boolean;
}

export interface Failure {
  readonly seed: number;
  readonly rule: string;
  /** When the rule was broken, in simulated time. */
  readonly atMs: number;
  readonly text: string;
  readonly schedule: string;
}

interface BrokenRule {
  readonly rule: string;
  readonly failures: readonly (Pick<Failure, 'seed' | 'atMs' | 'text'> & {
    readonly command: string;
  })[];
}

interface Result {
  readonly seeds: number;
  readonly wallMs: number;
  readonly speed: number;
  /** The first seed that has failed. */
  readonly failure: Failure | null;
  readonly passed: number;
  readonly failed: number;
  readonly rules: readonly BrokenRule[];
}

/** The first run of a seed that has broken a rule. */
interface Finding {
  readonly schedule: Schedule;
  readonly violation: Violation;
}

interface Played {
  readonly seeds: number;
  readonly virtualMs: number;
  readonly findings: readonly Finding[];
}

export async function simulate(invocation: Invocation): Promise<number> {
  const {world, flags, command, operands} = invocation;
  if (hasFaults(flags)) {
    const {playFaults} = await import('./play-faults.ts');
    return playFaults(invocation);
  }
  if (operands[0] !== undefined) return playFile(invocation, operands[0]);
  const plan = readPlan(flags);
  if (typeof plan === 'string') return misuse(world, command, plan);
  const isJson = flags['json'] === true;
  const startMs = performance.now();
  const measured = new Coverage();
  const {seeds, virtualMs, findings} = measured.measure(() =>
    playSeeds(plan, (finding) => {
      if (!isJson) world.stdout.write(headline(finding));
    }),
  );
  const coverage = reportOf(measured);
  // The search for the shortest list takes as long as hundreds of seeds.
  const shortens = !plan.keepsGoing || flags['save'] !== undefined;
  const failure = findings[0] === undefined ? null : failureOf(findings[0], shortens);
  const wallMs = performance.now() - startMs;
  const {from, density} = plan;
  const speed = virtualMs / wallMs;
  const counts = {passed: seeds - findings.length, failed: findings.length};
  const rules = brokenRules(plan, findings);
  const result = {seeds, from, density, wallMs, virtualMs, speed, failure, ...counts, rules};
  const unsaved = await save(flags, failure);
  if (unsaved !== null) return misuse(world, command, unsaved);
  const tables = flags['coverage'] === true ? coverageText(coverage) : '';
  if (isJson) printJson(world, {...result, coverage});
  else world.stdout.write(tables + textOf(plan, result));
  return failure === null ? exitCodes.done : exitCodes.failed;
}

function playSeeds(plan: Plan, onFinding: (finding: Finding) => void): Played {
  const findings: Finding[] = [];
  let virtualMs = 0;
  let seeds = 0;
  for (; seeds < plan.count && (plan.keepsGoing || findings.length === 0); seeds += 1) {
    for (const schedule of runsOf(plan.from + seeds, plan)) {
      const violation = runSchedule(schedule, optionsOf(schedule));
      virtualMs += schedule.endMs;
      if (violation === null) continue;
      findings.push({schedule, violation});
      onFinding({schedule, violation});
      break;
    }
  }
  return {seeds, virtualMs, findings};
}

function failureOf({schedule, violation}: Finding, shortens: boolean): Failure {
  const shown = shortens ? shrink(schedule, violation, optionsOf(schedule)) : schedule;
  const {rule, atMs, text} = violation;
  return {seed: schedule.seed, rule, atMs, text, schedule: formatSchedule(shown)};
}

/** The failed seeds of each rule, in the order in which the rules were first broken. */
function brokenRules(plan: Plan, findings: readonly Finding[]): readonly BrokenRule[] {
  const byRule = Map.groupBy(findings, ({violation}) => violation.rule);
  return [...byRule].map(([rule, found]) => ({
    rule,
    failures: found.map(({schedule: {seed}, violation: {atMs, text}}) => ({
      seed,
      atMs,
      text,
      command: commandFor(plan, seed),
    })),
  }));
}

/** The command that plays this seed of the plan again. */
function commandFor({density, nodes}: Plan, seed: number): string {
  const dense = density === 1 ? '' : '--dense ';
  const size = nodes === null ? '' : `--nodes ${nodes} `;
  return `ha simulate ${dense}${size}--from ${seed} --seeds 1`;
}

/** Returns the failure as a scenario, which `ha simulate FILE` can play. */
export function scenarioOf({seed, rule, text, schedule}: Failure): string {
  return `# seed ${seed} breaks ${rule}: ${text.replaceAll('\n', ' ')}\n${schedule}`;
}

/**
 * Saves the failure as a scenario in the file given with `--save`. Returns an error message if the
 * file can not be written.
 */
async function save(flags: Flags, failure: Failure | null): Promise<string | null> {
  const path = flags['save'];
  if (typeof path !== 'string' || failure === null) return null;
  const error = await writeFile(path, scenarioOf(failure)).catch((fault: unknown) => fault);
  return error instanceof Error ? `${path}: ${error.message}` : null;
}

/** Plays a scenario from a file and prints its transcript. Returns 1 if a rule was broken. */
async function playFile({world, command}: Invocation, path: string): Promise<number> {
  const text = await readFile(path, 'utf8').catch((error: unknown) =>
    error instanceof Error ? error : new Error('unreadable'),
  );
  if (text instanceof Error) return misuse(world, command, `${path}: ${text.message}`);
  // A file may also contain the expected transcript. It follows after the line `----`, and is not a
  // part of the scenario.
  const scenario = parseScenario(text.split('\n----\n')[0]!);
  if (!scenario.ok) return misuse(world, command, `${path}: ${scenario.error}`);
  const unknown = unknownNamesIn(scenario.value);
  if (unknown.length > 0) return misuse(world, command, `${path}: ${unknown.join('\n')}`);
  const played = playScenario(scenario.value);
  world.stdout.write(played);
  return played.includes(' BROKEN ') ? exitCodes.failed : exitCodes.done;
}

function headline({schedule: {seed}, violation: {rule, atMs, text}}: Finding): string {
  return `seed ${seed} breaks ${rule} at ${(atMs / 1_000).toFixed(3)} s: ${text}\n`;
}

/** What follows the headlines of the failed seeds. */
function textOf(plan: Plan, result: Result): string {
  const {seeds, wallMs, speed, failure, passed, failed, rules} = result;
  const took = `${(wallMs / 1_000).toFixed(1)} s, ${Math.round(speed)} x real time`;
  const what = plan.density === 1 ? 'seeds' : 'dense seeds';
  const played = `${seeds} ${what}, starting at seed ${plan.from}`;
  if (plan.keepsGoing) {
    const totals = `${played}: ${passed} passed, ${failed} failed (${took})\n`;
    return [...rules.map(ruleText), failed === 0 ? '' : '\n', totals].join('');
  }
  if (failure === null) return `${played}: no rule was broken (${took})\n`;
  return (
    `\nthe shortest list of faults that breaks this rule:\n${failure.schedule}` +
    `\nto repeat it: ${commandFor(plan, failure.seed)}\n`
  );
}

function ruleText({rule, failures}: BrokenRule): string {
  const commands = failures.map(({command}) => `  ${command}\n`);
  return `\n${rule} is broken by ${plural(failures.length, 'seed')}:\n${commands.join('')}`;
}

/** Parses the options for random runs. Returns an error message if one is invalid. */
function readPlan(flags: Flags): Plan | string {
  const count = readCount(flags['seeds'], seedsDefault);
  const from = readCount(flags['from'], 1);
  const nodes = flags['nodes'] === undefined ? null : readCount(flags['nodes'], 2);
  if (count === null || count < 1 || count > seedsMax) {
    return `--seeds must be an integer from 1 to ${seedsMax}, but is ${String(flags['seeds'])}`;
  }
  if (from === null)
    return `--from must be an integer of 0 or more, but is ${String(flags['from'])}`;
  const [least, most] = nodesRange;
  if (flags['nodes'] !== undefined && (nodes === null || nodes < least || nodes > most)) {
    return `--nodes must be an integer from ${least} to ${most}, but is ${String(flags['nodes'])}`;
  }
  const density = flags['dense'] === true ? denseDensity : 1;
  return {from, count, nodes, density, keepsGoing: flags['keep-going'] === true};
}

function readCount(value: unknown, fallback: number): number | null {
  if (value === undefined) return fallback;
  return typeof value === 'string' && /^\d{1,15}$/.test(value) ? Number(value) : null;
}
