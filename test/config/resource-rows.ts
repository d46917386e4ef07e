/** Texts that produce the findings about resources that this version, or this host, can not run. */

import {twoLinks, webService, withDisk, type Texts} from './support.ts';

const withResource = (lines: string): Texts => ({
  'cluster.conf': twoLinks,
  'web.conf': `${webService}${lines}\n`,
});

const image = 'type = podman\nimage = box\nname = db\n';

export const resourceRows = [
  {
    code: 'HA_CONF_CONTAINER_NAME',
    texts: withResource(`[container#1]\n${image}[task#1]\n${image}`),
    at: 'web.conf:12',
  },
  {code: 'HA_CONF_IGNORED_LINE', texts: withResource('[fs1]\n'), at: 'web.conf:8'},
  {code: 'HA_CONF_IGNORED_LINE', texts: withResource(' user = shop\n'), at: 'web.conf:8'},
  {
    code: 'HA_CONF_CLASS_UNSAFE',
    texts: {
      'cluster.conf': twoLinks,
      'web.conf': '[DEFAULT]\nclass = address\n[fs#1]\ntype = ext4\ndev = /dev/sdb\nmnt = /srv\n',
    },
    at: 'web.conf:2',
  },
  {
    code: 'HA_CONF_CLASS_WEAK',
    texts: {
      'cluster.conf': twoLinks,
      'web.conf': `${webService.replace('[app#1]', 'class = exclusive\n[app#1]')}[ocf#1]
type = ocf:heartbeat:anything
`,
    },
    at: 'web.conf:3',
  },
  {
    code: 'HA_CONF_CLASS_LEASE_ALONE',
    texts: {
      'cluster.conf': withDisk,
      'db.conf': `[DEFAULT]
nodes = node1 node2
class = exclusive
[app#1]
type = postgresql
data = /srv/db
programs = /opt
password_file = /etc/db
`,
    },
    at: 'db.conf:3',
  },
  {
    code: 'HA_CONF_ONLY_TASKS',
    texts: {
      'cluster.conf': twoLinks,
      'web.conf': '[DEFAULT]\nnodes = node1 node2\n[task#1]\ncommand = /bin/true\n',
    },
    at: 'web.conf:3',
  },
  {
    code: 'HA_CONF_NO_START',
    texts: withResource('[app#2]\ncheck = /bin/true\nmonitor = yes'),
    at: 'web.conf:8',
  },
  {
    code: 'HA_CONF_IDLE_SECTION',
    texts: withResource('[app#2]\ncheck = /bin/true'),
    at: 'web.conf:8',
  },
  {
    code: 'HA_CONF_OTHER_NODE',
    texts: withResource('[fs#1]\ntype = ext4\ndev@node1 = /dev/sdb\nmnt = /srv'),
    at: 'web.conf:8',
  },
  {
    code: 'HA_CONF_CLONE',
    texts: {
      'cluster.conf': twoLinks,
      'web.conf': webService.replace('[app#1]', 'topology = flex\nfailback = auto\n[app#1]'),
    },
    at: 'web.conf:4',
  },
  {
    code: 'HA_CONF_STANDBY',
    texts: withResource('[fs#1]\ntype = ext4\ndev = /dev/sdb\nmnt = /srv\nstandby = yes'),
    at: 'web.conf:8',
  },
  {
    code: 'HA_CONF_STANDBY',
    texts: {'cluster.conf': twoLinks, 'web.conf': `${webService}standby = yes\n`},
    at: 'web.conf:3',
  },
  {
    code: 'HA_CONF_ENCAP',
    texts: withResource('[container#0]\ntype = lxc\n[fs#1]\ntype = flag\nencap = yes'),
    at: 'web.conf:10',
  },
  {
    code: 'HA_CONF_RESOURCE_UNSUPPORTED',
    texts: withResource('[expose#1]\nname = data'),
    at: 'web.conf:8',
  },
  {
    code: 'HA_CONF_RESOURCE_UNSUPPORTED',
    texts: {
      'cluster.conf': twoLinks,
      'web.conf': webService.replace('nodes =', 'mode = lxc\nnodes ='),
    },
    at: 'web.conf:2',
  },
  {
    code: 'HA_CONF_SYSTEM_LACKS',
    texts: withResource('[ip#1]\nipname = 192.0.2.9\nipdev = eth0'),
    facts: {
      system: {
        title: 'FreeBSD',
        lacks: [
          {types: ['fs'], reason: 'it is another type'},
          {types: ['ip'], when: {key: 'label', field: 'label'}, reason: 'it is not set'},
          {types: ['ip'], when: {key: 'ipdev', field: 'device', values: ['eth0']}, reason: 'why'},
        ],
      },
    },
    at: 'web.conf:10',
  },
  {
    code: 'HA_CONF_IPDEV_MISSING',
    texts: withResource('[ip#1]\nipname = 192.0.2.9\nipdev = eth7'),
    facts: {interfaces: ['eth0', 'eth1', 'lo']},
    at: 'web.conf:8',
  },
  {
    code: 'HA_CONF_REQUIRES',
    texts: withResource('stop_requires = fs#9(down)'),
    at: 'web.conf:8',
  },
  {
    code: 'HA_CONF_PROGRAM_MISSING',
    texts: withResource('[ip#1]\nipname = 192.0.2.9\nipdev = eth0'),
    facts: {programs: new Map([['ping', 'ping: no such program in /usr/bin']])},
    at: 'web.conf:8',
  },
] as const;
