/**
 * The smallest files in which a key of each kind of section counts for something. The names are
 * those of the recorded promises, so a section may be added here, and none changed in its meaning.
 */

import {readProxyFile} from '../../src/drivers/array/config/proxy/proxy-file.ts';
import {parse, twoLinks, withDisk, type Texts} from '../config/support.ts';

interface Place {
  /** What must stand in the section besides the key, or makes it count. */
  readonly lines: readonly string[];
  /** The result of a file in which the section has these lines. */
  readonly read: (lines: readonly string[]) => ReturnType<typeof parse> | Proxy;
}
type Proxy = ReturnType<typeof readProxyFile>;

const cluster = (heading: string, lines: readonly string[], texts: Texts = {}, base = withDisk) =>
  ({
    lines,
    read: (all) =>
      parse({
        'web.conf': `[DEFAULT]\nnodes = node1 node2\nclass = exclusive\n${app}`,
        ...texts,
        'cluster.conf': `${base}${heading}\n${all.join('\n')}\n`,
      }),
  }) satisfies Place;

const app = `[app#9]
script = /opt/web/ctl
start = yes
stop = yes
check = yes
`;
const copied = {'db.conf': `[DEFAULT]\nnodes = node1 node2\n${app}`};
const arrays = `[array#box1]
type = hp3par
method = cli
pwf = /etc/ha/array.pwf
[array#box2]
type = hp3par
method = cli
pwf = /etc/ha/array.pwf
`;

/** A section of web.conf. */
const service = (heading: string, lines: readonly string[], rest = app) =>
  ({
    lines,
    read: (all) => {
      const defaults = heading === '[DEFAULT]' ? '' : '[DEFAULT]\nnodes = node1 node2\n';
      const text = `${defaults}${rest}${heading}\n${all.join('\n')}\n`;
      const own = heading === '[DEFAULT]' ? `${heading}\n${all.join('\n')}\n${rest}` : text;
      return parse({'cluster.conf': `${withDisk}${arrays}`, 'web.conf': own, ...copied});
    },
  }) satisfies Place;

const proxyLines = ['certificate = /etc/ha/a.pem', 'key = /etc/ha/a.key'];
const proxyLogs = ['access_log = /var/log/a', 'error_log = /var/log/e'];
const proxy = (heading: string, lines: readonly string[], rest: string) =>
  ({
    lines,
    read: (all) => readProxyFile(`${arrays}${rest}${heading}\n${all.join('\n')}\n`),
  }) satisfies Place;

const bucket = ['type = bucket', 'url = https://s3.example.com/leases/blue'];
const routed = ['ipname = 192.0.2.9', 'ipdev = eth0', 'netmask = 32'];
const links = twoLinks.split('[hb#1]')[1]!;
const fenceOther = '[fence#node1]\ncommand = /opt/off\nstatus = /opt/is-off\n';

