import {describe, expect, it} from 'vitest';
import type {ServiceConfig} from '../../src/config/types.ts';
import {naming} from '../naming.ts';
import {openhaFiles, parse, render, webService, withDisk} from './support.ts';

function read(...lines: readonly string[]): {
  readonly pace: {readonly retry: ServiceConfig['retry']; readonly repairDelays: unknown};
  readonly said: string;
} {
  const text = webService.replace('[DEFAULT]\n', `[DEFAULT]\n${lines.join('\n')}\n`);
  const {config, findings} = parse({'cluster.conf': withDisk, 'web.conf': text});
  const {retry, repairDelays} = config!.services[0]!;
  return {pace: {retry, repairDelays}, said: render(findings)};
}

describe('what follows a start that failed', () => {
  it('is one more try, then pauses from ten seconds to five minutes', () => {
    const retry = {startRetries: 1, retryDelayMs: 10_000, retryDelayMaxMs: 300_000};
    expect(read().pace).toEqual({retry});
  });

  it('is as written, and no pause is longer than the longest', () => {
    const {pace, said} = read('start_retries = 0', 'retry_delay = 1m', 'retry_delay_max = 30s');
    expect(pace.retry).toEqual({startRetries: 0, retryDelayMs: 60_000, retryDelayMaxMs: 60_000});
    expect(said).toBe('');
  });

  it.each([
    ['failure_memory = 0', 'start_retries = never'],
    ['failure_memory = 30s', 'start_retries = 0\nretry_delay = 30s\nretry_delay_max = 30s'],
    ['failure_memory = 7d', 'start_retries = 0\nretry_delay = 7d\nretry_delay_max = 7d'],
  ])('is the same for %j and %j', (older, current) => {
    const {pace, said} = read(current);
    expect([pace.retry, said]).toEqual([read(older).pace.retry, '']);
  });

  it('with failure_memory does not slow down other repairs, and overrides the other keys', () => {
    const {pace, said} = read('failure_memory = 1h', 'retry_delay = 5s');
    expect(pace).toEqual({
      retry: {startRetries: 0, retryDelayMs: 3_600_000, retryDelayMaxMs: 3_600_000},
      repairDelays: {retryDelayMs: 10_000, retryDelayMaxMs: 300_000},
    });
    expect(said).toEqual(
      naming('web.conf:3: note HA_CONF_NOT_USED', 'retry_delay', 'failure_memory'),
    );
  });

  it('can be written for a service of OpenHA', () => {
    const texts = {
      ...openhaFiles,
      'cluster.conf': '[service#p26.opensvc.com]\nretry_delay = 20s\n',
    };
    const {config} = parse(texts);
    const own = config?.services.map(({name, retry}) => `${name} ${retry.retryDelayMs}`);
    expect(own).toContain('p26.opensvc.com 20000');
  });
});
