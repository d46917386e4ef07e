/** Less common forms that the manuals of Pacemaker and crm allow, and half-finished clusters. */

import {describe, expect, it} from 'vitest';
import {readPacemaker} from '../../src/tools/import/io/read-pacemaker.ts';
import type {Imported} from '../../src/tools/import/types.ts';
import {naming} from '../naming.ts';
import {accepted, imported, notesOf, textsOf} from './kit.ts';

/** The lines keep their numbers, because the nodes come last. */
const crm = (...lines: readonly string[]): Promise<Imported> =>
  imported(readPacemaker, {old: `${lines.join('\n')}\nnode node1\nnode node2\n`});
const pcs = (text: string): Promise<Imported> =>
  imported(readPacemaker, {old: `${text}\nCorosync Nodes:\n node1 node2\n`});
const unit = (id: string): string => `primitive ${id} systemd:${id}`;

describe('a statement of crm', () => {
  const lender = [
    'primitive other Route params $id=shared $gate:gateway=192.0.2.1 $table=7',
    'operations $id=checks op monitor interval=40s',
  ].join(' ');

  it.each([
    ['device=eth3 description="the way out"', 'Route\ndevice = eth3\n'],
    ['params $id=own device=eth3', 'Route\ndevice = eth3\n'],
    ['params $id-ref=shared', 'Route\ngateway = 192.0.2.1\ntable = 7\n'],
    ['params @gate @table', 'Route\ngateway = 192.0.2.1\ntable = 7\n'],
    ['params @gate:source', 'Route\nsource = 192.0.2.1\n'],
    ['params table=1 params table=2', 'Route\ntable = 1\n'],
    ['params 1: table=1 params 5: table=2 params 3: table=3', 'Route\ntable = 2\n'],
    ['params 1: rule #uname eq node2 table=1 params 2: table=2', 'Route\ntable = 2\n'],
    ['op start op_meta 2: timeout=PT1M30S op_meta 1: timeout=9', 'start_timeout = 1m30s\n'],
    ['op stop timeout=2hr', 'stop_timeout = 2h\n'],
  ])('with %s gives the agent its values', async (words, end) => {
    const result = await crm(lender, `primitive way Route ${words}`);
    expect(textsOf(result)['way.conf']!.slice(-end.length)).toBe(end);
    expect(notesOf(result, 'missing')).toBe('');
    accepted(result);
  });

  it.each([
    ['primitive way Route operations $id-ref=checks', 'monitor = 40s\n'],
    ['primitive way Route\nmonitor way 50s:7s', 'monitor = 50s\n'],
    ['primitive way Route\nmonitor way 50s:7s', 'check_timeout = 7s\n'],
  ])('%j has a check', async (text, key) => {
    expect(textsOf(await crm(lender, text))['way.conf']).toContain(key);
  });

  it('is read although the file ends with its backslash', async () => {
    const result = await imported(readPacemaker, {old: `node node1\n${unit('a')} \\`});
    expect(textsOf(result)).toHaveProperty(['a.conf']);
  });

  it('makes no service of the resource in a bundle', async () => {
    expect((await crm(unit('a'), 'bundle box podman image=x primitive a')).services).toEqual([]);
  });
});

it('starts groups in the order that a constraint gives to their members', async () => {
  const groups = ['group front c d', 'group back a b', 'colocation near inf: back front'];
  const result = await crm(...['a', 'b', 'c', 'd'].map(unit), ...groups, 'order o Mandatory: b c');
  expect(textsOf(result)['front.conf']!.match(/(?<=^unit = ).+/gm)).toEqual(['a', 'b', 'c', 'd']);
});

it('keeps the level of the most frequent check, and names a deeper one', async () => {
  const checks = 'op monitor interval=1h OCF_CHECK_LEVEL=20 op monitor interval=10s';
  const result = await crm(`primitive way Route ${checks}`);
  expect(textsOf(result)['way.conf']).not.toContain('check_level');
  expect(notesOf(result, 'missing')).toEqual(
    naming('old:1: way monitor OCF_CHECK_LEVEL=20: ', 'check_level'),
  );
});

