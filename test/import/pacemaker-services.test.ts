/** Which services the resources of Pacemaker become, and what is held back. */

import {describe, expect, it} from 'vitest';
import type {ServiceConfig} from '../../src/config/types.ts';
import {readPacemaker} from '../../src/tools/import/io/read-pacemaker.ts';
import type {Imported} from '../../src/tools/import/types.ts';
import {naming} from '../naming.ts';
import {accepted, imported, notesOf, textsOf} from './kit.ts';
import {placeBySimulator} from './placement/by-simulator.ts';

const rest = `primitive a systemd:a
primitive b systemd:b
primitive c systemd:c
primitive power stonith:fence_virsh
node node1 attributes rack=9
node node2 attributes rack=10
`;
/** Statements are separated by "; ". */
const crm = (text: string): Promise<Imported> =>
  imported(readPacemaker, {old: `${text.replaceAll('; ', '\n')}\n${rest}`});
const servicesIn = (result: Imported): Readonly<Record<string, ServiceConfig>> =>
  Object.fromEntries(accepted(result).services.map((one) => [one.name, one]));
const namedIn = ({notes}: Imported, effect: string): readonly string[] =>
  notes.flatMap(({difference}) => (difference?.effect === effect ? difference.resources : []));

describe('a clone', () => {
  it('does not join the services that need it', async () => {
    const ties = 'colocation x inf: a all; colocation y inf: b all; colocation z -inf: b a';
    expect(servicesIn(await crm(`clone all c; ${ties}; location l a 9: node2`))).toMatchObject({
      all: {flex: {target: 2, max: 2}},
      a: {nodes: ['node2', 'node1'], placement: {hardAffinity: ['all']}},
      b: {placement: {hardAffinity: ['all'], hardAntiAffinity: ['a']}},
    });
  });

  it('keeps its number', async () => {
    const {all} = servicesIn(await crm('clone all c meta clone-max=1'));
    expect(all).toMatchObject({nodes: {length: 2}, flex: {target: 1, max: 1}});
  });

  it.each([
    ['true', ['low']],
    ['false', []],
  ])('with interleave=%s needs %j on its own node', async (value, hardAffinity) => {
    const result = await crm(
      `clone low a; clone top b meta interleave=${value}; order o inf: low top`,
    );
    expect(servicesIn(result)['top']!.placement).toMatchObject({parents: ['low'], hardAffinity});
  });
});

describe('a database', () => {
  it('is promoted before its address starts, in one service', async () => {
    const ties = 'colocation x inf: a m:Master; order o inf: m:promote a:start';
    const {a} = servicesIn(await crm(`primitive db redis; ms m db meta notify=true; ${ties}`));
    expect(a!.resources).toMatchObject([
      {part: 'instance', promotable: {notifies: true}},
      {part: 'primary'},
      {rid: 'systemd#1'},
    ]);
  });

  it('that was stopped gets no standbys', async () => {
    const {m} = servicesIn(await crm('primitive db redis; ms m db meta target-role=Stopped'));
    expect(m).toMatchObject({orchestrate: 'no', resources: [{disabled: true}, {disabled: true}]});
  });

  it.each(['mysql', 'SAPInstance', 'ocf:acme:db'])(
    '%s outside a clone is unpromoted',
    async (agent) => {
      const {db} = servicesIn(await crm(`primitive db ${agent}`));
      expect(db!.resources).toMatchObject([{unpromoted: true}]);
    },
  );
});

describe('a stopped resource', () => {
  const stopped = 'primitive s systemd:s meta target-role=Stopped';

  it('only disables the end of its group', async () => {
    const {g} = servicesIn(await crm(`${stopped}; group g a s b`));
    expect(g!.orchestrate).toBe('ha');
    expect(g!.resources.map(({disabled}) => disabled)).toEqual([false, true, true]);
  });

  it('does not hold back the one that it needs', async () => {
    expect(servicesIn(await crm(`${stopped}; colocation x inf: s a`))).toMatchObject({
      a: {orchestrate: 'ha'},
      s: {orchestrate: 'no', placement: {hardAffinity: ['a']}},
    });
  });
});

describe('what has lost a need is named and not started, and neither is its child', () => {
  it.each([
    'primitive x ocf:pacemaker:remote; order n inf: x a',
    'primitive x Filesystem params fstype=gfs2; clone m x; colocation n inf: a m',
    'primitive x Filesystem params fstype=ext4; clone m x; colocation n inf: a m',
    'primitive x IPaddr2 params ip=192.0.2.9; clone m x; colocation n inf: a m',
    'primitive x ocf:linbit:drbd; clone m x; colocation n inf: a m',
    'primitive x galera; ms m x meta master-max=2; colocation n inf: a m:Master',
    'primitive x redis; ms m x; colocation n inf: a m:Slave',
    'location n a rule -inf: readable ne 1',
    'rsc_ticket n north: a',
    'bundle box podman image=x; order n inf: box a',
  ])('%s', async (text) => {
    const result = await crm(`${text}; order o inf: a b`);
    const {a, b, c} = servicesIn(result);
    expect([a, b, c].map((one) => one!.orchestrate)).toEqual(['no', 'no', 'ha']);
    expect(namedIn(result, 'fewer').filter((id) => id !== 'x')).toEqual(['a', 'b']);
  });
});

it('leaves out an agent that reports to Pacemaker, and runs the rest of its group', async () => {
  const result = await crm('primitive page ocf:pacemaker:ClusterMon; group g page a');
  expect(servicesIn(result)['g']).toMatchObject({
    orchestrate: 'ha',
    resources: [{disabled: false}],
  });
  expect(notesOf(result, 'missing')).toEqual(naming('old:1: page', 'ClusterMon'));
});

