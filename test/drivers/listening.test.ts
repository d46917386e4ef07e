/** A server that does not listen on the address of its service. */

import {execFileSync, spawn} from 'node:child_process';
import {once} from 'node:events';
import {describe, expect, onTestFinished, test, vi} from 'vitest';
import {hexOf} from '../../src/base/common/connection.ts';
import {resourceId} from '../../src/base/common/ids.ts';
import {parseAddress} from '../../src/base/common/ip-address.ts';
import {fixedPath} from '../../src/base/host/fixed-path.ts';
import type {BoundSocket, Connections} from '../../src/base/os/parts/connections.ts';
import {system} from '../../src/base/os/system.ts';
import type {ResourceConfig} from '../../src/config/types.ts';
import {Listening} from '../../src/drivers/listening/layer.ts';
import {socketText} from '../../src/drivers/listening/rules.ts';
import {createSurvey} from '../../src/drivers/listening/survey.ts';
import type {Driver} from '../../src/failover/types.ts';
import {naming} from '../naming.ts';
import {appResource, contextFor, serviceOf} from './scripts.ts';

const [vip, node] = ['192.0.2.100', '192.0.2.1'];
const longMs = 120_000;
const neighbourPid = 5_000_000;

vi.mock(import('../../src/base/host/process-set.ts'), async (original) => ({
  ...(await original()),
  pidsInGroup: (group: string) => (group === 'front' ? [neighbourPid] : []),
}));

/** Each socket is written as `OWNER PROTOCOL ADDRESS PORT`, with `v6only` at the end if needed. */
function hostWith(...lines: string[]) {
  const host = {lines, forwards: false, isInNamespace: false, listings: 0, searches: 0};
  const ids = new Map<string, number>();
  const sockets = (word: string): BoundSocket[] =>
    host.lines.flatMap((line) => {
      const words = line.split(' ');
      if (!ids.has(line)) ids.set(line, ids.size);
      const address = hexOf(parseAddress(words[2]!)!.bytes);
      const one = {address, port: Number(words[3]), id: ids.get(line)!, isIpv6Only: 4 in words};
      return words.includes(word) ? [one] : [];
    });
  const connections = {
    tcpListeners: async () => ((host.listings += 1), sockets('tcp')),
    udpSockets: async () => sockets('udp'),
    mayForward: async () => host.forwards,
    socketsOfPrograms: async () => new Set(sockets('proxy').map(({id}) => id)),
    async socketsOf([pid]: readonly number[]) {
      if (pid === process.pid) return new Set(sockets('ha').map(({id}) => id));
      if (pid === neighbourPid) return new Set(sockets('neighbour').map(({id}) => id));
      host.searches += 1;
      return host.isInNamespace ? null : new Set(sockets('own').map(({id}) => id));
    },
  } as unknown as Connections;
  vi.useFakeTimers({toFake: ['setTimeout', 'performance']});
  onTestFinished(() => void vi.useRealTimers());
  const checkNow = vi.fn<() => void>();
  const layer = new Listening(createSurvey(connections, ''), {checkNow});
  return Object.assign(host, {layer, checkNow});
}

const resource = (rid: string, fields: object): ResourceConfig => ({
  ...appResource({rid: resourceId(rid)}),
  ...fields,
});
const ip = (text: string, rid = 'ip#1', more = {}) =>
  resource(rid, {type: 'ip', address: parseAddress(text), ...more});
const app = resource('app#1', {check: ['true']});

function serviceOn(host: ReturnType<typeof hostWith>, resources = [ip(vip), app], name = 'web') {
  const down = new Set<string>();
  const plain = {
    probe: async ({rid}: ResourceConfig) => ({state: down.has(rid) ? 'down' : 'up', detail: ''}),
    ready: async () => ({word: 'ready', detail: '', score: 5}),
    stop: async () => ({kind: 'done'}),
    killTarget: async () => ({isWhole: true, processes: [{group: name}]}),
  } as unknown as Driver;
  const service = {...serviceOf(resources), name} as ReturnType<typeof serviceOf>;
  const context = contextFor(app, {service});
  const driver = host.layer.watch(plain, app);
  const probe = async () => {
    const seen = await Promise.all(resources.map((one) => driver.probe(one, context)));
    return seen.flatMap(({unserved}) => unserved ?? []);
  };
  return {
    down,
    probe,
    stop: () => driver.stop(app, context),
    ready: (more = {}) => driver.ready(app, {...context, isElsewhere: true, ...more}),
    async after(ms: number) {
      await probe();
      await vi.advanceTimersByTimeAsync(ms);
      return probe();
    },
  };
}

