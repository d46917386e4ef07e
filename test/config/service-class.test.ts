/** The class that follows from a service's resources, and the classes that are too weak for them. */

import {describe, expect, test} from 'vitest';
import {parseConfig} from '../../src/config/parse.ts';
import {accept, filesOf, parse, twoLinks, withDisk, type Texts} from './support.ts';

const database = '[app#1]\ntype = postgresql\ndata = /srv/db\nprograms = /opt\n';
const address = '[ip#1]\nipname = 10.0.0.9\nipdev = eth0\n';
const disk = '[fs#1]\ntype = ext4\ndev = /dev/sdb\nmnt = /mnt\n';
const volume = '[disk#1]\ntype = drbd\ndisk = /dev/vdb\nmnt = /srv/files\n';
const script = '[app#2]\nstart = /opt/a start\nstop = /opt/a stop\ncheck = /opt/a check\n';
const agent = (name: string): string => `[ocf#1]\ntype = ocf:heartbeat:${name}\n`;
const pair = 'nodes = node1 node2';
const trio = `${pair} node3`;

const fence = (node: string): string => `[fence#${node}]\nagent = fence_ipmilan\n`;
const three = `[cluster]\n${trio}\n[hb#1]\ntype = multicast\n`;
const clusters = {
  'nothing': twoLinks,
  'a disk': withDisk,
  'a disk and fencing': `${withDisk}${fence('node1')}${fence('node2')}`,
  'a disk and watchdogs': `${withDisk}[watchdog]\n`,
  'three nodes': three,
  'three nodes and a disk': `${three}[hb#3]\ntype = disk\ndevice = /dev/shared\n`,
  'three nodes and fencing': `${three}${fence('node1')}`,
  'three nodes and no_quorum = stop': three.replace('[hb#1]', 'no_quorum = stop\n$&'),
} as const;

function textsOf(cluster: keyof typeof clusters, service: string): Texts {
  const nodes = cluster.startsWith('three') ? trio : pair;
  const head = service.includes('nodes =') ? '[DEFAULT]' : `[DEFAULT]\n${nodes}`;
  return {'cluster.conf': clusters[cluster], 'db.conf': `${head}\n${service}`};
}

describe('without the keys class and no_quorum', () => {
  const server = `${address}${script}standby = yes\n`;

  test.each([
    ['a disk', 'a database', address + database + script, 'exclusive'],
    ['a disk', 'a database and a disk', disk + database, 'data'],
    ['a disk and fencing', 'a database', database, 'data'],
    ['a disk and watchdogs', 'a database', database, 'data'],
    ['nothing', 'a database', database, 'data'],
    ['three nodes and a disk', 'a database', database, 'exclusive'],
    ['three nodes and no_quorum = stop', 'a database', database, 'data, quorum'],
    ['a disk', 'a volume', volume, 'exclusive'],
    ['a disk', 'a volume and a database', volume + database, 'exclusive'],
    ['a disk', 'a volume and a disk', volume + disk, 'data'],
    ['a disk', 'a DRBD resource of the operator', '[disk#1]\ntype = drbd\nres = r0\n', 'data'],
    ['a disk and fencing', 'a volume', volume, 'data'],
    ['three nodes', 'a database', database, 'data'],
    ['nothing', 'an address and a standby server', server, 'address'],
    ['three nodes', 'an address', address, 'address'],
    ['a disk', 'an address', address, 'exclusive'],
    ['three nodes and fencing', 'an address', address, 'exclusive'],
    ['three nodes and no_quorum = stop', 'an address', address, 'exclusive, quorum'],
    ['nothing', 'an address and a disk', server + disk, 'data'],
    ['nothing', 'a server that moves', address + script, 'exclusive'],
    ['nothing', 'a server that moves on node2', `${server}standby@node2 = no`, 'exclusive'],
    ['nothing', 'a trigger on node2', `post_start@node2 = /opt/up\n${address}`, 'exclusive'],
    ['three nodes', 'a server that moves', script, 'exclusive, quorum'],
    ['three nodes', 'a server that is started by hand', `orchestrate = no\n${script}`, 'exclusive'],
    ['three nodes and a disk', 'a server that moves', script, 'exclusive'],
    ['three nodes and fencing', 'a server that moves', script, 'exclusive'],
  ] as const)('with %s, %s', (...[cluster, , service, expected]) => {
    const {services, quorum, digest} = accept(textsOf(cluster, service));
    expect(`${services[0]!.serviceClass}${quorum === null ? '' : ', quorum'}`).toBe(expected);
    expect(accept(textsOf(cluster, service), {nodeName: 'node2'}).digest).toBe(digest);
  });
});

