/** The import from Pacemaker keeps how each resource is checked, and what follows its failure. */

import {describe, expect, it} from 'vitest';
import {policyOf, type RepairPolicy} from '../../src/config/service/repair-policy.ts';
import {readPacemaker} from '../../src/tools/import/io/read-pacemaker.ts';
import type {Imported} from '../../src/tools/import/types.ts';
import {naming} from '../naming.ts';
import {accepted, imported, notesOf} from './kit.ts';

const crm = (...lines: readonly string[]): Promise<Imported> =>
  imported(readPacemaker, {old: ['node node1', 'node node2', ...lines, ''].join('\n')});
const unit = (id: string, more = 'op monitor interval=10s'): string =>
  `primitive ${id} systemd:${id} ${more}`;
const serviceOf = (result: Imported, name: string) =>
  accepted(result).services.find((one) => one.name === name)!;

function policiesOf(result: Imported, name: string): readonly RepairPolicy[] {
  const service = serviceOf(result, name);
  return service.resources.map((one) => policyOf(service, one));
}

const failuresIn = ({notes}: Imported): readonly unknown[] =>
  notes.flatMap(({difference: one}) =>
    one?.effect === 'failure' ? [[one.resources, one.through]] : [],
  );

describe('the interval', () => {
  const intervalsOf = async (...monitors: readonly string[]) => {
    const ids = monitors.map((_, at) => `r${at}`);
    const units = monitors.map((one, at) => unit(ids[at]!, one && `op monitor ${one}`));
    const result = await crm(...units, `group g ${ids.join(' ')}`);
    const seconds = policiesOf(result, 'g').map(({intervalMs}) => intervalMs / 1_000);
    return {seconds, isNamed: notesOf(result).includes('check_interval')};
  };

  it.each([
    [['interval=1s', 'interval=2min', ''], [1, 120, 0], false],
    [['interval=5s timeout=2s', 'interval=30s timeout=60s'], [5, 30], false],
    [['interval=10s enabled=false', 'interval=0 timeout=9s'], [0, 0], false],
    [['interval=1s', 'interval=20s timeout=1min', 'interval=2s'], [1, 60, 1], true],
  ])('of %j is %j', async (monitors, seconds, isNamed) => {
    expect(await intervalsOf(...monitors)).toEqual({seconds, isNamed});
  });
});

it('a check fails after the time that Pacemaker gave it', async () => {
  const result = await crm(unit('a'));
  expect(serviceOf(result, 'a').resources[0]!.probeMs).toBe(20_000);
  expect(policiesOf(result, 'a')).toMatchObject([{timeoutFails: true}]);
});

it.each<[string, string, Partial<RepairPolicy>]>([
  ['', '', {restarts: 100, actions: ['switch']}],
  ['', 'migration-threshold=INFINITY', {restarts: 100}],
  ['', 'migration-threshold=0', {restarts: 100}],
  ['', 'migration-threshold=1', {restarts: 0, actions: ['switch']}],
  ['', 'migration-threshold=3', {restarts: 2, forgetMs: 0}],
  ['', 'migration-threshold=3 failure-timeout=2min', {restarts: 2, forgetMs: 120_000}],
  ['on-fail=ignore', 'migration-threshold=3', {restarts: 0, actions: ['none']}],
  ['on-fail=block', '', {restarts: 0, actions: ['none']}],
  ['on-fail=stop', '', {restarts: 0, actions: ['freezestop']}],
  ['on-fail=standby', 'migration-threshold=3', {restarts: 0, actions: ['switch']}],
])('a monitor with "%s", and "%s", gives %j', async (own, meta, policy) => {
  const result = await crm(unit('a', `op monitor interval=9s ${own} ${meta && `meta ${meta}`}`));
  expect(policiesOf(result, 'a')).toMatchObject([policy]);
  expect(notesOf(result, 'missing').includes('on-fail')).toBe(own === 'on-fail=standby');
});

it('the defaults of the cluster count', async () => {
  const defaults = 'rsc_defaults migration-threshold=4 failure-timeout=90';
  const result = await crm(unit('a'), defaults, 'property start-failure-is-fatal=false');
  expect(policiesOf(result, 'a')).toMatchObject([{restarts: 3, forgetMs: 90_000}]);
  expect(serviceOf(result, 'a').retry).toMatchObject({startRetries: 3});
  const other = await crm(unit('a'), 'op_defaults on-fail=block');
  expect(policiesOf(other, 'a')).toMatchObject([{actions: ['none']}]);
  expect(serviceOf(other, 'a').retry).toMatchObject({startRetries: 0});
});

