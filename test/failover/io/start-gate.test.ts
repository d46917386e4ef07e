/** What was decided before the daemon stood still, and what was cancelled late. */

import {afterEach, describe, expect, test} from 'vitest';
import type {ServiceConfig} from '../../../src/config/types.ts';
import type {Driver, StepOutcome} from '../../../src/failover/types.ts';
import {resourceId, serviceName} from '../../../src/base/common/ids.ts';
import {appResource, serviceOf} from '../../drivers/scripts.ts';
import {driverOf, makeRig, type Rig} from './rig.ts';

let rig: Rig;
let started: string[];
let stopped: string[];

afterEach(() => rig.runner.close());

const done: StepOutcome = {kind: 'done', detail: '', durationMs: 1};

/** Drivers that note their calls; `onStart` may do something in the middle of a start. */
function use(onStart: (rid: string) => void = () => undefined): void {
  started = [];
  stopped = [];
  const driver: Driver = driverOf({
    start: (resource) => {
      started.push(resource.rid);
      onStart(resource.rid);
      return Promise.resolve(done);
    },
    stop: (resource) => {
      stopped.push(resource.rid);
      return Promise.resolve(done);
    },
  });
  rig = makeRig({driverFor: () => driver});
}

const named = (name: string, count = 1, optional = false): ServiceConfig =>
  serviceOf(
    Array.from({length: count}, (_, index) =>
      appResource({rid: resourceId(`app#${index + 1}`), optional: optional && index === 0}),
    ),
    {name: serviceName(name)},
  );

/** Everything that could go on has gone on by then: two looks, each behind those of a start. */
async function settled(): Promise<void> {
  await rig.runner.probe(named('other'));
  await rig.runner.probe(named('other'));
}

describe('the gate of the starts', () => {
  test('shut again in the turn in which it was opened lets nothing through', async () => {
    use();
    const release = rig.runner.hold();
    const {outcome} = rig.begin(named('web'));
    await settled();
    release();
    const releaseAgain = rig.runner.hold();
    await settled();
    expect(started).toEqual([]);
    releaseAgain();
    expect(await outcome).toMatchObject({kind: 'done'});
  });

  test('stays shut where the end of an older stall is told late', async () => {
    use();
    const release = rig.runner.hold();
    const releaseAgain = rig.runner.hold();
    const {outcome} = rig.begin(named('web'));
    release();
    await settled();
    expect(started).toEqual([]);
    releaseAgain();
    expect(await outcome).toMatchObject({kind: 'done'});
  });

  test('shut in the middle of a plan holds up its next resource', async () => {
    let release = (): void => undefined;
    use((rid) => {
      if (rid === 'app#1') release = rig.runner.hold();
    });
    const {outcome} = rig.begin(named('web', 2));
    await settled();
    expect(started).toEqual(['app#1']);
    release();
    expect(await outcome).toMatchObject({kind: 'done'});
    expect(started).toEqual(['app#1', 'app#2']);
  });

  test.each(['goes on', 'is cancelled'])(
    'shut while a failed resource is stopped first holds up its start, which then %s',
    async (end) => {
      const calls: string[] = [];
      let release = (): void => undefined;
      const driver = driverOf({
        async probe() {
          const base = {verifiable: true, detail: ''};
          if (calls.length === 0) return {...base, state: 'unknown', broken: true};
          return {...base, state: calls.at(-1) === 'start' ? 'up' : 'down'};
        },
        async start() {
          calls.push('start');
          return done;
        },
        async stop() {
          if (calls.length === 0) release = rig.runner.hold();
          calls.push('stop');
          return done;
        },
      });
      rig = makeRig({driverFor: () => driver});
      const {plan, outcome} = rig.begin(named('web'));
      while (calls.length === 0) await settled();
      await settled();
      expect(calls).toEqual(['stop']);
      if (end === 'is cancelled') rig.runner.abort(plan.id);
      release();
      expect(await outcome).toMatchObject({kind: end === 'goes on' ? 'done' : 'failed'});
      expect(calls.includes('start')).toBe(end === 'goes on');
    },
  );

  test('holds up no stop', async () => {
    use();
    rig.runner.hold();
    expect(await rig.run(named('web'), 'stop')).toMatchObject({kind: 'done'});
    expect(stopped).toEqual(['app#1']);
  });

  test('does not keep the runner from closing, and nothing is started by it', async () => {
    use();
    rig.runner.hold();
    const {outcome} = rig.begin(named('web'));
    await settled();
    await rig.runner.close();
    expect(await outcome).toMatchObject({kind: 'failed', clean: true});
    expect(started).toEqual([]);
  });
});

describe('a start that is cancelled late', () => {
  test('between two resources does not come to the next one', async () => {
    use(() => rig.runner.abort(plan.id));
    const {plan, outcome} = rig.begin(named('web', 2));
    expect((await outcome).detail).toMatchSnapshot();
    expect(rig.story()).toContain('start app#1 begin');
    expect(rig.story()).not.toContain('start app#2 begin');
    expect(started).toEqual(['app#1']);
  });

  test('with its last resource already up is taken back', async () => {
    use((rid) => {
      if (rid === 'app#2') rig.runner.abort(plan.id);
    });
    const {plan, outcome} = rig.begin(named('web', 2));
    expect(await outcome).toMatchObject({kind: 'failed', clean: true});
    expect(stopped).toEqual(['app#2', 'app#1']);
  });

  test('while it waits for the gate has touched nothing', async () => {
    use();
    const release = rig.runner.hold();
    const {plan, outcome} = rig.begin(named('web', 2));
    await settled();
    rig.runner.abort(plan.id);
    release();
    const {kind, clean, detail} = await outcome;
    expect({kind, clean}).toEqual({kind: 'failed', clean: true});
    expect(detail).toMatchSnapshot();
    expect([started, stopped]).toEqual([[], []]);
  });

  test('at an optional resource is cancelled as a whole', async () => {
    use();
    const release = rig.runner.hold();
    const {plan, outcome} = rig.begin(named('web', 2, true));
    await settled();
    rig.runner.abort(plan.id);
    release();
    expect((await outcome).detail).not.toContain('optional');
    expect(started).toEqual([]);
  });
});
