/** Parallel subsets: what runs at once, what waits, and that nothing is left half up. */

import fc from 'fast-check';
import {afterEach, describe, expect, test} from 'vitest';
import type {ResourceConfig, ServiceConfig} from '../../../src/config/types.ts';
import {buildPlan} from '../../../src/failover/plan.ts';
import {stagesOf} from '../../../src/failover/stages.ts';
import type {Driver} from '../../../src/failover/types.ts';
import {resourceId} from '../../../src/base/common/ids.ts';
import {appResource, serviceOf} from '../../drivers/scripts.ts';
import {naming} from '../../naming.ts';
import {driverOf, makeRig, type Rig} from './rig.ts';

let rig: Rig | null = null;
afterEach(async () => rig?.runner.close());

const turn = (): Promise<void> =>
  new Promise((resolve) => {
    setImmediate(resolve);
  });

/** Resources in memory. Each call takes a turn, so that what runs at once is seen together. */
class Memory {
  readonly up = new Set<string>();
  readonly calls: string[] = [];
  /** Most that were acted on at once. */
  most = 0;
  #now = 0;
  /** `start b`, which then fails half-way: it is up all the same. */
  failing = '';
  /** Called before each action, with its number from 0. */
  before: (call: number) => void = () => {};

  driver(): Driver {
    const act =
      (verb: 'start' | 'stop'): Driver['start'] =>
      async (resource) => {
        const {rid} = resource;
        this.before(this.calls.length);
        this.calls.push(`${verb} ${rid}`);
        this.#now += 1;
        this.most = Math.max(this.most, this.#now);
        await turn();
        this.#now -= 1;
        if (verb === 'start') this.up.add(rid);
        else this.up.delete(rid);
        const kind = this.failing === `${verb} ${rid}` ? 'failed' : 'done';
        return {kind, detail: kind, durationMs: 0};
      };
    return driverOf({
      start: act('start'),
      stop: act('stop'),
      probe: async ({rid}) => ({
        state: this.up.has(rid) ? 'up' : 'down',
        verifiable: true,
        detail: '',
      }),
    });
  }
}

const app = (rid: string, change: Partial<ResourceConfig> = {}): ResourceConfig =>
  ({...appResource(), rid: resourceId(rid), ...change}) as ResourceConfig;
const together = {subset: 'g', parallel: true} as const;

function rigFor(memory: Memory): Rig {
  rig = makeRig({driverFor: () => memory.driver()});
  return rig;
}

describe('a parallel subset', () => {
  const web = serviceOf([app('a'), app('b', together), app('c', together), app('d', together)]);

  test('is started at once, after what comes before it, and stopped at once', async () => {
    const memory = new Memory();
    const runner = rigFor(memory);
    expect(await runner.run(web)).toMatchObject({kind: 'done'});
    expect(memory.calls[0]).toBe('start a');
    expect(memory.most).toBe(3);
    memory.calls.length = 0;
    expect(await runner.run(web, 'stop')).toMatchObject({kind: 'done', clean: true});
    expect(memory.calls.at(-1)).toBe('stop a');
    expect(memory.up.size).toBe(0);
  });

  test('that fails in part is awaited as a whole, and all of it is undone', async () => {
    const memory = new Memory();
    memory.failing = 'start b';
    const outcome = await rigFor(memory).run(web);
    expect(outcome).toMatchObject({kind: 'failed', clean: true});
    expect(outcome.detail).toMatchSnapshot();
    expect(memory.calls.filter((call) => call.startsWith('start'))).toHaveLength(4);
    expect(memory.up.size).toBe(0);
  });

  test('takes as long as its slowest in the budget, and is marked in the plan', () => {
    const built = buildPlan(web, {kind: 'start', epoch: 1, count: 1});
    const one = buildPlan(serviceOf([app('a')]), {kind: 'start', epoch: 1, count: 1});
    expect(built.ok && one.ok && built.value.budgetMs / one.value.budgetMs).toBe(2);
  });

  test('shares the time of its stop with the commands before it', async () => {
    const memory = new Memory();
    const given: number[] = [];
    const driver = memory.driver();
    const stop: Driver['stop'] = (resource, context) => {
      given.push(context.deadlineMs);
      return driver.stop(resource, context);
    };
    const command = {action: 'stop', moment: 'pre', command: ['/bin/true']} as const;
    const service = serviceOf([app('b', together), app('c', together)], {triggers: [command]});
    rig = makeRig({
      driverFor: () => ({...driver, stop}),
      async runTriggers() {
        const begunMs = performance.now();
        while (performance.now() - begunMs < 5) await turn();
        return null;
      },
    });
    expect(await rig.run(service)).toMatchObject({kind: 'done'});
    expect(await rig.run(service, 'stop')).toMatchObject({kind: 'done'});
    const {stopMs} = service.resources[0]!;
    expect(given.map((deadlineMs) => deadlineMs < stopMs)).toEqual([true, true]);
  });

  test('does not start what must find another one of it in place', () => {
    const place = {file: 'web.conf', line: 9};
    const needsB = [{rid: 'b', states: ['up' as const], place}];
    const list = [
      app('b', together),
      app('c', {...together, requires: needsB}),
      app('d', together),
    ];
    expect([...stagesOf(list).values()]).toEqual([0, 1, 1]);
    const fs = (rid: string, mountPoint: string): ResourceConfig =>
      app(rid, {
        ...together,
        type: 'fs',
        fsType: 'ext4',
        device: '/dev/x',
        mountPoint,
        options: [],
      } as never);
    const tree = [fs('f1', '/srv'), fs('f2', '/srv/a'), fs('f3', '/srv/b'), fs('f4', '/srva')];
    expect([...stagesOf(tree).values()]).toEqual([0, 1, 1, 1]);
  });
});

const drawn = fc.record({
  subset: fc.constantFrom(null, 'g', 'h'),
  parallel: fc.boolean(),
  optional: fc.boolean(),
  standby: fc.boolean(),
});
const services: fc.Arbitrary<ServiceConfig> = fc
  .array(drawn, {minLength: 1, maxLength: 8})
  .map((list) => serviceOf(list.map((change, index) => app(`r#${index}`, change))));
const standbyIn = (service: ServiceConfig): Set<string> =>
  new Set(service.resources.filter((one) => one.standby).map(({rid}) => rid));

describe('a service of any shape', () => {
  test('that is interrupted at any step is clean, and comes up at the next try', async () => {
    await fc.assert(
      fc.asyncProperty(services, fc.nat(20), async (service, cut) => {
        const memory = new Memory();
        const runner = rigFor(memory);
        const begun = runner.begin(service);
        memory.before = (call) => {
          if (call === cut) runner.runner.abort(begun.plan.id);
        };
        const outcome = await begun.outcome;
        memory.before = () => {};
        const standby = standbyIn(service);
        if (outcome.kind !== 'done') {
          expect(outcome.clean).toBe(true);
          expect([...memory.up].filter((rid) => !standby.has(rid))).toEqual([]);
        }
        expect(await runner.run(service)).toMatchObject({kind: 'done'});
        expect(memory.up.size).toBe(service.resources.length);
        expect(await runner.run(service, 'stop')).toMatchObject({kind: 'done', clean: true});
        expect([...memory.up].toSorted()).toEqual([...standby].toSorted());
        await runner.runner.close();
      }),
      {numRuns: 60},
    );
  });

  test('whose daemon dies while it starts is taken down by a stop of the next', async () => {
    await fc.assert(
      fc.asyncProperty(services, fc.nat(8), async (service, cut) => {
        const plan = buildPlan(service, {kind: 'start', epoch: 1, count: 1});
        const memory = new Memory();
        if (plan.ok) for (const {rid} of plan.value.steps.slice(0, cut)) memory.up.add(rid);
        const runner = rigFor(memory);
        expect(await runner.run(service, 'stop')).toMatchObject({kind: 'done', clean: true});
        const standby = standbyIn(service);
        expect([...memory.up].filter((rid) => !standby.has(rid))).toEqual([]);
        await runner.runner.close();
      }),
      {numRuns: 40},
    );
  });
});

describe('a part of a service that runs', () => {
  const web = serviceOf([app('a'), app('b'), app('c')]);
  const within = (rids: readonly string[]) => ({
    kind: 'start' as const,
    epoch: 1,
    count: 7,
    rids: new Set(rids.map(resourceId)),
    within: true,
  });

  test('that fails to start leaves what ran before as it was', async () => {
    const memory = new Memory();
    memory.up.add('a').add('b');
    memory.failing = 'start c';
    const built = buildPlan(web, within(['b', 'c']));
    if (!built.ok) throw new Error(built.error.message);
    const outcome = await rigFor(memory).give(built.value, web);
    expect(outcome).toMatchObject({kind: 'failed', clean: true});
    expect([...memory.up]).toEqual(['a', 'b']);
  });

  test('whose start gives way to another action stays up, and logs no error', async () => {
    const memory = new Memory();
    const built = buildPlan(web, within(['b', 'c']));
    if (!built.ok) throw new Error(built.error.message);
    const own = rigFor(memory);
    memory.before = () => void own.runner.abort(built.value.id);
    await own.give(built.value, web);
    expect([...memory.up]).toEqual(['b']);
    expect(own.lines).toMatchObject([{level: 'info', line: naming('b, c', 'cancelled')}]);
  });

  test('of one that did not run takes down the rest as well when it fails', async () => {
    const memory = new Memory();
    memory.up.add('b');
    memory.failing = 'start a';
    const built = buildPlan(web, {...within(['a']), within: false});
    if (!built.ok) throw new Error(built.error.message);
    expect(await rigFor(memory).give(built.value, web)).toMatchObject({clean: true});
    expect([...memory.up]).toEqual([]);
  });
});
