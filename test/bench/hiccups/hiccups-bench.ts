/**
 * understudy, its peers and a lone machine in one run: what a crash, a planned switch and ordinary
 * events cost their clients, and what they cost when idle. All of it mostly waits, so the products
 * run side by side. What is timed comes first, because the events keep the processors busy.
 */

import {mkdirSync, rmSync} from 'node:fs';
import {setTimeout as sleep} from 'node:timers/promises';
import {sweepDeadRuns} from '../../cluster/harness/sweep.ts';
import {canCompare} from '../address/site.ts';
import {row, spreadOf, type Row} from '../measure.ts';
import {idleRows} from '../products/idle.ts';
import {keepalived, keepalivedByDefault} from '../products/keepalived.ts';
import {compared, names} from '../products/names.ts';
import {pacemaker, pacemakerByDefault} from '../products/pacemaker.ts';
import {patroni} from '../products/patroni.ts';
import {understudy, understudyByDefault, understudyForPostgresql} from '../products/understudy.ts';
import {loneMachine, serviceAddress} from '../products/web.ts';
import {database, serverAt} from './clients.ts';
import {hiccups, type Hiccup} from './events.ts';
import {Lane, logs, say} from './lane.ts';
import {crash, panic, patienceMs, plannedSwitch, play} from './play.ts';
import type {Entrant} from './site.ts';
import {isHarmless, type Harm} from './verdict.ts';

export interface Choice {
  /** Of the crash, and of the planned switch. */
  readonly runs: number;
  readonly idleMs: number;
  /** Null: all. `timed` stands for idle cost, planned switch, crash and panic. */
  readonly events: readonly string[] | null;
  /** Null: all. */
  readonly products: readonly string[] | null;
}

const entrants: Readonly<Record<string, Entrant>> = {
  understudy: {product: understudy, plug: serverAt(serviceAddress)},
  keepalived: {product: keepalived, plug: serverAt(serviceAddress)},
  pacemaker: {product: pacemaker, plug: serverAt(serviceAddress)},
  lone: {product: loneMachine, plug: serverAt('10.50.0.1')},
  postgresql: {product: understudyForPostgresql, plug: database},
  patroni: {product: patroni, plug: database},
};

const byDefault = [understudyByDefault, keepalivedByDefault, pacemakerByDefault];

/** Each lane is a site of its own. Two cores carry about ten. */
const eventsPerLane = 13;
/** Between the starts of two lanes: building a site keeps a processor busy. */
const staggerMs = 3_000;

/** Of each event that a product has played. Null: it has failed. */
type Harms = ReadonlyMap<Hiccup, Harm | null>;

function plays({product, plug}: Entrant, {needs, isAlone = false}: Hiccup): boolean {
  if (needs === 'disk' && product.hardware.disk === 'none') return false;
  if (plug === database) return needs === undefined && !isAlone;
  return product !== loneMachine || !isAlone;
}

function builtLanes(entrant: Entrant, eventCount: number, turn: number): Promise<Lane[]> {
  const build = async (index: number): Promise<Lane> => {
    await sleep(staggerMs * (turn + index * Object.keys(entrants).length));
    const lane = new Lane(entrant, {isTimed: false});
    await lane.run('ready', (site) => site.moveHome());
    return lane;
  };
  const length = Math.ceil(eventCount / eventsPerLane);
  return Promise.all(Array.from({length}, (_, index) => build(index)));
}

async function playAll(lanes: readonly Lane[], events: readonly Hiccup[]): Promise<Harms> {
  const harms = new Map<Hiccup, Harm | null>(events.map((one) => [one, null]));
  const queue = events.values();
  const drain = async (lane: Lane): Promise<void> => {
    for (const hiccup of queue) {
      const attempt = (): Promise<Harm | null> => lane.run(hiccup.name, (on) => play(on, hiccup));
      // An earlier event may have left something behind. The second attempt has a new site.
      const harm = (await attempt()) ?? (await attempt());
      harms.set(hiccup, harm);
      if (harm !== null && (harm.operator || harm.unsafe)) await lane.close();
    }
    await lane.close();
  };
  await Promise.all(lanes.map(drain));
  return harms;
}

function eventRow(at: string, {title: what, faultMs}: Hiccup, harm: Harm | null): Row {
  const {silentMs, ...found} = harm ?? {silentMs: Infinity, failed: true};
  const some = Object.entries(found).filter(([, count]) => Number(count) > 0);
  const beside = some.map(([name, count]) => (count === true ? name : `${name}: ${count}`));
  const counts = {...Object.fromEntries(some), faultMs};
  const [value, limit] = [silentMs / 1_000, silentMs === Infinity && {limit: patienceMs / 1_000}];
  return row({what, at, value, ...limit, unit: 's', beside: beside.join(', '), counts, runs: 1});
}

