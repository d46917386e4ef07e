/** Texts that produce each finding about resource agents and units. */

import {readOcfMetadata} from '../../src/config/read/ocf-metadata.ts';
import type {DatabaseFact, UnitFact} from '../../src/config/host-facts.ts';
import {twoLinks, type Texts} from './support.ts';

const service = (text: string): Texts => ({
  'cluster.conf': twoLinks,
  'web.conf': `[DEFAULT]\nnodes = node1 node2\n${text}`,
});

const ocf = (lines: string) => service(`[ocf#1]\ntype = own:web\nport = 80\n${lines}`);
const unit = (lines = '') => service(`[systemd#1]\nunit = web\n${lines}`);
const at = 'web.conf:3';

function database(name: string, value: string) {
  const data = '/var/lib/pgsql/data';
  const fact: DatabaseFact = {
    entries: [{name, value, file: `${data}/postgresql.conf`, line: 7}],
    loading: null,
    admission: null,
    major: 15,
    programsMajor: 15,
    hasRun: false,
    isManual: false,
    tablespaces: [],
    password: null,
  };
  return {
    texts: service(`[app#1]\ntype = postgresql\ndata = ${data}\npassword_file = /pw\n`),
    facts: {databases: new Map([[data, fact]])},
  };
}

const read = readOcfMetadata(`<resource-agent name="web">
<parameters>
<parameter name="port" required="1"><content type="integer"/></parameter>
<parameter name="old"><deprecated/><content type="string"/></parameter>
</parameters>
<actions>
<action name="start" timeout="90s"/><action name="stop"/><action name="monitor"/>
</actions>
</resource-agent>`);
const metadata = read.ok ? read.value : null;
const promotable = metadata && {
  ...metadata,
  actions: [...metadata.actions, {...metadata.actions[0]!, name: 'promote'}],
};

const agent = (fault = '', said: typeof metadata = metadata, metadataFault = '') => ({
  agents: new Map([['own/web', {fault, metadata: said, metadataFault}]]),
});

const units = (change: Partial<UnitFact>) => {
  const sound = {
    load: 'loaded',
    file: 'disabled',
    type: 'simple',
    remains: false,
    startMs: 90_000,
    stopMs: 90_000,
  };
  return {units: new Map([['web.service', {...sound, ...change}]])};
};

const hast = (text: string | {failure: string}) => ({
  code: 'HA_CONF_HAST_FILE' as const,
  texts: service('class = data\n[disk#1]\ntype = hast\nname = disk1\n'),
  facts: {texts: new Map([['/etc/hast.conf', text]])},
});
const hastText = 'resource disk1 {\n  on node1 { local /dev/ada1 remote 192.0.2.2 }\n}\n';

const drbd = (text: string) => ({
  texts: service('class = data\n[disk#1]\ntype = drbd\nres = r0\n'),
  facts: {drbd: new Map([['r0', text]])},
  at: 'web.conf:4',
});
const fenced = `common {\n  net {\n    fencing dont-care;\n  }\n}
resource r0 {\n  net {\n    fencing          resource-and-stonith;\n  }
  handlers {\n    fence-peer       "ha hook drbd fence-peer";\n  }
`;

