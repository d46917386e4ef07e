/** A start may rest on what the monitor saw; when it may not, it looks for itself. */

import {afterEach, describe, expect, test} from 'vitest';
import {ProbesAfterStart} from '../../../src/failover/probes-after-start.ts';
import {ProbesAtRest} from '../../../src/failover/probes-at-rest.ts';
import type {ProbeOutcome, ServiceProbe, StepOutcome} from '../../../src/failover/types.ts';
import {appResource, serviceOf} from '../../drivers/scripts.ts';
import {driverOf, makeRig, type Rig} from './rig.ts';

const resource = appResource({});
const {rid} = resource;
const service = serviceOf([resource]);
const done: StepOutcome = {kind: 'done', detail: 'done', durationMs: 0};

function seen(state: ProbeOutcome['state'], more: Partial<ProbeOutcome> = {}): ServiceProbe {
  const one = {rid, state, verifiable: true, detail: state, ...more};
  return {state: 'down', partial: false, verifiable: true, resources: [one]};
}

describe('what the monitor saw', () => {
  test.each([
    ['was down a minute ago: it counts', 60_000, seen('down'), 'down'],
    ['was down long ago', 90_001, seen('down'), null],
    ['was up', 0, seen('up'), null],
    ['was not clear', 0, seen('unknown'), null],
    ['could not be asked', 0, seen('down', {verifiable: false}), null],
    ['was down and out of its place', 0, seen('down', {adrift: true}), null],
  ])('%s', (_title, ageMs, probe, state) => {
    const looks = new ProbesAtRest();
    looks.begin(service, 1_000)(probe);
    expect(looks.down(service, rid, 1_000 + ageMs)?.state ?? null).toBe(state);
  });

  test('does not count once something acted, also where it was being looked at', () => {
    const looks = new ProbesAtRest();
    const keep = looks.begin(service, 0);
    looks.forget(service.name);
    keep(seen('down'));
    expect(looks.down(service, rid, 0)).toBeNull();
  });

  test('counts until the next probe has ended, and only for the same configuration', () => {
    const looks = new ProbesAtRest();
    looks.begin(service, 0)(seen('down'));
    expect(looks.down(serviceOf([resource]), rid, 0)).toBeNull();
    const keep = looks.begin(service, 1);
    expect(looks.down(service, rid, 1)).not.toBeNull();
    keep({state: 'unknown', partial: false, verifiable: true, resources: []});
    expect(looks.down(service, rid, 1)).toBeNull();
  });
});

describe('what a start saw up', () => {
  const up = {state: 'up', verifiable: true, detail: 'up'} as const;
  const looks = (): ProbesAfterStart => {
    const kept = new ProbesAfterStart();
    kept.keep(service, new Map([[rid, {seen: up, atMs: 1_000}]]));
    return kept;
  };

  test('counts for a moment', () => {
    expect(looks().take(service, 1_250).get(rid)).toBe(up);
    expect(looks().take(service, 1_251).get(rid)).toBeUndefined();
  });

  test('does not count for other words', () => {
    expect(looks().take(serviceOf([resource]), 1_000).size).toBe(0);
  });
});

describe('a start', () => {
  let rig: Rig;
  afterEach(() => rig.runner.close());

  /** Notes what it is asked; its state is that of the last action. */
  function noting(startsAgain: boolean): string[] {
    const asked: string[] = [];
    let state: ProbeOutcome['state'] = 'down';
    const act = (action: 'start' | 'stop', next: typeof state) => () => {
      asked.push(action);
      state = next;
      return Promise.resolve(done);
    };
    const driver = driverOf({
      probe: () => {
        asked.push('probe');
        return Promise.resolve({state, verifiable: true, detail: state});
      },
      start: act('start', 'up'),
      stop: act('stop', 'down'),
    });
    rig = makeRig({driverFor: () => (startsAgain ? {...driver, startsAgain} : driver)});
    return asked;
  }

  test('follows a look of the monitor at once, and is seen up after it', async () => {
    const asked = noting(true);
    await rig.runner.probe(service);
    await rig.run(service);
    expect(asked).toEqual(['probe', 'start', 'probe']);
  });

  test('looks for itself where a second start could do harm', async () => {
    const asked = noting(false);
    await rig.runner.probe(service);
    await rig.run(service);
    expect(asked).toEqual(['probe', 'probe', 'start', 'probe']);
  });

  test('leaves what it saw up for the first who asks, and not for the second', async () => {
    const asked = noting(true);
    await rig.run(service);
    asked.length = 0;
    expect(await rig.runner.probe(service)).toMatchObject({state: 'up', verifiable: true});
    expect(asked).toEqual([]);
    await rig.runner.probe(service);
    expect(asked).toEqual(['probe']);
  });

  test.each([
    ['a stop that followed', () => rig.run(service, 'stop')],
    ['the machine that stood still', async () => rig.runner.hold()()],
  ])('leaves nothing after %s', async (_title, between) => {
    const asked = noting(true);
    await rig.run(service);
    await between();
    asked.length = 0;
    await rig.runner.probe(service);
    expect(asked).toEqual(['probe']);
  });

  test('looks for itself where a plan has acted since', async () => {
    const asked = noting(true);
    await rig.runner.probe(service);
    await rig.run(service);
    await rig.run(service, 'stop');
    asked.length = 0;
    await rig.run(service);
    expect(asked).toEqual(['probe', 'start', 'probe']);
  });
});
