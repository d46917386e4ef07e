/** The configuration of Pacemaker, as XML and as its two shells print it. */

import {readFileSync} from 'node:fs';
import {describe, expect, it} from 'vitest';
import {readPacemaker} from '../../src/tools/import/io/read-pacemaker.ts';
import type {Imported} from '../../src/tools/import/types.ts';
import {naming} from '../naming.ts';
import {accepted, imported, notesOf, refusedOr, textsOf, type Files} from './kit.ts';

const sample = (name: string): string =>
  readFileSync(new URL(`pacemaker/${name}`, import.meta.url), 'utf8');
const read = (text: string, more: Files = {}): Promise<Imported> =>
  imported(readPacemaker, {'cib.xml': text, ...more});

const corosync = `totem {
  version: 2
}
nodelist {
  node {
    name: node1
    ring0_addr: 10.1.0.1
    ring1_addr: 10.2.0.1
  }
  node {
    ring0_addr: 10.1.0.2
    ring1_addr: 10.2.0.2
    name: node2
  }
}
`;

/** Resources and constraints in a cib of two nodes. */
const cibWith = (
  resources: string,
  constraints = '',
  properties = '',
): string => `<?xml version="1.0"?>
<cib><configuration>
<crm_config><cluster_property_set id="p">${properties}</cluster_property_set></crm_config>
<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
<resources>${resources}</resources>
<constraints>${constraints}</constraints>
</configuration></cib>
`;
const dummy = (id: string, inside = ''): string =>
  `<primitive id="${id}" class="ocf" provider="heartbeat" type="Dummy">${inside}</primitive>`;
const pair = (name: string, value: string): string => `<nvpair name="${name}" value="${value}"/>`;

describe('a cluster with a database on DRBD', () => {
  it('becomes services, fencing and heartbeats', async () => {
    const result = await read(sample('shop.xml'), {'corosync.conf': corosync});
    await expect(Object.values(textsOf(result)).join('\n')).toMatchFileSnapshot(
      'pacemaker/shop.txt',
    );
    accepted(result);
  });

  it.each(['shop.crm', 'shop.pcs'])('is read the same from %s', async (name) => {
    const sorted = (one: Imported): unknown =>
      Object.entries(textsOf(one)).map(([file, text]) => [file, text.split('\n').sort()]);
    const result = await read(sample(name), {'corosync.conf': corosync});
    const expected = await read(sample('shop.xml'), {'corosync.conf': corosync});
    expect(sorted(result)).toEqual(sorted(expected));
    expect(notesOf(result, 'missing')).toBe('');
  });
});

