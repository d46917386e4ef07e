/** The keys of a clone, and what a clone may contain. */

import {describe, expect, it} from 'vitest';
import {accepted, readService} from './opensvc/read.ts';

const app = '[app#1]\ntype = simple\nstart = /opt/web\n';
const fileOf = (keys: string, more = ''): string =>
  `[DEFAULT]\nnodes = node1 node2\n${keys}\n${more}\n${app}`;
const flex = 'topology = flex';
const errorsOf = (text: string): readonly string[] =>
  readService(text)
    .findings.filter(({severity}) => severity === 'error')
    .map(({line, code}) => `${line} ${code}`);

describe('the numbers of a clone', () => {
  it.each([
    [flex, [1, 1, 2], 'none'],
    [`${flex}\nflex_target = {#nodes}`, [1, 2, 2], 'none'],
    ['cluster_type = flex\nflex_min_nodes = 2\nflex_max_nodes = 0', [2, 2, 2], 'none'],
    [`${flex}\nflex_min = 5\nflex_max = 10`, [2, 2, 2], 'none'],
    [`${flex}\nflex_min = 0\nflex_max = 1`, [0, 0, 1], 'exclusive'],
    [`${flex}\nstonith = yes`, [1, 1, 2], 'data'],
  ])('%j are %j', (keys, [min, target, max], serviceClass) => {
    expect(accepted(fileOf(keys))).toMatchObject({flex: {min, target, max}, serviceClass});
  });

  it('are in the digest of a clone, and mean nothing to a failover service', () => {
    const digestOf = (keys: string): string => accepted(fileOf(`class = none\n${keys}`)).digest;
    const clones = ['', 'flex_min = 2', 'flex_target = 2', 'flex_max = 1'].map(
      (one) => `${flex}\n${one}`,
    );
    expect(new Set(['', ...clones].map(digestOf)).size).toBe(5);
    expect(digestOf('topology = failover\nflex_min = many')).toBe(digestOf(''));
  });

  it.each([
    ['flex_target = 2\nflex_max = 1', 'HA_CONF_BAD_VALUE'],
    ['flex_target = 0', 'HA_CONF_BAD_VALUE'],
    ['class = address', 'HA_CONF_CLONE'],
    ['drpnodes = far', 'HA_CONF_CLONE'],
  ])('do not go with %j', (keys, code) => {
    expect(errorsOf(fileOf(`${flex}\n${keys}`))).toEqual([`4 ${code}`]);
  });
});

describe('a resource of a clone', () => {
  const ip = '[ip#1]\nipdev = eth0\nipname = 192.0.2.7';
  const fs = '[fs#1]\ntype = ext4\ndev = /dev/sdb\nmnt = /srv';

  it.each([
    ip,
    fs,
    `${fs}\ndev@node2 = /dev/sdc`,
    '[disk#1]\ntype = drbd\nres = r0\ntags = clone',
    '[ocf#1]\ntype = heartbeat:LVM-activate',
    '[ocf#1]\ntype = heartbeat:IPaddr2\nip = 192.0.2.7',
    '[app#2]\nstart = /opt/db\nstop = /opt/db\ncheck = /opt/db\ncopy = yes',
  ])('is refused: %j', (section) => {
    expect(errorsOf(fileOf(flex, section))).toEqual(['4 HA_CONF_CLONE']);
  });

  it.each([
    `${ip}\nipname@node2 = 192.0.2.8`,
    `${ip}\ndisable = yes\ndisable@flex_primary = no`,
    `${fs}\ntags = clone`,
    '[fs#1]\ntype = nfs\ndev = nas:/www\nmnt = /srv',
    '[fs#1]\ntype = flag\n[task#1]\ncommand = /opt/report',
  ])('is accepted without a finding: %j', (section) => {
    expect(readService(fileOf(`${flex}\nflex_primary = node2`, section)).codes).toEqual([]);
  });
});
