/**
 * Decides when a proposed configuration may become active on this node (docs/reference/rules.md).
 *
 * The nodes must switch together, because a takeover relies on leases: a node renews its lease on
 * the heartbeat disks or the witness, and its peers conclude from an expired lease that it has
 * stopped its services. A node that switches to other disks or times may let its old lease expire
 * while its services keep running, so its peers must know of the switch beforehand.
 *
 * Every other node must either be known to run nothing, or have passed through these steps:
 * - `loaded`: It has the same files.
 * - `proposed`: The new links work for it. Takeovers still use the old configuration.
 * - `decided`: It knows that all nodes have proposed. Its peers must now expect it to switch, so
 *   they no longer take the expiry of its old lease as proof that it has stopped.
 * - `ready`: It knows that all nodes have decided, so it no longer relies on their old leases.
 */

import {overlaps, ownLinks} from '../../config/cluster/own-link.ts';
import {isLeasedByMajority} from '../../config/times/inequalities.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {proposalSteps, type ProposalReport} from '../../heartbeat/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {hasStore} from '../../ownership/alone.ts';
import {isReportStored} from '../../ownership/deadline.ts';
import {isEndingOutdated} from '../../ownership/outdated-endings.ts';
import {hasQuorum, isAnswering, isExcludedAsDead} from '../../ownership/quorum.ts';
import type {Proposal} from '../../state/change.ts';
import {isDown} from '../../state/reports.ts';
import {isAlive, isOff, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import type {Awaited} from '../../state/view.ts';
import {isUnmet} from '../../ownership/skew.ts';
import {hasStores, storesOf} from '../../lease/groups.ts';

/** Returns the step that this node has reached. `hasPassedTrial` means that the new links work. */
export function stepOf({hasPassedTrial, decidedMs, isReady}: Proposal): ProposalReport['step'] {
  if (decidedMs === null) return hasPassedTrial ? 'proposed' : 'loaded';
  return isReady ? 'ready' : 'decided';
}

/**
 * Returns the nodes that keep this node from leaving `step`. If the list is empty, it may advance,
 * or after `ready` activate the proposal. The list can include this node itself. Each entry says
 * why:
 * - `silent`: The node is unreachable, but not known to be off.
 * - `files`: It has not loaded the same files.
 * - `links`: The new links do not work for it.
 * - `storage`: It cannot save the change, locally or on the heartbeat disks or witness.
 * - `answer`: Nothing is wrong, but its next heartbeat or a pending write has not arrived yet.
 */
export function awaited(
  engine: Engine,
  proposal: Proposal,
  step = stepOf(proposal),
): readonly Awaited[] {
  const nodes = [...engine.peers.values()].flatMap((peer): readonly Awaited[] => {
    const why = needNotAgree(engine, peer, proposal)
      ? null
      : whyPeerIsBehind(engine, peer, {proposal, step});
    return why === null ? [] : [{node: peer.name, why}];
  });
  const own = engine.storageFault === null ? null : 'storage';
  const why =
    own ?? (step === 'ready' && nodes.length === 0 ? whyDecisionUnstored(engine, proposal) : null);
  return why === null ? nodes : [{node: engine.node, why}, ...nodes];
}

/** Returns why the peer has not reached `step` of the proposal yet, or null if it has. */
function whyPeerIsBehind(
  engine: Engine,
  peer: PeerRuntime,
  {proposal, step}: {readonly proposal: Proposal; readonly step: ProposalReport['step']},
): Awaited['why'] | null {
  const {configReport: report} = peer;
  const {config, sinceMs, reportsValidFromMs} = proposal;
  // `extraLinkHeardMs` is when the peer was last heard on a link outside the active configuration,
  // such as one of the proposed links.
  const isHeardOnExtraLink =
    report !== null && engine.nowMs - report.extraLinkHeardMs < engine.config.timing.deadMs;
  // A peer that has never been seen may not be installed yet, so wait only for its first chance to
  // join.
  if (isUnmet(engine, peer)) return peer.state === 'joining' ? 'answer' : null;
  if (report === null || !(isAlive(peer) || isHeardOnExtraLink)) return 'silent';
  const hasActivated = report.digest === config.digest && report.proposal === null;
  if (!hasActivated && report.proposal?.digest !== config.digest) return 'files';
  // Require a report that is newer than the proposal. Otherwise the change could be decided with a
  // node that has just died, and would then block the takeover of its services.
  if (report.atMs < reportsValidFromMs) return 'answer';
  // The peer has already activated the new configuration.
  if (report.proposal === null) return null;
  const areLinksTested =
    report.extraLinkHeardMs >= sinceMs || needsNoLinkTest(engine.config, config, engine.node, peer);
  if (!areLinksTested && proposal.decidedMs === null) return 'links';
  // The peer has not left the first step. Either it cannot write its state (`unfit`), or, if this
  // lasts longer than a heartbeat interval, the new links do not work for it.
  if (report.proposal.step === 'loaded' && step !== 'loaded') {
    if (peer.unfit) return 'storage';
    return engine.nowMs - reportsValidFromMs > engine.config.timing.beatMs ? 'links' : 'answer';
  }
  return proposalSteps.indexOf(report.proposal.step) < proposalSteps.indexOf(step)
    ? 'answer'
    : null;
}

/**
 * Returns true if the links to the peer need no test before the change is decided. That is so if
 * this node or the peer keeps one of its current links, or if the new configuration has no links.
 */
function needsNoLinkTest(
  before: ClusterConfig,
  after: ClusterConfig,
  node: NodeName,
  peer: PeerRuntime,
): boolean {
  const isKept = (one: NodeName): boolean =>
    ownLinks(after, one).some((link) => ownLinks(before, one).some((old) => overlaps(old, link)));
  return after.links.length === 0 || isKept(node) || isKept(peer.name);
}

/**
 * Returns true if the change need not wait for the peer, because the peer is down and runs nothing.
 */
function needNotAgree(engine: Engine, peer: PeerRuntime, {config}: Proposal): boolean {
  return config.nodes.includes(peer.name)
    ? runsNothing(engine, peer) && !isMissedForQuorum(engine, peer, config)
    : mayRemoveNode(engine, peer, config);
}

/**
 * Returns true if the configuration `files` makes quorum the lease, and this node has no majority
 * without the peer. The change would then stop the services of this node.
 */
function isMissedForQuorum(engine: Engine, peer: PeerRuntime, files: ClusterConfig): boolean {
  const isNew = isLeasedByMajority(files) && !isLeasedByMajority(engine.config);
  if (!isNew || isExcludedAsDead(engine, peer)) return false;
  const members = [...engine.peers.values()].filter(({name}) => files.nodes.includes(name));
  const voters = files.nodes.length - members.filter((one) => isExcludedAsDead(engine, one)).length;
  return members.filter(isAnswering).length + 1 <= voters / 2;
}

/**
 * Returns true if the peer is known to be off, or if its daemon has shut down and reported every
 * service as down. A shutdown alone is not enough, because it leaves frozen services running.
 */
function runsNothing(engine: Engine, peer: PeerRuntime): boolean {
  const isDownThere = (service: ServiceRuntime): boolean =>
    !service.config.nodes.includes(peer.name) || isDown(reportOf(service, peer)?.state);
  const isShutDown = isOff(peer) || (peer.left && engine.services.every(isDownThere));
  // That knowledge is outdated if the peer could have returned unnoticed since.
  return isShutDown && !isEndingOutdated(engine, peer, 'exclusive');
}

/**
 * Returns true if the configuration `files` may remove the peer from the cluster. Normally this
 * node must know that the peer runs nothing.
 *
 * There is one exception. Suppose that node3 was removed while this node was off. This node then
 * knows nothing about node3, but it may rely on a reachable node that already uses `files`, because
 * that node has made the same check.
 */
export function mayRemoveNode(engine: Engine, peer: PeerRuntime, files: ClusterConfig): boolean {
  if (runsNothing(engine, peer)) return true;
  if (peer.wasEverConnected || isAlive(peer)) return false;
  // `peersSameAtLastExit` lists the nodes that had our configuration when our previous daemon
  // exited. If one of them now uses `files`, then `files` is newer than our configuration.
  return engine.change.peersSameAtLastExit.some((name) => {
    const other = engine.peers.get(name);
    return other !== undefined && isAlive(other) && other.configReport?.digest === files.digest;
  });
}

/**
 * Checks that this node's step `decided` is stored on the old heartbeat disks or witness. A node
 * that returns with the old files reads our lease there, and must learn that its expiry means
 * nothing. Returns:
 * - null if the decision is stored or need not be,
 * - `answer` if the disks or the witness work, so that the write is only pending,
 * - `storage` if the decision is needed there but cannot be written.
 */
function whyDecisionUnstored(engine: Engine, proposal: Proposal): Awaited['why'] | null {
  const {config, peers} = engine;
  const downPeers = [...peers.values()].filter((peer) => needNotAgree(engine, peer, proposal));
  // Nothing need be stored if all nodes take part, and the leases stay where they are.
  if (downPeers.length === 0 && leasesKey(config) === leasesKey(proposal.config)) return null;
  if (isReportStored(engine, proposal.decidedMs ?? Infinity)) return null;
  if (hasStore(engine)) return 'answer';
  // The write is impossible. That blocks the change only if a member that is down may return, and
  // could then take over on an expired lease or because this node lacks the quorum.
  const mayReturn = downPeers.some(
    (peer) => !isExcludedAsDead(engine, peer) && proposal.config.nodes.includes(peer.name),
  );
  return mayReturn && (hasStores(config) || hasQuorum(engine) === false) ? 'storage' : null;
}

/** Returns a string that is equal for configurations that store the leases in the same places. */
function leasesKey(config: ClusterConfig): string {
  const slots = storesOf(config).map(({id, device, slotBlock}) => [
    id,
    [...device],
    [...slotBlock],
  ]);
  return JSON.stringify(slots);
}
