/** keepalived.conf, as its manual allows it, becomes a cluster and its services. */

import {describe, expect, it} from 'vitest';
import {commandValue} from '../../src/tools/import/commands.ts';
import {readKeepalived} from '../../src/tools/import/io/read-keepalived.ts';
import type {Imported} from '../../src/tools/import/types.ts';
import {naming} from '../naming.ts';
import {accepted, imported, notesOf, refusedOr, textsOf, type Around, type Files} from './kit.ts';

const pair = {nodes: ['node1', 'node2']};
const read = (text: string | Buffer, around: Around = pair, more: Files = {}): Promise<Imported> =>
  imported(readKeepalived, {'keepalived.conf': text, ...more}, around);

const web = `vrrp_instance web {
  state MASTER
  interface eth0
  virtual_router_id 7
  priority 150
  advert_int 1
  authentication {
    auth_type PASS
    auth_pass hush
  }
  virtual_ipaddress {
    192.0.2.10/24
  }
}
`;

describe('an instance', () => {
  it('becomes a service with its addresses, and its network a heartbeat', async () => {
    const result = await read(web);
    expect(textsOf(result)).toMatchSnapshot();
    accepted(result);
    expect(notesOf(result)).not.toContain('hush');
    expect(notesOf(result, 'needless')).toContain(
      'virtual_router_id (keepalived.conf:4), authentication (keepalived.conf:7): ',
    );
  });

  it('prefers the other node if this one is the backup', async () => {
    const backup = web.replace('MASTER', 'BACKUP').replace('150', '90');
    const {services} = accepted(await read(backup));
    expect(services[0]!.nodes).toEqual(['node2', 'node1']);
  });

  it('keeps each form of an address', async () => {
    const text = web.replace(
      '192.0.2.10/24',
      `192.0.2.10/24 brd 192.0.2.255 dev eth1 label eth1:1 scope global no_track
    192.0.2.11
    2001:db8::1/64 dev eth2 preferred_lft forever
    not-an-address
  }
  virtual_ipaddress_excluded {
    192.0.2.12/25 dev eth3`,
    );
    const result = await read(text);
    const keys = textsOf(result)['web.conf']!.match(/(?<=(?:ipname|ipdev|netmask) = ).+/g);
    const first = ['192.0.2.10', 'eth1:1', '24', '192.0.2.11', 'eth0', '32'];
    expect(keys).toEqual([...first, '2001:db8::1', 'eth2', '64', '192.0.2.12', 'eth3', '25']);
    expect(notesOf(result, 'missing')).toEqual(naming('keepalived.conf:15: not-an-address: '));
  });

  it('takes its routes and rules along, with its last address', async () => {
    const routes = `  virtual_ipaddress_excluded {
    2001:db8::1/64
  }
  virtual_routes {
    198.51.100.0/24 via 192.0.2.1 dev eth0 no_track
    src 192.0.2.10 to 203.0.113.0/24 gw 192.0.2.2
    blackhole 203.0.113.9
    default dev eth1 table 7
    default6 via 2001:db8::fe
    10.0.0.0/8 via 192.0.2.1 or 192.0.2.2
  }
  virtual_rules {
    from 192.0.2.10 table 7
    from 2001:db8::1 table 7
    to 10.0.0.0/8 lookup 7 preference 39
    fwmark 3 table 7 no_track
  }
}
`;
    const result = await read(web.replace(/\}\n$/, routes));
    const [, first, last = '', ...more] = textsOf(result)['web.conf']!.split(/^\[(?:ip|app)#/m);
    const listOf = (key: string) => new RegExp(`^${key} = (.+)`, 'm').exec(last)?.[1]?.split(', ');
    expect([first?.includes('routes'), more]).toEqual([false, []]);
    expect(listOf('routes')).toEqual([
      '198.51.100.0/24 via 192.0.2.1 dev eth0',
      'src 192.0.2.10 to 203.0.113.0/24 gw 192.0.2.2',
      'blackhole 203.0.113.9',
      'inet default dev eth1 table 7',
      'default6 via 2001:db8::fe',
    ]);
    expect(listOf('rules')).toEqual([
      'from 192.0.2.10 table 7 priority 16384',
      'from 2001:db8::1 table 7 priority 16384',
      'to 10.0.0.0/8 lookup 7 preference 39',
      'inet fwmark 3 table 7 priority 16383',
    ]);
    expect(notesOf(result, 'missing')).toMatchSnapshot();
    accepted(result);
  });
});

describe('a sync group', () => {
  const group = `vrrp_sync_group both {
  group { inside outside }
  notify_master "/opt/fw/up 'two words' all" root
  notify /opt/fw/any
}
`;
  const instance = (name: string, address: string): string =>
    web.replace('web', name).replace('192.0.2.10/24', address);
  const text = group + instance('inside', '10.0.0.1') + instance('outside', '192.0.2.1');

  it('is one service, and its scripts run after a start and a stop', async () => {
    const result = await read(text);
    const service = textsOf(result)['both.conf']!;
    expect(Object.keys(textsOf(result))).toEqual(['cluster.conf', 'both.conf']);
    expect(service).toContain(
      `post_start = /bin/sh -c "/opt/fw/up 'two words' all; /opt/fw/any GROUP both MASTER 0"\n`,
    );
    expect(service).toContain('on_passive = /opt/fw/any GROUP both BACKUP 0\n');
    // A script may start an application, which must not run twice.
    expect(accepted(result).services[0]!.serviceClass).toBe('exclusive');
  });

  it('names a member that does not exist', async () => {
    const said = notesOf(await read(text.replace('{ inside', '{ gone inside')), 'missing');
    expect(said).toContain('keepalived.conf:1: gone: no such vrrp_instance');
  });
});

describe('what keepalived watches', () => {
  const watched = `vrrp_script proxy {
  script "curl -sf http://127.0.0.1/ | grep -q {ok}"
  interval 5
  timeout 3
  fall 3
  rise 2
  weight -20
  user nobody
}
vrrp_track_process db { process /usr/sbin/mariadbd }
${web.replace(
  /\}\n$/,
  `  track_script {
    proxy
    lost weight 5
  }
  track_process { db }
  track_interface {
    eth0
    eth5 weight 10
  }
}
`,
)}`;

  it('becomes checks that must succeed where the service runs', async () => {
    const result = await read(watched);
    const text = textsOf(result)['web.conf']!;
    expect(text).toContain('track_interface = eth0 eth5\n');
    const {services} = accepted(result);
    const checks = services[0]!.trackChecks!;
    expect(checks.map(({check}) => check)).toEqual([
      ['/bin/sh', '-c', 'curl -sf http://127.0.0.1/ | grep -q {ok}'],
      ['pgrep', '-x', 'mariadbd'],
    ]);
    expect(checks).toMatchObject([
      {required: false, intervalMs: 5_000, timeoutMs: 3_000, failures: 3, successes: 2},
      {required: true, runAs: {user: null}},
    ]);
    expect(checks[0]!.runAs.user).toBe('nobody');
    expect(notesOf(result, 'missing')).toEqual(naming('keepalived.conf:26: lost: '));
  });
});

