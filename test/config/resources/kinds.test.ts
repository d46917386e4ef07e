/** Sections of addresses, disks and file systems: what is taken, what is said of the rest. */

import {describe, expect, it} from 'vitest';
import {accept, parse, twoLinks} from '../support.ts';
import {naming} from '../../naming.ts';
import {serviceDigest} from '../../../src/config/service/digest.ts';

const text = (sections: string): string =>
  `[DEFAULT]\nnodes = node1 node2\nclass = data\n${sections}`;

function resources(sections: string, nodeName = 'node1'): readonly unknown[] {
  const texts = {'cluster.conf': twoLinks, 'web.conf': text(sections)};
  return accept(texts, {nodeName}).services[0]!.resources;
}

/** Messages about the file, without place and hint. */
function said(sections: string): readonly string[] {
  const {findings} = parse({'cluster.conf': twoLinks, 'web.conf': text(sections)});
  return findings.filter(({file}) => file === 'web.conf').map(({message}) => message);
}

const ip = (lines: string): string => `[ip#0]\n${lines}`;
const fs = (lines: string): string => `[fs#0]\n${lines}`;

describe('[ip#N]', () => {
  it('is read as each node evaluates it', () => {
    const conf = ip(
      'ipname = 192.0.2.9\nipdev = eth0\nipdev@node2 = bond0:1\nnetmask = 255.255.255.0\n',
    );
    expect(resources(conf)).toMatchObject([
      {rid: 'ip#0', device: 'eth0', label: null, prefix: 24, checkCarrier: true},
    ]);
    expect(resources(conf, 'node2')).toMatchObject([{device: 'bond0', label: 'bond0:1'}]);
    expect(resources(ip('ipname = p26.example\nipdev = eth0\n'))).toMatchObject([
      {name: 'p26.example', address: null, prefix: null},
    ]);
  });

  it.each([
    [
      'ipname = 10.0.0.300\nipdev = eth0',
      '"ipname" must be an address or a host name, but is "10.0.0.300"',
    ],
    ['', '[ip#0] lacks the key "ipname"'],
    ['ipname = 192.0.2.9\n', '[ip#0] lacks the key "ipdev"'],
    ['ipname = -x-\nipdev = eth0\n', '"ipname" must be an address or a host name, but is "-x-"'],
    [
      'ipname = a\nipdev = et/h\n',
      '"ipdev" must be the name of an interface, at most 15 characters, but is "et/h"',
    ],
    [
      'ipname = a\nipdev = sixteen-letters1\n',
      '"ipdev" must be the name of an interface, at most 15 characters, but is "sixteen-letters1"',
    ],
    [
      'ipname = 192.0.2.9\nipdev = eth0\nnetmask = 255.0.255.0\n',
      '"netmask" must be a mask such as 255.255.255.0, or a prefix length, but is "255.0.255.0"',
    ],
    [
      'ipname = ::9\nipdev = eth0\nnetmask = 255.255.255.0\n',
      '"netmask" must be the length of an IPv6 prefix, 1 to 128, but is "255.255.255.0"',
    ],
  ])('says of %j: %s', (lines, expected) => {
    expect(said(ip(lines))).toContain(expected);
  });
});

describe('[ip#N] with type = carp', () => {
  const carp = (lines: string): string => ip(`type = carp\n${lines}`);
  const whole = 'ipname = 192.0.2.9\nipdev = eth0\nvhid = 7\npassword_file = /etc/ha/carp\n';

  it('is read with what CARP takes where nothing is written', () => {
    expect(resources(carp(whole))).toMatchObject([
      {rid: 'ip#0', type: 'ip.carp', device: 'eth0', vhid: 7, advbase: 1, advskew: 1, prefix: 32},
    ]);
  });

  it.each([
    ['ipname = 192.0.2.9\nipdev = eth0\n', '[ip#0] lacks the key "vhid"'],
    [
      `${whole}netmask = 33\n`,
      '"netmask" must be a mask such as 255.255.255.0, or a prefix length',
    ],
    [
      whole.replace('eth0', 'eth0:1'),
      '"ipdev" must be the name of an interface, at most 15 characters, but is "eth0:1"',
    ],
    [whole.replace('192.0.2.9', '2001:db8::9'), 'but is "2001:db8::9"'],
    [whole.replace('= 7', '= 256'), 'but is "256"'],
    [`${whole}advskew = 254\n`, 'but is "254"'],
    [
      'ipname = 192.0.2.9\nipdev = eth0\nvhid = 7\n',
      '[ip#0] lacks the key "password_file": ucarp needs a password',
    ],
  ])('says of %j: %s', (lines, expected) => {
    expect(said(carp(lines))).toContainEqual(expect.stringContaining(expected));
  });
});

