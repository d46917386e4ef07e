/** Ordinary spellings of the three generations of OpenSVC, each with its reading here. */

import {describe, expect, it} from 'vitest';
import {decodeText} from '../../../src/config/io/decode-text.ts';
import {parse, render, twoLinks} from '../support.ts';
import {rsyncArguments} from '../../../src/drivers/copy/rsync/driver.ts';
import {accepted, readService} from './read.ts';
import {systemOf} from '../../os/systems.ts';

const head = '[DEFAULT]\nnodes = node1 node2\n';
const app = '[app#1]\nstart = /opt/mail start\nstop = /opt/mail stop\ncheck = /opt/mail status\n';

describe('a service file', () => {
  it.each([
    [
      'the own options of rsync',
      '[sync#1]\ntype = rsync\nsrc = /srv/mail/\ndst = /srv/mail\n' +
        'target = nodes\nexclude = --exclude=spool --include "a b"\n',
      {rid: 'sync#1', exclude: ['--exclude=spool', '--include=a b']},
    ],
    [
      'names of keys of version 3',
      '[ip#1]\nname = 192.0.2.7\ndev = eth0\ndev@node2 = eth1\n',
      {rid: 'ip#1', name: '192.0.2.7', device: 'eth0'},
    ],
    [
      'arrays of version 3',
      '[sync#1]\ntype = hp3par\narray@node1 = a1\narray@node2 = a2\n' +
        'group@node1 = mail\ngroup@node2 = mail.r2\nmode = async\nmax_delay = 2h\n',
      {rid: 'sync#1', here: {group: 'mail'}, delayMs: 7_200_000},
    ],
    [
      'a mount without a type',
      '[fs#1]\ndev = /dev/vg1/mail\nmnt = /srv/mail\nmnt_opt = noatime\n',
      {rid: 'fs#1', fsType: 'auto'},
    ],
    [
      'a share without a type',
      '[fs#1]\ndev = nas:/mail\nmnt = /srv/mail\n',
      {rid: 'fs#1', fsType: 'nfs'},
    ],
    [
      'the owner of a mount',
      '[fs#1]\ntype = xfs\ndev = /dev/vg1/mail\nmnt = /srv/mail\nuser = mail\nperm = 750\n',
      {rid: 'fs#1', owner: {user: 'mail', group: null, mode: '750'}},
    ],
    [
      'a value between backquotes',
      '[app#9]\nstart = `\n  /opt/relay\n  --port 25\n`\nstop = yes\nscript = /opt/relay\n',
      {rid: 'app#9', start: ['/opt/relay', '--port', '25']},
    ],
    [
      'quotes around a command',
      '[app#9]\nstart = "/opt/relay start"\nstop = "/opt/my relay"\n',
      {rid: 'app#9', start: ['/opt/relay', 'start'], stop: ['/opt/my relay']},
    ],
    [
      'limits with units',
      '[app#9]\nstart = /opt/relay\nlimit_nofile = 10k\nlimit_cpu = 1h\n',
      {
        rid: 'app#9',
        runAs: {
          limits: new Map([
            ['cpu', 3600],
            ['nofile', 10_240],
          ]),
        },
      },
    ],
    [
      'the folder of the launchers',
      '[app#9]\nscript = {initd}/relay\nstart = 10\n',
      {rid: 'app#9', start: ['/etc/ha/web.d/relay', 'start']},
    ],
    [
      'the folder of the agent',
      '[app#9]\nstart = {var}/relay {private_var}\n',
      {rid: 'app#9', start: ['/var/lib/opensvc/relay', '/var/lib/opensvc/svc/web']},
    ],
    [
      'quotes around whole values',
      '[disk#1]\ntype = "vg"\nname = "vgmail"\n',
      {rid: 'disk#1', type: 'disk.vg', name: 'vgmail'},
    ],
    [
      'the device of a volume',
      '[disk#1]\ntype = lv\nvg = vg1\nname = mail\n' +
        '[fs#1]\ntype = ext4\ndev = {disk#1.exposed_devs[0]}\nmnt = /srv/mail\n',
      {rid: 'fs#1', device: '/dev/vg1/mail'},
    ],
    [
      'a program without a path',
      '[app#9]\nstart = systemctl start postfix\n',
      {rid: 'app#9', start: ['systemctl', 'start', 'postfix']},
    ],
    [
      'a task that runs as a user',
      '[task#1]\ncommand = /opt/report\nuser = mail\nlimit_nofile = 10k\n',
      {rid: 'task#1', runAs: {user: 'mail', limits: new Map([['nofile', 10_240]])}},
    ],
    [
      'an address that version 3 has chosen',
      '[ip#1]\nnetwork = lan\naddr = 192.0.2.7\ndev = eth0\n',
      {rid: 'ip#1', name: '192.0.2.7'},
    ],
    [
      'an address inside a container without a netmask',
      '[container#0]\ntype = podman\nimage = pause\nnetns = none\n' +
        '[ip#1]\ntype = netns\nnetns = container#0\nname = 192.0.2.7\ndev = br0\n',
      {rid: 'ip#1', plug: {prefix: null}},
    ],
    [
      'an address inside a container that the network assigns',
      '[container#0]\ntype = podman\nimage = pause\nnetns = none\n' +
        '[ip#1]\ntype = netns\nnetns = container#0\nnetwork = default\n',
      {rid: 'ip#1', plug: null, joined: {network: 'default', ports: []}},
    ],
    ['a task of the host', '[task#1]\ntype = host\ncommand = /opt/report\n', {rid: 'task#1'}],
    [
      'a local volume below a replicated disk',
      '[disk#1]\ntype = lv\nvg = vg1\nname = mail\n' +
        'standby = true\n[disk#2]\ntype = drbd\nres = mail\ndisk = /dev/vg1/mail\n',
      {rid: 'disk#1', standby: true},
    ],
  ])('may have %s', (_, text, expected) => {
    const {resources} = accepted(`${head}${app}${text}`);
    expect(resources.find(({rid}) => rid === expected.rid)).toMatchObject(expected);
  });

  it('passes the own options of rsync on unchanged', () => {
    const text = `${head}${app}[sync#1]\nsrc = /srv/a/\ndst = /srv/a\ntarget = nodes\n`;
    const {resources} = accepted(`${text}exclude = --exclude=cache --exclude log tmp\n`);
    const copy = resources.find((one) => one.type === 'task.rsync')!;
    const filters = rsyncArguments(copy, null).filter((word) => word.startsWith('--exclude'));
    expect(filters).toEqual(['--exclude=cache', '--exclude=log', '--exclude=tmp']);
  });

  it.each(['[default]', '[Default]'])('may begin with %s', (name) => {
    const {nodes} = accepted(`${name}\nnodes = "node1 node2"\n${app}`);
    expect(nodes).toEqual(['node1', 'node2']);
  });

  it('without nodes may run on all of them, which is told', () => {
    const {service, codes} = readService(app);
    expect(service?.nodes).toEqual(['node1', 'node2']);
    expect(codes).toEqual(['0 HA_CONF_ALL_NODES']);
    expect(readService(`[DEFAULT]\nnode = node1\n${app}`).service).toBeNull();
    expect(readService(`[DEFUALT]\nnodes = node1\n${app}`).service).toBeNull();
  });

  it('may list the nodes of a setting, as 1.x does', () => {
    const section = (number: number, lines: string): string =>
      `[app#${number}]\nstart = /opt/a${number}\ncheck = /opt/a${number}\n${lines}\n`;
    const text = [
      section(2, 'disable_on = node2'),
      section(3, 'disable = true\nenable_on = node1'),
      section(4, 'disable_on = nodes'),
      section(5, 'optional_on = NODE1\nmonitor_on = node2'),
    ].join('');
    const on = (nodeName: string): readonly string[] => {
      const {resources} = accepted(`${head}${app}${text}`, {nodeName});
      return resources.map(({rid, disabled, optional, monitor}) =>
        [rid, disabled && 'off', optional && 'optional', monitor && 'monitor']
          .filter((word) => word !== false)
          .join(' '),
      );
    };
    expect(on('node1')).toEqual(['app#1', 'app#2', 'app#3', 'app#4 off', 'app#5 optional']);
    expect(on('node2')).toEqual(['app#1', 'app#2 off', 'app#3 off', 'app#4 off', 'app#5 monitor']);
  });

  it('is told where a command ends before a semicolon', () => {
    const at = (line: string): readonly string[] => readService(`${head}[app#1]\n${line}\n`).codes;
    expect(at('start = /opt/db start ; /opt/mail start')).toContain('4 HA_CONF_SHELL');
    expect(at('start = /opt/db start ; systemctl start mail ; true')).toContain('4 HA_CONF_SHELL');
    expect(at('start = /opt/db start ; wakes the database')).toContain('4 HA_CONF_COMMENT');
    expect(at('start = /opt/db start # wakes the database')).toEqual(['3 HA_CONF_NO_CHECK']);
    expect(at('start = /opt/db "a ; b"')).toEqual(['3 HA_CONF_NO_CHECK']);
  });

  it('may have the settings of a reservation in a section of its own', () => {
    const disk = '[disk#1]\ntype = vg\nname = vgmail\nscsireserv = true\n';
    const keys = 'prkey@node1 = 0xa1\nprkey@node2 = 0xa2\n';
    const {resources} = accepted(`${head}${disk}[disk#1pr]\ntype = disk\nmonitor = true\n${keys}`);
    expect(resources.map(({rid, monitor}) => `${rid} ${monitor}`)).toEqual([
      'disk#1pr true',
      'disk#1 false',
    ]);
    expect(resources[0]).toMatchObject({below: [{kind: 'group', name: 'vgmail'}]});
    const idle = readService(`${head}[disk#1]\ntype = vg\nname = a\n[disk#1pr]\nmonitor = yes\n`);
    expect(idle.codes).toEqual(['6 HA_CONF_NOT_USED']);
    expect(idle.service?.resources).toHaveLength(1);
  });

  it('may copy images of containers, which is not needed here', () => {
    const {service, codes} = readService(`${head}${app}[sync#0]\ntype = docker\ntarget = nodes\n`);
    expect(service?.resources).toHaveLength(1);
    expect(codes).toEqual(['7 HA_CONF_NOT_USED']);
  });

  it.each([
    ['[fs#1]\ndev = /dev/a\nmnt = /a\nmnt_opt = ro\nmnt_opt@node2 =\n', '11 HA_CONF_BAD_VALUE'],
    [
      '[disk#1]\ntype = md\nuuid = 5fb1b0c4:4be2a1f6:0f3c92d8:a1b2c3d4\nuuid@node1 =\n',
      '10 HA_CONF_BAD_VALUE',
    ],
  ])('is refused if it would run in another way: %j', (section, code) => {
    const {service, codes} = readService(`${head}${app}${section}`);
    expect(service).toBeNull();
    expect(codes).toContain(code);
  });

  it('may have nodes for an agent inside its container', () => {
    const {service, codes} = readService(`${head}nodes@encapnodes = vm1\n${app}`);
    expect(service?.nodes).toEqual(['node1', 'node2']);
    expect(codes).toEqual(['3 HA_CONF_NOT_USED']);
  });

  it.each([
    ['type = loop\nfile = /srv/a.img', '/srv/a.img'],
    ['type = drbd\nres = {svcname}', '/dev/drbd/by-res/web/0'],
  ])('may mount the device of a disk that is not up yet: %j', (disk, device) => {
    const mount = '[fs#1]\ntype = ext4\ndev = {disk#1.exposed_devs[0]}\nmnt = /srv/a\n';
    const {resources} = accepted(`${head}[disk#1]\n${disk}\n${mount}`);
    expect(resources[1]).toMatchObject({device, mountPoint: '/srv/a'});
  });

  it.each([
    ['type = drbd\nres = r0', '/dev/drbd0'],
    ['type = loop\nfile = /srv/a.img', 'the image file itself'],
  ])('may not use this device where its driver does not look for it: %j', (disk, hint) => {
    const device = '{disk#1.exposed_devs[0]}';
    const mount = `[fs#1]\ntype = ext4\ndev = ${device}\nmnt = /srv/a\n`;
    const elsewhere = [
      `[disk#2]\ntype = raw\ndevs = ${device}\n`,
      `[app#1]\nstart = /opt/a ${device}\n`,
      `${mount}[app#1]\nstart = /opt/a {fs#1.dev}\n`,
      `[app#1]\nstart = /opt/a {fs#1.dev}\n${mount}`,
    ];
    for (const section of elsewhere) {
      const {service, findings} = readService(`${head}[disk#1]\n${disk}\n${section}`);
      expect(service).toBeNull();
      const errors = findings.filter(({severity}) => severity === 'error');
      expect(errors.map(({code}) => code)).toEqual(['HA_CONF_REFERENCE']);
      expect(errors[0]?.hint).toContain(hint);
    }
  });

  it('may have keys without a value where OpenSVC writes them', () => {
    const lists = 'drpnode =\ndrpnodes =\nencapnodes =\n';
    const mount = '[fs#1]\ntype = ext4\ndev = /dev/vg1/a\nmnt = /srv/a\n';
    const pause = '[container#1]\ntype = podman\nimage = a\nsecrets_environment =\n';
    const array = '[disk#1]\ntype = md\nuuid =\ndevs = /dev/sda /dev/sdb\n';
    const {service, codes} = readService(`${head}${lists}${array}${mount}always_on =\n${pause}`);
    expect(service?.resources).toMatchObject([
      {rid: 'disk#1', uuid: null, members: ['/dev/sda', '/dev/sdb']},
      {rid: 'fs#1', standby: false},
      {rid: 'container#1'},
    ]);
    expect(codes).toEqual([]);
  });

  it('may have "kill" in a section that does not use it', () => {
    expect(readService(`${head}${app}kill = parent\n`).codes).toEqual(['7 HA_CONF_NOT_USED']);
  });

  it('may refer to the cluster', () => {
    const echo = '[app#1]\nstart = /opt/a {clusterid} {cluster.id} {clusterdrpnodes}\n';
    const [plain] = accepted(`${head}${echo}`).resources;
    const uuid = '[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-8[0-9a-f]{3}-[0-9a-f]{12}';
    const words = (plain as {readonly start: readonly string[]}).start.join(' ');
    expect(words).toMatch(new RegExp(`^/opt/a (${uuid}) \\1$`));
    const cluster = twoLinks.replace('[cluster]', '[cluster]\nid = 5a6b\ndrpnodes = node3');
    const {config, findings} = parse({'cluster.conf': cluster, 'web.conf': `${head}${echo}`});
    expect(config?.services[0]?.resources).toMatchObject([
      {start: ['/opt/a', '5a6b', '5a6b', 'node3']},
    ]);
    expect(findings.filter(({file}) => file === 'cluster.conf')).toEqual([]);
  });

  it('is told where to write the addresses of name servers', () => {
    const {codes, findings} = readService(`${head}[app#1]\nstart = /opt/a {dns[0]}\n`);
    expect(codes).toEqual(['4 HA_CONF_REFERENCE']);
    expect(findings[0]?.hint).toMatchSnapshot();
  });

  it('is told that a program in the foreground needs Linux', () => {
    const text = `${head}[app#1]\ntype = simple\nstart = /opt/web\n`;
    const codesOn = (platform: NodeJS.Platform): readonly string[] =>
      readService(text, {platform, system: systemOf(platform)}).codes;
    expect(codesOn('linux')).toEqual([]);
    expect(codesOn('freebsd')).toEqual(['3 HA_CONF_SYSTEM_LACKS']);
  });

  it('has no command around provisioning that is judged', () => {
    const line = 'post_provision = mkdir -p {var}/run && chown mail {nothing}';
    expect(readService(`${head}${app}${line}\n`).codes).toEqual(['7 HA_CONF_NOT_USED']);
  });

  it('may name subsets with the type of their resources', () => {
    const text = `[subset#app.forking:front]\nparallel = true\n${app}subset = front\n`;
    expect(accepted(`${head}${text}`).resources).toMatchObject([{subset: 'front', parallel: true}]);
  });

  it('may have letters of Windows in its comments', () => {
    const bytes = Buffer.concat([Buffer.from('# l'), Buffer.from([0x92, 0x80, 0xe9, 0x0a])]);
    const text = decodeText(Buffer.concat([bytes, Buffer.from(`${head}${app}`)]));
    expect(readService(text).codes).toEqual([]);
  });
});

