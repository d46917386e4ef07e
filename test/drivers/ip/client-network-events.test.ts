/** The interfaces of the services are read at once after an event of devd. */

import {afterEach, expect, test, vi} from 'vitest';
import {ClientNetwork, type InterfaceWord} from '../../../src/drivers/ip/client-network.ts';

const link = vi.hoisted(() => ({fault: null as string | null, known: null as string | null}));

vi.mock('../../../src/base/host/interface-state.ts', () => ({
  forgetInterfaces: () => void (link.known = link.fault),
  watchUplink: () => ({look: async () => link.known, close: () => undefined}),
}));
afterEach(() => void vi.useRealTimers());

test('a lost link is told before the next round, also if a look was under way', async () => {
  vi.useFakeTimers();
  const told: (readonly InterfaceWord[])[] = [];
  const network = new ClientNetwork((words) => told.push(words));
  network.apply(['em0']);
  for (const fault of ['em0 is down', null]) {
    link.fault = fault;
    network.heed({source: 'devd', words: ['CARP', '7@em0', 'INIT']});
    await vi.advanceTimersByTimeAsync(0);
    expect(told.at(-1)).toEqual([{device: 'em0', fault}]);
  }
  network.close();
});