describe('[fs#N]', () => {
  it('starts the parents before what is mounted below them, whatever the file says', () => {
    const one = (number: number, mnt: string): string =>
      `[fs#${number}]\ntype = xfs\ndev = /dev/vg/${number}\nmnt = ${mnt}\n`;
    const conf = one(1, '/srv/a/b/') + one(2, '/srv/a') + one(3, '/opt');
    expect(resources(conf)).toMatchObject([
      {rid: 'fs#3', mountPoint: '/opt'},
      {rid: 'fs#2', mountPoint: '/srv/a'},
      {rid: 'fs#1', mountPoint: '/srv/a/b'},
    ]);
  });

  it('may be a flag, or a folder after the file system that it lies in', () => {
    const folder = '[fs#1]\ntype = dir\npath = /srv/a/spool/\n';
    const conf = `${folder}[fs#2]\ntype = xfs\ndev = /dev/a\nmnt = /srv/a\n[fs#3]\ntype = flag\n`;
    expect(resources(conf)).toMatchObject([
      {rid: 'fs#2', type: 'fs'},
      {rid: 'fs#1', type: 'fs.directory', path: '/srv/a/spool', user: null, mode: null},
      {rid: 'fs#3', type: 'fs.flag', name: 'web.fs.3'},
    ]);
    const share = '[share#1]\npath = /srv/a/\nopts = *(ro) @net(rw,sync)\n';
    expect(resources(share)).toMatchObject([
      {
        type: 'share.nfs',
        path: '/srv/a',
        clients: [
          {client: '*', options: ['ro']},
          {client: '@net', options: ['rw', 'sync']},
        ],
      },
    ]);
  });

  it('starts a bind mount after the disk that has its folder', () => {
    const disk = (name: string, mnt: string): string => fs(`dev = /dev/${name}\nmnt = ${mnt}\n`);
    const bind = fs('type = bind\ndev = /srv/data/app\nmnt = /app\n');
    const all = [bind, disk('a', '/app/log'), disk('b', '/data'), disk('c', '/srv/data')].join('');
    let count = 0;
    const numbered = all.replaceAll('[fs#0]', () => `[fs#${(count += 1)}]`);
    expect(resources(numbered)).toMatchObject(
      ['/srv/data', '/app', '/app/log', '/data'].map((mountPoint) => ({mountPoint})),
    );
  });

  it('has one checksum, whether a bind mount starts before its disk or after it', () => {
    const bind = '[fs#1]\ntype = bind\ndev = /srv/app\nmnt = /app\n';
    const disk = '[fs#2]\ndev = /dev/a\nmnt = /srv\n';
    const texts = {'cluster.conf': twoLinks, 'web.conf': text(bind + disk)};
    const service = accept(texts).services[0]!;
    expect(service.resources).toMatchObject([{rid: 'fs#2'}, {rid: 'fs#1'}]);
    // Version 0.1 starts them by their mount points.
    const before = service.resources.toReversed();
    const variants = service.nodes.map((node) => ({node, resources: before}));
    expect(service.digest).toBe(serviceDigest(service, variants));
  });

  it('takes the old form of a bind mount', () => {
    const conf = fs('type = none\ndev = /a\nmnt = /b\nmnt_opt = ro,bind\n');
    expect(resources(conf)).toMatchObject([{fsType: 'bind', options: ['ro']}]);
  });

  it.each([
    ['', '[fs#0] lacks the key "dev"'],
    ['type = ext4\nmnt = /a\n', '[fs#0] lacks the key "dev"'],
    [
      'type = none\ndev = /a\nmnt = /b\n',
      'type = none is valid only for a bind mount, but "bind" is missing from the mount options ""',
    ],
    ['type = ext4\ndev = sdb\nmnt = /b\n', '"dev" must be an absolute path, but is "sdb"'],
    ['type = nfs\ndev = /a\nmnt = /b\n', '"dev" must be HOST:/PATH, but is "/a"'],
    ['type = zfs\ndev = /dev/a\nmnt = /b\n', '"dev" must be POOL/NAME, but is "/dev/a"'],
    ['type = ext4\ndev = /dev/x\nmnt = /\n', '"mnt" must be an absolute path, but is "/"'],
    [
      'type = ext4\ndev = /dev/x\nmnt = /a/../b\n',
      '"mnt" must be an absolute path, but is "/a/../b"',
    ],
  ])('says of %j: %s', (lines, expected) => {
    expect(said(fs(lines))).toContain(expected);
  });
});