describe('a key that is known and has no effect', () => {
  it.each([
    ['[DEFAULT]', 'docker_data_dir = /srv/docker'],
    ['[DEFAULT]', 'flex_min = 1'],
    ['[disk#1]\nname = vg1', 'pvs = /dev/sdb'],
    ['[ip#1]\nipname = 192.0.2.7\nipdev = eth0', 'dns_update = true'],
    ['[task#1]\ncommand = /opt/report', 'check = last_run'],
    ['[task#1]\ntype = podman\nimage = box', 'rm = true'],
  ])('in %s gets a note with a reason: %s', (section, line) => {
    const text = section === '[DEFAULT]' ? '' : `${section}\n${line}\n`;
    const first = section === '[DEFAULT]' ? `${head}${line}\n` : head;
    const {findings} = readService(`${first}${app}${text}`);
    expect(findings.map(({code}) => code)).toEqual(['HA_CONF_NOT_USED']);
    expect(findings[0]).toMatchObject({code: 'HA_CONF_NOT_USED'});
  });
});

describe('a section of OpenSVC', () => {
  it.each([
    [
      '[disk#1]\ntype = hp3par\narray@node1 = a1\narray@node2 = a2\ngroup = G1\nmax_delay = 2h',
      'sync.hp3par',
    ],
    ['[sync#1]\ntype = btrfs\nsrc = data:web\ndst = data:web\ntarget = nodes', 'task.btrfs'],
    ['[sync#1]\ntype = btrfssnap\nsubvol = data:web data:log\nkeep = 7', 'task.snapshot'],
    ['[sync#1]\ntype = zfssnap\ndataset = tank/web\nname = weekly', 'task.snapshot'],
    ['[task#1]\ntype = docker\nrun_image = box\nrun_command = report', 'task.container'],
  ])('is read without a finding: %s', (section, type) => {
    const {service, findings} = readService(`${head}${app}${section}\n`);
    expect(findings.filter(({code}) => code !== 'HA_CONF_PROGRAM')).toEqual([]);
    expect(service?.resources.map((one) => one.type)).toContain(type);
  });

  it.each([
    ['[sync#1]\ntype = btrfs\nsrc = /srv/web\ntarget = nodes', 'Write src = data:web.'],
    ['[sync#1]\ntype = btrfs\nsrc = data:../web\ntarget = nodes', 'Write src = data:web.'],
    [
      '[sync#1]\nsrc = /a/\ndst = /a/b\ntarget = nodes\nsnap = yes\noptions = -L',
      'Write snap = no, or',
    ],
    ['[sync#1]\ntype = btrfs\nsrc = data:web\ntarget = local', 'write type = btrfssnap'],
    ['[sync#1]\ntype = btrfs\nsrc = d:w\ntarget = nodes\nrecursive = yes', 'for each subvolume'],
    ['[sync#1]\ntype = btrfssnap\nsubvol = web', 'Write subvol = data:web.'],
    ['[sync#1]\ntype = zfssnap', 'Write dataset = tank/web.'],
  ])('with an error names the remedy: %s', (section, hint) => {
    const {findings} = readService(`${head}${app}${section}\n`);
    expect(findings.map((one) => one.hint).join('\n')).toContain(hint);
  });
});