describe('what is not converted', () => {
  const drbd = 'primitive r ocf:linbit:drbd params drbd_resource=r0';

  it.each([
    ['order o Serialize: a b', 'a before b: ha has no order with kind=Serialize'],
    [
      `order o inf: a m:promote\n${drbd}\nms m r\ncolocation c inf: a m`,
      'a before m: ha always starts DRBD',
    ],
    [`ms m r meta master-max=2\n${drbd}`, 'r: m is promoted on 2 nodes', 4],
    ['primitive c Route op monitor interval=P2W', 'c monitor interval=P2W: ha allows at most'],
    ['primitive c Route op start timeout=long', 'c start timeout=long: expected a time'],
    ['primitive c Route params table="******"', 'c: crm hides the value of table'],
    [
      'primitive c params table=1',
      'c: this resource names neither an agent nor an existing template',
    ],
    ['property wobble=3', 'wobble=3'],
    ['xml <meta_attributes id="late"/>', '<defaults>: the crm output does not show'],
    ['order o inf: a:stop b:start', 'a before b: ha has no order with "stop then start"'],
    ['location l gone 5: node1', 'gone: no resource has this name'],
    ['location l a 5: node9', 'a location constraint names node9, but no node has this name'],
    ['group g a gone', '<member id="gone">: no resource has this name'],
    ['group h i\ngroup i h\ngroup g h', '<member id="h">: no resource has this name', 5],
    ['monitor gone 5s', '<member id="gone">: no resource has this name'],
    [
      'primitive f stonith:fence_apc params pcmk_host_list=node9',
      'f was not imported, because it does not fence any node',
    ],
    ['fencing_topology pattern:no.* f', 'target-pattern="no.*" of <fencing-level>'],
    ['fencing_topology attr:room=2 f', 'target-attribute="room=2" of <fencing-level>'],
  ])('is named with its line: %j', async (text, note, line = 3) => {
    const result = await crm(unit('a'), unit('b'), text);
    expect(notesOf(result, 'missing')).toContain(`old:${line}: ${note}`);
    accepted(result);
  });

  it.each([
    ['Cluster Properties:\n wobble: 3', 'wobble=3'],
    ['Resources:\n Wobble: w', '<line id="Wobble: w">'],
    [
      'Quorum:\n  Device:\n    Model: net',
      '<quorum-device>: not imported; instead, set up a witness',
    ],
    ['Fencing Levels:\n Target (regexp): no.*\n  Level 1: f', 'target-pattern="no.*"'],
  ])('is named with its line in the output of pcs: %j', async (text, note) => {
    expect(notesOf(await pcs(text), 'missing')).toContain(`old:2: ${note}`);
  });

  it('includes the sets of values that pcs does not print', async () => {
    const result = await pcs(`Resources:
  Resource: way (class=ocf provider=heartbeat type=Route)
    Attributes: for-one score=4
      table=1
      Rule: score=INFINITY
        Expression: #uname eq node2
    Utilization: load
      cpu=1`);
    expect(textsOf(result)['way.conf']).toMatch(/Route\ntable@node2 = 1\n$/);
    expect(notesOf(result, 'missing').match(/^\S+ \S+/gm)).toEqual([
      'old:3: <sets>:',
      'old:7: <utilization>:',
    ]);
  });

  it('includes the quorum device of corosync', async () => {
    const files = {'old': 'node node1\n', 'corosync.conf': 'quorum {\n device {\n }\n}\n'};
    const said = notesOf(await imported(readPacemaker, files), 'missing');
    expect(said).toMatchSnapshot();
  });

  it('includes other operations, and the place of a fence device', async () => {
    const device = ['primitive f stonith:fence_virsh', 'location l f -inf: node1'];
    const said = notesOf(await crm(`${unit('a')} op reload timeout=9`, ...device), 'needless');
    expect(said).toMatchSnapshot();
  });
});

describe('a fence device without a list of hosts', () => {
  const activeIn = ({cluster}: Imported): readonly string[] =>
    cluster.match(/^\[fence#.+(?:\n\w.+)*/gm) ?? [];
  const board = (id: string, ip: string): string =>
    `primitive ${id} stonith:fence_ipmilan params ip=${ip}`;

  it.each([board('f', '192.0.2.1'), 'primitive f stonith:fence_apc params port=4'])(
    'is no proof if it switches one machine: %s',
    async (device) => {
      const result = await crm(device);
      expect(activeIn(result)).toEqual([]);
      expect(notesOf(result, 'changed')).toEqual(naming(/\[fence#node2\]: f .*pcmk_host/));
    },
  );

  it('is only used for the node whose level names it', async () => {
    const boards = [board('f1', '192.0.2.1'), board('f2', '192.0.2.2')];
    expect(activeIn(await crm(...boards, 'fencing_topology node1: f1 node2: f2'))).toEqual([
      '[fence#node1]\nagent = fence_ipmilan\nip = 192.0.2.1',
      '[fence#node2]\nagent = fence_ipmilan\nip = 192.0.2.2',
    ]);
  });

  it('gets the name of each node if it switches several machines', async () => {
    expect(activeIn(await crm('primitive f stonith:fence_virsh'))).toEqual([
      '[fence#node1]\nagent = fence_virsh\nplug = node1',
      '[fence#node2]\nagent = fence_virsh\nplug = node2',
    ]);
  });

  it.each(['hostlist', 'hostname'])('may be an old plugin with %s', async (name) => {
    const {cluster} = await crm(`primitive f stonith:external/ssh params ${name}=node2`);
    expect(cluster.match(/\[fence#.+/g)).toEqual(['[fence#node2]']);
  });
});
