/** Which services may do with a lease alone, although they have data. */

import {describe, expect, test} from 'vitest';
import {parse, withDisk} from './support.ts';

const database =
  '[app#1]\ntype = postgresql\ndata = /srv/db\nprograms = /opt\npassword_file = /etc/db\n';
const address = '[ip#1]\nipname = 10.0.0.9\nipdev = eth0\n';
const disk = '[fs#1]\ntype = ext4\ndev = /dev/sdb\nmnt = /mnt\n';
const script = '[app#2]\nstart = /opt/a start\nstop = /opt/a stop\ncheck = /opt/a check\n';
const pair = 'nodes = node1 node2';
const trio = `${pair} node3`;

function findingsOf(defaults: string, sections: string, nodes = pair) {
  const cluster = withDisk.replace(pair, nodes);
  return parse({'cluster.conf': cluster, 'db.conf': `[DEFAULT]\n${defaults}\n${sections}`})
    .findings;
}

describe('a service of a weaker class than data', () => {
  const exclusive = `${pair}\nclass = exclusive`;
  const [note, warning] = ['note HA_CONF_CLASS_LEASE_ALONE', 'warning HA_CONF_CLASS_WEAK'];

  test.each([
    ['a PostgreSQL pair', exclusive, address + database + script, pair, note],
    ['a pair with a disk', exclusive, disk + database, pair, warning],
    [
      'a pair with replication by a script',
      exclusive,
      `${database}${script}copy = yes`,
      pair,
      warning,
    ],
    [
      'a pair of class address',
      `${pair}\nclass = address`,
      database,
      pair,
      'error HA_CONF_CLASS_ADDRESS',
    ],
    ['two standbys', `${trio}\nclass = exclusive`, database, trio, warning],
    [
      'a standby at another site',
      'nodes = node1\ndrpnodes = node2\nclass = exclusive',
      database,
      pair,
      warning,
    ],
  ])('is judged by its data: %s', (...row) => {
    const [, defaults, sections, nodes, expected] = row;
    const found = findingsOf(defaults, sections, nodes)
      .filter(({code}) => code.startsWith('HA_CONF_CLASS_'))
      .map(({severity, code}) => `${severity} ${code}`);
    expect(found).toEqual([expected]);
  });
});

test('class data without fencing suggests class exclusive only for a PostgreSQL pair', () => {
  const hintOf = (sections: string): string =>
    findingsOf(pair, sections).find(({code}) => code === 'HA_CONF_PROOF_MISSING')!.hint;
  expect(hintOf(database)).toContain('class = exclusive');
  expect(hintOf(disk + database)).not.toContain('class = exclusive');
});
