/** What is neither up nor down: never started, asked and shown, and never a proof. */

import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import type {ProbeOutcome} from '../../../src/failover/types.ts';
import {resourceId} from '../../../src/base/common/ids.ts';
import type {ResourceState} from '../../../src/base/common/words.ts';
import {appResource, serviceOf} from '../../drivers/scripts.ts';
import {driverOf, makeRig, type Rig} from './rig.ts';

const called: string[] = [];
const states = new Map<string, ResourceState>();
let rig: Rig;

const note = (verb: string, rid: string, state: ResourceState): {kind: 'done'} => {
  called.push(`${verb} ${rid}`);
  if (states.get(rid) !== 'n/a') states.set(rid, state);
  return {kind: 'done'};
};

const driver = driverOf({
  probe: async ({rid}): Promise<ProbeOutcome> => ({
    state: states.get(rid) ?? 'down',
    verifiable: true,
    detail: '',
  }),
  start: async ({rid}) => ({...note('start', rid, 'up'), detail: 'done', durationMs: 0}),
  stop: async ({rid}) => ({...note('stop', rid, 'down'), detail: 'done', durationMs: 0}),
});

beforeEach(() => {
  called.length = 0;
  states.clear();
  rig = makeRig({driverFor: () => driver});
});
afterEach(() => rig.runner.close());

const app = appResource();
const note1 = appResource({rid: resourceId('app#2'), neutral: true, starts: false});
const service = serviceOf([app, note1]);

describe('a resource that is neither up nor down as configured', () => {
  test('is not started, is stopped with the others, and its state is shown', async () => {
    states.set('app#2', 'up');
    expect(await rig.run(service)).toMatchObject({kind: 'done'});
    expect(called).toEqual(['start app#1']);
    const probe = await rig.runner.probe(service);
    expect(probe).toMatchObject({state: 'up', partial: false, verifiable: true});
    expect(probe.resources[1]).toMatchObject({rid: 'app#2', state: 'up', neutral: true});
    called.length = 0;
    expect(await rig.run(service, 'stop')).toMatchObject({kind: 'done', clean: true});
    expect(called).toEqual(['stop app#2', 'stop app#1']);
  });

  test('does not make a stopped service run by being up', async () => {
    states.set('app#2', 'up');
    expect(await rig.runner.probe(service)).toMatchObject({state: 'down', partial: false});
  });

  test('does not stand for the service where it is alone in answering', async () => {
    states.set('app#2', 'down');
    const alone = serviceOf([{...app, disabled: true}, note1]);
    expect(await rig.runner.probe(alone)).toMatchObject({state: 'unknown', verifiable: false});
  });
});

describe('a resource that is shown and has a step in the start', () => {
  const copy = appResource({rid: resourceId('app#3'), neutral: true});

  test('is started also where it is shown as up, by the word of its driver', async () => {
    states.set('app#3', 'up');
    expect(await rig.run(serviceOf([copy, app]))).toMatchObject({kind: 'done'});
    expect(called).toEqual(['start app#3', 'start app#1']);
  });

  test('that ended without a certain outcome leaves nothing that runs here', async () => {
    const lost = driverOf({
      ...driver,
      start: async ({rid}) => ({
        ...(rid === 'app#3' ? {kind: 'unknown'} : note('start', rid, 'up')),
        detail: 'the connection broke',
        durationMs: 0,
      }),
    });
    const own = makeRig({driverFor: () => lost});
    states.set('app#3', 'unknown');
    expect(await own.run(serviceOf([copy, app]))).toMatchObject({kind: 'failed', clean: true});
    expect(called).not.toContain('start app#1');
    await own.runner.close();
  });
});

describe('a resource that answers n/a', () => {
  test('is started and stopped by the word of its driver', async () => {
    states.set('app#1', 'n/a');
    const web = serviceOf([app]);
    expect(await rig.run(web)).toMatchObject({kind: 'done'});
    expect(await rig.run(web, 'stop')).toMatchObject({kind: 'done', clean: true});
    expect(called).toEqual(['start app#1', 'stop app#1']);
    expect(await rig.runner.probe(web)).toMatchObject({state: 'unknown', verifiable: false});
  });
});