describe('one file for all nodes', () => {
  const both = `$BASE=192.0.2
@node1 $PRIORITY=100
@node2 $PRIORITY=200
${web
  .replace('interface eth0', '@node1 interface eth0\n  @^node1 interface ens3')
  .replace('priority 150', 'priority $PRIORITY')
  .replace('192.0.2.10/24', '~SEQ(N, 10, 12) ${BASE}.${N}/24')
  .replace(
    /\}\n$/,
    `  @node1 unicast_src_ip 10.0.0.1
  @node2 unicast_src_ip 10.0.0.2
  unicast_peer {
    @^node1 10.0.0.1
    @^node2 10.0.0.2
  }
}
`,
  )}`;

  it('says what each node does', async () => {
    const result = await read(both, {});
    const texts = textsOf(result);
    expect(texts['cluster.conf']).toContain(`[hb#1]
type = unicast
address@node1 = 10.0.0.1
address@node2 = 10.0.0.2
iface@node1 = eth0
iface@node2 = ens3
`);
    expect(texts['web.conf']).toContain('nodes = node2 node1\n');
    expect(texts['web.conf']).toContain('ipdev@node1 = eth0\nipdev@node2 = ens3\n');
    expect(texts['web.conf']!.match(/ipname = .+/g)).toHaveLength(3);
    accepted(result);
  });

  it('asks for the names of the nodes if it has those of keepalived -i', async () => {
    const text = both.replaceAll('node1', 'main').replaceAll('node2', 'spare');
    const refusal = await refusedOr(readKeepalived, {'keepalived.conf': text});
    expect(refusal).toEqual(naming('@NAME', 'main,spare', '--nodes NODE1,NODE2'));
    const {nodes} = accepted(await read(text));
    expect(nodes).toEqual(['node1', 'node2']);
  });
});

it('asks for the other nodes if the file does not name them', async () => {
  expect(await refusedOr(readKeepalived, {'keepalived.conf': web})).toContain(
    '--nodes node1,OTHER-NODE',
  );
});

