/**
 * Shuts the daemon down. The daemon stops every service, verifies this with probes, and then
 * informs the other nodes. They can take over at once, because a clean shutdown is itself a proof
 * (P4 in docs/reference/rules.md). With `keep`, the services keep running, and the other nodes are
 * asked to wait. The final heartbeat, which announces the shutdown, is called the goodbye.
 *
 * `engine.leaving` is `no` in normal operation, `stopping` while the services are being stopped,
 * and `gone` once that has ended. With `keep`, it is `keeping` throughout. `engine.pendingShutdown`
 * is the shutdown command that is waiting for its reply.
 *
 * The *guard* is the separate process that ends services when this node's lease expires.
 */

import {longestChildrenWaitMs} from '../../config/service/order.ts';
import {longestStopMs, stopAllMs} from '../../failover/stop-time.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {formatAge} from '../../base/common/duration.ts';
import {
  arePeersInformed,
  courtesyMs,
  hasEnded,
  unmetConditions,
  areStoresFailing,
} from './leave-waits.ts';
import {answer, cause, notice, record, reply} from '../../state/emit.ts';
import {isOnlyWatched, sendEvent} from '../service/machine.ts';
import {abortPlan} from '../service/plans.ts';
import {runsRoleCommand} from '../service/role-commands.ts';
import {stopStandby} from '../resources/standby.ts';
import {giveOrder} from '../directives/write.ts';
import {rememberSlots} from '../lease/last-node.ts';
import {dateOf, type Engine, type MediumRuntime} from '../../state/state.ts';
import {guardExitWarning} from '../guard/guard-at-exit.ts';
import {watchdogExitWarning} from '../guard/watchdog-at-exit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Command, CommandSender} from '../../state/commands.ts';
import {storesOf} from '../../lease/groups.ts';

/**
 * How many times the final heartbeat is sent, in case one gets lost. If none arrived, the other
 * nodes would have to wait for the dead time.
 */
const goodbyeCount = 3;
/** The margin that is added to each time limit of the shutdown. */
const slackMs = 10_000;
/** A wait is explained to the operator once the shutdown has taken this long. */
const explainAfterMs = 1_000;

/**
 * Begins the shutdown: announces it, stops the services unless `keep` is set, and sets the time
 * limits. `continueLeave` and `endLeave` complete it.
 */
export function beginLeave(
  engine: Engine,
  command: Command & {readonly verb: 'shutdown'},
  asked: CommandSender,
): void {
  if (engine.leaving !== 'no') {
    reply(engine, asked.id, answer(exitCodes.busy, 'this daemon is already shutting down'));
    return;
  }
  const why = cause(
    'shutdown',
    `shutdown by ${asked.actor}${command.keep ? ', services kept' : ''}`,
  );
  record(engine, {kind: 'daemon', service: null, cause: why, data: {keep: command.keep}});
  notice(engine, 'info', null, why);
  engine.leaving = command.keep ? 'keeping' : 'stopping';
  engine.keepMs = command.keepMs;
  engine.keepSequence = command.keep ? engine.sequence + 1 : 0;
  if (command.keep) orderKeep(engine, asked.actor);
  engine.announce = true;
  if (!command.keep) for (const service of engine.services) stopForLeave(engine, service);
  const configs = engine.services.map(({config}) => config);
  engine.pendingShutdown = {
    id: asked.id,
    deadlineMs: engine.nowMs + stopAllMs(configs) + longestChildrenWaitMs(configs) + slackMs,
    idleMsMax: longestStopMs(configs) + slackMs,
    idleSinceMs: null,
    sinceMs: engine.nowMs,
    explained: '',
  };
}

/**
 * Stores the maintenance as a *directive*, an instruction that all nodes store and pass on. A node
 * that is unreachable now can therefore learn of it from any other node later.
 */
function orderKeep(engine: Engine, by: string): void {
  const {node, incarnation, nowMs, keepMs} = engine;
  const untilMs = nowMs + keepMs;
  const info = {by, why: '', since: dateOf(engine, nowMs), untilMs, until: dateOf(engine, untilMs)};
  giveOrder(engine, {kind: 'keep', node, incarnation, info});
}

/**
 * Stops a service before the daemon exits. A frozen service is left alone, because only an operator
 * may start or stop it, and so is one that another cluster manager still runs.
 */
function stopForLeave(engine: Engine, service: ServiceRuntime): void {
  const why = cause('shutdown', 'the daemon on this node is shutting down');
  service.pendingStart.end();
  if (isOnlyWatched(service)) return;
  if (service.plan?.kind === 'start') abortPlan(engine, service);
  const frozen = service.state === 'UNKNOWN' && service.freeze !== null;
  if (service.state !== 'STOP_FAILED' && !frozen)
    sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
  if (service.freeze === null) stopStandby(engine, service);
}

/**
 * Checks whether the shutdown may finish. If so, it replies to the command and schedules the final
 * heartbeats. Every wait ends at its own limit (leave-waits.ts), or when the shutdown is overdue.
 */
