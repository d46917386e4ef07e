/** When a start may take a copy for the original. */

import {expect, test} from 'vitest';
import {
  isWhole,
  judgePromotion,
  type PromotionFacts,
} from '../../src/drivers/copy/zfs/rules/judge-promotion.ts';

const minuteMs = 60_000;
const facts: PromotionFacts = {
  service: 'web',
  node: 'dr1',
  dataset: 'tank/web',
  wasOriginal: false,
  asOfMs: 0,
  nowMs: 10 * minuteMs,
  forced: false,
  allowed: false,
  maxDelayMs: 30 * minuteMs,
};

test.each<[string, Partial<PromotionFacts>, boolean, string]>([
  ['nobody said so', {}, false, 'in the last 10 min is missing. To keep all data, start web'],
  ['it was ordered', {forced: true}, true, 'the operator has accepted this loss'],
  ['the site allows it', {allowed: true}, true, 'auto_takeover allows this loss'],
  [
    'it is too old',
    {allowed: true, nowMs: 31 * minuteMs},
    false,
    '(the replica is too old for auto_takeover: sync_max_delay is 30 min)',
  ],
  [
    'another node went on',
    {wasOriginal: true},
    false,
    'might be out of date: the service might have run on another node more ' +
      'recently than on this node',
  ],
])('where %s', (_title, changes, ok, text) => {
  const judged = judgePromotion({...facts, ...changes});
  expect(judged.ok).toBe(ok);
  expect(judged.text).toContain(text);
});

test.each([
  [7, 6, true],
  [7, 7, true],
  [7, 5, false],
  [7, 8, false],
  [7, null, false],
])('start %d after what start %s wrote: whole %s', (epoch, last, whole) => {
  expect(isWhole(epoch, last)).toBe(whole);
});
