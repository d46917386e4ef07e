/** docs/recipes/cloud.md, typed on two machines: the real hcloud, a mock of its API, and MinIO. */

import {expect} from 'vitest';
import {psql} from '../chaos/postgresql/clients.ts';
import {cutPower, sql} from '../chaos/postgresql/database.ts';
import {pageSection, recipeSection, replaced} from '../chaos/postgresql/set-up.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {must} from '../cluster/harness/command.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {bucketKey, bucketUrl, plugBucket, spoilBucket} from '../cluster/kit/bucket.ts';
import {askView} from '../cluster/kit/status.ts';
import {account} from '../emulators/bucket/front.ts';
import {cloudAddress, cloudToken, origin, withCloud, type Cloud} from '../emulators/cloud/cloud.ts';
import {Machine} from '../recipes/kit/machine.ts';
import {untilReady} from '../recipes/kit/ready.ts';
import {typeBlocks} from '../recipes/kit/type-blocks.ts';

const section = (title: string) => pageSection('docs/recipes/cloud.md', title);
const clusterBlocks = [
  ['API-TOKEN', cloudToken],
  ['ACCESS-KEY:SECRET-KEY', bucketKey.trim()],
  ['https://s3.example/leases/blue', bucketUrl],
].reduce((blocks, [old, by]) => replaced(blocks, old!, by!), section('The cluster'));

const client = `printf '#!/bin/sh\\nHCLOUD_ENDPOINT=${origin}/v1 exec /usr/bin/hcloud "$@"\\n' \\
  >/usr/local/bin/hcloud; chmod 755 /usr/local/bin/hcloud`;
const bare = {disk: 'none'} as const;

interface Scene {
  readonly cloud: Cloud;
  readonly machines: readonly [Machine, Machine];
  /** Runs a command behind the router of the cloud. */
  readonly ask: (...argv: readonly string[]) => Promise<string>;
}

async function inCloud(cluster: Cluster, service: string, play: (scene: Scene) => Promise<void>) {
  await plugBucket(cluster, 'minio');
  const setup = [client, 'mount -o remount,nobarrier /run/vda'];
  const machines = (await Machine.install(cluster, {}, {setup})) as Scene['machines'];
  // A folder that shows through from the host could not be renamed in one step.
  for (const one of machines) await one.type('cd /var/lib/postgresql/15; mv main a; mv a main');
  const setPower = (node: string) =>
    cutPower(
      cluster,
      machines.find(({name}) => name === node)!,
    );
  const router = ['ip', 'netns', 'exec', cluster.network.namespaceOf('sw')];
  await withCloud(cluster, {setPower}, async (cloud) => {
    await typeBlocks(machines, [...clusterBlocks, ...section(service)]);
    await play({cloud, machines, ask: (...argv) => must([...router, ...argv])});
  });
}

clusterTest('a web server rides out the store and the API, and fails over', bare, (cluster) =>
  inCloud(cluster, 'A web server', async ({cloud, machines, ask}) => {
    const [one, two] = machines;
    const page = () => ask('curl', '-fsm5', '--noproxy', '*', `http://${cloudAddress}/`);
    await typeBlocks(machines, section('Rehearse'));
    expect([(await untilReady(machines, 'site')).name, cloud.holder]).toEqual(['node2', 'node2']);

    const lost: string[] = [];
    cloud.setMode('outage');
    for (const {name} of machines) spoilBucket(cluster, name, 'hang');
    await waitFor('the store and the API are missed', async () => {
      await page().catch((error: Error) => lost.push(error.message));
      const {alarms, media} = await askView(two.node);
      const isLapsed = media.some(({kind, peers}) => kind === 'disk' && peers[0]?.state !== 'up');
      return isLapsed && alarms.some(({code}) => code === 'IMPAIRED');
    });
    cloud.setMode('well');
    for (const {name} of machines) spoilBucket(cluster, name, null);
    expect([(await untilReady(machines, 'site')).name, lost]).toEqual(['node2', []]);

    await cutPower(cluster, two);
    await waitFor('the page is served again', page);
    expect(cloud.holder).toBe(one.name);
    const logs = machines.flatMap(({node}) => node.logs().map(({text}) => text)).join();
    expect([cloudToken, account.secretAccessKey].filter((text) => logs.includes(text))).toEqual([]);
  }),
);

clusterTest('PostgreSQL fences by the API, and loses no commit', bare, (cluster) =>
  inCloud(cluster, 'PostgreSQL', async ({cloud, machines, ask}) => {
    const [one, two] = machines;
    const url = `postgresql://app:secret@${cloudAddress}/app?connect_timeout=2`;
    const query = (text: string) => ask(...psql, '-c', text, url);
    await typeBlocks(machines, recipeSection('Set up your application'));
    expect((await untilReady(machines, 'db')).name).toBe('node1');
    await query('create table t as select 1 as n');

    await one.node.freeze();
    await cluster.network.cut(one.name);
    await waitFor('a commit is confirmed', () => query('insert into t values (2) returning 1'));
    expect([one.node.isOn, cloud.holder]).toEqual([false, two.name]);
    expect(await query('select min(n) from t')).toBe('1\n');
    expect(await sql(two, 'select pg_is_in_recovery()')).toBe('f');
  }),
);