export function continueLeave(engine: Engine): void {
  const shutdown = engine.pendingShutdown;
  if (engine.leaving === 'no' || engine.leaving === 'gone' || shutdown === null) return;
  // A service is busy during a start or stop (`plan`), an action on some of its resources
  // (`sidePlan`), or a hook.
  const busy = engine.services.filter(
    (service) =>
      service.plan !== null || service.sidePlan !== null || runsRoleCommand(engine, service),
  );
  shutdown.idleSinceMs = busy.length > 0 ? null : (shutdown.idleSinceMs ?? engine.nowMs);
  const {idleSinceMs, deadlineMs, idleMsMax} = shutdown;
  const overdueMs = Math.min(deadlineMs, (idleSinceMs ?? Infinity) + idleMsMax);
  const isOverdue = engine.nowMs >= overdueMs;
  // Delay the exit until the starts and stops in progress have ended. This applies even with
  // `keep`, which leaves the services running: if the exit interrupted a start, the next daemon
  // would roll that start back, and so stop the service.
  if (busy.length > 0 && !isOverdue) {
    const services = busy.map(({config}) => config.name).join(', ');
    const subject = `the running action of ${services} to end`;
    return explainWait(engine, {subject, otherwise: 'that action is interrupted'}, overdueMs);
  }
  const failed = engine.services.filter(isStillActive);
  const kept = engine.leaving === 'keeping';
  const unmet = unmetConditions(engine);
  const wait = isOverdue ? undefined : unmet.find((one) => !hasEnded(engine, one));
  if (wait !== undefined)
    return explainWait(engine, wait, Math.min(overdueMs, idleSinceMs! + wait.limitMs));
  if (!kept) engine.leaving = 'gone';
  engine.announce = true;
  const exit = !kept && failed.length > 0 ? exitCodes.failed : exitCodes.done;
  const names = failed.map((service) => `${service.config.name} is ${service.state}`).join(', ');
  const isHindered = unmet.length > 0 || areStoresFailing(engine);
  const isInDoubt = isOverdue || (isHindered && !arePeersInformed(engine));
  const informed = isInDoubt
    ? 'the daemon exits, but the other nodes might not have been informed'
    : 'the other nodes were informed, and the daemon exits';
  const outcome = exit === exitCodes.done ? informed : `the daemon exits, but ${names}`;
  const text = `${outcome}${watchdogExitWarning(engine)}${guardExitWarning(engine)}`;
  // Send the normal reply even if the shutdown cannot be recorded on disk. The record is not
  // essential, because the daemon probes every service when it starts again.
  reply(engine, shutdown.id, answer(exit, text), {unrecorded: 'same'});
  engine.pendingShutdown = null;
  engine.finalHeartbeats = {
    sequence: engine.sequence + 1,
    sinceMs: engine.nowMs,
    left: goodbyeCount,
  };
}

/** Tells the operator once what the shutdown is waiting for, until when, and what follows then. */
function explainWait(
  engine: Engine,
  {subject, otherwise}: {readonly subject: string; readonly otherwise: string},
  untilMs: number,
): void {
  const {pendingShutdown: shutdown, nowMs} = engine;
  if (shutdown === null || nowMs < shutdown.sinceMs + explainAfterMs) return;
  if (shutdown.explained === subject + otherwise) return;
  shutdown.explained = subject + otherwise;
  const limit = formatAge(untilMs - nowMs);
  const text = `waiting at most ${limit} for ${subject}; otherwise ${otherwise}`;
  engine.out.push({type: 'progress', id: shutdown.id, text});
}

/**
 * Counts down the final heartbeats, and must be called after each heartbeat that was sent. At the
 * first one of a shutdown without `keep`, it also saves how far the peers' disk heartbeats have
 * come, so that the next daemon can recognize an older image of the disk.
 */
export function countGoodbye(engine: Engine): void {
  const {finalHeartbeats} = engine;
  if (finalHeartbeats === null) return;
  if (engine.leaving === 'gone' && finalHeartbeats.left === goodbyeCount) rememberSlots(engine);
  finalHeartbeats.left -= 1;
}

/**
 * Makes the daemon exit once the final heartbeats have been sent, and written to every working
 * store. A peer whose daemon starts later can learn of the clean shutdown only from there.
 */
export function endLeave(engine: Engine): void {
  const {finalHeartbeats, config, media, nowMs} = engine;
  if (finalHeartbeats === null || finalHeartbeats.left > 0) return;
  // A store is waited for if it works, lacks the final heartbeat, and its write has not timed out.
  // The wait is short if every peer gets that heartbeat over the network.
  const waitMsMax = arePeersInformed(engine) ? courtesyMs : Infinity;
  const isAwaited = ({id, faults, writeSequence = 0}: MediumRuntime): boolean =>
    faults.write === null &&
    writeSequence < finalHeartbeats.sequence &&
    storesOf(config).some(
      (disk) => disk.id === id && nowMs < finalHeartbeats.sinceMs + Math.min(disk.ioMs, waitMsMax),
    );
  if (media.some(isAwaited)) return;
  engine.finalHeartbeats = null;
  const failed = engine.leaving === 'gone' && engine.services.some(isStillActive);
  engine.out.push({type: 'exit', code: failed ? exitCodes.failed : exitCodes.done});
}

/** Returns true if the service runs or may still run on this node. */
function isStillActive(service: ServiceRuntime): boolean {
  const {state} = service;
  return (
    state === 'STOP_FAILED' || state === 'STARTED' || state === 'STARTING' || state === 'STOPPING'
  );
}
