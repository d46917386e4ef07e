/**
 * Handles a switchover, which the code calls a handover. The active node stops the service,
 * confirms the stop with a probe, and announces the target node in its heartbeats (`handTo`). The
 * target starts the service as if an operator had requested the start, so this also works for a
 * service that does not start automatically.
 *
 * `handTo` is the target's position in `nodes`, counted from 1, and is 0 if there is no switchover.
 *
 * Before the stop, `chooseTarget` predicts whether the target would start the service, so that a
 * switchover does not leave it down. A peer can be unsuitable in two ways. It is *unready* if it
 * reports that it may not be able to run the service, which `--force` overrides. An *obstacle*,
 * such as an affinity rule or a different configuration, cannot be overridden.
 *
 * A service's *companions* are the services that must run on the same node, and so move with it.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {siteNodes} from '../../config/times/sites.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {announceService} from '../../state/reports.ts';
import {lacksCurrentReplica, isReadReplica, isUnnamedStandby} from '../replication/status.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {isAble} from '../placement/candidates.ts';
import {unprovenPeers} from '../../ownership/peers-stopped.ts';
import {
  companionsOf,
  isUpState,
  whyDependentBlocksStop,
  placedNodes,
  whyRivalBlocksStart,
  stateOn,
  whyAffinityForbids,
} from '../placement/relations.ts';
import {answer} from '../../state/emit.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import {clientsFirst} from '../placement/with-clients.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {removed} from '../../ownership/own-conditions.ts';
import type {ReadyWord} from '../../base/common/readiness.ts';
import {plainStates} from '../../base/common/words.ts';
import {checkPeersAllowStart} from '../../ownership/instance.ts';
import {unreadyOn, byScore, unreadyText} from '../placement/ready-nodes.ts';
import {refuseIfResourceHeld} from '../../ownership/held-resources.ts';
import {whyDataStaysBehind} from '../../replica/scheme.ts';
import {schemeOf} from '../../state/service.ts';

/** The time that a switchover gets in addition to its resources' stop and start times, in ms. */
const handOverMarginMs = 30_000;

/**
 * Records the target and the deadline of a switchover. `target` is the target node's index in
 * `nodes`. The caller must then stop the service.
 */
export function beginHandOver(engine: Engine, service: ServiceRuntime, target: number): void {
  const budgetMs = service.config.resources.reduce(
    (sum, {stopMs, startMs}) => sum + stopMs + startMs,
    handOverMarginMs,
  );
  // A switchover resets the rate limit on automatic takeovers.
  service.takenOverAtMs = null;
  service.handTo = target + 1;
  service.handUntilMs = engine.nowMs + budgetMs;
}

/**
 * Cancels a switchover because the target node cannot take the service. The service is started here
 * again, even if it does not normally start automatically.
 */
export function cancelHandOverAndRestart(engine: Engine, service: ServiceRuntime): void {
  if (service.handTo === 0) return;
  service.pendingStart.give('restart');
  endHandOver(engine, service);
}

/**
 * Ends a switchover, so that this node stops announcing a target node. From now on, the usual rules
 * decide where the service starts.
 */
export function endHandOver(engine: Engine, service: ServiceRuntime): void {
  service.handTo = 0;
  service.handUntilMs = null;
  announceService(engine, service);
}

/**
 * Chooses the target of a switchover, and returns its index in `nodes`. If no move is possible or
 * needed, returns the reply for the operator instead.
 *
 * `to` is the node that the operator has named, if any. `worst` is the lowest readiness that the
 * target may report, in the order `ready`, `unknown`, `behind`, `not-ready`.
 */
