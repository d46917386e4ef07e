/** Copied folders know their origin, and move with their service. */

import {execFileSync} from 'node:child_process';
import {existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {eventually} from '../../eventually.ts';
import {FolderRig} from './folder-rig.ts';

const {done, unsafe} = exitCodes;
const hasRsync = existsSync('/usr/bin/rsync');
const first = {'a': 'one', 'sub/b': 'two'};
const foreign = ['foreign-data', 'ha sync resync web --rid sync#1 --dry-run'];
let rig: FolderRig;

beforeEach(() => {
  rig = new FolderRig();
  rig.sites = 'nodes = node1 node2';
  rig.write('node1', first);
});
afterEach(() => rig.remove());

const sync = async (): Promise<number> => (await rig.sync()).exit;

async function copied(): Promise<void> {
  await rig.start('node1');
  expect(await sync()).toBe(done);
  expect(rig.files('node2')).toEqual(first);
}

describe.skipIf(!hasRsync)('a copy of folders', {timeout: 60_000}, () => {
  test('replaces and deletes what it has brought, also after both daemons restart', async () => {
    await copied();
    await rig.reboot('node1');
    await rig.reboot('node2');
    rmSync(join(rig.folder('node1'), 'sub'), {recursive: true});
    rig.write('node1', {a: 'another'});
    expect(await sync()).toBe(done);
    expect(rig.files('node2')).toEqual({a: 'another'});
  });

  test.each([{}, {skeleton: 'x'}])(
    'spares the original after a forced start on %o',
    async (own) => {
      await rig.start('node1');
      await rig.takeOver('node2', {forced: true});
      rig.write('node2', own);
      expect(await sync()).toBe(unsafe);
      expect(rig.files('node1')).toEqual(first);
      expect([await rig.refusals('node1'), await rig.refusals('node2')]).toEqual([
        foreign,
        foreign,
      ]);
    },
  );

  test('spares what only the failed node has, lists it, and discards it by force', async () => {
    await copied();
    rig.write('node1', {late: 'never copied'});
    await rig.takeOver('node2');
    rig.write('node2', {a: 'from node2'});
    expect(await sync()).toBe(unsafe);
    const listed = await rig.sync('list');
    expect(listed.exit).toBe(done);
    expect(listed.text.match(/^ {4}.*/gm)).toEqual(['    late']);
    expect(rig.files('node1')).toEqual({...first, late: 'never copied'});
    expect((await rig.sync('force')).exit).toBe(done);
    expect(rig.files('node1')).toEqual(rig.files('node2'));
    expect([await rig.refusals('node1'), await rig.refusals('node2')]).toEqual([[], []]);
  });

  test('goes back by itself to a failed node that has nothing of its own', async () => {
    await copied();
    await rig.takeOver('node2');
    rig.write('node2', {a: 'from node2'});
    expect(await sync()).toBe(done);
    expect(rig.files('node1')).toEqual({...first, a: 'from node2'});
  });

  test('spares a third node that has a newer copy than the one that took over', async () => {
    [rig.sites, rig.keys] = ['nodes = node1 node2\ndrpnodes = node3', 'target = nodes drpnodes'];
    rig.off = [];
    await copied();
    rig.off = ['node2'];
    rig.write('node1', {late: 'not on node2'});
    await sync();
    rig.off = [];
    await rig.takeOver('node2');
    expect(await sync()).toBe(unsafe);
    for (const node of ['node1', 'node3']) expect(rig.files(node)).toHaveProperty('late');
  });

  test.each([
    ['a new file', {mine: 'x'}],
    ['a changed file', {a: 'edited'}],
    ['a file with an odd name', {'sub/ ü|\n\\#101\\': 'x'}],
    ['a folder in the place of a new file', {'next/mine': 'x'}],
  ])('spares %s that an operator has put on the receiver', async (_title, mine) => {
    await copied();
    rig.write('node2', mine);
    rig.write('node1', {next: 'x'});
    expect(await sync()).toBe(unsafe);
    expect(await sync()).toBe(unsafe);
    expect(rig.files('node2')).toEqual({...first, ...mine});
  });

  test('spares another folder that was put in the place of the copy', async () => {
    rig.write('node3', {older: 'than the copy'});
    await copied();
    rmSync(rig.folder('node2'), {recursive: true});
    renameSync(rig.folder('node3'), rig.folder('node2'));
    expect(await sync()).toBe(unsafe);
    expect(rig.files('node2')).toEqual({older: 'than the copy'});
  });

  test('does not run from a source that is missing or empty', async () => {
    await copied();
    rmSync(rig.folder('node1'), {recursive: true});
    expect(await sync()).toBe(unsafe);
    expect((await rig.sync('force')).exit).toBe(unsafe);
    expect(await rig.refusals('node1')).toEqual(['no-source', 'ha sync update web --rid sync#1']);
    mkdirSync(rig.folder('node1'));
    expect(await sync()).toBe(unsafe);
    expect(rig.files('node2')).toEqual(first);
  });

  test('does not run from a node that was installed anew', async () => {
    await copied();
    await rig.reboot('node1', 'folders.json');
    rmSync(join(rig.folder('node1'), 'a'));
    expect(await sync()).toBe(unsafe);
    expect(rig.files('node2')).toEqual(first);
  });
});

describe.skipIf(!hasRsync)('a source that was restored', {timeout: 60_000}, () => {
  const sh = (line: string): string =>
    execFileSync('sh', ['-ec', line], {cwd: rig.base}).toString();
  const keptOn = (node: string): string =>
    sh(`cd data; find . -path './${node}.ha-kept/*' -type f | sort | xargs -r cat`);

  /** Replicates `late` after a backup of node1, and then restores that backup in place. */
  async function restoredAfter(late: Readonly<Record<string, string>>): Promise<void> {
    sh("find data/node1 -exec touch -d '1 hour ago' {} +; cp -a data/node1 backup");
    await copied();
    rig.write('node1', late);
    sh("find data/node1 -mmin -30 -exec touch -d '1 minute ago' {} +");
    expect(await sync()).toBe(done);
    sh('rsync -a --delete backup/ data/node1/');
  }

  test.each([{'sub/new': 'late'}, {a: 'late'}])('leaves %o in a kept directory', async (late) => {
    await restoredAfter(late);
    await rig.reboot('node2');
    expect(await sync()).toBe(done);
    expect([rig.files('node2'), keptOn('node2')]).toEqual([first, 'late']);
    // Later transfers neither reach the kept files nor add to them.
    rig.write('node1', {a: 'another'});
    expect(await sync()).toBe(done);
    expect(keptOn('node2')).toBe('late');
    await eventually(async () => expect((await rig.kept('node2'))[0]?.bytes).toBeGreaterThan(0));
    rmSync((await rig.kept('node2'))[0]!.paths[0]!, {recursive: true});
    expect(await rig.kept('node2')).toEqual([]);
  });

  test('is noticed by the last transfer of a switchover, also among many files', async () => {
    const many = Array.from({length: 1_000}, (_, at) => [`${'x'.repeat(99)}/${at}`, '']);
    await restoredAfter({'sub/new': 'late'});
    rig.write('node1', Object.fromEntries(many));
    await rig.stop('node1', 'operator-order');
    expect(keptOn('node2')).toBe('late');
    sh("touch -d '1 hour ago' data/node2/x*/* data/node2/x*; cp -a data/node2 second");
    await rig.start('node2');
    await sync();
    rig.write('node2', {a: 'later'});
    await sync();
    await rig.reboot('node1');
    sh('rsync -a --delete second/ data/node2/');
    expect(await sync()).toBe(done);
    expect(keptOn('node1')).toBe('later');
  });

  test('goes on keeping files after an interrupted transfer', async () => {
    await restoredAfter({a: 'late', b: 'later'});
    rig.cutTransfers();
    expect(await sync()).toBe(exitCodes.failed);
    // New writes hide the times by which the restore was noticed.
    sh('rm cut data/node2/half; touch data/node1/a data/node1');
    await rig.reboot('node2');
    expect(await sync()).toBe(done);
    expect(keptOn('node2')).toBe('latelater');
  });

  test('changes nothing without room to keep them, unless that is forced', async () => {
    await restoredAfter({a: 'late'});
    for (let at = 0; at < 100; at += 1)
      mkdirSync(`${rig.folder('node2')}.ha-kept/${at}`, {recursive: true});
    expect(await sync()).toBe(unsafe);
    expect(rig.files('node2')).toEqual({...first, a: 'late'});
    expect(await rig.refusals('node1')).toEqual(foreign);
    expect((await rig.sync('force')).exit).toBe(done);
    expect([rig.files('node2'), keptOn('node2')]).toEqual([first, '']);
  });

  test('is not suspected after ordinary changes, or because of excluded files', async () => {
    rig.keys += '\nexclude = own';
    await copied();
    writeFileSync(join(rig.folder('node2'), 'own'), 'x');
    for (const line of [
      'echo x >>a',
      'mv sub other',
      'rm other/b',
      'mv a other/c',
      'rm -r other/c',
    ]) {
      rig.write('node1', {stays: line});
      sh(`cd data/node1; ${line}`);
      expect(await sync(), line).toBe(done);
    }
    expect(existsSync(`${rig.folder('node2')}.ha-kept`)).toBe(false);
  });
});

describe.skipIf(!hasRsync)('a takeover that would lose files', {timeout: 60_000}, () => {
  const gone = [nodeName('node1')];

  test.each([
    ['without auto_takeover', 'no', ''],
    ['from an overdue replica', 'yes', 'sync_max_delay = 0'],
  ])('needs --force %s', async (_title, autoTakeover, keys) => {
    [rig.autoTakeover, rig.keys] = [autoTakeover, `${rig.keys}\n${keys}`];
    await copied();
    await rig.stop('node1', 'lease-lost');
    expect(await rig.start('node2', {gone})).toBe('failed');
    expect(await rig.start('node2')).toBe('failed');
    rig.recordFailedStart('node2');
    expect(await rig.start('node2', {gone})).toBe('failed');
    expect(await rig.start('node2', {gone, forced: true})).toBe('done');
  });

  test('needs no consent on the last writer, or after a complete last transfer', async () => {
    rig.autoTakeover = 'no';
    await copied();
    await rig.stop('node1', 'lease-lost');
    await rig.reboot('node1');
    expect(await rig.start('node1', {gone: [nodeName('node2')]})).toBe('done');
    await rig.stop('node1', 'shutdown');
    expect(await rig.start('node2', {gone})).toBe('done');
    await rig.stop('node2', 'resource-failed');
    expect(await rig.start('node1')).toBe('done');
  });
});

describe.skipIf(!hasRsync)('copies that version 0.2 has made', {timeout: 60_000}, () => {
  /** Leaves what version 0.2 leaves: the times of the transfers, and no origins. */
  async function upgraded(): Promise<void> {
    await copied();
    for (const node of ['node1', 'node2']) await rig.reboot(node, 'folders.json');
  }

  test.each(['node1', 'node2'])('go on from %s', async (node) => {
    await upgraded();
    if (node === 'node2') await rig.takeOver(node);
    rig.write(node, {a: 'another'});
    expect(await sync()).toBe(done);
    expect(rig.files('node2')).toEqual(rig.files('node1'));
  });

  test('do not cover what was written after the last of them', async () => {
    await upgraded();
    rig.write('node1', {late: 'never copied'});
    await rig.takeOver('node2');
    expect(await sync()).toBe(unsafe);
    expect(rig.files('node1')).toHaveProperty('late');
  });
});

describe.skipIf(!hasRsync)('a move of a service with copied folders', {timeout: 60_000}, () => {
  const planned = ['operator-order', 'node-drained', 'shutdown'] as const;

  test.each([...planned, 'resource-failed'] as const)('brings all (%s)', async (reason) => {
    await copied();
    rig.write('node1', {late: 'x'});
    expect(await rig.stop('node1', reason)).toBe('done');
    expect(await rig.start('node2')).toBe('done');
    expect(rig.files('node2')).toEqual({...first, late: 'x'});
    rmSync(join(rig.folder('node2'), 'late'));
    await rig.stop('node2', reason);
    expect(await rig.start('node1')).toBe('done');
    expect(rig.files('node1')).toEqual(first);
  });

  test.each(planned)('is refused if the last transfer fails (%s)', async (reason) => {
    await copied();
    rig.setSsh('closed');
    expect(await rig.stop('node1', reason)).toBe('done');
    const gone = reason === 'shutdown' ? [nodeName('node1')] : [];
    expect(await rig.start('node2', {gone})).toBe('failed');
    expect(await rig.start('node1')).toBe('done');
    expect(await rig.refusals('node1')).toContain('last-failed');
    // The refused move does not stand in the way of a later takeover.
    await rig.takeOver('node2');
  });

  test('is refused to a node that was off at the stop, unless it is forced', async () => {
    await copied();
    rig.off = ['node2'];
    await rig.stop('node1', 'operator-order');
    rig.off = [];
    expect(await rig.start('node2')).toBe('failed');
    expect(await rig.start('node2', {forced: true})).toBe('done');
  });

  test('is not held up by the transfer if the service has failed', async () => {
    await copied();
    rig.setSsh('closed');
    await rig.stop('node1', 'resource-failed');
    expect(await rig.start('node2')).toBe('done');
  });

  test('within the main site is not held up by the copy for the disaster site', async () => {
    [rig.sites, rig.keys] = ['nodes = node1 node2\ndrpnodes = node3', 'target = drpnodes'];
    rig.off = [];
    await rig.start('node1');
    rig.setSsh('closed');
    await rig.stop('node1', 'operator-order');
    expect(await rig.start('node3')).toBe('failed');
    expect(await rig.start('node2')).toBe('done');
  });

  test.each([
    ['after a lost lease', 'node1', 'lease-lost', {}],
    ['while a writer is left', 'node1', 'operator-order', {stillRuns: true}],
    ['from a passive node', 'node2', 'operator-order', {}],
  ] as const)('sends nothing %s', async (_title, node, reason, grounds) => {
    await copied();
    rig.write(node, {late: 'x'});
    expect(await rig.stop(node, reason, grounds)).toBe('done');
    expect(rig.files(node === 'node1' ? 'node2' : 'node1')).toEqual(first);
  });
});

describe.skipIf(!hasRsync)('the readiness of a copied folder', {timeout: 60_000}, () => {
  const never = {word: 'not-ready', isMendedByMove: true, copy: {writer: 'node1', isWhole: false}};
  const diverged = {word: 'not-ready', copy: {writer: 'node2', isDiverged: true}};

  test('begins with the first whole transfer, and says what a takeover would lose', async () => {
    expect(await rig.ready('node2')).toMatchObject({word: 'n/a'});
    await rig.start('node1');
    expect(await rig.ready('node2')).toMatchObject(never);
    await sync();
    expect(rig.rechecks).toEqual(['node2']);
    await rig.reboot('node2');
    const {word, copy} = await rig.ready('node2');
    expect([word, copy?.writer]).toEqual(['ready', 'node1']);
    expect(copy?.lacks?.ms).toBeGreaterThan(0);
    await rig.stop('node1', 'operator-order');
    expect((await rig.ready('node2')).copy).toEqual({writer: 'node1', isWhole: true, lacks: {}});
  });

  test('is not unknown while the last word of the first transfer is under way', async () => {
    await rig.start('node1');
    let asked: Promise<unknown> | undefined;
    rig.beforeDone = () => Promise.race([(asked = rig.ready('node2')), sleep(200)]);
    await sync();
    expect(await asked).toMatchObject({word: 'ready'});
  });

  test('ends when the copy is late, which a planned move mends', async () => {
    rig.keys += '\nsync_max_delay = 0';
    await copied();
    expect(await rig.ready('node2')).toMatchObject({...never, copy: {isWhole: true}});
  });

  test.each(['never made', 'cut'])('lacks a first transfer that was %s', async (how) => {
    await rig.start('node1');
    if (how === 'cut') {
      rig.cutTransfers();
      expect(await sync()).toBe(exitCodes.failed);
      expect(rig.files('node2')).toHaveProperty('half');
      expect(readFileSync(join(rig.base, 'state/node2/folders.json'), 'utf8')).toContain('rounds');
    }
    expect(await rig.ready('node2')).toMatchObject(never);
    await rig.stop('node1', 'lease-lost');
    await rig.reboot('node2');
    // Neither after a power cut, nor after a failure of the service.
    expect(await rig.start('node2', {gone: [nodeName('node1')]})).toBe('failed');
    expect(await rig.start('node2')).toBe('failed');
    expect(await rig.ready('node2')).toMatchObject(never);
    expect(await rig.start('node1')).toBe('done');
  });

  test('does not matter if the service does not run on the copy', async () => {
    rig.dst = 'HOME/backup';
    await rig.start('node1');
    expect(await rig.ready('node2')).toMatchObject({word: 'n/a'});
    await rig.takeOver('node2');
  });

  test('names the last writer of diverged data, also after both nodes were off', async () => {
    await copied();
    rig.write('node1', {late: 'never copied'});
    rig.off = ['node1', 'node3'];
    await rig.takeOver('node2');
    await rig.stop('node2', 'shutdown');
    rig.off = ['node3'];
    for (const node of ['node1', 'node2']) await rig.reboot(node);
    rig.meet('node1', 'node2');
    const found = await rig.ready('node1');
    expect(found).toMatchObject(diverged);
    expect(found).not.toHaveProperty('isMendedByMove');
    expect(await rig.ready('node2')).toMatchObject({word: 'ready', copy: {writer: 'node2'}});
    await rig.start('node2');
    await rig.sync('force');
    expect(await rig.ready('node1')).toMatchObject({word: 'ready'});
  });

  test('keeps a service from starting on diverged data, unless that is forced', async () => {
    await copied();
    rig.write('node1', {late: 'never copied'});
    await rig.takeOver('node2');
    await rig.stop('node2', 'resource-failed');
    const gone = [nodeName('node2')];
    expect(await rig.start('node1', {gone})).toBe('failed');
    expect(await rig.start('node1', {gone, forced: true})).toBe('done');
  });

  test('stays with a failed node that has nothing of its own', async () => {
    await copied();
    await rig.takeOver('node2');
    expect(await rig.ready('node1')).toMatchObject({word: 'ready', copy: {writer: 'node2'}});
    rig.write('node1', {mine: 'x'});
    expect(await sync()).toBe(unsafe);
    expect(await rig.ready('node1')).toMatchObject(diverged);
  });
});
