/** `ha web token`: who may look and order over HTTP. */

import {readFileSync, writeFileSync} from 'node:fs';
import {expect, test} from 'vitest';
import {holdersIn, sumOf} from '../../src/operator/web/io/token-list.ts';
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
  expect(await holdersIn(file)).toMatchObject({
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

test('a file with an error, or that others can read, is refused', async () => {
  const {ha, file} = await place();
  writeFileSync(file, 'x y\n', {mode: 0o600});
  const {exit, stderr} = await ha(['web', 'token', 'list']);
  expect([exit, stderr]).toEqual([78, 'ha: web-tokens:1: expected NAME ROLE SHA256\n']);
  const {ha: other, file: open} = await place();
  writeFileSync(open, '', {mode: 0o644});
  expect((await other(['web', 'token', 'list'])).stderr).toContain('chmod 600');
});
