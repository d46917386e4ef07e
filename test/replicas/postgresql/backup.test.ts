/** Types the backup and the recovery of docs/recipes/postgresql-replication.md. */

import {mkdirSync} from 'node:fs';
import {expect} from 'vitest';
import {cutPower, dataFolder, equipment, serviceAddress} from '../../chaos/postgresql/database.ts';
import {setUp, sql, untilWell} from '../../chaos/postgresql/database.ts';
import {hurried, recipeSection, replaced} from '../../chaos/postgresql/set-up.ts';
import {clusterTest} from '../../cluster/harness/cluster-test.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {typeBlocks} from '../../recipes/kit/type-blocks.ts';
import {callsOf} from './story.ts';

const notes = (machine: Machine) =>
  sql(machine, 'select string_agg(n, $$ $$ order by n) from notes');

clusterTest(
  'a backup gives a new copy, and takes the cluster back to a moment after a failover',
  equipment,
  async (cluster) => {
    const database = await setUp(cluster, hurried(recipeSection('Set up'), '3s'), {pauseMs: 500});
    const {machines, clients} = database;
    const [one, two] = machines as [Machine, Machine];
    mkdirSync(`${cluster.shared}/backup`, {mode: 0o755});
    const mount = `mkdir -p /srv/backup; mount --bind ${cluster.shared}/backup /srv/backup`;
    for (const machine of machines) await machine.type(mount);
    // The schedule is open at whatever hour this runs.
    await typeBlocks(machines, replaced(recipeSection('Back up'), '02:00-04:00', '00:00-23:59'));
    await sql(one, `create table notes as select 'a' n`);

    await cutPower(cluster, one);
    await clients.served(two.node);
    await sql(two, `insert into notes values ('b')`);
    const moment = await sql(two, 'select now()');
    await sql(two, `insert into notes values ('wrong')`);
    await two.type('cd /; runuser -u postgres -- pgbackrest --stanza=db check');

    // It returns with a new disk for its data.
    await one.powerOn();
    await one.type(`${mount}; ha daemon stop --yes; rm -rf ${dataFolder}*; systemctl start ha`);
    expect((await untilWell(database)).primary).toBe(two);
    expect([callsOf(one, 'pg_basebackup'), await notes(one)]).toEqual([0, 'a b wrong']);
    expect(await clients.lost(serviceAddress)).toEqual([]);

    // The other node wrote last, and is further.
    const back = replaced(recipeSection('Go back'), /(?<=--target=')[^']+/g, moment);
    await typeBlocks(machines, back);
    expect((await untilWell(database)).primary).toBe(one);
    expect([await notes(one), await notes(two)]).toEqual(['a b', 'a b']);
    expect(await two.type(`cat ${dataFolder}.kept-*/PG_VERSION`)).toContain('15');

    await one.type('ha switch db');
    expect((await untilWell(database)).primary).toBe(two);
    expect(clients.overlaps()).toEqual([]);
  },
);
