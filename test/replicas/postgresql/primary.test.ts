/** What happens to the primary, or to both nodes. */

import {expect} from 'vitest';
import {cutPower, dataFolder, sql} from '../../chaos/postgresql/database.ts';
import {untilSql, untilWell, type Roles} from '../../chaos/postgresql/database.ts';
import {recipeSection, replaced} from '../../chaos/postgresql/set-up.ts';
import {naming} from '../../naming.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {callsOf, daemonLogOf, shutDown, storiesOn, untilStatus} from './story.ts';

/** Each machine has its own copy, which a story may replace. */
const programs = '/usr/local/lib/postgresql/15/bin';
const install = `mkdir -p ${programs}; cp /usr/lib/postgresql/15/bin/* ${programs}
ln -s /usr/lib/postgresql/15/lib ${programs}/..; ln -s /usr/share/postgresql /usr/local/share`;
const story = storiesOn([
  {section: '', kind: 'sh', places: ['both'], text: install},
  ...replaced(recipeSection('Set up'), 'type = postgresql\n', `$&programs = ${programs}\n`),
]);

const startOf = async (machine: Machine): Promise<number> =>
  Number(await sql(machine, 'select extract(epoch from pg_postmaster_start_time())'));

async function restartAsAdvised({primary, standby}: Roles): Promise<void> {
  for (const machine of [primary, standby]) {
    await untilStatus(machine, ({codes}) => codes.includes('RESTART_PENDING'));
  }
  const before = await startOf(standby);
  await primary.type('ha restart db');
  expect(await startOf(standby)).toBeGreaterThan(before);
  expect(await startOf(primary)).toBeGreaterThan(await startOf(standby));
}

story('a former primary with changes that were never confirmed is rewound', async (scene) => {
  const {cluster, primary, standby, clients} = scene;
  await cluster.network.impair({from: primary.name, to: standby.name, link: 0});
  await sql(primary, 'set synchronous_commit = local; create table unconfirmed ()');
  await cutPower(cluster, primary);
  await clients.served(standby.node);
  await cluster.network.heal();
  await primary.powerOn();
  await untilWell(scene);
  expect(await sql(primary, "select to_regclass('unconfirmed') is null")).toBe('t');
  expect(['pg_rewind', 'pg_basebackup'].map((name) => callsOf(primary, name))).toEqual([1, 0]);
});

story('for a new parameter the standby restarts first', async (scene) => {
  for (const machine of scene.machines) {
    await sql(machine, 'alter system set max_connections = 120; select pg_reload_conf()');
  }
  await restartAsAdvised(scene);
  for (const one of scene.machines) expect(await sql(one, 'show max_connections')).toBe('120');
});

story('for a new program the standby restarts first', async (scene) => {
  // As a package does it.
  const replace = `cd ${programs}; cp postgres postgres.new; mv postgres.new postgres`;
  for (const machine of scene.machines) await machine.type(replace);
  await restartAsAdvised(scene);
});

story('a primary that could not be started again is not restarted', async ({primary}) => {
  const before = await startOf(primary);
  await primary.type(`chmod 755 ${dataFolder}`);
  const said = await primary.type('ha restart db 2>&1 </dev/null || :');
  await primary.type(`chmod 700 ${dataFolder}`);
  expect(said).toEqual(naming(`chmod 700 ${dataFolder}`, '--force'));
  expect(await startOf(primary)).toBe(before);

  // Only a clone or a rewind has to write beside the data directory.
  await primary.type(`chown root ${dataFolder}/..; ha restart db; chown postgres ${dataFolder}/..`);
  expect(await startOf(primary)).toBeGreaterThan(before);
});

story('a standby takes over although a limit was raised only on the primary', async (scene) => {
  const {cluster, primary, standby, clients} = scene;
  await sql(primary, 'alter system set max_connections = 150');
  await primary.type('ha restart db');
  await untilSql(standby, 'show max_connections', '150');
  await untilWell(scene);
  await cutPower(cluster, primary);
  await clients.served(standby.node);
  await sql(standby, 'alter system set max_connections = 150');
  await primary.powerOn();
});

story('the primary can be drained as soon as a rebooted standby is OK', async (scene) => {
  const {primary, standby, clients} = scene;
  await shutDown(standby);
  await clients.served(primary.node);
  await standby.powerOn();
  await untilStatus(primary, ({level}) => level === 'OK');
  await primary.type(`ha drain ${primary.name} --wait=60s`);
  await clients.served(standby.node);
  await primary.type('ha undrain');
});

story('after a shutdown of both, the last writer starts by itself', async (scene) => {
  const {machines, clients} = scene;
  const [first, second] = [machines[0]!, machines[1]!];
  // The order of the nodes, and that of their boots, speak for the wrong one.
  await shutDown(first);
  await clients.served(second.node);
  await shutDown(second);
  await first.powerOn();
  await untilSql(first, 'select pg_is_in_recovery()');
  await second.powerOn();
  expect((await untilWell(scene)).primary.name).toBe(second.name);
});

story('the service leaves a disk that is full', async ({primary, standby, clients}) => {
  const logStart = daemonLogOf(primary).length;
  const makeRoom = await primary.fillDisk();
  await clients.served(standby.node);
  // The checkpoint before the stop crashes the server, which may then ignore a fast shutdown.
  const log = daemonLogOf(primary).slice(logStart);
  const signals = log.match(/app#1\.primary: sending SIG\w+/g) ?? [];
  expect(signals.length, signals.join()).toBeLessThan(2);
  await makeRoom();
});
