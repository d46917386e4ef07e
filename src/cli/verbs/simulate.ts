/**
 * `ha simulate` runs clusters in memory with random faults. Each seed gives two runs: a storm of
 * short faults, and a workday of an operator amid lasting faults. Two ranges of seeds give a run of
 * hiccups or of edits instead. After every step it checks the rules of
 * docs/internals/safety-evidence.md. If a run breaks a rule, it searches for the shortest list of
 * faults that still breaks this rule, and prints the list as a scenario. No real cluster is
 * touched.
 */

import {readFile, writeFile} from 'node:fs/promises';
import {performance} from 'node:perf_hooks';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {drawEdits, isEditSeed} from '../../sim/edits/draw.ts';
import {optionsOf, runSchedule, shrink} from '../../sim/explore.ts';
import {drawHiccups, isHiccupSeed} from '../../sim/hiccups.ts';
import {parseScenario, playScenario} from '../../sim/scenario.ts';
import {drawCopies, isCopySeed} from '../../sim/copy-faults.ts';
import {formatSchedule, type Schedule} from '../../sim/schedule.ts';
import {denseDensity, drawSchedule} from '../../sim/swarm.ts';
import {drawWorkday} from '../../sim/workday.ts';
import {hasFaults} from '../drill/fault-options.ts';
import type {Flags} from '../command-line/parse.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {printJson} from '../terminal/print.ts';
import {misuse} from '../command-line/usage.ts';
import type {World} from '../terminal/process-context.ts';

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
}

export interface Failure {
  readonly seed: number;
  readonly rule: string;
  /** When the rule was broken, in simulated time. */
  readonly atMs: number;
  readonly text: string;
  readonly schedule: string;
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
  const startMs = performance.now();
  let failure: Failure | null = null;
  let seed = plan.from;
  let virtualMs = 0;
  for (; seed < plan.from + plan.count && failure === null; seed += 1) {
    for (const schedule of runsOf(seed, plan)) {
      const violation = runSchedule(schedule, optionsOf(schedule));
      virtualMs += schedule.endMs;
      if (violation === null) continue;
      const shortest = shrink(schedule, violation, optionsOf(schedule));
      const {rule, atMs, text} = violation;
      failure = {seed, rule, atMs, text, schedule: formatSchedule(shortest)};
      break;
    }
  }
  const wallMs = performance.now() - startMs;
  const seeds = seed - plan.from;
  const {from, density} = plan;
  const speed = virtualMs / wallMs;
  const result = {seeds, from, density, wallMs, virtualMs, speed, failure};
  const unsaved = await save(flags, failure);
  if (unsaved !== null) return misuse(world, command, unsaved);
  if (flags['json'] === true) printJson(world, result);
  else printText(world, result);
  return failure === null ? exitCodes.done : exitCodes.failed;
}

function runsOf(seed: number, plan: Plan): readonly Schedule[] {
  if (isEditSeed(seed)) return [drawEdits(seed, plan)];
  if (isHiccupSeed(seed)) return [drawHiccups(seed, plan)];
  if (isCopySeed(seed)) return [drawCopies(seed, plan)];
  return [drawSchedule(seed, plan), drawWorkday(seed, plan)];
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
  const played = playScenario(scenario.value);
  world.stdout.write(played);
  return played.includes(' BROKEN ') ? exitCodes.failed : exitCodes.done;
}

function printText(
  world: World,
  result: {
    readonly seeds: number;
    readonly from: number;
    readonly density: number;
    readonly wallMs: number;
    readonly speed: number;
    readonly failure: Failure | null;
  },
): void {
  const {seeds, from, density, wallMs, speed, failure} = result;
  const took = `${(wallMs / 1_000).toFixed(1)} s, ${Math.round(speed)} x real time`;
  if (failure === null) {
    const what = density === 1 ? 'seeds' : 'dense seeds';
    const played = `${seeds} ${what}, starting at seed ${from}`;
    world.stdout.write(`${played}: no rule was broken (${took})\n`);
    return;
  }
  const {seed, rule, atMs, text, schedule} = failure;
  const when = `${(atMs / 1_000).toFixed(3)} s`;
  world.stdout.write(`seed ${seed} breaks ${rule} at ${when}: ${text}\n`);
  world.stdout.write('\nthe shortest list of faults that breaks this rule:\n');
  world.stdout.write(schedule);
  const dense = density === 1 ? '' : '--dense ';
  world.stdout.write(`\nto repeat it: ha simulate ${dense}--from ${seed} --seeds 1\n`);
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
  return {from, count, nodes, density: flags['dense'] === true ? denseDensity : 1};
}

function readCount(value: unknown, fallback: number): number | null {
  if (value === undefined) return fallback;
  return typeof value === 'string' && /^\d{1,15}$/.test(value) ? Number(value) : null;
}
