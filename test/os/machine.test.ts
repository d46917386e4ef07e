/** The boot, the lock and the interfaces of FreeBSD and illumos. No such kernel takes part. */

import {mkdtempSync, readdirSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, expect, test} from 'vitest';
import {carrierIn} from '../../src/base/host/interface-state.ts';
import {idAt} from '../../src/base/os/illumos/machine.ts';
import {systemOf} from './systems.ts';
import {arm} from '../../src/base/os/freebsd/watchdog.ts';
import {gradeWatchdog} from '../../src/arbitration/watchdog.ts';

const [freebsd, illumos] = [systemOf('freebsd'), systemOf('sunos')];
let state = '';
beforeEach(() => void (state = mkdtempSync(join(tmpdir(), 'ha-os-'))));
afterEach(() => rmSync(state, {recursive: true}));

/** The answers follow sbin/sysctl/sysctl.c and sys/kern/kern_mib.c. */
async function boot(digit: string | null, second: number): Promise<string> {
  const id = digit === null ? null : `Format: Length:16 Dump:0x${digit.repeat(32)}\n`;
  const ask = async (argv: readonly string[]) =>
    argv.includes('kern.boot_id') ? id : `{ sec = ${second}, usec = 0 }\n`;
  const found = await freebsd.machine.bootId(ask, {state, isOwner: true});
  return found.ok ? found.value : found.error.code;
}

test('a boot of FreeBSD keeps the name of release 0.2 when the clock is stepped', async () => {
  expect(await boot(null, 100)).toBe('boottime-100');
  expect(await boot('a', 100)).toBe('boottime-100');
  expect(await boot('a', 160)).toBe('boottime-100');
  expect(await boot(null, 160)).toBe('HA_BOOT_ID');
  expect(new Set(['boottime-100', await boot('b', 100), await boot('c', 100)]).size).toBe(3);
});

test('a boot of illumos has one id', async () => {
  const [first, second] = await Promise.all([idAt(`${state}/id`), idAt(`${state}/id`)]);
  expect([first.ok, second]).toEqual([true, first]);
});

test('the lock has one holder, and that of a dead daemon is removed', async () => {
  writeFileSync(`${state}/lock.00000000`, '');
  const first = await freebsd.machine.lock(state);
  expect(readdirSync(state)).toHaveLength(1);
  expect(await freebsd.machine.lock(state)).toBeNull();
  first!.release();
  const next = await freebsd.machine.lock(state);
  expect(next).not.toBeNull();
  next!.release();
});

test('FreeBSD has no carrier by its status line, although the interface is RUNNING', () => {
  const list = freebsd.network.parseList(
    'em0: flags=8843<UP,RUNNING> mtu 1500\n\tstatus: no carrier\n',
  )!;
  expect(carrierIn(list, 'em0')).toContain('carrier');
  expect(carrierIn(list, 'er0')).toContain('no interface');
});

test('the addresses of illumos belong to the interface below them', () => {
  const list = illumos.network.parseList(
    [
      'net0: flags=1000843<UP,RUNNING,IPv4> mtu 1500 index 2',
      '\tinet 192.0.2.1 netmask ffffff00 broadcast 192.0.2.255',
      'net0:1: flags=1000843<UP,RUNNING,IPv4> mtu 1500 index 2',
      '\tinet 192.0.2.9 netmask ffff0000 broadcast 192.0.255.255',
      'net1: flags=2000801<UP,IPv6> mtu 1500 index 3',
      '\tinet6 fe80::1/10',
    ].join('\n'),
  )!;
  expect(list.map(({addresses}) => addresses.map(({prefix}) => prefix))).toEqual([[24, 16], [10]]);
  expect(carrierIn(list, 'net0:1')).toBeNull();
  expect(carrierIn(list, 'net1')).toContain('carrier');
});

/** `power` is what the kernel shows after the first feed. */
function fidoOf(drivers: string, power: string | null) {
  const sent: number[] = [];
  const fido = {
    call: async (_: number, value: number) => sent.push(value) > 0,
    close: async () => {},
  };
  const ask = async (argv: readonly string[]) =>
    argv.includes('hw.watchdog.wd_last_u') ? power : drivers;
  return {sent, fido, ask};
}

test('a kernel that doubles the timeout of the watchdog is asked for half of it', async () => {
  const {sent, fido, ask} = fidoOf('', '33\n');
  const device = await arm(fido, 5_000, ask);
  await device.feed();
  await device.shorten();
  expect(sent.slice(1).map((value) => value & 0xff)).toEqual([32, 31, 31, 29]);
  expect(device.timeoutMs).toBe(5_154);
});

test.each([null, '0', '34'])('a watchdog whose timeout reads as %j is disarmed', async (power) => {
  const {sent, fido, ask} = fidoOf('', power);
  await expect(arm(fido, 5_000, ask)).rejects.toThrow('wd_last_u');
  expect(sent.at(-1)).toBe(0);
});

test.each([
  ['dev.amdsbwd.0.%driver: amdsbwd', 5_154, 'P3'],
  ['dev.ichwd.0.%driver: ichwd', 8_590, 'P3'],
  ['dev.ipmi.0.%driver: ipmi\nhw.ipmi.on: 1\nhw.ipmi.wd_timer_actions: 0', 5_154, 'P2'],
])('the watchdog of FreeBSD with %j resets within %i ms', async (drivers, timeoutMs, proof) => {
  const {sent, fido, ask} = fidoOf(drivers, '32');
  await expect(arm(fido, 5_000, async () => 'init\nwatchdogd\n')).rejects.toThrow('watchdogd');
  const device = await arm(fido, 5_000, ask);
  await device.release();
  expect(sent).toEqual([0, 0x8000000 + 32, 0]);
  expect(device.timeoutMs).toBe(timeoutMs);
  expect(gradeWatchdog({...device, isVirtual: false, assume: 'nothing'}).proof).toBe(proof);
});
