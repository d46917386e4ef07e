/** The status of a group, in the documented texts. */

import {describe, expect, test} from 'vitest';
import {judgeCopy, type CopyExpectation} from '../../src/drivers/array/rules/judge-copy.ts';
import type {GroupSight} from '../../src/drivers/array/rules/copy-types.ts';
import {groupIn, lastSyncMs, samples} from './samples.ts';

const minuteMs = 60_000;

function judged(
  text: string | GroupSight,
  changes: Partial<CopyExpectation> = {},
  ageMs = 4 * minuteMs,
): readonly string[] {
  const sight: GroupSight = typeof text === 'string' ? {kind: 'group', group: groupIn(text)} : text;
  const expected = {array: 'a', group: 'RCG', mode: 'async', delayMs: 5 * minuteMs} as const;
  const {state, lines} = judgeCopy(sight, {...expected, ...changes}, lastSyncMs + ageMs);
  return [state, ...lines];
}

describe('the status of a group', () => {
  test.each([
    ['up', samples.asyncPrimary, {}, ['up']],
    ['up on the other side', samples.asyncSecondary, {}, ['up']],
    ['up without a time, as it is synchronous', samples.synchronous, {mode: 'sync'}, ['up']],
    [
      'not as it was configured',
      samples.synchronous,
      {},
      ['warn', 'rcopy group mode is not Periodic (Sync)', 'rcopy group period option is not set'],
    ],
    [
      'not synchronous',
      samples.asyncPrimary,
      {mode: 'sync'},
      ['warn', 'rcopy group mode is not Sync (Periodic)'],
    ],
    [
      'stopped',
      samples.reversed,
      {delayMs: null},
      [
        'warn',
        'rcopy group status is not Started (Stopped)',
        'vv LXC.SVC1.DATA01 SyncStatus is not Synced (Stopped)',
      ],
    ],
    [
      'copying, stale and too old',
      samples.copying,
      {},
      [
        'warn',
        'rcopy group auto_recover option is not set',
        'vv VV.1 SyncStatus is not Synced (Syncing)',
        'vv VV.2 SyncStatus is not Synced (Stale)',
        'vv VV.2 last sync too old (2014-03-01 00:00)',
      ],
    ],
    [
      'in a state that nobody knows',
      'RCG,a,Aus,Primary,Sync,auto_recover\n ,v,1,v,1,Synced,NA\n',
      {mode: 'sync'},
      ['down', 'rcopy group status is not Started (Aus)'],
    ],
    ['not there', {kind: 'missing'}, {}, ['down', 'rcopy group RCG does not exist']],
    [
      'not to be asked',
      {kind: 'unreadable', why: 'there was no answer within 5s'},
      {},
      ['warn', 'array a is not accessible: there was no answer within 5s'],
    ],
  ] as const)('%s', (_name, text, changes, expected) => {
    expect(judged(text, changes)).toEqual(expected);
  });

  test('a copy that is older than the limit is named with its time', () => {
    expect(judged(samples.asyncSecondary, {}, 6 * minuteMs)).toMatchSnapshot();
  });

  test('a time that can not be read is no fresh one', () => {
    const text = samples.asyncSecondary.replaceAll('CET', 'IST');
    expect(judged(text)).toMatchSnapshot();
  });
});
