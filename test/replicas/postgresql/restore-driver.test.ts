/** Data that an operator has restored, and the copies that hold what it lacks. */

import {execFileSync} from 'node:child_process';
import {readdir, readFile, rm} from 'node:fs/promises';
import {describe, expect, onTestFinished, test} from 'vitest';
import {historyName} from '../../../src/drivers/app/postgresql/rules/wal.ts';
import {asOwner, canRun, eventually, port, programs} from '../../drivers/postgresql/nodes.ts';
import {World, type Node} from '../../drivers/postgresql/nodes.ts';

const outdated = {code: 'outdated', untouched: true};
const count = 'select count(*) from t';

async function pair(prepare?: (two: Node) => void): Promise<readonly [World, Node, Node]> {
  const world = await World.of(2);
  const [one, two] = world.nodes as [Node, Node];
  prepare?.(two);
  await world.begin();
  await one.sql('checkpoint');
  return [world, one, two];
}

/** Commits a row, and waits until the primary has reported a position that includes it. */
async function commit(world: World, primary: Node): Promise<void> {
  const before = await primary.sql(`select pg_current_wal_insert_lsn() - '0/0'`);
  await primary.sql('insert into t values (1)');
  await eventually(async () => {
    await primary.probe('primary');
    expect(world.confirmed?.offset).toBeGreaterThan(Number(before));
  });
}

/** Copies the files of an idle server, as a snapshot of its volume does. */
const snapshot = ({data}: Node) => asOwner('cp', '-a', data, `${data}-copy`);

async function restore({data}: Node): Promise<void> {
  await rm(data, {recursive: true});
  await asOwner('mv', `${data}-copy`, data);
  await rm(`${data}/postmaster.pid`, {force: true});
}

async function blackout(world: World, away: Node): Promise<void> {
  for (const node of world.nodes) await node.crash();
  world.out = [away];
}

describe.skipIf(!canRun)('restored data', {timeout: 240_000}, () => {
  test.each(['primary', 'standby'])(
    'of the %s is not promoted, and follows the other node',
    async (role) => {
      const [world, one, two] = await pair();
      const [restored, other] = role === 'primary' ? [one, two] : [two, one];
      await snapshot(restored);
      await commit(world, one);
      await blackout(world, other);
      await restore(restored);
      await restored.must('start', 'instance');
      expect(await restored.ready()).toMatchObject({word: 'not-ready', bars: true});
      expect(await restored.act('start', 'primary')).toMatchObject(outdated);

      world.out = [];
      await other.must('start', 'instance');
      await world.promote(other);
      await world.settle([restored]);
      await eventually(async () => expect(await restored.sql(count)).toBe('1'));
      expect(await restored.probe('instance')).not.toHaveProperty('kept');
    },
  );

  test('of a base backup is recognised without a position, and can be forced', async () => {
    const [world, one, two] = await pair();
    const source = ['-h', one.socket, '-p', port, '-c', 'fast', '--no-sync'];
    execFileSync('sh', ['-c', 'echo local replication all peer >>"$0"', `${one.root}/pg_hba.conf`]);
    await one.sql('select pg_reload_conf()');
    await eventually(() =>
      asOwner(`${programs}/pg_basebackup`, ...source, '-RD', `${one.data}-copy`),
    );
    await commit(world, one);
    await blackout(world, two);
    await restore(one);
    world.confirmed = undefined;
    await one.must('start', 'instance');
    await eventually(async () => expect(await one.act('start', 'primary')).toMatchObject(outdated));
    expect(await one.ready()).not.toHaveProperty('score');

    await world.promote(one, {forced: true});
    await one.crash();
    await one.must('start', 'instance');
    await world.promote(one);
  });

  test('that is forced twice gets two timelines, so neither passes for the other', async () => {
    const [world, one, two] = await pair();
    const timeline = 'select substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)::int';
    const startOn = async (copy: string): Promise<void> => {
      await blackout(world, two);
      await asOwner('cp', '-a', `${one.data}-${copy}`, `${one.data}-copy`);
      await restore(one);
      await one.must('start', 'instance');
    };
    await asOwner('cp', '-a', one.data, `${one.data}-backup`);
    await commit(world, one);
    await startOn('backup');
    await world.promote(one, {forced: true});
    const first = Number(await one.sql(timeline));
    await one.sql('set synchronous_commit = local', 'create table u()', 'select pg_switch_wal()');
    await one.sql('set synchronous_commit = local', 'drop table u', 'checkpoint');
    await eventually(async () => {
      await one.probe('primary');
      expect(world.confirmed?.era).toBe(first);
    });
    await asOwner('cp', '-a', one.data, `${one.data}-first`);

    await startOn('backup');
    await world.promote(one, {forced: true});
    expect(Number(await one.sql(timeline))).toBe(first + 1);
    world.out = [];
    await two.must('start', 'instance');
    await world.settle([two]);
    await commit(world, one);

    // This copy reaches further in the WAL than the last commit does. The empty file is what an
    // interrupted promotion would have left.
    await asOwner('touch', `${one.data}-first/pg_wal/${historyName(first + 1)}`);
    await startOn('first');
    await eventually(async () => expect(await one.act('start', 'primary')).toMatchObject(outdated));
  });

  test('that nobody has noticed overwrites no standby, even if its disk is full', async () => {
    const [world, one, two] = await pair(({root}) => {
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=200m,mode=755', 'none', `${root}/lib`]);
      execFileSync('chown', ['postgres', `${root}/lib`]);
      onTestFinished(() => void execFileSync('umount', ['-l', `${root}/lib`]));
    });
    onTestFinished(() => two.crash());
    await snapshot(one);
    await commit(world, one);
    const table = await two.sql(`select pg_relation_filepath('t')`);
    await eventually(async () => expect(await two.sql(count, 'checkpoint')).toBe('1'));
    await two.must('stop', 'instance');
    await blackout(world, two);
    await restore(one);
    world.confirmed = undefined;
    await one.must('start', 'instance');
    await world.promote(one);

    world.out = [];
    const filler = `${two.root}/lib/filler`;
    execFileSync('sh', ['-c', 'cat /dev/zero >"$0" 2>&-; truncate -s -8M "$0"', filler]);
    expect(await two.act('start', 'instance')).toMatchObject({kind: 'failed', code: 'degraded'});
    expect((await readdir(`${two.root}/lib`)).toSorted()).toEqual(['data', 'data.log', 'filler']);

    await rm(filler);
    await two.must('start', 'instance');
    await world.settle([two]);
    const [kept] = (await two.probe('instance')).kept!;
    const files = await readdir(`${kept!.paths[0]}/pg_wal`);
    expect(files.filter((name) => name.startsWith('00000002'))).toEqual([]);
    expect(await readFile(`${kept!.paths[0]}/${table}`)).toHaveLength(8_192);
  });
});
