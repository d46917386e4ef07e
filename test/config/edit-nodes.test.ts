import {describe, expect, test} from 'vitest';
import {
  addNode,
  addToServices,
  removeNode,
  replaceNode,
  addReadReplica,
} from '../../src/config/edit/nodes.ts';
import type {Result} from '../../src/base/common/result.ts';
import {naming} from '../naming.ts';
import {accept} from './support.ts';

type Texts = Readonly<Record<string, string>>;

const cluster = `[cluster]
nodes = node1 node2   # the first two
  node3
peer_port@NODE2 = 7000

[hb#1]
type = unicast
address@node1 = 10.0.0.1
address@node2 = 10.0.0.2 # rack 4
address@node3 = 10.0.0.3

[hb#2]
type = disk
device = /dev/sdb

[fence#node2]
command = /opt/off 2
verify = exit

[fence#node2.2]
command = /opt/pdu 2
verify = exit

# The last one.
[fence#node3]
command = /opt/off node2
verify = exit
`;
const web = `[DEFAULT]
nodes = "node2 node1 node3"
constraints = $("{nodename}" in ("node1", "node2"))
[app#1]
start = /bin/start node2
start@node2 = /bin/other
`;
const db = '[DEFAULT]\nnodes = node1\ndrpnodes = node2\n[app#1]\nstart = /bin/true\n';
const files = {'cluster.conf': cluster, 'web.conf': web, 'db.conf': db};

const mapOf = (texts: Texts): ReadonlyMap<string, string> => new Map(Object.entries(texts));

function after(texts: Texts, edit: Result<ReadonlyMap<string, string>, unknown>): Texts {
  if (!edit.ok) throw new Error(JSON.stringify(edit.error));
  return {...texts, ...Object.fromEntries(edit.value)};
}

function slotsOf(texts: Texts): object {
  const {slotBlock, slotBlocks} = accept(texts).disks[0]!;
  return {...Object.fromEntries(slotBlock), size: slotBlocks};
}

const onDisk = (nodes: string, keys = ''): Texts => ({
  'cluster.conf': `[cluster]\nnodes = ${nodes}\n[hb#2]\ntype = disk\ndevice = /dev/sdb\n${keys}`,
});

describe('replacing a node', () => {
  test('changes its name where it means the node, and nothing else', () => {
    const changed = replaceNode(mapOf(files), {from: 'node2', to: 'new'});
    const renamed = (text: string): string => text.replaceAll(/(?<!(?:off|start) )node2/gi, 'new');
    expect(Object.fromEntries(changed)).toEqual({
      'cluster.conf': renamed(cluster),
      'web.conf': renamed(web),
      'db.conf': renamed(db),
    });
    expect(slotsOf(Object.fromEntries(changed))).toEqual({node1: 0, new: 64, node3: 128, size: 64});
  });

  test('prefers what is already written for the new node', () => {
    const own = cluster.replace('\n[hb#2]', 'address@new = 10.0.0.9\n$&');
    const texts = {'cluster.conf': `${own}[fence#new]\ncommand = /opt/off 9\nverify = exit\n`};
    const config = accept(
      Object.fromEntries(replaceNode(mapOf(texts), {from: 'node2', to: 'new'})),
    );
    expect([...config.links[0]!.ends.values()][1]?.address).toBe('10.0.0.9');
    expect(config.fences.map(({node}) => node).toSorted()).toEqual(['new', 'node3']);
  });

  test('follows in the files of OpenHA and in parents', () => {
    const texts = {
      'nodes': 'a\nb\n',
      'monitor': '# b\nb  net eth0 239.1.1.1 1234 10\n',
      'services': 'b\t/opt/b\ta\tb\t/bin/true\n',
      'x.conf': '[DEFAULT]\nparents = b@b b\n',
    };
    expect(Object.fromEntries(replaceNode(mapOf(texts), {from: 'b', to: 'c'}))).toEqual({
      'nodes': 'a\nc\n',
      'monitor': '# b\nc  net eth0 239.1.1.1 1234 10\n',
      'services': 'b\t/opt/b\ta\tc\t/bin/true\n',
      'x.conf': '[DEFAULT]\nparents = b@c b\n',
    });
  });
});

