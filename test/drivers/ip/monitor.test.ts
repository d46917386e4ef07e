/** The search before a start, on a real network with the old node and a stranger. */

import {describe, expect, test} from 'vitest';
import {naming} from '../../naming.ts';
import {canUnshare, inOwnNetwork} from './own-network.ts';

/** A stall of the machine lets a search lapse, so each answer is asked for until it comes. */
const beginning = (name: string, prefix: number): string => `
  const {AddressMonitor} = await from('drivers/ip/address/monitor.ts');
  const {begun} = await from('drivers/kit/context.ts');
  const resource = ip('${name}', ${prefix});
  const hardwareOf = async () => ['02:00:00:00:00:02'];
  const change = (host, verb) => sh('ip -n ' + host + ' addr ' + verb +
    ' ${name}/${prefix} dev e0' + (verb === 'add' && ${prefix} > 32 ? ' nodad' : ''));
  const until = async (look) => {
    for (;;) {
      const found = await look();
      if (found) return found;
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  };
  const monitor = new AddressMonitor({addressOf: async ({address}) => address, hardwareOf});
  const isFree = (more) => monitor.isFree(resource, resource.address,
    {...begun(on(resource, more)[1]), waits: true});
  const stranger = () => monitor.stranger(resource, begun(on(resource)[1]));
  const move = {forMs: 100000, holder: 'node2'};`;

describe.runIf(canUnshare).concurrent('the early search', {timeout: 120_000}, () => {
  test.for([
    ['10.9.0.5', 16],
    ['fd09::5', 64],
  ] as const)('for %s tells the old node from a stranger', async ([name, prefix]) => {
    const seen = await inOwnNetwork(`${beginning(name, prefix)}
      const unexpected = await isFree({proof: 'P4'});
      change('owner', 'add');
      monitor.expect(resource, move);
      await until(() => isFree({proof: 'P4'}));
      const silent = await isFree({proof: 'P4', gone: ['node2']});
      await until(() => isFree({proof: 'P4', gone: ['node2'], left: ['node2']}));
      const before = await stranger();
      change('stranger', 'add');
      const driver = createIpDriver({node: 'node1', hardwareOn: hardwareOf});
      driver.expect(resource, move);
      const refusal = await until(async () => {
        const found = await driver.ready(...on(resource, {isElsewhere: true, isForMove: true}));
        return found.word === 'not-ready' && found.detail;
      });
      await until(stranger);
      return {unexpected, silent, before, refusal, after: await isFree({proof: 'P4'})};`);
    expect(seen).toEqual({
      unexpected: false,
      silent: false,
      before: null,
      refusal: naming(name, '02:00:00:00:00:03', 'd0'),
      after: false,
    });
  });

  test.for([
    ['10.9.0.5', 16],
    ['fd09::5', 64],
    ['fd77::5', 128],
  ] as const)('for %s goes on until a host that has answered is gone', async ([name, prefix]) => {
    const seen = await inOwnNetwork(`${beginning(name, prefix)}
      monitor.expect(resource, {forMs: 100000});
      await until(isFree);
      return until(async () => {
        change('owner', 'add');
        await until(async () => !(await isFree()));
        const again = await isFree();
        change('owner', 'del');
        return (await isFree()) && {again};
      });`);
    expect(seen).toEqual({again: false});
  });

  test('takes a start beyond its limit on, which then needs no program', async () => {
    const seen = await inOwnNetwork(`${beginning('10.9.0.5', 16)}
      sh('printf "#!/bin/sh\\\\ntouch /run/pinged; exit 1" >/run/ping; chmod +x /run/ping');
      sh('mount --bind /run/ping $(realpath $(command -v ping))');
      const driver = createIpDriver({node: 'node1'});
      const expectAll = () => {
        for (let last = 1; last <= 200; last += 1) {
          driver.expect(ip('10.9.1.' + last, 16), {forMs: 100000});
        }
        driver.expect(resource, {forMs: 100000});
      };
      const start = async () => (expectAll(), (await driver.start(...on(resource))).kind);
      change('stranger', 'add');
      const hasPinged = () => sh('rm /run/pinged 2>/dev/null && echo yes || true') !== '';
      const kinds = new Set();
      await until(async () => (kinds.add(await start()), hasPinged()));
      change('stranger', 'del');
      await until(async () => {
        const isDone = (await start()) === 'done';
        await driver.stop(...on(resource));
        return !hasPinged() && isDone;
      });
      return [...kinds];`);
    expect(seen).toEqual(['failed']);
  });

  test('spares a start its own search, and proves nothing without carrier', async () => {
    const seen = await inOwnNetwork(`${beginning('fd09::5', 64)}
      const driver = createIpDriver({node: 'node1'});
      sh('sysctl -qw net.ipv6.conf.d0.accept_dad=0');
      const added = await until(async () => {
        driver.expect(resource, {forMs: 100000});
        await new Promise(setImmediate);
        await driver.start(...on(resource));
        const shown = sh('ip -o addr show to fd09::5');
        await driver.stop(...on(resource));
        return shown.includes('nodad') && shown;
      });
      monitor.expect(resource, {forMs: 100000});
      await until(isFree);
      sh('ip -n cable link set d1 down');
      await until(async () => !(await isFree()));
      return [added, await isFree()];`);
    expect(seen).toEqual([naming('fd09::5/64', 'deprecated'), false]);
  });
});