export const sections: Readonly<Record<string, Place>> = {
  'cluster.conf [cluster]': {
    lines: ['name = blue', 'nodes = node1 node2'],
    read: (all) =>
      parse({
        'cluster.conf': `[cluster]\n${all.join('\n')}\n[hb#1]${links}`,
        'web.conf': `[DEFAULT]\nnodes = node1 node2\n${app}`,
      }),
  },
  'cluster.conf [hb#N] multicast': cluster('[hb#4]', ['type = multicast', 'iface = eth3']),
  'cluster.conf [hb#N] unicast': cluster('[hb#4]', [
    'type = unicast',
    'address@node1 = 10.9.0.1',
    'address@node2 = 10.9.0.2',
  ]),
  'cluster.conf [hb#N] disk': cluster('[hb#4]', [
    'type = disk',
    'device = /dev/other',
    'slot@node1 = 0',
    'slot@node2 = 64',
  ]),
  'cluster.conf [hb#N] bucket': cluster('[hb#4]', [...bucket, 'credentials_file = /etc/ha/s3.key']),
  'cluster.conf [hb#N] bucket command': cluster('[hb#4]', [
    ...bucket,
    'credentials_command = /opt/s3-key',
  ]),
  'cluster.conf [watchdog]': cluster('[watchdog]', ['mode = automatic']),
  'cluster.conf [fence#NODE] agent': cluster(
    `${fenceOther}[fence#node2]`,
    ['agent = fence_ipmilan', 'ip = 10.0.0.9'],
    {},
  ),
  'cluster.conf [fence#NODE] command': cluster(`${fenceOther}[fence#node2]`, [
    'command = /opt/off node2',
    'status = /opt/is-off node2',
  ]),
  'cluster.conf [ping]': cluster('[ping]', ['targets = 192.0.2.1 192.0.2.2 192.0.2.3']),
  'cluster.conf [web]': cluster('[web]', []),
  'cluster.conf [web] files': cluster('[web]', proxyLines),
  'cluster.conf [alert#N] mail': cluster('[alert#1]', [
    'mail = ops@example.com',
    'from = ha@example.com',
    'smtp = smtp://ha@mail.example.com:587',
    'password_file = /etc/ha/mail.password',
  ]),
  'cluster.conf [alert#N] webhook': cluster('[alert#1]', ['webhook = https://example.com/hook']),
  'cluster.conf [alert#N] proxy': cluster('[alert#1]', [
    'webhook = https://example.com/hook',
    'proxy = http://ha@proxy.example.com:3128',
    'proxy_password_file = /etc/ha/proxy.password',
  ]),
  'cluster.conf [alert#N] webhook_file': cluster('[alert#1]', ['webhook_file = /etc/ha/url']),
  'cluster.conf [alert#N] command': cluster('[alert#1]', ['command = /opt/tell']),
  'cluster.conf [arbitrator#1]': cluster('[arbitrator#1]', [
    'type = etcd',
    'endpoints = https://192.0.2.1:2379 https://192.0.2.2:2379 https://192.0.2.3:2379',
    'cert_file = /etc/ha/c.pem',
    'key_file = /etc/ha/c.key',
    'user = ha',
    'password_file = /etc/ha/etcd.password',
  ]),
  'cluster.conf [service#NAME]': cluster('[service#old]', ['probe = status'], {
    services: 'old\t/opt/old\tnode1\tnode2\t/bin/true\n',
  }),
  'cluster.conf [array#NAME] ssh': cluster('[array#box]', [
    'type = hp3par',
    'username = ha',
    'key = /etc/ha/array.key',
    'hostkey = ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ',
  ]),
  'cluster.conf [array#NAME] cli': cluster('[array#box]', [
    'type = hp3par',
    'method = cli',
    'pwf = /etc/ha/array.pwf',
  ]),
  'cluster.conf [array#NAME] proxy': cluster('[array#box]', [
    'type = hp3par',
    'method = proxy',
    'manager = proxy.example',
    'uuid = 5f0e1c2d',
    'ca_file = /etc/ha/ca.pem',
  ]),
  'array-proxy.ini [proxy]': proxy('[proxy]', [...proxyLines, ...proxyLogs], ''),
  'array-proxy.ini [allow#N]': proxy(
    '[allow#1]',
    ['service = web', 'uuid = a1', 'array = box1', 'commands = showsys'],
    ['[proxy]', ...proxyLines, ...proxyLogs, ''].join('\n'),
  ),
  'SERVICE.conf [DEFAULT]': service(
    '[DEFAULT]',
    ['nodes = node1 node2', 'scsireserv = yes'],
    `${app}[disk#1]\ntype = raw\ndevs = /dev/sdb\n[accept]\nHA_CONF_CLASS_UNSAFE = A test.\n`,
  ),
  'SERVICE.conf [DEFAULT] flex': service('[DEFAULT]', ['nodes = node1 node2', 'topology = flex']),
  'SERVICE.conf [track#N]': service('[track#1]', ['check = /opt/web/fit']),
  'SERVICE.conf [track#N] url': service('[track#1]', ['check_url = tcp://192.0.2.7:25']),
  'SERVICE.conf [sync#i0]': service('[sync#i0]', ['schedule = @10']),
  'SERVICE.conf [subset#FAMILY:NAME]': service(
    '[subset#app:g1]',
    [],
    `${app}subset = g1\n${app.replace('#9', '#8')}subset = g1\n`,
  ),
  'ip provider': service('[ip#1]', [...routed, 'provider = hetzner web-ip']),
  'ip claim': service('[ip#1]', [...routed, 'claim = /opt/claim', 'holder = /opt/holder']),
  'ip routes': service('[ip#1]', [
    ...routed,
    'routes = default via 192.0.2.1 table 100',
    'rules = from 192.0.2.9 table 100',
  ]),
  'ip.netns': service(
    '[ip#1]',
    ['type = netns', 'netns = container#0', 'ipname = 192.0.2.9', 'ipdev = br0', 'netmask = 24'],
    `${app}[container#0]\ntype = docker\nimage = ghcr.io/opensvc/pause\n`,
  ),
  ...Object.fromEntries(
    Object.entries({
      'ip': ['ipname = 192.0.2.9', 'ipdev = eth0'],
      'ip.carp': [
        'type = carp',
        'ipname = 192.0.2.9',
        'ipdev = eth0',
        'vhid = 1',
        'password_file = /etc/ha/p',
      ],
      'disk.scsireserv': ['type = scsireserv', 'devs = /dev/sdb'],
      'disk.loop': ['type = loop', 'file = /srv/image'],
      'disk.vg': ['type = vg', 'name = vg1', 'scsireserv = yes'],
      'disk.lv': ['type = lv', 'vg = vg1', 'name = data', 'scsireserv = yes'],
      'disk.md': ['type = md', 'uuid = 0123abcd:4567abcd:89abcdef:01234567', 'scsireserv = yes'],
      'disk.crypt': [
        'type = crypt',
        'dev = /dev/sdb',
        'key_file = /etc/ha/web.key',
        'scsireserv = yes',
      ],
      'disk.raw': ['type = raw', 'devs = /dev/sdb', 'scsireserv = yes'],
      'disk.zpool': ['type = zpool', 'name = tank', 'scsireserv = yes'],
      'disk.hast': ['type = hast', 'name = disk1'],
      'disk.drbd': ['type = drbd', 'res = r0'],
      'fs.flag': ['type = flag'],
      'fs.directory': ['type = directory', 'path = /srv/data/spool'],
      'fs': ['type = ext4', 'dev = /dev/sdb', 'mnt = /srv/data', 'scsireserv = yes'],
      'fs.volume': ['name = data'],
      'share.nfs': ['type = nfs', 'path = /srv/data', 'opts = 192.0.2.0/24(rw,sync)'],
      'share.iscsi': [
        'type = iscsi',
        'dev = /dev/zvol/tank/lun0',
        'iqn = iqn.2026-01.net.example:lun0',
        'clients = 192.0.2.5 192.0.2.6',
        'chap_file = /etc/ha/chap',
        'naa = 600144f0c0ffee000000000000000001',
      ],
      'container.lxc': ['type = lxc'],
      'container.image': ['type = docker', 'image = docker.io/library/nginx:1.25'],
      'app.simple': ['type = simple', 'start = /opt/web/run'],
      'app': ['type = forking', 'script = /opt/web/other', 'start = yes', 'stop = yes'],
      'app.simple url': ['type = simple', 'start = /opt/web/run', 'check_url = tcp://192.0.2.7:25'],
      'app.ocf': ['type = heartbeat:nginx'],
      'app.postgresql': [
        'type = postgresql',
        'data = /var/lib/postgresql/15/main',
        'password_file = /etc/ha/db.password',
      ],
      'app.systemd': ['unit = nginx.service'],
      'app.rc': ['service = nginx'],
      'task': ['command = /opt/web/backup'],
      'task.container': ['type = docker', 'image = docker.io/library/alpine:3'],
      'task.btrfs': [
        'type = btrfs',
        'src = data:web',
        'target = nodes',
        'keep_src = daily=7',
        'keep_dst = daily=7',
      ],
      'task.snapshot': ['type = zfssnap', 'dataset = tank/web'],
      'task.snapshot btrfs': ['type = btrfssnap', 'subvol = data:web'],
      'sync.hp3par': [
        'type = hp3par',
        'mode = sync',
        'rcg = G',
        'array = box1',
        'array@node2 = box2',
      ],
      'sync.symclone': ['type = symclone', 'symid = 000190101234', 'pairs = 00001:00002'],
      'sync.symclone symdg': ['type = symclone', 'symdg = dg1', 'symdevs = 000190101234:00001'],
      'sync.symsrdfs': ['type = symsrdfs', 'symid = 000190101234', 'symdg = dg1', 'rdfg = 5'],
      'task.rsync': ['type = rsync', 'src = /srv/web/', 'dst = /srv/web', 'target = nodes'],
      'task.zfs': [
        'type = zfs',
        'src = tank/web',
        'target = nodes',
        'keep_src = daily=7',
        'keep_dst = daily=7',
      ],
    }).map(([type, lines]) => [type, service(`[${headingOf(type)}#1]`, lines)]),
  ),
};

/** What stands before the `#`, where it is not the first part of the type. */
function headingOf(type: string): string {
  const own: Readonly<Record<string, string>> = {
    'app.ocf': 'ocf',
    'app.systemd': 'systemd',
    'app.rc': 'rc',
    'task.rsync': 'sync',
    'task.zfs': 'sync',
    'task.btrfs': 'sync',
    'task.snapshot': 'sync',
    'task.snapshot btrfs': 'sync',
    'fs.volume': 'volume',
  };
  return own[type] ?? type.split(/[. ]/)[0]!;
}
