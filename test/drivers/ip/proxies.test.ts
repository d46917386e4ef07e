/** Starts in a real network where something answers for every address, or that is set up anew. */

import {describe, expect, test} from 'vitest';
import {naming} from '../../naming.ts';
import {canUnshare, inOwnNetwork} from './own-network.ts';

/** Linux answers ARP for each address of a local route, and IPv6 for each that is listed. */
const proxy = `
  sh('ip netns exec stranger sysctl -qw net.ipv4.icmp_echo_ignore_all=1 ' +
    'net.ipv6.conf.all.forwarding=1 net.ipv6.conf.e0.proxy_ndp=1 net.ipv6.neigh.e0.proxy_delay=0');
  sh('ip -n stranger link set lo up; ip -n stranger route add local 10.9.1.0/24 dev lo');
  sh('ip -n stranger addr add 10.9.0.3/16 dev e0; ip -n stranger addr add fd09::3/64 dev e0 nodad');
  sh('printf "neigh add proxy fd09::1%02x dev e0\\\\n" $(seq 1 254) | ip -n stranger -batch -');`;

describe.runIf(canUnshare).concurrent('an address', {timeout: 120_000}, () => {
  test.for([
    ['10.9.1.5', 16, ''],
    ['fd09::105', 64, 'nodad'],
  ] as const)('%s starts beside a proxy, but not beside its owner', async ([name, prefix, how]) => {
    const seen = await inOwnNetwork(`${proxy}
      const driver = createIpDriver({node: 'node1'});
      const resource = ip('${name}', ${prefix});
      const free = await driver.start(...on(resource));
      await driver.stop(...on(resource));
      sh('ip netns exec owner sysctl -qw net.ipv4.icmp_echo_ignore_all=1 ' +
        'net.ipv6.icmp.echo_ignore_all=1');
      sh('ip -n owner addr add ${name}/${prefix} dev e0 ${how}');
      return {free, lines, taken: await driver.start(...on(resource))};`);
    expect(seen).toMatchObject({
      free: {kind: 'done'},
      lines: expect.arrayContaining([naming('02:00:00:00:00:03', 'd0')]) as unknown,
      taken: {kind: 'failed', detail: naming('conflict', name)},
    });
  });

  test('is refused with the hardware address of an owner that has others near it', async () => {
    // Telling such a host from a proxy takes every round of questions, and ping has answered long
    // before. Of the 12 other addresses 8 are asked for, so 2 to 6 of those are the owner's.
    const seen = await inOwnNetwork(`
      sh('ip addr flush dev d0; ip addr add 10.9.1.17/28 dev d0');
      sh('for n in $(seq 18 23) 30; do ip -n owner addr add 10.9.1.$n/28 dev e0; done');
      const driver = createIpDriver({node: 'node1'});
      const start = () => driver.start(...on(ip('10.9.1.30', 28)));
      return [await start(), await start(), await start()];`);
    const refusal = {kind: 'failed', detail: naming('conflict', '02:00:00:00:00:02', 'd0')};
    expect(seen).toMatchObject([refusal, refusal, refusal]);
  });

  test('comes back with its prefix although the host has lost its own address', async () => {
    const seen = await inOwnNetwork(`
      const driver = createIpDriver({node: 'node1'});
      const resource = ip('10.9.1.5', null);
      await driver.start(...on(resource));
      sh('ip addr flush dev d0');
      await driver.start(...on(resource, {patient: true}));
      return sh('ip -o -4 addr show dev d0');`);
    expect(seen).toEqual(naming('10.9.1.5/16'));
  });
});