describe('what can not be kept', () => {
  const instance = (inside: string, address = '192.0.2.10'): string =>
    `vrrp_instance web {\n${inside}\nvirtual_ipaddress {\n${address}\n}\n}\n`;
  const lost = async (text: string): Promise<string> => notesOf(await read(text), 'missing');

  it.each(['brd 192.0.2.77', 'noprefixroute', 'preferred_lft 0', 'label front', 'wobble'])(
    'is named with its line: an address with %s',
    async (option) => {
      expect(await lost(instance('', `192.0.2.10/24 ${option} dev eth1 scope global`))).toEqual(
        naming(/^keepalived\.conf:4: .*$/, `${option}: `, '[ip#N]', '[app#N]'),
      );
    },
  );

  it.each([
    ['track_interface { eth1 weight -5 }', 'track_interface eth1 weight -5: ha ignores the weight'],
    ['advert_int 1,5', 'advert_int 1,5: expected a number'],
    [
      '@node2 advert_int 2',
      'this line applies to node2 but not to node1. It was not imported, so all nodes ' +
        'get the values of',
    ],
    ['@node1 advert_int 2', 'keepalived skips this line on node2'],
  ])('is named with its line: %s', async (line, text) => {
    expect(await lost(instance(line))).toContain(`keepalived.conf:2: ${text}`);
  });

  it('is the second of two instances with one name', async () => {
    const result = await read(instance('') + instance('', '192.0.2.11'));
    expect(textsOf(result)['web.conf']).toContain('ipname = 192.0.2.10\n');
    expect(notesOf(result, 'missing')).toMatchSnapshot();
  });

  it('is not the script of each node', async () => {
    const scripts = '@node1 script /bin/one\n@node2 script "/bin/two ${_BANG}"';
    const text = `vrrp_script up {\n${scripts}\n}\n${instance('track_script { up }')}`;
    const result = await read(text);
    expect(textsOf(result)['web.conf']).toMatch(
      /check@node1 = \/bin\/one\ncheck@node2 = .*\/bin\/two !/,
    );
    expect(notesOf(result, 'missing')).toBe('');
    accepted(result);
  });
});

describe('the rest of the file', () => {
  it('is named with its place', async () => {
    const text = `global_defs {
  notification_email { ops@example.net }
  smtp_server mail.example.net 587
  smtp_alert
  wobble 3
}
virtual_server 192.0.2.10 80 {
  real_server 10.0.0.9 80 { weight 1 }
}
static_routes { 10.9.0.0/16 via 10.0.0.254 }
${web}}
`;
    const result = await read(text);
    const said = notesOf(result, 'missing');
    for (const what of [
      'keepalived.conf:5: wobble: unknown setting',
      'keepalived.conf:7: virtual_server: ',
      'keepalived.conf:10: static_routes: ',
      'keepalived.conf:25: a "}" without its "{"',
    ]) {
      expect(said).toContain(what);
    }
    expect(result.cluster).toContain('smtp = smtp://mail.example.net:587\n');
    accepted(result);
  });

  it('is read from included files, with the places there', async () => {
    const more = {'sites/a.conf': web, 'sites/b.conf': 'include c.txt\n', 'sites/c.txt': 'odd 1\n'};
    const result = await read("include sites/*.conf\ninclude 'none.conf'\n", pair, more);
    expect(Object.keys(textsOf(result))).toContain('web.conf');
    const said = notesOf(result, 'missing');
    expect(said).toContain('sites/c.txt:1: odd: unknown setting');
    expect(said).toMatchSnapshot();
  });

  it('ends where definitions multiply without end', async () => {
    const loop = '$A=x ${B} ${B}\n$B=y ${A} ${A}\n${A}\n';
    const numbers = '~SEQ(I,1,100000) ~SEQ(J,1,100000) word ${I}\n';
    for (const text of [loop, numbers, 'include keepalived.conf\n', '{'.repeat(5_000)]) {
      expect(notesOf(await read(text), 'missing')).toMatch(/too many|without its/);
    }
  });
});

it('gives a cluster with a heartbeat also for a file that only balances load', async () => {
  const text = 'virtual_server 192.0.2.1 80 {\n  lb_algo rr\n}\n';
  const result = await imported(
    readKeepalived,
    {'keepalived.conf': text},
    {nodes: ['node1', 'node2']},
  );
  expect(notesOf(result, 'missing')).toContain('keepalived.conf:1: virtual_server: ');
  accepted(result);
});

it('runs a check that opens a connection in bash, which alone knows these names', () => {
  const check = '</dev/tcp/127.0.0.1/80';
  expect(commandValue(check)).toBe(`/bin/bash -c '${check}'`);
});
