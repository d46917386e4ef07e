/** `fetch_command`, when it gives no copy. backup.test.ts has the one that does. */

import {existsSync} from 'node:fs';
import {rename, rm} from 'node:fs/promises';
import {expect, test} from 'vitest';
import {canRun, World, type Node} from '../../drivers/postgresql/nodes.ts';

test.skipIf(!canRun)('a backup that fails, or is of another database, is not used', async () => {
  const world = await World.of(2);
  const two = world.nodes[1] as Node;
  await two.initdb();
  const stranger = `${two.data}.stranger`;
  await rename(two.data, stranger);
  two.keys = `fetch_command = /bin/cp -a ${stranger}/. %p`;
  await world.begin();
  expect(await two.sql('select count(*) from t')).toBe('0');

  await two.crash();
  await rm(two.data, {recursive: true});
  await rm(stranger, {recursive: true});
  await two.must('start', 'instance');
  await world.settle([two]);
  expect(world.lines.filter((line) => line.includes('fetch_command'))).toHaveLength(2);
  expect(existsSync(`${two.data}.new`)).toBe(false);
});
