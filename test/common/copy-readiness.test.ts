import {describe, expect, it} from 'vitest';
import {copyReadiness, type CopySupply} from '../../src/base/common/copy-readiness.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import type {CopyOrigin} from '../../src/base/common/readiness.ts';

const whole: CopyOrigin = {writer: nodeName('node1'), isWhole: true, lacks: {}};
const hourly = {allowedMs: 3_600_000};
type Row = readonly [string, Partial<CopyOrigin>, CopySupply, string];

const rows: readonly Row[] = [
  ['has everything', {}, 'flowing', 'ready'],
  ['catches up', {lacks: {bytes: 1_100_000_000}}, 'flowing', 'behind'],
  ['gets its first data', {isWhole: false, lacks: null}, 'flowing', 'behind'],
  ['has everything, but is cut off', {}, 'cut', 'not-ready'],
  ['lacks data, and is cut off', {lacks: {bytes: 512, ms: 30_000}}, 'cut', 'not-ready'],
  ['was never whole, and is cut off', {isWhole: false}, 'cut', 'not-ready'],
  ['has diverged', {isDiverged: true}, hourly, 'not-ready'],
  ['can not tell what it lacks', {lacks: null}, 'flowing', 'unknown'],
  ['can not tell whether it is whole', {isWhole: null}, hourly, 'unknown'],
  ['is as old as it may be', {lacks: {ms: 3_600_000}}, hourly, 'ready'],
  ['is late', {lacks: {ms: 3_600_001}}, hourly, 'mended'],
  ['waits for its first scheduled transfer', {isWhole: false, lacks: null}, hourly, 'mended'],
];

describe('the readiness of a copy', () => {
  it.each(rows)('that %s', (_, differs, supply, wanted) => {
    const copy = {...whole, ...differs};
    const found = copyReadiness(copy, supply, {remedy: 'mend'});
    expect(found.word).toBe(wanted === 'mended' ? 'not-ready' : wanted);
    expect(found.isMendedByMove === true).toBe(wanted === 'mended');
    expect(found.remedy).toBe(wanted === 'ready' ? undefined : 'mend');
    expect(found.copy).toEqual(copy);
  });

  it('is said in one sentence', () => {
    const said = rows.map(([, differs, supply]) => copyReadiness({...whole, ...differs}, supply));
    const noted = copyReadiness(whole, 'cut', {why: 'r0 is StandAlone'});
    expect([...said, noted].map(({detail}) => detail)).toMatchSnapshot();
  });
});