const misplaced = `own tcp ${node} 445`;

describe('on the active node', () => {
  test.each([
    [[misplaced]],
    [['own tcp 127.0.0.1 445', 'other tcp 0.0.0.0 10051']],
    [['own tcp 127.0.0.1 445', 'proxy tcp 0.0.0.0 22', 'other tcp :: 8000']],
    [[misplaced, 'proxy tcp 0.0.0.0 443']],
    [['own tcp 127.0.0.1 445']],
    [['own tcp :: 445 v6only']],
    [[misplaced, 'other tcp 0.0.0.0 22', 'ha tcp :: 8008', 'other udp 0.0.0.0 68']],
    [[misplaced, `other udp ${vip} 123`, 'other tcp 192.0.2.101 445']],
  ])('%j is reported', async (lines) => {
    const host = hostWith(...lines);
    expect(await serviceOn(host).after(longMs)).toEqual([naming(vip, '445')]);
    expect(host.checkNow).toHaveBeenCalledOnce();
  });

  test.each([
    [['other tcp 127.0.0.53 53']],
    [[`own udp ${node} 514`, 'other tcp 127.0.0.53 53']],
    [[misplaced, `own tcp ${vip} 80`]],
    [[misplaced, 'own tcp :: 80']],
    [[misplaced, 'own tcp 0.0.0.0 22']],
    [['own tcp 127.0.0.1 445', 'proxy tcp 0.0.0.0 443']],
    [[misplaced, 'other tcp :: 445']],
    [[misplaced, `other tcp ${vip} 443`]],
    [[misplaced, `other udp ${vip} 53`]],
    [[misplaced, 'own udp 0.0.0.0 53']],
  ])('%j is not reported', async (lines) => {
    expect(await serviceOn(hostWith(...lines)).after(longMs)).toEqual([]);
  });

  test.each([
    ['the node redirects packets', {forwards: true}, []],
    ['the server is in another namespace', {isInNamespace: true}, []],
    ['it listens on another address of the service', {}, [ip(node, 'ip#2')]],
    ['a provider routes an address', {}, [ip('192.0.2.7', 'ip#2', {claim: {}})]],
    ['the kernel serves a share', {}, [resource('share#1', {type: 'share.nfs'})]],
  ])('nothing is reported if %s', async (_, facts, more) => {
    const host = Object.assign(hostWith(misplaced), facts);
    expect(await serviceOn(host, [ip(vip), app, ...more]).after(longMs)).toEqual([]);
  });

  test('a server that may still be starting gets time', async () => {
    const host = hostWith(misplaced);
    const checked = serviceOn(host);
    const unchecked = serviceOn(host, [ip(vip), resource('app#1', {check: null})], 'other');
    expect(await checked.after(2_000)).toHaveLength(1);
    expect(await unchecked.after(50_000)).toEqual([]);
    expect(await unchecked.after(15_000)).toHaveLength(1);
  });

  test('a backend is not reported while its proxy is down', async () => {
    const service = serviceOn(hostWith(misplaced), [ip(vip), resource('app#0', {}), app]);
    service.down.add('app#0');
    expect(await service.after(longMs)).toEqual([]);
  });

  test('the report ends when the server binds the address, or is restarted', async () => {
    const host = hostWith(misplaced);
    const service = serviceOn(host);
    expect(await service.after(longMs)).toHaveLength(1);
    await service.stop();
    expect(await service.probe()).toEqual([]);
    expect(await service.after(longMs)).toHaveLength(1);
    host.lines.push(`own tcp ${vip} 445`);
    expect(await service.after(10_000)).toEqual([]);
  });

  test('a server that clients can reach is not searched when other listeners change', async () => {
    const host = hostWith('own tcp 0.0.0.0 445');
    const service = serviceOn(host);
    await service.after(longMs);
    host.lines.push('other tcp 0.0.0.0 8000');
    await service.after(longMs);
    await service.after(longMs);
    expect(host.searches).toBe(1);
    host.lines[0] = misplaced;
    await service.after(longMs);
    expect(await service.after(longMs)).toHaveLength(1);
  });

  test('a program of a service without an address may be a proxy', async () => {
    const host = hostWith('own tcp 127.0.0.1 445', 'neighbour tcp 0.0.0.0 443');
    await serviceOn(host, [app], 'front').probe();
    expect(await serviceOn(host).after(longMs)).toEqual([]);
  });

  test('500 idle services share one listing, and their descriptors are not read', async () => {
    const host = hostWith('other tcp 127.0.0.53 53');
    const all = Array.from({length: 500}, (_, at) => serviceOn(host, undefined, `s${at}`));
    await Promise.all(all.map((one) => one.probe()));
    await vi.advanceTimersByTimeAsync(longMs);
    Object.assign(host, {listings: 0, searches: 0});
    await Promise.all(all.map((one) => one.probe()));
    await vi.advanceTimersByTimeAsync(longMs);
    expect(host).toMatchObject({listings: 1, searches: 0});
  });
});

