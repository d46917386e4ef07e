/** The files that `ha apply` carries for PostgreSQL, on machines that have only the packages. */

import {expect} from 'vitest';
import {dataFolder, sql, untilSql, untilWell} from '../../chaos/postgresql/database.ts';
import {recipeSection} from '../../chaos/postgresql/set-up.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {typeBlocks} from '../../recipes/kit/type-blocks.ts';
import {shutDown, storiesOn, untilStatus} from './story.ts';

const package15 = 'cd /; pg_ctlcluster --skip-systemctl-redirect 15 main';
/** The package has started its own database. */
const installed = {section: '', kind: 'sh', places: ['both'], text: `${package15} start`} as const;
const story = storiesOn([installed, ...recipeSection('Set up')]);

const apply = (machine: Machine) => machine.node.exec(['ha', 'apply'], {deadlineMs: 120_000});
const write = (machine: Machine, name: string, text: string) =>
  machine.type(`cat >/etc/ha/db.${name} <<'END'\n${text}\nEND`);

async function expectAll(machines: readonly Machine[], name: string, value: string) {
  for (const machine of machines) expect(await sql(machine, `show ${name}`)).toBe(value);
}

story('the database of the package is set aside, and each network is admitted', async (scene) => {
  const {primary, standby} = scene;
  expect(await standby.type(`cat ${dataFolder}.unused-*/PG_VERSION`)).toBe('15\n');
  for (const machine of scene.machines)
    expect(await machine.type('cat /etc/postgresql/15/main/start.conf')).toBe('manual\n');
  const admitted = `select string_agg(address, ' ') from pg_hba_file_rules
    where user_name = '{ha_replica}'`;
  expect(await sql(primary, admitted)).toBe('10.50.0.2 10.50.1.2');
});

story('a setting reaches all nodes, and one restart raises or lowers a limit', async (scene) => {
  const {machines, standby} = scene;
  await typeBlocks(machines, recipeSection('Change a setting'));
  await expectAll(machines, 'max_connections', '200');
  await untilWell(scene);
  await write(standby, 'settings', 'work_mem = 8MB\nmax_connections = 60\nshared_buffers = 128MB');
  expect((await apply(standby)).stdout).toMatch(/\bmax_connections\b.*: ha restart db/);
  for (const machine of machines) await untilSql(machine, 'show work_mem', '8MB');
  await standby.type('ha restart db');
  await expectAll(machines, 'max_connections', '60');
});

story('a standby lowers a raised limit by itself once its primary has done so', async (scene) => {
  const {machines, primary, standby} = scene;
  const shutDownServer = `kill -INT $(head -1 ${dataFolder}/postmaster.pid)`;
  const source = "select source from pg_settings where name = 'max_connections'";
  await write(primary, 'settings', 'work_mem = 8MB\nmax_connections = 50');
  await primary.type('ha apply');
  await standby.type(shutDownServer);
  await untilSql(standby, source, 'command line');
  await primary.type(shutDownServer);
  for (const machine of machines) await untilSql(machine, 'show max_connections', '50');
  expect(await sql(standby, 'select pg_is_in_recovery()')).toBe('t');
});

story('a line that is taken back needs no restart, also in a file from Windows', async (scene) => {
  const {primary} = scene;
  const good = (await primary.type('cat /etc/ha/db.settings')).trim();
  await write(primary, 'settings', `\uFEFF${good}\nmax_files_per_process = 900`);
  await primary.type('ha apply');
  await untilStatus(primary, ({codes}) => codes.includes('RESTART_PENDING'));
  await write(primary, 'settings', good);
  await primary.type('ha apply');
});

story('a faulty file changes no node, and keeps no server from its start', async (scene) => {
  const {machines, primary, standby} = scene;
  const good = await standby.type('cat /etc/ha/db.settings');
  await write(standby, 'settings', 'work_mem = 2MB\nwork_men = 1');
  const {code, stderr} = await apply(standby);
  expect([code === 0, stderr]).toEqual([false, expect.stringContaining('/etc/ha/db.settings:2: ')]);
  expect(await primary.type('cat /etc/ha/db.settings')).toBe(good);
  await shutDown(standby);
  await standby.powerOn();
  await untilStatus(standby, (status) => JSON.stringify(status).includes('db.settings:2: '));
  await untilSql(standby, 'select count(*) = 1 from pg_stat_wal_receiver');
  await expectAll(machines, 'work_mem', '8MB');
  await write(standby, 'settings', good.trim());
  await standby.type('ha apply');
});

story('a node without the files of the package follows, also from a new address', async (scene) => {
  const {primary, standby} = scene;
  await standby.type(`ha daemon stop --yes; rm -r /etc/postgresql/15 /var/lib/postgresql/15
    systemctl start ha`);
  await untilWell(scene);
  await expectAll([standby], 'work_mem', '8MB');
  await standby.type(`ip addr del 10.50.0.${standby.node.number}/24 dev eth0
    ip addr add 10.50.0.12/24 dev eth0`);
  await untilSql(
    primary,
    `select count(*) = 1 from pg_hba_file_rules where address = '10.50.0.12'`,
  );
  const moved = `select count(*) = 1 from pg_stat_replication
    where application_name = '${standby.name}' and client_addr <> '10.50.0.${standby.node.number}'`;
  await untilSql(primary, moved);
});
