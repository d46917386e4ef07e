/**
 * Adds to random runs: periods in which a service's start fails or is refused on every node, starts
 * that are rolled back, and short retry delays. This file uses separate random generators, so that
 * editing it does not change other runs.
 */

import {Chance} from '../../base/common/chance.ts';
import type {TimedAction} from './schedule.ts';
import type {ClusterShape} from './shape.ts';

/**
 * The maximum delay between start retries, in ms, for the clusters that `withShortPauses` changes.
 * It is short enough for several retries during the fault-free end of a run.
 */
const shortPauseMs = 20_000;

/** Gives half of the random clusters short retry delays. */
export function withShortPauses(seed: number, shape: ClusterShape): ClusterShape {
  if (!new Chance(seed ^ 0x9e7).percent(50)) return shape;
  const services = shape.services.map((service) =>
    service.failureMemoryMs === null ? {...service, retryDelayMaxMs: shortPauseMs} : service,
  );
  return {...shape, services};
}

/** In 25% of the runs, makes one service crash and then fail to start on every node. */
export function drawStartFaults(
  seed: number,
  shape: ClusterShape,
  untilMs: number,
): readonly TimedAction[] {
  const chance = new Chance(seed ^ 0x57a7);
  if (!chance.percent(25)) return [];
  // Choose only among monitored services, because the crash of any other service would go
  // unnoticed.
  const watched = shape.services.filter(({probe, monitorMs}) => probe && monitorMs > 0);
  if (watched.length === 0) return [];
  const {name: service} = chance.pick(watched);
  const atMs = chance.between(20_000, untilMs);
  const mode = chance.pick(['fail', 'fail', 'refuse'] as const);
  return Array.from({length: shape.nodes}, (_, index): readonly TimedAction[] => {
    const node = `node${index + 1}`;
    const script = {verb: 'script', node, service, action: 'start'} as const;
    const endMs = atMs + chance.between(1_000, 300_000);
    return [
      {atMs, action: {...script, mode}},
      {atMs: atMs + 1, action: {verb: 'die', node, service}},
      {atMs: endMs, action: {...script, mode: 'ok'}},
    ];
  }).flat();
}

/**
 * Makes the start of services with several resources fail on one node, at the boot or in a switch
 * to that node. The start is then rolled back, and another node takes the service.
 */
export function drawRollbacks(
  seed: number,
  shape: ClusterShape,
  untilMs: number,
): readonly TimedAction[] {
  const chance = new Chance(seed ^ 0x0d0);
  const several = shape.services.filter(({resources}) => resources > 1);
  return several.flatMap(({name: service}): readonly TimedAction[] => {
    if (!chance.percent(70)) return [];
    const node = `node${chance.between(1, 2)}`;
    const script = {verb: 'script', node, service, action: 'start'} as const;
    const atMs = chance.percent(30) ? 0 : chance.between(20_000, untilMs);
    return [
      {atMs, action: {...script, mode: chance.pick(['fail', 'half', 'lie', 'hang'] as const)}},
      {atMs: atMs + 1, action: {verb: 'ha', node, command: `switch ${service} --to ${node}`}},
      {atMs: atMs + chance.between(10_000, 70_000), action: {...script, mode: 'ok'}},
    ];
  });
}
