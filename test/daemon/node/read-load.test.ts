import {loadavg} from 'node:os';
import {describe, expect, test} from 'vitest';
import {readLoad} from '../../../src/daemon/node/system-watch.ts';
import {swapFreeIn} from '../../../src/base/os/linux/machine.ts';

describe('how busy this node is', () => {
  test('is read from its kernel', () => {
    const before = loadavg()[2]!;
    const {steps, score} = readLoad();
    const after = loadavg()[2]!;
    const [low, high] = [before, after].toSorted((left, right) => left - right) as [number, number];
    expect(steps).toBeGreaterThanOrEqual(Math.floor(low * 2));
    expect(steps).toBeLessThanOrEqual(Math.floor(high * 2));
    expect(score).toBeGreaterThan(42);
    expect(score).toBeLessThanOrEqual(100);
  });

  test.each([
    ['a quarter free', 'MemFree:  1 kB\nSwapTotal:    4000 kB\nSwapFree:     1000 kB\n', 0.25],
    ['none at all', 'MemFree:  1 kB\nSwapTotal:       0 kB\nSwapFree:        0 kB\n', 1],
  ])('counts its swap space: %s', (_name, text, share) => {
    expect(swapFreeIn(text)).toBe(share);
  });
});
