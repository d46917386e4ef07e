/** What the drivers of the registry give the guard, through all their wrappers. */

import {describe, expect, onTestFinished, test} from 'vitest';
import {reachOf} from '../../src/config/times/guard.ts';
import {baseDefaults} from '../../src/config/declare/base.ts';
import type {IpResource} from '../../src/drivers/ip/address/type.ts';
import {resourceTypes, type ResourceConfig} from '../../src/drivers/types.ts';
import {call} from '../../src/drivers/kit/call.ts';
import {createRegistry} from './all-drivers.ts';
import {emptyKillTarget, noKillTarget} from '../../src/base/common/kill-target.ts';
import {nodeName, resourceId} from '../../src/base/common/ids.ts';
import {parseAddress} from '../../src/base/common/ip-address.ts';
import {seize} from '../cluster/kit/seize.ts';
import {contextFor, makeFolder} from './scripts.ts';
import {begun} from '../../src/drivers/kit/context.ts';

const registry = () => createRegistry({node: nodeName('node1')});

function ip(name: string, changes: Partial<IpResource> = {}): IpResource {
  const times = {startMs: 5_000, stopMs: 5_000, probeMs: 5_000};
  const own = {name, address: parseAddress(name), device: 'lo', label: null, prefix: 8};
  const common = {...baseDefaults, rid: resourceId('ip#1'), place: {file: 'web.conf', line: 1}};
  return {...common, ...times, ...own, type: 'ip', checkCarrier: false, ...changes};
}

const killTargetOf = (resource: ResourceConfig, {driverFor} = registry()) =>
  driverFor(resource).killTarget?.(resource, contextFor(resource));

describe('the kill target of an address', () => {
  test.each([
    ['192.0.2.10', '192.0.2.10'],
    ['2001:DB8:0::10', '2001:db8::10'],
    ['localhost', expect.stringMatching(/^(?:127\.0\.0\.1|::1)$/)],
  ])('is known before the start: %s', async (name, address: unknown) => {
    expect(await killTargetOf(ip(name))).toEqual({
      addresses: [{address}],
      isWhole: true,
      suspend: 'end',
    });
  });

  test('passes the triggers', async () => {
    const triggers = [{action: 'start', moment: 'pre', command: ['/bin/true']}] as const;
    expect((await killTargetOf(ip('192.0.2.10', {triggers})))?.addresses).toHaveLength(1);
  });

  test('takes nothing from the host if it is in a container, or must be left alone', async () => {
    expect(await killTargetOf(ip('192.0.2.10', {encap: true}))).toEqual(emptyKillTarget);
    expect(await killTargetOf(ip('192.0.2.10', {tags: ['noaction']}))).toEqual(emptyKillTarget);
  });
});

test('the kill target of a copy has its program, none of another resource or daemon', async () => {
  const copy = {
    ...ip('192.0.2.10'),
    type: 'task.rsync',
    rid: 'sync#1',
  } as unknown as ResourceConfig;
  const cancel = new AbortController();
  const context = contextFor(copy, {signal: cancel.signal});
  // Without a run directory of its own, the kill target would end the copies of other tests too.
  const folder = await makeFolder();
  onTestFinished(() => folder.remove());
  const hostOf = (run: string) => ({node: nodeName('node1'), environment: {HA_RUN: run}});
  const begin = async (resource: ResourceConfig, run = folder.path) => {
    const {promise, resolve: onSpawn} = Promise.withResolvers<number>();
    const order = {host: hostOf(run), resource, context: begun(context), onSpawn};
    const ended = call({...order, action: 'run', argv: ['sleep', '100']});
    await promise;
    return {ended};
  };
  const [transfer, other] = [await begin(copy), await begin(ip('192.0.2.10'))];
  const foreign = await begin(copy, `${folder.path}/other`);
  const killTarget = await killTargetOf(copy, createRegistry(hostOf(folder.path)));
  expect(await seize(killTarget ?? noKillTarget)).toBe('done');
  cancel.abort();
  expect((await other.ended).kind).toBe('aborted');
  expect((await foreign.ended).kind).toBe('aborted');
  expect((await transfer.ended).signal).toBe('SIGKILL');
});

test('a kill target that throws is none', async () => {
  const broken = Object.defineProperty(ip('192.0.2.10'), 'address', {
    get: () => {
      throw new Error('planted');
    },
  });
  expect(await killTargetOf(broken)).toEqual(noKillTarget);
});

test('a type that the configuration calls out of reach has no kill target', () => {
  const {driverFor} = registry();
  const types = Object.keys(resourceTypes) as ResourceConfig['type'][];
  const all = types.map(
    (type) => ({...ip('192.0.2.10'), start: ['/opt/web'], type}) as ResourceConfig,
  );
  const targeted = all.filter((one) => driverFor(one).killTarget !== undefined);
  expect(targeted.filter((one) => reachOf(one) === 'never').map(({type}) => type)).toEqual([]);
});
