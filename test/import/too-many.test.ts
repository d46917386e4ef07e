/** What an importer leaves out because of a limit is named. */

import {expect, test} from 'vitest';
import {readHeartbeat} from '../../src/tools/import/io/read-heartbeat.ts';
import {readKeepalived} from '../../src/tools/import/io/read-keepalived.ts';
import {readPacemaker} from '../../src/tools/import/io/read-pacemaker.ts';
import {naming} from '../naming.ts';
import {accepted, imported, notesOf} from './kit.ts';

const linesOf = (count: number, line: (number: number) => string): string =>
  Array.from({length: count}, (_, at) => `${line(at + 1)}\n`).join('');

test('the tenth fence device of a node is named', async () => {
  const devices = linesOf(
    10,
    (number) => `primitive f${number} stonith:fence_virsh params pcmk_host_list=node2`,
  );
  const result = await imported(readPacemaker, {old: `${devices}node node1\nnode node2\n`});
  expect(result.cluster.match(/^\[fence#/gm)).toHaveLength(9);
  expect(notesOf(result, 'missing')).toMatchSnapshot();
  accepted(result);
});

const rings = (host: number): string =>
  linesOf(8, (at) => `ring${at - 1}_addr: 10.0.${at}.${host}`);
const member = (host: number): string => `node {\nname: node${host}\n${rings(host)}}\n`;
const instance = (at: number): string =>
  `vrrp_instance v${at} {\ninterface eth${at}\nvirtual_ipaddress {\n10.0.${at}.9/24\n}\n}`;
const ucast = (at: number): string => `ucast eth${at} 127.0.0.1\nucast eth${at} 10.0.${at}.2`;

test.each([
  [
    'Pacemaker',
    readPacemaker,
    {'old': 'node node1\n', 'corosync.conf': `nodelist {\n${member(1)}${member(2)}}\n`},
    'address@node1 = 10.0.8.1, address@node2 = 10.0.8.2',
  ],
  [
    'heartbeat',
    readHeartbeat,
    {
      'ha.cf': `node node1 node2\n${linesOf(8, ucast)}`,
    },
    'address@node1 = 127.0.0.1, address@node2 = 10.0.8.2',
  ],
  ['keepalived', readKeepalived, {'keepalived.conf': linesOf(8, instance)}, 'iface = eth8'],
])('the eighth network of %s is named', async (_name, read, files, keys) => {
  const result = await imported(read, files, {nodes: ['node1', 'node2']});
  expect(result.cluster.match(/^\[hb#/gm)).toHaveLength(7);
  expect(notesOf(result, 'changed')).toEqual(naming('7 networks', keys));
});
