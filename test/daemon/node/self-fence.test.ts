/** The node ends itself: never by the real trigger in here, a file stands for it. */

import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test, vi} from 'vitest';
import {selfFence} from '../../../src/daemon/node/self-fence.ts';
import type {SelfFencePorts} from '../../../src/daemon/node/self-fence.ts';
import {until} from '../../eventually.ts';

let folder = '';
let said: string[] = [];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'fence-'));
  writeFileSync(join(folder, 'trigger'), '');
  said = [];
  vi.useFakeTimers({toFake: ['setTimeout']});
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(folder, {recursive: true});
});

const ports = (change: Partial<SelfFencePorts> = {}): SelfFencePorts => ({
  watchdog: {fence: () => Promise.reject(new Error('no watchdog'))},
  order: {device: '/nowhere', timeoutMs: 1_000, assume: 'nothing'},
  say: (text) => void said.push(text),
  exit: () => void said.push('exit'),
  reset: {byKernel: async () => writeFileSync(join(folder, 'trigger'), 'b'), command: ['false']},
  ...change,
});

describe('self-fence', () => {
  test('by the watchdog waits for it to fire before it tries anything else', async () => {
    void selfFence('watchdog', ports({watchdog: {fence: () => Promise.resolve(5_000)}}));
    await vi.advanceTimersByTimeAsync(7_900);
    expect(said).toEqual(['self-fence by watchdog']);
  });

  test('goes on to the next method where there is no watchdog', async () => {
    void selfFence('watchdog', ports());
    await until(() => readFileSync(join(folder, 'trigger'), 'utf8') === 'b');
    expect(said).toEqual([
      'self-fence by watchdog',
      'self-fence by watchdog failed: Error: no watchdog',
      'self-fence by sysrq',
    ]);
  });

  test('by sysrq needs no thread, because calls to a dead disk may block all of them', () => {
    void selfFence('sysrq', ports());
    expect(readFileSync(join(folder, 'trigger'), 'utf8')).toBe('b');
  });

  test('goes on to the command if the kernel refuses, and exits if that fails', async () => {
    const reset = {byKernel: () => Promise.reject(new Error('EPERM')), command: ['false']};
    void selfFence('sysrq', ports({reset}));
    await until(() => said.includes('exit'));
    expect(said[1]).toContain('EPERM');
    expect(said[3]).toContain('exit code 1');
  });

  test('by exit ends the process', () => {
    void selfFence('exit', ports());
    expect(said).toEqual(['self-fence by exit', 'exit']);
  });
});
