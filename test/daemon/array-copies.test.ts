/** `ha sync` for groups of arrays: which it means, and what must be so before one is touched. */

import {describe, expect, test} from 'vitest';
import type {Hp3parResource} from '../../src/drivers/array/hp3par/type.ts';
import type {SymcloneResource} from '../../src/drivers/array/symclone/type.ts';
import type {SymsrdfsResource} from '../../src/drivers/array/symsrdfs/type.ts';
import {baseDefaults} from '../../src/config/declare/base.ts';
import {
  groupsFor,
  runGroups,
  timedGroups,
  type ArrayOrder,
  type ArrayPorts,
} from '../../src/drivers/array/daemon/array-copies.ts';
import {createRegistry} from '../drivers/all-drivers.ts';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {nodeName, resourceId} from '../../src/base/common/ids.ts';
import {parseSchedule} from '../../src/base/common/schedule/parse.ts';
import {appResource, serviceOf} from '../drivers/scripts.ts';
import {naming} from '../naming.ts';

const group = (rid: string, changes: Partial<Hp3parResource> = {}): Hp3parResource => ({
  ...baseDefaults,
  rid: resourceId(rid),
  type: 'sync.hp3par',
  neutral: true,
  startMs: 1_000,
  stopMs: 1_000,
  probeMs: 1_000,
  here: {array: 'array1', group: 'MYRCG', node: 'node1'},
  others: [{array: 'array2', group: 'MYRCG.r12345', node: 'node2'}],
  mode: 'async',
  delayMs: 300_000,
  forceSync: false,
  autoTakeover: false,
  schedule: {entries: []},
  place: {file: 'svc1.conf', line: 1},
  ...changes,
});

const service = serviceOf([appResource(), group('sync#1'), group('sync#2')]);
const order = (changes: Partial<ArrayOrder> = {}): ArrayOrder => ({
  service,
  verb: 'update',
  rid: null,
  force: false,
  dryRun: false,
  scheduled: false,
  ...changes,
});

class Desk {
  readonly called: string[] = [];
  readonly told: string[] = [];
  readonly ports: ArrayPorts;

  constructor(changes: Partial<ArrayPorts> = {}) {
    this.ports = {
      node: nodeName('node1'),
      mayRun: () => false,
      isUp: () => false,
      log: () => undefined,
      epochOf: () => 3,
      restless: () => null,
      between: createRegistry({node: nodeName('node1')}).between,
      look: async () => ({state: 'up', partial: false, verifiable: true, resources: []}),
      run: async ({rid}, context, {intent, scheduled, dryRun}) => {
        this.called.push(`${rid} ${intent}${scheduled ? ' scheduled' : ''}${dryRun ? ' dry' : ''}`);
        context.log('syncrcopy -w MYRCG');
        return {kind: 'done', detail: 'MYRCG is updated', durationMs: 1};
      },
      ...changes,
    };
  }

  async run(changes: Partial<ArrayOrder> = {}): Promise<string> {
    const progress = (text: string): void => void this.told.push(text);
    const {signal} = new AbortController();
    const {exit, text} = await runGroups(order(changes), this.ports, {progress, signal});
    return `${exit} ${text}`;
  }
}

describe('a verb', () => {
  test('means each group that is enabled, or those that are named', () => {
    const rids = (changes: Partial<ArrayOrder>): readonly string[] =>
      groupsFor(order(changes)).map(({rid}) => rid);
    expect(rids({})).toEqual(['sync#1', 'sync#2']);
    expect(rids({rid: 'sync'})).toEqual(['sync#1', 'sync#2']);
    expect(rids({rid: 'sync#2,app#1'})).toEqual(['sync#2']);
    expect(rids({rid: 'sync#1, SYNC#2'})).toEqual(['sync#1', 'sync#2']);
    expect(rids({rid: 'sync.hp3par'})).toEqual(['sync#1', 'sync#2']);
    expect(rids({rid: 'sync.symclone'})).toEqual([]);
    expect(rids({verb: 'nodes'})).toEqual([]);
    expect(rids({service: serviceOf([group('sync#1', {disabled: true})])})).toEqual([]);
  });

  test.each([
    ['update', 'update'],
    ['resync', 'update'],
    ['break', 'break'],
    ['quiesce', 'quiesce'],
    ['resume', 'resume'],
    ['swap', 'swap'],
  ] as const)('%s is done with one group after the other', async (verb, intent) => {
    const desk = new Desk();
    expect(await desk.run({verb})).toBe('0 sync#1: MYRCG is updated\nsync#2: MYRCG is updated');
    expect(desk.called).toEqual([`sync#1 ${intent}`, `sync#2 ${intent}`]);
    expect(desk.told).toEqual(['sync#1: syncrcopy -w MYRCG', 'sync#2: syncrcopy -w MYRCG']);
  });

  test('that fails ends there', async () => {
    const run: ArrayPorts['run'] = async () => ({
      kind: 'unknown',
      detail: 'the connection broke',
      durationMs: 1,
    });
    expect(await new Desk({run}).run()).toBe(
      `${exitCodes.failed} sync#1: unknown: the connection broke`,
    );
  });

  test('is refused while the service is about to change', async () => {
    const desk = new Desk({mayRun: () => true});
    expect(await desk.run()).toMatch(new RegExp(`^${exitCodes.busy} `));
    expect(desk.called).toEqual([]);
    expect(await new Desk({mayRun: () => true, isUp: () => true}).run()).toMatch(/^0 /);
  });

  test.each(['swap', 'revert'] as const)(
    '%s needs the service stopped everywhere',
    async (verb) => {
      const desk = new Desk({restless: () => nodeName('node2')});
      expect(await desk.run({verb, force: true})).toMatch(
        new RegExp(`^${exitCodes.unsafe} .*node2`),
      );
      expect(desk.called).toEqual([]);
    },
  );

  test('revert throws data away, and must be told so', async () => {
    const desk = new Desk();
    expect(await desk.run({verb: 'revert'})).toMatch(new RegExp(`^${exitCodes.unsafe} .*--force`));
    expect(desk.called).toEqual([]);
    await desk.run({verb: 'revert', force: true});
    await desk.run({verb: 'revert', dryRun: true, rid: 'sync#1'});
    expect(desk.called).toEqual(['sync#1 revert', 'sync#2 revert', 'sync#1 revert dry']);
  });
});

