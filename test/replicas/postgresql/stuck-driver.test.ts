/** A clone that stops making progress, on real servers. */

import {rm, writeFile} from 'node:fs/promises';
import {expect, test} from 'vitest';
import {canRun, eventually, World, type Node} from '../../drivers/postgresql/nodes.ts';
import {naming} from '../../naming.ts';

const real = test.skipIf(!canRun);

real('a fetch_command that hangs gives way to a clone', {timeout: 400_000}, async () => {
  const world = await World.of(2);
  const two = world.nodes[1] as Node;
  await world.begin();
  await two.crash();
  await rm(two.data, {recursive: true});
  const script = `${world.base}/fetch`;
  await writeFile(script, 'head -c 2097152 /dev/zero >"$1/part"; sleep 3000');
  two.keys = `fetch_command = /bin/sh ${script} %p`;
  const reports: string[] = [];
  await two.must('start', 'instance', {deadlineMs: 3e6, report: (text) => reports.push(text)});
  expect(reports).toContainEqual(naming('fetch_command', '2.0 MiB'));
  await world.settle([two]);
});

real(
  'a clone whose source hangs is abandoned, although WAL arrives',
  {timeout: 400_000},
  async () => {
    const world = await World.of(2);
    const [one, two] = world.nodes as [Node, Node];
    await world.begin();
    await one.sql('insert into t select generate_series(1, 1000000)');
    await two.crash();
    await rm(two.data, {recursive: true});
    // This statement stops the process that sends the files, as soon as it has begun to do so.
    const stopped = one.sql(`do $$ declare sender int; begin loop
    perform pg_stat_clear_snapshot();
    select pid into sender from pg_stat_progress_basebackup where backup_streamed > 0;
    exit when found; perform pg_sleep(0.001); end loop;
    execute format('copy (select where false) to program ''kill -STOP %s''', sender); end $$`);
    const reports: string[] = [];
    let isOver = false;
    const started = two
      .act('start', 'instance', {deadlineMs: 3e6, report: (text) => reports.push(text)})
      .finally(() => (isOver = true));
    await stopped;
    const sender = Number(await one.sql('select pid from pg_stat_progress_basebackup'));
    expect(sender).toBeGreaterThan(1);
    try {
      await eventually(async () => {
        await one.sql('set synchronous_commit = local', 'insert into t values (0)');
        expect(isOver).toBe(true);
      });
      expect(await started).toMatchObject({code: 'timed-out'});
      expect(reports).toContainEqual(naming('node1', 'MiB'));
      await two.must('start', 'instance');
    } finally {
      process.kill(sender, 'SIGCONT');
    }
    await world.settle([two]);
  },
);
