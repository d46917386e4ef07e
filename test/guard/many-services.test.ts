import {expect, test} from 'vitest';
import {Guard} from '../../src/guard/guard.ts';
import {serviceName} from '../../src/base/common/ids.ts';

test('the guard kills all services that are due before it checks the first', () => {
  const steps: string[] = [];
  const ignore = (): void => undefined;
  const guard = new Guard({
    stop: () => false,
    release: ignore,
    reset: ignore,
    freeze: () => () => null,
    holds: () => true,
    thaw: () => undefined,
    tell: ignore,
    kill: ({commands}) => {
      if (commands !== undefined) steps.push('kill');
      return () => {
        if (commands !== undefined) steps.push('check');
        return null;
      };
    },
  });
  const services = [serviceName('web'), serviceName('db')];
  for (const name of services)
    guard.setKillTargets(name, {'app#1': {commands: [['true']], isWhole: true}});
  const term = {services, scope: 'service', stopMs: 5, endMs: 10, isStopping: false} as const;
  guard.order({atMs: 0, quietMs: 1, mayReset: true, terms: [term], released: []});
  expect(guard.tick(10)).toBe(Infinity);
  expect(steps).toEqual(['kill', 'kill', 'check', 'check']);
});
