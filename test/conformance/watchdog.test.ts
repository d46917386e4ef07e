/**
 * The kernel's watchdogs: the interface that we rely on, and what our code makes of drivers that
 * do otherwise. The same rows are asked of a real kernel in test/vm/watchdog.test.ts.
 */

import {describe, expect, test} from 'vitest';
import {gradeWatchdog} from '../../src/arbitration/watchdog.ts';
import {openDriver} from '../../src/base/os/linux/watchdog-device.ts';
import {EmulatedWatchdog, type DriverOptions} from '../emulators/watchdog.ts';
import {watchdogRows} from './watchdog-rows.ts';
import {naming} from '../naming.ts';

describe('a watchdog of the kernel', () => {
  test.each(watchdogRows)('$says', async ({holds}) => {
    const kernel = new EmulatedWatchdog();
    await holds(kernel);
    expect(await kernel.state()).toBe('inactive');
  });
});

const armed = {isVirtual: false, assume: 'nothing'} as const;
const magic = 0x8180;

describe('a daemon that is killed, or ends well', () => {
  /** Sources: Linux 6.1, drivers/watchdog/NAME.c; the options are those of the driver. */
  test.each<[string, Partial<DriverOptions>, string, string]>([
    ['iTCO_wdt', {options: magic}, 'active, inactive', 'P3'],
    ['TQMx86 Watchdog', {options: 0x8080}, 'inactive, inactive', 'P2'],
    ['TQMx86 Watchdog', {options: 0x8080, nowayout: true}, 'active, active', 'P3'],
    ['iamt_wdt', {options: 0x8480}, 'inactive, inactive', 'P2'],
    ['mlx-wdt-aux', {options: magic | 0x0400}, 'active, inactive', 'P2'],
    ['hpwdt', {options: magic, nowayout: true}, 'active, active', 'P3'],
  ])('leaves %s %o %s: %s', async (identity, change, left, worth) => {
    const kernel = new EmulatedWatchdog({identity, ...change});
    const device = await openDriver(kernel, 5_000);
    expect(gradeWatchdog({...device, ...armed}).proof).toBe(worth);
    device.abandon();
    const killed = await kernel.state();
    await (await openDriver(kernel, 5_000)).release();
    expect(`${killed}, ${await kernel.state()}`).toBe(left);
  });
});

describe('a driver that answers nonsense', () => {
  test('knows no time-out: it is disarmed, and not used', async () => {
    const kernel = new EmulatedWatchdog({options: 0x8100, timeout: 0});
    await expect(openDriver(kernel, 5_000)).rejects.toMatchObject({
      message: naming('timeout', 'read back'),
    });
    expect(await kernel.state()).toBe('inactive');
  });

  test('keeps its own time-out: that one is in force', async () => {
    const kernel = new EmulatedWatchdog({timeout: 30, timeoutMax: 20});
    expect((await openDriver(kernel, 25_000)).timeoutMs).toBe(30_000);
  });

  test('tells nothing of itself: it proves nothing, and can be disarmed', async () => {
    const kernel = new EmulatedWatchdog();
    const call: typeof kernel.call = (fd, request, data) =>
      request === 0x80285700 ? Promise.resolve(false) : kernel.call(fd, request, data);
    const facts = {identity: 'new_wdt', options: null, nowayout: null, action: null};
    const mute = {open: () => kernel.open(), call, timeout: () => kernel.timeout()};
    const device = await openDriver({...mute, facts: () => Promise.resolve(facts)}, 5_000);
    expect(gradeWatchdog({...device, ...armed})).toMatchSnapshot({proof: 'P2'});
    await device.release();
    expect(await kernel.state()).toBe('inactive');
  });

  test('is open elsewhere: that is said', async () => {
    const kernel = new EmulatedWatchdog();
    await kernel.open();
    await expect(openDriver(kernel, 5_000)).rejects.toMatchObject({
      message: naming('EBUSY', 'systemd', 'RuntimeWatchdogSec'),
    });
  });

  test('vanishes: a feed and a release fail, and it is closed all the same', async () => {
    const kernel = new EmulatedWatchdog();
    const device = await openDriver(kernel, 5_000);
    kernel.vanish();
    await expect(device.feed()).rejects.toThrow('ENODEV');
    await expect(device.release()).rejects.toThrow('ENODEV');
    await expect(kernel.open()).resolves.toBeDefined();
  });
});
