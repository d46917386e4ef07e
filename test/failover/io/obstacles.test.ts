/** A start that is refused before anything of it was begun, and the check of readiness. */

import {describe, expect, it} from 'vitest';
import type {ServiceConfig} from '../../../src/config/types.ts';
import type {Driver, StepOutcome} from '../../../src/failover/types.ts';
import {resourceId} from '../../../src/base/common/ids.ts';
import {appResource, fsResource, serviceOf} from '../../drivers/scripts.ts';
import {driverOf, makeRig, type Rig} from './rig.ts';

const first = fsResource({rid: resourceId('fs#0')});
const second = appResource({rid: resourceId('app#1')});
const service = serviceOf([first, second]);
const refusal: StepOutcome = {
  kind: 'failed',
  detail: 'no carrier',
  durationMs: 0,
  untouched: true,
};

/** That resource refuses; the other one comes up, and is seen so until it is stopped. */
function refusing(rid: string, ready?: Driver['ready']): Rig {
  let isUp = false;
  return makeRig({
    driverFor: (resource) => ({
      ...driverOf({
        start: async () => {
          if (resource.rid === rid) return refusal;
          isUp = true;
          return {kind: 'done', detail: 'done', durationMs: 0};
        },
        stop: async () => {
          isUp = false;
          return {kind: 'done', detail: 'done', durationMs: 0};
        },
        probe: async () => ({
          state: isUp && resource.rid !== rid ? 'up' : 'down',
          verifiable: true,
          detail: 'asked',
        }),
      }),
      ...(ready === undefined ? {} : {ready}),
    }),
  });
}

describe('a start that a resource refuses', () => {
  it('names it, and says that nothing was touched', async () => {
    const outcome = await refusing('fs#0').run(service);
    expect(outcome).toMatchObject({clean: true, untouched: true, refusedBy: ['fs#0']});
  });

  it('says that something was where the first one had been started', async () => {
    const outcome = await refusing('app#1').run(service);
    expect(outcome).toMatchObject({clean: true, refusedBy: ['app#1']});
    expect(outcome.untouched).toBeUndefined();
  });
});

describe('a check of readiness', () => {
  const telling: Driver['ready'] = async () => ({word: 'not-ready', detail: 'no carrier'});

  async function words(one: ServiceConfig, ready = telling): Promise<readonly string[]> {
    const checks = await refusing('', ready).runner.ready({service: one, isElsewhere: true});
    return checks.map(({about, word}) => `${about} ${word}`);
  }

  it('asks each resource', async () => {
    expect(await words(service)).toEqual(['fs#0 not-ready', 'app#1 not-ready']);
  });

  it('asks only those that are named', async () => {
    const question = {service, only: [first.rid], isElsewhere: false};
    expect(await refusing('', telling).runner.ready(question)).toEqual([
      {about: 'fs#0', word: 'not-ready', detail: 'no carrier'},
    ]);
  });

  it('hides passwords in what it tells the other nodes', async () => {
    const detail = 'password=hunter2 postgres://u:s3cr3t@db/x';
    const {runner} = refusing('', async () => ({word: 'not-ready', detail}));
    const [check] = await runner.ready({service, isElsewhere: true});
    expect(check?.detail).toBe('password=*** postgres://u:***@db/x');
  });

  it('does not count an optional resource', async () => {
    expect(await words(serviceOf([{...first, optional: true}]))).toEqual(['fs#0 n/a']);
  });

  it('is unknown if the driver throws', async () => {
    const broken = async (): Promise<never> => Promise.reject(new Error('broken'));
    expect(await words(serviceOf([first]), broken)).toEqual(['fs#0 unknown']);
  });
});
