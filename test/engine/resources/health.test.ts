/** What is broken, gives no answer or is not whole becomes an alarm, and ends by itself. */

import {describe, expect, it} from 'vitest';
import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {ResourceConfig, ServiceConfig} from '../../../src/config/types.ts';
import {view} from '../../../src/engine/index.ts';
import type {ProbeOutcome} from '../../../src/failover/types.ts';
import {mergeProbes} from '../../../src/failover/merge-probes.ts';
import {resourceId} from '../../../src/base/common/ids.ts';
import {Desk, clusterConfig, freeze, node1, node2, run, startedHere, web} from '../rig.ts';
import {naming} from '../../naming.ts';

function resource(rid: string, change: Partial<ResourceConfig> = {}): ResourceConfig {
  const [service] = clusterConfig({}).services;
  return {...service!.resources[0]!, ...baseDefaults, rid: resourceId(rid), ...change} as never;
}

const up: ProbeOutcome = {state: 'up', verifiable: true, detail: 'as told'};
const silent = {...up, state: 'unknown', detail: 'no answer within 2s'} as const;
const dead = {...silent, broken: true, detail: 'its lock file is there'} as const;
const readOnly = {...silent, unfit: true, detail: 'it is read-only'} as const;
const degraded = {...up, impaired: true, detail: 'a disk is missing'} as const;

/** One look, after a beat of the monitor; then a beat of the engine, which refreshes alarms. */
function look(desk: Desk, a: ProbeOutcome): void {
  const {resources} = desk.engine.services[0]!.config;
  desk.runUntil(desk.nowMs + 10_000);
  const probes = resources.map(({rid}, at) => ({rid, ...(at === 0 ? a : up)}));
  desk.give({type: 'probe-result', service: web, probe: mergeProbes(probes, resources)});
  desk.runUntil(desk.nowMs + 1_000);
}

function running(service: Partial<ServiceConfig> = {}, a: Partial<ResourceConfig> = {}): Desk {
  const resources = [resource('app#1', a), resource('app#2')];
  const config = clusterConfig({service: {monitorMs: 10_000, ...service, resources}});
  const desk = new Desk(config, {facts: new Map([[web, startedHere]])});
  desk.probe('up');
  expect(desk.state()).toBe('STARTED');
  desk.take();
  return desk;
}

const about = (desk: Desk): string[] =>
  view(desk.engine, desk.nowMs)
    .alarms.filter(({service}) => service === web)
    .map(({code, severity}) => `${severity} ${code}`);

/** Records of alarms that came and went, in their order. */
function told(desk: Desk): string[] {
  return desk.effects.splice(0).flatMap((effect) => {
    if (effect.type !== 'record' || effect.entry.kind !== 'alarm') return [];
    if (effect.entry.service !== web) return [];
    const {code, raised} = effect.entry.data as {code: string; raised: boolean};
    return [`${code} ${raised ? 'raised' : 'over'}`];
  });
}

describe('a resource without an answer', () => {
  it('is no alarm when it was late once, and is shown since when', () => {
    const desk = running();
    look(desk, silent);
    expect(about(desk)).toEqual([]);
    const {local} = view(desk.engine, desk.nowMs).services[0]!.instances[0]!;
    expect(local?.faults).toMatchObject([{rid: 'app#1', kind: 'unknown', severity: 'note'}]);
    look(desk, up);
    look(desk, silent);
    look(desk, silent);
    expect(about(desk)).toEqual([]);
  });

  it('raises an alarm after three probes in a row, and starts and stops nothing', () => {
    const desk = running();
    for (let count = 0; count < 3; count += 1) look(desk, silent);
    expect(about(desk)).toEqual(['critical RESOURCE_UNKNOWN']);
    expect(desk.state()).toBe('STARTED');
    expect(desk.effects.some(({type}) => type === 'run-plan')).toBe(false);
    look(desk, up);
    expect(about(desk)).toEqual([]);
    expect(told(desk)).toEqual(['RESOURCE_UNKNOWN raised', 'RESOURCE_UNKNOWN over']);
  });

  it('raises no alarm if the three probes come within a moment', () => {
    const desk = running();
    const {resources} = desk.engine.services[0]!.config;
    const probes = resources.map(({rid}) => ({rid, ...silent}));
    for (let count = 0; count < 9; count += 1) {
      desk.give({type: 'probe-result', service: web, probe: mergeProbes(probes, resources)});
    }
    desk.runUntil(desk.nowMs + 1_000);
    expect(about(desk)).toEqual([]);
  });

  it('that is optional is a warning', () => {
    const desk = running({}, {optional: true});
    for (let count = 0; count < 3; count += 1) look(desk, silent);
    expect(about(desk)).toEqual(['warning RESOURCE_UNKNOWN']);
  });

  it('is an alarm also where nobody knows whether the service runs', () => {
    const resources = [resource('app#1')];
    const desk = new Desk(clusterConfig({service: {monitorMs: 10_000, resources}}));
    for (let count = 0; count < 3; count += 1) look(desk, silent);
    expect(desk.state()).toBe('UNKNOWN');
    expect(about(desk)).toEqual(['critical RESOURCE_UNKNOWN']);
  });
});

