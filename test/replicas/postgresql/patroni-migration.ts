/** A Patroni cluster is migrated under load as docs/migration.md describes, and goes back again. */

import {expect} from 'vitest';
import {sql, untilSql} from '../../chaos/postgresql/database.ts';
import {gapOf, lostOf, nowMs} from '../../chaos/postgresql/sightings.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {askView} from '../../cluster/kit/status.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {readyMs, untilReady} from '../../recipes/kit/ready.ts';
import {patroniConf, patroniData, patroniSecrets} from './patroni.ts';
import {restLogin, segmentOf, segmentsIn, type PatroniCluster} from './patroni.ts';
import {callsOf, daemonLogOf, untilStatus} from './story.ts';

/** The machines have no systemd. This stand-in reports Patroni's unit, and fails its first stop. */
const systemctl = `#!/bin/sh
echo "$*" >>/run/systemctl.calls
case $1 in
show) printf 'MainPID=%s\\nId=patroni.service\\n' $(cat /run/patroni.pid) ;;
stop) [ -e /run/has-failed ] || { touch /run/has-failed; exit 1; }; kill $(cat /run/patroni.pid) ;;
esac`;

/** The settings that differ by design: ha's files, its standby names and its pace of retries. */
const ownSettings = `'config_file', 'hba_file', 'listen_addresses', 'primary_conninfo',
  'primary_slot_name', 'synchronous_standby_names', 'wal_retrieve_retry_interval'`;
const settingsOn = async (machine: Machine): Promise<readonly string[]> =>
  (
    await sql(
      machine,
      `select name, setting from pg_settings where name not in (${ownSettings}) order by 1`,
    )
  ).split('\n');

/** The file whose presence keeps Patroni's unit from starting. */
const unitsBlocker = `"$(sed -n 's/^ConditionPathExists=!//p' \\
  /etc/systemd/system/patroni.service.d/understudy.conf)"`;
const startTime = 'select pg_postmaster_start_time()';
const run = ({node}: Machine, line: string) => node.exec(['sh', '-c', line], {deadlineMs: readyMs});

export async function expectNothingLost(site: PatroniCluster, primary: Machine): Promise<void> {
  await site.served();
  const commits = site.commits();
  const stored = await waitFor('the rows', () => site.query('table numbers'));
  expect(lostOf(commits, stored.split('\n').map(Number))).toEqual([]);
  // After a start, PostgreSQL 15 may ignore archive_timeout until its first checkpoint.
  const last = segmentOf(await sql(primary, 'select pg_walfile_name(pg_switch_wal())'));
  for (const directory of [site.archive, site.received]) {
    await waitFor(`${directory} has ${last}`, () => segmentsIn(directory).includes(last), readyMs);
    const segments = segmentsIn(directory).filter((one) => one <= last);
    expect(segments).toEqual(segments.map((_, at) => segments[0]! + at));
  }
}

export async function importAndWatch(site: PatroniCluster, shared: string): Promise<string> {
  const one = site.machines[0]!;
  const said = await one.type(`ha import patroni --dry-run; [ -z "$(ls /etc/ha)" ]
    ha import patroni; ha init --yes; cp -a /etc/ha ${shared}/etc-ha`);
  for (const machine of site.machines.slice(1))
    await machine.type(`cp -a ${shared}/etc-ha/. /etc/ha`);
  for (const machine of site.machines) await machine.type('ha check; systemctl enable --now ha');
  // A daemon that only watches can be stopped without any effect on the database.
  for (const machine of site.machines)
    await untilStatus(machine, ({level}) => level === 'UNPROTECTED');
  for (const machine of site.machines) await machine.type('ha daemon stop --yes');
  for (const machine of site.machines) await machine.type('systemctl start ha');
  for (const machine of site.machines)
    await untilStatus(machine, ({level}) => level === 'UNPROTECTED');
  expect(await one.type('ha status || true')).toContain('no automatic takeover');
  for (const command of ['ha stop db --yes', 'ha restart db', 'ha switch db'])
    expect((await run(one, command)).code, command).not.toBe(0);
  await one.type('ha drain --yes; ha undrain');
  for (const machine of site.machines) {
    await untilStatus(machine, ({level}) => level === 'UNPROTECTED');
    const {services, alarms} = await askView(machine.node);
    const own = services[0]!.instances.find(({local}) => local !== null)!;
    expect([own.local!.waiting?.reason, own.local!.faults ?? [], alarms]).toEqual([
      'only-watching',
      [],
      [],
    ]);
  }
  return said + (await one.type('ha status || true'));
}

