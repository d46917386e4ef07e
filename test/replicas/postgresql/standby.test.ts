/** What happens to the standby, or to its connection. */

import {expect} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {addressOf} from '../../chaos/postgresql/clients.ts';
import {block, cutPower, dataFolder, sql} from '../../chaos/postgresql/database.ts';
import {unblock, untilSql, untilWell} from '../../chaos/postgresql/database.ts';
import {recipeSection, replaced} from '../../chaos/postgresql/set-up.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {callsOf, daemonLogOf, instanceOn, storiesOn, untilStatus, untilWarns} from './story.ts';

const story = storiesOn(
  replaced(recipeSection('Set up'), 'type = postgresql\n', '$&slot_limit = 64m\n'),
);
const reload = 'select pg_reload_conf();';
const refusing = 'reject with tcp reset';
const copiesOf = (machine: Machine): number => callsOf(machine, 'pg_basebackup');
const segments = (count: number): string => 'select pg_switch_wal(); checkpoint;'.repeat(count);

story('the first copy has a slot, and both nodes show role and lag', async ({primary, standby}) => {
  expect(await sql(primary, 'select slot_name, active from pg_replication_slots')).toBe(
    'ha_node2|t',
  );
  for (const asked of [primary, standby]) {
    await expect.poll(() => instanceOn(primary, asked)).toMatchObject({role: {word: 'primary'}});
    await expect
      .poll(() => instanceOn(standby, asked))
      .toMatchObject({role: {word: 'standby', lag: {bytes: 0}}});
  }
});

story('with the replication blocked, commits go on, and both nodes warn', async (scene) => {
  const {primary, standby, clients} = scene;
  await block(primary);
  for (const machine of [primary, standby]) await untilWarns(machine);
  await clients.served(primary.node);
  await unblock(primary);
});

story(
  'without a medium for the record, commits are seen to wait for a silent node',
  async (scene) => {
    const {cluster, primary, standby, clients} = scene;
    const power = '/usr/local/bin/power';
    await primary.type(`mount --bind /bin/false ${power}`);
    await cutPower(cluster, standby);
    await untilStatus(primary, ({codes}) => codes.includes('COMMITS_WAITING'));
    await standby.powerOn();
    await clients.served(primary.node);
    await primary.type(`umount ${power}`);
  },
);

story('a switch is refused while the replication is broken', async ({primary, clients}) => {
  await block(primary, refusing);
  await untilSql(primary, `select current_setting('synchronous_standby_names') = ''`);
  // It may first wait for the copy, for a minute.
  const {code, stderr} = await primary.node.exec(['ha', 'switch', 'db'], {deadlineMs: 120_000});
  expect(code, stderr).toBe(exitCodes.unsafe);
  await clients.served(primary.node);
  await unblock(primary);
});

story('a standby that can not start is named, and commits go on', async (scene) => {
  const {primary, standby, clients} = scene;
  const file = '/etc/postgresql/15/main/conf.d/broken.conf';
  await standby.type(`echo 'shared_preload_libraries = gone_library' >${file}
    kill -INT $(head -n 1 ${dataFolder}/postmaster.pid)`);
  await waitFor('the log has the cause', () => daemonLogOf(standby).includes('gone_library'));
  await untilWarns(standby);
  await untilWarns(primary);
  await clients.served(primary.node);
  await standby.type(`rm ${file}`);
});

story('a standby that is proved off loses its connection, and keeps its slot', async (scene) => {
  const {cluster, primary, standby, clients} = scene;
  const copies = copiesOf(standby);
  // PostgreSQL by itself would now wait for ever.
  await sql(standby, `alter system set wal_sender_timeout = 0; ${reload}`);
  await untilSql(standby, `select current_setting('primary_conninfo') !~ 'wal_sender_timeout'`);
  await sql(primary, `alter system set wal_sender_timeout = 0; ${reload}`);
  await untilWell(scene);
  await cutPower(cluster, standby);
  await clients.served(primary.node);
  await untilSql(primary, 'select count(*) from pg_stat_replication', '0');
  await sql(primary, `alter system reset wal_sender_timeout; ${reload} ${segments(2)}`);
  await standby.powerOn();
  await untilWell(scene);
  await sql(standby, `alter system reset wal_sender_timeout; ${reload}`);
  expect(copiesOf(standby)).toBe(copies);
});

story('a standby that lacks more than its slot may keep is copied again', async (scene) => {
  const {primary, standby, clients} = scene;
  const copies = copiesOf(standby);
  await standby.type('ha daemon stop --yes');
  await clients.served(primary.node);
  await waitFor('the slot has given up', async () => {
    await sql(primary, segments(1));
    return (await sql(primary, 'select count(*) from pg_replication_slots')) === '0';
  });
  await sql(primary, segments(1));
  await standby.type('systemctl start ha');
  await untilWell(scene);
  expect(copiesOf(standby)).toBe(copies + 1);
});

story('commits that were freed by hand are not dropped by a takeover', async (scene) => {
  const {cluster, primary, standby, clients} = scene;
  await block(primary, refusing);
  await sql(primary, `alter system set synchronous_standby_names = ''; ${reload}`);
  await clients.served(primary.node);
  await untilStatus(primary, (status) =>
    JSON.stringify(status).includes('synchronous_standby_names'),
  );
  await untilWarns(standby);
  await cutPower(cluster, primary);
  await untilStatus(standby, ({reasonOf}) => reasonOf('db', standby.name) === 'copy-behind');
  // So the check of each story can fail: a takeover would have lost these.
  expect(await clients.lost(addressOf(standby.node))).toHaveLength(1);
  await primary.powerOn();
  await unblock(primary);
  await clients.served(primary.node);
  await sql(primary, `alter system reset synchronous_standby_names; ${reload}`);
});

const pgCtl = `runuser -u postgres -- /usr/lib/postgresql/15/bin/pg_ctl -D ${dataFolder}`;
/** One that was never used would be moved aside. A table made with `--single` does not count. */
const initdb = `runuser -u postgres -- /usr/lib/postgresql/15/bin/initdb -N ${dataFolder}
  ${pgCtl} -l /dev/null -o "-p 5499 -h '' -k ${dataFolder}" start
  runuser -u postgres -- psql -h ${dataFolder} -p 5499 -c 'create table used ()'
  ${pgCtl} stop`;
const strangers = [
  {what: 'another cluster', make: initdb, sign: /\(\d{19}\)/},
  {
    what: 'a newer major version',
    make: `cp -a ${dataFolder}.own ${dataFolder}; echo 16 >${dataFolder}/PG_VERSION`,
    sign: /PostgreSQL 16/,
  },
];

for (const {what, make, sign} of strangers) {
  story(`a data directory of ${what} is refused, and is not touched`, async (scene) => {
    const {primary, standby, clients} = scene;
    const list = `find ${dataFolder} -printf '%p %i %s %C@\\n' | sort | sha256sum`;
    await standby.type(`cd /; ha daemon stop --yes; mv ${dataFolder} ${dataFolder}.own; ${make}`);
    const before = await standby.type(list);
    await standby.type('systemctl start ha');
    await untilStatus(standby, (status) => sign.test(JSON.stringify(status)));
    await clients.served(primary.node);
    await standby.type('ha daemon stop --yes');
    expect(await standby.type(list)).toBe(before);
    await standby.type(
      `rm -r ${dataFolder}; mv ${dataFolder}.own ${dataFolder}; systemctl start ha`,
    );
  });
}
