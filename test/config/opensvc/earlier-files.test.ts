/** Service files that version 0.1 accepted, with keys of OpenSVC that it did not know. */

import {describe, expect, it} from 'vitest';
import {naming} from '../../naming.ts';
import {accepted, readService} from './read.ts';

const head = '[DEFAULT]\nnodes = node1 node2\n';
const app = '[app#1]\nstart = /opt/mail start\nstop = /opt/mail stop\ncheck = /opt/mail status\n';
const pause = '[container#0]\ntype = podman\nimage = pause\nnetns = none\n';
const mount = (type: string): string =>
  `${head}[fs#1]\ntype = ${type}\ndev = /dev/vg1/mail\nmnt = /srv/mail\n`;

describe('a key that is not supported', () => {
  it.each([
    ['[container#1]\ntype = podman\nimage = a\nnetns = host\n', 'dns = 192.0.2.1'],
    ['[container#1]\ntype = podman\nimage = a\nnetns = host\n', 'dns_search = example.com'],
    ['[container#1]\ntype = podman\nimage = a\nnetns = host\n', 'rootless_user = mail'],
    ['[container#1]\ntype = podman\nimage = a\nnetns = host\n', 'rootless_group = mail'],
    ['[app#2]\nstart = /opt/a\n', 'netns = container#1'],
    ['[fs#1]\ntype = ext4\ndev = /dev/a\nmnt = /a\n', 'zone = z1'],
    ['[fs#1]\ntype = btrfs\ndev = /dev/a\nmnt = /a\n', 'subvol = b'],
    ['[task#1]\ncommand = /opt/a\n', 'on = FileInstalled'],
    ['[task#1]\ncommand = /opt/a\n', 'container = container#1'],
    ['[ip#1]\nipname = 192.0.2.7\nipdev = eth0\n', 'vlan_mode = bridge'],
    ['[ip#1]\nipname = 192.0.2.7\nipdev = eth0\n', 'vlan_tag = 12'],
    ['[subset#app:front]\nparallel = true\n', 'start_requires = fs#1'],
  ])('refuses no file: %j with %s', (section, key) => {
    const text = `${head}${app}subset = front\n${section}${key}\n`;
    const {service, findings} = readService(text);
    expect(service).not.toBeNull();
    const line = text.trimEnd().split('\n').length;
    const finding = findings.find((one) => one.line === line);
    expect(finding).toMatchObject({code: 'HA_CONF_UNKNOWN_KEY', severity: 'warning'});
    expect(finding?.message).toEqual(naming(key.split(' ')[0]!, 'not supported'));
  });
});

it.each([
  ['', []],
  ['mnt_opt = subvol=web\n', ['subvol=web']],
])('the key "subvol" does not change which subvolume is mounted: %j', (line, options) => {
  const text = `${mount('btrfs')}${line}`;
  const named = accepted(`${text}subvol = mail\n`);
  expect(named.resources).toMatchObject([{options}]);
  expect(named.digest).toBe(accepted(text).digest);
});

it('the name of an array of disks does not change its device', () => {
  const disk = '[disk#1]\ntype = md\nuuid = 5fb1b0c4:4be2a1f6:0f3c92d8:a1b2c3d4\nname = mail\n';
  const fs = '[fs#1]\ntype = ext4\ndev = {disk#1.exposed_devs[0]}\nmnt = /srv/mail\n';
  const {service, codes, findings} = readService(`${head}${disk}${fs}`);
  expect(service?.resources).toMatchObject([
    {device: 'web.disk.1'},
    {device: '/dev/md/web.disk.1'},
  ]);
  expect(codes).toEqual(['6 HA_CONF_NOT_USED']);
  expect(findings[0]?.message).toEqual(naming('name', '/dev/md/SERVICE.disk.N'));
});

