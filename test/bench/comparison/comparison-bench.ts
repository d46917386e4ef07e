/**
 * Compares understudy with keepalived, Pacemaker and Patroni, each time with equal guarantees. Only
 * one product runs at any time, and the faults strike its nodes in turn.
 */

import {canCompare} from '../address/site.ts';
import {chosen, type Row} from '../measure.ts';
import {keepalivedByDefault} from '../products/keepalived.ts';
import {pacemaker} from '../products/pacemaker.ts';
import {patroni} from '../products/patroni.ts';
import type {Product} from '../products/product.ts';
import {understudyWith} from '../products/understudy.ts';
import {serviceAddress} from '../products/web.ts';
import {database, serverAt} from '../sites/clients.ts';
import {beginRun, Lane} from '../sites/lane.ts';
import {faults, partOf, setUps, targets, type Fault, type SetUpName} from './names.ts';
import {judged, rowsOf, type Outcome} from './results.ts';
import {trial} from './trials.ts';

export interface Choice {
  readonly runs: number;
  /** Null selects all. */
  readonly setUps: readonly string[] | null;
  readonly faults: readonly string[] | null;
  /** Receives the rows of each set-up and fault as soon as they are complete. */
  readonly record: (part: string, rows: readonly Row[]) => Promise<void>;
}

/** understudy comes first in each list. */
const products: Readonly<Record<SetUpName, readonly Product[]>> = {
  address: [understudyWith.noProtection, keepalivedByDefault],
  lease: [understudyWith.lease],
  fencing: [understudyWith.fencing, pacemaker],
  postgresql: [understudyWith.postgresqlLease, patroni],
};

/** A product that fails this often in one fault is not tried with that fault again. */
const failuresMax = 2;

async function repeat(lane: Lane, fault: Fault, runs: number): Promise<Row[]> {
  const trials: (Outcome | null)[] = [];
  while (trials.length < runs && trials.filter((one) => one === null).length < failuresMax) {
    const node = trials.length % 2;
    trials.push(await lane.run(fault, (site) => trial(site, fault, node)));
  }
  return rowsOf(lane.name, fault, trials);
}

async function compare(setUp: SetUpName, own: readonly Fault[], choice: Choice): Promise<Row[]> {
  const plug = setUp === 'postgresql' ? database : serverAt(serviceAddress);
  const results: ReadonlyMap<Fault, readonly Row[]>[] = [];
  for (const product of products[setUp]) {
    const lane = new Lane({product, plug}, {isTimed: true});
    const rows = new Map<Fault, readonly Row[]>();
    for (const fault of own) rows.set(fault, await repeat(lane, fault, choice.runs));
    await lane.close();
    results.push(rows);
  }
  const all: Row[] = [];
  for (const fault of own) {
    const [ours = [], theirs = []] = results.map((rows) => rows.get(fault)!);
    const rows = [...judged(ours, theirs, targets[setUp][fault]), ...theirs];
    await choice.record(partOf(setUp, fault), rows);
    all.push(...rows.map((one) => ({...one, what: `${setUp}, ${fault}: ${one.what}`})));
  }
  return all;
}

export async function comparisonBench(choice: Choice): Promise<readonly Row[]> {
  const names = chosen('setups', choice.setUps, Object.keys(setUps)) as Set<SetUpName>;
  const own = [...chosen('events', choice.faults, faults)] as readonly Fault[];
  if (!canCompare()) return [];
  await beginRun();
  const rows: Row[] = [];
  for (const setUp of names) rows.push(...(await compare(setUp, own, choice)));
  return rows;
}
