/** Types the recipe for MariaDB with replication: Debian's agent `mariadb` with its server. */

import {expect, vi} from 'vitest';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {askStatus} from '../cluster/kit/status.ts';
import {mariadbDatabase, switchUnderLoad} from '../cluster/kit/switchovers.ts';
import {recipeBlocks} from '../recipes/kit/blocks.ts';
import {Client} from '../recipes/kit/client.ts';
import {hang} from '../recipes/kit/hang.ts';
import {Machine} from '../recipes/kit/machine.ts';
import {mariadbTraffic} from '../recipes/kit/mariadb.ts';
import {readyMs, untilReady} from '../recipes/kit/ready.ts';
import {typeBlocks} from '../recipes/kit/type-blocks.ts';

vi.setConfig({testTimeout: 1_500_000});

/** Several takeovers follow each other. */
const blocks = recipeBlocks('mariadb-replication').map((block) => ({
  ...block,
  text: block.text.replace('[cluster]\n', '$&damping = 0\n'),
}));
const section = (name: string) => blocks.filter((one) => one.section.startsWith(name));
const sql = async (machine: Machine, text: string) =>
  (await machine.type(`mariadb -N app -e "${text}"`)).trim();

/** Waits until the status is not OK, and shows that. */
async function untilShows(machine: Machine, pattern: RegExp): Promise<void> {
  const look = async (): Promise<boolean> => {
    const text = await machine.type('ha status db || true');
    if (pattern.test(text)) return (await askStatus(machine.node)).level !== 'OK';
    throw new Error(text);
  };
  await waitFor(`the status shows ${pattern}`, look, readyMs);
}

clusterTest(
  'MariaDB keeps each confirmed write, and no wrong copy counts as a standby',
  {bmcs: true, disk: 'none'},
  async (cluster) => {
    const machines = await Machine.install(cluster, {});
    const [node1, node2] = machines as [Machine, Machine];
    const client = await Client.plug(cluster, mariadbTraffic);
    const expectWell = async (story: string, active: Machine): Promise<void> => {
      await client.served();
      expect((await untilReady(machines, 'db')).name, story).toBe(active.name);
      expect(await client.missing(), story).toEqual([]);
      console.info(story);
    };
    await typeBlocks(machines, section('Set up'));
    await client.start();
    await expectWell('the set-up', node1);
    await typeBlocks(machines, section('Rehearse'));
    await expectWell('the rehearsal', node1);

    await sql(node2, 'stop slave sql_thread');
    await untilShows(node2, /replication has stopped/);
    await node2.type('ha restart db --rid ocf#1 --node node2');
    await expectWell('a standby that has stopped to replicate', node1);

    // No write is under way, so node1 has none that node2 lacks.
    await client.lost();
    // A lock keeps node2 from applying the last commit until after the power cut.
    const lock = await node2.node.start(
      [
        'mariadb',
        '-nN',
        'app',
        '-e',
        'lock tables numbers read; select connection_id(); do sleep(600)',
      ],
      'lock',
    );
    const session = await waitFor('the table is locked', () => /^\d+$/m.exec(lock.output())?.[0]);
    await sql(node1, 'insert into numbers values (-2)');
    await node1.powerOff();
    await waitFor(
      'node2 is not promoted yet',
      async () => (await askStatus(node2.node)).reasonOf('db', 'node2') === 'not-promotable',
      readyMs,
    );
    await sql(node2, `kill ${session}`);
    client.resume();
    await client.served();
    expect(await sql(node2, 'select count(*) from numbers where number = -2')).toBe('1');
    await node1.powerOn();
    await expectWell('a power cut, and the return', node2);
    await sql(node2, 'create table series (number bigint)');
    const series = {nodes: cluster.nodes, service: 'db', database: mariadbDatabase};
    await switchUnderLoad({...series, rounds: 1});
    await expectWell('the switch back', node1);

    await sql(node1, 'set global rpl_semi_sync_master_timeout = 600000');
    await node1.type(`ip rule add to 10.50.0.2 ipproto tcp sport 3306 blackhole
      ! timeout 3 mariadb app -e 'insert into numbers values (-1)'`);
    await node1.powerOff();
    await client.served();
    await node1.powerOn();
    await untilShows(node1, /1236/);
    await typeBlocks(machines, section('Clone a new standby'));
    await expectWell('a primary with a write that its standby lacks', node2);
    expect(await sql(node1, 'select count(*) from numbers where number = -1')).toBe('0');
    expect(await client.lost()).toEqual([]);
  },
);

clusterTest(
  'a primary that hangs is replaced as soon as forecast, with each confirmed write',
  {bmcs: true, disk: 'none'},
  async (cluster) => {
    const machines = await Machine.install(cluster, {});
    const client = await Client.plug(cluster, mariadbTraffic);
    await typeBlocks(machines, section('Set up'));
    await client.start();
    await client.served();
    const active = await untilReady(machines, 'db');
    await hang(active, {service: 'db', program: 'mariadbd', client, isTimed: true});
    // A server that hangs between logging a write and sending it has diverged, and needs a clone.
    const [outcome] = await waitFor(
      'the former primary has rejoined, or is reported as diverged',
      async () => /error 1236|^cluster \w+: OK/.exec(await active.type('ha status || true')),
      readyMs,
    );
    if (outcome === 'error 1236') await typeBlocks(machines, section('Clone a new standby'));
    await untilReady(machines, 'db');
    expect(await client.lost()).toEqual([]);
  },
);
