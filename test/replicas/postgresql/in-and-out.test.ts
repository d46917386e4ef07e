/** docs/postgresql.md on real daemons: a pair that runs is adopted, and is handed back. */

import {expect} from 'vitest';
import {dataFolder, equipment, sql, untilSql} from '../../chaos/postgresql/database.ts';
import {hurried, pageSection, recipeSection, replaced} from '../../chaos/postgresql/set-up.ts';
import {clusterTest} from '../../cluster/harness/cluster-test.ts';
import {Machine} from '../../recipes/kit/machine.ts';
import {untilReady} from '../../recipes/kit/ready.ts';
import {typeBlocks} from '../../recipes/kit/type-blocks.ts';
import {callsOf, untilStatus} from './story.ts';

const page = 'docs/postgresql.md';
const own = 'cd /; pg_ctlcluster --skip-systemctl-redirect 15 main';
const admit = `echo "listen_addresses = '*'" >/etc/postgresql/15/main/conf.d/listen.conf
echo 'host replication postgres 10.50.0.0/24 trust' >>/etc/postgresql/15/main/pg_hba.conf`;
const copy = `cd /; rm -r ${dataFolder}
runuser -u postgres -- pg_basebackup -h node2 -D ${dataFolder} -R -C -S old -c fast; ${own} start`;

clusterTest('a pair comes to ha, and leaves it', equipment, async (cluster) => {
  const machines = await Machine.install(cluster, {});
  const [one, two] = machines as [Machine, Machine];
  const setUp = hurried(recipeSection('Set up'), '3s').filter(
    ({section}) => section !== 'Set up your application',
  );
  for (const machine of machines) await machine.type(admit);
  await two.type(`${own} start`);
  await sql(two, 'create role app');
  await one.type(copy);
  await sql(two, `alter system set synchronous_standby_names = '*'; select pg_reload_conf()`);
  const since = 'select pg_postmaster_start_time()';
  const before = await sql(one, since);
  await typeBlocks(machines, setUp);
  await untilStatus(one, (status) => JSON.stringify(status).includes('disable its unit'));
  await sql(two, 'create table t as select 1');
  expect(await sql(one, since)).toBe(before);

  // The machines of the tests have no units.
  const stop = replaced(pageSection(page, 'Adopt'), /^systemctl .*/gm, `${own} stop`);
  await typeBlocks([two, one], stop);
  expect((await untilReady(machines, 'db')).name).toBe('node2');
  expect(await sql(two, 'select slot_name from pg_replication_slots')).toBe('ha_node1');
  expect(machines.map((machine) => callsOf(machine, 'pg_basebackup'))).toEqual([0, 0]);

  await typeBlocks(machines, recipeSection('Change a setting'));
  await untilReady(machines, 'db');
  await one.type('ha switch db');
  await untilReady(machines, 'db');
  await sql(one, 'insert into t values (2)');
  expect(await two.type('ha config remove db --hand-back --dry-run')).toContain(dataFolder);
  await typeBlocks(machines, pageSection(page, 'Leave'));
  await sql(one, 'insert into t values (3)');
  await untilSql(two, 'select count(*) = 3 and pg_is_in_recovery() from t');
  expect(await sql(one, 'select count(*) from pg_replication_slots')).toBe('0');
  const kept = `select current_setting('work_mem'), count(*) from pg_hba_file_rules
    where address = '10.50.0.0' and user_name = '{all}'`;
  for (const machine of machines) expect(await sql(machine, kept)).toBe('16MB|1');
  for (const machine of machines) await machine.type('ha daemon stop --yes');
  await sql(one, 'insert into t values (4)');
  await untilSql(two, 'select count(*) = 4 from t');
});
