/** `ha web token`: who may look and order over HTTP. */

import {readFileSync, writeFileSync} from 'node:fs';
import {expect, test} from 'vitest';
import {sumOf} from '../../src/operator/web/io/token-list.ts';
import {readTokens} from '../../src/operator/web/tokens.ts';
import {naming} from '../naming.ts';
import {Place} from './cli.ts';

async function place(): Promise<{ha: Place['ha']; file: string}> {
  const made = new Place();
  await made.ha(['init', '--nodes', 'node1,node2']);
  return {ha: (words) => made.ha(words), file: `${made.env['HA_CONF']}/web-tokens`};
}

test('a token is printed once, and the file has only its checksum', async () => {
  const {ha, file} = await place();
  const {exit, stdout, stderr} = await ha(['web', 'token', 'add', 'alice', '--role', 'operate']);
  expect(exit).toBe(0);
  expect(stderr).toMatchSnapshot();
  const token = stdout.trim();
  expect(readFileSync(file, 'utf8')).not.toContain(token);
  expect(readTokens(readFileSync(file, 'utf8'))).toMatchObject({
    value: [{name: 'alice', role: 'operate', sum: sumOf(token)}],
  });
});

test('tokens are listed, and end when they are removed', async () => {
  const {ha} = await place();
  await ha(['web', 'token', 'add', 'alice']);
  await ha(['web', 'token', 'add', 'bob', '--role', 'admin']);
  expect((await ha(['web', 'token', 'list'])).stdout).toBe('alice look\nbob admin\n');
  expect((await ha(['web', 'token', 'add', 'bob'])).stderr).toContain('ha web token remove bob');
  expect((await ha(['web', 'token', 'remove', 'alice'])).exit).toBe(0);
  expect((await ha(['web', 'token', 'list'])).stdout).toBe('bob admin\n');
  expect((await ha(['web', 'token', 'remove', 'alice'])).exit).toBe(5);
  expect((await ha(['web', 'token', 'add', 'eve', '--role', 'root'])).exit).toBe(2);
});

test('a token is listed with its expiry, and release 0.5 does not see such a token', async () => {
  const {ha, file} = await place();
  await ha(['web', 'token', 'add', 'alice']);
  expect((await ha(['web', 'token', 'add', 'ci', '--for', '2d'])).exit).toBe(0);
  const expires = '2026-11-22T22:15:30Z';
  expect((await ha(['web', 'token', 'list'])).stdout).toBe(
    `alice look\nci look expires ${expires}\n`,
  );
  expect(JSON.parse((await ha(['web', 'token', 'list', '--json'])).stdout)).toEqual([
    {name: 'alice', role: 'look', expires: null, expired: false},
    {name: 'ci', role: 'look', expires, expired: false},
  ]);
  const withoutComments = readFileSync(file, 'utf8').replaceAll(/#.*/g, '').trim();
  expect(withoutComments).toMatch(/^alice look [0-9a-f]{64}$/);
  for (const wrong of ['0', 'soon', '9999d']) {
    expect((await ha(['web', 'token', 'add', 'eve', '--for', wrong])).exit).toBe(2);
  }
});

test('an expired token is listed as such, and a new one replaces it', async () => {
  const {ha, file} = await place();
  const expires = '2026-01-01T00:00:00Z';
  writeFileSync(file, `#expiring ci look ${sumOf('old')} # expires=${expires}\n`, {mode: 0o600});
  expect((await ha(['web', 'token', 'list'])).stdout).toBe(`ci look expired ${expires}\n`);
  expect((await ha(['web', 'token', 'add', 'ci'])).exit).toBe(0);
  expect((await ha(['web', 'token', 'list'])).stdout).toBe('ci look\n');
});

test('a revocation outlasts an old copy of the file, but does not cover a new token', async () => {
  const {ha, file} = await place();
  await ha(['web', 'token', 'add', 'alice']);
  const copy = readFileSync(file);
  const {stdout} = await ha(['web', 'token', 'remove', 'alice', '--json']);
  expect(JSON.parse(stdout)).toMatchObject({complete: false, revokedOn: ['node1']});
  writeFileSync(file, copy);
  expect((await ha(['web', 'token', 'list'])).stdout).toBe('');
  await ha(['web', 'token', 'add', 'alice']);
  expect((await ha(['web', 'token', 'list'])).stdout).toBe('alice look\n');
  const {stderr} = await ha(['web', 'token', 'remove', 'alice']);
  expect(stderr).toEqual(naming('node1', 'ha web token remove alice'));
});

test('a file with an error, or that others can read, is refused', async () => {
  const {ha, file} = await place();
  writeFileSync(file, 'x y\n', {mode: 0o600});
  const {exit, stderr} = await ha(['web', 'token', 'list']);
  expect([exit, stderr]).toEqual([78, 'ha: web-tokens:1: expected NAME ROLE SHA256\n']);
  const {ha: other, file: open} = await place();
  writeFileSync(open, '', {mode: 0o644});
  expect((await other(['web', 'token', 'list'])).stderr).toContain('chmod 600');
});
