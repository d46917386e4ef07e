/**
 * Reports conditions that can never be true. For example, resource A requires B to be up, but B
 * starts after A. The condition is checked only once, right before A starts, so A would never
 * start.
 */

import type {Report} from '../findings/findings.ts';
import type {Condition} from '../read/key-spec.ts';
import type {Requirement} from '../declare/base.ts';
import type {ResourceConfig} from '../../drivers/types.ts';

/**
 * Reports each condition that can never be true. `resources` must be in start order. `refused`
 * lists the sections that already have an error. Conditions that refer to them are skipped.
 */
export function checkRequirements(
  resources: readonly ResourceConfig[],
  refused: readonly string[],
  report: Report,
): void {
  const order = new Map(resources.map(({rid}, index) => [rid as string, index]));
  for (const [index, resource] of resources.entries()) {
    const tell = ({rid, place}: Requirement, fault: readonly [string, string] | null): void => {
      if (fault === null || (rid !== null && refused.includes(rid))) return;
      report('HA_CONF_REQUIRES', place, `${resource.rid} ${fault[0]}`, fault[1]);
    };
    for (const one of resource.requires) tell(one, faultOf(one, {resources, order, index}));
    for (const one of resource.stopRequires) tell(one, stopFaultOf(one, order));
    // A null `rid` stands for the keyword `impossible`. Do not report it: OpenSVC files use this
    // keyword on purpose, to disable one action of a sync resource.
    for (const one of resource.workRequires) {
      if (one.rid !== null) tell(one, missingFault(one.rid, {order, when: `for ${one.action}`}));
    }
  }
}

interface Within {
  readonly resources: readonly ResourceConfig[];
  readonly order: ReadonlyMap<string, number>;
  readonly index: number;
}

/**
 * Returns the message and hint for a stop condition that can never be true, else null. Without this
 * check, the operator would notice only when a stop is refused.
 */
function stopFaultOf(
  {rid}: Condition,
  order: ReadonlyMap<string, number>,
): readonly [string, string] | null {
  if (rid === null)
    return [
      'has the condition "impossible" in stop_requires, so "ha stop" will be refused',
      'Remove the condition from stop_requires.',
    ];
  return missingFault(rid, {order, when: 'in stop_requires'});
}

function missingFault(
  rid: string,
  {order, when}: {readonly order: ReadonlyMap<string, number>; readonly when: string},
): readonly [string, string] | null {
  if (order.has(rid)) return null;
  const known = [...order.keys()].join(' ');
  return [
    `requires ${rid} ${when}, but there is no such resource`,
    `Existing resources: ${known}.`,
  ];
}

/** Returns the message and hint for a condition that can never hold, else null. */
function faultOf({rid, states}: Condition, within: Within): readonly [string, string] | null {
  if (rid === null) {
    return [
      'has the start condition "impossible", which is never true, so it never starts',
      'Remove the condition. If the resource should never start, write disable = yes instead.',
    ];
  }
  const at = within.order.get(rid);
  const known = [...within.order.keys()].join(' ');
  if (at === undefined) {
    return [`requires ${rid}, but there is no such resource`, `Existing resources: ${known}.`];
  }
  const needsUp = states.every((state) => state === 'up' || state === 'stdby up');
  // What has not been started is not in the state `warn` either.
  const needsStart =
    !within.resources[at]!.standby && states.every((state) => /up|warn/.test(state));
  if (!needsUp && !needsStart) return null;
  if (within.resources[at]!.disabled) {
    return [
      `requires ${rid} to be up, but ${rid} is disabled`,
      `Enable ${rid}, or remove the condition.`,
    ];
  }
  if (at < within.index) return null;
  const message =
    at === within.index
      ? 'can never start, because it requires itself to be up'
      : `requires ${rid} to be up, but ${rid} starts later`;
  return [message, `The resources start in this order: ${known}.`];
}
