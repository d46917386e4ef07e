import {expect, test} from 'vitest';
import {reachOf} from '../../src/config/times/guard.ts';
import type {ResourceConfig} from '../../src/drivers/types.ts';
import {carpResource} from './carp/resource.ts';
import {startRank} from '../../src/drivers/traits.ts';

test('a stored type of another version sorts with its family, and the guard can not end it', () => {
  const known = carpResource();
  const foreign = {...known, type: 'ip.future'} as unknown as ResourceConfig;
  expect(startRank(foreign)).toBe(startRank(known));
  expect([known, foreign].map(reachOf)).toEqual(['always', 'never']);
});
