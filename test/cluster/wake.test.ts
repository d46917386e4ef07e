/** Clients that send nothing, on plain sockets, while their node loses its power. */

import {fileURLToPath} from 'node:url';
import {expect} from 'vitest';
import {runCommand} from './harness/command.ts';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, serviceName, type PairOptions} from './kit/pair.ts';
import {askView} from './kit/status.ts';

const addresses = ['10.50.0.70', 'fd00:50::70'];
const program = [
  process.execPath,
  fileURLToPath(new URL('kit/waiting-process.ts', import.meta.url)),
];
/** For each family. They fill several messages and several slices. */
const count = 300;
const options: PairOptions = {
  disk: 'none',
  links: 1,
  serviceClass: 'address',
  resources: [
    `[ip#1]\nipname = ${addresses[0]}\nipdev = eth0\nnetmask = 24`,
    `[ip#2]\nipname = ${addresses[1]}\nipdev = eth0\nnetmask = 64`,
  ],
};

pairTest('waiting clients are reset once the other node listens', options, async (pair) => {
  const {network} = pair.cluster;
  await network.plug('client', 99);
  const inside = ['ip', 'netns', 'exec', network.namespaceOf('client')];
  const own = ['ip', 'addr', 'add', 'fd00:50::99/64', 'dev', 'eth0', 'nodad'];
  expect(await runCommand([...inside, ...own])).toMatchObject({code: 0});
  const noWait = 'echo 0 > /proc/sys/net/ipv6/conf/eth0/dad_transmits';
  for (const node of pair.cluster.nodes) await node.must(['sh', '-c', noWait]);
  // For half of the clients node2 has a stateful filter.
  const filter = `table inet test { chain out { type filter hook output priority 0;
    tcp dport & 2 == 2 ct state invalid drop; }; }`;
  await pair.node('node2').must(['nft', filter]);
  const serve = async (name: string): Promise<unknown> =>
    pair.node(name).start([...program, 'serve', '5000'], 'server');
  await Promise.all([serve('node1'), serve('node2'), pair.start()]);
  for (const node of pair.cluster.nodes) {
    const listens = async (): Promise<boolean> => /:5000 /.test(await node.must(['ss', '-ltn']));
    await waitFor('the server listens', listens);
  }
  await pair.untilRuns('node1', 'node2');

  const clients = addresses.map((address) =>
    runCommand([...inside, ...program, 'wait', address, '5000', `${count}`], {deadlineMs: 120_000}),
  );
  await waitFor('node2 knows all connections', async () => {
    const {knownConnections} = await askView(pair.node('node2'));
    return knownConnections?.[serviceName] === 2 * count;
  });
  // Otherwise the kernel of node1 would close the connections of its server.
  await network.cut('node1');
  await pair.powerOff('node1');

  for (const ended of await Promise.all(clients)) expect(ended.code, ended.stderr).toBe(0);
  const said = async () => (await pair.journal('node2')).filter(({kind}) => kind === 'clients');
  await waitFor('the journal has it', async () => (await said()).length > 0);
  expect(await said()).toMatchObject([
    {service: serviceName, cause: {reason: 'clients-woken'}, data: {connections: 2 * count}},
  ]);
});
