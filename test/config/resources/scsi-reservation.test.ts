import {describe, expect, test} from 'vitest';
import type {ScsiReservation} from '../../../src/drivers/disk/scsireserv/type.ts';
import {buildPlan} from '../../../src/failover/plan.ts';
import {keyOf, ownerOf} from '../../../src/base/common/reservation-key.ts';
import {accept, parse, render, twoLinks} from '../support.ts';
import {naming} from '../../naming.ts';

const app = '[app#1]\nscript = /opt/web\nstart = yes\nstop = yes\ncheck = yes\n';
const service = (section: string, defaults = ''): string =>
  `[DEFAULT]\nnodes = node1 node2\n${defaults}${app}[disk#1]\ntype = scsireserv\n${section}`;
const texts = (section: string, defaults = '') => ({
  'cluster.conf': twoLinks,
  'web.conf': service(section, defaults),
});

function read(section: string, defaults = '', nodeName = 'node1'): ScsiReservation {
  const {resources} = accept(texts(section, defaults), {nodeName}).services[0]!;
  const found = resources.find((one) => one.type === 'disk.scsireserv');
  if (found === undefined) throw new Error('no reservation was read');
  return found;
}

const devs = 'devs = /dev/mapper/b /dev/mapper/a /dev/mapper/b\n';
const twins = 'prkey@node1 = 0xa1\nprkey@node2 = 0xa1\n';

describe('a reservation', () => {
  test('names its disks once, in the order that every node goes through them', () => {
    expect(read(devs).devices).toEqual(['/dev/mapper/a', '/dev/mapper/b']);
    const scoped = `${devs}devs@node2 = /dev/sdc\n`;
    expect(read(scoped, '', 'node2').devices).toEqual(['/dev/sdc']);
  });

  test('makes the service one of class data, and starts first', () => {
    const [web] = accept(texts(devs)).services;
    expect(web?.serviceClass).toBe('data');
    const plan = buildPlan(web!, {kind: 'start', epoch: 1, count: 1});
    expect(plan.ok && plan.value.steps.map(({rid}) => rid)).toEqual(['disk#1', 'app#1']);
  });

  test('knows the keys of all nodes, computed or written', () => {
    const computed = read(devs).scheme;
    expect(computed).toMatchObject({cluster: 'blue', nodes: ['node1', 'node2']});
    expect(computed.fixed.size).toBe(0);
    const written = read(`${devs}prkey@node1 = 0x00A1\n`, 'prkey@node2 = b2\n').scheme;
    expect([...written.fixed]).toEqual([
      ['node1', '0xa1'],
      ['node2', '0xb2'],
    ]);
    expect(ownerOf(written, '0xb2')).toEqual({node: 'node2', epoch: null});
  });

  test('has computed keys if the file has one for all nodes, as OpenSVC allows', () => {
    const outcome = parse(texts(`${devs}prkey = 0xa1\n`));
    expect(render(outcome.findings)).toContain('warning HA_CONF_PRKEY_SHARED');
    const {scheme} = read(`${devs}prkey = 0xa1\n`);
    expect(scheme.fixed.size).toBe(0);
    expect(keyOf(scheme, 'node1', 1)).not.toBe(keyOf(scheme, 'node2', 1));
  });

  test('aborts what the other node has under way unless that is forbidden', () => {
    expect(read(devs).preemptAbort).toBe(true);
    expect(read(devs, 'no_preempt_abort = yes\n').preemptAbort).toBe(false);
    expect(read(`${devs}no_preempt_abort = no\n`, 'no_preempt_abort = yes\n').preemptAbort).toBe(
      true,
    );
  });

  test.each([
    ['no disks', '', 'HA_CONF_MISSING_KEY'],
    ['a relative path', 'devs = sda\n', 'HA_CONF_RELATIVE_PATH'],
    ['a path that leads back', 'devs = /dev/../etc/x\n', 'HA_CONF_RELATIVE_PATH'],
    ['a key that is none', `${devs}prkey@node1 = xyz\n`, 'HA_CONF_BAD_VALUE'],
    ['a key of nothing', `${devs}prkey@node1 = 0x0\n`, 'HA_CONF_BAD_VALUE'],
    ['one key for two nodes', `${devs}${twins}`, 'HA_CONF_PRKEY_TWICE'],
    [
      'too many disks',
      `devs = ${Array.from({length: 65}, (_, at) => `/dev/d${at}`).join(' ')}\n`,
      'HA_CONF_TOO_MANY',
    ],
  ])('with %s is refused', (_, section, code) => {
    const outcome = parse(texts(section));
    expect(outcome.config).toBeNull();
    expect(render(outcome.findings)).toContain(`error ${code}`);
  });
});

