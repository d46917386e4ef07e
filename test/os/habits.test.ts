import {execFileSync} from 'node:child_process';
import {mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {expect, onTestFinished, test} from 'vitest';
import {habitsOf} from '../../src/base/os/habits.ts';

test('each system has its own command for a service', () => {
  expect(habitsOf('linux').enable).toBe('systemctl enable --now ha');
  expect(habitsOf('freebsd').enable).toBe('sysrc ha_enable=YES && service ha start');
});

test.each(['freebsd', 'sunos'])('no command for %s names systemd', (platform) => {
  const ofSystemd = (name: string): unknown[] =>
    Object.values(habitsOf(name)).filter((one) => /^(?:system|journal)ctl /.test(String(one)));
  expect(ofSystemd('linux')).toHaveLength(4);
  expect(ofSystemd(platform)).toEqual([]);
});

test.each(['linux', 'freebsd', 'sunos'])('the remedy of %s removes Windows line ends', (name) => {
  const folder = mkdtempSync(join(tmpdir(), 'ha-habits-'));
  onTestFinished(() => rmSync(folder, {recursive: true}));
  const path = join(folder, 'script');
  writeFileSync(path, '#!/bin/sh\r\ntrue\r\n', {mode: 0o700});
  execFileSync('sh', ['-c', habitsOf(name).unixLines(path)]);
  expect(readFileSync(path, 'utf8')).toBe('#!/bin/sh\ntrue\n');
  expect([statSync(path).mode & 0o777, readdirSync(folder)]).toEqual([0o700, ['script']]);
});
