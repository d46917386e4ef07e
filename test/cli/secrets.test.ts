/** A secret is marked in every place of the files that takes one, and looked for in all answers. */

import {mkdirSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect, test} from 'vitest';
import {taskLabel} from '../../src/drivers/task/driver.ts';
import type {AnyTask} from '../../src/drivers/task/type.ts';
import {twoLinks} from '../config/support.ts';
import {healthy} from '../status/views.ts';
import {Place, serve} from './cli.ts';

const marked = 'm4rk3d';
const cluster = `${twoLinks}
[fence#node1]
agent = fence_ipmilan
username = ha
password = ${marked}1
[fence#node2]
command = /usr/local/bin/off --token=${marked}2 node2
status = /usr/local/bin/power --api-key "${marked}3" node2
[array#a1]
method = proxy
manager = proxy.example
uuid = ${marked}4
[arbitrator#1]
type = etcd
endpoints = https://ha:${marked}5@192.0.2.1:2379
`;
const service = `[DEFAULT]
nodes = node1 node2
[app#1]
type = simple
start = /bin/sleep 1000
environment = PGUSER=ha PGPASSWORD=${marked}6
pre_start = /usr/bin/curl --header=x --access-token=${marked}7
secrets_environment = PLAIN=web/plain web/O*
[task#1]
command = /usr/bin/curl -fsS -u admin:${marked}a http://127.0.0.1:9/
[container#1]
type = podman
image = web
secrets_environment = PLAIN=web/plain
`;

test("a task's label, which every local user can read, has no password", () => {
  const command = ['curl', '-u', `admin:${marked}`, `postgresql://app:${marked}@db/app`];
  expect(taskLabel({type: 'task', command} as unknown as AnyTask)).not.toContain(marked);
});

describe('a secret in the files', () => {
  test.each([
    ['config print', 'config', 'print'],
    ['config print --json', 'config', 'print', '--json'],
    ['check --all', 'check', '--all'],
    ['timeline', 'timeline'],
    ['report', 'report'],
  ])('is not shown by ha %s', async (_title, ...line) => {
    const place = new Place();
    const conf = join(place.directory, 'conf');
    mkdirSync(join(conf, 'secrets/web'), {recursive: true});
    writeFileSync(join(conf, 'secrets/web/plain'), `${marked}8`, {mode: 0o600});
    writeFileSync(join(conf, 'secrets/web/OPEN'), `${marked}9`, {mode: 0o644});
    writeFileSync(join(conf, 'cluster.conf'), cluster, {mode: 0o600});
    writeFileSync(join(conf, 'web.conf'), service, {mode: 0o600});
    writeFileSync(join(conf, 'secret.key'), `1 ${'5a'.repeat(32)}\n`, {mode: 0o600});
    await serve(place, healthy());
    const {stdout, stderr} = await place.ha(line);
    expect(`${stdout}${stderr}`.length).toBeGreaterThan(100);
    const shown = `${stdout}${stderr}`.split('\n').filter((text) => text.includes(marked));
    expect(shown).toEqual([]);
  });
});