describe('an address', () => {
  it.each(['ipname', 'name'])('may have "addr" beside "%s"', (key) => {
    const ip = `[ip#1]\naddr = 192.0.2.8\n${key} = 192.0.2.7\nipdev = eth0\n`;
    const echo = '[app#1]\nstart = /opt/mail {ip#1.addr}\n';
    const {service, findings} = readService(`${head}${ip}${echo}`);
    expect(service?.resources).toMatchObject([
      {name: '192.0.2.7'},
      {start: ['/opt/mail', '192.0.2.8']},
    ]);
    expect(findings.find(({line}) => line === 4)?.code).toBe('HA_CONF_NOT_USED');
  });

  it.each([
    ['ipname = 192.0.2.7\nname = 192.0.2.8\n', 'ipdev = eth0\ndev = eth1\n'],
    ['name = 192.0.2.8\nipname = 192.0.2.7\n', 'dev = eth1\nipdev = eth0\n'],
    ['ipname = 192.0.2.7\nname@nodes = 192.0.2.8\n', 'ipdev = eth0\ndev@nodes = eth1\n'],
  ])('keeps its name and interface beside those of version 3: %j %j', (names, devices) => {
    const echo = '[app#1]\nstart = /opt/mail {ip#1.name} {ip#1.dev}\n';
    const {service, findings} = readService(`${head}[ip#1]\n${names}${devices}${echo}`);
    expect(service?.resources).toMatchObject([
      {name: '192.0.2.7', device: 'eth0'},
      {start: ['/opt/mail', '192.0.2.8', 'eth1']},
    ]);
    const unknown = findings.filter(({code}) => code === 'HA_CONF_UNKNOWN_KEY');
    expect(unknown.map(({severity, message}) => `${severity}: ${message}`)).toMatchSnapshot();
  });

  it('keeps its interface from [DEFAULT] beside that of version 3', () => {
    const ip = '[ip#1]\nipname = 192.0.2.7\ndev = eth1\n';
    const {service, findings} = readService(`${head}ipdev = eth0\n${ip}`);
    expect(service?.resources).toMatchObject([{device: 'eth0'}]);
    expect(findings.map(({message}) => message)).toMatchSnapshot();
  });

  it.each([
    ['', 'ipdev@node1 = eth0\ndev@node2 = eth1\n', ['eth0', 'eth1']],
    ['', 'dev@node2 = eth1\nipdev@node1 = eth0\n', ['eth0', 'eth1']],
    ['', 'ipdev@node1 = eth0\ndev = eth1\n', ['eth0', 'eth1']],
    ['ipdev@node1 = eth0\n', 'dev@node2 = eth1\n', ['eth0', 'eth1']],
    ['', 'ipdev = eth0\ndev@node2 = eth1\n', ['eth0', 'eth0']],
    ['', 'ipdev@nodes = eth0\ndev@node2 = eth1\n', ['eth0', 'eth0']],
    ['ipdev = eth0\n', 'dev@node2 = eth1\n', ['eth0', 'eth0']],
  ])('has an interface for each node, under either name: %j %j', (defaults, lines, devices) => {
    const text = `${head}${defaults}[ip#1]\nipname = 192.0.2.7\n${lines}`;
    const on = (nodeName: string): unknown => accepted(text, {nodeName}).resources[0];
    expect([on('node1'), on('node2')]).toMatchObject(devices.map((device) => ({device})));
  });

  it('has one name if "addr" and "name" are both beside "ipname"', () => {
    const names = 'addr = 192.0.2.9\nname = 192.0.2.8\nipname = 192.0.2.7\n';
    const {resources} = accepted(`${head}[ip#1]\n${names}ipdev = eth0\n`);
    expect(resources).toMatchObject([{name: '192.0.2.7'}]);
  });

  it.each([
    ['ipname = 192.0.2.7\n', '192.0.2.7'],
    ['ipname@nodes = 192.0.2.7\n', '192.0.2.7'],
    ['name = 192.0.2.7\n', '192.0.2.8'],
  ])('has the name of [DEFAULT] beside "addr": %j', (defaults, name) => {
    const ip = '[ip#1]\naddr = 192.0.2.8\nipdev = eth0\n';
    expect(accepted(`${head}${defaults}${ip}`).resources).toMatchObject([{name}]);
  });

  it('is missing if only its interface is written', () => {
    const ip = '[ip#1]\ntype = netns\nnetns = container#0\nnetwork = lan\nipdev = br0\n';
    const {service, codes} = readService(`${head}${pause}${ip}`);
    expect(service).toBeNull();
    expect(codes).toContain('7 HA_CONF_MISSING_KEY');
  });
});

