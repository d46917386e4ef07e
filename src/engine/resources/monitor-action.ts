/**
 * Carries out the key `monitor_action`, which says what happens to a service when one of its
 * resources has failed and has no restarts left:
 * - `switch` stops the service here as failed, so that another node can start it.
 * - `freezestop` stops the service and leaves it frozen.
 * - `reboot` and `crash` reset this node, but only if another node can run the service.
 * - `none` does nothing.
 *
 * The key can name a second action as a *fallback*. For example, with `switch` and the fallback
 * `reboot`, node1 first tries to stop the service. If that stop fails, node1 reboots, so that node2
 * can take over.
 */

import type {MonitorAction} from '../../config/types.ts';
import type {ReasonCode} from '../../base/common/reasons.ts';
import type {Cause} from '../../base/common/words.ts';
import {cause, notice, persistChanged} from '../../state/emit.ts';
import {sendEvent} from '../service/machine.ts';
import {withdrawStart} from '../service/commands-in-progress.ts';
import {dateOf, type Engine} from '../../state/state.ts';
import {resetThisNode} from '../guard/feed-or-reset.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {setFreeze} from '../../ownership/epoch.ts';
import {failoverTargetOf, noteWaiting} from './repair-obstacles.ts';

/** Carries out `monitor_action` for a service whose resource has no restarts left. */
export function runMonitorAction(
  engine: Engine,
  service: ServiceRuntime,
  {
    action,
    fallback,
    detail,
  }: {action: MonitorAction; fallback: MonitorAction | null; detail: string},
): void {
  const because = (reason: ReasonCode): Cause => cause(reason, detail);
  switch (action) {
    case 'none':
      return;
    case 'switch':
      service.fallback = fallback;
      sendEvent(engine, service, {type: 'stop', failed: true, cause: because('resource-failed')});
      return;
    case 'freezestop':
      service.fallback = fallback;
      freezeAndStop(engine, service, because('monitor-freezestop'));
      return;
    case 'reboot':
    case 'crash':
      resetOwnNode(engine, service, {action, detail});
  }
}

/** Carries out `monitor_action = freezestop`, which stops the service and leaves it frozen. */
function freezeAndStop(engine: Engine, service: ServiceRuntime, why: Cause): void {
  const since = dateOf(engine, engine.nowMs);
  setFreeze(service, {by: 'monitor_action', why: why.detail, since, untilMs: null, until: null});
  withdrawStart(engine, service);
  notice(engine, 'alarm', service, why);
  sendEvent(engine, service, {type: 'freeze.stop', cause: why});
  persistChanged(engine, service);
}

/**
 * Resets this node if another node can run the service. Without such a node, a reset would not help
 * the service.
 */
function resetOwnNode(
  engine: Engine,
  service: ServiceRuntime,
  {action, detail}: {readonly action: 'reboot' | 'crash'; readonly detail: string},
): void {
  const successor = failoverTargetOf(engine, service);
  if (successor === undefined) {
    const text =
      `${detail}; monitor_action = ${action} is skipped, ` +
      'because no other node can run the service';
    noteWaiting(engine, service, cause('monitor-none', text));
    return;
  }
  const why = cause('monitor-reboot', `${detail}; monitor_action = ${action}`);
  notice(engine, 'alarm', service, why);
  resetThisNode(engine, service, {
    why,
    method: action === 'crash' ? 'sysrq' : 'reboot',
    data: {action, successor: successor.name},
  });
}

/**
 * Called after a stop of the service has failed. `monitor_action` can name a second action as a
 * fallback, for the case that its first action fails to stop the service. If that fallback is
 * `reboot` or `crash`, this function runs it, which resets this node.
 */
export function runFallbackAction(engine: Engine, service: ServiceRuntime): void {
  const {fallback} = service;
  service.fallback = null;
  if (fallback !== 'reboot' && fallback !== 'crash') return;
  resetOwnNode(engine, service, {action: fallback, detail: service.cause.detail});
}
