/** Every driver of the registry, given a resource that throws wherever it is looked into. */

import {afterEach, describe, expect, test} from 'vitest';
import {resourceTypes, type ResourceConfig} from '../../src/drivers/types.ts';
import {onFault} from '../../src/base/host/faults.ts';
import {createRegistry} from './all-drivers.ts';
import type {DriverContext} from '../../src/failover/types.ts';
import {nodeName, resourceId} from '../../src/base/common/ids.ts';
import {scriptResource, serviceOf} from './scripts.ts';

const {driverFor} = createRegistry({node: nodeName('node1')});
const rid = resourceId('bad#1');

/** What all kinds have in common is there. */
function poisoned(type: ResourceConfig['type']): ResourceConfig {
  const {triggers, tags, encap, optional, standby} = scriptResource('/bin/false');
  const unset = {
    checkUrl: undefined,
    readyCommand: undefined,
    promoteRw: undefined,
    isCompared: undefined,
  };
  const base = {type, rid, triggers, tags, encap, optional, standby, ...unset};
  return new Proxy(base as unknown as ResourceConfig, {
    get: (target, key) => {
      if (key in target) return Reflect.get(target, key) as unknown;
      throw new Error(`planted in ${String(key)}`);
    },
  });
}

const context: DriverContext = {
  service: serviceOf([]),
  epoch: 1,
  deadlineMs: 1_000,
  signal: new AbortController().signal,
  log: () => undefined,
};

/** A start or a stop of these does nothing, and looks at nothing. */
const incurious: readonly string[] = ['task', 'task.snapshot', 'task.zfs'];

describe('a driver that throws', () => {
  const places: string[] = [];
  const leave = onFault(({place}) => places.push(place));
  afterEach(() => void places.splice(0));

  test.each(Object.keys(resourceTypes) as ResourceConfig['type'][])('%s', async (type) => {
    const resource = poisoned(type);
    const driver = driverFor(resource);
    expect(typeof driver.label(resource)).toBe('string');
    expect(driver.describe(resource, 'start')).toBeInstanceOf(Array);
    expect(driver.heed?.(resource, {source: 'ip', words: ['address']}) ?? true).toBeTypeOf(
      'boolean',
    );
    const ends = {
      probe: (await driver.probe(resource, context)).state,
      start: (await driver.start(resource, context)).kind,
      stop: (await driver.stop(resource, context)).kind,
    };
    const threw = Object.entries(ends).filter(([action]) =>
      places.includes(`the ${action} of ${rid} (driver ${type})`),
    );
    expect(threw.map(([, end]) => end)).toEqual(threw.map(() => 'unknown'));
    expect(threw.length > 0).toBe(!incurious.includes(type));
  });

  test('is told of to nobody once nobody listens', () => {
    leave();
    driverFor(poisoned('fs')).label(poisoned('fs'));
    expect(places).toEqual([]);
  });
});
