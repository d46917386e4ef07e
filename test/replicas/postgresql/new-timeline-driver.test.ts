/**
 * A standby streams the first file of a new timeline from its beginning, although it has that part
 * in the file of the timeline before. The primary dies before the stream has reached the fork.
 */

import {readFile, writeFile} from 'node:fs/promises';
import {describe, expect, test} from 'vitest';
import {replicaStatusFromFiles} from '../../../src/drivers/app/postgresql/disk.ts';
import {segmentName} from '../../../src/drivers/app/postgresql/rules/wal.ts';
import {asOwner, canRun, eventually, World, type Node} from '../../drivers/postgresql/nodes.ts';

const [segmentBytes, pageBytes] = [2 ** 20, 8_192];
const rows = 'select string_agg(n::text, $$ $$ order by n) from t';
const filler = `select pg_logical_emit_message(false, 'p', repeat('x', ${4 * pageBytes})) - '0/0'`;
const fileOf = ({data}: Node, timeline: number, position: number): string =>
  `${data}/pg_wal/${segmentName(timeline, position, segmentBytes)}`;

/** What a file has where nothing was written yet. */
const unwritten = {
  'is new': (): Promise<Buffer> => Promise.resolve(Buffer.alloc(segmentBytes)),
  'was used before': (node: Node, position: number): Promise<Buffer> =>
    readFile(fileOf(node, 1, position - segmentBytes)),
};

/** node1 has begun timeline 2 unseen by node2, and is out. Row 2 was confirmed after `cut`. */
async function afterFork() {
  const world = await World.of(2);
  const [one, two] = world.nodes as [Node, Node];
  for (const node of world.nodes) await node.configure('autovacuum = off\nwal_keep_size = 8MB');
  await world.begin();
  await one.sql('select pg_switch_wal()', 'checkpoint', 'insert into t values (1)');
  await eventually(async () => expect(await two.sql(rows)).toBe('1'));
  await two.sql('checkpoint');
  const cut = (Math.floor(Number(await one.sql(filler)) / pageBytes) - 1) * pageBytes;
  await one.sql('insert into t values (2)');
  await one.crash();

  const hba = `${one.root}/pg_hba.conf`;
  const rules = await readFile(hba);
  await writeFile(hba, 'local all all peer\n');
  await one.must('start', 'instance');
  await one.must('start', 'primary', {record: world.record!});
  await one.sql('set synchronous_commit = local', 'insert into t values (3)', 'checkpoint');
  await one.crash();
  await writeFile(hba, rules);
  world.out = [one];
  return {world, one, two, cut};
}

/** node2 gets the history, and `file` as the first one of timeline 2. */
async function arrive(
  {one, two, cut}: Awaited<ReturnType<typeof afterFork>>,
  file: Buffer,
): Promise<void> {
  const draft = `${two.root}/arriving`;
  await writeFile(draft, file, {mode: 0o644});
  await asOwner('cp', draft, fileOf(two, 2, cut));
  await asOwner('cp', `${one.data}/pg_wal/00000002.history`, `${two.data}/pg_wal`);
}

describe.skipIf(!canRun)('the first file of a timeline', {timeout: 240_000}, () => {
  test.each([
    ['is new', 'runs on'],
    ['is new', 'has crashed'],
    ['was used before', 'has crashed'],
  ] as const)('hides no commit if it is short and %s, and the standby %s', async (kind, fate) => {
    const found = await afterFork();
    const {world, one, two, cut} = found;
    const file = await unwritten[kind](two, cut);
    (await readFile(fileOf(one, 2, cut))).copy(file, 0, 0, cut % segmentBytes);
    if (fate === 'has crashed') await two.crash();
    await arrive(found, file);
    const log = (): Promise<string> => readFile(two.server().resource.logFile, 'utf8');
    if (fate === 'has crashed') await two.must('start', 'instance');
    else await eventually(async () => expect(await log()).toMatch(/new target timeline is 2/));
    await world.promote(two);
    expect(await two.sql(rows)).toBe('1 2');

    world.out = [];
    await one.must('start', 'instance');
    await world.settle([one]);
    expect(await one.sql(rows)).toBe('1 2');
  });

  test('does not count for the position while it is short', async () => {
    const found = await afterFork();
    const {one, two, cut} = found;
    await two.crash();
    const {position} = await replicaStatusFromFiles(two.server());
    await arrive(found, (await readFile(fileOf(one, 2, cut))).fill(0, cut % segmentBytes));
    expect(await replicaStatusFromFiles(two.server())).toMatchObject({
      position,
      timeline: 1,
      isSettled: true,
    });
  });

  test('hides no commit if a power cut has left a hole before the fork', async () => {
    const found = await afterFork();
    const {world, one, two, cut} = found;
    await two.crash();
    const hole = cut % segmentBytes;
    await arrive(found, (await readFile(fileOf(one, 2, cut))).fill(0, hole, hole + pageBytes));
    await two.must('start', 'instance');
    await world.promote(two);
    expect(await two.sql(rows)).toBe('1 2');
  });

  test('is kept if it goes beyond the fork', async () => {
    const found = await afterFork();
    const {world, one, two, cut} = found;
    await two.crash();
    await arrive(found, await readFile(fileOf(one, 2, cut)));
    await two.must('start', 'instance');
    await world.promote(two);
    expect(await two.sql(rows)).toBe('1 2 3');
  });
});