export const agentRows = [
  {...drbd('resource r0 {\n}\n'), code: 'HA_CONF_DRBD_FENCING' as const},
  {
    ...drbd(`${fenced}  net {\n    allow-two-primaries yes;\n  }\n}\n`),
    code: 'HA_CONF_DRBD_ROLES' as const,
  },
  {
    code: 'HA_CONF_MOUNTD',
    texts: service('[share#1]\npath = /srv\nopts = *(ro)\n'),
    facts: {
      platform: 'freebsd',
      mountd: {fault: 'mountd does not run', hint: 'Type: service mountd start'},
    },
    at,
  },
  {
    code: 'HA_CONF_NO_HOLD',
    texts: service('[ip#1]\nipname = 192.0.2.1\nipdev = eth0\nhold_clients = yes\n'),
    facts: {holdObstacle: 'nft is missing'},
    at,
  },
  {
    code: 'HA_CONF_ADDRESS_MANAGED',
    texts: service('[ip#1]\nipname = 192.0.2.1\nipdev = eth0\n'),
    facts: {addressRemovers: new Map([['eth0', {manager: 'networkd', hint: 'Set it.'}]])},
    at,
  },
  {
    code: 'HA_CONF_PROVIDER_LIMIT',
    texts: service(
      '[ip#1]\nipname = 192.0.2.1\nipdev = eth0\nprovider = hetzner a\nholder_interval = 1s\n',
    ),
    at,
  },
  {
    code: 'HA_CONF_NOT_REPEATED',
    texts: service(
      'class = address\npost_start = /bin/true\n[ip#1]\nipname = 192.0.2.1\nipdev = eth0\n',
    ),
    at: 'web.conf:5',
  },
  {
    code: 'HA_CONF_OCF_PACEMAKER',
    texts: ocf(''),
    facts: {
      agents: new Map([
        ['own/web', {fault: '', metadata, metadataFault: '', pacemakerCalls: ['attrd_updater']}],
      ]),
    },
    at,
  },
  {...hast({failure: 'missing'}), at: '/etc/hast.conf:0'},
  {...hast(hastText.replace('local', 'locale')), at: '/etc/hast.conf:2'},
  {...hast(hastText.replace('node1', 'node3')), at: '/etc/hast.conf:1'},
  {
    ...hast(`replication async\n${hastText}`),
    code: 'HA_CONF_HAST_ASYNC' as const,
    at: '/etc/hast.conf:2',
  },
  {
    ...hast(hastText),
    code: 'HA_CONF_DEVD_RULE' as const,
    facts: {
      devdRules: [
        {file: '/etc/devd.conf', line: 3, action: 'hastctl role primary all', scripts: new Map()},
      ],
    },
    at: '/etc/devd.conf:3',
  },
  {
    code: 'HA_CONF_CARP_SKEW' as const,
    texts: service('[ip#1]\ntype = carp\nipname = 192.0.2.10\nipdev = eth0\nvhid = 7\n'),
    facts: {
      platform: 'freebsd',
      texts: new Map([['/etc/rc.conf', '\nifconfig_em0_alias0="vhid 7 alias 192.0.2.10/32"\n']]),
    },
    at: '/etc/rc.conf:2',
  },
  {
    code: 'HA_CONF_OCF_AGENT',
    texts: ocf(''),
    facts: agent('/usr/lib/ocf/resource.d/own/web: no such file', null),
    at,
  },
  {
    code: 'HA_CONF_OCF_METADATA',
    texts: ocf(''),
    facts: agent('', null, 'expected <resource-agent>, found none'),
    at,
  },
  {code: 'HA_CONF_OCF_PARAMETER', texts: ocf('pot = 80\n'), facts: agent(), at},
  {
    code: 'HA_CONF_OCF_REQUIRED',
    texts: service('[ocf#1]\ntype = own:web\n'),
    facts: agent(),
    at,
  },
  {
    code: 'HA_CONF_OCF_VALUE',
    texts: service('[ocf#1]\ntype = own:web\nport = http\n'),
    facts: agent(),
    at,
  },
  {code: 'HA_CONF_OCF_DEPRECATED', texts: ocf('old = 1\n'), facts: agent(), at},
  {code: 'HA_CONF_OCF_TIMEOUT', texts: ocf('start_timeout = 20s\n'), facts: agent(), at},
  {code: 'HA_CONF_OCF_PROMOTABLE', texts: ocf(''), facts: agent('', promotable), at},
  {
    code: 'HA_CONF_CLIENT',
    texts: service('[app#1]\ntype = simple\nstart = env A=1 docker run web\n'),
    at: 'web.conf:5',
  },
  {code: 'HA_CONF_DATABASE', ...database('fsync', 'off'), at},
  {code: 'HA_CONF_DATABASE_UNFIT', ...database('wal_level', 'minimal'), at},
  {code: 'HA_CONF_UNIT_MISSING', texts: unit(), facts: units({load: 'not-found'}), at},
  {code: 'HA_CONF_UNIT_MASKED', texts: unit(), facts: units({load: 'masked'}), at},
  {code: 'HA_CONF_UNIT_ENABLED', texts: unit(), facts: units({file: 'enabled'}), at},
  {code: 'HA_CONF_UNIT_ONESHOT', texts: unit(), facts: units({type: 'oneshot'}), at},
  {
    code: 'HA_CONF_UNIT_TIMEOUT',
    texts: unit('stop_timeout = 90s\n'),
    facts: units({}),
    at,
  },
] as const;