it.each([
  ['name', 'HA_CONF_BAD_NAME'],
  ['path', 'HA_CONF_RELATIVE_PATH'],
])('an empty %s of a volume leads to no other folder', (key, code) => {
  const volume = `[volume#1]\n${key} =\n`;
  const mounted = '[fs#1]\ntype = bind\ndev = {volume#1.mnt}/db\nmnt = /srv/db\n';
  const {service, codes} = readService(`${head}${volume}${mounted}`);
  expect(service).toBeNull();
  expect(codes).toContain(`4 ${code}`);
});

it.each([
  ['[task#1]\ncommand = /opt/a\nrun_command = /opt/b\n', 'task#1', {command: ['/opt/a']}],
  [
    '[sync#1]\nsrc = /srv/a/\ndst = /srv/a\ntarget = nodes\nmax_delay = 5\nsync_max_delay = 6\n',
    'sync#1',
    {maxDelayMs: 360_000},
  ],
])('a name that 0.1 did not know has no effect beside its key: %j', (section, rid, expected) => {
  const {service, findings} = readService(`${head}${app}${section}`);
  expect(service?.resources.find((one) => one.rid === rid)).toMatchObject(expected);
  expect(findings.map(({code}) => code)).toContain('HA_CONF_UNKNOWN_KEY');
});

it('file systems and containers take no user, mode or folder from [DEFAULT]', () => {
  const defaults = 'user = mail\ngroup = mail\nperm = 750\ncwd = /srv\nenvironment = A=1\n';
  const later = 'read_only = yes\nsysctl = net.core.somaxconn=9\ninit = yes\n';
  const folder = '[fs#2]\ntype = directory\npath = /srv/mail/spool\n';
  const box = '[container#1]\ntype = podman\nimage = a\nnetns = host\n';
  const disk = mount('ext4').replace(head, '');
  const {resources} = accepted(`${head}${defaults}${later}${app}${disk}${folder}${box}`);
  const found = (rid: string) => resources.find((one) => one.rid === rid);
  expect(found('app#1')).toMatchObject({runAs: {user: 'mail'}});
  expect(found('fs#1')).not.toHaveProperty('owner');
  expect(found('fs#2')).toMatchObject({user: 'mail', group: 'mail', mode: '750'});
  expect(found('container#1')).toMatchObject({options: ['--network=host', '--env=A=1']});
  const own = accepted(`${head}${defaults}${app}${disk}user = db\n${folder}${box}user = web\n`);
  expect(own.resources.find(({rid}) => rid === 'fs#1')).toMatchObject({
    owner: {user: 'db', group: null, mode: null},
  });
  expect(own.resources.find(({rid}) => rid === 'container#1')).toMatchObject({
    options: ['--user=web', '--network=host', '--env=A=1'],
  });
});

it('a task takes no user, folder or limit from [DEFAULT]', () => {
  const defaults = 'user = mail\ncwd = /srv\numask = 027\nenvironment = A=1\nlimit_fsize = 1m\n';
  const task = '[task#1]\ncommand = /opt/backup\n';
  const {resources} = accepted(`${head}${defaults}${app}${task}group = backup\n`);
  const none = {cwd: null, umask: null, environment: new Map(), limits: new Map()};
  expect(resources.find(({rid}) => rid === 'app#1')).toMatchObject({runAs: {user: 'mail'}});
  expect(resources.find(({rid}) => rid === 'task#1')).toMatchObject({
    runAs: {user: null, group: 'backup', ...none},
  });
});