describe('constraints', () => {
  const three = dummy('a') + dummy('b') + dummy('c');

  it('with a score of INFINITY make one service, in the order of the start', async () => {
    const constraints = `<rsc_colocation id="1" rsc="c" with-rsc="a" score="INFINITY"/>
<rsc_order id="2" first="c" then="a"/>`;
    const {services} = accepted(await read(cibWith(three, constraints)));
    expect(services.map(({name, resources}) => [name, resources.length])).toEqual([
      ['a', 2],
      ['b', 1],
    ]);
    const text = textsOf(await read(cibWith(three, constraints)))['a.conf']!;
    expect(text.match(/# . of Pacemaker/g)).toEqual(['# c of Pacemaker', '# a of Pacemaker']);
  });

  it('with other scores relate the services, and choose their nodes', async () => {
    const constraints = `<rsc_colocation id="1" rsc="b" with-rsc="a" score="-INFINITY"/>
<rsc_colocation id="2" rsc="c" with-rsc="a" score="50"/>
<rsc_order id="3" first="a" then="c" kind="Mandatory"/>
<rsc_order id="4" first="b" then="c" kind="Optional"/>
<rsc_location id="5" rsc="a" node="node2" score="100"/>
<rsc_location id="6" rsc="b"><rule id="r" score="-INFINITY">
<expression id="e" attribute="#uname" operation="eq" value="node1"/></rule></rsc_location>
<rsc_ticket id="7" rsc="a" ticket="t"/>`;
    const result = await read(cibWith(three, constraints));
    const texts = textsOf(result);
    expect(texts['a.conf']).toContain('nodes = node2 node1\n');
    expect(texts['b.conf']).toContain('nodes = node2\nhard_anti_affinity = a\n');
    expect(texts['c.conf']).toContain(
      'parents = a\nparents_down = stop\nsoft_parents = b\nsoft_affinity = a\n',
    );
    expect(notesOf(result, 'missing')).toEqual(
      naming('cib.xml:13: <rsc_ticket id="7">: ', '"drpnodes"'),
    );
    accepted(result);
  });
});

describe('a colocation with sets', () => {
  const four = dummy('a') + dummy('b') + dummy('c') + dummy('d');
  const set = (names: string, more = ''): string => {
    const refs = names
      .split('')
      .map((name) => `<resource_ref id="${name}"/>`)
      .join('');
    return `<resource_set id="set-${names}" ${more}>${refs}</resource_set>`;
  };
  const loose = 'sequential="false"';

  it.each([
    ['each with the one before it', '50', set('abc'), 'b: soft_affinity = a, c: soft_affinity = b'],
    [
      'each apart from all others',
      '-INFINITY',
      set('abc'),
      'b: hard_anti_affinity = a, c: hard_anti_affinity = a b',
    ],
    [
      'the first set with the second one',
      '50',
      set('ab') + set('cd'),
      'a: soft_affinity = d, b: soft_affinity = a, d: soft_affinity = c',
    ],
    [
      'each of a loose set with the next set',
      '50',
      set('ab', loose) + set('cd', loose),
      'a: soft_affinity = c d, b: soft_affinity = c d',
    ],
    [
      'a set with a score of its own',
      '50',
      set('ab', 'score="-9"') + set('c'),
      'a: soft_affinity = c, b: soft_anti_affinity = a',
    ],
  ])('places %s', async (_, score, sets, expected) => {
    const constraint = `<rsc_colocation id="1" score="${score}">${sets}</rsc_colocation>`;
    const texts = textsOf(await read(cibWith(four, constraint)));
    const found = ['a', 'b', 'c', 'd'].flatMap((name) => {
      const lines = texts[`${name}.conf`]!.match(/^.*affinity = .*$/gm) ?? [];
      return lines.map((line) => `${name}: ${line}`);
    });
    expect(found.join(', ')).toBe(expected);
  });
});

describe('the scores of nodes', () => {
  const at = (node: string, score: string, resource = 'a'): string =>
    `<rsc_location id="l" rsc="${resource}" node="${node}" score="${score}"/>`;
  const optIn = pair('symmetric-cluster', 'false');
  const together = '<rsc_colocation id="c" rsc="b" with-rsc="a" score="INFINITY"/>';

  it.each([
    ['0 allows a node', optIn, at('node1', '0') + at('node2', '5'), 'node2 node1'],
    ['0 allows only the named node', optIn, at('node2', '0'), 'node2'],
    ['a negative one forbids', optIn, at('node1', '-5') + at('node2', '0'), 'node2'],
    [
      'a ban wins over a later one',
      optIn,
      at('node1', '-INFINITY') + at('node1', '9') + at('node2', '0'),
      'node2',
    ],
    ['a ban wins', '', at('node1', '-INFINITY') + at('node1', '50'), 'node2'],
    ['a ban wins over INFINITY', '', at('node1', 'INFINITY') + at('node1', '-INFINITY'), 'node2'],
    [
      'INFINITY stays first',
      '',
      at('node2', 'INFINITY') + at('node2', '-9') + at('node1', '999999'),
      'node2 node1',
    ],
    [
      'a node must be allowed for all resources',
      optIn,
      together + at('node1', '0') + at('node2', '0') + at('node2', '0', 'b'),
      'node2',
    ],
  ])('%s', async (_, properties, constraints, expected) => {
    const result = await read(cibWith(dummy('a') + dummy('b'), constraints, properties));
    expect(/^nodes = (.+)$/m.exec(textsOf(result)['a.conf']!)?.[1]).toBe(expected);
  });

  it('that allow no node make a service that only starts on command', async () => {
    const result = await read(cibWith(dummy('a'), at('node1', '-INFINITY'), optIn));
    const [service] = accepted(result).services;
    expect(service).toMatchObject({name: 'a', nodes: ['node1', 'node2'], orchestrate: 'no'});
    expect(notesOf(result, 'changed')).toMatchSnapshot();
  });
});

it.each(['true', 'Yes', '1'])('reads promotable=%s', async (word) => {
  const meta = `<meta_attributes id="m">${pair('promotable', word)}</meta_attributes>`;
  const result = await read(cibWith(`<clone id="c">${meta}${dummy('state')}</clone>`));
  expect(accepted(result).services[0]!.resources.map(({part}) => part)).toEqual([
    'instance',
    'primary',
  ]);
});

describe('what has no counterpart', () => {
  it('is named with its line', async () => {
    const resources = `<bundle id="box"/>
<primitive id="probe" class="nagios" type="check_tcp"/>
<master id="ms"><primitive id="state" class="systemd" type="state"/></master>
${dummy(
  'x',
  `<meta_attributes id="m">${pair('allow-migrate', 'true')}</meta_attributes>
<operations><op id="o" name="monitor" interval="10s" on-fail="fence"/></operations>`,
)}`;
    const result = await read(cibWith(resources, '', pair('node-health-red', '-5')));
    const said = notesOf(result, 'missing');
    for (const what of [
      'cib.xml:5: <bundle id="box">',
      'cib.xml:6: probe: resources of class nagios are not supported',
      'cib.xml:7: state: only an OCF agent can be promoted',
      'cib.xml:8: x allow-migrate=true',
      'cib.xml:9: x monitor on-fail=fence: ',
      'node-health-red=-5',
    ]) {
      expect(said).toContain(what);
    }
    accepted(result);
  });

  it('is a device that cuts off disks', async () => {
    const device = '<primitive id="f" class="stonith" type="fence_scsi"/>';
    const result = await read(cibWith(device + dummy('a')));
    expect(notesOf(result, 'missing')).toContain('f (fence_scsi): instead, set scsireserv = yes');
    expect(result.cluster).not.toContain('fence#');
  });
});

describe('a level of fencing', () => {
  const devices = ['apc1', 'apc2', 'ipmi']
    .map((id) => `<primitive id="${id}" class="stonith" type="fence_${id}"/>`)
    .join('');
  const cib = (...written: readonly string[]): string => {
    const levels = written.map((one) => `<fencing-level ${one}/>`).join('');
    const topology = `<fencing-topology>${levels}</fencing-topology>`;
    return cibWith(devices + dummy('a')).replace('</configuration>', `${topology}$&`);
  };
  const fencesIn = ({cluster}: Imported): readonly string[] =>
    cluster.match(/^\[fence#.+\n.+/gm) ?? [];

  it('with two devices is no proof until a person completes it', async () => {
    const result = await read(
      cib(
        'target="node1" index="2" devices="apc1,apc2"',
        'target="node1" index="1" devices="ipmi"',
      ),
    );
    expect(fencesIn(result).filter((one) => one.includes('node1'))).toEqual([
      '[fence#node1]\nagent = fence_ipmi',
    ]);
    expect(result.cluster).toContain('# [fence#node1.2]\n# agent = fence_apc1\n');
    expect(result.cluster).toContain('# [fence#node1.3]\n# agent = fence_apc2\n');
    expect(notesOf(result, 'changed')).toMatchSnapshot();
    // No level applies to the other node, so each of its devices is enough.
    expect(fencesIn(result).filter((one) => one.includes('node2'))).toHaveLength(3);
    accepted(result);
  });

  it('may name its nodes by a pattern', async () => {
    const result = await read(cib('target-pattern="node.*" index="1" devices="apc1,apc2"'));
    expect(fencesIn(result)).toEqual([
      '[fence#node1.3]\nagent = fence_ipmi',
      '[fence#node2.3]\nagent = fence_ipmi',
    ]);
  });

  it.each([
    ['Target: node1', 'Level 1 - apc1,apc2'],
    ['Target (node): node1', 'Level 1: apc1 apc2'],
    ['Target (regexp): node.*', 'Level 1: apc1 apc2'],
  ])('is read from pcs as "%s"', async (target, level) => {
    const one = (id: string): string => ` Resource: ${id} (class=stonith type=fence_${id})\n`;
    const text = `Corosync Nodes:\n node1 node2\nStonith Devices:\n${one('apc1')}${one('apc2')}
Fencing Levels:\n  ${target}\n    ${level}\n`;
    const {cluster} = await read(text);
    expect(cluster).toContain('# [fence#node1]\n# agent = fence_apc1\n');
    expect(cluster).toContain('# [fence#node1.2]\n# agent = fence_apc2\n');
  });
});

describe('a dependency', () => {
  const clone = (inside: string): string => `<clone id="all">${inside}</clone>`;
  const after = '<rsc_order id="o" first="all" then="a"/>';

  it('on a clone makes it a parent', async () => {
    const result = await read(cibWith(clone(dummy('each')) + dummy('a'), after));
    expect(accepted(result).services).toMatchObject([
      {name: 'a', placement: {parents: ['all']}},
      {name: 'all', flex: {target: 2}},
    ]);
    expect(notesOf(result, 'missing')).toBe('');
  });

  it('on a clone of ping is what [ping] does', async () => {
    const hosts = pair('host_list', '10.0.0.1 gw.example.com,10.0.0.2');
    const ping = `<primitive id="p" class="ocf" provider="pacemaker" type="ping">
<instance_attributes id="i">${hosts}</instance_attributes></primitive>`;
    const result = await read(cibWith(clone(ping) + dummy('a'), after));
    expect(textsOf(result)['a.conf']).not.toContain('parents');
    expect(result.cluster).toContain('[ping]\ntargets = 10.0.0.1 10.0.0.2\n');
    expect(notesOf(result, 'needless')).toContain('all before a (cib.xml:7)');
    expect(notesOf(result, 'missing')).toBe(
      'cib.xml:5: p host_list=gw.example.com: [ping] needs IP addresses',
    );
  });
});

it('gives an agent its parameters without a value, and those whose names are numbers', async () => {
  const inside = `<instance_attributes id="i">${pair('role', '')}${pair('1', 'r0')}
</instance_attributes><instance_attributes id="j"><rule id="r" score="INFINITY">
<expression id="e" attribute="#uname" operation="eq" value="node1"/></rule>${pair('type', 'b')}
</instance_attributes><operations><op id="s" name="start" timeout="25h"/></operations>`;
  const result = await read(cibWith(dummy('a', inside)));
  const found = accepted(result).services[0]!.resources.find((one) => one.type === 'app.ocf');
  const state = '/run/resource-agents/Dummy-a.state';
  expect(Object.fromEntries(found!.parameters)).toEqual({
    state,
    'role': '',
    '1': 'r0',
    'type': 'b',
  });
  expect(found!.startMs).toBe(86_400_000);
  expect(notesOf(result, 'missing')).toEqual(naming('cib.xml:8: a start timeout=25h: ', '1d'));
});

it('keeps the words of a fence agent, and gives each node its outlet', async () => {
  const device = `<primitive id="f" class="stonith" type="fence_ipmilan">
<instance_attributes id="i">${pair('ip', '10.9.0.1')}${pair('passwd', 'hush')}
${pair('pcmk_host_map', 'node1:4;node2:5')}</instance_attributes></primitive>`;
  const result = await read(cibWith(device + dummy('a')));
  expect(result.cluster).toContain(`[fence#node2]
agent = fence_ipmilan
ip = 10.9.0.1
passwd = hush
plug = 5
`);
});

it('keeps parameters whose names are keys here, and values for one node', async () => {
  const inside = `<instance_attributes id="i">${pair('type', 'a b')}${pair('state', '&lt;x&gt;')}
</instance_attributes><instance_attributes id="j"><rule id="r" score="INFINITY">
<expression id="e" attribute="#uname" operation="eq" value="node2"/></rule>${pair('fake', '2')}
</instance_attributes>`;
  const text = textsOf(await read(cibWith(dummy('a', inside))))['a.conf']!;
  expect(text).toContain('state = <x>\nfake@node2 = 2\nparams = "\'type=a b\'"\n');
});

describe('an agent that names things after its resource', () => {
  const agent = (type: string, inside = ''): string =>
    `<primitive id="web" class="ocf" provider="heartbeat" type="${type}">${inside}</primitive>`;
  const given = `<instance_attributes id="i">${pair('pidfile', '/run/own')}</instance_attributes>`;

  it.each([
    ['anything', 'pidfile=/var/run/anything_web.pid'],
    ['docker', 'name=web'],
    ['podman', 'name=web'],
    ['varnish', 'name=web'],
    ['Pure-FTPd', 'pidfile=/run/resource-agents/pure-ftpd-web.pid'],
    ['mysql-proxy', 'pidfile=/run/resource-agents/mysql-proxy-web.pid'],
    ['iSCSILogicalUnit', 'scsi_id=web scsi_sn=2567a5ec'],
  ])('%s gets the old name', async (type, expected) => {
    const [service] = accepted(await read(cibWith(agent(type)))).services;
    const found = service!.resources.flatMap((one) => (one.type === 'app.ocf' ? [one] : []));
    const parameters = [...found[0]!.parameters].map(([name, value]) => `${name}=${value}`);
    expect(parameters.join(' ')).toBe(expected);
  });

  it('keeps the name that was chosen', async () => {
    const text = textsOf(await read(cibWith(agent('anything', given))))['web.conf']!;
    expect(text.match(/pidfile.+/g)).toEqual(['pidfile = /run/own']);
  });

  it.each([
    [
      'has no parameter for it',
      agent('azure-lb'),
      'cib.xml:5: ocf:heartbeat:azure-lb might look for',
    ],
    ['is unknown', agent('x').replace('heartbeat', 'acme'), 'cib.xml:5: ocf:acme:x might look for'],
  ])('is named if it %s', async (_, resource, expected) => {
    expect(notesOf(await read(cibWith(resource)), 'missing')).toContain(expected);
  });
});

it.each(['false', 'False', 'off', 'no', '0'])('reads is-managed=%s', async (value) => {
  const meta = `<meta_attributes id="m">${pair('is-managed', value)}</meta_attributes>`;
  const result = await read(cibWith(dummy('a', meta)));
  expect(accepted(result).services[0]).toMatchObject({orchestrate: 'no'});
  expect(notesOf(result, 'changed')).toEqual(
    naming(/a\.conf \[DEFAULT\]: .*unmanaged.*"ha freeze"/),
  );
});

describe('a file that is not complete XML', () => {
  it.each([
    ['<cib><a></cib>', 'line 1: the XML is not well-formed (Missing end tag for element a)'],
    ['<cib>\n<a x="1>\n</cib>', 'line 3: the XML is not well-formed'],
    [
      '<!DOCTYPE x [<!ENTITY a "b">]><cib>&a;</cib>',
      'line 1: the XML is not well-formed (Named entity',
    ],
    ['<a>'.repeat(100) + '</a>'.repeat(100), 'more than 64 levels'],
    ['<cib>', 'Missing end tag for element cib'],
    ['hello', 'the file is neither a cib.xml nor the output of "pcs config"'],
  ])('%j is refused with its line', async (text, why) => {
    expect(await refusedOr(readPacemaker, {'cib.xml': text})).toContain(why);
  });
});