describe('[disk#N]', () => {
  it.each(['[disk#1]\ntype = loop\n', '[loop#1]\n', '[loop#1]\ntype = loop\n'])(
    'is a loop device as %j',
    (head) => {
      expect(resources(`${head}file = /srv/i.img\n`)).toMatchObject([
        {type: 'disk.loop', file: '/srv/i.img'},
      ]);
    },
  );

  it.each(['[disk#1]\nname', '[disk#1]\ntype = lvm\nname', '[vg#1]\nvgname', '[vg#1]\nname'])(
    'is a volume group as %j',
    (head) => {
      expect(resources(`${head} = vg-svc.1\n`)).toMatchObject([
        {type: 'disk.vg', name: 'vg-svc.1'},
      ]);
      expect(said(`${head} = -vg\n`)).toContainEqual(naming('"-vg"', 'volume group'));
    },
  );

  it.each(['[disk#1]\ntype = zpool\nname', '[zpool#1]\npoolname', '[pool#1]\npoolname'])(
    'is a pool of ZFS as %j',
    (head) => {
      expect(resources(`${head} = tank.1\ndevs = /dev/b /dev/a /dev/b\n`)).toMatchObject([
        {type: 'disk.zpool', name: 'tank.1', devices: ['/dev/b', '/dev/a'], multihost: null},
      ]);
      expect(resources(`${head} = tank\nmultihost = no\n`)).toMatchObject([{multihost: false}]);
      expect(said(`${head} = raidz2\n`)).toContainEqual(naming('"raidz2"', 'ZFS pool'));
    },
  );

  it('is one or more resources of HAST', () => {
    expect(resources('[disk#1]\ntype = hast\nname = disk1 disk2 disk1\n')).toMatchObject([
      {type: 'disk.hast', names: ['disk1', 'disk2'], conf: '/etc/hast.conf', workerMs: 25_000},
    ]);
    expect(said('[disk#1]\ntype = hast\n')).toContain('[disk#1] lacks the key "name"');
    expect(said('[disk#1]\ntype = hast\nname = disk1,disk2\n')).toContainEqual(
      naming('"disk1,disk2"', 'HAST'),
    );
  });

  it('is a volume, an array, an encrypted device or a list of devices', () => {
    expect(resources('[lv#1]\nvg = vg1\nname = data\n')).toMatchObject([
      {type: 'disk.lv', group: 'vg1', name: 'data'},
    ]);
    const uuid = '8C9A6B3E-1c2d3e4f-01234567-89abcdef';
    expect(resources(`[md#1]\nuuid = ${uuid}\n`)).toMatchObject([
      {uuid: '8c9a6b3e:1c2d3e4f:01234567:89abcdef', device: 'web.md.1', degraded: false},
    ]);
    expect(resources('[disk#1]\ntype = crypt\ndev = /dev/a\nkey_file = /k\n')).toMatchObject([
      {type: 'disk.crypt', name: 'web.disk.1', keyFile: '/k'},
    ]);
    const raw = '[raw#1]\ndevs = /dev/b /dev/a\nperm = 0660\nscsireserv = yes\n';
    expect(resources(raw)).toMatchObject([
      {rid: 'raw#1pr', type: 'disk.scsireserv', below: [{path: '/dev/b'}, {path: '/dev/a'}]},
      {rid: 'raw#1', devices: ['/dev/b', '/dev/a'], user: null, mode: '0660'},
    ]);
  });

  it('of a file system may be named as in fstab', () => {
    const mounted = (dev: string): string => `[fs#1]\ntype = ext4\ndev = ${dev}\nmnt = /srv/a\n`;
    const device = (dev: string): unknown => resources(mounted(dev))[0];
    expect(device('LABEL=data/1')).toMatchObject({
      device: String.raw`/dev/disk/by-label/data\x2f1`,
    });
    expect(device('UUID=1-2')).toMatchObject({device: '/dev/disk/by-uuid/1-2'});
    expect(said(mounted('LABLE=data')).join()).toEqual(naming('"dev"', '"LABLE=data"'));
  });

  it('of DRBD is not kept up by standby: its copy follows without it', () => {
    const copy = '[drbd#1]\nres = r0\nalways_on = nodes\nport = 7789\n[app#1]\nstart = /a\n';
    expect(resources(copy)).toMatchObject([
      {rid: 'drbd#1', type: 'disk.drbd', name: 'r0', connectMs: 30_000, standby: false},
      {rid: 'app#1'},
    ]);
    expect(said(copy)).toContainEqual(naming('always_on', 'DRBD'));
  });

  it('is refused with a type that there is no driver for', () => {
    expect(said('[disk#1]\ntype = vxvol\n')).toContainEqual(
      naming(
        '[disk#1]',
        /hp3par scsireserv loop vg lvm lv md crypt raw zpool hast drbd,/,
        '"vxvol"',
      ),
    );
    expect(said('[vg#1]\n')).toContain('[vg#1] lacks the key "name"');
    expect(said('[loop#1]\n')).toContain('[loop#1] lacks the key "file"');
  });
});

