/** The helper that runs the ordinary stop, with a runner that the test plays. */

import {describe, expect, it} from 'vitest';
import type {ActionPlan} from '../../../src/failover/types.ts';
import {serveStops, type StopHelperPorts} from '../../../src/guard/stop-helper.ts';
import {serviceConfig} from '../../engine/rig.ts';
import {web} from '../rig.ts';

function site() {
  const [said, plans, aborted] = [[] as unknown[], [] as ActionPlan[], [] as string[]];
  const asked: ((isSure: boolean) => void)[] = [];
  let runner: Parameters<StopHelperPorts['createRunner']>[0];
  const hear = serveStops({
    createRunner: (listeners) => {
      runner = listeners;
      return {run: (plan) => void plans.push(plan), abort: (id) => aborted.push(id) > 0};
    },
    unpack: () => ({config: serviceConfig(), epoch: 3}),
    endStarts: (_service, done) => void asked.push(done),
    say: (one) => void said.push(one),
  });
  /** Returns what the helper says of a whole stop. */
  const stop = (isSure: boolean, kind: string): unknown => {
    said.length = 0;
    hear({stop: ''});
    asked.pop()!(isSure);
    for (const phase of ['begin', 'settling', 'done'])
      runner.onProgress({service: web, rid: 'a', phase} as never);
    runner.onResult(plans.at(-1)!, {kind} as never);
    return said;
  };
  return {said, plans, aborted, asked, hear, stop};
}

describe('the stop helper', () => {
  it('is ready, and reports each resource and the end', () => {
    const {said, plans, stop} = site();
    expect(said).toEqual([{ready: true}]);
    expect(stop(true, 'done')).toEqual([
      {service: web, rid: 'a'},
      {service: web, isClean: true},
    ]);
    expect(plans).toMatchObject([{kind: 'stop', epoch: 3}]);
    expect(stop(true, 'failed')).toContainEqual({service: web, isClean: false});
  });

  it('confirms nothing while a start may still run', () => {
    const {stop} = site();
    expect(stop(false, 'done')).toEqual([{service: web, isClean: false}]);
    expect(stop(true, 'done')).toContainEqual({service: web, isClean: true});
  });

  it('aborts a stop that is cancelled', () => {
    const {plans, aborted, hear, stop} = site();
    stop(true, 'done');
    hear({cancel: web});
    expect(aborted).toEqual([plans[0]!.id]);
  });

  it('does not begin one that was cancelled before', () => {
    const {said, plans, asked, hear} = site();
    hear({stop: ''});
    hear({cancel: web});
    asked.pop()!(true);
    expect([plans, said.at(-1)]).toEqual([[], {service: web, isClean: false}]);
  });
});