it('starts the members of a group in their order, whatever their class', async () => {
  const {g} = servicesIn(await crm('primitive s lsb:s; primitive d Dummy; group g a s d b'));
  expect(g!.resources.map(({rid}) => rid)).toEqual(['systemd#1', 'app#1', 'ocf#1', 'systemd#2']);
});

it('reads an order of stops as the reverse order of starts', async () => {
  const {a} = servicesIn(await crm('order o inf: a:stop b:stop'));
  expect(a!.placement.parents).toEqual(['b']);
});

it('names the order that would close a circle of services', async () => {
  const result = await crm('group g a c; order x inf: a b; order y inf: b c');
  expect(servicesIn(result)['g']!.placement.parents).toEqual([]);
  expect(notesOf(result, 'missing')).toEqual(naming('old:3: b before c'));
  expect(namedIn(result, 'any')).toContain('c');
});

it('puts a node in standby behind its equals, and names what could use it', async () => {
  const result = await crm('node node0 attributes standby=on');
  expect(accepted(result).services.map(({nodes}) => nodes[2])).toEqual(['node0', 'node0', 'node0']);
  expect(namedIn(result, 'any')).toEqual(['a', 'b', 'c']);
});

it.each([
  'node node0 attributes standby=on; group g front back',
  'group g front back meta target-role=Stopped',
  'group g front back; clone all g meta ordered=false',
  'primitive p ocf:pacemaker:ping params host_list=192.0.2.1; clone pings p; ' +
    'group g front back; location l g rule -inf: pingd lte 0',
])('the report names no single resource for %s', async (text) => {
  const result = await crm(`primitive front systemd:front; primitive back systemd:back; ${text}`);
  expect(notesOf(result)).not.toEqual(naming('front'));
});

it('spreads services over equal nodes', async () => {
  const {services} = accepted(await crm(''));
  expect(services.map(({nodes}) => nodes[0])).toEqual(['node1', 'node2', 'node1']);
});

it.each([
  ['a rule -inf: #uname ne node2', 'node2'],
  ['a rule -inf: rack gt 9', 'node1'],
  ['a rule -inf: rack string:lt 9', 'node1'],
  ['a rule -inf: rack eq 7 or #uname eq node1', 'node2'],
  ['a rule -inf: rack eq 7 and #uname eq node1', 'node1 node2'],
  ['a rule rack: defined rack', 'node2 node1'],
  ['/^[ab]$/ -inf: node1', 'node2'],
  ['/!^[ab]$/ -inf: node1', 'node1 node2'],
])('the location "%s" gives the nodes %s', async (text, nodes) => {
  expect(servicesIn(await crm(`location l ${text}`))['a']!.nodes.join(' ')).toBe(nodes);
});

describe('a rule on the network', () => {
  const ping = (hosts: string): string =>
    `primitive p ocf:pacemaker:ping params name=net multiplier=10 host_list="${hosts}"; clone k p`;
  const three = ping('192.0.2.1 192.0.2.2 192.0.2.3');

  it('moves its service, and no other, from a node without a gateway', async () => {
    const result = await crm(`${three}; location l a rule -inf: not_defined net or net lte 0`);
    const {before, after} = placeBySimulator(result, {verb: 'ping', node: 'node1', mode: 'none'});
    expect(Object.fromEntries(before)).toMatchObject({a: ['node1'], c: ['node1']});
    expect(Object.fromEntries(after)).toMatchObject({a: ['node2'], c: ['node1']});
  });

  it.each([
    ['-inf: net lte 0', 1],
    ['-inf: net lt 30', 3],
    ['net: defined net', 1],
  ])('"%s" needs %i targets', async (rule, needed) => {
    const {pings} = accepted(await crm(`${three}; location l a rule ${rule}`));
    expect([...pings.values()]).toMatchObject([{needed}, {needed}]);
  });

  it('is named if no target is an address', async () => {
    const result = await crm(`${ping('gateway')}; location l a rule -inf: net lte 0`);
    expect(servicesIn(result)['a']!.track).toBeUndefined();
    expect(notesOf(result, 'changed')).toMatch(/^a: .*net.*track = ping/m);
  });

  it('of ethmonitor tracks the interface alone', async () => {
    const sensor = 'primitive e ethmonitor params interface=eth3; clone links e';
    const result = await crm(`${three}; ${sensor}; location l a rule -inf: ethmonitor-eth3 ne 1`);
    expect(servicesIn(result)['a']!.track).toMatchObject({devices: ['eth3'], usesPing: false});
  });
});

it.each([
  ['fencing-action=off', '"action"'],
  ['fencing-enabled=false', '"class"'],
  ['node-health-strategy=migrate-on-red', '[track#N]'],
  ['placement-strategy=balanced', '"placement"'],
  ['start-failure-is-fatal=false', '"start_retries"'],
])('the property %s is named with %s', async (property, key) => {
  expect(notesOf(await crm(`property ${property}`), 'changed')).toEqual(naming(property, key));
});

it('writes a fence device that the check refuses as a comment', async () => {
  const result = await crm('primitive f stonith:fence_apc params delay=soon');
  expect(textsOf(result)['cluster.conf']).toContain('# agent = fence_apc\n');
  expect(notesOf(result, 'changed')).toEqual(naming('[fence#node1]', /HA_CONF_/));
  accepted(result);
});

it('names the nodes for which a cluster has no room', async () => {
  const result = await crm([3, 4, 5, 6, 7, 8, 9].map((at) => `node node${at}`).join('; '));
  expect(accepted(result).nodes).toHaveLength(8);
  expect(notesOf(result, 'changed')).toMatch(/^node2: .*--nodes/m);
});
