/** The keys that every resource of OpenSVC takes: known, checked, and honest about their effect. */

import {describe, expect, it} from 'vitest';
import {conditionActions, triggerActions} from '../../../src/config/section/action-keys.ts';
import {baseDefaults} from '../../../src/config/declare/base.ts';
import {accept, parse, twoLinks, webService, withDisk} from '../support.ts';
import {naming} from '../../naming.ts';

/** Findings about line 8 of web.conf, which holds the given text. */
function said(line: string): readonly string[] {
  const {findings} = parse({'cluster.conf': withDisk, 'web.conf': `${webService}${line}\n`});
  return findings.map((one) => `${one.file}:${one.line} ${one.severity} ${one.code}`);
}

const note = ['web.conf:8 note HA_CONF_NOT_USED'];
const refused = ['web.conf:8 error HA_CONF_NOT_SUPPORTED'];
// The service has nothing else.
const standby = ['web.conf:3 error HA_CONF_STANDBY'];
const bad = ['web.conf:8 error HA_CONF_BAD_VALUE'];

/** All generic keys that OpenSVC's own template of a resource lists, with what is said of them. */
const moments = ['pre', 'post', 'blocking_pre', 'blocking_post'];
const actions = 'unprovision provision start stop sync_nodes sync_drp sync_resync sync_update';
const triggers = actions
  .split(' ')
  .flatMap((action) =>
    moments.map((moment): [string, readonly string[]] => [
      `${moment}_${action} = /bin/true x`,
      action === 'start' || action === 'stop' ? [] : note,
    ]),
  );
const conditions = `${actions} sync_break`
  .split(' ')
  .flatMap((action): [string, readonly string[]][] => [
    [`${action}_depends =`, []],
    [
      `${action}_requires = impossible`,
      action === 'start' || action === 'stop' ? ['web.conf:8 error HA_CONF_REQUIRES'] : note,
    ],
  ]);

describe('a generic key of OpenSVC', () => {
  it.each([
    ...triggers,
    ...conditions,
    ['restart = 2', []],
    ['restart = 0', []],
    ['restart_delay = 10', []],
    ['tags = foo bar', []],
    // Then nothing is left that is up or down.
    ['tags = noaction nostatus', ['web.conf:0 error HA_CONF_NO_RESOURCE']],
    ['tags = zone', refused],
    ['subset = foo', []],
    ['monitor = True', []],
    ['monitor = False', []],
    ['disable = False', []],
    ['optional = true', []],
    ['always_on = nodes', standby],
    ['pre_startstandby = /bin/true x', []],
    ['standby = no', []],
    ['standby@node1 = yes', standby],
    ['encap = true', ['web.conf:3 error HA_CONF_ENCAP']],
    ['shared = true', note],
    ['provision = false', []],
    ['schedule = ["00:00-01:00@61 mon", "02:00-03:00@61 tue-sun"]', note],
    ['sync_max_delay = 1440', note],
    ['pg_mem_limit = 512m', note],
    ['pg_cpu_shares = 512', note],
    ['create_pg = false', []],
  ])('%s is known', (line, expected) => {
    expect(said(line)).toEqual(expected);
  });

  it.each([
    ['pre_start = ./foo', 'web.conf:8 error HA_CONF_RELATIVE_PATH'],
    ['pre_start =', bad[0]],
    ['blocking_post_stop = /bin/a | /bin/b', 'web.conf:8 error HA_CONF_SHELL'],
    ['provision_requires = fs#1(going)', bad[0]],
    ['start_depends = fs#1(up', bad[0]],
    ['restart = many', bad[0]],
    ['restart = 101', 'web.conf:8 error HA_CONF_OUT_OF_RANGE'],
    ['subset = a/b', 'web.conf:8 error HA_CONF_BAD_NAME'],
    ['monitor = perhaps', bad[0]],
    ['sync_max_delay = 10x', bad[0]],
    ['pg_mem_limit = 4KB', bad[0]],
    ['pg_mem_limit = 1.5.2g', bad[0]],
    ['always_on@node1 = nodes', 'web.conf:8 warning HA_CONF_NOT_SCOPABLE'],
    ['restrat = 2', 'web.conf:8 warning HA_CONF_UNKNOWN_KEY'],
    ['blocking_pre_strat = /bin/x', 'web.conf:8 warning HA_CONF_UNKNOWN_KEY'],
  ])('with a value that it can not have is told: %s', (line, expected) => {
    expect(said(line)).toContain(expected);
  });

  it.each([
    ['task', 'command = /bin/a', 'run'],
    ['sync', 'src = /srv/a\ndst = /srv/b\ntarget = nodes', 'sync_nodes sync_drp sync_update'],
  ])('about an action that [%s#1] has is taken there', (family, lines, own) => {
    for (const action of actions.split(' ').concat('run')) {
      const section = `[${family}#1]\n${lines}\npre_${action} = /bin/x\n`;
      const {findings} = parse({'cluster.conf': withDisk, 'web.conf': `${webService}${section}`});
      const isOwn = own.split(' ').includes(action) || action === 'stop';
      const found = findings.filter(({message}) => message.startsWith(`pre_${action} `));
      expect([action, found.length]).toEqual([action, isOwn ? 0 : 1]);
    }
  });

  it('covers the actions of all generations', () => {
    expect(triggerActions).toHaveLength(11);
    expect(conditionActions).toHaveLength(11);
  });

  it('gives its value to the resource', () => {
    const lines = 'tags = Blue, red blue\nsubset = g1\nrestart = 3\nmonitor = yes\n';
    const second = 'start = /bin/true\nstart_requires = app#1(Up,stdby  up) app#1\n';
    const text = `${webService}${lines}[app#2]\nsubset = g2\n${second}`;
    const {resources} = accept({'cluster.conf': withDisk, 'web.conf': text}).services[0]!;
    expect(resources.find(({rid}) => rid === 'app#1')).toMatchObject({
      ...baseDefaults,
      tags: ['blue', 'red'],
      subset: 'g1',
      restart: 3,
      monitor: true,
    });
  });
});

