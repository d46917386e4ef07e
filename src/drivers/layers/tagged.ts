/**
 * Applies OpenSVC's tags to a driver: `noaction` skips start and stop, `nostatus` skips the probe.
 */

import {emptyKillTarget} from '../../base/common/kill-target.ts';
import {done, neutral, unmeasured} from '../kit.ts';
import type {Driver, ResourceConfig, StepOutcome} from '../kit.ts';

const leftAlone: StepOutcome = {
  ...done('nothing was done, because the resource has the tag "noaction"'),
  durationMs: 0,
  untouched: true,
};

export function withTags(driver: Driver, {tags}: ResourceConfig): Driver {
  const asked = tags.includes('nostatus')
    ? {...driver, probe: async () => neutral('not checked, because of the tag nostatus')}
    : driver;
  if (!tags.includes('noaction')) return asked;
  const act = async (): Promise<StepOutcome> => leftAlone;
  const killTarget = async () => emptyKillTarget;
  const ready = async () => unmeasured('it is not started, because of the tag noaction');
  const acts = {killTarget, ready, expect: () => undefined, start: act, stop: act};
  return {...asked, describe: () => [], foresee: async () => [], ...acts};
}
