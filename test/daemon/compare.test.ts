/** When a node asks its peer for the checksums of its configuration. */

import {afterEach, beforeEach, expect, test, vi} from 'vitest';
import {Compare, type ComparePorts} from '../../src/daemon/sync/compare.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {accept, twoLinks} from '../config/support.ts';

const node2 = nodeName('node2');
const config = accept({'cluster.conf': twoLinks});
/** Each request to the peer calls this, and fails. */
const peer = vi.fn<ComparePorts['peer']>(() => null);
const readConfig = vi.fn<ComparePorts['config']>(() => config);
let compare: Compare;

beforeEach(() => {
  vi.useFakeTimers();
  vi.clearAllMocks();
  const ports = {node: nodeName('node1'), config: readConfig, peer, changed: () => undefined};
  compare = new Compare(ports as unknown as ComparePorts);
});
afterEach(async () => {
  await compare.close();
  vi.useRealTimers();
});

/** Returns how many requests follow the event within a few seconds. */
async function requestsAfter(event: () => unknown): Promise<number> {
  peer.mockClear();
  event();
  await vi.advanceTimersByTimeAsync(5_000);
  return peer.mock.calls.length;
}

test('nothing is asked before the first look, when the engine may not exist yet', async () => {
  await vi.advanceTimersByTimeAsync(120_000);
  expect(readConfig).not.toHaveBeenCalled();
});

test('a peer is asked back once for each change of its configuration', async () => {
  expect(await requestsAfter(() => compare.answer(node2, 'first'))).toBe(1);
  expect(await requestsAfter(() => compare.answer(node2, 'first'))).toBe(0);
  expect(await requestsAfter(() => compare.answer(node2, 'second'))).toBe(1);
});

test('a peer that has not answered is asked again when it can be reached', async () => {
  expect(await requestsAfter(() => compare.look())).toBe(1);
  expect(await requestsAfter(() => compare.reached(node2))).toBe(1);
});

test('a comparison that throws does not prevent the next one', async () => {
  readConfig.mockImplementationOnce(() => {
    throw new Error('it is broken');
  });
  expect(await requestsAfter(() => compare.look())).toBe(0);
  expect(await requestsAfter(() => compare.look())).toBe(1);
});
