/** The trials of a site: a crash, a panic, a planned switch, and an event. */

import {setTimeout as sleep} from 'node:timers/promises';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {until} from '../products/product.ts';
import type {Client} from './clients.ts';
import type {Hiccup} from './events.ts';
import type {Site} from './site.ts';
import {silenceOf, type Harm, type Silence} from './verdict.ts';

/** The last node has lived alone for longer than a lease. */
const aloneMs = 10_000;
/** Harm may come late: longer than a lease, and than the time between two probes. */
const watchMs = 12_000;
/** What is not well so long after that needs an operator. */
export const patienceMs = 60_000;

type Look = () => Promise<Silence & {readonly waits: boolean; readonly lost: number}>;

/** The trial begins while the client is served, at a random moment between two heartbeats. */
async function watched<Value>(
  site: Site,
  trial: (look: Look, client: Client) => Promise<Value>,
): Promise<Value> {
  const client = await site.connect();
  try {
    await until('the client is served', async () => {
      const {answersMs, atMs} = await client.look();
      return silenceOf(answersMs, answersMs.at(-1) ?? 0, atMs).isServed;
    });
    await sleep(site.product.beatMs * (1 + Math.random()));
    const fromMs = (await client.look()).answersMs.at(-1)!;
    const look: Look = async () => {
      const {answersMs, atMs, ...kept} = await client.look();
      return {...silenceOf(answersMs, fromMs, atMs), ...kept};
    };
    return await trial(look, client);
  } finally {
    client.close();
  }
}

/** A time that has cost a commit is no result. */
async function longestGap(look: Look, client: Client, active: ClusterNode): Promise<number> {
  const {longestMs} = await until('the client is served again', async () => {
    const seen = await look();
    return seen.isServed && seen;
  });
  const faults = await client.faults(active);
  if (faults.length > 0) throw new Error(faults.join(', '));
  return longestMs;
}

export async function crash(site: Site): Promise<number> {
  await site.moveHome();
  const gapMs = await watched(site, async (look, client) => {
    await site.powerOff(site.first);
    await sleep(1_000);
    return longestGap(look, client, site.otherThan(site.first));
  });
  await site.boot(site.first);
  return gapMs;
}

export async function panic(site: Site): Promise<number> {
  await site.moveHome();
  const gapMs = await watched(site, async (look, client) => {
    await site.hang(site.first);
    await sleep(1_000);
    return longestGap(look, client, site.otherThan(site.first));
  });
  await site.reset(site.first);
  return gapMs;
}

export async function plannedSwitch(site: Site): Promise<number> {
  const from = await site.untilReady();
  const to = site.otherThan(from);
  return watched(site, async (look, client) => {
    await site.installed.move(from, to);
    // Commits may wait once more while the former primary becomes the standby.
    await site.untilOn(to);
    await sleep(500);
    return longestGap(look, client, to);
  });
}

async function leaveAlone(site: Site): Promise<void> {
  const passive = site.otherThan(site.first);
  await site.installed.stop(passive);
  await site.powerOff(passive);
  site.isAlone = true;
  await sleep(aloneMs);
}

export async function play(site: Site, {strike, onBoth, isAlone}: Hiccup): Promise<Harm> {
  await site.moveHome();
  if (isAlone === true && !site.isAlone) await leaveAlone(site);
  return watched(site, async (look, client) => {
    const {resets, starts} = site;
    const struck = onBoth === true && !site.isAlone ? site.cluster.nodes : [site.first];
    site.note('the fault begins');
    const strikes = await Promise.allSettled(struck.map((node) => strike(site, node)));
    site.note('the fault is gone');
    await sleep(watchMs);
    // A reset ends the commands on that node too. It is then the result.
    const broken = strikes.find((one) => one.status === 'rejected');
    if (broken !== undefined && site.resets === resets) throw broken.reason;
    const isOver = async (): Promise<unknown> => {
      const {isServed, waits} = await look();
      return isServed && !waits && site.active();
    };
    await until('all is well', isOver, patienceMs).catch((error: Error) =>
      site.note(error.message),
    );
    const {silentMs, isServed, lost} = await look();
    const active = await site.active().catch(() => null);
    const faults = active === null ? [] : await client.faults(active);
    for (const fault of faults) site.note(fault);
    return {
      // A moment without an answer is no end of the service.
      silentMs: isServed || silentMs < patienceMs ? silentMs : Infinity,
      lost,
      restarts: site.starts - starts,
      resets: site.resets - resets,
      takeover: active !== null && active !== site.first,
      operator: active === null || (!isServed && silentMs >= patienceMs),
      unsafe: faults.length > 0,
    };
  });
}
