/**
 * Moves a service if its clients cannot reach it on this node. The move is an automatic switchover.
 * It happens after clients have been unable to reach this node for some time, while they could
 * reach another node of the service. This waiting time doubles after each such move. The service
 * moves back only with `failback = auto`.
 *
 * `service.reach` describes the clients' access to this node. `isUnreachableNow` is true while the
 * access is down, and `sinceMs` is since when this node has reported it as down. The report
 * outlasts a short recovery.
 */

import {backoff} from '../../base/common/backoff.ts';
import {isAcross} from '../../config/times/sites.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {cause, notice, record} from '../../state/emit.ts';
import {moveAway} from './companions.ts';
import {chooseTarget} from './hand-over.ts';
import {abortPlan} from './plans.ts';
import {
  recentMoveCount,
  noteMove,
  reachOn,
  noteWhyUnreachableStays,
  noteLeaving,
} from '../placement/client-reach.ts';
import {whyParentForbidsNode, placedNodes} from '../placement/relations.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {whyNoAutomaticMove, isBusy} from './automatic-move.ts';
import {trackFault} from '../../state/tracking.ts';

/** The longest wait before a move, in ms. */
const moveDelayMsMax = 3_600_000;

/** Moves a service that runs on this node if its clients cannot reach it here. */
export function followClients(engine: Engine, service: ServiceRuntime): void {
  const {reach} = service;
  // `engine.moves` lists the unfinished switchovers that move several services together.
  if (service.state !== 'STARTED' || engine.moves.length > 0) return;
  // The service still runs here, so clear the flag that an earlier `move` may have set.
  noteLeaving(service, false);
  if (reach.sinceMs === null) return;
  const busy = isBusy(engine, service) ? 'another action is running' : null;
  const whyStay = whyNoAutomaticMove(engine, service) ?? busy;
  // `target` is the index of the node to move to, or the reason to stay as text.
  const target = whyStay === null ? betterNode(engine, service) : whyStay;
  if (typeof target === 'string') {
    const detail = `${reach.detail}; the service stays on this node: ${target}`;
    return noteWhyUnreachableStays(service, cause('clients-cut-off', detail));
  }
  const next = service.config.nodes[target]!;
  // The service moves after a delay. The delay counts from the latest of these three times:
  // - when clients became able to reach the target node (`servedMs`),
  // - when clients became unable to reach this node (`reach.sinceMs`),
  // - when the service started here (`service.sinceMs`).
  const servedMs = reach.heard.get(next)?.sinceMs ?? engine.nowMs;
  // `service.sinceMs` matters if an operator starts the service here on purpose, while clients
  // cannot reach this node. The service then stays for the full delay, instead of moving at once.
  const outMs = Math.max(reach.sinceMs, service.sinceMs);
  const dueMs = Math.max(outMs, servedMs) + moveDelayMs(engine, service);
  if (engine.nowMs < dueMs) {
    const plan = `the service will move to ${next}, where clients can reach it`;
    const detail = `${reach.detail}; if this lasts, ${plan}`;
    return noteWhyUnreachableStays(service, cause('clients-cut-off', detail), dueMs);
  }
  // The move is due. But if the clients' connection to this node comes and goes, move only at a
  // moment when it is down, so that the move interrupts no client.
  if (reach.isUnreachableNow) move(engine, service, target);
}

/**
 * Returns how many ms to wait before moving the service to a node that clients can reach. The wait
 * doubles with each recent move. It is at least one dead time, because the same fault could have
 * cut off the target node too, and the target needs that long to notice and report the fault. If
 * the cause is a failed `[track#N]` check, the wait grows only up to `hold_down`, because such a
 * check already has its own failure threshold against flapping.
 */
function moveDelayMs({nowMs, config}: Engine, service: ServiceRuntime): number {
  const {reach} = service;
  const {deadMs, holdDownMsMax} = config.timing;
  const leastMs = Math.max(service.config.track?.delayMs ?? 0, deadMs);
  const mostMs = trackFault(service, 'any') === null ? moveDelayMsMax : holdDownMsMax;
  return Math.max(leastMs, backoff(leastMs, recentMoveCount(nowMs, reach), mostMs));
}

/** Records and begins the switchover to the node with the index `target` in `nodes`. */
function move(engine: Engine, service: ServiceRuntime, target: number): void {
  const {reach, config} = service;
  const to = config.nodes[target]!;
  const lastedMs = Math.round(engine.nowMs - (reach.sinceMs ?? engine.nowMs));
  const here = `clients cannot reach the service here: ${reach.detail}`;
  const why = cause(
    'clients-elsewhere',
    `${here}; moving the service to ${to}, where clients can reach it`,
  );
  const words = config.nodes.map((node) => [node, reachOn(engine, service, node)]);
  record(engine, {
    kind: 'command',
    service: config.name,
    cause: why,
    data: {
      command: {verb: 'switch', service: config.name, to},
      actor: 'understudy',
      reach: Object.fromEntries(words),
      lastedMs,
      moves: recentMoveCount(engine.nowMs, reach),
    },
  });
  notice(engine, 'warning', service, why);
  noteMove(engine, service);
  noteLeaving(service, true);
  // Cancel a running repair, because it may be waiting for the very link that has failed.
  abortPlan(engine, service);
  moveAway(engine, service, {to, why, order: null});
}

/**
 * Returns the index in `nodes` of the best node that clients are known to reach. If there is no
 * such node, returns a text with the reasons.
 */
function betterNode(engine: Engine, service: ServiceRuntime): number | string {
  const reasons: string[] = [];
  for (const node of placedNodes(engine, service)) {
    // Never move between the main site and the disaster recovery site.
    if (node === engine.node || isAcross(service.config, engine.node, node)) continue;
    const word = reachOn(engine, service, node);
    const unmet =
      word === 'reachable'
        ? whyParentForbidsNode(service.config.placement, node)
        : reachText(node, word);
    // `unknown` is the worst result of its readiness check with which the node is still accepted.
    const target = unmet ?? chooseTarget(engine, service, node, 'unknown');
    if (typeof target === 'number') return target;
    reasons.push(typeof target === 'string' ? target : target.text);
  }
  return reasons.length === 0 ? 'no other node is configured for it' : reasons.join('; ');
}

/** Returns the message that says why clients are not known to reach `node`. */
function reachText(node: NodeName, word: 'unknown' | 'unreachable' | 'left'): string {
  return word === 'unknown'
    ? `${node} has not reported whether clients can reach it`
    : `clients cannot reach ${node} either`;
}