describe('on a standby', () => {
  async function standby(...lines: string[]) {
    const host = hostWith(...lines);
    const service = serviceOn(host);
    service.down.add('ip#1');
    expect(await service.after(longMs)).toEqual([]);
    return {host, ready: service.ready};
  }

  test('the fault holds back a switchover until it is corrected', async () => {
    const {host, ready} = await standby(misplaced);
    const fault = {word: 'not-ready', detail: naming(vip), score: 5};
    expect(await ready()).toEqual({...fault, isMendedByMove: true});
    expect(await ready({isForMove: true})).toEqual(fault);
    host.lines = ['own tcp 0.0.0.0 445'];
    await vi.advanceTimersByTimeAsync(1);
    expect((await ready({isForMove: true})).word).toBe('ready');
  });

  test('a name server may bind the address when it arrives', async () => {
    const {ready} = await standby(`own tcp ${node} 53`, `own udp ${node} 53`);
    expect((await ready()).word).toBe('ready');
  });
});

describe.runIf(system.network.connections !== null)('the real kernel', () => {
  test('lists the sockets of a process', async () => {
    const connections = system.network.connections!;
    const script = `
      process.title = 'ha-test-proxy';
      const tcp = net.createServer().listen(0, '127.0.0.7', () => {
        const udp = dgram.createSocket('udp4').bind(0, '127.0.0.8', () =>
          console.log(tcp.address().port, udp.address().port));
      });`;
    const child = spawn(process.execPath, ['-e', script]);
    onTestFinished(() => void child.kill('SIGKILL'));
    const [tcpPort, udpPort] = String(await once(child.stdout, 'data')).match(/\d+/g)!;
    const own = await connections.socketsOf([child.pid!]);
    expect(await connections.socketsOfPrograms(/^ha-test-proxy$/)).toEqual(own);
    const all = [...(await connections.tcpListeners())!, ...(await connections.udpSockets())!];
    expect(all.filter(({id}) => own!.has(id)).map(socketText)).toEqual([
      `127.0.0.7:${tcpPort}`,
      `127.0.0.8:${udpPort}`,
    ]);
  });

  const nat = 'add table ip t; add chain ip t c {type nat hook prerouting priority 0;}; add rule';
  test.runIf(process.getuid?.() === 0).each([
    ['iptables -A INPUT -p icmp --icmp-type redirect -j DROP', false],
    [`nft '${nat} ip t c tcp dport 80 redirect to 8080'`, true],
    ['iptables -t nat -A PREROUTING -p tcp --dport 80 -j DNAT --to 192.0.2.1:8080', true],
    ['echo 1 >/proc/sys/net/ipv4/ip_forward', false],
  ])('knows whether packets may be forwarded after %s', (command, expected) => {
    const file = new URL('../../src/base/os/linux/listeners.ts', import.meta.url).href;
    const script = `console.log(await (await import('${file}')).mayForward('${fixedPath}') + '')`;
    const line = `echo 0 >/proc/sys/net/ipv4/ip_forward && ${command} && exec "$0" -e "$1"`;
    const said = execFileSync('unshare', ['--net', 'sh', '-c', line, process.execPath, script]);
    expect(String(said).trim()).toBe(String(expected));
  });
});
