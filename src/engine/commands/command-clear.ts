/**
 * Handles the commands with which an operator corrects the daemon's record of a service:
 * `ha clear`, and OpenHA's `force-start` and `force-stop` (the verb `declare`).
 *
 * For example, the stop of `web` has failed on node1, so no other node may start it. The operator
 * ends its processes by hand and runs `ha clear web --confirm-stopped`, which takes `web` out of
 * the state STOP_FAILED.
 *
 * `asked` identifies the request to reply to and its sender. A *probe* checks whether the service's
 * resources are up.
 */

import {killSuspended} from '../resources/suspension.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {announceService} from '../../state/reports.ts';
import {assumeStoppedOnUnreachablePeers} from '../directives/obey-service.ts';
import {answer, cause, persistChanged, reply} from '../../state/emit.ts';
import {forgetFailbacks} from '../service/failback.ts';
import {confirmProbes, noteFreezeEnded} from '../service/probe-freshness.ts';
import {sendEvent} from '../service/machine.ts';
import {peerRunningService} from '../service/whereabouts.ts';
import {requestProbe} from '../service/plans.ts';
import type {Engine} from '../../state/state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Command, CommandSender} from '../../state/commands.ts';
import {takeOwnership} from '../../ownership/epoch.ts';
import {setFailureMark} from '../service/failed-start.ts';
import {forgetRetired} from '../inventory/update-items.ts';

/**
 * Handles `ha clear`, which forgets the service's failures on this node. STOP_FAILED is cleared
 * only with `--confirm-stopped`, and only if the last probe did not find the service running.
 */
export function onClear(
  engine: Engine,
  service: ServiceRuntime,
  confirmStopped: boolean,
  asked: CommandSender,
): void {
  const {name} = service.config;
  if (confirmStopped && service.state === 'STOP_FAILED' && service.probe?.state === 'up') {
    requestProbe(engine, service);
    const again = `ha stop ${name} --node ${engine.node}`;
    const text =
      `the last check found ${name} still running on ${engine.node}; ` +
      'the service stays STOP_FAILED until a check finds it down';
    reply(engine, asked.id, answer(exitCodes.unsafe, `${text}; to stop it: ${again}`));
    return;
  }
  if (!confirmStopped && service.state === 'STOP_FAILED') {
    requestProbe(engine, service);
    const command = `ha clear ${name} --confirm-stopped`;
    const hint =
      `${name} failed to stop on ${engine.node}, and might still run there. If you have ` +
      `checked that it does not, run: ${command}`;
    reply(engine, asked.id, answer(exitCodes.unsafe, hint));
    return;
  }
  const why = cause('cleared', `cleared by ${asked.actor}`);
  service.takenOverAtMs = null;
  service.restarts.clear();
  setFailureMark(service, null);
  forgetFailbacks(service);
  service.ready.dueMs = 0;
  // The operator's confirmation also covers the unreachable nodes and the resources that were
  // removed from the configuration. Without it, `noteFreezeEnded` requires fresh probes before a
  // start.
  if (confirmStopped) {
    assumeStoppedOnUnreachablePeers(engine, service);
    confirmProbes(engine, service);
    forgetRetired(engine, service);
  } else noteFreezeEnded(engine, service);
  sendEvent(engine, service, {type: 'clear', confirmStopped, cause: why});
  persistChanged(engine, service);
  const runner = peerRunningService(engine, service) ?? engine.node;
  const here = service.config.flex === undefined ? '' : ` on ${engine.node}`;
  const where = runner === engine.node ? here : ` on ${engine.node}, and runs on ${runner}`;
  reply(engine, asked.id, answer(exitCodes.done, `${name} is ${service.state}${where}`));
}

/**
 * Handles OpenHA's `force-start` and `force-stop`, with which the operator tells the daemon the
 * state of the service. No script is called.
 */
export function onDeclare(
  engine: Engine,
  service: ServiceRuntime,
  running: boolean,
  asked: CommandSender,
): void {
  const word = running ? 'STARTED' : 'STOPPED';
  const why = cause('declared', `declared ${word} by ${asked.actor}`);
  if (running && peerRunningService(engine, service, ['STARTING', 'STARTED']) !== null) {
    reply(
      engine,
      asked.id,
      answer(exitCodes.unsafe, `${service.config.name} runs on another node`),
    );
    return;
  }
  // Like a real start, the declaration makes this node the service's owner, under a new epoch.
  if (running) takeOwnership(service);
  const changed = sendEvent(engine, service, {type: 'declare', running, cause: why});
  const exit = changed || service.state === word ? exitCodes.done : exitCodes.failed;
  persistChanged(engine, service);
  announceService(engine, service);
  reply(engine, asked.id, answer(exit, `${service.config.name} is ${service.state}`));
}

/**
 * Handles a command that would declare the state of a suspended service, whose processes were
 * paused when this node's lease expired. Returns true if it was such a command. Declaring the
 * service as running is refused, because only the ownership rules may resume it. Declaring it as
 * stopped kills the paused processes.
 */
export function handleDeclareIfSuspended(
  engine: Engine,
  service: ServiceRuntime,
  command: Command,
  {id, actor}: CommandSender,
): boolean {
  const declares =
    command.verb === 'declare' || (command.verb === 'clear' && command.confirmStopped);
  if (!declares || service.lease.suspension === null || service.state !== 'UNKNOWN') return false;
  const {name} = service.config;
  const what = `${name} is suspended on ${engine.node}`;
  if (command.verb === 'declare' && command.running) {
    const text =
      `${what}. It resumes automatically if no other node has run it in the meantime. For ` +
      `details, run: ha explain ${name}`;
    reply(engine, id, answer(exitCodes.unsafe, text));
    return true;
  }
  killSuspended(engine, service, cause('operator-order', `declared STOPPED by ${actor}`));
  reply(engine, id, answer(exitCodes.done, `${what}, so its processes are killed`));
  return true;
}
