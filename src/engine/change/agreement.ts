/**
 * Says when a proposed configuration may go in force on this node (docs/reference/rules.md). Every
 * other node must be off, or have taken each of these steps: 1. `loaded`: it has the same files. 2.
 * `proposed`: the new links work for it. The old configuration still proves a takeover. 3.
 * `decided`: it has heard that of all nodes. From now on its old lease proves nothing. 4. `ready`:
 * it has heard that all nodes have decided, so it relies on no old lease of theirs.
 */

import {overlaps, ownLinks} from '../../config/cluster/own-link.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {proposalSteps, type ProposalReport} from '../../heartbeat/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {hasMedium} from '../../ownership/alone.ts';
import {isWritten} from '../../ownership/deadline.ts';
import {isOutdated} from '../../ownership/endings.ts';
import {hasQuorum, isCountedOut} from '../../ownership/quorum.ts';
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

/** The nodes that keep this node from its next step. After `ready`, that is to use the proposal. */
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
  const why = own ?? (step === 'ready' && nodes.length === 0 ? unmarked(engine, proposal) : null);
  return why === null ? nodes : [{node: engine.node, why}, ...nodes];
}

function lackOf(
  engine: Engine,
  peer: PeerRuntime,
  {proposal, step}: {readonly proposal: Proposal; readonly step: ProposalReport['step']},
): Awaited['why'] | null {
  const {configReport: word} = peer;
  const {config, sinceMs, newsMs} = proposal;
  const isBeside = word !== null && engine.nowMs - word.besideMs < engine.config.timing.deadMs;
  if (isUnmet(engine, peer)) return peer.state === 'joining' ? 'answer' : null;
  if (word === null || !(isAlive(peer) || isBeside)) return 'silent';
  const isInForce = word.digest === config.digest && word.proposal === null;
  if (!isInForce && word.proposal?.digest !== config.digest) return 'files';
  // A node that has died a moment ago must not get a change decided that blocks its takeover.
  if (word.atMs < newsMs) return 'answer';
  if (word.proposal === null) return null;
  const isReached = word.besideMs >= sinceMs || keepsLink(engine.config, config, engine.node, peer);
  if (!isReached && proposal.decidedMs === null) return 'links';
  if (word.proposal.step === 'loaded' && step !== 'loaded') {
    if (peer.unfit) return 'storage';
    return engine.nowMs - newsMs > engine.config.timing.beatMs ? 'links' : 'answer';
  }
  return proposalSteps.indexOf(word.proposal.step) < proposalSteps.indexOf(step) ? 'answer' : null;
}

/** False if all links to the peer are new, so that they can and must be tried first. */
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

/** True if the change need not wait for the peer. */
function hasEnded(engine: Engine, peer: PeerRuntime, {config}: Proposal): boolean {
  return config.nodes.includes(peer.name)
    ? runsNothing(engine, peer)
    : mayBeDropped(engine, peer, config);
}

/**
 * True if the peer is known to be off, or its daemon has shut down and reported every service as
 * down. A shutdown alone is not enough, because it leaves frozen services running.
 */
function runsNothing(engine: Engine, peer: PeerRuntime): boolean {
  const isDownThere = (service: ServiceRuntime): boolean =>
    !service.config.nodes.includes(peer.name) || isDown(claimOf(service, peer)?.state);
  const isEnded = isOff(peer) || (peer.left && engine.services.every(isDownThere));
  return isEnded && !isOutdated(engine, peer, 'exclusive');
}

/**
 * True if the peer may leave the cluster with `files`. A node that was off during that change has
 * no proof of its own, and relies on a living node that has put the files in force meanwhile.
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
 * A node that comes back with the old files looks for our lease where they say. So the decision is
 * left there first, if a node is off or if this node will not write there again.
 */
function unmarked(engine: Engine, proposal: Proposal): Awaited['why'] | null {
  const {config, peers} = engine;
  const ended = [...peers.values()].filter((peer) => hasEnded(engine, peer, proposal));
  if (ended.length === 0 && leasesKey(config) === leasesKey(proposal.config)) return null;
  const isMarked =
    isWritten(engine, proposal.decidedMs ?? Infinity) ||
    (config.arbiter !== null && isMemberWritten(engine));
  if (isMarked) return null;
  if (hasMedium(engine)) return 'answer';
  const mayReturn = ended.some(
    (peer) => !isCountedOut(engine, peer) && proposal.config.nodes.includes(peer.name),
  );
  const hasLease = config.disks.length > 0 || config.arbiter !== null;
  return mayReturn && (hasLease || hasQuorum(engine) === false) ? 'storage' : null;
}

function leasesKey({disks, arbiter}: ClusterConfig): string {
  const slots = disks.map(({id, device, slotBlock}) => [id, [...device], [...slotBlock]]);
  return JSON.stringify([slots, arbiter?.endpoints, arbiter?.prefix]);
}