describe('removing a node', () => {
  test('removes what was written for it, and keeps the comments and the other slots', () => {
    const texts = after(files, removeNode(mapOf(files), 'node2'));
    expect(texts['cluster.conf']).toBe(
      cluster
        .replace(' node2   #', '   #')
        .replaceAll(/.*@node2.*\n/gi, '')
        .replace(/\[fence#node2\][^]*(?=# The last)/, '')
        .replace('/dev/sdb\n', '$&slot@node1 = 0\nslot@node3 = 128\n'),
    );
    expect(texts['web.conf']).toBe(web.replace('"node2 ', '"').replace(/start@.*\n/, ''));
    expect(texts['db.conf']).toBe(db.replace('drpnodes = node2\n', ''));
    expect(slotsOf(texts)).toEqual({node1: 0, node3: 128, size: 64});
  });

  test('writes no slots for the last node, and drops its continuation line', () => {
    const text = after(files, removeNode(mapOf(files), 'node3'))['cluster.conf'];
    expect(text).toMatch(/two\npeer_port/);
    expect(text).not.toMatch(/slot|node3/);
  });

  test('keeps the size of slots that were closer together', () => {
    const keys = 'slot@node1 = 0\nslot@node2 = 8\nslot@node3 = 16\n';
    const texts = onDisk('node1 node2 node3', keys);
    const left = after(texts, removeNode(mapOf(texts), 'node2'));
    expect(slotsOf(left)).toEqual({node1: 0, node3: 16, size: 8});
  });

  test.each([
    ['x.conf', '[DEFAULT]\nnodes = node2\n', 'x.conf:2'],
    ['x.conf', '[DEFAULT]\nnodes = node1\nparents = db@node2\n', 'x.conf:3'],
    ['services', 'x /opt/x node1 node2 /bin/true\n', 'services:1'],
  ])('is refused if %s has %j', (file, text, place) => {
    expect(removeNode(mapOf({...files, [file]: text}), 'node2')).toMatchObject({
      error: {message: naming(place, 'node2')},
    });
  });
});

describe('adding a node', () => {
  test('appends it to the list, also on a continuation line and in the file of OpenHA', () => {
    const texts = {...files, nodes: 'node1\nnode2\nnode3'};
    expect(after({}, addNode(mapOf(texts), 'new'))).toEqual({
      'cluster.conf': cluster.replace('  node3\n', '  node3 new\n'),
      'nodes': 'node1\nnode2\nnode3\nnew\n',
    });
    expect(after({}, addNode(mapOf(texts), 'node2'))).toEqual({});
  });

  test('widens only the services that run on all other nodes', () => {
    expect(Object.fromEntries(addToServices(mapOf(files), 'new'))).toEqual({
      'web.conf': web.replace('node3"', 'node3 new"'),
    });
    const pair = {...onDisk('node1 node2'), 'db.conf': db};
    expect(addToServices(mapOf(pair), 'node2').size).toBe(0);
  });

  test('leaves a service with a DRBD volume at its two nodes', () => {
    const volume = '[DEFAULT]\nnodes = node1 node2\n[disk#1]\ntype = drbd\nmnt = /srv\n';
    expect(addToServices(mapOf({...onDisk('node1 node2'), 'a.conf': volume}), 'new').size).toBe(0);
  });

  test('gives a read replica only to the databases, and takes it away again', () => {
    const database = '[DEFAULT]\nnodes = node1 node2\n[app#1]\ntype = postgresql\n';
    const before = {...onDisk('node1 node2 new'), 'web.conf': web, 'pg.conf': database};
    const added = after({}, addReadReplica(mapOf(before), 'new'));
    expect(added).toEqual({
      'pg.conf': `${database.replace('node2', '$& new')}read_replicas = new\n`,
    });
    const both = mapOf({...before, ...added});
    expect(after({}, addReadReplica(both, 'new'))).toEqual(added);
    expect(after({}, removeNode(both, 'new'))['pg.conf']).toBe(database);
    expect(addReadReplica(mapOf({'web.conf': web}), 'new').ok).toBe(false);
  });

  test.each([
    ['old node1 node2', {node1: 64, node2: 128, new: 0}],
    ['node1 old node2', {node1: 0, node2: 128, new: 64}],
    ['node1 node2 old', {node1: 0, node2: 64, new: 128}],
  ])('gives it the slot that a removed node has left: %s', (nodes, slots) => {
    const left = after({}, removeNode(mapOf(onDisk(nodes)), 'old'));
    expect(slotsOf(after({}, addNode(mapOf(left), 'new')))).toEqual({...slots, size: 64});
  });

  test('takes no blocks outside the written slots by itself', () => {
    const texts = onDisk('node1 node2', 'slot@node1 = 640\nslot@node2 = 704\n');
    expect(addNode(mapOf(texts), 'new')).toMatchObject({
      error: {hint: naming('--kw hb#2.slot=768')},
    });
  });
});
