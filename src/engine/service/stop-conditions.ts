/**
 * Checks `stop_requires`: the conditions that must be met before an operator can stop a resource.
 * They are checked against the last probe result, before anything is stopped. Resources that the
 * same action stops earlier count as down. A stop that is needed for safety ignores these
 * conditions.
 */

import {seenState, unmetText} from '../../failover/conditions.ts';
import {buildPlan} from '../../failover/plan.ts';
import type {ActionPlan} from '../../failover/types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {answer} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Answer} from '../../state/commands.ts';

/**
 * Checks the `stop_requires` conditions before the whole service is stopped. Returns a refusal if
 * one is not met, otherwise null. `force` skips the check.
 */
export function stopRefusal(service: ServiceRuntime, force: boolean | undefined): Answer | null {
  const {config, epoch} = service;
  if (force === true || config.resources.every((one) => one.stopRequires.length === 0)) return null;
  const plan = buildPlan(config, {kind: 'stop', epoch, count: 0});
  const why = plan.ok ? unmetStop(service, plan.value) : null;
  return why === null ? null : answer(exitCodes.unsafe, why);
}

/**
 * Refuses to restart a primary that keeps its data only in memory, unless `force` is set. `rids`
 * lists the resources to restart, and defaults to all.
 */
export function volatileRefusal(
  {config: {name}, probe}: ServiceRuntime,
  {force, rids}: {readonly force: boolean | undefined; readonly rids?: readonly string[]},
): Answer | null {
  const found = probe?.resources.find((one) => one.volatile && rids?.includes(one.rid) !== false);
  if (force === true || found === undefined) return null;
  const text =
    `${name} was not restarted, because ${found.rid} has no persistence and would lose its data. ` +
    `Run ha switch ${name} first, or add --force to restart it anyway`;
  return answer(exitCodes.unsafe, text);
}

/**
 * Returns an error message for the first condition that is not met, or null. An unknown state meets
 * no condition.
 */
export function unmetStop({config, probe}: ServiceRuntime, plan: ActionPlan): string | null {
  const down = new Set<string>();
  for (const {rid} of plan.steps) {
    const resource = config.resources.find((one) => one.rid === rid);
    for (const condition of resource?.stopRequires ?? []) {
      const isDown = condition.rid !== null && down.has(condition.rid);
      const fault = unmetText(condition, isDown ? 'down' : seenState(probe, condition.rid));
      if (fault !== null)
        return `the stop of ${rid} ${fault}; to ignore this stop_requires condition, add --force`;
    }
    down.add(rid);
  }
  return null;
}