export function chooseTarget(
  engine: Engine,
  service: ServiceRuntime,
  to: NodeName | null,
  worst: ReadyWord,
): number | ReturnType<typeof answer> {
  const {nodes, name} = service.config;
  if (service.config.removed === true) {
    return answer(exitCodes.failed, `${name}: ${removed.cause.detail}. Run: ha stop ${name}`);
  }
  if (to === engine.node) return answer(exitCodes.done, `${name} runs on ${to} already`);
  if (to !== null && !nodes.includes(to)) {
    return answer(
      exitCodes.noSuch,
      `${to} is not configured to run ${name}; the configured nodes are: ${nodes.join(' ')}`,
    );
  }
  if (to !== null && isReadReplica(service, to)) {
    const way = `To let it become the primary, remove it from read_replicas in ${name}.conf`;
    return answer(exitCodes.failed, `${to} is a read replica of ${name}. ${way}`);
  }
  if (to !== null && isUnnamedStandby(service, to)) {
    const what = `${to} has not become the synchronous standby of ${name}`;
    return answer(exitCodes.unsafe, `${what}. To see its replica: ha status ${name}`);
  }
  if (lacksCurrentReplica(service, to)) {
    const replicas = targetsOf(engine, service, to).filter(isAlive);
    const isStuck = ({name: node}: PeerRuntime): boolean =>
      unreadyOn(engine, service, node)?.word === 'not-ready';
    const way =
      replicas.length > 0 && replicas.every(isStuck)
        ? 'To move the service anyway, you must accept ' +
          `the loss of data: ha stop ${name}; ha start ${name} --node NODE --force`
        : 'Try again when a replica has caught up';
    const status = `ha status ${name}`;
    const what = `no other node has all of the data of ${name}. To see the replicas: ${status}`;
    return answer(exitCodes.unsafe, `${what}. ${way}`);
  }
  // Take the first peer that can run the service and those that must move with it. `--force` can
  // override a failed readiness check (`unready`), but not an `obstacle`.
  const group = [service, ...companionsOf(engine, service)];
  const reasons: string[] = [];
  let forceHint = '';
  for (const peer of targetsOf(engine, service, to)) {
    const unready = whyGroupUnready(engine, group, {node: peer.name, worst});
    const obstacle = firstObstacle(engine, group, peer);
    if (obstacle === null && unready === null) return nodes.indexOf(peer.name);
    const words = group.map((one) => unreadyOn(engine, one, peer.name)?.word);
    // A replica that is only behind catches up by itself, so `--force` is not suggested for it.
    // Nor is it for a database, whose standby is not promoted without the primary's last writes.
    const mayForce = obstacle === null && service.ready.election === undefined;
    if (mayForce && (words.includes('not-ready') || !words.includes('behind')))
      forceHint ||= `. To move it anyway: ha switch ${name} --to ${peer.name} --force`;
    reasons.push(obstacle ?? unready!);
  }
  // No peer qualifies. Explain why, and suggest a command that would work.
  const site = siteNodes(service.config, engine.node);
  const why = reasons.length === 0 ? noOtherNodeText(service, site) : reasons.join('; ');
  const requiredService = service.config.placement.hardAffinity.find((other) =>
    isUpState(stateOn(engine, other, engine.node)),
  );
  const way =
    requiredService === undefined
      ? ''
      : `; to move it together with ${requiredService}: ha switch ${requiredService}`;
  return answer(exitCodes.failed, `no node can take ${name}: ${why}${way}${forceHint}`);
}

/**
 * Returns the possible targets of a switchover, the best one first. A node at the other site is
 * included only if `to` names it.
 */
export function targetsOf(
  engine: Engine,
  service: ServiceRuntime,
  to: NodeName | null,
): readonly PeerRuntime[] {
  const site = siteNodes(service.config, engine.node);
  return clientsFirst(engine, service, byScore(service, placedNodes(engine, service)))
    .filter((node) => (to === null ? site.includes(node) : node === to))
    .filter((node) => !isReadReplica(service, node))
    .flatMap((node) => engine.peers.get(node) ?? []);
}

/**
 * Returns why the node is not ready for some service in `group`, or null if it is ready for all.
 */
function whyGroupUnready(
  engine: Engine,
  group: readonly ServiceRuntime[],
  asked: {readonly node: NodeName; readonly worst: ReadyWord},
): string | null {
  for (const service of group) {
    const why = unreadyText(engine, service, asked);
    if (why !== null) return service === group[0] ? why : `for ${service.config.name}, ${why}`;
  }
  return null;
}

/**
 * Returns the message for a service that has no other node at this site. A move to the other site
 * needs an explicit `--to`.
 */
function noOtherNodeText(
  {config: {name, nodes}}: ServiceRuntime,
  site: readonly NodeName[],
): string {
  const other = nodes.find((node) => !site.includes(node));
  const alone = 'no other node is configured to run it';
  return other === undefined
    ? alone
    : `${alone} at this site. To move it to the other site: ha switch ${name} --to ${other}`;
}

