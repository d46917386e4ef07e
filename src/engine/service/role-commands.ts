/**
 * Runs the hooks `on_passive`, `on_fault` and `on_shutdown` when this node's role changes while the
 * service does not run here. Only one hook runs at a time, and a start waits for it, because a late
 * "become a replica" command must not undo what the start has done.
 *
 * The role is `active` while the service starts or runs here, and that role has no hook. Otherwise
 * it is `shutdown` while the daemon stops its services in order to exit, `fault` after a failed
 * start or while a required check or a client interface fails, and `passive` in the normal case.
 */

import type {Role} from '../../config/options/role-commands.ts';
import {frozenBy} from '../../ownership/own-conditions.ts';
import {refuseIfDirectivesMissing} from '../../ownership/directives-rule.ts';
import {no, type Refusal} from '../../ownership/refusal.ts';
import {cause, notice} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {trackFault, unansweredCheck} from '../../state/tracking.ts';
import type {Input} from '../../state/inputs.ts';
import {onCheckResult, runCommand} from './track-checks.ts';
import {asDaemon} from '../../base/common/run-as.ts';

/** Tracks this node's role for the service, and runs the hook for a new role. */
export function tendRole(engine: Engine, service: ServiceRuntime): void {
  const {tracking, state, config} = service;
  if (tracking.roleRun !== null && engine.nowMs >= tracking.roleRun.untilMs) {
    endHook(engine, service, 'its result has not arrived');
  }
  if (state === 'STARTING' || state === 'STARTED') tracking.role = 'active';
  // A stop runs `on_passive` itself as its last trigger, so the hook must not run again.
  if (state === 'STOPPING') tracking.role = 'passive';
  const role = tracking.roleRun === null ? roleWithPendingHook(engine, service) : null;
  if (role === null) return;
  tracking.role = role;
  const {[role]: argv, timeoutMs} = config.on!;
  if (argv === null) return;
  const name = `on_${role}`;
  const why = cause('role-changed', `running ${name}`);
  notice(engine, 'info', service, why);
  const command = {kind: 'role', name, argv, runAs: asDaemon, timeoutMs} as const;
  tracking.roleRun = {...runCommand(engine, service, command), name};
}

/** Returns this node's role if its hook has not run yet and may run now, and otherwise null. */
function roleWithPendingHook(engine: Engine, service: ServiceRuntime): Role | null {
  const {state, config, listed, tracking} = service;
  if (config.on === undefined || config.removed === true) return null;
  if (state !== 'STOPPED' && state !== 'START_FAILED') return null;
  // `listed` leaves out the nodes that were removed from the service.
  if (!listed.includes(engine.node)) return null;
  // No hook runs during a freeze, or while a peer has operator instructions (*directives*) that
  // this node has not received, because one of them could be a freeze.
  if ((frozenBy(engine, service) ?? refuseIfDirectivesMissing(engine)) !== null) return null;
  const role = roleOf(engine, service);
  return role === tracking.role ? null : role;
}

/**
 * Returns the role of this node, on which the service is not running. Returns null if no hook
 * should run, because a required check has no result yet or the daemon is exiting without stopping
 * services.
 */
function roleOf({leaving}: Engine, service: ServiceRuntime): Role | null {
  if (leaving !== 'no') return leaving === 'stopping' ? 'shutdown' : null;
  const {state, reach} = service;
  // `reach.isInterfaceDown` means that a network interface that clients use has failed.
  const isFaulty = reach.isInterfaceDown || trackFault(service, 'required') !== null;
  if (isFaulty || state === 'START_FAILED') return 'fault';
  return unansweredCheck(service, 'required') === null ? 'passive' : null;
}

/** Returns true while a hook is running or is about to run. The daemon does not exit until then. */
export function runsRoleCommand(engine: Engine, service: ServiceRuntime): boolean {
  return service.tracking.roleRun !== null || roleWithPendingHook(engine, service) !== null;
}

/** Returns the reason to delay a start while a hook is running, or null. */
export function roleRefusal({tracking: {roleRun}}: ServiceRuntime): Refusal | null {
  return roleRun === null ? null : no('waiting-for-command', `${roleRun.name} is still running`);
}

/** Handles the result of a hook or of a `[track#N]` check. */
export function onCommandResult(
  engine: Engine,
  input: Input & {readonly type: 'command-result'},
): void {
  const service = engine.byName.get(input.service);
  if (service === undefined) return;
  if (service.tracking.roleRun?.id === input.id) endHook(engine, service, input.fault);
  else onCheckResult(engine, service, input);
}

/** Records that the running hook has ended. `fault` is why it failed, and is only logged. */
function endHook(engine: Engine, service: ServiceRuntime, fault: string | null): void {
  const {name} = service.tracking.roleRun!;
  service.tracking.roleRun = null;
  markDirty(engine, service);
  if (fault === null) return;
  const why = cause('role-changed', `${name} failed, which is ignored: ${fault}`);
  notice(engine, 'warning', service, why);
}
