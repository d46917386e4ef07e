/** The PostgreSQL recipe on Debian 13, with its former set-up, while a client writes. */

import {expect} from 'vitest';
import {formerBlocks, recipeBlocks} from '../recipes/kit/blocks.ts';
import {Client} from '../recipes/kit/client.ts';
import {postgresqlTraffic} from '../recipes/kit/postgresql.ts';
import {untilReady} from '../recipes/kit/ready.ts';
import {typeBlocks} from '../recipes/kit/type-blocks.ts';
import {chooseCipher, debian13Test} from './debian13.ts';

const section = (name: string) =>
  recipeBlocks('postgresql-replication').filter((block) => block.section.startsWith(name));

debian13Test(
  'the recipe leads to PostgreSQL 17 that loses no commit in a power cut',
  {bmcs: true, disk: 'none'},
  async (machines, cluster) => {
    for (const machine of machines) await machine.type(chooseCipher);
    const setUp = formerBlocks('postgresql-fencing');
    await typeBlocks(machines, setUp.slice(0, 1));
    // A person takes more than a minute for the rest, and by then autovacuum has done this.
    for (const machine of machines)
      await machine.type('cd /; runuser -u postgres -- psql -c analyze');
    await typeBlocks(machines, setUp.slice(1));
    const first = await untilReady(machines, 'db');
    const asked = `cd /; runuser -u postgres -- psql -XtAc 'show server_version'`;
    expect(await first.type(asked)).toMatch(/^17\./);
    const client = await Client.plug(cluster, postgresqlTraffic);
    await client.start();
    await client.served();
    await typeBlocks(machines, section('Rehearse'));

    const active = await untilReady(machines, 'db');
    await client.served();
    await active.node.powerOff();
    await client.served();
    await active.node.powerOn();
    expect((await untilReady(machines, 'db')).name).not.toBe(active.name);
    expect(await client.lost()).toEqual([]);
  },
);