describe('a type that is not supported', () => {
  it.each([
    ['[container#1]\ntype = kvm', 'Write [app#N] with start = virsh start NAME'],
    ['[ip#1]\ntype = route\nipname = 192.0.2.7\nipdev = eth0', 'Add the route in the [ip#N]'],
    ['[sync#1]\ntype = s3', 'Add a [task#N]'],
  ])('in %s is refused with what to write instead', (section, hint) => {
    const {service, findings} = readService(`${head}${app}${section}\n`);
    expect(service).toBeNull();
    expect(findings.find(({severity}) => severity === 'error')?.hint).toContain(hint);
  });
});

describe('a cluster.conf of OpenSVC', () => {
  it('is read with its names of keys', () => {
    const text = `[cluster]
name = blue
nodes = node1 node2
secret = 00112233445566778899aabbccddeeff
[hb#1]
type = unicast
intf = eth0
addr@node1 = 192.0.2.1
addr@node2 = 192.0.2.2
timeout = 20
[hb#2]
type = multicast
addr = 239.1.2.3
[hb#3]
type = disk
dev = /dev/shared
[listener]
port = 1214
`;
    const {config, findings} = parse({'cluster.conf': text});
    expect(config?.links.map(({kind, deadMs}) => `${kind} ${deadMs}`)).toEqual([
      'unicast 20000',
      'multicast 5000',
    ]);
    expect(config?.disks).toHaveLength(1);
    expect(findings.map(({line, code}) => `${line} ${code}`)).toEqual([
      '4 HA_CONF_NOT_USED',
      '17 HA_CONF_NOT_USED',
    ]);
    expect(render(findings)).not.toContain('00112233');
  });
});