async function goBack(site: PatroniCluster, primary: Machine, standby: Machine): Promise<void> {
  await primary.type('ha config remove db --hand-back --yes');
  for (const machine of [primary, standby]) await machine.type('ha daemon stop --yes');
  for (const machine of [primary, standby]) {
    await machine.type(`cd /; runuser -u postgres -- /usr/lib/postgresql/15/bin/pg_ctl start \\
      -D ${patroniData} -l ${patroniData}.log`);
    await site.startPatroni(machine);
    await site.untilHealthy(machine, machine === primary ? 'primary' : 'health');
  }
  await primary.type(`${restLogin} \\
    ${site.program('patronictl')} -c ${patroniConf} resume --wait`);
  await site.untilHealthy(standby, 'synchronous');
  const sync =
    'select application_name, sync_state from pg_stat_replication where sync_priority > 0';
  await untilSql(primary, sync, `pg-${standby.node.number}|sync`);
}

export async function comeAndGoBack(site: PatroniCluster, shared: string): Promise<void> {
  const [one, two] = site.machines as [Machine, Machine];
  await site.untilHealthy(one, 'synchronous');
  const [settings, started] = [await settingsOn(two), await sql(two, startTime)];
  let said = await importAndWatch(site, shared);
  await two.type(`cat >/usr/local/sbin/systemctl <<'END'\n${systemctl}\nEND
    chmod +x /usr/local/sbin/systemctl`);

  // Without a confirmation, or with a frozen service, Patroni is not even paused.
  expect((await run(one, 'ha import patroni --handover')).code).toBe(107);
  await one.type('ha freeze db');
  expect((await run(one, 'ha import patroni --handover --yes')).code).toBe(107);
  await one.type(`ha unfreeze db; [ "$(grep -c pause ${patroniData}/patroni.dynamic.json)" = 0 ]`);

  // A database that ha could not start again is not stopped.
  await two.type(`chown root ${patroniData}/..; chmod 755 ${patroniData}/..`);
  const unfit = await run(one, 'ha import patroni --handover --yes');
  expect([unfit.code, unfit.stderr]).toEqual([107, expect.stringContaining('chown postgres')]);
  await two.type(`chown postgres ${patroniData}/..`);

  // The first attempt fails after it has stopped the standby's Patroni.
  const sinceMs = nowMs();
  const first = await run(one, 'ha import patroni --handover --yes');
  expect(first.code, first.stderr).toBe(1);
  await site.served();
  expect(await sql(two, startTime)).toBe(started);
  said += first.stdout + first.stderr + (await one.type('ha import patroni --handover --yes'));
  await site.served();
  expect((await untilReady(site.machines, 'db')).name).toBe(two.name);
  await site.untilHealthy(one, 'replica');
  const restarted = await sql(two, startTime);
  await two.type('ha import patroni --handover --yes');
  expect(await sql(two, startTime)).toBe(restarted);
  await expectNothingLost(site, two);
  console.log(`${said}\nthe longest time without commits: ${gapOf(site.commits(), sinceMs)} ms`);

  expect(await settingsOn(two)).toEqual(settings);
  expect(site.machines.map((machine) => callsOf(machine, 'pg_basebackup'))).toEqual([0, 0]);
  await two.type(`grep -qx 'disable patroni.service' /run/systemctl.calls
    test -e ${unitsBlocker}`);
  await one.type(`test -e ${patroniData}/ha-slots`);
  const written = said + site.machines.map(daemonLogOf).join('');
  expect(patroniSecrets.filter((secret) => written.includes(secret))).toEqual([]);

  // The way back starts from another primary than Patroni has last known.
  await one.type('ha switch db');
  await untilReady(site.machines, 'db');
  await expectNothingLost(site, one);
  await goBack(site, one, two);
  await two.type(`test ! -e ${unitsBlocker}`);
  await expectNothingLost(site, one);

  // A second migration that is interrupted must leave the standby running, like the first.
  const standbyStarted = await sql(two, startTime);
  await one.type(`ha import patroni || test -e /etc/ha/db.conf
    cp -a /etc/ha/. ${shared}/etc-ha`);
  await two.type(`cp -a ${shared}/etc-ha/. /etc/ha`);
  for (const machine of [one, two]) await machine.type('systemctl start ha');
  await waitFor('db is unfrozen', () => one.type('ha unfreeze db'), readyMs);
  await untilStatus(one, ({level}) => level === 'UNPROTECTED');
  await one.type(`${restLogin} ${site.program('patronictl')} -c ${patroniConf} pause --wait`);
  await two.type('p=$(cat /run/patroni.pid); kill $p; while kill -0 $p; do sleep 0.1; done');
  await waitFor('the daemon has noticed that Patroni has exited', async () =>
    (await two.type('ha status || true')).includes('Patroni,'),
  );
  for (const machine of [one, two]) await untilStatus(machine, ({level}) => level === 'ALARM');
  expect(await sql(two, startTime)).toBe(standbyStarted);
  await two.type('ha import patroni --handover --yes');
  await untilReady(site.machines, 'db');
  await expectNothingLost(site, one);
}