describe('clones within an array', () => {
  const clones: SymcloneResource = {
    ...group('sync#3'),
    type: 'sync.symclone',
    symid: '000190300001',
    pairs: [{source: '00B60', target: '00B61'}],
    group: null,
    consistent: true,
    precopy: true,
    recreateMs: 0,
    restoreMs: 0,
  };
  const both = serviceOf([appResource(), group('sync#1'), clones]);

  test('know fewer verbs, and are made anew only where the service is stopped', async () => {
    const desk = new Desk({restless: () => nodeName('node2')});
    const unsafe = new RegExp(`^${exitCodes.unsafe} .*node2. .* must be stopped before the update`);
    expect(await desk.run({service: both})).toMatch(unsafe);
    expect(desk.called).toEqual([]);
    expect(await desk.run({service: both, scheduled: true, rid: 'sync#3'})).toEqual(
      naming(/^0 /, 'skipped'),
    );
    await desk.run({service: both, verb: 'break'});
    await desk.run({service: both, verb: 'quiesce'});
    expect(desk.called).toEqual(['sync#1 break', 'sync#3 break', 'sync#1 quiesce']);
    const stopped = new Desk();
    await stopped.run({service: both, verb: 'resync', rid: 'sync#3'});
    expect(stopped.called).toEqual(['sync#3 update']);
  });

  test('are written back only where it is stopped, and somebody insists', async () => {
    const back = {service: both, verb: 'restore'} as const;
    const used = new Desk({restless: () => nodeName('node2')});
    expect(await used.run({...back, force: true})).toEqual(naming('node2', 'stopped', 'restore'));
    const stopped = new Desk();
    expect(await stopped.run(back)).toEqual(
      naming(new RegExp(`^${exitCodes.unsafe} `), '00B60', '000190300001', '--force'),
    );
    expect([used.called, stopped.called]).toEqual([[], []]);
    await stopped.run({...back, dryRun: true});
    await stopped.run({...back, force: true});
    expect(stopped.called).toEqual(['sync#3 revert dry', 'sync#3 revert']);
  });
});

test('a device group is written over where the service runs, or rests everywhere', async () => {
  const srdf: SymsrdfsResource = {
    ...group('sync#4'),
    type: 'sync.symsrdfs',
    symid: '000190300001',
    rdfGroup: 5,
    group: 'DG1',
  };
  const about = {service: serviceOf([appResource(), srdf]), verb: 'resync'} as const;
  const elsewhere = new Desk({restless: () => nodeName('node2')});
  expect(await elsewhere.run(about)).toMatch(new RegExp(`^${exitCodes.unsafe} .*node2`));
  await elsewhere.run({...about, verb: 'split'});
  expect(elsewhere.called).toEqual(['sync#4 break']);
  const here = new Desk({restless: () => nodeName('node1')});
  await here.run(about);
  expect(here.called).toEqual(['sync#4 update']);
  expect(await here.run({...about, verb: 'swap'})).toMatch(new RegExp(`^${exitCodes.unsafe} `));
});

describe('a schedule', () => {
  test('updates the groups that have one', async () => {
    const parsed = parseSchedule('@10');
    if (!parsed.ok) throw new Error('no schedule');
    const timed = serviceOf([group('sync#1', {schedule: parsed.value}), group('sync#2')]);
    const desk = new Desk();
    const {signal} = new AbortController();
    const copies = timedGroups([timed], (one) =>
      runGroups(one, desk.ports, {progress: () => undefined, signal}),
    );
    expect(copies.map(({rid, schedule}) => [rid, schedule.entries.length])).toEqual([
      ['sync#1', 1],
      ['sync#2', 0],
    ]);
    await copies[0]!.run();
    expect(desk.called).toEqual(['sync#1 update scheduled']);
  });
});
