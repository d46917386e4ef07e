/**
 * What each command costs at 10, 100 and 1,000 services: whether that grows faster than the number
 * of services, and whether it keeps the loop of a daemon for too long. Costs are processor times,
 * and only their ratios within one run count: other work on the machine changes the figures, and
 * hardly the verdict. `addresses.ts` adds the costs of services that have an address and a check.
 */

import {createHmac, randomBytes} from 'node:crypto';
import {writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {commands} from '../../../src/cli/command-table/commands.ts';
import {setupCommands} from '../../../src/cli/command-table/setup-commands.ts';
import {figure, medianOf, row, type Row} from '../measure.ts';
import {addressRows} from './addresses.ts';
import {startMeasured, type Cost, type MeasuredCluster} from './cluster.ts';
import {measuredLines, unmeasured, type MeasuredLine} from './lines.ts';
import {acceptsWeakClass} from '../../accepted-risk.ts';

const counts = [10, 100, 1_000] as const;
const repetitions = 5;
/** Growth of what a service costs, from 100 to 1,000 of them: 1 is even, 10 is their square. */
const growthMax = 3;
/**
 * A command for `allservices` runs one command for each service, and each of those may cost in
 * proportion to the number of services. Its cost may therefore grow with the square of that number.
 */
const serialGrowthMax = 10;
/** What a machine may be off by between two measurements, ms. */
const noiseMs = 40;
/** A tenth of the default beat, as work: so many signatures of a frame take 100 ms. */
const turnWork = 8_000;
const frameBytes = 1_400;

/** A file as a flag, made and removed by the daemon itself, and never looked at in between. */
const serviceConf = `[DEFAULT]
nodes = node1 node2
class = none
monitor = 0
[fs#1]
type = flag
${acceptsWeakClass}`;

type Costs = ReadonlyMap<string, readonly Cost[]>;

const groupOf = (line: string) => (line.endsWith('allservices') ? 'allservices' : 'single');

function costOf(cluster: MeasuredCluster, one: MeasuredLine, round: number): Promise<Cost> {
  // A time limit is among the settings on which the nodes must agree.
  const edited = `${serviceConf}start_timeout = ${40 + round}s\n`;
  if (one.isAfterEdit === true) writeFileSync(join(cluster.conf, 's5.conf'), edited);
  // An unfreeze ends before the probes that it causes, and the next line must not pay for them.
  return cluster.cost(one.line, {withAftermath: true});
}

/** How each line has ended at its first time. */
type Exits = Map<string, Cost['exit']>;

/** A line that ends otherwise has done other work, so its costs could not be compared. */
function checkExit(exits: Exits, line: string, {exit, output}: Cost): void {
  if (!exits.has(line)) exits.set(line, exit);
  if (exit === exits.get(line)) return;
  throw new Error(`ha ${line} has ended with ${exits.get(line)}, and now with ${exit}:\n${output}`);
}

async function costsAt(count: number, lines: typeof measuredLines, exits: Exits): Promise<Costs> {
  process.stderr.write(`bench: ${count} services ...\n`);
  const cluster = await startMeasured(
    new Map(Array.from({length: count}, (_, index) => [`s${index}`, serviceConf])),
  );
  const costs = new Map<string, Cost[]>();
  try {
    // A daemon notes its first generation just after its start, and an edit must not get into that.
    if (lines.some(({isAfterEdit}) => isAfterEdit === true)) await cluster.cost('apply');
    for (let round = 0; round < repetitions; round += 1) {
      for (const one of lines.filter(({isLong}) => isLong !== true || round === 0)) {
        const cost = await costOf(cluster, one, round);
        checkExit(exits, one.line, cost);
        costs.set(one.line, [...(costs.get(one.line) ?? []), cost]);
      }
    }
    return costs;
  } finally {
    cluster.close();
  }
}

/** How long the loop may be kept on this machine, at this hour, ms of processor time. */
function turnMsMax(): number {
  const key = randomBytes(32);
  const bytes = randomBytes(frameBytes);
  const before = process.threadCpuUsage();
  for (let index = 0; index < turnWork; index += 1) {
    createHmac('sha256', key).update(bytes).digest();
  }
  const {user, system} = process.threadCpuUsage(before);
  return (user + system) / 1_000;
}

/** What a service costs at the largest count, beside what it costs at the one before. */
function growthOf(workMs: readonly number[]): number {
  const [least = 0, some = 0, most = 0] = workMs;
  const [few, many, all] = counts;
  const perService = Math.max(noiseMs, some - least) / (many - few);
  return Math.max(0, most - least) / (all - few) / perService;
}

function rowsOf(line: string, all: readonly Costs[], atMostMs: number): readonly Row[] {
  const costs = all.map((one) => one.get(line) ?? []);
  const workMs = costs.map((one) => medianOf(one.map(({workMs: ms}) => ms)));
  const turnMs = medianOf((costs.at(-1) ?? []).map(({turnMs: ms}) => ms));
  const what = `ha ${line}`;
  const isSerial = groupOf(line) === 'allservices';
  const beside = `${workMs.map(figure).join(', ')} ms`;
  return [
    row({
      what,
      at: 'a service, 100 to 1,000',
      value: growthOf(workMs),
      unit: 'x',
      beside,
      // With 100 services, the cost of a reload is lost in the noise, so its ratio has no target.
      ...(line === 'daemon reload' ? {} : {atMost: isSerial ? serialGrowthMax : growthMax}),
    }),
    row({
      what,
      at: 'longest turn',
      value: turnMs / atMostMs,
      unit: 'x a tenth of a beat',
      beside: `${figure(turnMs)} ms`,
      ...(isSerial ? {} : {atMost: 1}),
    }),
  ];
}

function applyRow(all: readonly Costs[]): Row {
  const costs = all.map((one) => one.get('apply') ?? []);
  if (costs.flat().some(({exit}) => exit !== 0)) throw new Error('ha apply has failed');
  const wallMs = costs.map((one) => medianOf(one.map(({wallMs: ms}) => ms)));
  const beside = `${wallMs.map(figure).join(', ')} ms`;
  const at = `one changed file, ${counts[1]} services`;
  return row({what: 'ha apply', at, value: wallMs[1]!, unit: 'ms', beside});
}

function unknownCommands(): readonly string[] {
  const measured = new Set(measuredLines.map(({line}) => line.split(' ')[0]));
  return [...commands, ...setupCommands]
    .map(({name}) => name)
    .filter((name) => !measured.has(name) && unmeasured[name] === undefined);
}

/**
 * `only`: the lines to measure, or null for all. `addresses` names those of addresses.ts,
 * `allservices` those with that word, and `single` the others.
 */
export async function growthBench(
  only: readonly string[] | null,
  idleMs: number,
): Promise<readonly Row[]> {
  const unknown = unknownCommands();
  if (unknown.length > 0) throw new Error(`growth/lines.ts lacks ${unknown.join(', ')}`);
  const ofAddresses = (only?.includes('addresses') ?? true) ? await addressRows(idleMs) : [];
  return [...ofAddresses, ...(await commandRows(only))];
}

async function commandRows(only: readonly string[] | null): Promise<readonly Row[]> {
  const lines = measuredLines.filter(
    ({line}) => only === null || only.includes(line) || only.includes(groupOf(line)),
  );
  if (lines.length === 0) return [];
  const atMostMs = turnMsMax();
  const all: Costs[] = [];
  const exits: Exits = new Map();
  for (const count of counts) all.push(await costsAt(count, lines, exits));
  const names = [...new Set(lines.map(({line}) => line))];
  const rows = names.flatMap((line) => rowsOf(line, all, atMostMs));
  return names.includes('apply') ? [...rows, applyRow(all)] : rows;
}
