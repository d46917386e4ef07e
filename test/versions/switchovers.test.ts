/**
 * Switchovers through PgBouncer under load, each with one fault at a random step. `ROUNDS` sets
 * their number, and `SEED` repeats a run.
 */

import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {expect, onTestFinished} from 'vitest';
import {Chance} from '../../src/base/common/chance.ts';
import {equipment, faultsOf, setUp, sql, untilWell} from '../chaos/postgresql/database.ts';
import type {Roles} from '../chaos/postgresql/database.ts';
import {hurried, pageSection, recipeSection} from '../chaos/postgresql/set-up.ts';
import {lostOf, nowMs, type Sighting} from '../chaos/postgresql/sightings.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import {startOnStation} from '../cluster/harness/station-process.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import type {Machine} from '../recipes/kit/machine.ts';
import {typeBlocks} from '../recipes/kit/type-blocks.ts';
import {page, Pgbouncer} from '../replicas/postgresql/pgbouncer.ts';

type Pair = readonly [Machine, Machine];

const rounds = Number(process.env['ROUNDS'] ?? 12);
const seed = Number(process.env['SEED'] ?? Date.now() % 1_000_000);
/** The steps of a switchover, as the node that takes each one and the words in its daemon's log. */
const steps = [
  ['primary', 'PAUSE'],
  ['primary', 'STOPPING'],
  ['primary', 'sending SIGINT'],
  ['standby', 'START_READY'],
  ['standby', 'ip addr add'],
  ['standby', 'promote'],
] as const;

/** Returns a function that waits until these words have been logged after this call. */
async function watch({node}: Machine, words: string): Promise<() => Promise<unknown>> {
  const log = '/run/logs/daemon.log';
  const size = Number(await node.must(['stat', '-c', '%s', log]));
  const script = `grep -qm1 '${words}' <(timeout 20 tail -f -c +${size + 1} ${log} 2>&-)`;
  return () => node.must(['bash', '-c', script]);
}

const killDaemon = (machine: Machine): Promise<unknown> =>
  machine.type('kill -KILL $(head -n 1 /run/ha/daemon.pid); systemctl start ha');

/** Drops the packets between the nodes and the pooler's console. TCP sends them again later. */
async function interrupt({primary, standby}: Roles, match: string, forMs: number): Promise<void> {
  const hook = match === 'sport' ? 'input' : 'output';
  const chain = `chain cut { type filter hook ${hook} priority 0; tcp ${match} 6432 drop; }`;
  const onBoth = (input: string) =>
    Promise.all([primary, standby].map(({node}) => node.must(['nft', '-f', '-'], {input})));
  await onBoth(`table inet pooler { ${chain}; }`);
  await sleep(forMs);
  await onBoth('delete table inet pooler');
}

const faults: Readonly<Record<string, (roles: Roles, pooler: Pgbouncer) => Promise<unknown>>> = {
  'the daemon of the primary is killed': ({primary}) => killDaemon(primary),
  'the daemon of the standby is killed': ({standby}) => killDaemon(standby),
  'replies are late': (roles) => interrupt(roles, 'sport', 1_000),
  'replies are lost': (roles) => interrupt(roles, 'sport', 4_000),
  'commands are late': (roles) => interrupt(roles, 'dport', 4_000),
  'the pooler is restarted': (_roles, pooler) => pooler.restart(),
};

/** Throws unless each server has exactly the slot of the other node, and VACUUM removes new rows. */
async function expectClean(machines: readonly Machine[]): Promise<true> {
  const isFirstStandby = (await sql(machines[0]!, 'select pg_is_in_recovery()')) === 't';
  const [primary, standby] = (isFirstStandby ? machines.toReversed() : machines) as Pair;
  const slots = 'select slot_name, active from pg_replication_slots';
  expect(await sql(primary, slots)).toBe(`ha_${standby.name}|t`);
  expect(await sql(standby, slots)).toBe(`ha_${primary.name}|f`);
  expect(await sql(primary, `vacuum churn; select pg_relation_size('churn') = 0`)).toBe('t');
  return true;
}

clusterTest(`${rounds} switchovers with a fault lose no commit`, equipment, async (cluster) => {
  // A node is rightly fenced if a busy machine needs longer than the dead time to restart a daemon.
  const database = await setUp(cluster, hurried(recipeSection('Set up'), '8s'), {pauseMs: 200});
  const pooler = await Pgbouncer.start(cluster);
  onTestFinished(() => pooler.close());
  await typeBlocks(database.machines, pageSection(page, 'List the poolers'));
  const feedback = `alter system set hot_standby_feedback = on;
    alter system set wal_receiver_status_interval = 1; select pg_reload_conf();`;
  for (const machine of database.machines) await sql(machine, feedback);
  await sql((await untilWell(database)).primary, 'create table churn (number int)');
  const file = join(cluster.shared, 'pooled');
  writeFileSync(file, '');
  const client = new URL('../chaos/postgresql/client-process.ts', import.meta.url);
  const job = ['write', '127.0.0.77', '20', file, '6432'];
  await startOnStation(cluster.network.namespaceOf('client'), client, job);
  const lines = (): readonly string[] => readFileSync(file, 'utf8').split('\n').slice(0, -1);
  const parsed = (line: string): Sighting => JSON.parse(line) as Sighting;
  const untilRecovered = async (): Promise<void> => {
    const sinceMs = nowMs();
    await waitFor('a commit through the pooler', () =>
      lines()
        .slice(-1)
        .some((line) => parsed(line).askedMs > sinceMs),
    );
    const churn = 'insert into churn select generate_series(1, 100); delete from churn;';
    await waitFor('dead rows', () =>
      Promise.any(database.machines.map((machine) => sql(machine, churn))),
    );
    await waitFor('the right slots, and no dead rows', () => expectClean(database.machines));
  };

  const chance = new Chance(seed);
  let roles = await untilWell(database);
  for (let round = 1; round <= rounds; round += 1) {
    const [name, inject] = chance.pick(Object.entries(faults));
    const [[role, words], before] = [chance.pick(steps), roles];
    console.log(`seed ${seed}, round ${round}: at "${words}", ${name}`);
    const untilStep = await watch(before[role], words);
    const fault = untilStep().then(() => inject(before, pooler));
    await Promise.all([before.primary.type('ha switch db --yes || true'), fault]);
    const sinceMs = nowMs();
    await untilRecovered();
    const cleanMs = Math.round(nowMs() - sinceMs);
    // The status can take longer, because a node pauses for longer after each failed start.
    roles = await untilWell(database);
    console.log(`clean after ${cleanMs} ms, and OK after ${Math.round(nowMs() - sinceMs)} ms`);
    await untilRecovered();
  }
  const commits = lines().map(parsed);
  const stored = (await pooler.query('table numbers')).split('\n').map(Number);
  expect([...lostOf(commits, stored), ...(await faultsOf(database))]).toEqual([]);
  console.log(`${commits.length} commits through the pooler`);
});
