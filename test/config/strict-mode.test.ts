/** What the configuration says about a database with `synchronous_strict`. */

import {expect, test} from 'vitest';
import {nodeName} from '../../src/base/common/ids.ts';
import {noStoreNotes} from '../../src/config/check/no-store.ts';
import {strictModeNotes} from '../../src/config/check/strict-mode.ts';
import {lostProtection} from '../../src/config/times/protection.ts';
import {commitsNeedNode} from '../../src/config/times/strict-mode.ts';
import {naming} from '../naming.ts';
import {accept, parse} from './support.ts';

const files = (nodes: string, keys = 'synchronous_strict = yes') => ({
  'cluster.conf': '[cluster]\nnodes = node1 node2 node3\n[hb#1]\ntype = multicast\n',
  'db.conf':
    `[DEFAULT]\nnodes = ${nodes}\n[app#1]\ntype = postgresql\ndata = /var/lib/pgsql/data\n` +
    `password_file = /pw\n${keys}\n`,
});
const [pair, three, far] = ['node1 node2', 'node1 node2 node3', 'node1 node2\ndrpnodes = node3'];

test.each([
  [pair, 'synchronous_strict = yes', 1],
  [pair, '', 0],
  [three, 'synchronous_strict = yes', 0],
  [far, 'synchronous_strict = yes', 0],
  [far, 'synchronous_strict = yes\nawait_other_site = no', 1],
])('with the nodes %j and %j, ha check gives %d notes', (nodes, keys, count) => {
  expect(strictModeNotes(accept(files(nodes, keys)))).toHaveLength(count);
});

test('a strict pair is not told that fencing or a witness would release its commits', () => {
  const codesOf = (texts: ReturnType<typeof files>) =>
    [...parse(texts).findings, ...noStoreNotes(accept(texts))].map(({code}) => code);
  expect(codesOf(files(pair, ''))).toContain('HA_CONF_FENCE_STANDBY');
  expect(codesOf(files(pair))).not.toContain('HA_CONF_FENCE_STANDBY');
  expect(codesOf(files(pair))).not.toContain('HA_CONF_NO_MEDIUM');
});

test('the removal of the spare standby is a loss, and turning strict mode off is not', async () => {
  const lost = await lostProtection(accept(files(three)), accept(files(pair)));
  expect(lost).toContainEqual(naming('synchronous_strict'));
  expect(await lostProtection(accept(files(pair)), accept(files(pair, '')))).toEqual([]);
});

test.each([
  ['a b', 'a b c', 'b', true],
  ['a b', 'a b c', 'c', false],
  ['a b c', 'a b c', 'b', false],
  ['a b c', 'a b', 'b', true],
  ['', 'a b', 'b', false],
])('with the strict nodes %j, of %j the commits need %s: %s', (strict, up, node, isNeeded) => {
  const names = (text: string) => (text.match(/\w/g) ?? []).map((one) => nodeName(one));
  expect(commitsNeedNode(names(strict), names(up), nodeName(node))).toBe(isNeeded);
});
