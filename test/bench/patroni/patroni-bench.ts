/** PostgreSQL under understudy and under Patroni, by turns, as a client sees it. */

import {existsSync} from 'node:fs';
import {setTimeout as delay} from 'node:timers/promises';
import {addressOf} from '../../chaos/postgresql/clients.ts';
import {cutPower, equipment, type Roles} from '../../chaos/postgresql/database.ts';
import {nowMs} from '../../chaos/postgresql/sightings.ts';
import {startCluster, type Cluster} from '../../cluster/harness/cluster.ts';
import {must} from '../../cluster/harness/command.ts';
import {compared} from '../address/names.ts';
import {canCompare} from '../address/site.ts';
import {row, spreadOf, type Row} from '../measure.ts';
import {startPatroni, startUnderstudy, type Product} from './products.ts';

const program = '/usr/bin/patroni';
/** Both products have a beat of this length. */
const beatMs = 1_000;

interface Trial {
  readonly what: string;
  readonly begin: (product: Product, roles: Roles) => Promise<unknown>;
}

const trials: readonly Trial[] = [
  {what: compared.crash, begin: ({cluster}, {primary}) => cutPower(cluster, primary)},
  {what: compared.planned, begin: (product, roles) => product.switchOver(roles)},
];

export const patroniVersion = async (): Promise<string> =>
  (await must([program, '--version'])).replace('patroni', '').trim();

export async function patroniBench(runs: number): Promise<readonly Row[]> {
  if (!existsSync(program)) process.stderr.write(`bench: nothing was compared: no ${program}\n`);
  if (!existsSync(program) || !canCompare()) return [];
  const clusters: Cluster[] = [];
  try {
    clusters.push(await startCluster(equipment));
    clusters.push(await startCluster({disk: 'none'}));
    const products = await Promise.all([startUnderstudy(clusters[0]!), startPatroni(clusters[1]!)]);
    const rows: Row[] = [];
    for (const trial of trials) rows.push(...(await byTurns(products, trial, runs)));
    return rows;
  } catch (error) {
    for (const {name, text} of clusters.flatMap(({nodes}) => nodes.flatMap((one) => one.logs()))) {
      process.stderr.write(`---- ${name}\n${text.slice(-3_000)}\n`);
    }
    throw error;
  } finally {
    for (const cluster of clusters) await cluster.close();
  }
}

async function byTurns(products: readonly Product[], trial: Trial, runs: number): Promise<Row[]> {
  const {what} = trial;
  const samples = new Map(products.map((product) => [product, [] as number[]]));
  for (let run = 1; run <= runs; run += 1) {
    for (const product of run % 2 === 0 ? products : products.toReversed()) {
      const ms = await measure(product, trial);
      samples.get(product)!.push(ms);
      process.stderr.write(`bench: ${what}, ${run}, ${product.name}: ${ms.toFixed(0)} ms\n`);
    }
    // Not before: a boot would take the processors from the other product.
    await Promise.all(products.map(recover));
  }
  return [...samples].map(([{name}, times]) => {
    const {p50, max} = spreadOf(times);
    return row({what, at: name, value: p50, worst: max, unit: 'ms', runs});
  });
}

async function measure(product: Product, {begin}: Trial): Promise<number> {
  const {clients} = product;
  const roles = await product.untilReady();
  await delay(beatMs * (1 + Math.random()));
  const beganMs = nowMs();
  await begin(product, roles);
  await clients.served(roles.standby.node);
  // Commits may wait once more while the former primary becomes the standby.
  if (roles.primary.node.isOn) await product.untilReady().then(() => clients.served());
  const gapMs = clients.gapSince(beganMs);
  const faults = [...(await clients.lost(addressOf(roles.standby.node))), ...clients.overlaps()];
  if (faults.length > 0) throw new Error(`${product.name}: ${faults.join(', ')}`);
  return gapMs;
}

async function recover(product: Product): Promise<void> {
  for (const machine of product.machines) if (!machine.node.isOn) await machine.powerOn();
  await product.untilReady();
}
