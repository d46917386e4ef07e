/** When the interfaces are looked at, with and without the events of a kernel. */

import {afterEach, expect, test, vi} from 'vitest';
import type {Hint} from '../../src/base/common/hint.ts';
import {interfaceLookMs} from '../../src/base/common/reach.ts';
import type {InterfaceWord} from '../../src/drivers/ip/client-network.ts';

const host = vi.hoisted(() => ({
  hasEvents: true,
  tell: (_hint: Hint | null): void => undefined,
  read: async (): Promise<string | null> => null,
  looks: 0,
}));

vi.mock('../../src/base/host/interface-state.ts', () => ({
  forgetInterfaces: () => undefined,
  readUplink: () => {
    host.looks += 1;
    return host.read();
  },
}));
vi.mock('../../src/base/os/system.ts', () => {
  const listen = (tell: typeof host.tell): (() => void) => {
    host.tell = tell;
    return () => undefined;
  };
  return {system: {network: {addressTable: async () => (host.hasEvents ? {listen} : null)}}};
});
afterEach(() => void vi.useRealTimers());

const pass = (ms: number): Promise<unknown> => vi.advanceTimersByTimeAsync(ms);
const setFault = (fault: string | null): unknown => (host.read = async () => fault);

async function watch({hasEvents}: {readonly hasEvents: boolean}) {
  vi.resetModules();
  const {ClientNetwork} = await import('../../src/drivers/ip/client-network.ts');
  const {heedDevd} = await import('../../src/base/host/follow-interfaces.ts');
  vi.useFakeTimers();
  setFault(null);
  host.hasEvents = hasEvents;
  let told: readonly InterfaceWord[] = [];
  new ClientNetwork((words) => (told = words)).apply(['em0']);
  await pass(interfaceLookMs);
  host.looks = 0;
  return {heedDevd, faults: () => told.map(({fault}) => fault)};
}

test('with events there are two looks a minute, which find a fault without an event', async () => {
  const {faults} = await watch({hasEvents: true});
  await pass(60_000);
  expect(host.looks).toBe(2);
  setFault('em0 is down');
  await pass(30_000);
  expect(faults()).toEqual(['em0 is down']);
  setFault(null);
  await pass(interfaceLookMs);
  expect(faults()).toEqual([null]);
});

test.for([{source: 'ip', words: ['LINK', 'em0', 'DOWN']} as const, null])(
  'the event %j is followed by a look',
  async (hint) => {
    const {faults} = await watch({hasEvents: true});
    setFault('em0 is down');
    host.tell(hint);
    await pass(interfaceLookMs / 10);
    expect(faults()).toEqual(['em0 is down']);
  },
);

test('a thousand new addresses in a second cost one look', async () => {
  await watch({hasEvents: true});
  for (let count = 0; count < 1_000; count += 1) {
    host.tell({source: 'ip', words: ['ADDRESS', 'em0', '192.0.2.9']});
    await pass(1);
  }
  expect(host.looks).toBe(1);
});

test('without events there is a look each second, and one that hangs tells nothing', async () => {
  const {faults} = await watch({hasEvents: false});
  await pass(10 * interfaceLookMs);
  expect([host.looks, faults()]).toEqual([10, [null]]);
  host.read = () => new Promise(() => undefined);
  await pass(10 * interfaceLookMs);
  expect([host.looks, faults()]).toEqual([11, []]);
});

test('an event of devd is followed by a look, also if one was under way', async () => {
  const {faults, heedDevd} = await watch({hasEvents: false});
  const first = Promise.withResolvers<null>();
  host.read = () => first.promise;
  for (let count = 0; count < 2; count += 1) {
    heedDevd({source: 'devd', words: ['CARP', '7@em0', 'INIT']});
    await pass(1);
    setFault('em0 is down');
  }
  first.resolve(null);
  await pass(2);
  expect(faults()).toEqual(['em0 is down']);
});
