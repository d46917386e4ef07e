/**
 * A planned move loses nothing. The loss of the first site loses what was written since the last
 * copy, and nothing else. ZFS is zfs-fuse.
 */

import {describe, expect, vi} from 'vitest';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {askStatus} from '../cluster/kit/status.ts';
import {prepareZfs} from '../cluster/kit/zfs-pair.ts';
import {packagesOf} from './kit/bare.ts';
import {recipeBlocks, type PageBlock} from './kit/blocks.ts';
import {Client} from './kit/client.ts';
import {hang, isHangTimed} from './kit/hang.ts';
import {Machine} from './kit/machine.ts';
import {typeBlocks} from './kit/type-blocks.ts';

/** Each command of zfs-fuse may take seconds on a busy machine. */
vi.setConfig({testTimeout: 1_200_000});

/** nginx runs only at the active site. */
const atEither = (words: string): readonly string[] => [
  'sh',
  '-c',
  `for host in 10.50.0.1 10.50.0.2; do
    curl --silent --fail --max-time 5 ${words} && exit
  done
  exit 1`,
];

async function story(cluster: Cluster): Promise<void> {
  const blocks = recipeBlocks('two-sites');
  const machines = await Machine.install(
    cluster,
    {},
    {packages: (name) => [...packagesOf(blocks, name), 'zfs-fuse', 'openssh-server']},
  );
  await prepareZfs({cluster});
  const client = await Client.plug(cluster, {
    write: (number) => atEither(`--upload-file /dev/null http://$host/${number}`),
    read: atEither(`http://$host/ | grep -o '^<a href="[0-9]*' | grep -o '[0-9]*$'`),
  });
  const below = (heading: string): readonly PageBlock[] =>
    blocks.filter(({section}) => section.startsWith(heading));

  await typeBlocks(machines, below('Set up'));
  await client.start();
  await client.served();
  // nginx answers a moment before the start ends, and `ha switch` is refused until then.
  await waitFor('site is started', async () => {
    const {stateOf} = await askStatus(machines[0]!.node);
    return stateOf('site', 'node1') === 'STARTED';
  });
  let copied = 0;
  for (const move of below('Rehearse')) {
    copied = client.last;
    await typeBlocks(machines, [move]);
    await client.served();
  }
  await machines[0]!.powerOff();
  await waitFor('node1 is silent', async () => {
    const {nodes} = await askStatus(machines[1]!.node);
    return nodes['node1']!.state === 'silent';
  });
  await typeBlocks(machines, below('If the first site'));
  await client.served();
  if (isHangTimed) await hang(machines[1]!, {service: 'site', program: 'nginx', client});
  const lost = await client.lost();
  expect(lost.filter((number) => number <= copied)).toEqual([]);
}

describe('the recipe two-sites', () => {
  clusterTest('leads to a service that moves by order', {disk: 'none'}, story);
});