describe('a key that is not heeded', () => {
  it.each([
    ['pre_provision = /bin/x', 'ha neither creates nor removes storage'],
    ['pg_mem_limit = 512m', 'ha creates no control groups'],
  ])('is said with the reason, and with what to do: %s', (line, why) => {
    const {findings} = parse({'cluster.conf': withDisk, 'web.conf': `${webService}${line}\n`});
    const [{message, hint} = {message: '', hint: ''}] = findings;
    expect(message).toEqual(naming(line.split(' ')[0]!, why));
    expect(hint).toMatch(/^(?:Create|Write|Use) /);
  });
});

describe('a condition of a start', () => {
  const two = (first: string, second: string): string =>
    `[DEFAULT]\nnodes = node1 node2\n[app#1]\nstart = /bin/a\ncheck = /bin/a\n${first}\n` +
    `[app#2]\nstart = /bin/b\ncheck = /bin/b\n${second}\n`;
  const messages = (text: string): readonly string[] =>
    parse({'cluster.conf': withDisk, 'web.conf': text}).findings.map(
      ({line, code, message}) => `${line} ${code} ${message}`,
    );

  it.each([
    ['', 'start_requires = app#1'],
    ['', 'start_requires = app#1(up) app#2(down)'],
    ['start_requires = app#2(down,n/a)', ''],
  ])('that can hold is taken: %j %j', (first, second) => {
    expect(messages(two(first, second))).toEqual([]);
  });

  it.each([
    [
      '',
      'start_requires = app#3',
      '10 HA_CONF_REQUIRES app#2 requires app#3, but there is no such resource',
    ],
    [
      'start_requires = app#2',
      '',
      '6 HA_CONF_REQUIRES app#1 requires app#2 to be up, but app#2 starts later',
    ],
    [
      '',
      'start_requires = app#2',
      '10 HA_CONF_REQUIRES app#2 can never start, because it requires itself to be up',
    ],
    [
      'disable = yes',
      'start_requires = app#1',
      '10 HA_CONF_REQUIRES app#2 requires app#1 to be up, but app#1 is disabled',
    ],
    [
      '',
      'start_requires = impossible',
      '10 HA_CONF_REQUIRES app#2 has the start condition "impossible", which is never true, ' +
        'so it never starts',
    ],
  ])('that can never hold is told: %j %j', (first, second, expected) => {
    expect(messages(two(first, second))).toEqual([expected]);
  });

  it('in a circle is told where it can not hold', () => {
    const found = messages(two('start_requires = app#2', 'start_requires = app#1'));
    expect(found).toMatchSnapshot();
  });
});

