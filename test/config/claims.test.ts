/** Which two sections claim one thing, and which may share it. */

import {linkSync, mkdtempSync, rmSync, symlinkSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {describe, expect, onTestFinished, test} from 'vitest';
import type {HostFacts} from '../../src/config/host-facts.ts';
import {loadConfig} from '../../src/config/io/read-directory.ts';
import {claimedTwice, contestsIn, newDoubleClaims} from '../../src/config/service/claims.ts';
import {naming} from '../naming.ts';
import {accept, parse, render, type Texts} from './support.ts';

const cluster = '[cluster]\nname = blue\nnodes = node1 node2 node3\n[hb#1]\ntype = multicast\n';

/** Lines are separated by "; ". What comes before the first section belongs to [DEFAULT]. */
function file(lines: string): string {
  const nodes = lines.startsWith('nodes =') ? '' : 'nodes = node1 node2; ';
  return `[DEFAULT]; ${nodes}${lines}; [fs#9]; type = flag; `.replaceAll('; ', '\n');
}

function textsOf(...services: readonly string[]): Texts {
  const files = services.map((lines, at) => [`${'abc'[at]}.conf`, file(lines)] as const);
  return {'cluster.conf': cluster, ...Object.fromEntries(files)};
}

function twice(services: readonly string[], facts: Partial<HostFacts> = {}) {
  const {config, findings} = parse(textsOf(...services), facts);
  if (config === null) throw new Error(render(findings));
  return findings.filter(({code}) => code === claimedTwice);
}

const ip = (name: string, dev = 'eth0') => `[ip#1]; ipname = ${name}; ipdev = ${dev}`;
const fs = (dev: string, mnt: string, more = 'type = ext4') =>
  `[fs#1]; dev = ${dev}; mnt = ${mnt}; ${more}`;
const lv = (name: string) => `[disk#1]; type = lv; vg = vg1; name = ${name}`;
const vg = '[disk#1]; name = vg1';
const unit = '[systemd#1]; unit = nginx';
const db = (name: string, more = '') =>
  `[app#1]; type = postgresql; data = /var/lib/postgresql/15/${name}; password_file = /p; ${more}`;
const image = (args: string) =>
  `[container#1]; type = docker; image = a; netns = bridge; run_args = ${args}`;
const carp = (name: string) =>
  `${ip(name)}; type = carp; vhid = 7; password_file = /etc/ha/password`;
const script = '[app#1]; script = /opt/ctl; start = yes; stop = yes; check = yes';
const apart = 'hard_anti_affinity = a';
const third = 'nodes = node3';

describe('two services', () => {
  test.each([
    ['an address, also on other nodes', ip('192.0.2.9'), `${third}; ${ip('192.0.2.9', 'eth1')}`],
    ['an address in two spellings', ip('2001:db8::1'), ip('2001:DB8:0::0:1')],
    ['a host name', ip('web.example'), ip('WEB.example')],
    [
      'an address, also through an agent',
      ip('192.0.2.9'),
      '[ocf#1]; type = IPaddr2; ip = 192.0.2.9',
    ],
    ['a group of CARP', carp('192.0.2.8'), carp('192.0.2.9')],
    [
      'a device, although they avoid each other',
      fs('/dev/sdb', '/a'),
      `${apart}; ${fs('/dev/sdb', '/b')}`,
    ],
    [
      'a device with a journal, although one only reads',
      fs('/dev/sdb', '/a'),
      fs('/dev/sdb', '/b', 'type = ext4; mnt_opt = ro'),
    ],
    ['a volume by two paths', fs('/dev/v-g/data', '/a'), fs('/dev/mapper/v--g-data', '/b')],
    ['a UUID on other nodes', fs('UUID=1', '/a'), `${third}; ${fs('/dev/disk/by-uuid/1', '/b')}`],
    [
      'a label through an agent',
      fs('LABEL=x', '/a'),
      '[ocf#1]; type = Filesystem; device = -L x; directory = /b',
    ],
    ['a disk and its partition', '[disk#1]; type = raw; devs = /dev/sdb', fs('/dev/sdb1', '/b')],
    ['a device of one node', fs('/dev/sdb', '/a', 'dev@node2 = /dev/sdc'), fs('/dev/sdc', '/b')],
    ['a mount point', fs('/dev/sdb', '/a'), fs('/dev/sdc', '/a/')],
    [
      'a mount point for two shares',
      fs('nas:/a', '/a', 'type = nfs'),
      fs('nas:/b', '/a', 'type = nfs'),
    ],
    ['a group and its volume', vg, lv('data')],
    ['a unit', unit, `${unit}.service`],
    ['the port of a database', db('shop'), db('crm')],
    ['the port of a database, whose standbys meet', db('shop'), `${apart}; ${db('crm')}`],
    ['the folder of a database', db('shop'), db('shop', 'port = 5433')],
    ['a port of the host', image('-p 80:80'), image('--publish=192.0.2.9:80:8080')],
    ['a unit in a clone', unit, `topology = flex; ${unit}`],
  ])('can not both claim %s', (_what, ...services) => {
    expect(twice(services)).toMatchObject([{severity: 'error', file: 'b.conf'}]);
  });

  test.each([
    ['a script', script, script],
    ['an agent', '[ocf#1]; type = Dummy', '[ocf#1]; type = Dummy'],
    [
      'a read-only mount',
      fs('/dev/sdb', '/a', 'mnt_opt = ro'),
      fs('/dev/sdb', '/a', 'mnt_opt = ro'),
    ],
    [
      'a device whose journal the reader leaves alone',
      fs('/dev/sdb', '/a'),
      fs('/dev/sdb', '/b', 'type = ext4; mnt_opt = ro,noload'),
    ],
    ['a share', fs('nas:/a', '/a', 'type = nfs'), fs('nas:/a', '/a', 'type = nfs')],
    ['the word of a tmpfs', fs('none', '/a', 'type = tmpfs'), fs('none', '/b', 'type = tmpfs')],
    ['a folder for bind mounts', fs('/srv', '/a', 'type = bind'), fs('/srv', '/b', 'type = bind')],
    ['a group, each with its volume', lv('one'), lv('two')],
    ['a group in which the other mounts', vg, `hard_affinity = a; ${fs('/dev/vg1/b', '/b')}`],
    ['a disk, each with its partition', fs('/dev/sdb1', '/a'), fs('/dev/sdb2', '/b')],
    [
      'a local name on other nodes',
      `${vg}; ${fs('/dev/sdb', '/a')}`,
      `${third}; ${vg}; ${fs('/dev/sdb', '/a')}`,
    ],
    [
      'names that differ on each node',
      fs('/dev/sdb', '/a', 'dev@node2 = /dev/sdc'),
      fs('/dev/sdc', '/b', 'dev@node2 = /dev/sdb'),
    ],
    [
      'a mount point and a unit, if they never meet',
      `${fs('/dev/sdb', '/a')}; ${unit}`,
      `${apart}; ${fs('/dev/sdc', '/a')}; ${unit}`,
    ],
    ['a node of the disaster site', `drpnodes = node3; ${unit}`, `${third}; ${unit}`],
    ['a unit that stands by', `${unit}; standby = yes`, `${unit}; standby = yes`],
    ['a disabled section', ip('192.0.2.9'), `${ip('192.0.2.9')}; disable = yes`],
    ['a section that is only watched', unit, `${unit}; tags = noaction`],
    ['a link-local address on two links', ip('fe80::1'), ip('fe80::1', 'eth1')],
    ['a port on other nodes', db('shop'), `${third}; ${db('shop')}`],
    ['a port on two addresses', image('-p 192.0.2.8:80:80'), image('-p 192.0.2.9:80:80')],
  ])('may have in common %s', (_what, ...services) => {
    expect(twice(services)).toEqual([]);
  });

  test('get the option that spares the journal as the remedy', () => {
    const [finding] = twice([fs('/dev/sdb', '/a'), fs('/dev/sdb', '/b', 'mnt_opt = ro')]);
    expect(render([finding!])).toEqual(naming('norecovery'));
  });

  test('are named with their lines, the thing and the remedy', () => {
    const [finding] = twice([`orchestrate = no; ${unit}`, unit]);
    expect(finding).toMatchObject({
      file: 'b.conf',
      line: 3,
      message: naming('a.conf:4', 'nginx.service'),
      hint: naming('hard_anti_affinity = a'),
    });
  });
});

test('one service may mount a device twice, but not use one mount point twice', () => {
  const second = (dev: string, mnt: string) => fs(dev, mnt).replace('#1', '#2');
  expect(twice([`${fs('/dev/sdb', '/a')}; ${second('/dev/sdb', '/b')}`])).toEqual([]);
  expect(twice([`${fs('/dev/sdb', '/a')}; ${second('/dev/sdc', '/a')}`])).toHaveLength(1);
});

describe('a thing under two names', () => {
  test('is found by the reader, and changes no digest', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'ha-claims-'));
    onTestFinished(() => rmSync(directory, {recursive: true}));
    const [disk, soft, hard] = ['disk', 'soft', 'hard'].map((name) => join(directory, name));
    const texts = textsOf(fs(disk!, '/a'), fs(soft!, '/b'), fs(hard!, '/c'));
    for (const [name, text] of Object.entries(texts)) writeFileSync(join(directory, name), text);
    const read = async () => {
      const {files} = await loadConfig({directory, nodeName: 'node1'});
      return parse(texts, {aliases: files.facts.aliases!});
    };
    const before = await read();
    writeFileSync(disk!, '');
    symlinkSync(disk!, soft!);
    linkSync(disk!, hard!);
    const after = await read();
    const files = [before, after].map(({findings}) =>
      findings.filter(({code}) => code === claimedTwice).map((one) => one.file),
    );
    expect(files).toEqual([[], ['b.conf', 'c.conf']]);
    expect(after.config!.digest).toBe(before.config!.digest);
    expect(newDoubleClaims(before.config!, after.config!, after.findings)).toEqual([]);
  });

  test('is not assumed from what a name of another node means here', () => {
    const aliases = new Map(['/dev/sdb', '/dev/disk/by-id/x'].map((name) => [name, ['8:16']]));
    const [own, theirs] = [fs('/dev/disk/by-id/x', '/a'), fs('/dev/sdb', '/b')];
    expect(twice([own, theirs], {aliases})).toHaveLength(1);
    expect(twice([own, `${third}; ${theirs}`], {aliases})).toEqual([]);
  });
});

test('a change is refused only if it adds a double claim', () => {
  const inForce = accept(textsOf(vg, vg, unit));
  const refusals = (...services: readonly string[]): number => {
    const {config, findings} = parse(textsOf(...services));
    return newDoubleClaims(inForce, config!, findings).length;
  };
  expect(refusals(`monitor = 9s; ${vg}`, vg, script)).toBe(0);
  expect(refusals(vg, vg, vg)).toBeGreaterThan(0);
  expect(refusals(`${vg}; ${unit}`, vg, unit)).toBeGreaterThan(0);
});

test('the rivals of many services take no room for each pair', () => {
  const copies = Array.from({length: 300}, (_, at) => [`s${at}.conf`, file(vg)] as const);
  const contests = contestsIn(accept({'cluster.conf': cluster, ...Object.fromEntries(copies)}));
  expect(contests.size).toBe(300);
  expect(new Set([...contests.values()].flat().map(({all}) => all)).size).toBe(1);
});
