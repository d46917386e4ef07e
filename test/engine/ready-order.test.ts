/**
 * Two nodes that each take themselves for the better placed one, because each knows something that
 * the other has not heard yet: both are ready at once, and the order of nodes decides.
 */

import {describe, expect, it} from 'vitest';
import {plainPlacement, type Placement} from '../../src/config/options/placement.ts';
import {placementOrder} from '../../src/engine/placement/placement.ts';
import {decodeFrame} from '../../src/heartbeat/decode-frame.ts';
import {encodeFrame} from '../../src/heartbeat/encode-frame.ts';
import {frameBytesMax} from '../../src/base/common/limits.ts';
import {cross, Desk, clusterConfig, node1, node2, web} from './rig.ts';

/** The policy by which `node` is first of two able nodes. */
function policyOf(node: typeof node1): Placement['policy'] {
  const able = new Map([node1, node2].map((one) => [one, 0]));
  const question = {service: web, nodes: [node1, node2], lastOwner: null, able, loads: new Map()};
  const policies = ['nodes order', 'spread', 'shift'] as const;
  const found = policies.find((policy) => placementOrder({...question, policy})[0] === node);
  if (found === undefined) throw new Error(`no policy puts ${node} first`);
  return found;
}

describe('two that are ready at once', () => {
  it('leave it to the first in the order of nodes', () => {
    const [one, two] = [node1, node2].map((node) => {
      const placement = {...plainPlacement, policy: policyOf(node)};
      const desk = new Desk(clusterConfig({service: {placement}}), {node});
      desk.probe('down');
      return desk;
    }) as [Desk, Desk];
    const seen = new Set<string>();
    for (let atMs = 10; atMs < 20_000; atMs += 10) {
      for (const desk of [one, two]) desk.runUntil(atMs);
      seen.add(`${one.state()} ${two.state()}`);
      cross(one, two);
      seen.add(`${one.state()} ${two.state()}`);
    }
    expect([...seen]).toContain('START_READY START_READY');
    expect([one.state(), two.state()]).toEqual(['STARTING', 'STOPPED']);
    expect(two.waiting()).toBe('peer-runs-it');
  });
});

describe('two that know an old load of each other, for ever', () => {
  const own = {steps: 4, score: 60};

  it.each([
    ['each takes itself for the freer one', {steps: 8, score: 50}, true],
    ['each takes the other for the freer one', {steps: 0, score: 90}, false],
  ])('leave it to the first in the order of nodes: %s', (_name, told, bothReady) => {
    const [one, two] = [node1, node2].map((node) => {
      const placement = {...plainPlacement, policy: 'load avg'} as const;
      const desk = new Desk(clusterConfig({service: {placement}}), {node});
      desk.give({type: 'load', load: own});
      desk.probe('down');
      return desk;
    }) as [Desk, Desk];
    const {auth} = one.engine;
    const aged = (bytes: Uint8Array): Uint8Array => {
      const frame = decodeFrame(bytes, auth);
      if (!frame.ok) throw new Error(frame.error);
      return encodeFrame({...frame.value, load: told}, {budgetBytes: frameBytesMax, auth}).bytes;
    };
    const seen = new Set<string>();
    for (let atMs = 10; atMs < 20_000; atMs += 10) {
      for (const desk of [one, two]) desk.runUntil(atMs);
      seen.add(`${one.state()} ${two.state()}`);
      cross(one, two, aged);
      seen.add(`${one.state()} ${two.state()}`);
    }
    expect(seen.has('START_READY START_READY')).toBe(bothReady);
    expect([one.state(), two.state()]).toEqual(['STARTING', 'STOPPED']);
  });
});
