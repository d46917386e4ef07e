/** When an address is announced, and when it must not be. The clock and the link are replaced. */

import {afterEach, beforeEach, describe, expect, it, vi} from 'vitest';
import {Announcer} from '../../../src/drivers/kit/network/announce.ts';
import {
  announcementFrames,
  hardwareBytes,
} from '../../../src/drivers/kit/network/neighbour-packets.ts';
import {serviceName} from '../../../src/base/common/ids.ts';
import {parseAddress, type IpAddress} from '../../../src/base/common/ip-address.ts';
import {findAddress} from '../../../src/drivers/kit/network/interfaces.ts';
import {hintOfIp} from '../../../src/base/os/linux/events.ts';
import type {Interface, InterfaceAddress} from '../../../src/base/os/parts/network.ts';
import {naming} from '../../naming.ts';

const web = serviceName('web');
const address = parseAddress('192.0.2.9')!;
const hex = (bytes: ArrayLike<number>): string => Buffer.from(Array.from(bytes)).toString('hex');
const pass = (ms: number): Promise<unknown> => vi.advanceTimersByTimeAsync(ms);

class Host {
  addresses: readonly IpAddress[] = [address];
  state: InterfaceAddress['state'] = 'ok';
  hardware = '02:00:00:00:00:01';
  hasCarrier = true;
  mayHold = true;
  fault: string | null = null;
  whileReading = (): void => undefined;
  reads = 0;
  readonly warnings: string[] = [];
  /** The ARP requests. */
  readonly sent: {readonly atMs: number; readonly from: string; readonly about: string}[] = [];
  readonly announcer = new Announcer({
    mayHold: () => this.mayHold,
    warn: (text) => this.warnings.push(text),
    lookUp: async (wanted) => {
      this.reads += 1;
      const read = findAddress([this.link()], wanted);
      this.whileReading();
      return read;
    },
    openSender: async () => ({
      routesIpv6: () => false,
      send: (_, {bytes}) => {
        const [from, about] = [hex(bytes.subarray(8, 14)), hex(bytes.subarray(14, 18))];
        if (bytes[7] === 1) this.sent.push({atMs: performance.now(), from, about});
        return this.fault;
      },
    }),
  });

  link(): Interface {
    const {hardware, hasCarrier, state} = this;
    const held = {prefix: 16, state, secondary: false};
    const addresses = this.addresses.map((one) => ({address: one, ...held}));
    const fixed = {name: 'br0', index: 2, broadcast: 'ff:ff:ff:ff:ff:ff', hasNeighbours: true};
    return {...fixed, isUp: true, hardware, hasCarrier, addresses};
  }

