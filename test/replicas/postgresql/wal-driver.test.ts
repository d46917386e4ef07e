/** The end of the WAL in the files of a stopped server is the one that the server has told. */

import {open, readdir, rm, truncate} from 'node:fs/promises';
import {describe, expect, test} from 'vitest';
import {replicaStatusFromFiles} from '../../../src/drivers/app/postgresql/disk.ts';
import {segmentName} from '../../../src/drivers/app/postgresql/rules/wal.ts';
import {asOwner, canRun, programs, World, type Node} from '../../drivers/postgresql/nodes.ts';

const megabyte = 2 ** 20;
const quiet = 'min_wal_size = 32MB\nmax_wal_size = 2GB\nautovacuum = off\nwal_level = minimal';
const message = (bytes: number, prefix = `'p'`): string =>
  `select pg_logical_emit_message(false, ${prefix}, repeat('x', ${bytes})) - '0/0'`;
const endOn = async (node: Node, checked?: {upTo: number}) => {
  const {position, timeline, isSettled} = await replicaStatusFromFiles(node.server(), checked);
  return isSettled ? {position, timeline} : null;
};

/** Without standbys no background process writes a record. The answer is that of the last one. */
async function crashAfter(node: Node, commands: readonly string[]): Promise<number[]> {
  const start = ['start', '-D', node.data, '-l', `${node.data}.log`, '-o'];
  const options = `-c config_file=${node.configFile} -p 25432 -c max_wal_senders=0`;
  await asOwner('mkdir', '-p', `${node.root}/lib/run`);
  await asOwner(`${programs}/pg_ctl`, ...start, `${options} -c hba_file=${node.root}/pg_hba.conf`);
  const ends = (await node.sql(...commands)).split('\n').map(Number);
  const flushed = `select pg_current_wal_flush_lsn() - '0/0' >= ${ends.at(-1)}`;
  await expect.poll(() => node.sql(flushed), {timeout: 60_000}).toBe('t');
  await node.crash();
  return ends;
}

async function lone(segmentMegabytes = 1): Promise<Node> {
  const node = (await World.of(1)).nodes[0]!;
  await node.configure(`${quiet}\nunix_socket_directories = '${node.root}/lib/run'`);
  node.socket = `${node.root}/lib/run`;
  await asOwner(`${programs}/pg_resetwal`, `--wal-segsize=${segmentMegabytes}`, node.data);
  return node;
}

/** A commit flushes what came before, and is the last record. */
const commit = ['create table last ()', `select pg_current_wal_flush_lsn() - '0/0'`];

describe.skipIf(!canRun)('the end of the WAL', () => {
  test.each([1, 16])('is found after a switch, with segments of %i MB', async (size) => {
    const node = await lone(size);
    const ends = await crashAfter(node, [message(3 * megabyte), `select pg_switch_wal() - '0/0'`]);
    const position = Math.ceil(ends[1]! / (size * megabyte)) * size * megabyte;
    expect(await endOn(node)).toEqual({position, timeline: 1});
    expect(await readdir(`${node.root}/run/ha-postgresql`)).toEqual([]);
  });

  test('is before a record that is torn, and unknown without the checkpoint', async () => {
    const node = await lone();
    const line = String.raw`E'\nrmgr: XLOG len (rec/tot): 24/24, tx: 0, lsn: F/0, prev 0/0, '`;
    const [first, second] = await crashAfter(node, [
      message(2 * megabyte, line),
      message(3 * megabyte),
      ...commit,
    ]);
    const fileOf = (at: number) => `${node.data}/pg_wal/${segmentName(1, at, megabyte)}`;
    const spoil = async (at: number): Promise<void> => {
      const file = await open(fileOf(at), 'r+');
      await file.write('torn', at % megabyte);
      await file.close();
    };
    await spoil(second!);
    expect((await endOn(node))?.position).toBe(second);
    await spoil(second! - 100);
    expect((await endOn(node))?.position).toBe(first);
    await rm(fileOf(second! - megabyte));
    expect((await endOn(node))?.position).toBe(first);
    await truncate(fileOf(first! - megabyte), 20_000);
    expect(await endOn(node)).toBeNull();
    await rm(fileOf(first! - 2 * megabyte));
    expect(await endOn(node)).toBeNull();
  });

  test('is found beyond a huge record, and from where the last search has ended', async () => {
    const node = await lone(16);
    const [huge, position] = await crashAfter(node, [message(300 * megabyte), ...commit]);
    const checked = {upTo: 0};
    expect(await endOn(node, checked)).toEqual({position, timeline: 1});
    expect(checked.upTo).toBeGreaterThanOrEqual(huge!);
    await rm(`${node.data}/pg_wal/${segmentName(1, huge! - 100 * megabyte, 16 * megabyte)}`);
    expect(await endOn(node, checked)).toEqual({position, timeline: 1});
    checked.upTo -= 8;
    expect([await endOn(node, checked), checked.upTo]).toEqual([null, 0]);
  });

  test('is on a later timeline, into whose first file a record reaches', async () => {
    const world = await World.of(2);
    const [one, two] = world.nodes as [Node, Node];
    for (const node of world.nodes) await node.configure('max_wal_size = 1GB\nautovacuum = off');
    await world.begin();
    await one.sql(message(2 * megabyte), 'insert into t values (1)');
    await one.crash();
    world.out = [one];
    // The driver would make a checkpoint on the new timeline, and so would the server, given time.
    const checkpointer = `select pid from pg_stat_activity where backend_type = 'checkpointer'`;
    const pid = Number(await two.sql(checkpointer));
    expect(pid).toBeGreaterThan(1);
    process.kill(pid, 'SIGSTOP');
    await two.sql('select pg_promote()', 'set synchronous_commit = local', ...commit);
    const position = Number(await two.sql(`select pg_switch_wal() - '0/0'`));
    await two.crash();
    expect(await asOwner(`${programs}/pg_controldata`, two.data)).toMatch(/s TimeLineID: +1\n/);
    const end = Math.ceil(position / megabyte) * megabyte;
    expect(await endOn(two)).toEqual({position: end, timeline: 2});
  });
});