function eventRows(all: ReadonlyMap<string, Harms>): Row[] {
  const ofLone = new Map([...(all.get(names.lone) ?? [])].map(([{name}, harm]) => [name, harm]));
  return [...all].flatMap(([at, harms]) =>
    [...harms].map(([hiccup, harm]) => {
      const {name, moreMsMax = 1_000} = hiccup;
      const own = eventRow(at, hiccup, harm);
      const lone = ofLone.get(name.replace('last-', ''));
      if (at !== names.understudy || !lone) return own;
      const met = harm !== null && isHarmless(harm, lone, moreMsMax);
      return {...own, counts: {...own.counts, met}, target: `lone + ${moreMsMax / 1_000} s`, met};
    }),
  );
}

/** A run that has failed counts as the longest, and is the last: the others would wait for more. */
async function timeRow(lane: Lane, what: string, trial: typeof crash, runs: number): Promise<Row> {
  const times: number[] = [];
  while (times.length < runs && !times.includes(Infinity)) {
    times.push((await lane.run(what, trial)) ?? Infinity);
  }
  const {p50, max, count} = spreadOf(times);
  return row({what, at: lane.name, value: p50, worst: max, unit: 'ms', runs: count});
}

async function defaultRows(lanes: readonly Lane[], runs: number): Promise<Row[]> {
  const products = byDefault.filter(({name}) => lanes.some((lane) => lane.name === name));
  const rows = products.map(async (product) => {
    const lane = new Lane({product, plug: serverAt(serviceAddress)}, {isTimed: true});
    const found = await timeRow(lane, compared.byDefault, crash, runs);
    await lane.close();
    return found;
  });
  return Promise.all(rows);
}

/** What would be disturbed by other work: the idle cost, planned switches, crashes and panics. */
async function quietRows(lanes: readonly Lane[], {runs, idleMs}: Choice): Promise<Row[]> {
  await Promise.all(lanes.map((lane) => lane.run('ready', (site) => site.moveHome())));
  const idle = await Promise.all(
    lanes.map((lane) =>
      lane.run('idle', async (site) => idleRows(lane.name, await site.untilReady(), idleMs)),
    ),
  );
  const switches: Row[] = [];
  // The switch of a database keeps a processor busy. That of the server would wait for it.
  for (const group of Map.groupBy(lanes, ({plug}) => plug === database).values()) {
    const rows = group.map((lane) => timeRow(lane, compared.planned, plannedSwitch, runs));
    switches.push(...(await Promise.all(rows)));
  }
  const crashes = await Promise.all(lanes.map((one) => timeRow(one, compared.crash, crash, runs)));
  const panics = await Promise.all(lanes.map((one) => timeRow(one, compared.panic, panic, runs)));
  await Promise.all(lanes.map((lane) => lane.close()));
  return [
    ...crashes,
    ...(await defaultRows(lanes, runs)),
    ...panics,
    ...switches,
    ...idle.flatMap((rows) => rows ?? []),
  ];
}

function chosen(option: string, wanted: readonly string[] | null, known: string[]): Set<string> {
  if (wanted?.some((name) => !known.includes(name))) {
    throw new Error(`expected --${option} of ${known.join(', ')}`);
  }
  return new Set(wanted ?? known);
}

export async function hiccupsBench(choice: Choice): Promise<readonly Row[]> {
  const events = chosen('events', choice.events, ['timed', ...hiccups.map(({name}) => name)]);
  const products = chosen('products', choice.products, Object.keys(entrants));
  if (!canCompare()) return [];
  await sweepDeadRuns();
  rmSync(logs, {recursive: true, force: true});
  mkdirSync(logs, {recursive: true});
  say(`the logs are in ${logs}`);
  const field = [...products].map((name) => entrants[name]!);
  const lanes = field
    .filter(({product}) => events.has('timed') && product !== loneMachine)
    .map((entrant) => new Lane(entrant, {isTimed: true}));
  const quiet = await quietRows(lanes, choice);
  const built = field.map(async (entrant, turn) => {
    const own = hiccups.filter((one) => events.has(one.name) && plays(entrant, one));
    return {name: entrant.product.name, own, sites: await builtLanes(entrant, own.length, turn)};
  });
  // No event begins before all sites stand: building them delays clients and faults by seconds.
  const played = (await Promise.all(built)).map(
    async ({name, own, sites}) => [name, await playAll(sites, own)] as const,
  );
  return [...quiet, ...eventRows(new Map(await Promise.all(played)))];
}
