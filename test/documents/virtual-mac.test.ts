/** The recipe for a virtual MAC. The client is a router whose ARP entry never changes. */

import {expect} from 'vitest';
import {must} from '../cluster/harness/command.ts';
import {siteIn} from '../emulators/hypervisors/site.ts';
import {untilReady} from '../recipes/kit/ready.ts';
import {recipeTest} from '../recipes/kit/recipe-test.ts';

const [address, mac] = ['10.50.0.100', '00:00:5e:00:01:07'];
const fetching = ['curl', '-sfm2', `http://${address}/`];
let onRouter: readonly string[] = [];

recipeTest('virtual-mac', {
  service: 'site',
  // The strictest setting that a distribution has.
  boot: ['echo 1 >/proc/sys/net/ipv4/conf/all/rp_filter'],
  async around(cluster) {
    const {namespace} = await siteIn(cluster, '10.50.0.254');
    onRouter = ['nsenter', `--net=/run/netns/${namespace}`];
    const entry = `neigh replace ${address} lladdr ${mac} dev br0 nud permanent`;
    await must([...onRouter, 'ip', ...entry.split(' ')]);
  },
  write: () => [...onRouter, ...fetching],
  async after({network}, machines) {
    const active = await untilReady(machines, 'site');
    const onClient = (...argv: readonly string[]): Promise<string> =>
      must(['ip', 'netns', 'exec', network.namespaceOf('client'), ...argv]);
    const own = `10.50.0.${active.node.number}`;
    await onClient('ip', 'neigh', 'flush', 'all');
    await onClient(...fetching);
    await onClient('ping', '-c1', own);
    const hardware = (await active.type('cat /sys/class/net/eth0/address')).trim();
    expect(await onClient('ip', 'neigh', 'show', address)).toContain(mac);
    expect(await onClient('ip', 'neigh', 'show', own)).toContain(hardware);

    await active.type('ha switch site');
    const links = await Promise.all(machines.map((one) => one.type('ip link')));
    expect(links.map((text) => text.includes(mac))).toEqual(machines.map((one) => one !== active));
  },
});