describe('a file system with scsireserv', () => {
  const fs = (lines: string, dev = '/dev/mapper/a'): string =>
    `[fs#1]\ntype = ext4\ndev = ${dev}\nmnt = /srv/data\n${lines}`;
  const services = (text: string) => ({'cluster.conf': twoLinks, 'web.conf': text});
  const head = '[DEFAULT]\nnodes = node1 node2\n';

  test.each([
    ['in its own section', `${head}${fs('scsireserv = yes\n')}`],
    ['in DEFAULT', `${head}scsireserv = true\n${fs('')}`],
  ])('%s is preceded by the reservation of its disk', (_, text) => {
    const [web] = accept(services(text)).services;
    const plan = buildPlan(web!, {kind: 'start', epoch: 1, count: 1});
    expect(plan.ok && plan.value.steps.map(({rid}) => rid)).toEqual(['fs#1pr', 'fs#1']);
    const stop = buildPlan(web!, {kind: 'stop', epoch: 1, count: 2});
    expect(stop.ok && stop.value.steps.map(({rid}) => rid)).toEqual(['fs#1', 'fs#1pr']);
    expect(web!.resources[0]).toMatchObject({
      below: [{kind: 'device', path: '/dev/mapper/a'}],
      preemptAbort: true,
    });
  });

  test('and optional is not started without it', () => {
    const [web] = accept(services(`${head}${fs('scsireserv = yes\noptional = yes\n')}`)).services;
    expect(web!.resources.map(({optional}) => optional)).toEqual([false, true]);
  });

  test('takes keys of its own', () => {
    const text = `${head}${fs('scsireserv = yes\nprkey@node1 = 0xa1\nno_preempt_abort = 1\n')}`;
    const found = accept(services(text)).services[0]!.resources[0] as ScsiReservation;
    expect(found.scheme.fixed.get('node1')).toBe('0xa1');
    expect(found.preemptAbort).toBe(false);
  });

  test('fills gaps in the section of its reservation from its own, then from DEFAULT', () => {
    const keys = (prefix: string): string =>
      `prkey@node1 = 0x${prefix}1\nprkey@node2 = 0x${prefix}2\n`;
    const found = (own: string, settings = ''): string => {
      const defaults = `${head}${keys('a')}no_preempt_abort = yes\n`;
      const section = `[fs#1pr]\nmonitor = yes\n${settings}`;
      const text = `${defaults}${fs(`scsireserv = yes\n${own}`)}${section}`;
      const [first] = accept(services(text)).services[0]!.resources;
      const {monitor, scheme, preemptAbort} = first as ScsiReservation;
      expect(monitor).toBe(true);
      return `${[...scheme.fixed.values()].join(' ')} ${preemptAbort}`;
    };
    expect(found('')).toBe('0xa1 0xa2 false');
    const own = `${keys('b')}no_preempt_abort = no\n`;
    expect(found(own)).toBe('0xb1 0xb2 true');
    expect(found(own, `${keys('c')}no_preempt_abort = yes\n`)).toBe('0xc1 0xc2 false');
  });

  test('is not taken for a disk inside a container, whose path may be another disk here', () => {
    const lxc = '[container#0]\ntype = lxc\nname = c1\n';
    const all = `${lxc}${fs('encap = yes\n')}[vg#1]\nvgname = vg1\n`;
    const {config, findings} = parse(services(`${head}scsireserv = yes\n${all}`));
    const rids = config?.services[0]?.resources.map(({rid}) => rid);
    expect(rids?.toSorted()).toEqual(['container#0', 'fs#1', 'vg#1', 'vg#1pr']);
    const message = 'scsireserv has no effect, because [fs#1] runs in a container';
    expect(render(findings)).toContain(message);
  });

  test('but no disk is told, and refused where no section has one', () => {
    const written = parse(services(`${head}${app}${fs('scsireserv = yes\n', '/srv/a.img')}`));
    expect(render(written.findings)).toEqual(naming(/HA_CONF_\w+\n +scsireserv .*\[fs#1\]/));
    const outcome = parse(services(`${head}scsireserv = yes\n${app}`));
    expect(outcome.config).toBeNull();
    expect(render(outcome.findings)).toContain('error HA_CONF_NOT_SUPPORTED');
  });
});

describe('a disk with scsireserv', () => {
  const uuid = '3aaa0122:29827cfa:5331ad66:ca767371';
  const head = '[DEFAULT]\nnodes = node1 node2\n';
  const reserved = (text: string): readonly unknown[] => {
    const found = accept({'cluster.conf': twoLinks, 'web.conf': text}).services[0]!.resources;
    return found.flatMap((one) => (one.type === 'disk.scsireserv' ? [[one.rid, one.below]] : []));
  };

  test.each([
    ['[vg#1]\nvgname = vg1\n', 'vg#1pr', {kind: 'group', name: 'vg1'}],
    ['[disk#1]\ntype = lv\nvg = vg1\nname = a\n', 'disk#1pr', {kind: 'group', name: 'vg1'}],
    [`[md#1]\nuuid = ${uuid}\n`, 'md#1pr', {kind: 'array', uuid}],
    ['[zpool#1]\nname = tank\n', 'zpool#1pr', {kind: 'pool', name: 'tank'}],
    ['[raw#1]\ndevs = /dev/a\n', 'raw#1pr', {kind: 'device', path: '/dev/a'}],
    [
      '[disk#1]\ntype = crypt\ndev = /dev/a\nkey_file = /etc/key\n',
      'disk#1pr',
      {kind: 'device', path: '/dev/a'},
    ],
  ])('has the disks below it reserved: %j', (section, rid, source) => {
    expect(reserved(`${head}${app}${section}scsireserv = true\n`)).toEqual([[rid, [source]]]);
  });

  test('shares them with what lies on it', () => {
    const fs = (dev: string): string => `[fs#1]\ntype = ext4\ndev = ${dev}\nmnt = /srv\n`;
    const vg = '[vg#1]\nvgname = my-vg\n';
    const crypt = '[disk#2]\ntype = crypt\ndev = /dev/my-vg/a\nname = c\nkey_file = /k\n';
    const group = {kind: 'group', name: 'my-vg'};
    const all = `${head}scsireserv = yes\n`;
    for (const dev of ['/dev/my-vg/data', '/dev/mapper/my--vg-data']) {
      expect(reserved(`${all}${fs(dev)}${vg}`)).toEqual([['vg#1pr', [group]]]);
    }
    expect(reserved(`${all}${fs('/dev/mapper/c')}${crypt}${vg}`)).toEqual([['vg#1pr', [group]]]);
    // The group itself asks for none: its disks are reserved all the same, before it is up.
    const own = `${fs('/dev/mapper/c')}scsireserv = yes\n`;
    expect(reserved(`${head}${own}${crypt}${vg}`)).toEqual([['fs#1pr', [group]]]);
    const other = {kind: 'device', path: '/dev/mapper/my--vg--b-data'};
    expect(reserved(`${all}${fs(other.path)}${vg}`)).toEqual([
      ['vg#1pr', [group]],
      ['fs#1pr', [other]],
    ]);
  });
});
