/** The table of addresses is never behind the kernel, and a probe does not list them. */

import {describe, expect, test} from 'vitest';
import {canUnshare, inOwnNetwork} from './own-network.ts';

/** `sh` blocks the event loop, so only a probe itself can take the events before it. */
const beginning = `
  const {AddressNetlink} = await from('base/os/linux/address-netlink.ts');
  const {probeAddress} = await from('drivers/ip/address/probe.ts');
  const {addresses} = AddressNetlink.prototype;
  let lists = 0;
  AddressNetlink.prototype.addresses = function () { lists += 1; return addresses.call(this); };
  const probe = (name) => probeAddress(ip(name, null), parseAddress(name));
  const after = async (line, name) => (sh(line), (await probe(name)).state);
  const many = Array.from({length: 2000}, (_, at) => '10.9.' + (1 + (at >> 8)) + '.' + (at & 255));
  const flood = (verb) => execSync('ip -batch -',
    {input: many.map((one) => 'addr ' + verb + ' ' + one + '/16 dev d0\\n').join('')});
  await probe('10.9.0.1');`;

describe.runIf(canUnshare).concurrent('the table of addresses', {timeout: 120_000}, () => {
  test('answers with each change that was made before the probe', async () => {
    const steps = [
      ['ip addr add 10.9.0.5/16 dev d0', '10.9.0.5', 'up'],
      ['ip addr add 10.9.0.5/24 dev d0; ip addr del 10.9.0.5/16 dev d0', '10.9.0.5', 'up'],
      ['ip addr add 10.9.0.5/24 dev lo; ip addr del 10.9.0.5/24 dev d0', '10.9.0.5', 'up'],
      ['ip addr del 10.9.0.5/24 dev lo', '10.9.0.5', 'down'],
      ['for p in 2 3; do ip addr add 10.7.0.1 peer 10.7.0.$p dev d0; done', '10.7.0.1', 'up'],
      ['ip addr del 10.7.0.1 peer 10.7.0.3 dev d0', '10.7.0.1', 'up'],
      ['ip link add m0 type veth peer name m1; ip addr add 10.6.0.1/24 dev m0', '10.6.0.1', 'up'],
      ['ip link del m0', '10.6.0.1', 'down'],
      ['true', 'fd09::1', 'up'],
      ['ip addr del fd09::1/64 dev d0', 'fd09::1', 'down'],
      ['ip addr add fd09::1/64 dev d0 nodad', 'fd09::1', 'up'],
      // The address stays, although the kernel tells of its removal.
      ['sysctl -qw net.ipv6.conf.d0.keep_addr_on_down=1; ip link set d0 down', 'fd09::1'],
    ];
    const seen = await inOwnNetwork<string[]>(`${beginning}
      const seen = [];
      for (const [line, name] of ${JSON.stringify(steps)}) seen.push(await after(line, name));
      return seen;`);
    expect(seen.slice(0, -1)).toEqual(steps.slice(0, -1).map(([, , state]) => state));
    expect(seen.at(-1)).not.toBe('down');
  });

  test('is listed again after more events than its socket holds, and not for a probe', async () => {
    const seen = await inOwnNetwork<{states: string[][]; lists: number}>(`${beginning}
      const states = [];
      lists = 0;
      for (const verb of ['add', 'del']) {
        flood(verb);
        const all = await Promise.all(many.map(probe));
        states.push([...new Set(all.map(({state}) => state))]);
      }
      return {states, lists};`);
    expect(seen.states).toEqual([['up'], ['down']]);
    // One for each flood. The new link may still send an event or two.
    expect(seen.lists).toBeLessThanOrEqual(4);
  });

  test('tells of lost events, and of those that follow, except its own', async () => {
    const heard = await inOwnNetwork(`${beginning}
      const table = await (await from('base/os/linux/address-table.ts')).addressTable();
      setInterval(() => undefined, 1000);
      const until = (fits) => new Promise((resolve) =>
        table.listen((hint) => fits(hint) && setImmediate(resolve, hint)));
      const lost = until((hint) => hint === null);
      flood('add');
      await lost;
      const next = until((hint) => /^10.9.0.[67]$/.test(hint?.words[2]));
      const own = {address: parseAddress('10.9.0.6'), prefix: 16, device: 'd0', label: null};
      table.add(table.find(parseAddress('10.9.0.1')).at.index, own);
      sh('ip addr add 10.9.0.7/16 dev d0');
      return (await next).words;`);
    expect(heard).toEqual(['ADDRESS', 'd0', '10.9.0.7']);
  });
});
