/** What `ha init` asks, and what it does with the answers. */

import {copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect, it} from 'vitest';
import {askForRest, chooseByOptions} from '../../../src/cli/first-steps/choose.ts';
import {emptyDisks, whyNotEmpty} from '../../../src/cli/first-steps/empty-disk.ts';
import {knownNeighbours, type Sight} from '../../../src/cli/first-steps/sight.ts';
import type {World} from '../../../src/cli/terminal/process-context.ts';
import {Place} from '../cli.ts';
import {naming} from '../../naming.ts';

const mib = 1_024 * 1_024;

function disk(name: string, content = Buffer.alloc(0)): string {
  const {directory} = new Place();
  const bytes = Buffer.alloc(mib);
  content.copy(bytes, 4_096);
  writeFileSync(join(directory, name), bytes);
  return join(directory, name);
}

const nothing: Sight = {interfaces: [], disks: [], neighbours: []};
const alone = {flags: {}, ownName: 'node1', openha: {nodes: null, monitor: false}};

/** Asks with these answers. `shown` is all that the person reads. */
async function ask(
  answers: readonly (string | null)[],
  sight: Partial<Sight>,
  given: Partial<typeof alone> | object = {},
): Promise<{flags: unknown; shown: string}> {
  let shown = '';
  const left = [...answers];
  const world = {
    stderr: {write: (text: string) => void (shown += text)},
    ask: (text: string) => {
      shown += `${text}\n`;
      return Promise.resolve(left.shift() ?? null);
    },
  } as unknown as World;
  const flags = await askForRest(world, {...alone, ...given}, {...nothing, ...sight});
  return {flags, shown};
}

describe('the questions of ha init', () => {
  const interfaces = [
    {name: 'eth0', address: '192.0.2.1'},
    {name: 'eth1', address: '198.51.100.1'},
  ];

  it('show what the machine sees, and take it at Enter', async () => {
    const shared = disk('shared');
    const {flags, shown} = await ask(['', '', '1'], {
      interfaces,
      disks: [shared],
      neighbours: ['node2'],
    });
    expect(flags).toEqual({nodes: 'node1', iface: 'eth0 eth1', disk: shared});
    expect(shown.replace(shared, 'DISK')).toMatchSnapshot();
  });

  it('come again after a wrong answer', async () => {
    const {flags, shown} = await ask(['node2', 'node1 ../b', 'node1, node2'], {});
    expect(flags).toEqual({nodes: 'node1, node2'});
    expect(shown).toMatchSnapshot();
  });

  it('take "none" for the disk, but not for the interfaces', async () => {
    const sight = {interfaces, disks: [disk('shared')]};
    const {flags, shown} = await ask(['', 'none', 'eth1', 'none'], sight);
    expect(flags).toEqual({nodes: 'node1', iface: 'eth1'});
    expect(shown.replace(sight.disks[0]!, 'DISK')).toMatchSnapshot();
  });

  it('end where the input ends, and after five wrong answers', async () => {
    expect((await ask([null], {})).flags).toBeNull();
    expect((await ask(['..', '..', '..', '..', '..', 'node1'], {})).flags).toBeNull();
  });

  it("leave out what an option or OpenHA's files say", async () => {
    const openha = {nodes: ['node1', 'node2'], monitor: true};
    expect(await ask([], {interfaces}, {openha})).toEqual({flags: {}, shown: ''});
    const flags = {nodes: 'node1', iface: 'eth0', disk: '/dev/x'};
    expect(await ask([], {interfaces, disks: ['/dev/y']}, {flags})).toEqual({flags, shown: ''});
  });
});

