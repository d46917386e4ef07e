/** What is asked of the kernel directly has the same result as the commands in the log. */

import {describe, expect, test} from 'vitest';
import {naming} from '../../naming.ts';
import {canUnshare, inOwnNetwork} from './own-network.ts';

const quiet = 'sysctl -qw net.ipv6.conf.m0.disable_ipv6=1';

describe.runIf(canUnshare).concurrent('addresses without a program', {timeout: 120_000}, () => {
  test('are listed, added and removed as ip does it', async () => {
    const [direct, typed, refusal] = await inOwnNetwork<[unknown[], unknown[], string]>(`
      const {system: {network}} = await from('base/os/system.ts');
      sh('ip link add m0 type veth peer name m1; ${quiet}; ip link set m0 arp off');
      sh('ip addr add 10.7.0.1 peer 10.7.0.2 dev m0; ip addr add fd07::1/64 dev m1');
      sh('ip -6 addr flush dev d0 scope link');
      const kernel = await network.addressTable();
      const sorted = (all) => all.map((one) => ({...one,
        addresses: one.addresses.toSorted((a, b) => a.address.text.localeCompare(b.address.text))}));
      const places = [['10.9.0.5', 16], ['10.9.1.5', 21, {label: 'd0:web', isCovered: true}],
        ['10.8.0.1', 31], ['127.0.0.9', 8], ['fd09::5', 64, {isAlone: true}],
      ].map(([text, prefix, more]) =>
        ({address: parseAddress(text), prefix, device: 'd0', label: null, ...more}));
      const {index} = kernel.interfaces().find(({name}) => name === 'd0');
      const play = (add, remove, list) => [add, remove].map((change) => {
        places.forEach(change);
        return [sh('ip -o addr; ip -4 route'), sorted(list())];
      });
      const direct = play((one) => kernel.add(index, one), (one) => kernel.delete(index, one),
        () => kernel.interfaces());
      const typed = play((one) => sh(network.addCommand(one).join(' ')),
        (one) => sh(network.deleteCommand(one).join(' ')),
        () => network.parseList(sh('ip -j addr')));
      return [direct, typed, kernel.delete(index, places[0])];`);
    expect(direct).toEqual(typed);
    expect(direct[0]).not.toEqual(direct[1]);
    expect(refusal).toBe('EADDRNOTAVAIL');
  });

  test('wait for their interface only in a patient restart, and not for ever', async () => {
    const kinds = await inOwnNetwork<string[]>(`
      const driver = createIpDriver({node: 'node1'});
      const start = async (more) => (await driver.start(...on(ip('10.9.0.5', 24), more))).kind;
      sh('ip link set d0 down');
      const mend = () => sh('ip link set d0 up');
      return [await start({log: mend}), await start({patient: true, deadlineMs: 400}),
        await start({patient: true, log: mend})];`);
    expect(kinds).toEqual(['failed', 'failed', 'done']);
  });

  test('come and go although ip fails, and never become the source of the host', async () => {
    const seen = await inOwnNetwork<unknown[]>(`
      sh('sysctl -qw net.ipv6.conf.d0.accept_dad=0');
      sh('cp $(command -v ip) /run/ip; mount --bind /bin/false $(realpath $(command -v ip))');
      const driver = createIpDriver({node: 'node1'});
      return Promise.all([['10.9.0.5', 24, '10.9.0.77'], ['fd09::100', 64, 'fd09::f000:0:0:1']].map(
        async ([name, prefix, other]) => {
          const states = [];
          const look = async () => states.push((await driver.probe(...on(ip(name, prefix)))).state);
          await look();
          await driver.start(...on(ip(name, prefix)));
          await look();
          const source = /src (\\S+)/.exec(sh('/run/ip route get ' + other))[1];
          await driver.stop(...on(ip(name, prefix)));
          await look();
          return [states.join(), source, lines.filter((line) => line.includes(name + '/'))];
        }));`);
    const logged = [naming('addr add', 'd0'), naming('addr del', 'd0')];
    expect(seen).toEqual([
      ['down,up,down', '10.9.0.1', logged],
      ['down,up,down', 'fd09::1', logged],
    ]);
  });
});
