/**
 * Wraps a driver to catch unexpected exceptions. If a probe, start or stop throws, the result is
 * `unknown`. If the driver's event filter throws, the event counts as relevant and triggers a
 * probe.
 */

import {noKillTarget} from '../../base/common/kill-target.ts';
import {attempt, settled} from '../../base/host/faults.ts';
import {unknown, unsure} from '../kit.ts';
import type {Driver, Readiness, ResourceConfig, StepOutcome} from '../kit.ts';

const code = 'defect';

export function guardedDriver(driver: Driver, {rid, type}: ResourceConfig): Driver {
  const what = (action: string): string => `the ${action} of ${rid} (driver ${type})`;
  const act =
    (action: 'start' | 'stop'): Driver['start'] =>
    (resource, context) => {
      const sinceMs = performance.now();
      return settled<StepOutcome>(
        what(action),
        async () => driver[action](resource, context),
        (detail) => ({...unsure(detail, code), durationMs: performance.now() - sinceMs}),
      );
    };
  return {
    ...driver,
    label: (resource) =>
      attempt(
        what('label'),
        () => driver.label(resource),
        () => rid,
      ),
    describe: (resource, action) =>
      attempt(
        what('description'),
        () => driver.describe(resource, action),
        (why) => [`# ${why}`],
      ),
    probe: (resource, context) =>
      settled(
        what('probe'),
        async () => driver.probe(resource, context),
        (detail) => ({state: 'unknown', code, verifiable: true, detail}),
      ),
    ready: (resource, context) =>
      settled<Readiness>(what('check'), async () => driver.ready(resource, context), unknown),
    start: act('start'),
    stop: act('stop'),
    ...guardedExtras(driver, what),
  };
}

/** The functions that a driver may lack. */
function guardedExtras(driver: Driver, what: (action: string) => string): Partial<Driver> {
  return {
    ...(driver.foresee && {
      foresee: (resource, action, context) =>
        settled(
          what('description'),
          async () => driver.foresee!(resource, action, context),
          (why) => [`# ${why}`],
        ),
    }),
    ...(driver.killTarget && {
      killTarget: (resource, context) =>
        settled(
          what('killTarget'),
          async () => driver.killTarget!(resource, context),
          () => noKillTarget,
        ),
    }),
    ...(driver.prepare && {
      prepare: (resource) =>
        attempt(
          what('preparation'),
          () => driver.prepare!(resource),
          () => undefined,
        ),
    }),
    ...(driver.heed && {
      heed: (resource, hint) =>
        attempt(
          what('event check'),
          () => driver.heed!(resource, hint),
          () => true,
        ),
    }),
  };
}
