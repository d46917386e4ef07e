/**
 * Measures what transient faults cost the clients of understudy, its peers and a lone machine, and
 * what the products cost when idle. The trials mostly wait, so the products run side by side.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {canCompare} from '../address/site.ts';
import {chosen, row, type Row} from '../measure.ts';
import {idleRows} from '../products/idle.ts';
import {keepalived} from '../products/keepalived.ts';
import {names} from '../products/names.ts';
import {pacemaker} from '../products/pacemaker.ts';
import {patroni} from '../products/patroni.ts';
import {understudy, understudyForPostgresql} from '../products/understudy.ts';
import {loneMachine, serviceAddress} from '../products/web.ts';
import {database, serverAt} from '../sites/clients.ts';
import {hiccups, type Hiccup} from './events.ts';
import {beginRun, Lane} from '../sites/lane.ts';
import {patienceMs, play} from './play.ts';
import type {Entrant} from '../sites/site.ts';
import {isHarmless, type Harm} from './verdict.ts';

export interface Choice {
  readonly idleMs: number;
  /** Null: all. `idle` stands for the cost of an idle node. */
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
    await lane.run('ready', (site) => site.moveTo(site.first));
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

async function idleCosts(lanes: readonly Lane[], idleMs: number): Promise<Row[]> {
  await Promise.all(lanes.map((lane) => lane.run('ready', (site) => site.moveTo(site.first))));
  const idle = await Promise.all(
    lanes.map((lane) => lane.run('idle', (site) => idleRows(lane.name, site.first, idleMs))),
  );
  await Promise.all(lanes.map((lane) => lane.close()));
  return idle.flatMap((rows) => rows ?? []);
}

export async function hiccupsBench(choice: Choice): Promise<readonly Row[]> {
  const events = chosen('events', choice.events, ['idle', ...hiccups.map(({name}) => name)]);
  const products = chosen('products', choice.products, Object.keys(entrants));
  if (!canCompare()) return [];
  await beginRun();
  const field = [...products].map((name) => entrants[name]!);
  const lanes = field
    .filter(({product}) => events.has('idle') && product !== loneMachine)
    .map((entrant) => new Lane(entrant, {isTimed: true}));
  const idle = await idleCosts(lanes, choice.idleMs);
  const built = field.map(async (entrant, turn) => {
    const own = hiccups.filter((one) => events.has(one.name) && plays(entrant, one));
    return {name: entrant.product.name, own, sites: await builtLanes(entrant, own.length, turn)};
  });
  // No event begins before all sites stand: building them delays clients and faults by seconds.
  const played = (await Promise.all(built)).map(
    async ({name, own, sites}) => [name, await playAll(sites, own)] as const,
  );
  return [...idle, ...eventRows(new Map(await Promise.all(played)))];
}