describe('what restarts with a resource', () => {
  const three = ['a', 'b', 'c'].map((id) => unit(id));
  const together = ['colocation x inf: b a', 'colocation y inf: c a'];

  it.each([
    [['group a0 a b c'], 'a0', [false, true, true], []],
    [together, 'a', [false, false, false], []],
    [[...together, 'order o inf: b c'], 'a', [false, false, true], [[['c'], ['a']]]],
    [['order o inf: a b'], 'b', [false], [[['b'], ['a']]]],
    [['order o Optional: a b'], 'b', [false], []],
  ])('after %j', async (lines, name, follows, named) => {
    const result = await crm(...three, ...lines);
    expect(policiesOf(result, name).map((one) => one.follows)).toEqual(follows);
    expect(failuresIn(result)).toEqual(named);
  });
});

describe('a failure that moves other resources than in Pacemaker is named', () => {
  const once = 'op monitor interval=9s meta migration-threshold=1';
  const db = (meta = '') => [
    `primitive db ocf:pacemaker:Stateful op monitor interval=9s ${meta}`,
    'ms dbs db',
  ];
  const blocked = 'op monitor interval=9s on-fail=block meta migration-threshold=1';

  it.each([
    [[...db(), unit('a'), 'colocation x inf: a dbs:Master'], [[['db', 'a'], ['db']]]],
    [
      [...db('meta migration-threshold=1'), unit('a'), 'colocation x inf: a dbs:Master'],
      [[['db'], ['db']]],
    ],
    [[unit('a'), unit('b', once), 'colocation x inf: b a'], []],
    [
      [unit('a'), unit('b'), unit('c', once), 'colocation x inf: b a', 'colocation y inf: c b'],
      [[['a', 'b', 'c'], ['c']]],
    ],
    [[unit('a'), unit('b', blocked), 'colocation x inf: b a'], [[['a', 'b'], ['b']]]],
    [
      [
        unit('a'),
        unit('b', 'op monitor interval=9s on-fail=block'),
        'clone all b',
        'colocation x inf: a all',
      ],
      [[['a'], ['b']]],
    ],
  ])('in %j', async (lines, named) => {
    expect(failuresIn(await crm(...lines))).toEqual(named);
  });
});

describe('an order after a clone', () => {
  const lines = [unit('share'), unit('shop'), 'order o inf: shares shop'];

  it('waits for the instance of the own node', async () => {
    const shop = serviceOf(await crm(...lines, 'clone shares share'), 'shop');
    expect(shop).toMatchObject({parentsDown: 'stop', placement: {hardAffinity: ['shares']}});
  });

  it('is said to count before a preferred node', async () => {
    const said = async (...more: readonly string[]) =>
      notesOf(await crm(...lines, 'clone shares share', ...more), 'changed');
    expect(await said('location l shop 9: node2')).toEqual(naming('clone', 'failback'));
    expect(await said()).not.toEqual(naming('failback'));
  });

  it('is named if a node may have no instance', async () => {
    const result = await crm('node node3', ...lines, 'clone shares share meta clone-max=2');
    expect(serviceOf(result, 'shop').placement.hardAffinity).toEqual([]);
    expect(notesOf(result, 'changed')).toEqual(naming('shop', 'shares', 'instance'));
  });
});

it.each([
  ['IPaddr2 params ip=192.0.2.1', 500, 'hardAffinity'],
  ['systemd:cache', 2_000, 'hardAffinity'],
  ['systemd:cache', 500, 'softAffinity'],
])('%s with a score of %i for the primary gets %s', async (agent, score, field) => {
  const result = await crm(
    'primitive server ocf:pacemaker:Stateful',
    'ms db server',
    `primitive near ${agent} meta resource-stickiness=1000`,
    `colocation c ${score}: near db:Master`,
  );
  expect(serviceOf(result, 'near').placement).toMatchObject({[field]: ['db']});
});

it('the report names no resource of a plain pair', async () => {
  const result = await crm(unit('front'), unit('back'), 'group site back front');
  expect(notesOf(result)).not.toEqual(naming('front'));
});
