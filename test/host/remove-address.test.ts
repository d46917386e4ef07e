/** The guard's removal of addresses, on real interfaces in a network of their own. */

import {execFileSync, spawnSync} from 'node:child_process';
import {readFileSync} from 'node:fs';
import {fileURLToPath} from 'node:url';
import {describe, expect, test} from 'vitest';
import {devicesIn} from '../../src/base/host/remove-address.ts';
import {parseAddress} from '../../src/base/common/ip-address.ts';
import {noForwarding} from '../no-forwarding.ts';

const canUnshare = spawnSync('unshare', ['--net', 'true']).status === 0;
const module = fileURLToPath(new URL('../../src/base/host/remove-address.ts', import.meta.url));

interface Removed {
  readonly before: readonly boolean[];
  /** Directly after the removal, without a turn of the event loop. */
  readonly atOnce: readonly boolean[];
  readonly left: readonly string[];
}

function remove(addresses: readonly string[], {setup = '', isPrepared = true} = {}): Removed {
  const code = `
    import {hasAddress, prepareRemoval, removeAddress} from '${module}';
    if (${isPrepared}) await prepareRemoval();
    const all = ${JSON.stringify(addresses)}.map((address) => ({address}));
    const before = all.map(hasAddress);
    all.forEach(removeAddress);
    console.log(JSON.stringify({before, atOnce: all.map(hasAddress)}));`;
  const script = `set -e
    ${noForwarding}
    ip link add d0 type veth peer name d1; ip link set d0 up; ip link set d1 up
    echo 0 >/proc/sys/net/ipv4/conf/all/promote_secondaries
    echo 0 >/proc/sys/net/ipv4/conf/d0/promote_secondaries
    for last in 1 2; do ip addr add 10.9.0.$last/24 dev d0; done
    ip addr add 10.9.0.10/24 dev d0 label d0:1; ip addr add fd00::1/64 dev d0 nodad
    ${setup}
    "$0" --input-type=module --eval "$1"; ip -o addr show scope global`;
  const words = ['--net', '--mount', 'sh', '-c', script, process.execPath, code];
  const text = execFileSync('unshare', words, {encoding: 'utf8', timeout: 60_000});
  const left = [...text.matchAll(/inet6? ([\da-f.:]+)/g)].map(([, one]) => one!).toSorted();
  return {...(JSON.parse(text.split('\n')[0]!) as Removed), left};
}

describe.runIf(canUnshare).each([
  ['through netlink', true],
  ['by a program', false],
])('the removal of an address %s', (_, isPrepared) => {
  test('leaves the other addresses of its network', () => {
    const {before, left} = remove(['10.9.0.1', '10.9.0.77'], {isPrepared});
    expect(before).toEqual([true, false]);
    expect(left).toEqual(['10.9.0.10', '10.9.0.2', 'fd00::1']);
  });

  test('finds aliases, IPv6 in any spelling, and each interface, also without carrier', () => {
    const setup = `ip link set d1 down; ip addr add 10.9.0.10/32 dev d1
      ip addr add 10.7.0.1 peer 10.9.0.2 dev d1`;
    const {before, left} = remove(['10.9.0.10', 'FD00:0::1', '10.9.0.2'], {setup, isPrepared});
    expect(before).toEqual([true, true, true]);
    expect(left).toEqual(['10.7.0.1', '10.9.0.1']);
  });
});

describe.runIf(canUnshare)('a prepared removal', () => {
  test('has ended when the call returns, and needs no writable /proc/sys', () => {
    const setup = 'mount --bind /proc/sys /proc/sys; mount -o remount,bind,ro /proc/sys';
    const {atOnce, left} = remove(['10.9.0.1', 'fd00::1'], {setup});
    expect(atOnce).toEqual([false, false]);
    expect(left).toEqual(['10.9.0.10', '10.9.0.2']);
  });

  test('reads a list that comes in many parts', () => {
    const many = Array.from({length: 1_000}, (_, at) => `10.6.${at >> 7}.${(at & 127) + 1}`);
    const setup = `printf 'addr add %s/16 dev d0\\n' ${many.join(' ')} | ip -batch -`;
    const {before, left} = remove(many.slice(1), {setup});
    expect(before).not.toContain(false);
    expect(left).toEqual([many[0], '10.9.0.1', '10.9.0.10', '10.9.0.2', 'fd00::1']);
  });
});

test('the output of ifconfig tells which interface has an address', () => {
  const text = readFileSync(new URL('../drivers/ip/ifconfig.txt', import.meta.url), 'utf8');
  const devices = (address: string) => devicesIn(text, parseAddress(address)!);
  expect(devices('127.0.0.1')).toEqual(['lo0']);
  expect(devices('0::1')).toEqual(['lo0']);
  expect(devices('127.0.0.11')).toEqual([]);
});