describe('a resource that serves no new client', () => {
  const full = {...up, unserved: 'no connection is free'};

  it('is an outage at once, and is neither restarted nor moved', () => {
    const desk = running({restarts: 1});
    look(desk, full);
    expect(about(desk)).toEqual(['critical NOT_SERVING']);
    const records = desk.effects.flatMap((one) => (one.type === 'record' ? [one.entry] : []));
    expect(records.map(({cause}) => cause.reason)).toContain('not-serving');
    for (let count = 0; count < 5; count += 1) look(desk, full);
    expect(desk.state()).toBe('STARTED');
    expect(desk.effects.some(({type}) => type === 'run-plan')).toBe(false);
    look(desk, up);
    expect(told(desk)).toEqual(['NOT_SERVING raised', 'NOT_SERVING over']);
  });

  it('is only a warning if it is optional', () => {
    const desk = running({}, {optional: true});
    look(desk, full);
    expect(about(desk)).toEqual(['warning NOT_SERVING']);
  });
});

describe('a broken resource', () => {
  it('is an alarm at once where nothing is to be done about it', () => {
    const desk = running({monitorActions: ['none']});
    look(desk, dead);
    expect(about(desk)).toEqual(['critical RESOURCE_BROKEN']);
    look(desk, up);
    expect(told(desk)).toEqual(['RESOURCE_BROKEN raised', 'RESOURCE_BROKEN over']);
  });

  it('is none while it is restarted in place', () => {
    const desk = running({restarts: 1});
    look(desk, dead);
    expect(desk.effects.some(({type}) => type === 'run-plan')).toBe(true);
    desk.finish('done');
    look(desk, up);
    expect(told(desk)).toEqual([]);
  });

  it('is critical also while somebody has frozen the service', () => {
    const facts = new Map([[web, {...startedHere, frozen: 'start', freeze} as const]]);
    const resources = [resource('app#1')];
    const desk = new Desk(clusterConfig({service: {resources}}), {facts});
    desk.probe('up');
    expect(desk.state()).toBe('FROZEN_START');
    look(desk, dead);
    expect(about(desk)).toEqual(['critical RESOURCE_BROKEN']);
  });

  it('that is up and not whole is a warning', () => {
    const desk = running();
    look(desk, degraded);
    expect(about(desk)).toEqual(['warning IMPAIRED']);
    expect(desk.state()).toBe('STARTED');
  });
});

describe('an address where its service does not run', () => {
  const removal = 'ip addr del 10.0.0.5/24 dev eth0';
  const left = {...up, detail: '10.0.0.5 on eth0', removal};
  const resources = [resource('ip#1'), resource('app#1')];
  const config = clusterConfig({service: {resources}});

  /** The address is up on node2, and nothing else of the service. */
  function lookAt(desk: Desk, ip: ProbeOutcome): void {
    const probes = resources.map(({rid}, at) => ({
      rid,
      ...(at === 0 ? ip : ({...up, state: 'down'} as const)),
    }));
    desk.give({type: 'probe-result', service: web, probe: mergeProbes(probes, resources)});
  }

  it('is an alarm with the command that takes it away, while another node runs it', () => {
    const desk = new Desk(config, {facts: new Map([[web, startedHere]]), node: node1});
    const other = new Desk(config, {node: node2});
    desk.probe('up');
    other.probe('down');
    run([desk, other], 8_000);
    expect([desk.state(), other.state()]).toEqual(['STARTED', 'STOPPED']);
    lookAt(other, left);
    run([desk, other], 2_000);
    expect(about(other)).toEqual(['critical STRAY_ADDRESS']);
    const {text, remedies} = view(other.engine, other.nowMs).alarms[0]!;
    expect(text).toEqual(naming('web', 'node2', 'ip#1: 10.0.0.5 on eth0', removal));
    expect(remedies).toEqual(['ha stop web --rid ip#1 --node node2']);
    lookAt(other, {...up, state: 'down'});
    run([desk, other], 2_000);
    expect(about(other)).toEqual([]);
    expect(desk.state()).toBe('STARTED');
  });

  it('is a warning where nobody runs it', () => {
    const desk = new Desk(clusterConfig({service: {resources, orchestrate: 'no'}}));
    desk.probe('down');
    lookAt(desk, left);
    desk.runUntil(2_000);
    expect(about(desk)).toEqual(['warning STRAY_ADDRESS']);
  });
});

describe('a resource that can not serve any more', () => {
  it('is left running, with an alarm, where no other node could go on', () => {
    const desk = running({restarts: 3});
    look(desk, readOnly);
    expect(about(desk)).toEqual(['critical RESOURCE_BROKEN']);
    expect(desk.state()).toBe('STARTED');
    expect(desk.waiting()).toBe('monitor-none');
  });

  it('moves the service to a node that can, and is not restarted under it', () => {
    const resources = [resource('fs#1'), resource('app#1')];
    const config = clusterConfig({service: {restarts: 3, resources}});
    const desk = new Desk(config, {facts: new Map([[web, startedHere]]), node: node1});
    const other = new Desk(config, {node: node2});
    desk.probe('up');
    other.probe('down');
    run([desk, other], 8_000);
    expect(desk.state()).toBe('STARTED');
    desk.take();
    const probes = resources.map(({rid}, at) => ({rid, ...(at === 0 ? readOnly : up)}));
    desk.give({type: 'probe-result', service: web, probe: mergeProbes(probes, resources)});
    expect(desk.take()).toContain('run-plan stop');
    expect(desk.state()).toBe('STOPPING');
  });
});
