/** Heartbeats and ping targets on IPv6. */

import {describe, expect, it} from 'vitest';
import {withFamilies} from '../../src/cli/first-steps/sight.ts';
import {initialClusterConf} from '../../src/config/edit/initial.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {accept, parse} from './support.ts';

const node1 = nodeName('node1');
const texts = (lines: string) => ({
  'cluster.conf': `[cluster]\nnodes = node1 node2\n[hb#7]\n${lines.replaceAll(', ', '\n')}\n`,
});
const unicast = (one: string, two: string, more = ''): string =>
  `type = unicast, address@node1 = ${one}, address@node2 = ${two}, ${more}`;
const endOf = (lines: string) => accept(texts(lines)).links[0]!.ends.get(node1);

describe('a link on IPv6', () => {
  it('takes the interface from the scope, which is not compared between the nodes', () => {
    const scoped = unicast('FE80:0::1%eth0', 'fe80::2%ens3');
    expect(endOf(scoped)).toEqual({
      iface: 'eth0',
      address: 'fe80::1',
      listen: [{address: 'fe80::1', port: 10_006}],
      sendTo: [{address: 'fe80::2', port: 10_006}],
    });
    const plain = unicast('fe80::1', 'fe80::2', 'iface = bond0');
    expect(accept(texts(scoped)).digest).toBe(accept(texts(plain)).digest);
  });

  it('has a group of IPv6 if its addresses are', () => {
    const end = endOf('type = multicast, address@node1 = fd00::1, address@node2 = fd00::2');
    expect(end?.listen).toEqual([{address: 'ff12::71:7', port: 10_006}]);
  });

  it.each([
    [unicast('fd00::1', '10.0.0.2'), 'HA_CONF_BAD_VALUE'],
    [unicast('fd00::1%eth0', 'fd00::2'), 'HA_CONF_BAD_VALUE'],
    [unicast('::ffff:10.0.0.1', 'fd00::2'), 'HA_CONF_BAD_VALUE'],
    [unicast('fe80::1%eth0', 'fe80::2', 'iface = eth1'), 'HA_CONF_BAD_VALUE'],
    [unicast('fe80::1%eth0', 'fe80::2'), 'HA_CONF_MISSING_KEY'],
    ['type = multicast, group = ff12::71:1', 'HA_CONF_MISSING_KEY'],
    ['type = multicast, group = ff12::71:1, address = 10.0.0.1', 'HA_CONF_BAD_VALUE'],
    ['type = multicast, iface = eth0, group = ff02::1', 'HA_CONF_BAD_VALUE'],
    ['type = multicast, iface = eth0, group = ff11::71:1', 'HA_CONF_BAD_VALUE'],
    ['type = multicast, [ping], targets = fe80::1', 'HA_CONF_BAD_VALUE'],
  ])('is refused with %s', (lines, code) => {
    expect(parse(texts(lines)).findings.map((one) => one.code)).toContain(code);
  });
});

describe('a machine with an interface without IPv4', () => {
  const mixed = new Map([
    ['eth0', '10.0.0.1'],
    ['eth1', 'fe80::1'],
  ]);
  const only = new Map([
    ['eth0', 'fe80::1'],
    ['eth1', 'fd00::1'],
  ]);

  it.each([
    [['eth0', 'eth1'], mixed, ['eth0 239.192.71.1', 'eth1 ff12::71:2']],
    [[], mixed, ['null 239.192.71.1']],
    [[], only, ['eth1 ff12::71:1']],
  ])('gets a first file that works there: %j', (interfaces, own, links) => {
    const text = initialClusterConf(withFamilies({nodes: ['node1'], interfaces}, own));
    const ends = accept({'cluster.conf': text}).links.map((link) => link.ends.get(node1)!);
    expect(ends.map(({iface, listen}) => `${iface} ${listen[0]?.address}`)).toEqual(links);
  });

  it.each([
    ['iface = eth1', mixed, true],
    ['iface = eth0', mixed, false],
    ['iface = eth1, group = ff12::71:1', mixed, false],
    ['', mixed, false],
    ['', only, true],
  ])('is warned of a link that can not work: %s', (lines, addresses, isWarned) => {
    const {findings} = parse(texts(`type = multicast, ${lines}`), {addresses});
    expect(findings.some(({code}) => code === 'HA_CONF_INTERFACE_MISSING')).toBe(isWarned);
  });
});
