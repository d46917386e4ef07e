/**
 * Decides when a proposed configuration may become active on this node (docs/reference/rules.md).
 * Every other node must either be off, or have passed through these steps:
 * 1. `loaded`: It has the same files.
 * 2. `proposed`: The new links work for it. Takeovers still use the old configuration.
 * 3. `decided`: It knows that all nodes have proposed. From now on, its old lease proves nothing.
 * 4. `ready`: It knows that all nodes have decided, so it no longer relies on their old leases.
 */

import {overlaps, ownLinks} from '../../config/cluster/own-link.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {proposalSteps, type ProposalReport} from '../../heartbeat/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {hasMedium} from '../../ownership/alone.ts';
import {isWritten} from '../../ownership/deadline.ts';
import {isOutdated} from '../../ownership/endings.ts';
import {hasQuorum, isExcludedAsDead} from '../../ownership/quorum.ts';
import {isMemberWritten} from '../proof/arbiter.ts';
import type {Proposal} from '../../state/change.ts';
import {isDown} from '../../state/claims.ts';
import {isAlive, isOff, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {claimOf, type Engine} from '../../state/state.ts';
import type {Awaited} from '../../state/view.ts';
import {isUnmet} from '../../ownership/skew.ts';

export function stepOf({isTried, decidedMs, isReady}: Proposal): ProposalReport['step'] {
  if (decidedMs === null) return isTried ? 'proposed' : 'loaded';
  return isReady ? 'ready' : 'decided';
}

/**
 * Returns the nodes that this node is waiting for before its next step, each with the reason. The
 * step after `ready` is to activate the proposal.
 */
export function awaited(
  engine: Engine,
  proposal: Proposal,
  step = stepOf(proposal),
): readonly Awaited[] {
  const nodes = [...engine.peers.values()].flatMap((peer): readonly Awaited[] => {
    const why = hasEnded(engine, peer, proposal) ? null : lackOf(engine, peer, {proposal, step});
    return why === null ? [] : [{node: peer.name, why}];
  });
  const own = engine.storageFault === null ? null : 'storage';
  const why =
    own ?? (step === 'ready' && nodes.length === 0 ? whyDecisionUnstored(engine, proposal) : null);
  return why === null ? nodes : [{node: engine.node, why}, ...nodes];
}

/** Returns why the peer has not reached `step` of the proposal yet, or null if it has. */
function lackOf(
  engine: Engine,
  peer: PeerRuntime,
  {proposal, step}: {readonly proposal: Proposal; readonly step: ProposalReport['step']},
): Awaited['why'] | null {
  const {configReport: report} = peer;
  const {config, sinceMs, newsMs} = proposal;
  const isBeside = report !== null && engine.nowMs - report.besideMs < engine.config.timing.deadMs;
  if (isUnmet(engine, peer)) return peer.state === 'joining' ? 'answer' : null;
  if (report === null || !(isAlive(peer) || isBeside)) return 'silent';
  const isInForce = report.digest === config.digest && report.proposal === null;
  if (!isInForce && report.proposal?.digest !== config.digest) return 'files';
  // Require a report that is newer than the proposal. Otherwise the change could be decided with a
  // node that has just died, and would then block the takeover of its services.
  if (report.atMs < newsMs) return 'answer';
  if (report.proposal === null) return null;
  const isReached =
    report.besideMs >= sinceMs || keepsLink(engine.config, config, engine.node, peer);
  if (!isReached && proposal.decidedMs === null) return 'links';
  if (report.proposal.step === 'loaded' && step !== 'loaded') {
    if (peer.unfit) return 'storage';
    return engine.nowMs - newsMs > engine.config.timing.beatMs ? 'links' : 'answer';
  }
  return proposalSteps.indexOf(report.proposal.step) < proposalSteps.indexOf(step)
    ? 'answer'
    : null;
}

/**
 * Returns true if at least one existing link to the peer survives the change. If all links are new,
 * they must be tested before the change is decided.
 */
function keepsLink(
  before: ClusterConfig,
  after: ClusterConfig,
  node: NodeName,
  peer: PeerRuntime,
): boolean {
  const isKept = (one: NodeName): boolean =>
    ownLinks(after, one).some((link) => ownLinks(before, one).some((old) => overlaps(old, link)));
  return after.links.length === 0 || isKept(node) || isKept(peer.name);
}

/** Returns true if the change need not wait for the peer, because the peer runs nothing. */
function hasEnded(engine: Engine, peer: PeerRuntime, {config}: Proposal): boolean {
  return config.nodes.includes(peer.name)
    ? runsNothing(engine, peer)
    : mayBeDropped(engine, peer, config);
}

/**
 * Returns true if the peer is known to be off, or if its daemon has shut down and reported every
 * service as down. A shutdown alone is not enough, because it leaves frozen services running.
 */
function runsNothing(engine: Engine, peer: PeerRuntime): boolean {
  const isDownThere = (service: ServiceRuntime): boolean =>
    !service.config.nodes.includes(peer.name) || isDown(claimOf(service, peer)?.state);
  const isEnded = isOff(peer) || (peer.left && engine.services.every(isDownThere));
  return isEnded && !isOutdated(engine, peer, 'exclusive');
}

/**
 * Returns true if `files` may remove the peer from the cluster. If this node was off during that
 * change, it has no proof of its own, and relies on a reachable node that has already applied the
 * files.
 */
export function mayBeDropped(engine: Engine, peer: PeerRuntime, files: ClusterConfig): boolean {
  if (runsNothing(engine, peer)) return true;
  if (peer.heardThisLife || isAlive(peer)) return false;
  return engine.change.inStep.some((name) => {
    const other = engine.peers.get(name);
    return other !== undefined && isAlive(other) && other.configReport?.digest === files.digest;
  });
}

/**
 * Returns why the decision has not yet been stored on the old heartbeat disks or witness, or null
 * if it is stored or need not be. A node that returns with the old files looks for our lease there.
 * So the decision must be stored first if a node is off, or if this node will stop writing there.
 */
function whyDecisionUnstored(engine: Engine, proposal: Proposal): Awaited['why'] | null {
  const {config, peers} = engine;
  const ended = [...peers.values()].filter((peer) => hasEnded(engine, peer, proposal));
  if (ended.length === 0 && leasesKey(config) === leasesKey(proposal.config)) return null;
  const isMarked =
    isWritten(engine, proposal.decidedMs ?? Infinity) ||
    (config.arbiter !== null && isMemberWritten(engine));
  if (isMarked) return null;
  if (hasMedium(engine)) return 'answer';
  const mayReturn = ended.some(
    (peer) => !isExcludedAsDead(engine, peer) && proposal.config.nodes.includes(peer.name),
  );
  const hasLease = config.disks.length > 0 || config.arbiter !== null;
  return mayReturn && (hasLease || hasQuorum(engine) === false) ? 'storage' : null;
}

function leasesKey({disks, arbiter}: ClusterConfig): string {
  const slots = disks.map(({id, device, slotBlock}) => [id, [...device], [...slotBlock]]);
  return JSON.stringify([slots, arbiter?.endpoints, arbiter?.prefix]);
}
