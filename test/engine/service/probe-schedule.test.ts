/** When a service is probed next, and what becomes of a probe that is overtaken. */

import {describe, expect, it} from 'vitest';
import {ProbeSchedule} from '../../../src/state/probe-schedule.ts';

describe('the schedule of probes', () => {
  it('brings a probe forward with planBy, and postpones it only with planAt', () => {
    const probes = new ProbeSchedule();
    probes.planBy(20);
    probes.planBy(30);
    expect(probes.dueMs).toBe(20);
    probes.planAt(30);
    expect(probes.dueMs).toBe(30);
    probes.planAt(null);
    expect(probes.dueMs).toBe(Infinity);
  });

  it.each([
    ['whole', true, {isOld: false, isVoid: false}],
    ['whole', false, {isOld: true, isVoid: false}],
    ['repeat', true, {isOld: true, isVoid: false}],
    ['discard', true, {isOld: false, isVoid: true}],
  ] as const)('applies "%s" to the running probe only (whole: %s)', (wish, isWhole, outcome) => {
    const probes = new ProbeSchedule();
    probes.begin();
    expect(probes.follow(wish)).toBe(true);
    expect(probes.copy().end(isWhole)).toEqual(outcome);
    expect(probes.end(isWhole)).toEqual(outcome);
    expect(probes.follow(wish)).toBe(false);
    probes.begin();
    expect(probes.end(isWhole)).toEqual({isOld: false, isVoid: false});
  });
});