describe('a written class that is weaker than data', () => {
  const [note, warning] = ['note HA_CONF_CLASS_LEASE_ALONE', 'warning HA_CONF_CLASS_WEAK'];
  const error = 'error HA_CONF_CLASS_UNSAFE';
  const exclusive = 'class = exclusive\n';
  const nfs = '[fs#1]\ntype = nfs4\ndev = filer:/srv\nmnt = /mnt\n';

  test.each([
    ['a PostgreSQL pair', 'a disk', exclusive + address + database + script, note],
    ['a pair with a disk', 'a disk', exclusive + disk + database, error],
    ['replication by a script', 'a disk', `${exclusive}${database}${script}copy = yes`, warning],
    ['a pair of class address', 'a disk', `class = address\n${database}`, error],
    ['a disk of class none', 'a disk', `class = none\n${disk}`, error],
    ['an agent that mounts a disk', 'a disk', exclusive + agent('Filesystem'), error],
    ['an unknown agent', 'a disk', exclusive + agent('anything'), warning],
    ['a network file system', 'a disk', exclusive + nfs, warning],
    ['two standbys', 'three nodes and a disk', exclusive + database, note],
    ['two standbys and quorum', 'three nodes and no_quorum = stop', exclusive + database, error],
    ['a volume', 'a disk', exclusive + volume, note],
    ['two sites', 'a disk', `nodes = node1\ndrpnodes = node2\n${exclusive}${database}`, error],
  ] as const)('is judged by the data: %s', (...[, cluster, service, expected]) => {
    const found = parse(textsOf(cluster, service))
      .findings.filter(({code}) => /^HA_CONF_CLASS_(?!NONE)/.test(code))
      .map(({severity, code}) => `${severity} ${code}`);
    expect(found).toEqual([expected]);
  });

  test('keeps an accepted service of 0.6 from starting by itself, and keeps its checksum', () => {
    const texts = textsOf('a disk', exclusive + disk);
    const risk = {'db.conf': `${texts['db.conf']}[accept]\nHA_CONF_CLASS_UNSAFE = It is scratch.`};
    const held = parseConfig(filesOf(texts), {isAccepted: true}).config!;
    const allowed = accept({...texts, ...risk});
    expect([held, allowed].map(({services}) => services[0]!.orchestrate)).toEqual(['no', 'ha']);
    expect(held.digest).toBe(allowed.digest);
  });
});

test('only for PostgreSQL and volumes does a missing proof suggest a lease alone', () => {
  const hintOf = (service: string): string =>
    parse(textsOf('nothing', service)).findings.find(({code}) => code === 'HA_CONF_PROOF_MISSING')!
      .hint;
  expect(hintOf(database)).toContain('a lease alone');
  expect(hintOf(disk + database)).not.toContain('a lease alone');
});

describe('volumes and read replicas', () => {
  test('a volume also mounts a file system, with the owner and the options of that section', () => {
    const text = `${volume}user = www-data\nmnt_opt = sync\nreplication_port = 7800`;
    expect(accept(textsOf('a disk', text)).services[0]!.resources).toMatchObject([
      {rid: 'disk#1', name: 'ha7800', below: '/dev/vdb', volumePort: 7800},
      {rid: 'fs#1.drbd', device: '/dev/drbd7800', options: ['sync'], owner: {user: 'www-data'}},
    ]);
  });

  test.each([
    ['three nodes and a disk', volume, 'exactly two nodes'],
    ['a disk', volume.replace('disk = /dev/vdb\n', ''), 'needs the key "disk"'],
    ['a disk', volume.replace('/dev/vdb', '/dev/vdb};'), 'needs the key "disk"'],
    ['a disk', `${volume}address@node1 = 10.0.0.1`, 'each node needs its own "address"'],
    ['a disk', volume + volume.replace('#1', '#2').replace('files', 'more'), '7789'],
    ['three nodes and a disk', `${database}read_replicas = node4`, 'not in "nodes"'],
    ['three nodes and a disk', `${database}read_replicas = node1`, 'preferred primary'],
  ] as const)('with %s, %j is refused', (cluster, service, why) => {
    const errors = parse(textsOf(cluster, service)).findings.filter(
      ({severity}) => severity === 'error',
    );
    expect(errors.map(({message}) => message).join()).toContain(why);
  });
});
