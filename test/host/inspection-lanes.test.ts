import {afterEach, expect, test, vi} from 'vitest';
import {oneAtATime} from '../../src/base/host/inspection-lanes.ts';

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllEnvs();
  vi.resetModules();
});

/** A look that ends when it is told to. */
function look(): {
  readonly run: () => Promise<string>;
  readonly end: (text: string) => void;
  count: number;
} {
  let settle = (_text: string): void => {};
  const made = {
    count: 0,
    end: (text: string) => settle(text),
    run: () => {
      made.count += 1;
      return new Promise<string>((resolve) => {
        settle = resolve;
      });
    },
  };
  return made;
}

test('looks at hung files take two threads at most, and one file takes one', async () => {
  const [first, second, third] = [look(), look(), look()];
  const one = oneAtATime('/a', first.run);
  const same = oneAtATime('/a', first.run);
  const two = oneAtATime('/b', second.run);
  const three = oneAtATime('/c', third.run);
  await Promise.resolve();
  expect([first.count, second.count, third.count]).toEqual([1, 1, 0]);
  first.end('a');
  expect(await Promise.all([one, same])).toEqual(['a', 'a']);
  await Promise.resolve();
  expect(third.count).toBe(1);
  second.end('b');
  third.end('c');
  expect(await Promise.all([two, three])).toEqual(['b', 'c']);
});

test('a look that fails frees its lane and its file', async () => {
  const fail = (): Promise<never> => Promise.reject(new Error('no'));
  for (let round = 0; round < 5; round += 1) {
    await expect(oneAtATime('/x', fail)).rejects.toThrow('no');
  }
  expect(await oneAtATime('/x', () => Promise.resolve('yes'))).toBe('yes');
});

test('looks that hang give their lanes to others, while half of the threads are left', async () => {
  vi.useFakeTimers();
  vi.stubEnv('UV_THREADPOOL_SIZE', '8');
  vi.resetModules();
  const lanes = await import('../../src/base/host/inspection-lanes.ts');
  const looks = Array.from({length: 6}, () => look());
  const answers = looks.map(({run}, index) => lanes.oneAtATime(`/hung/${index}`, run));
  const begun = (): number => looks.filter(({count}) => count === 1).length;
  await vi.advanceTimersByTimeAsync(900);
  expect(begun()).toBe(2);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(begun()).toBe(4);
  // What comes back after all gives back what it had.
  looks[0]!.end('late');
  await vi.advanceTimersByTimeAsync(0);
  expect(begun()).toBe(5);
  for (const one of looks.slice(1, 5)) one.end('late');
  await vi.advanceTimersByTimeAsync(0);
  looks[5]!.end('late');
  expect(await Promise.all(answers)).toEqual(Array.from({length: 6}, () => 'late'));
});
