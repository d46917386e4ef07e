import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync} from 'node:fs';
import {statSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {readBootId} from '../../src/base/host/boot-id.ts';
import {dateFreeze} from '../../src/daemon/requests/date-freeze.ts';
import {claimDirectory} from '../../src/daemon/start/prepare.ts';
import {findingLine} from '../../src/daemon/log/findings-text.ts';
import {failure} from '../../src/daemon/process/start-failure.ts';
import {lockState, pidFilePath, removePid, writePid} from '../../src/daemon/start/instance-lock.ts';
import {watchdogMs} from '../../src/daemon/start/service-manager.ts';
import type {Command} from '../../src/state/commands.ts';
import {parseBootTime} from '../../src/base/os/freebsd/machine.ts';

let directory = '';
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'ha-parts-'));
});
afterEach(() => {
  rmSync(directory, {recursive: true, force: true});
});

describe('the boot', () => {
  test.runIf(process.platform === 'linux')('has an id of the kernel on Linux', async () => {
    const first = await readBootId({state: '/nowhere'});
    expect(first).toEqual(await readBootId({state: '/nowhere'}));
    expect(first.ok && first.value).toMatch(/^[0-9a-f-]{36}$/);
  });

  test('is known by its second on FreeBSD', () => {
    const text = '{ sec = 1795176000, usec = 5021 } Fri Nov 20 12:00:00 2026\n';
    expect(parseBootTime(text)).toEqual({ok: true, value: 'boottime-1795176000'});
    expect(parseBootTime('')).toMatchObject({ok: false, error: {code: 'HA_BOOT_ID'}});
  });
});

describe.runIf(process.platform === 'linux')('the lock of a state directory', () => {
  test('is one process at a time, by whatever path, and free again after its release', async () => {
    const pidFile = pidFilePath(directory);
    const first = await lockState(directory, pidFile);
    if (!first.ok) throw new Error('it is ours');
    await writePid(pidFile, 'boot');
    const second = await lockState(join(directory, '..', directory.split('/').at(-1)!), pidFile);
    expect(second).toMatchObject({
      ok: false,
      error: {
        code: 'HA_ALREADY_RUNNING',
        message: expect.stringContaining(`(pid ${process.pid})`) as string,
      },
    });
    first.value.release();
    const third = await lockState(directory, pidFile);
    if (!third.ok) throw new Error('it is free again');
    third.value.release(); // The next directory may have the number of this one.
  });

  test.runIf(process.getuid?.() === 0)('can not be kept from us by another user', async () => {
    const {dev, ino} = statSync(directory, {bigint: true});
    const lines = [
      'process.setgid(65534)',
      'process.setuid(65534)',
      `require('net').createServer().listen('\\0understudy-state-${dev}-${ino}')`,
      "  .on('listening', () => console.log('taken'))",
    ];
    const thief = spawn(process.execPath, ['-e', lines.join('\n')]);
    try {
      await once(thief.stdout, 'data');
      expect((await lockState(directory, pidFilePath(directory))).ok).toBe(true);
    } finally {
      thief.kill();
    }
  });

  test('removes no pid file but its own', async () => {
    const pidFile = pidFilePath(directory);
    writeFileSync(pidFile, '1\nboot\n');
    await removePid(pidFile);
    expect(readFileSync(pidFile, 'utf8')).toBe('1\nboot\n');
  });
});

describe('a directory that others may enter', () => {
  const modeOf = (): number => statSync(directory).mode & 0o777;

  test.each([[[]], [['lost+found']], [['journal', 'notes']]])(
    'is made private where %j lies in it',
    async (names) => {
      for (const name of names) mkdirSync(join(directory, name));
      chmodSync(directory, 0o755);
      expect(await claimDirectory(directory)).toMatchObject({ok: true});
      expect(modeOf()).toBe(0o700);
    },
  );

  test('is left alone where it has what is not ours, as /run has', async () => {
    mkdirSync(join(directory, 'dbus'));
    chmodSync(directory, 0o755);
    const message = expect.stringContaining('contains dbus, which does not belong') as string;
    expect(await claimDirectory(directory)).toMatchObject({
      ok: false,
      error: {code: 'HA_DIRECTORY', message, hint: `Use ${directory}/ha instead.`},
    });
    expect(modeOf()).toBe(0o755);
  });
});

test('a freeze is dated on the clocks of the daemon, whatever its sender said', () => {
  const freeze = {by: 'liar', why: 'x', since: 'long ago', untilMs: 60_000, until: 'never'};
  const clocks = {nowMs: 500, wallMs: Date.UTC(2026, 10, 20)};
  const command: Command = {verb: 'drain', freeze};
  expect(dateFreeze(command, 'root', clocks)).toEqual({
    verb: 'drain',
    freeze: {
      by: 'root',
      why: 'x',
      since: '2026-11-20T00:00:00.000Z',
      untilMs: 60_500,
      until: '2026-11-20T00:01:00.000Z',
    },
  });
  const endless: Command = {verb: 'drain', freeze: {...freeze, untilMs: null}};
  expect(dateFreeze(endless, 'root', clocks)).toMatchObject({freeze: {untilMs: null, until: null}});
  expect(dateFreeze({verb: 'undrain'}, 'root', clocks)).toEqual({verb: 'undrain'});
});

test.each([
  [{WATCHDOG_USEC: '30000000'}, 30_000],
  [{WATCHDOG_USEC: '30000000', WATCHDOG_PID: String(process.pid)}, 30_000],
  [{WATCHDOG_USEC: '30000000', WATCHDOG_PID: '1'}, 0],
  [{WATCHDOG_USEC: 'x'}, 0],
  [{}, 0],
])('the environment %j means a watchdog of %d ms', (env, expected) => {
  expect(watchdogMs(env)).toBe(expected);
});

test('a failure to start has its code behind what went wrong', () => {
  const error = {code: 'HA_SOCKET', message: 'expected a, found b'} as const;
  expect(failure(1, error)).toEqual({exit: 1, lines: ['expected a, found b (HA_SOCKET)']});
  expect(failure(1, {...error, hint: 'Write a.'}).lines[1]).toBe('Write a.');
});

test('a finding says where, what and what to write', () => {
  const finding = {
    file: 'cluster.conf',
    line: 14,
    severity: 'error',
    code: 'HA_CONF_X',
    message: 'expected a, found b',
    hint: 'Write a.',
  } as const;
  expect(findingLine(finding)).toBe(
    'cluster.conf:14: error: expected a, found b. Write a. (HA_CONF_X)',
  );
  expect(findingLine({...finding, line: 0, hint: ''})).toBe(
    'cluster.conf: error: expected a, found b (HA_CONF_X)',
  );
});
