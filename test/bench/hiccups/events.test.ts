import {afterEach, expect, test, vi} from 'vitest';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {naming} from '../../naming.ts';
import {hiccups} from './events.ts';
import type {Site} from '../sites/site.ts';

vi.mock('node:timers/promises', () => ({setTimeout: () => Promise.resolve()}));
afterEach(() => vi.restoreAllMocks());

/** The pause of 4 s, whose network is back after `backMs`. */
function paused(backMs: number) {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
  const network = {impair: vi.fn(), unimpair: () => clock.mockReturnValue(backMs)};
  const node = {name: 'node1', freeze: vi.fn(), thaw: vi.fn()};
  const {strike} = hiccups.find(({name}) => name === 'short-pause')!;
  const over = strike({cluster: {network}} as unknown as Site, node as unknown as ClusterNode);
  return {over, thaw: node.thaw};
}

test('a pause that has lasted much longer than its title says is no result', async () => {
  await expect(paused(4_100).over).resolves.toBeUndefined();
  const {over, thaw} = paused(5_600);
  await expect(over).rejects.toMatchObject({message: naming('5600')});
  expect(thaw).toHaveBeenCalledOnce();
});
