/** The shipped commands with a stand-in for the client. test/providers uses the real clients. */

import {spawnSync} from 'node:child_process';
import {mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {expect, onTestFinished, test} from 'vitest';

const shipped = new URL('../../../conf/providers/', import.meta.url).pathname;

/** `programs` maps names to shell scripts, which run in the directory of the test. */
function provider(words: string, programs: Readonly<Record<string, string>>) {
  const directory = mkdtempSync(join(tmpdir(), 'ha-provider-'));
  onTestFinished(() => rmSync(directory, {recursive: true}));
  const put = (name: string, text: string): void =>
    writeFileSync(join(directory, name), text, {mode: 0o755});
  for (const [name, script] of Object.entries(programs)) put(name, `#!/bin/sh\n${script}\n`);
  const [name = '', ...rest] = words.split(' ');
  const env = {PATH: `${directory}:/usr/bin:/bin`, HA_RUN: directory, HA_ADDRESS: '192.0.2.9'};
  const run = (action: string) => {
    put('calls', '');
    const options = {cwd: directory, env: {...env, HA_MACHINE: 'own'}, encoding: 'utf8'} as const;
    const {status, stdout} = spawnSync(shipped + name, [action, ...rest], options);
    const calls = readFileSync(join(directory, 'calls'), 'utf8').split('\n').length - 1;
    return {status, said: stdout.trim(), calls};
  };
  return {directory, put, run};
}

test("a regular check at Hetzner is one request, and a changed server's id is noticed", () => {
  const {directory, put, run} = provider('hetzner web-ip', {hcloud: 'echo >>calls; cat "$1"'});
  put('server', '1');
  put('floating-ip', '2');
  expect([run('ready').calls, run('ready').calls]).toEqual([2, 1]);
  expect(run('holder').said).toBe('server 2');
  put('server', '2');
  expect(run('holder')).toEqual({status: 0, said: 'own', calls: 2});
  expect(run('holder')).toEqual({status: 0, said: 'own', calls: 1});
  utimesSync(join(directory, 'hetzner-id-own'), 0, 0);
  expect(run('holder').calls).toBe(2);
  put('server', '3');
  run('claim');
  expect(run('holder').said).toBe('server 2');
});

test.each([
  ['claim', ['Updating:own', 'Updating:own', 'Succeeded:own'], {status: 0, calls: 3}],
  ['claim', ['Updating:own', 'Failed:own'], {status: 1, calls: 2}],
  ['claim', ['Succeeded:other'], {status: 1}],
  ['claim', ['Updating:own'], {status: 1, calls: 31}],
  ['holder', ['Updating:own', 'Succeeded:other'], {status: 0, said: 'other'}],
  ['holder', ['Failed:own'], {status: 0, said: ''}],
  ['ready', ['Updating:other'], {status: 0, calls: 1}],
])("Azure's %s with the answers %j gives %j", (action, answers, result) => {
  const az =
    '[ "$2" != --method ] || exit 0; echo >>calls; head -n $(wc -l <calls) answers | tail -1';
  const {put, run} = provider('azure g routes web', {az, sleep: ':'});
  put('answers', `${answers.join('\n')}\n`);
  expect(run(action)).toMatchObject(result);
});
