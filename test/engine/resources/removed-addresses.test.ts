/** An address that another program removes is added again, and that is no failure. */

import {describe, expect, it} from 'vitest';
import {resourceId} from '../../../src/base/common/ids.ts';
import {parseAddress} from '../../../src/base/common/ip-address.ts';
import type {ResourceConfig} from '../../../src/config/types.ts';
import {isBusy} from '../../../src/engine/service/automatic-move.ts';
import {mergeProbes} from '../../../src/failover/merge-probes.ts';
import {Desk, clusterConfig, freeze, node1, startedHere, web} from '../rig.ts';

const [ip, app] = [resourceId('ip#1'), resourceId('app#1')];

/** Any failure would stop this service: it has no restarts. */
function running(more: Partial<ResourceConfig> = {}, first: 'up' | 'down' = 'up'): Desk {
  const script = clusterConfig({}).services[0]!.resources[0]!;
  const address = {type: 'ip', name: '192.0.2.1', address: parseAddress('192.0.2.1'), prefix: 24};
  const resources = [
    {...script, ...address, rid: ip, device: 'eth0', label: null, ...more} as ResourceConfig,
    {...script, rid: app},
  ];
  const config = clusterConfig({service: {resources, nodes: [node1]}});
  const desk = new Desk(config, {facts: new Map([[web, startedHere]])});
  look(desk, first);
  expect(desk.state()).toBe('STARTED');
  return desk;
}

/** Returns the steps of the plans that the probe causes. */
function look(desk: Desk, address: 'up' | 'down', program: 'up' | 'down' = 'up'): string[] {
  const seen = [
    {rid: ip, state: address, verifiable: true, detail: ''},
    {rid: app, state: program, verifiable: true, detail: ''},
  ];
  desk.take();
  const probe = mergeProbes(seen, desk.engine.services[0]!.config.resources);
  desk.give({type: 'probe-result', service: web, probe});
  const plans = desk.effects.flatMap((one) => (one.type === 'run-plan' ? [one.plan] : []));
  return plans.flatMap(({steps}) => steps.map(({action, rid}) => `${action} ${rid}`));
}

function comesBack(desk: Desk): void {
  expect(look(desk, 'down')).toEqual(['start ip#1']);
  desk.finish('done');
  look(desk, 'up');
}

describe('an address that was removed', () => {
  it('comes back alone, even if a check has failed for lack of it', () => {
    const desk = running();
    expect(look(desk, 'down', 'down')).toEqual(['start ip#1']);
    expect(desk.take()).toContain('record plan address-removed');
    expect(look(desk, 'down', 'down')).toEqual([]);
    // The service could still follow its clients to another node.
    expect(isBusy(desk.engine, desk.engine.services[0]!)).toBe(false);
    desk.finish('done');
    look(desk, 'up');
    comesBack(desk);
    expect([desk.state(), desk.engine.services[0]!.restarts.size]).toEqual(['STARTED', 0]);
  });

  it('comes back after a time without a daemon', () => {
    expect(running({}, 'down').take()).toContain('record plan address-removed');
  });

  it('has failed if it can not come back', () => {
    const desk = running();
    look(desk, 'down');
    desk.finish('failed', true, {refusedBy: [ip], untouched: true});
    look(desk, 'down');
    expect(desk.state()).toBe('STOPPING');
  });

  it('is left alone if it is optional and has not come back', () => {
    const desk = running({optional: true});
    look(desk, 'up');
    expect(look(desk, 'down')).toEqual(['start ip#1']);
    desk.finish('done');
    expect(look(desk, 'down')).toEqual([]);
  });

  it('does not come back during a freeze', () => {
    const desk = running();
    look(desk, 'down');
    desk.command({verb: 'freeze', scope: {kind: 'node'}, freeze});
    expect(desk.take()).toContain('abort-plan');
    desk.finish('failed');
    expect(look(desk, 'down')).toEqual([]);
  });

  it('waits and raises an alarm if that goes on, until it has ended', () => {
    const desk = running();
    for (let count = 0; count < 10; count += 1) comesBack(desk);
    expect(look(desk, 'down')).toEqual([]);
    desk.runUntil(desk.nowMs + 5_000);
    expect(desk.alarms()).toContain('IMPAIRED');
    comesBack(desk);
    desk.runUntil(desk.nowMs + 310_000);
    expect(desk.alarms()).not.toContain('IMPAIRED');
    expect(desk.state()).toBe('STARTED');
  });
});