describe('a service', () => {
  it('with a disk or a file system is of class data, with an address alone it is not', () => {
    const classOf = (sections: string): string | undefined => {
      const conf = `[DEFAULT]\nnodes = node1 node2\n${sections}`;
      return accept({'cluster.conf': twoLinks, 'web.conf': conf}).services[0]?.serviceClass;
    };
    expect(classOf('[loop#1]\nfile = /i\n')).toBe('data');
    expect(classOf(fs('type = tmpfs\ndev = x\nmnt = /x\n'))).toBe('data');
    expect(classOf(ip('ipname = 192.0.2.9\nipdev = eth0\n'))).toBe('address');
  });

  it('has another digest where what its nodes must agree on differs, and only there', () => {
    const digestOf = (sections: string): string =>
      accept({'cluster.conf': twoLinks, 'web.conf': text(sections)}).services[0]!.digest;
    const base = ip('ipname = 192.0.2.9\nipdev = eth0\n');
    expect(digestOf(base.replace('eth0', 'eth1'))).toBe(digestOf(base));
    expect(digestOf(base.replace('.9', '.10'))).not.toBe(digestOf(base));
    const disk = fs('type = xfs\ndev = /dev/a\nmnt = /a\n');
    expect(digestOf(disk.replace('/dev/a', '/dev/b'))).not.toBe(digestOf(disk));
    expect(digestOf(`${disk}stat_timeout = 9s\n`)).toBe(digestOf(disk));
  });
});

