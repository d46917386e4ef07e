/** The driver on real servers. test/replicas/postgresql-driver.test.ts has the rarer faults. */

import {existsSync} from 'node:fs';
import {readFile} from 'node:fs/promises';
import {expect, test} from 'vitest';
import {canRun, eventually, password, World, type Node} from './nodes.ts';

const real = test.skipIf(!canRun);

real('a database is copied, moved, taken over and rewound', {timeout: 400_000}, async () => {
  const world = await World.of(2);
  const [one, two] = world.nodes as [Node, Node];
  expect(await two.act('start', 'instance')).toMatchObject({
    code: 'awaits-primary',
    untouched: true,
  });
  expect((await two.probe('instance')).detail).toContain(two.data);
  await world.begin();
  await one.sql('insert into t values (1)');

  await one.must('stop', 'primary');
  expect(await one.probe('instance')).toMatchObject({state: 'down'});
  await world.promote(two);
  await one.must('start', 'instance');
  await world.settle([one]);
  await two.sql('insert into t values (2)');
  expect(world.lines.filter((line) => line.includes('/pg_rewind'))).toEqual([]);

  await one.must('stop', 'instance');
  await two.sql('set synchronous_commit = local', 'insert into t values (99)');
  await two.crash();
  world.out = [two];
  await one.must('start', 'instance');
  await world.promote(one);
  await one.sql('insert into t values (3)');

  world.out = [];
  await two.must('start', 'instance');
  await world.settle([two]);
  await one.sql('set synchronous_commit = remote_apply', 'insert into t values (4)');
  expect(await two.sql('select array_agg(n order by n) from t')).toBe('{1,2,3,4}');
  expect(world.lines.filter((line) => line.includes('/pg_rewind'))).toHaveLength(1);
  expect(existsSync(`${two.data}.old`)).toBe(false);
  const logs = [...world.lines, await readFile(`${one.data}.log`, 'utf8')];
  expect(logs.filter((text) => text.includes(password) || text.includes('$4096:'))).toEqual([]);
});

/** The standby gets nothing more, but its connection stays, as if its node had lost its power. */
async function freeze(standby: Node): Promise<() => void> {
  const receiver = Number(await standby.sql('select pid from pg_stat_wal_receiver'));
  expect(receiver).toBeGreaterThan(1);
  process.kill(receiver, 'SIGSTOP');
  return () => void process.kill(receiver, 'SIGKILL');
}

real('no commit waits for one standby of two, or for a far one', {timeout: 400_000}, async () => {
  const world = await World.of(4);
  const [one, two, three, far] = world.nodes as [Node, Node, Node, Node];
  world.far = [far];
  await world.begin();

  await world.settle([two, three, far]);
  await one.probe('primary');
  expect(await one.sql('show synchronous_standby_names')).toBe('ANY 1 ("node2", "node3")');
  const ends = [await freeze(two), await freeze(far)];
  await one.sql('insert into t values (1)');
  await one.crash();
  for (const end of ends) end();

  world.out = [one, three];
  await eventually(async () => expect(await two.sql('select count(*) from t')).toBe('0'));
  expect(await two.act('start', 'primary')).toMatchObject({code: 'outdated', untouched: true});
  world.out = [one];
  await eventually(async () => expect(await two.ready()).toMatchObject({word: 'ready'}));
  await world.promote(two);
  await world.settle([three, far]);
  expect(await two.sql('select n from t')).toBe('1');
  expect(await two.sql('show synchronous_standby_names')).toBe('1 ("node3")');

  await two.sql('insert into t values (2)');
  await two.must('stop', 'primary');
  await world.promote(far);
  expect(await far.sql('select count(*) from t')).toBe('2');
});
