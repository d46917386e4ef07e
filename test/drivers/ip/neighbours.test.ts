/**
 * Which links have neighbours that can be told of an address: flags and addresses as the drivers of
 * Linux give them to `ip -j addr` (drivers/net of 6.1; ipoib_main.c for InfiniBand). Those that any
 * kernel has are asked for real in test/cluster/ip-driver.test.ts.
 */

import {describe, expect, it} from 'vitest';
import {openArp} from '../../../src/base/os/linux/link-socket.ts';
import {
  arpAnnouncements,
  hardwareBytes,
} from '../../../src/drivers/kit/network/neighbour-packets.ts';
import {neighboursOn} from '../../../src/drivers/kit/network/neighbours.ts';
import {parseIpJson} from '../../../src/base/os/linux/parse-ip-json.ts';
import {naming} from '../../naming.ts';

const ether = {address: '02:00:0a:32:00:01', broadcast: 'ff:ff:ff:ff:ff:ff'};
const port = '80:00:02:08:fe:80:00:00:00:00:00:00:00:02:c9:03:00:31:78:f1';
const group = '00:ff:ff:ff:ff:12:40:1b:ff:ff:00:00:00:00:00:00:ff:ff:ff:ff';
const many = ['BROADCAST', 'MULTICAST', 'UP', 'LOWER_UP'];
const pair = ['POINTOPOINT', 'MULTICAST', 'NOARP', 'UP', 'LOWER_UP'];

const there = (ifname: string, flags: readonly string[], more: object): unknown => {
  const link = {ifindex: 4, ifname, flags, addr_info: [], ...more};
  return neighboursOn(parseIpJson(JSON.stringify([link]))![0]!);
};

describe('the neighbours of a link', () => {
  it.each([
    ['eth0', many],
    ['eth0.5', many],
    ['bond0', ['BROADCAST', 'MULTICAST', 'MASTER', 'UP', 'LOWER_UP']],
    ['br0', many],
    ['tap0', many],
  ])('are those of Ethernet on %s', (name, flags) => {
    const own = [2, 0, 10, 50, 0, 1];
    expect(there(name, flags, ether)).toEqual({index: 4, own, everybody: own.map(() => 255)});
  });

  it('have addresses of 20 bytes on InfiniBand', () => {
    expect(there('ib0', many, {address: port, broadcast: group})).toEqual({
      index: 4,
      own: hardwareBytes(port),
      everybody: hardwareBytes(group),
    });
    expect(hardwareBytes(port)).toHaveLength(20);
  });

  it.each([
    ['lo', ['LOOPBACK', 'UP', 'LOWER_UP'], {address: '00:00:00:00:00:00'}],
    ['dummy0', ['BROADCAST', 'NOARP', 'UP', 'LOWER_UP'], ether],
    ['tun0', pair, {}],
    ['ppp0', pair, {}],
    ['wg0', ['POINTOPOINT', 'NOARP', 'UP', 'LOWER_UP'], {}],
  ])('learn nothing on %s', (name, flags, more) => {
    expect(there(name, flags, more)).toEqual(naming(name, 'ARP'));
  });

  it('are not spoken to in a language that we do not know', () => {
    const firewire = {address: '00:11:22:33:44:55:66:77', broadcast: 'ff:ff:ff:ff:ff:ff:ff:ff'};
    expect(there('fw0', many, firewire)).toEqual(naming('fw0', 'Ethernet', 'InfiniBand'));
  });
});

describe.skipIf(process.getuid?.() !== 0)('a packet socket of Linux', () => {
  it('takes the long address of everybody on InfiniBand', async () => {
    // The loopback takes any address, and gives each packet back.
    const socket = await openArp(1, hardwareBytes(group)!);
    if (typeof socket === 'string') throw new Error(socket);
    const [packet] = arpAnnouncements(hardwareBytes(port)!, [127, 0, 0, 1]);
    try {
      expect(socket.send(packet!)).toBeNull();
      await expect.poll(() => socket.receive()).toEqual(packet);
    } finally {
      socket.close();
    }
  });
});