describe('ha init', () => {
  it('writes what the options say, and ha check accepts it', async () => {
    const place = new Place();
    const shared = disk('shared');
    const line = ['init', '--nodes', 'node1,node2', '--iface', 'lo', '--disk', shared];
    expect(await place.ha(line)).toMatchObject({exit: 0, stderr: ''});
    const text = readFileSync(`${place.env['HA_CONF']!}/cluster.conf`, 'utf8');
    expect(text).toContain(`\ndevice = ${shared}\n`);
    expect(text).toContain('\niface = lo\n');
    expect(await place.ha(['check'])).toMatchObject({exit: 0});
  });

  it('writes nothing if the person ends the questions', async () => {
    const place = new Place();
    const {exit, stderr} = await place.ha(['init'], {terminal: true});
    expect([exit, stderr.endsWith('Nothing was written.\n')]).toEqual([107, true]);
    expect((await place.ha(['status'])).stderr).toEqual(naming('ha init --conf /tmp/ha/conf'));
  });

  it("leaves nodes and heartbeats to OpenHA's files beside it", async () => {
    const place = new Place();
    const conf = place.env['HA_CONF']!;
    mkdirSync(conf);
    const examples = new URL('../../../conf/openha/', import.meta.url);
    for (const name of ['nodes', 'monitor'])
      copyFileSync(new URL(name, examples), join(conf, name));
    expect(await place.ha(['init'])).toMatchObject({exit: 0});
    expect(readFileSync(join(conf, 'cluster.conf'), 'utf8')).not.toMatch(/^(?:nodes|\[hb)/m);
    expect((await place.ha(['check'])).stdout).not.toContain('NODES_DIFFER');
    const other = await place.ha(['init', '--nodes', 'node1,node7']);
    expect([other.exit, other.stderr]).toEqual([2, expect.stringContaining('or omit --nodes')]);
  });

  it.each([
    [['--iface', 'eth0,eth0'], 'lists an interface twice'],
    [['--iface', 'eth0:1'], 'but contains "eth0:1"'],
    [['--disk', 'sdb'], 'an absolute path, but is "sdb"'],
    [['--disk', '/nowhere/sdb'], 'for heartbeats: ENOENT'],
  ])('refuses %j', async (options, expected) => {
    const {exit, stderr} = await new Place().ha(['init', ...options]);
    expect([exit, stderr]).toEqual([2, expect.stringContaining(expected)]);
  });
});

describe('a disk for heartbeats', () => {
  it('is one of zeros', async () => {
    expect(await whyNotEmpty(disk('empty'))).toBeNull();
    expect(await whyNotEmpty(disk('volume', Buffer.from('LABELONE')))).toMatchSnapshot();
    const {directory} = new Place();
    writeFileSync(join(directory, 'short'), 'x');
    expect(await whyNotEmpty(join(directory, 'short'))).toMatchSnapshot();
  });

  it('is offered once, under its best name', async () => {
    const {directory} = new Place();
    const [one, full] = [disk('one'), disk('full', Buffer.from('x'))];
    const names = {'scsi-1': one, 'wwn-0x1': one, 'wwn-0x2': full, 'lvm-pv-1': disk('other')};
    for (const [name, target] of Object.entries(names)) symlinkSync(target, join(directory, name));
    expect(await emptyDisks(directory)).toEqual([join(directory, 'wwn-0x1')]);
    expect(await emptyDisks('/nowhere')).toEqual([]);
  });
});

it('a neighbour is a name of /etc/hosts whose machine has answered', () => {
  const arp = [
    'IP address       HW type     Flags       HW address            Mask     Device',
    '192.0.2.2        0x1         0x2         02:00:00:00:00:02     *        eth0',
    '192.0.2.3        0x1         0x0         00:00:00:00:00:00     *        eth0',
  ].join('\n');
  const hosts = '127.0.0.1 localhost\n192.0.2.2\tnode2 node2.example # mine\n192.0.2.3 node3\n';
  expect(knownNeighbours(hosts, arp)).toEqual(['node2']);
});

describe('--addresses is compared with the addresses of this machine', () => {
  const choose = (addresses: string, localAddresses: readonly string[], ownName = 'a') =>
    chooseByOptions({
      flags: {nodes: 'a,b', addresses},
      openha: {nodes: null, monitor: false},
      ownName,
      localAddresses,
    });

  it.each([
    ['192.0.2.2,192.0.2.1', '192.0.2.1'],
    ['fd00::2,fd00:0::1', 'fd00::1'],
  ])('%s is refused on the machine %s', async (addresses, own) => {
    expect(await choose(addresses, ['198.51.100.1', own])).toEqual(
      naming('--addresses', addresses.split(',')[1]!),
    );
  });

  it.each([
    ['the right order', ['192.0.2.1'], 'a'],
    ['a machine whose address is not up yet', [], 'a'],
    ['two nodes on one machine', ['192.0.2.2', '192.0.2.1'], 'b'],
    ['a machine that is not a node', ['192.0.2.2'], 'c'],
  ])('%s is accepted', async (_, local, ownName) => {
    expect(await choose('192.0.2.1,192.0.2.2', local, ownName)).toMatchObject({nodes: ['a', 'b']});
  });
});
