/** What /sys tells of a watchdog: folders as the kernel makes them, in a directory of our own. */

import {mkdirSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, expect, test} from 'vitest';
import {timeoutLimits, watchdogFacts} from '../../src/base/os/linux/watchdog-facts.ts';

let sys = '';
beforeEach(() => (sys = mkdtempSync(join(tmpdir(), 'watchdog-sys-'))));
afterEach(() => rmSync(sys, {recursive: true}));

function folder(path: string, files: Readonly<Record<string, string>>): void {
  mkdirSync(join(sys, path), {recursive: true});
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(join(sys, path, name), `${text}\n`);
  }
}

/** /dev/watchdog is 10:130; /dev/watchdog1 is here 247:1. */
const first = (10 << 8) | 130;
const second = (247 << 8) | 1;

test('of the core each has a folder, and /dev/watchdog is the first one', async () => {
  const limits = {min_timeout: '1', max_timeout: '613'};
  folder('class/watchdog/watchdog0', {identity: 'iTCO_wdt', nowayout: '0', ...limits});
  folder('dev/char/247:1', {identity: 'iamt_wdt', nowayout: '1', options: '0x8480'});
  const plain = {options: null, action: null};
  expect(await watchdogFacts(first, sys)).toEqual({
    ...plain,
    identity: 'iTCO_wdt',
    nowayout: false,
  });
  expect(await timeoutLimits(first, sys)).toEqual([1_000, 613_000]);
  expect(await watchdogFacts(second, sys)).toEqual({
    identity: 'iamt_wdt',
    nowayout: true,
    options: 0x8480,
    action: null,
  });
});

test('of IPMI there are the parameters of its module', async () => {
  folder('module/ipmi_watchdog/parameters', {nowayout: 'N', action: 'power_cycle'});
  expect(await watchdogFacts(first, sys)).toEqual({
    identity: 'IPMI',
    options: 0,
    nowayout: false,
    action: 'power_cycle',
  });
});

test('nothing is known where there is nothing', async () => {
  const nothing = {identity: null, options: null, nowayout: null, action: null};
  expect(await watchdogFacts(first, sys)).toEqual(nothing);
  expect(await timeoutLimits(second, sys)).toEqual([0, 0]);
});
