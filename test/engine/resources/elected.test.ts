/** A pair that another program has set up: its address is a CARP master that no start made. */

import {describe, expect, it} from 'vitest';
import {mergeProbes} from '../../../src/failover/merge-probes.ts';
import {owes} from '../../../src/failover/run/passive-copy.ts';
import type {ActionPlan, ProbeOutcome} from '../../../src/failover/types.ts';
import {resourceId} from '../../../src/base/common/ids.ts';
import {Desk, clusterConfig, freeze, node1, node2, run, serviceConfig, web} from '../rig.ts';

const [script] = serviceConfig().resources;
const resources = ['ip#1', 'disk#1'].map((rid) => ({...script!, rid: resourceId(rid)}));
const config = clusterConfig({service: {resources}});

const up = {state: 'up', verifiable: true, detail: ''} as const;
const down = {...up, state: 'down'} as const;
const elected = {...down, adrift: true, elected: true} as const;

function merged(...seen: readonly ProbeOutcome[]): ReturnType<typeof mergeProbes> {
  const probes = seen.map((one, index) => ({...one, rid: resources[index]!.rid}));
  return mergeProbes(probes, resources);
}

function look(desk: Desk, ...seen: readonly ProbeOutcome[]): void {
  desk.give({type: 'probe-result', service: web, probe: merged(...seen)});
}

function plans({effects}: Desk): readonly string[] {
  return effects
    .splice(0)
    .flatMap((one) => (one.type === 'run-plan' ? [one.plan] : []))
    .map(({kind, steps}) => `${kind} ${steps.map(({rid}) => rid).join()}`);
}

function pair(first: readonly ProbeOutcome[], second: readonly ProbeOutcome[]): readonly Desk[] {
  const desks = [new Desk(config, {node: node1}), new Desk(config, {node: node2})] as const;
  look(desks[0], ...first);
  look(desks[1], ...second);
  run(desks, 2_000);
  return desks;
}

describe('an elected address', () => {
  it('is up only beside the rest of its service', () => {
    expect(merged(elected, up).state).toBe('up');
    expect(merged(elected, down)).toMatchObject({state: 'down', resources: [{adrift: true}, {}]});
    expect(merged(elected).state).toBe('down');
    expect(merged(elected, {...up, state: 'unknown'}).resources[0]!.state).toBe('down');
  });

  it('is given up by a stop of the whole service', () => {
    expect(owes({within: false} as ActionPlan, elected)).toBe(true);
    expect(owes({within: false} as ActionPlan, {adrift: true})).toBe(false);
  });

  it('is claimed after the other node has stepped back, and nothing is stopped', () => {
    const [active, standby] = pair([elected, up], [{...down, adrift: true}, down]) as [Desk, Desk];
    look(active, elected, up);
    expect([active.state(), plans(active), plans(standby)]).toEqual(['STARTED', [], ['stop ip#1']]);
    run([active, standby], 4_000);
    look(active, elected, up);
    expect(plans(active)).toEqual(['start ip#1']);
    active.finish('done');
    for (const _ of [1, 2]) look(active, up, up);
    expect([active.state(), plans(active)]).toEqual(['STARTED', []]);
  });

  it('is not claimed while a silent node may run the service too', () => {
    const desk = new Desk(clusterConfig({service: {resources, serviceClass: 'data'}}));
    look(desk, elected, up);
    desk.runUntil(20_000);
    look(desk, elected, up);
    expect([desk.state(), plans(desk)]).toEqual(['STARTED', []]);
  });

  it('is not claimed during a freeze', () => {
    const desks = pair([elected, up], [down, down]);
    desks[0]!.command({verb: 'freeze', scope: {kind: 'cluster'}, freeze});
    run(desks, 6_000);
    look(desks[0]!, elected, up);
    expect([desks[0]!.state(), plans(desks[0]!)]).toEqual(['STARTED', []]);
  });
});

it('a restart stops and starts a service of which only a part was found up', () => {
  const desks = pair([down, up], [down, down]);
  const desk = desks[0]!;
  look(desk, down, up);
  expect(desk.state()).toBe('UNKNOWN');
  desk.command({verb: 'restart', service: web});
  expect(plans(desk)).toEqual(['stop disk#1,ip#1']);
  desk.finish('done');
  for (let turn = 0; turn < 10 && desk.state() !== 'STARTING'; turn += 1) {
    for (const one of desks) look(one, down, down);
    run(desks, 200);
  }
  expect([plans(desk), plans(desks[1]!)]).toEqual([['start ip#1,disk#1'], []]);
  desk.finish('done');
  look(desk, up, up);
  run(desks, 200);
  expect(desk.take().filter((line) => line.startsWith('reply'))).toEqual([
    expect.stringMatching(/^reply 0/),
  ]);
});