describe('[container#N]', () => {
  const lxc = '[container#0]\ntype = lxc\n';

  it('is a container of LXC that has the name of its service', () => {
    expect(resources(lxc)).toMatchObject([{type: 'container.lxc', name: 'web', folder: null}]);
    const place = 'container_data_dir = /srv/lxc\ncf = /srv/c1\n';
    const own = `${lxc}name = c1\n${place}ping = 192.0.2.9\n`;
    expect(resources(own)).toMatchObject([
      {name: 'c1', folder: '/srv/lxc', configFile: '/srv/c1', ping: '192.0.2.9'},
    ]);
    expect(said('[container#0]\ntype = kvm\n')).toContainEqual(
      naming('[container#0]', 'lxc docker podman oci,', '"kvm"'),
    );
  });

  it('holds an OCF agent, with the parameters for the host inside', () => {
    const agent = '[ocf#1]\ntype = heartbeat:Dummy\nstate = /a\nstate@encapnodes = /b\n';
    expect(resources(`encapnodes = c1\n${agent}encap = yes\n${lxc}`)[1]).toMatchObject({
      parameters: new Map([['state', '/b']]),
    });
  });

  it('holds what runs inside of it, as the host inside reads it', () => {
    const app = '[app#1]\nstart = /bin/a\nstart@encapnodes = /bin/b\nstop = /bin/c\n';
    const both = `encapnodes = c1\n${app}encap = yes\n${lxc}`;
    expect(resources(both)).toMatchObject([
      {rid: 'container#0', encap: false},
      {rid: 'app#1', encap: true, start: ['/bin/b']},
    ]);
    expect(resources(`encapnodes = c1\n${app}${lxc}`)).toMatchObject([
      {rid: 'container#0'},
      {encap: false, start: ['/bin/a']},
    ]);
    const second = `${lxc}${lxc.replace('#0', '#1')}${app}`;
    expect(resources(`${second}encap = container#1\n`)[2]).toMatchObject({inside: 'container#1'});
    expect(said(`${second}encap = container#2\n`)).toContainEqual(
      naming('app#1', 'encap = container#2', 'LXC'),
    );
    const off = `${both}disable = yes\n`;
    expect(resources(off)).toMatchObject([{disabled: true}, {rid: 'app#1', disabled: true}]);
  });

  it.each([
    [
      '[fs#1]\ntype = flag\n',
      'fs#1 cannot run inside a container: resources of type fs.flag work only on the host',
    ],
    [
      '[fs#1]\ntype = btrfs\ndev = /dev/sdb\nmnt = /srv\n',
      'fs#1 cannot run inside a container: btrfs and ZFS must be mounted on the host. ' +
        'To use the mount in the container, add a second [fs#N] ' +
        'with type = bind, or use lxc.mount.entry',
    ],
    [
      '[systemd#1]\nunit = a\nstandby = yes\n',
      'systemd#1 cannot run inside a container: it is a standby resource',
    ],
    [
      '[app#1]\nstart = /a\nuser = www\n',
      'app#1 cannot run inside a container: ha cannot look up the group of the user inside ' +
        'the container. Set the key "group" too',
    ],
    [
      '[container#1]\ntype = lxc\n[app#1]\nstart = /a\n',
      'app#1 is configured to run inside an LXC container, but "encap" does not say ' +
        'which container (the service has container#0 container#1)',
    ],
  ])('refuses %j inside', (section, expected) => {
    expect(said(`${lxc}${section}encap = yes\n`)).toContain(expected);
  });
});

describe('[container#N] of an image', () => {
  const image = '[container#1]\ntype = docker\nimage = nginx:1\n';

  it('is read with the old names, and has no network unless one is named', () => {
    const old = "[container#1]\ntype = podman\nrun_image = a\nrun_command = b 'c d'\nnet = host\n";
    expect(resources(old)).toMatchObject([
      {engine: 'podman', image: 'a', command: ['b', 'c d'], options: ['--network=host']},
    ]);
    expect(resources(`${image}privileged = yes\nvolume_mounts = /a:/b /c:/d\n`)).toMatchObject([
      {
        name: 'web.container.1',
        options: ['--privileged', '--network=none', '--volume=/a:/b', '--volume=/c:/d'],
      },
    ]);
  });

  it('needs the container whose namespace it shares', () => {
    const shares = '[container#2]\ntype = docker\nimage = b\npidns = container#1\n';
    expect(resources(`${image}${shares}`)).toMatchObject([
      {requires: []},
      {requires: [{rid: 'container#1', states: ['up', 'stdby up']}]},
    ]);
    expect(said(shares)).toContainEqual(naming('container#2 requires container#1'));
  });

  it.each(['--restart=no', '--restart no'])('accepts run_args = %s', (words) => {
    expect(resources(`${image}run_args = ${words}\n`)).toMatchObject([{rid: 'container#1'}]);
  });

  it.each([
    [
      'run_args = --restart=always',
      '"run_args" contains "--restart=always", but only ha may restart',
    ],
    [
      'run_args = --restart always',
      '"run_args" contains "--restart=always", but only ha may restart',
    ],
    ['run_args = --restart=no --restart=always', 'contains "--restart=always", but only ha'],
    ['command = a | b', 'command cannot be split into words'],
    ['image@node1 = -v', '"image" must be the name of an image, but is "-v"'],
  ])('refuses %j', (line, expected) => {
    expect(said(`${image}${line}\n`).join('\n')).toContain(expected);
  });
});
