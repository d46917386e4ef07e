/** Which volumes keep their service from moving, because nothing carries their data. */

import {expect, test} from 'vitest';
import {accept, twoLinks} from '../support.ts';

const rsync = '[sync#1]\nsrc = /srv/web/\ndst = /srv/web\ntarget =';

function serviceWith(lines: string, nodes = 'node1 node2') {
  const text =
    `[DEFAULT]\nnodes = ${nodes}\n[app#1]\nstart = /bin/true\n` +
    `[volume#1]\npath = /srv/web/data\n${lines}\n`;
  return accept({'cluster.conf': twoLinks, 'web.conf': text}).services[0]!;
}

const staysBehind = (lines: string, nodes?: string): boolean =>
  serviceWith(lines, nodes).resources.some((one) => 'staysBehind' in one);

test.each([
  ['', true],
  ['shared = yes', true],
  ['shared = no', false],
  ['[fs#1]\ntype = ext4\ndev = /dev/a\nmnt = /srv/web', false],
  ['[fs#1]\ntype = ext4\ndev = /dev/a\nmnt = /srv/we', true],
  [`${rsync} nodes`, false],
  [`${rsync} local`, true],
])('a volume with %j stays behind: %s', (lines, expected) => {
  expect(staysBehind(lines)).toBe(expected);
});

test('a service with one node leaves no volume behind', () => {
  expect(staysBehind('', 'node1')).toBe(false);
});

test('"shared" can be added before an upgrade, because it does not change the checksum', () => {
  expect(serviceWith('shared = no').digest).toBe(serviceWith('').digest);
});
