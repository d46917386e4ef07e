/**
 * Shares how long each service takes to start, for the forecast of its takeover (forecast.ts).
 * Every node announces the median of its own measurements, so that all nodes show the same time.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {startsMax} from '../../heartbeat/layout.ts';
import type {StartReport} from '../../heartbeat/types.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

function medianMs({startTimes: {ownMs}}: ServiceRuntime): number | undefined {
  return ownMs.toSorted((left, right) => left - right)[(ownMs.length - 1) >> 1];
}

/**
 * Returns the medians to announce in the given round. If a heartbeat has no room for all services,
 * they take turns.
 */
export function startReports({services}: Engine, round: number): readonly StartReport[] {
  const measured = services.filter(({startTimes}) => startTimes.ownMs.length > 0);
  const from = (round % Math.max(1, Math.ceil(measured.length / startsMax))) * startsMax;
  return measured
    .slice(from, from + startsMax)
    .map((service) => ({service: service.hash, medianMs: medianMs(service)!}));
}

export function hearStarts(engine: Engine, node: NodeName, reports: readonly StartReport[]): void {
  for (const report of reports)
    engine.byHash.get(report.service)?.startTimes.peersMs.set(node, report.medianMs);
}

/** Returns the median of the first of these nodes that has started the service, or else 0. */
export function usualStartMs(
  engine: Engine,
  service: ServiceRuntime,
  nodes: readonly (NodeName | null | undefined)[],
): number {
  const medians = nodes.map((node) =>
    node === engine.node
      ? medianMs(service)
      : node
        ? service.startTimes.peersMs.get(node)
        : undefined,
  );
  return medians.find((ms) => ms !== undefined) ?? 0;
}