/** Returns why `peer` cannot take all services in `group`, which move together. Null if it can. */
export function firstObstacle(
  engine: Engine,
  group: readonly ServiceRuntime[],
  peer: PeerRuntime,
): string | null {
  const coming = group.map(({config}) => config.name);
  for (const service of group) {
    const {name, nodes} = service.config;
    const beside = `${name} must run on the same node as ${coming[0]!}, but ${name}`;
    // The caller has checked that the main service, `group[0]`, can leave. Check the others here.
    if (service !== group[0]) {
      if (service.state !== 'STARTED') return `${beside} is ${service.state} here`;
      if (!nodes.includes(peer.name)) return `${beside} is not configured for ${peer.name}`;
      const needed = whyDependentBlocksStop(engine, service, {moves: true});
      if (needed !== null) return needed;
      if (lacksCurrentReplica(service, peer.name))
        return `${beside} has data here that ${peer.name} lacks`;
    }
    if (isUnnamedStandby(service, peer.name))
      return `${peer.name} is not the synchronous standby of ${name}`;
    const why =
      whyAffinityForbids(engine, service.config, peer.name, coming) ??
      whyStartRefused(engine, service, peer.name);
    if (why !== null) return why;
    if (!isAble(engine, service, peer)) return whyNoCandidate(service, peer);
  }
  return null;
}

/**
 * Checks that `target` has the same configuration as the service's other reachable nodes. If not,
 * `target` would refuse to start the service, and a move would leave the service down. Returns the
 * message for that case, or null.
 */
function whyConfigDiffers(
  engine: Engine,
  service: ServiceRuntime,
  target: NodeName,
): string | null {
  const digests = new Map([[engine.node, engine.config.digest]]);
  for (const peer of engine.peers.values()) {
    if (isAlive(peer)) digests.set(peer.name, peer.configDigest);
  }
  const wanted = digests.get(target);
  if (wanted === undefined) return null;
  const other = service.config.nodes.find((node) => (digests.get(node) ?? wanted) !== wanted);
  if (other === undefined) return null;
  return (
    `${target} would refuse to start it, because the configurations of ${target} and ${other} ` +
    'differ. To see the differences: ha check'
  );
}

/**
 * Returns why `target` could not start the service after a move. For example, a third node is
 * unreachable, and there is no proof that it does not run the service. Returns null if nothing
 * prevents the start.
 */
function whyStartRefused(engine: Engine, service: ServiceRuntime, target: NodeName): string | null {
  const why =
    whyConfigDiffers(engine, service, target) ??
    whyDataStaysBehind(schemeOf(service), service.ready.heard.get(target)?.checks ?? []) ??
    whyRivalBlocksStart(engine, service.config.name, target);
  if (why !== null) return why;
  // Another service may still hold one of this service's resources.
  const held = refuseIfResourceHeld({
    engine,
    service,
    reading: new TurnEvidence(engine),
    isElsewhere: true,
  });
  if (held !== null) return `${target} would refuse to start it: ${held.cause.detail}`;
  // A clone (`flex`), which runs on several nodes at once, has its own rule about the other nodes.
  // That rule replaces the checks below.
  if (service.config.flex !== undefined) {
    const passed = checkPeersAllowStart({engine, service, reading: new TurnEvidence(engine)});
    return passed.ok ? null : `${target} would refuse to start it: ${passed.cause.detail}`;
  }
  // A node that was shut down with `--keep` may have left the service running.
  const otherNodes = service.config.nodes.filter((node) => node !== target);
  const inMaintenance = otherNodes.find(
    (node) => (engine.peers.get(node)?.keepingUntilMs ?? null) !== null,
  );
  if (inMaintenance !== undefined) {
    return (
      `${target} would refuse to start it, because ${inMaintenance} is in maintenance and ` +
      'might be running the service'
    );
  }
  // Every unreachable third node needs a proof that it does not run the service.
  const reading = new TurnEvidence(engine);
  const unproven = unprovenPeers(engine, service, {reading, target});
  const third = unproven.find(({peer}) => peer.name !== target);
  return third === undefined
    ? null
    : `${target} would refuse to start it: ${(third.weak ?? third.judged.verdict).cause.detail}`;
}

/**
 * Returns why `peer` cannot take the service. If the peer is not alive, the text gives only the
 * state of the peer, because what it last reported about the service may be outdated.
 */
function whyNoCandidate(service: ServiceRuntime, peer: PeerRuntime): string {
  if (peer.state === 'left') return `${peer.name} has left`;
  if (!isAlive(peer)) return `${peer.name} is ${peer.state}`;
  const {state = 'UNKNOWN', unable = false, handTo = 0} = reportOf(service, peer) ?? {};
  const mode = peer.drained ? ', drained' : peer.frozen ? ', frozen' : '';
  const {name} = service.config;
  if (handTo !== 0) return `${peer.name} has just moved ${name} here: try again in a moment`;
  const why = unable
    ? ` and cannot be started now. To see why: ha explain ${name} --node ${peer.name}`
    : '';
  return `${peer.name} is ${peer.state}${mode}, ${name} is ${plainStates(state)} there${why}`;
}
