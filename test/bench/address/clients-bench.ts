/**
 * A client has sent its request and waits when the node loses its power: how long after the first
 * answer of the other node it learns that its connection is gone.
 */

import {spawn} from 'node:child_process';
import {globSync} from 'node:fs';
import {setTimeout as delay} from 'node:timers/promises';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {row, spreadOf, type Row} from '../measure.ts';
import {Client, nowMs} from './client.ts';
import {waiting} from './names.ts';
import {addresses, canCompare, recoverAll, withSites, type Site} from './site.ts';

/** So long a client is watched after the first answer. */
const limitMs = 2_000;
/** Of the connections at the crash. */
export const ageMs = 3_000;
const many = 10_000;

/** When it has noticed, if it does until then; else Infinity. It ends the client. */
type Noticed = (untilMs: number) => Promise<number>;

interface Waiter {
  readonly what: string;
  readonly begin: (site: Site, ends: (() => void)[]) => Promise<Noticed>;
}

function sockets(what: string, count: number): Waiter {
  const begin: Waiter['begin'] = async ({namespace, address}, ends) => {
    const client = new Client(namespace, address);
    ends.push(() => client.close());
    await client.ask(count);
    return async (untilMs) => {
      const times = await client.noticed(untilMs);
      return times.length < count ? Infinity : Math.max(...times);
    };
  };
  return {what, begin};
}

/** The server runs on the active node only: the client asks no other. */
async function beginPsql(site: Site, ends: (() => void)[]): Promise<Noticed> {
  const bin = globSync('/usr/lib/postgresql/*/bin').at(-1);
  if (bin === undefined) throw new Error('PostgreSQL is missing: apt install postgresql');
  const server = [
    `${bin}/initdb --no-sync --auth=trust /tmp/db`,
    'echo host all all all trust >>/tmp/db/pg_hba.conf',
    `${bin}/pg_ctl start -D /tmp/db -l /tmp/db.log -o "-h * -k /tmp"`,
  ].join(' && ');
  const asPostgres = ['setpriv', '--reuid=postgres', '--regid=postgres', '--clear-groups'];
  await site.active.must([...asPostgres, 'sh', '-fc', server], {deadlineMs: 60_000});
  const queries = ['-c', 'select 1', '-c', 'select pg_sleep(3600)'];
  const psql = [`${bin}/psql`, '-X', '-h', site.address, '-U', 'postgres', ...queries];
  const child = spawn('ip', ['netns', 'exec', site.namespace, ...psql]);
  ends.push(() => child.kill('SIGKILL'));
  let said = '';
  let endedMs = Infinity;
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (said += text));
  child.on('exit', () => (endedMs = nowMs()));
  await waitFor('psql is connected', () => {
    if (/^ +1$/m.test(said)) return true;
    throw new Error(said);
  });
  return async (untilMs) => {
    while (child.exitCode === null && nowMs() < untilMs) await delay(10);
    return endedMs;
  };
}

/** One crash of each site. Infinity: the client still waits at the limit. */
async function once(sites: readonly Site[], waiter: Waiter): Promise<readonly number[]> {
  const ends: (() => void)[] = [];
  try {
    const [clients] = await Promise.all([
      Promise.all(sites.map((site) => waiter.begin(site, ends))).finally(() => delay(ageMs)),
      recoverAll(sites),
    ]);
    const times: number[] = [];
    for (const [index, site] of sites.entries()) {
      const crashMs = nowMs();
      const {firstMs} = await site.crash();
      const noticedMs = await clients[index]!(firstMs + limitMs);
      if (noticedMs < crashMs) throw new Error(`${waiter.what}: it had ended before the crash`);
      // The reset may be there before the answer to the next poll.
      times.push(noticedMs > firstMs + limitMs ? Infinity : Math.max(0, noticedMs - firstMs));
    }
    return times;
  } finally {
    for (const end of ends) end();
  }
}

async function rowsOf(sites: readonly Site[], waiter: Waiter, runs: number): Promise<Row[]> {
  const samples = new Map(sites.map((site) => [site, [] as number[]]));
  for (let run = 1; run <= runs; run += 1) {
    process.stderr.write(`bench: ${waiter.what}, ${run}\n`);
    // keepalived does nothing for such a client, and one run shows that.
    const chosen = sites.filter(({product}) => run === 1 || product.name === 'understudy');
    const times = await once(chosen, waiter);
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
  for (const [family, address] of Object.entries(addresses)) {
    const waiters = [sockets(waiting.one(family), 1), sockets(waiting.many(family), many)];
    if (family === 'IPv4') waiters.push({what: waiting.psql, begin: beginPsql});
    await withSites(address, async (sites) => {
      for (const waiter of waiters) rows.push(...(await rowsOf(sites, waiter, runs)));
    });
  }
  return rows;
}
