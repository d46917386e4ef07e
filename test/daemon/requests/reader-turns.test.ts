import {describe, expect, test} from 'vitest';
import {ReaderTurns} from '../../../src/daemon/requests/reader-turns.ts';

describe('the turns of readers', () => {
  test('leave the loop to others between two slow ones', async () => {
    const turns = new ReaderTurns();
    const seen: string[] = [];
    const read = (): void => {
      seen.push('read');
      setImmediate(() => seen.push('other'));
    };
    await Promise.all([1, 2, 3].map(() => turns.take('slow', read)));
    expect(seen).toEqual(['read', 'other', 'read', 'other', 'read']);
  });

  test('leave the loop to others also if a stall has used up the rest', async () => {
    const stall = (ms: number): unknown =>
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
    const turns = new ReaderTurns();
    const seen: string[] = [];
    const first = turns.take('slow', () => {
      stall(10);
      setImmediate(() => seen.push('other'));
      queueMicrotask(() => stall(60));
    });
    await Promise.all([first, turns.take('slow', () => seen.push('read'))]);
    expect(seen).toEqual(['other', 'read']);
  });

  test('put a quick one before the slow ones that wait', async () => {
    const turns = new ReaderTurns();
    const seen: string[] = [];
    const lanes = ['slow', 'slow', 'quick'] as const;
    await Promise.all(lanes.map((lane) => turns.take(lane, () => seen.push(lane))));
    expect(seen).toEqual(['quick', 'slow', 'slow']);
  });

  test('skip a client that has left, and go on after an error', async () => {
    const turns = new ReaderTurns();
    const seen: string[] = [];
    let leave = (): void => undefined;
    const exchange = {reply: () => undefined, onGone: (gone: () => void) => void (leave = gone)};
    const left = turns.serve('slow', exchange, () => seen.push('left'));
    const failed = turns.take('slow', () => JSON.parse('{') as unknown);
    const last = turns.take('slow', () => seen.push('last'));
    leave();
    await expect(failed).rejects.toThrow(SyntaxError);
    await Promise.all([left, last]);
    expect(seen).toEqual(['last']);
  });
});
