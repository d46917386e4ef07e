/** One suspension, with resources that record what is done to them. */

import {describe, expect, it} from 'vitest';
import {emptyKillTarget, type KillTarget} from '../../../src/base/common/kill-target.ts';
import {Suspension} from '../../../src/guard/suspension.ts';
import {program} from '../rig.ts';

function suspend(...targets: readonly KillTarget[]) {
  const steps: unknown[] = [];
  const step = (name: string) => (target: KillTarget) => (steps.push({[name]: target}), () => null);
  const ports = {holds: () => true, kill: step('kill'), freeze: step('freeze'), thaw: step('thaw')};
  const byId = new Map(targets.map((target, index) => [`app#${index}`, target]));
  return {suspension: new Suspension(ports, byId), steps};
}

describe('a suspension', () => {
  it('lists the cgroups that it has paused, and no other processes', () => {
    const {suspension} = suspend(
      program,
      {...program, processes: [{marks: ['SERVICE=web'], leader: null}, {group: '/worker'}]},
      {...program, processes: [{group: '/killed'}], suspend: 'end'},
      {processes: [{group: '/running'}], isWhole: false},
      emptyKillTarget,
    );
    expect(suspension.frozenGroups).toEqual(['/web', '/worker']);
  });

  it('removes the addresses at its first check, once, and without killing the processes', () => {
    const addresses = [{address: '192.0.2.1'}];
    const {suspension, steps} = suspend({...program, addresses});
    expect(steps.splice(0)).toEqual([{freeze: {...program, addresses}}]);
    expect([suspension.isNothingRunning(), suspension.isNothingRunning()]).toEqual([true, true]);
    expect(steps).toEqual([{kill: {addresses, isWhole: true}}]);
  });
});
