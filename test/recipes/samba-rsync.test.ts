/**
 * A planned move loses nothing. A takeover loses what was written since the last copy, and the page
 * brings all of that back from the failed node.
 */

import {describe, expect, vi} from 'vitest';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {askStatus, askView} from '../cluster/kit/status.ts';
import {makeSshFiles, startSsh} from '../cluster/kit/zfs-pair.ts';
import {packagesOf} from './kit/bare.ts';
import {recipeBlocks} from './kit/blocks.ts';
import {Client} from './kit/client.ts';
import {hang, isHangTimed} from './kit/hang.ts';
import {Machine} from './kit/machine.ts';
import {typeBlocks} from './kit/type-blocks.ts';

vi.setConfig({testTimeout: 600_000});

const smb = 'smbclient //10.50.0.100/team -U alice%secret';
const waitMs = 180_000;
const closesSsh = `table inet test {
  chain out { type filter hook output priority 0; tcp dport 22 drop; }
}\n`;

/** Each number is the name of a file, which has as many bytes as its name. */
const traffic = {
  write: (number: number) => [
    'sh',
    '-c',
    `f=$(mktemp) && printf ${number} >$f && ${smb} -c "put $f ${number}"; r=$?; rm $f; exit $r`,
  ],
  read: ['sh', '-c', `${smb} -c 'recurse; ls' | awk '$3 == length($1) {print $1}'`],
};

/** Waits until the service runs on `active`, and the other machine can take it over. */
function untilReady(machines: readonly Machine[], active: string): Promise<unknown> {
  const look = async (): Promise<boolean> => {
    const views = await Promise.all(machines.map(({node}) => askStatus(node)));
    const open = views.find(({level}) => level !== 'OK');
    if (open !== undefined) throw new Error(open.summary);
    // An "off" only counts from a device that has said "on" before.
    const fences = views.flatMap(({nodes}) => Object.values(nodes)).map(({fence}) => fence);
    const isKnown = fences.every((fence) => fence?.seenOn !== false);
    return isKnown && views.every(({stateOf}) => stateOf('files', active) === 'STARTED');
  };
  return waitFor(`files runs on ${active}, and can be taken over`, look, waitMs);
}

async function story(cluster: Cluster): Promise<void> {
  const blocks = recipeBlocks('samba-rsync');
  // The test itself needs nft.
  const packages = (name: string) => [...packagesOf(blocks, name), 'openssh-server', 'nftables'];
  const machines = await Machine.install(cluster, {}, {packages});
  const [node1, node2] = [machines[0]!, machines[1]!];
  const type = (heading: string): Promise<void> =>
    typeBlocks(
      machines,
      blocks.filter(({section}) => section.startsWith(heading)),
    );
  await makeSshFiles({cluster});
  for (const {node} of machines) await startSsh({cluster}, node);
  const client = await Client.plug(cluster, traffic);

  await type('Set up');
  await untilReady(machines, 'node1');
  await client.start();
  await client.served();
  await type('Rehearse');
  await client.served();
  await untilReady(machines, 'node1');
  expect(await client.missing()).toEqual([]);

  // So that no scheduled copy runs in the moment before the power goes.
  await node1.node.must(['nft', '-f', '-'], {input: closesSsh});
  await client.served();
  await node1.powerOff();
  await client.served();
  expect(await client.missing()).not.toEqual([]);

  await node1.powerOn();
  await startSsh({cluster}, node1.node);
  const copyOfNode1 = async () => {
    const {instances} = (await askView(node2.node)).services[0]!;
    const copy = instances.find(({node}) => node === 'node1')?.readiness?.why?.copy;
    return copy?.isDiverged === true ? copy : undefined;
  };
  const found = await waitFor('node2 shows that both sides were written', copyOfNode1, waitMs);
  expect(found.writer).toBe('node2');

  const fetch = (): Promise<boolean> =>
    type('When the failed node').then(
      () => true,
      // As the page says: a scheduled transfer may be in the way.
      (error: unknown) =>
        String(error).includes('already running') ? false : Promise.reject(error),
    );
  if (!(await fetch())) await waitFor('the scheduled transfer has ended', fetch, waitMs);
  await client.served();
  await untilReady(machines, 'node1');
  if (isHangTimed) await hang(node1, {service: 'files', program: 'smbd', client});
  expect(await client.lost()).toEqual([]);
}

describe('the recipe samba-rsync', () => {
  const options = {disk: 'none', bmcs: true} as const;
  clusterTest('leads to a share that survives a power cut, and goes back', options, story);
});