  /** Starts the address, lets the series pass, and forgets what was sent. */
  static async settled(): Promise<Host> {
    const host = new Host();
    await host.announcer.announce(address, host.link(), web);
    await pass(70_000);
    host.sent.length = 0;
    return host;
  }
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

describe('an address is announced', () => {
  it('at once, without a look at the interfaces, then in a series of over 50 s', async () => {
    const host = new Host();
    await host.announcer.announce(address, host.link(), web);
    expect([host.sent.length, host.reads]).toEqual([1, 0]);
    await pass(600_000);
    expect(host.sent.map(({atMs}) => atMs / 1_000)).toEqual([
      0, 0.1, 0.5, 2, 5, 10, 15, 21, 27, 33, 42, 53, 65,
    ]);
  });

  it('regularly, until a reload ends that', async () => {
    const host = await Host.settled();
    host.announcer.repeatEvery(60_000);
    await pass(180_000);
    host.announcer.repeatEvery(0);
    await pass(180_000);
    expect(host.sent.map(({atMs}) => atMs / 1_000)).toEqual([125, 185, 245]);
  });

  it.each([
    ['its link', '2: br0: <BROADCAST,UP,LOWER_UP> mtu 1500 state UP', 13],
    ['a port of its link', '3: bond0: <MASTER,UP,LOWER_UP> mtu 1500 master br0 state UP', 13],
    ['no other link', '4: eth1: <BROADCAST,UP,LOWER_UP> mtu 1500 master br1 state UP', 0],
  ])('with the present hardware address after an event of %s', async (_, line, count) => {
    const host = await Host.settled();
    host.hardware = '02:00:00:00:00:77';
    host.announcer.heed(hintOfIp(line)!);
    await pass(70_000);
    expect(host.sent.map(({from}) => from)).toEqual(Array(count).fill('020000000077'));
  });

  it('in one series after probes have found it', async () => {
    const host = new Host();
    for (let probes = 0; probes < 10; probes += 1) {
      host.announcer.found(address, 'br0', web);
      await pass(10_000);
    }
    expect(host.sent).toHaveLength(13);
  });

  it('at most five times a second, however many events come', async () => {
    const host = await Host.settled();
    for (let events = 0; events < 200; events += 1) {
      host.announcer.again(() => true);
      await pass(10);
    }
    expect(host.sent.length).toBeGreaterThan(5);
    expect(host.sent.length).toBeLessThanOrEqual(11);
  });

  it('among 1,000 in small rounds, of which none is left out', async () => {
    const host = new Host();
    host.addresses = Array.from({length: 1_000}, (_, at) =>
      parseAddress(`10.0.${at >> 8}.${at & 255}`),
    ).filter((one) => one !== null);
    for (const one of host.addresses) host.announcer.found(one, 'br0', web);
    await pass(1_950);
    expect(host.sent).toHaveLength(1_000);
    expect(new Set(host.sent.map(({about}) => about)).size).toBe(1_000);
    expect(new Set(host.sent.map(({atMs}) => atMs)).size).toBe(20);
  });
});

describe('an address is not announced', () => {
  it.each<[string, Partial<Host>]>([
    ['the node may not hold it', {mayHold: false}],
    ['the link has no carrier', {hasCarrier: false}],
    ['it is tentative', {state: 'tentative'}],
  ])('while %s, and gets a whole series afterwards', async (_, change) => {
    const host = Object.assign(await Host.settled(), change);
    host.announcer.again(() => true);
    await pass(100_000);
    expect(host.sent).toEqual([]);
    Object.assign(host, {mayHold: true, hasCarrier: true, state: 'ok'});
    await pass(100_000);
    expect(host.sent).toHaveLength(13);
  });

  it.each<[string, (host: Host) => void]>([
    ['somebody has removed it', (host) => void (host.addresses = [])],
    ['its stop begins', (host) => void (host.whileReading = () => host.announcer.cancel(address))],
    ['the right ends', (host) => void (host.whileReading = () => void (host.mayHold = false))],
  ])('if %s just before', async (_, change) => {
    const host = await Host.settled();
    change(host);
    host.announcer.again(() => true);
    await pass(100_000);
    expect(host.sent).toEqual([]);
  });

  it('in silence: a failure is told once', async () => {
    const host = await Host.settled();
    host.fault = 'errno 105';
    host.announcer.again(() => true);
    await pass(100_000);
    expect(host.warnings).toEqual([naming('192.0.2.9', 'errno 105')]);
  });
});

describe('the advertisement of an IPv6 address', () => {
  const {bytes} = parseAddress('2001:db8::9')!;
  const frameOf = (own: string, everybody: string, isRouter: boolean) => {
    const link = {own: hardwareBytes(own)!, everybody: hardwareBytes(everybody)!};
    return announcementFrames(link, bytes, isRouter)[0]!;
  };

  it('says whether the node is a router', () => {
    const flags = [false, true].map(
      (isRouter) => frameOf('02:00:00:00:00:01', 'ff:ff:ff:ff:ff:ff', isRouter).bytes[44],
    );
    expect(flags).toEqual([0x20, 0xa0]);
  });

  it('goes to all nodes of the partition on InfiniBand', () => {
    const group = '00:ff:ff:ff:ff:12:40:1b:80:01:00:00:00:00:00:00:ff:ff:ff:ff';
    expect(hex(frameOf(group, group, false).to)).toBe('00ffffffff12601b800100000000000000000001');
  });
});
