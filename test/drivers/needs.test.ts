/** What a driver says it would call, against the programs that `ha check` looks for. */

import {describe, expect, it} from 'vitest';
import {needsOf} from '../../src/drivers/types.ts';
import {createRegistry} from './all-drivers.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {accept, filesOf, twoLinks} from '../config/support.ts';
import {acceptsWeakClass} from '../accepted-risk.ts';

const {driverFor} = createRegistry({node: nodeName('node1')});

function described(sections: string): Readonly<Record<string, readonly string[]>> {
  const text = `[DEFAULT]\nnodes = node1 node2\nclass = none\n${sections}${acceptsWeakClass}`;
  const [service] = accept({'cluster.conf': twoLinks, 'web.conf': text}).services;
  const [resource] = service?.resources ?? [];
  if (resource === undefined) throw new Error('no resource');
  const driver = driverFor(resource);
  return {
    label: [driver.label(resource)],
    start: driver.describe(resource, 'start'),
    stop: driver.describe(resource, 'stop'),
    programs: needsOf(resource, filesOf({})).programs,
  };
}

const fs = (type: string, dev: string, more = ''): string =>
  `[fs#1]\ntype = ${type}\ndev = ${dev}\nmnt = /srv/a\n${more}`;
const rows = {
  'an address': '[ip#0]\nipname = 192.0.2.9\nipdev = eth0:1\nnetmask = 255.255.255.0\n',
  'a name': '[ip#0]\nipname = p26.example\nipdev = eth0\n',
  'an address of IPv6': '[ip#0]\nipname = 2001:DB8::9\nipdev = eth0\nnetmask = 64\n',
  'ext4': fs('ext4', '/dev/vg1/lv1', 'mnt_opt = noatime,acl\n'),
  'xfs': fs('xfs', '/dev/vg1/lv1'),
  'btrfs': fs('btrfs', '/dev/vg1/lv1'),
  'zfs': fs('zfs', 'tank/a', 'mnt_opt = ro\n'),
  'nfs': fs('nfs4', 'filer:/vol'),
  'tmpfs': fs('tmpfs', 'scratch', 'mnt_opt = size=1m\n'),
  'an old bind mount': fs('none', '/srv/b', 'mnt_opt = bind,ro\n'),
  'a loop device': '[disk#1]\ntype = loop\nfile = /srv/data.img\n',
  'a share': '[share#1]\npath = /srv/a\nopts = 10.0.0.0/24(rw,sync) *()\n',
  'a flag': '[fs#1]\ntype = flag\n',
  'a folder': '[fs#1]\ntype = directory\npath = /srv/a/\ngroup = www\nperm = 2775\n',
  'a logical volume': '[lv#1]\nvg = vg1\nname = data\n',
  'an array': `[md#1]\nuuid = ${'0'.repeat(32)}\ndegraded = yes\n`,
  'an encrypted device': '[disk#1]\ntype = crypt\ndev = /dev/a\nkey_file = /k\n',
  'devices': '[raw#1]\ndevs = /dev/a /dev/b\nuser = oracle\ngroup = dba\nperm = 660\n',
  'a pool of ZFS': '[zpool#1]\npoolname = tank\ndevs = /dev/disk/by-id\nmultihost = yes\n',
  'a volume group': '[vg#1]\nvgname = vgsvc1\n',
  'an old loop device': '[loop#1]\nfile = /srv/data.img\n',
};

describe('a resource', () => {
  it('says what it would call', async () => {
    const text = Object.entries(rows).flatMap(([title, conf]) => [
      `${title}:`,
      ...Object.entries(described(conf)).flatMap(([part, lines]) =>
        part === 'programs' ? [] : lines.map((line) => `  ${part} ${line}`),
      ),
    ]);
    await expect(`${text.join('\n')}\n`).toMatchFileSnapshot('needs.txt');
  });

  it.each(Object.entries(rows))('calls nothing that was not looked for: %s', (_, conf) => {
    const {start = [], stop = [], programs} = described(conf);
    const called = [...start, ...stop]
      .filter((line) => !line.startsWith('#'))
      .map((line) => line.split(' ')[0]!);
    expect(called.filter((program) => !programs?.includes(program))).toEqual([]);
  });
});
