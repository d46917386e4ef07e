/** Which storage may be standby, by what its file shows. */

import {expect, it} from 'vitest';
import {readService} from './read.ts';

const pair = 'nodes = node1 node2\n';
const app = '[app#1]\nstart = /bin/true\nstop = /bin/true\ncheck = /bin/true\n';
const vg = '[disk#1]\ntype = vg\nname = own\nstandby = true\n';
const fs = (dev: string): string => `[fs#1]\ntype = ext4\n${dev}\nmnt = /srv/a\nstandby = true\n`;
const disk = fs('dev = /dev/sdb');
const volume = fs('dev = /dev/own/a');
const drbd = '[disk#2]\ntype = drbd\nres = web\n';
const rsync = (dst: string): string => `[sync#1]\nsrc = /srv/a/\ndst = ${dst}\ntarget = nodes\n`;
const loop = '[disk#0]\ntype = loop\nfile = /srv/a.img\n';

/** The resources that the nodes compare, or the codes of the errors. */
function verdict(sections: string, head = pair, nodeName = 'node1'): string {
  const {service, findings} = readService(`[DEFAULT]\n${head}${sections}${app}`, {nodeName});
  const errors = findings.filter(({severity}) => severity === 'error').map(({code}) => code);
  const compared = service?.resources.filter((one) => one.isCompared).map(({rid}) => rid);
  return (compared ?? errors).join(' ');
}

it.each([
  ['a group before a DRBD', vg + drbd, 'disk#1'],
  ['a file system that rsync fills', disk + rsync('/srv/a/data'), 'fs#1'],
  ['the group below that one', vg + volume + rsync('/srv/a'), 'disk#1 fs#1'],
  ['shared = false', `${disk}shared = false\n`, 'fs#1'],
  ['a device for each node', fs('dev@node1 = /dev/sdb\ndev@node2 = /dev/sdc'), 'fs#1'],
  ['a group named after the node', vg.replace('own', 'vg-{nodename}'), 'disk#1'],
  ['a stack on an image', `${loop}standby = true\n${vg}${volume}`, 'disk#1 fs#1'],
])('standby storage is compared by the nodes: %s', (_, sections, compared) => {
  expect(verdict(sections)).toBe(compared);
});

it('standby storage of the disaster site alone is compared there', () => {
  const sections = disk.replace('standby', 'standby@drpnodes');
  const head = 'nodes = node1\ndrpnodes = node2\n';
  expect(['node1', 'node2'].map((node) => verdict(sections, head, node))).toEqual(['', 'fs#1']);
});

it.each([
  ['the tag local', `${vg}tags = local\n`, pair],
  ['the disk that DRBD names', `${vg}${drbd}disk = /dev/own/web\n`, pair],
  ['a service of one node', disk, 'nodes = node1\n'],
])('standby storage needs no comparison: %s', (_, sections, head) => {
  expect(verdict(sections, head)).toBe('');
});

it.each([
  ['no sign', vg],
  ['rsync fills another folder', disk + rsync('/srv/ab')],
  ['a group on top of a DRBD', drbd + vg],
  ['shared = true', `${disk}shared = true\n${rsync('/srv/a')}`],
  ['a reservation', `${vg}tags = local\nscsireserv = true\n`],
  ['a replicated disk', `${drbd}${fs('dev = /dev/drbd1')}shared = false\n`],
  ['its group stops', `${vg.replace('true', 'false')}${volume}shared = false\n`],
  ['its pool stops', `[pool#1]\nname = p\n${fs('dev = p/a').replace('ext4', 'zfs')}tags = local\n`],
  ['its image stops', loop + fs('dev = /srv/a.img')],
  [
    'the mount above it stops',
    `[fs#0]\ntype = ext4\ndev = /dev/sdc\nmnt = /srv\n${disk}shared = false\n`,
  ],
])('standby storage is refused: %s', (_, sections) => {
  expect(verdict(sections)).toBe('HA_CONF_STANDBY');
});
