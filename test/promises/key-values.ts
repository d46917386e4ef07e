/** Values that a key takes, by its row in the tables: enough that one of them changes something. */

import type {KeySpec} from '../../src/config/read/key-spec.ts';

const durations = ['2s', '3s', '7s', '11s', '45s', '1m', '2m', '25m', '3h', '700ms', '250ms', '0'];

const texts: Readonly<Record<string, readonly string[]>> = {
  boolean: ['yes', 'no', 'true', 'false', 'on', 'off', '1', '0', 'y', 'n', 't', 'f'],
  name: ['node2', 'other'],
  inside: ['yes', 'no', 'container#1'],
  names: ['node1 node2', 'node2 node1', 'db'],
  instances: ['db', 'db@node1'],
  address: ['192.0.2.77'],
  ip: ['192.0.2.77', '2001:db8::77'],
  addresses: ['192.0.2.77 192.0.2.78 192.0.2.79'],
  group: ['239.1.2.3'],
  path: ['/srv/other', '/srv'],
  paths: ['/dev/sdx', '/dev/sdx /dev/sdy', '/srv/a /srv/b'],
  file: ['/opt/other', 'launcher'],
  word: [
    'eth7',
    '0644',
    '0x1234',
    'rw,noatime',
    '24',
    'drbd1',
    'host',
    'other:1',
    'fence_apc',
    '192.0.2.1',
    '02:00:00:00:00:01',
  ],
  text: [
    'other',
    'A=1 B=2',
    '0:up 4:down',
    '-v',
    '192.0.2.0/24(ro)',
    '192.0.2.7',
    '7',
    'tank/b',
    '7d',
    'data:other',
  ],
  command: ['/opt/other -v "a b"'],
  urls: ['https://192.0.2.7:2379 https://192.0.2.8:2379 https://192.0.2.9:2379'],
  verb: ['yes', 'no', '10', '/opt/other -v'],
  size: ['10m', '2g', '1048576'],
  requires: ['app#9', 'app#9(up,stdby up)'],
  tags: ['one two', 'nodes', 'node2', 'drpnodes', 'noaction', 'nostatus', 'encap'],
  period: ['@7', '90s'],
  schedule: ['@17', '["02:00-03:00 mon-fri", "! 12:00-14:00"]', '04:00-06:00@60'],
};

export function valuesFor(spec: KeySpec): readonly string[] {
  switch (spec.type) {
    case 'duration':
      return durations;
    case 'integer':
      return [spec.min, spec.min + 1, spec.min + 2, 7, 40, spec.max].map(String);
    case 'choice':
      return spec.choices;
    case 'choices':
      return [...spec.choices, `${spec.choices[0]} ${spec.choices[1]}`];
    default:
      return texts[spec.type]!;
  }
}

/** One value of these shows that the key is read; of the others each word is a promise. */
export const isOpen = ({type}: KeySpec): boolean =>
  ['duration', 'integer', 'word', 'text', 'size', 'name', 'names', 'paths'].includes(type);
