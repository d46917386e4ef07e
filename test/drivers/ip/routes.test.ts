/** The routes and rules of an address, in a real kernel. */

import {describe, expect, test} from 'vitest';
import {naming} from '../../naming.ts';
import {canUnshare, inOwnNetwork} from './own-network.ts';

/** `daemon()` makes the driver as a daemon does, and `helper()` as the guard's stop does. */
const kit = `
  const {withRoutes} = await from('drivers/ip/address/routes/layer.ts');
  const {readRouting} = await from('drivers/ip/address/config/routes.ts');
  const {Announcer} = await from('drivers/kit/network/announce.ts');
  const host = {node: 'node1', environment: {HA_STATE: '/run'}};
  const helper = (more) => withRoutes({...host, ...more}, createIpDriver({...host, ...more}));
  const daemon = (mayHold = () => true) => helper({announcer: new Announcer({mayHold})});
  const read = (kind, texts) => texts.map((text) => readRouting(kind, text.split(' '), 4));
  const routed = (name, prefix, routes, rules = []) => on(
    ip(name, prefix, {routes: read('route', routes), rules: read('rule', rules)}), {resumes: true});
  const ours = () => (sh('for f in 4 6; do ip -$f route show table all; ip -$f rule; done')
    .match(/.* proto 104.*/g) ?? [])
    .map((line) => line.replace(/ proto 104.*/, '').replace('\\t', ' '));
  const until = async (isThere) => {
    for (let looks = 0; looks < 400 && !(await isThere()); looks += 1)
      await new Promise((done) => setTimeout(done, 50));
    return ours();
  };`;

const story = <Result>(text: string): Promise<Result> => inOwnNetwork<Result>(kit + text);

describe.runIf(canUnshare).concurrent('routes and rules', {timeout: 120_000}, () => {
  test('come and go with their address, and leave those of the host', async () => {
    const [before, up, after] = await story<[string, string[], string]>(`
      const all = () => sh('ip route; ip rule; ip -6 route show table 7; ip -6 rule');
      sh('ip route add default via 10.9.0.254; ip rule add from 10.9.0.5 table 7 priority 9');
      const [before, driver] = [all(), daemon()];
      sh('ip route add 10.4.0.0/16 via 10.9.0.254 proto 18');
      const one = routed('10.9.0.5', 16, ['default via 10.9.0.254', '10.4.0.0/16 gw 10.9.0.254',
        'to 10.5.0.0/16 nexthop via 10.9.0.2 weight 2 nexthop via 10.9.0.3 mtu lock 1300',
        'default6 via fd09::2 table 7'], ['from 10.9.0.5 lookup 7 preference 9',
        'from 10.9.0.5 to 10.0.0.0/8 table 8', 'from 10.9.0.5 table 8',
        'inet6 not fwmark 3 table 7']);
      await driver.start(...one);
      const up = ours();
      await driver.stop(...one);
      return [before, up, all()];`);
    expect(up).toEqual([
      'default via 10.9.0.254 dev d0',
      '10.4.0.0/16 via 10.9.0.254 dev d0',
      '10.5.0.0/16',
      '9: from 10.9.0.5 lookup 7',
      '16344: from 10.9.0.5 to 10.0.0.0/8 lookup 8',
      '16352: from 10.9.0.5 lookup 8',
      'default via fd09::2 dev d0 table 7',
      '16384: not from all fwmark 0x3 lookup 7',
    ]);
    expect(after).toBe(before);
  });

  test('come back without a probe, also after the kernel has dropped them', async () => {
    const counts = await story<number[]>(`
      sh('ip addr add 10.8.0.1/24 dev d0');
      await daemon().start(...routed('10.9.0.5', 16,
        ['10.4.0.0/16 via 10.9.0.2 src 10.8.0.1', 'fd04::/64 dev d0'], ['from 10.9.0.5 table 7']));
      const counts = [];
      for (const harm of ['ip route del 10.4.0.0/16', 'ip -6 route del fd04::/64',
        'ip route replace 10.4.0.0/16 via 10.9.0.3', 'ip rule del table 7',
        'ip addr del 10.8.0.1/24 dev d0; ip addr add 10.8.0.1/24 dev d0']) {
        sh(harm);
        counts.push(ours().length, (await until(() => ours().length === 3)).length);
      }
      return counts;`);
    expect(counts).toEqual([2, 3, 2, 3, 2, 3, 2, 3, 2, 3]);
  });

  test('stay while another address needs them, also for a process that set none', async () => {
    const seen = await story<unknown[]>(`
      let lives = true;
      const driver = daemon(() => lives);
      const one = routed('10.9.0.5', 16, ['default via 10.9.0.2', 'blackhole 10.4.0.0/16']);
      const other = routed('10.9.0.6', 16, ['gw 10.9.0.2 to 0.0.0.0/0']);
      for (const each of [one, other]) await driver.start(...each);
      await until(() => sh('cat /run/routes.json || :').includes('10.9.0.6'));
      lives = false;
      sh('ip route del 10.4.0.0/16');
      return [(await helper().stop(...one)).kind, ours(),
        (await helper().stop(...other)).kind, ours()];`);
    expect(seen).toEqual(['done', ['default via 10.9.0.2 dev d0'], 'done', []]);
  });

  test('that can not be set fail no start, and impair the address until they can', async () => {
    const [kind, lacking, whole, ready] = await story<[string, ...object[]]>(`
      const driver = daemon();
      const one = routed('10.9.0.5', 16, ['10.4.0.0/16 dev m0']);
      const service = {...one[1].service, placement: {parents: [], hardAffinity: []}};
      const ready = await driver.ready({...one[0], triggers: []},
        {...one[1], service, isElsewhere: true});
      const {kind} = await driver.start(...one);
      const lacking = await driver.probe(...one);
      sh('ip link add m0 type veth peer name m1; ip link set m0 up');
      await until(async () => !(await driver.probe(...one)).impaired);
      return [kind, lacking, [(await driver.probe(...one)).impaired, ...ours()], ready];`);
    expect(kind).toBe('done');
    expect(lacking).toMatchObject({state: 'up', impaired: true, detail: naming('10.4.0.0/16')});
    expect(whole).toEqual([null, '10.4.0.0/16 dev m0']);
    expect(ready).toMatchObject({detail: naming('m0')});
  });

  test('are set only where the service runs, and follow an edit that takes them out', async () => {
    const seen = await story<string[][]>(`
      sh('ip addr add 10.9.0.5/16 dev d0; ip addr add 10.9.0.6/16 dev d0');
      const driver = daemon((service) => service === '10.9.0.6');
      await driver.probe(...routed('10.9.0.5', 16, ['blackhole 10.5.0.0/16']));
      await driver.probe(...routed('10.9.0.6', 16, ['blackhole 10.6.0.0/16']));
      const adopted = await until(() => ours().some((line) => line.includes('10.6.')));
      await driver.probe(...on(ip('10.9.0.6', 16)));
      return [adopted, await until(() => ours().length === 0)];`);
    expect(seen).toEqual([['blackhole 10.6.0.0/16'], []]);
  });
});