describe('subsets', () => {
  const file = (lines: string): string => `[DEFAULT]\nnodes = node1 node2\n${lines}`;
  const app = (id: string, subset: string): string =>
    `[app#${id}]\nstart = /bin/a\ncheck = /bin/a\n${subset === '' ? '' : `subset = ${subset}\n`}`;

  it('order a family by their names, those without one first', () => {
    const text = file(app('1', 'b') + app('2', '') + app('3', 'a') + app('4', 'b'));
    const {resources} = accept({'cluster.conf': twoLinks, 'web.conf': text}).services[0]!;
    expect(resources.map(({rid}) => rid)).toEqual(['app#2', 'app#3', 'app#1', 'app#4']);
  });

  it.each([
    ['[subset#app:g1]\nparallel = true', ''],
    ['[subset#app:g1]\nparallel = false', ''],
    ['[subset#g1]', ''],
    ['[subset#app:g2]', '7 note HA_CONF_NOT_USED'],
    ['[subset#app:]', '7 error HA_CONF_BAD_NAME'],
    ['[subset#app:g1]\nparallle = true', '8 warning HA_CONF_UNKNOWN_KEY'],
  ])('with the section %j are read', (section, expected) => {
    const {findings} = parse({
      'cluster.conf': withDisk,
      'web.conf': file(`${app('1', 'g1')}${section}\n`),
    });
    const found = findings.map(({line, severity, code}) => `${line} ${severity} ${code}`);
    expect(found.join()).toBe(expected);
  });
});

describe('a key of [DEFAULT]', () => {
  const file = (lines: string): string =>
    `[DEFAULT]\nnodes = node1 node2\n${lines}\n[app#1]\nstart = /bin/a\ncheck = /bin/a\n` +
    '[app#2]\nstart = /bin/b\ncheck = /bin/b\noptional = no\n';

  it('is inherited by every resource that lacks it, as each node reads it', () => {
    const text = file('optional@node2 = yes\ntags = common {rindex}');
    const texts = {'cluster.conf': withDisk, 'web.conf': text};
    const on = (nodeName: string): readonly unknown[] =>
      accept(texts, {nodeName}).services[0]!.resources.map(({optional, tags}) => [optional, tags]);
    expect(on('node1')).toEqual([
      [false, ['common', '1']],
      [false, ['common', '2']],
    ]);
    expect(on('node2')).toEqual([
      [true, ['common', '1']],
      [false, ['common', '2']],
    ]);
  });

  it.each([
    ['standby = yes', '4 HA_CONF_STANDBY'],
    ['optional = perhaps', '3 HA_CONF_BAD_VALUE'],
    ['pre_provision = /bin/x', '3 HA_CONF_NOT_USED'],
    ['post_unprovision = /bin/x', '3 HA_CONF_NOT_USED'],
    ['drpnodes = node3', '3 HA_CONF_NOT_USED'],
    ['optinal = yes', '3 HA_CONF_UNKNOWN_KEY'],
  ])('is judged once, where it stands: %s', (line, expected) => {
    const {findings} = parse({'cluster.conf': withDisk, 'web.conf': file(line)});
    expect(findings.map((one) => `${one.line} ${one.code}`)).toEqual([expected]);
  });
});

describe('a key of every resource in the section of the files of the service', () => {
  it.each([
    ['pre_sync_update = /bin/x', 'note HA_CONF_NOT_USED'],
    ['tags = x', 'note HA_CONF_NOT_USED'],
    ['sync_nodes_requires = app#1', 'error HA_CONF_NOT_SUPPORTED'],
    ['pre_sync_nods = /bin/x', 'warning HA_CONF_UNKNOWN_KEY'],
  ])('is known: %s', (line, expected) => {
    const app = '[app#1]\nstart = /bin/a\ncheck = /bin/a\n';
    const text = `[DEFAULT]\nnodes = node1 node2\n${app}[sync#i0]\n${line}\n`;
    const {findings} = parse({'cluster.conf': withDisk, 'web.conf': text});
    expect(findings.map(({severity, code}) => `${severity} ${code}`)).toEqual([expected]);
  });
});
