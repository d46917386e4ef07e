/**
 * Delays the reply to a cluster-wide command, such as `ha freeze` or `ha stop`, until every
 * reachable node has stored the resulting directive. The reply names the nodes that will learn of
 * the directive later. The reply to a stop also waits until the service has stopped on all
 * reachable nodes.
 *
 * A `mark` is a version number of the local record of directives, and `peersLackingDirectives`
 * returns the reachable peers that do not have that version yet.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';

import {moveBudgetMs} from '../service/commands-in-progress.ts';
import {stopOutcome} from '../service/command-outcomes.ts';
import {isDown} from '../../state/reports.ts';
import {answer, reply} from '../../state/emit.ts';
import {directivesAbout} from '../../state/directive-record.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Awaited} from '../../state/standing.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import type {Answer, CommandSender} from '../../state/commands.ts';
import {peersLackingDirectives} from './exchange.ts';
import {stopDirectiveWaitMs} from './obey-service.ts';
import {storesOf} from '../../lease/groups.ts';

/**
 * Registers a command whose reply `done` is sent once the reachable nodes have its directive.
 * `stops` names a service that must also have stopped by then. `dead` names a node that the command
 * confirms as dead, so that the reply does not mention it as unreachable.
 */
export function awaitNodes(
  {standing, nowMs}: Engine,
  {id}: CommandSender,
  done: Answer,
  {stops = null, dead = null}: Partial<Pick<Awaited, 'stops' | 'dead'>> = {},
): void {
  const {mark} = standing.record;
  standing.awaited = [...standing.awaited, {id, mark, startedMs: nowMs, answer: done, stops, dead}];
}

/** Sends the replies whose waiting is over. Called once per turn. */
export function sendAwaitedReplies(engine: Engine): void {
  if (engine.standing.awaited.length === 0) return;
  engine.standing.awaited = engine.standing.awaited.filter((awaited) => {
    const ended = replyIfDue(engine, awaited);
    if (ended !== null) reply(engine, awaited.id, ended);
    return ended === null;
  });
}

/**
 * Returns how long to wait for a peer to store a directive. It is long enough for a peer that has
 * just failed to be declared unreachable.
 */
export function patienceMs({config}: Engine): number {
  return 2 * Math.max(config.timing.deadMs, ...storesOf(config).map(({deadMs}) => deadMs));
}

/** Returns the reply to a waiting command, or null if it must keep waiting. */
function replyIfDue(engine: Engine, awaited: Awaited): Answer | null {
  // `late` lists the reachable peers that have not stored the directive yet.
  const late = peersLackingDirectives(engine, awaited.mark);
  if (late.length > 0 && engine.nowMs < awaited.startedMs + patienceMs(engine)) return null;
  const service = awaited.stops === null ? undefined : engine.byName.get(awaited.stops);

  const ended =
    service === undefined ? awaited.answer : stopReply(engine, service, {awaited, late});
  if (ended === null) return null;
  const absent = [...engine.peers.values()].filter(
    (peer) => !isAlive(peer) && peer.name !== awaited.dead,
  );
  const text = [
    ended.text,
    ...late.map(({name}) => `${name} is reachable, but has not acknowledged the command yet`),
    ...absent.map(
      ({name}) => `${name} is unreachable, and will receive the command when it returns`,
    ),
  ].join('\n');
  const isUnconfirmed = ended.exit === exitCodes.done && late.length > 0;
  return answer(isUnconfirmed ? exitCodes.running : ended.exit, text);
}

/** Returns the reply to a stop command, or null while the service is still stopping somewhere. */
function stopReply(
  engine: Engine,
  service: ServiceRuntime,
  {awaited, late}: {readonly awaited: Awaited; readonly late: readonly PeerRuntime[]},
): Answer | null {
  const {name, nodes} = service.config;
  const ageMs = engine.nowMs - awaited.startedMs;
  if (ageMs >= 2 * moveBudgetMs(service)) {
    return answer(exitCodes.running, `stop ${name} is still in progress`);
  }
  const directives = directivesAbout(engine.standing.record, name);
  // `here` is the outcome of the stop on this node, or null if there is none yet.
  const here = stopOutcome(service, {service: name, startedMs: awaited.startedMs});
  if (here === null && directives.length === 0) {
    return answer(exitCodes.failed, `the command to stop ${name} was cancelled in the meantime`);
  }
  if (here !== null && here.exit !== exitCodes.done) return here;
  // Look for a node on which the service is not down yet, among those that have the directive.
  const states = [...engine.peers.values()]
    .filter((peer) => isAlive(peer) && nodes.includes(peer.name) && !late.includes(peer))
    .map((peer) => ({node: peer.name, state: reportOf(service, peer)?.state}));
  const notDown = [{node: engine.node, state: service.state}, ...states].find(
    ({state}) => state !== undefined && !isDown(state),
  );
  // The service is down everywhere. If it runs on several nodes at once (`flex`), `here` describes
  // only the local instance, so the command's own reply is sent instead.
  if (notDown === undefined)
    return service.config.flex === undefined ? here : here && awaited.answer;
  // A node that still reports FROZEN_START after this long has frozen the service but refused to
  // stop it. Keep waiting unless that has happened, the stop has failed, or the directive was
  // lifted.
  const isStuck =
    notDown.state === 'FROZEN_START' && ageMs > stopDirectiveWaitMs + patienceMs(engine);
  if (notDown.state !== 'STOP_FAILED' && !isStuck && directives.length > 0) return null;
  const found = `${name} is ${notDown.state} on ${notDown.node}.`;
  const text = `${found} To see why, run: ha explain ${name}`;
  return answer(isStuck ? exitCodes.unsafe : exitCodes.failed, text);
}
