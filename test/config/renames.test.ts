import {readdirSync, readFileSync} from 'node:fs';
import {describe, expect, it} from 'vitest';
import {asText, fromText} from '../../src/config/as-text.ts';
import {renamesBetween} from '../../src/config/service/renames.ts';
import {accept, parse, withDisk, type Texts} from './support.ts';

const app = (words: string, more = ''): string =>
  `[DEFAULT]\nnodes = node1 node2\n[app#1]\nstart = ${words} up\nstop = ${words} down\n${more}`;
const plain = app('/opt/app');
const onArray = (device: string): string =>
  `${plain}[disk#1]\ntype = md\nuuid = 0a1b2c3d:0a1b2c3d:0a1b2c3d:0a1b2c3d\n` +
  `[fs#1]\ntype = ext4\nmnt = /srv/a\ndev = ${device}\n`;
const lun =
  '[share#1]\ntype = iscsi\niqn = iqn.2026-01.a.b:c\nclients = 192.0.2.5\ndev = /dev/sdx\n';

function between(before: Texts, after: Texts, nodeName = 'node1') {
  const [one, other] = [before, after].map((texts) =>
    accept({'cluster.conf': withDisk, ...texts}, {nodeName}),
  );
  return renamesBetween(one!, other!);
}

/** The number of obstacles, or null if it is no rename. */
function obstacles(web: string, shop = web, nodeName = 'node1'): number | null {
  const [found] = between({'web.conf': web}, {'shop.conf': shop}, nodeName);
  return found?.obstacles.length ?? null;
}

describe('web.conf goes and shop.conf comes', () => {
  it('is a rename, with a warning for programs that are told the name', () => {
    expect(between({'web.conf': plain}, {'shop.conf': plain})).toEqual([
      {from: 'web', to: 'shop', obstacles: [], warnings: [expect.stringContaining('=shop')]},
    ]);
  });

  it.each([
    ['the name in a path that stays', app('/usr/sbin/web'), undefined, 0],
    ['its own folder', app('{initd}/run'), undefined, 0],
    ['its own folder, spelled out', app('/etc/ha/web.d/run'), app('/etc/ha/shop.d/run'), 0],
    ['another timeout', plain, `${plain}stop_timeout = 99\n`, 0],
    ['the nodes in another order', plain, plain.replace('node1 node2', 'node2 node1'), 0],
    ['a container', `${plain}[container#1]\ntype = podman\nimage = x\n`, undefined, 0],
    ['{name} in a command', app('/opt/app /srv/{name}'), undefined, 1],
    ['{name} replaced by its value', app('/opt/app {name}'), app('/opt/app web'), 0],
    ['a device that it refers to', onArray('{disk#1.exposed_devs[0]}'), undefined, 0],
    ['a device whose old name it spells out', onArray('/dev/md/web.disk.1'), undefined, 1],
    ['a flag', `${plain}[fs#1]\ntype = flag\n`, undefined, 0],
    ['an lxc container of its name', `${plain}[container#1]\ntype = lxc\n`, undefined, 1],
    ['an iSCSI disk without an id', `${plain}${lun}`, undefined, 1],
    ['a volume', `${plain}[volume#1]\n`, undefined, 1],
    ['a volume with a name', `${plain}[volume#1]\nname = v\n`, undefined, 0],
    ['the name spelled out', app('/opt/app /srv/web'), app('/opt/app /srv/shop'), null],
    ['another command', plain, app('/opt/other'), null],
    ['other nodes', plain, plain.replace('node1 node2', 'node1'), null],
  ])('with %s', (_name, web, shop, expected) => {
    expect(obstacles(web, shop)).toBe(expected);
  });

  it.each(['node1', 'node2'])('is judged on %s by the resources of all nodes', (node) => {
    const there = (path: string): string => app('/opt/app', `check@node2 = ${path}\n`);
    expect(obstacles(there('/opt/a'), there('/opt/a'), node)).toBe(0);
    expect(obstacles(there('/opt/a'), there('/opt/b'), node)).toBeNull();
  });
});

it('finds several renames at once, but none that is ambiguous', () => {
  const other = app('/opt/other');
  const names = (before: Texts, after: Texts) =>
    between(before, after).map(({from, to}) => `${from} ${to}`);
  const before = {'a.conf': plain, 'b.conf': other};
  expect(names(before, {'c.conf': other, 'd.conf': plain})).toEqual(['a d', 'b c']);
  expect(names(before, {'c.conf': other, 'd.conf': plain, 'e.conf': plain})).toEqual(['b c']);
  expect(names({'a.conf': plain, 'b.conf': plain}, {'c.conf': plain})).toEqual([]);
  expect(names({'a.conf': plain}, {'a.conf': plain, 'c.conf': plain})).toEqual([]);
});

it('takes services with the same settings for one only if their folders are the same', () => {
  const service = (name: string, sum: string): Texts => ({
    [`${name}.conf`]: app('{initd}/run'),
    [`${name}.d/`]: sum,
  });
  expect(between(service('mail', 'a1'), service('dns', 'b2'))).toEqual([]);
  const after = {...service('dns', 'b2'), ...service('post', 'a1')};
  expect(between(service('mail', 'a1'), after)).toMatchObject([{from: 'mail', to: 'post'}]);
});

it('knows each real service file under another name', () => {
  const folder = new URL('opensvc-services/', import.meta.url);
  const found = readdirSync(folder)
    .filter((file) => !file.endsWith('.txt'))
    .flatMap((file) => {
      const text = readFileSync(new URL(file, folder), 'utf8');
      const [before, after] = ['alpha', 'omega'].map(
        (name) => parse({'cluster.conf': withDisk, [`${name}.conf`]: text}).config,
      );
      return before && after ? [{file, count: renamesBetween(before, after).length}] : [];
    });
  expect(found.length).toBeGreaterThan(5);
  expect(found.filter(({count}) => count !== 1)).toEqual([]);
});

it('settings survive their text', () => {
  const settings = {codes: new Map([[1, 'up']]), days: new Set([2]), ms: Infinity, none: null};
  expect(fromText(asText(settings))).toEqual(settings);
});
