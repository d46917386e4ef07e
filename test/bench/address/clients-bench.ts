/**
 * A client has sent its request and waits when the node loses its power: how long after the first
 * answer of the other node it learns that its connection is gone.
 */

import {setTimeout as delay} from 'node:timers/promises';
import {row, spreadOf, upTo, type Row} from '../measure.ts';
import {waiting} from '../products/names.ts';
import {Client, nowMs, type Waiting} from './client.ts';
import {withMounts} from './nfs.ts';
import {beginQuery, withDatabase} from './psql.ts';
import {addresses, canCompare, recoverAll, withSites, type Site} from './site.ts';

/** So long a client is watched after the first answer. */
const limitMs = 5_000;
/** Of the connections at the crash. The nodes tell each other a long list less often. */
export const agesMs = {one: 2_000, many: 6_000} as const;
const counts = {one: 1, many: 10_000} as const;

interface Waiter {
  readonly what: string;
  readonly ageMs: number;
  readonly begin: (site: Site) => Promise<Waiting>;
}

function sockets(size: keyof typeof counts, family: string): Waiter {
  const begin = async ({namespace, address}: Site): Promise<Waiting> => {
    const client = new Client(namespace, address);
    await client.ask(counts[size]);
    const noticed = async (untilMs: number): Promise<number> => {
      const times = await client.noticed(untilMs);
      return times.length < counts[size] ? Infinity : Math.max(...times);
    };
    return {noticed, close: () => client.close()};
  };
  return {what: waiting[size](family), ageMs: agesMs[size], begin};
}

/** One crash of each site. Infinity: the client still waits at the limit. */
async function once(sites: readonly Site[], waiter: Waiter): Promise<readonly number[]> {
  const clients: Waiting[] = [];
  try {
    await recoverAll(sites);
    for (const site of sites) clients.push(await waiter.begin(site));
    await delay(waiter.ageMs);
    const times: number[] = [];
    for (const [index, site] of sites.entries()) {
      const crashMs = nowMs();
      const {firstMs} = await site.crash();
      const noticedMs = await clients[index]!.noticed(firstMs + limitMs);
      if (noticedMs < crashMs) throw new Error(`${waiter.what}: it had ended before the crash`);
      // The reset may be there before the answer to the next poll.
      times.push(noticedMs > firstMs + limitMs ? Infinity : Math.max(0, noticedMs - firstMs));
    }
    return times;
  } finally {
    for (const client of clients) client.close();
  }
}

async function rowsOf(sites: readonly Site[], waiter: Waiter, runs: number): Promise<Row[]> {
  const samples = new Map(sites.map((site) => [site, [] as number[]]));
  for (let run = 1; run <= runs; run += 1) {
    // keepalived does nothing for such a client, and one run shows that.
    const chosen = sites.filter(({product}) => run === 1 || product.name === 'understudy');
    const times = await once(chosen, waiter);
    const said = times.map((ms) => `${upTo(ms, limitMs)} ms`).join(', keepalived ');
    process.stderr.write(`bench: ${waiter.what}, ${run}: ${said}\n`);
    for (const [index, site] of chosen.entries()) samples.get(site)!.push(times[index]!);
  }
  return [...samples].map(([{product}, times]) => {
    const {p50, max, count} = spreadOf(times);
    const common = {what: waiter.what, at: product.name, unit: 'ms', limit: limitMs};
    return row({...common, value: p50, worst: max, runs: count});
  });
}

export async function clientsBench(runs: number): Promise<readonly Row[]> {
  if (!canCompare()) return [];
  const rows: Row[] = [];
  await withDatabase(async (data) => {
    const begin = (site: Site): Promise<Waiting> => beginQuery(site, data);
    for (const [family, address] of Object.entries(addresses)) {
      const waiters = [sockets('one', family), sockets('many', family)];
      if (family === 'IPv4') waiters.push({what: waiting.psql, ageMs: agesMs.one, begin});
      await withSites(address, async (sites) => {
        for (const waiter of waiters) rows.push(...(await rowsOf(sites, waiter, runs)));
      });
    }
  });
  return [...rows, ...(await nfsRows(runs))];
}

const nfsRows = (runs: number): Promise<readonly Row[]> =>
  withSites(addresses.IPv4, (sites) =>
    withMounts(sites, (begin) =>
      rowsOf(sites, {what: waiting.nfs, ageMs: agesMs.one, begin}, runs),
    ),
  );
