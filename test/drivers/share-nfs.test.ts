/** Shares of NFS: the table of exports as Debian's exportfs writes it, and that program at work. */

import {existsSync} from 'node:fs';
import {mkdir} from 'node:fs/promises';
import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {judgeShare, parseEtab} from '../../src/drivers/share/nfs/nfs-table.ts';
import {naming} from '../naming.ts';
import {canEmulate, EmulatedHost} from './emulated-host.ts';
import {makeFolder, type Folder} from './scripts.ts';

/** As exportfs of nfs-utils 2.6 writes it, shortened. */
const etab = `/srv/a\t10.0.0.0/24(rw,sync,wdelay,hide,secure,root_squash,no_all_squash,acl,sec=sys)
/srv/a\t*(ro,sync,wdelay,hide,secure,no_root_squash,no_all_squash,fsid=7,sec=sys,ro)
/srv/with\\040blank\t@trusted(rw,async,hide,sec=sys)
/srv/a\tnode2.example(rw,sync)
broken line
/srv/b 10.0.0.1(rw)
`;

describe('the table of exports', () => {
  it('is read line by line', () => {
    expect(parseEtab(etab).map(({path, client}) => `${client} ${path}`)).toEqual([
      '10.0.0.0/24 /srv/a',
      '* /srv/a',
      '@trusted /srv/with blank',
      'node2.example /srv/a',
    ]);
    expect(parseEtab('')).toEqual([]);
  });

  const client = (name: string, ...options: readonly string[]) => ({client: name, options});
  it.each([
    [[client('10.0.0.0/24', 'rw')], {given: ['10.0.0.0/24'], missing: [], otherwise: []}],
    [[client('*', 'rw')], {given: [], missing: [], otherwise: ['* with ro']}],
    [[client('*', 'root_squash')], {given: [], missing: [], otherwise: ['* with no_root_squash']}],
    [[client('10.0.0.0/8'), client('*')], {given: ['*'], missing: ['10.0.0.0/8'], otherwise: []}],
    [[client('node2')], {given: ['node2'], missing: [], otherwise: []}],
    [[client('node')], {given: [], missing: ['node'], otherwise: []}],
  ])('says of %j', (clients, expected) => {
    expect(judgeShare({path: '/srv/a', clients}, parseEtab(etab))).toEqual(expected);
  });
});

const canShare = canEmulate && existsSync('/usr/sbin/exportfs');

describe.skipIf(!canShare)('a share of NFS', {timeout: 60_000}, () => {
  let folder: Folder;
  let host: EmulatedHost;
  let conf: string;

  beforeAll(async () => {
    folder = await makeFolder();
    host = new EmulatedHost(folder, 'node1', {programs: {}, own: ['/var/lib/nfs']});
    for (const path of ['data', 'node1/var/lib/nfs', 'node1/proc/fs/nfsd']) {
      await mkdir(`${folder.path}/${path}`, {recursive: true});
    }
    await folder.file('node1/var/lib/nfs/etab', '');
    conf = `[share#1]\ntype = nfs\npath = ${folder.path}/data/\n`;
  });

  afterAll(() => folder.remove());

  it('is given to each client, and taken back from all', async () => {
    const both = `${conf}opts = 10.9.0.0/24(rw,sync,no_subtree_check) *(ro)\n`;
    const [before, start, up] = await host.drive(
      both,
      {},
      'probe share#1',
      'start share#1',
      'probe share#1',
    );
    expect([before?.state, start?.kind]).toEqual(['down', 'done']);
    expect(up).toMatchObject({
      state: 'up',
      impaired: true,
      code: 'degraded',
      detail: naming('10.9.0.0/24, *'),
    });
    await folder.file('node1/proc/fs/nfsd/threads', '8\n');
    const [served] = await host.drive(both, {}, 'probe share#1');
    expect(served).not.toHaveProperty('impaired');

    const more = both.replace('*(ro)', '*(rw) 10.8.0.1(rw)');
    const [other] = await host.drive(more, {}, 'probe share#1');
    expect(other?.state).toBe('unknown');
    expect(other).toMatchObject({code: 'mismatch', detail: naming('10.8.0.1', '* with ro')});

    const story = ['stop share#1', 'probe share#1', 'stop share#1'];
    expect(await host.driven(more, ...story)).toEqual(['done', 'down', 'done']);
    expect(await folder.read('node1/var/lib/nfs/etab')).toBe('');
  });

  it('with an option that nobody knows, or without its folder, is not started', async () => {
    const [wrong] = await host.drive(`${conf}opts = *(ro,bogus)\n`, {}, 'start share#1');
    expect(wrong?.kind).toBe('failed');
    expect(wrong?.detail).toContain('unknown keyword "bogus"');
    const none = `[share#1]\npath = ${folder.path}/none\nopts = *(ro)\n`;
    const [missing, asked] = await host.drive(none, {}, 'start share#1', 'ready share#1');
    expect(asked).toMatchObject({word: 'not-ready', detail: naming(`${folder.path}/none`)});
    expect(missing).toMatchObject({
      kind: 'failed',
      code: 'absent',
      untouched: true,
      detail: naming(`${folder.path}/none`),
    });
  });
});

describe.skipIf(!canEmulate)('a flag and a folder', {timeout: 60_000}, () => {
  let folder: Folder;
  beforeAll(async () => (folder = await makeFolder()));
  afterAll(() => folder.remove());

  it('are there while the service runs, and from its first start on', async () => {
    await mkdir(`${folder.path}/node1/run`, {recursive: true});
    const host = new EmulatedHost(folder, 'node1', {programs: {}, own: ['/run']});
    const flag = '[fs#1]\ntype = flag\n';
    const story = ['probe fs#1', 'start fs#1', 'probe fs#1', 'start fs#1', 'stop fs#1'];
    expect(await host.driven(flag, ...story, 'probe fs#1', 'stop fs#1')).toEqual([
      'down',
      'done',
      'up',
      'done',
      'done',
      'down',
      'done',
    ]);
    const path = `${folder.path}/spool/in`;
    const own = `[fs#1]\ntype = directory\npath = ${path}\nuser = daemon\nperm = 750\n`;
    const [before, start, seen] = await host.drive(
      own,
      {},
      'probe fs#1',
      'start fs#1',
      'probe fs#1',
    );
    expect([before?.state, start?.kind, seen?.state]).toEqual(['n/a', 'done', 'n/a']);
    await folder.file('spool/file', '');
    const [taken] = await host.drive(own.replace('/in\n', '/file\n'), {}, 'start fs#1');
    expect(taken?.detail).toEqual(naming(`${folder.path}/spool/file`, 'not a directory'));
  });
});
