/**
 * Returns, for the status, the resources that have recently failed on this node. Each entry has the
 * number of failed checks and restarts, and says what the next failure will lead to.
 */

import type {RepairView} from '../../state/view-local-instance.ts';
import {restartsOf} from '../resources/restart-limits.ts';
import {isRunning} from '../service/check-times.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

/**
 * Returns one entry for each resource that has failed recently and that the daemon would repair.
 */
export function repairViews(engine: Engine, service: ServiceRuntime): readonly RepairView[] {
  const runs = isRunning(service);
  return service.config.resources.flatMap(({rid, standby}): readonly RepairView[] => {
    const {failures = 0, wasUp = false} = service.checks.get(rid) ?? {};
    const known = service.restarts.get(rid);
    const hasFailed = known?.hasFailed === true || (failures > 0 && (runs || wasUp));
    // Skip a resource that is not meant to run now, or that an operator has stopped
    // (`stoppedByOperator`). A `standby` resource is meant to run on passive nodes too.
    if (!hasFailed || !(runs || standby) || service.stoppedByOperator.has(rid)) return [];
    const {policy, count, left} = restartsOf(engine, service, rid);
    // Two cases are restarted without limit: a program that runs but fails its check and has no
    // better node, and a standby resource on a passive node.
    const hasNoBetterNode = service.waiting?.reason === 'check-fails' && service.ailing.has(rid);
    const isRetried = hasNoBetterNode || (!runs && policy.idleBy !== 'on_fail');
    // The restart count is forgotten once the resource has been healthy for `forgetMs`.
    const wellMs = engine.nowMs - (known?.wellSinceMs ?? engine.nowMs);
    const isFading = known?.wellSinceMs !== undefined && policy.forgetMs > 0;
    return [
      {
        rid,
        failedChecks: failures,
        failedChecksMax: isLate(service, rid) ? policy.timeouts : policy.failures,
        restarts: count,
        restartsMax: policy.restarts,
        next: left > 0 || isRetried ? 'restart' : policy.actions[0],
        forgetMs: isFading ? Math.max(0, policy.forgetMs - wellMs) : null,
      },
    ];
  });
}

/** True if the resource's last check has timed out. */
function isLate({probe}: ServiceRuntime, rid: string): boolean {
  return probe?.resources.some((one) => one.rid === rid && one.late === true) === true;
}
