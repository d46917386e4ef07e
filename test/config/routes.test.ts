/** The keys `routes` and `rules` of an address. */

import {expect, test} from 'vitest';
import {naming} from '../naming.ts';
import {accept, parse, twoLinks} from './support.ts';

const texts = (lines: string, address = '192.0.2.10') => ({
  'cluster.conf': twoLinks,
  'web.conf': `[DEFAULT]\nclass = address\n[ip#1]\nipname = ${address}\nipdev = eth0\n${lines}\n`,
});

function read(lines: string, address?: string): readonly string[] {
  const [one] = accept(texts(lines, address)).services[0]!.resources;
  const {routes = [], rules = []} = one?.type === 'ip' ? one : {};
  return [...routes, ...rules].map(({family, words}) => `${family} ${words.join(' ')}`);
}

test('all spellings of a route or a rule give the same words', () => {
  const lines = `routes = default via 192.0.2.1 dev eth0 metric 5,
  priority 05 oif eth0 gw 192.0.2.1 to 0.0.0.0/0 table main,
rules = from all to 2001:DB8:0::1 lookup 7 pref 9, table 7 priority 9 to 2001:db8::1/128`;
  const route = '4 0.0.0.0/0 via 192.0.2.1 dev eth0 metric 5';
  const rule = '6 to 2001:db8::1/128 priority 9 table 7';
  expect(read(lines)).toEqual([route, route, rule, rule]);
});

test('the family is that of the address, unless the words name one', () => {
  expect(read('routes = default dev eth1, inet default dev eth1', '2001:db8::1')).toEqual([
    '6 ::/0 dev eth1',
    '4 0.0.0.0/0 dev eth1',
  ]);
});

test('a node can have its own, or none', () => {
  expect(read('routes = blackhole 10.0.0.0/8\nroutes@node1 =')).toEqual([]);
});

test.each([
  ['routes = default vai 192.0.2.1', 'vai'],
  ['routes = default via 192.0.2.256', 'via'],
  ['routes = default via', 'via'],
  ['routes = 10.0.0.0/33 dev eth0', '10.0.0.0/33'],
  ['routes = 10.0.0.1/8 dev eth0', '10.0.0.1/8'],
  ['routes = 10.0.0.0/8', 'dev'],
  ['routes = via 192.0.2.1', 'default'],
  ['routes = 10.0.0.0/8 dev eth0\n  default dev eth1', 'default'],
  ['routes = 10.0.0.0/8 via 2001:db8::1', 'IPv6'],
  ['routes = default dev -batch', 'dev'],
  ['rules = from 192.0.2.10', 'table'],
  ['rules = table 7 priority high', 'priority'],
])('%s is refused', (lines, word) => {
  const errors = parse(texts(lines)).findings.filter(({severity}) => severity === 'error');
  expect(errors).toMatchObject([{code: 'HA_CONF_BAD_VALUE', line: 6, message: naming(word)}]);
});
