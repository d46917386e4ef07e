/** When the provider is asked, on a clock of the test. */

import {afterEach, beforeEach, expect, test, vi} from 'vitest';
import type {Reply} from '../../../src/drivers/ip/address/claim/commands.ts';
import {Pointer} from '../../../src/drivers/ip/address/claim/pointer.ts';

beforeEach(() => void vi.useFakeTimers({toFake: ['setTimeout', 'clearTimeout', 'performance']}));
afterEach(() => void vi.useRealTimers());

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);

function provider() {
  const world = {
    holder: 'other',
    mode: 'well' as 'well' | 'deaf' | 'failing' | 'silent' | 'read-only',
    mayClaim: true,
    asked: [] as string[],
    signals: [] as AbortSignal[],
    told: [] as (string | null)[],
  };
  const pointer = new Pointer({
    async ask(question, signal): Promise<Reply> {
      world.asked.push(question);
      world.signals.push(signal);
      if (world.mode === 'silent') return new Promise(() => undefined);
      if (world.mode === 'failing') return `error ${world.asked.length}`;
      if (question === 'claim' && world.mode === 'read-only') return 'forbidden';
      if (question === 'claim' && world.mode === 'well') world.holder = 'own';
      return {said: world.holder};
    },
    settings: () => ({machine: 'own', intervalMs: 30_000}),
    mayClaim: () => world.mayClaim,
    changed: (fault) => world.told.push(fault),
  });
  const count = (question: string): number => world.asked.filter((one) => one === question).length;
  return {world, pointer, count};
}

test('a start is one claim, and an hour in peace costs only questions', async () => {
  const {world, pointer, count} = provider();
  await pointer.take();
  expect([world.asked, pointer.fault]).toEqual([['claim'], null]);
  await pass(3_600_000);
  expect([count('claim'), count('holder'), world.told]).toEqual([1, 123, []]);
});

test.each([500, 10_000, 600_000])('a claim of a loser that is %i ms late is undone', async (ms) => {
  const {world, pointer} = provider();
  await pointer.take();
  await pass(ms);
  world.holder = 'loser';
  await pass(Math.min(ms, 30_000) + 3_000);
  expect(world.holder).toBe('own');
  expect(world.told).toEqual([expect.stringContaining('loser'), null]);
});

test.each([
  ['well', 'confirmed'],
  ['read-only', 'failed'],
  ['silent', 'pending'],
  ['deaf', 'failed'],
] as const)('the claim from an API that is %s is %s', async (mode, state) => {
  const {world, pointer} = provider();
  world.mode = mode;
  void pointer.take();
  expect(pointer.state).toEqual({state: 'pending'});
  await pass(1_500);
  expect(pointer.state.state).toBe(state);
});

test('a confirmed claim stays confirmed while the API fails', async () => {
  const {world, pointer} = provider();
  await pointer.take();
  world.mode = 'failing';
  await pass(1_500);
  expect([pointer.fault, pointer.state]).toEqual([expect.any(String), {state: 'confirmed'}]);
});

test('after a claim that is refused, the fault says where the clients go', async () => {
  const {world, pointer} = provider();
  world.mode = 'read-only';
  await pointer.take();
  await pass(1_500);
  expect(pointer.fault).toMatch(/other.*forbidden/);
});

test.each(['deaf', 'failing'] as const)(
  'claims to a %s API have a rate and no end',
  async (mode) => {
    const {world, pointer, count} = provider();
    world.mode = mode;
    await pointer.take();
    await pass(1_600_000);
    expect(count('claim')).toBeGreaterThan(90);
    expect(count('claim')).toBeLessThan(105);
    expect(world.told).toEqual([expect.any(String)]);
    world.mode = 'well';
    await pass(18_000);
    expect([world.holder, pointer.fault]).toEqual(['own', null]);
  },
);

test('an announcement repeats the claim, but a storm of them only every 2 s', async () => {
  const {world, pointer, count} = provider();
  await pointer.take();
  await pass(100_000);
  world.holder = 'rival';
  pointer.again();
  await pass(1);
  expect(world.holder).toBe('own');
  for (let turn = 0; turn < 100; turn += 1) {
    pointer.again();
    await pass(100);
  }
  expect(count('claim')).toBe(7);
});

test('a node without the right reports the holder, and claims once it has it', async () => {
  const {world, pointer, count} = provider();
  world.mayClaim = false;
  pointer.found();
  pointer.again();
  await pass(100_000);
  expect([count('claim'), pointer.fault]).toEqual([0, expect.stringContaining('other')]);
  world.mayClaim = true;
  await pass(2_000);
  expect([world.holder, pointer.fault]).toEqual(['own', null]);
});

test('an address that was found here is not claimed if the provider agrees', async () => {
  const {world, pointer, count} = provider();
  world.holder = 'own';
  pointer.found();
  await pass(100_000);
  expect([count('claim'), world.told]).toEqual([0, []]);
});

test('a question that hangs is a fault, and does not hold back a claim', async () => {
  const {world, pointer} = provider();
  world.mode = 'silent';
  pointer.found();
  await pass(6_000);
  expect(world.told).toEqual([expect.any(String)]);
  world.mode = 'well';
  pointer.again();
  await pass(1);
  expect([world.signals[0]!.aborted, world.holder, pointer.fault]).toEqual([true, 'own', null]);
});

test('a stop ends the claim that runs, and nothing is asked afterwards', async () => {
  const {world, pointer} = provider();
  world.mode = 'silent';
  void pointer.take();
  expect(pointer.fault).not.toBeNull();
  pointer.leave();
  pointer.again();
  await pass(100_000);
  expect([world.asked, world.signals[0]!.aborted]).toEqual([['claim'], true]);
});
