/**
 * Drives a configuration change through the steps of the agreement protocol (agreement.ts). There
 * is no leader. Each node reports its step in its heartbeats, and takes the next step once all
 * peers have reached the current one:
 * 1. `loaded`: The node has read the new files, which are now its `proposal`.
 * 2. `proposed`: The new heartbeat links work for it.
 * 3. `decided`: It knows that all nodes have proposed, and no longer takes that step back.
 * 4. `ready`: It knows that all nodes have decided. When all are ready, it activates the proposal.
 *
 * A configuration is identified by its digest. `engine.config` is the active one. A daemon that has
 * started directly with new files keeps the previous ones as `change.former`, and reverts to them
 * if it finds that its peers still use them.
 *
 * During a change, nodes with different files must still exchange heartbeats. This file therefore
 * also keeps *extra links* open beside the active ones: those of the proposal, and those of earlier
 * configurations (`formerLinks`) while some peer may still use them. A peer whose configuration
 * differs from ours is called *skewed*.
 *
 * The file keeps two records about each peer. `configReport` is the digest and the step from its
 * latest heartbeat, and drives the protocol. `greeting` says whether the peer has been found to
 * have our configuration, or may have removed this node. A start waits for that (listening.ts).
 */

import {overlaps, ownLinks, type OwnLink} from '../../config/cluster/own-link.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {decodeFrame} from '../../heartbeat/decode-frame.ts';
import type {Frame} from '../../heartbeat/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {mediaMax} from '../../base/common/limits.ts';
import {noteIncarnation} from '../../ownership/endings.ts';
import {forgetSuperseded, saveLeftOut} from '../../ownership/left-out.ts';
import {refreshSkew} from '../../ownership/skew.ts';
import {remember} from '../../ownership/epoch.ts';
import {cause, notice, record} from '../../state/emit.ts';
import type {Proposal} from '../../state/change.ts';
import {digestOf} from '../../state/peer-release.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {EngineOptions} from '../../state/ports.ts';
import type {Engine} from '../../state/state.ts';
import type {Input} from '../../state/inputs.ts';
import {followFolders} from '../service/renamed.ts';
import {admit} from './admit.ts';
import {awaited, stepOf} from './agreement.ts';
import {activeStates} from '../../base/common/words.ts';

/** How long to wait before asking the daemon again to activate a configuration, in ms. */
const activationRetryMs = 2_000;

/**
 * Handles an input about configurations: new files to propose, a heartbeat on one of the extra
 * links, or a peer's refusal of our connection.
 */
export function onConfigChangeInput(
  engine: Engine,
  input: Input & {readonly type: 'propose' | 'packet-beside' | 'turned-away'},
): void {
  if (input.type === 'packet-beside') return onExtraLinkPacket(engine, input.bytes);
  if (input.type === 'turned-away') return onConnectionRefused(engine, input.node);
  // If the new files rename a service, its scripts are already in the renamed directory.
  followFolders(engine, input.config);
  onPropose(engine, input.config);
}

/** Starts a proposal for `config`, or continues the current one if it has the same digest. */
function onPropose(engine: Engine, config: ClusterConfig, {isFromStart = false} = {}): void {
  const {change, nowMs} = engine;
  // If the operator restores the former files, the option of reverting to them must remain.
  if (change.former?.digest !== config.digest) change.former = null;
  if (change.proposal?.config.digest === config.digest) {
    change.proposal.config = config;
    return;
  }
  const steps = {hasPassedTrial: false, decidedMs: null, isReady: false};
  change.proposal = {config, sinceMs: nowMs, reportsValidFromMs: nowMs, isFromStart, ...steps};
  change.askedMs = -Infinity;
  engine.announce = true;
  resetSavedDigest(engine);
  const why = cause('config-proposed', `configuration proposed, checksum ${config.digest}`);
  const data = {digest: config.digest, before: engine.config.digest};
  record(engine, {kind: 'config', service: null, cause: why, data});
  notice(engine, 'info', null, why);
  refreshExtraLinks(engine);
}

/**
 * Ends any proposal, and updates the state that depends on the configuration. Call this after
 * `engine.config` has replaced `before`.
 */
export function onConfigActivated(engine: Engine, before: ClusterConfig): void {
  const {change, config, node, facts} = engine;
  const hasDigestChanged = before.digest !== config.digest;
  change.proposal = null;
  change.assumesSkewUntilReport = false;
  change.askedMs = -Infinity;
  if (hasDigestChanged) change.former = null;
  if (hasDigestChanged) change.peersSameAtLastExit = [];
  if (hasDigestChanged) forgetSuperseded(engine);
  resetSavedDigest(engine);
  refreshSkew(engine, hasDigestChanged ? before.nodes : []);
  // Keep the previous links open for peers that still use the previous configuration.
  const earlier = [
    ...(hasDigestChanged ? ownLinks(before, node) : []),
    ...(facts.formerLinks ?? []),
  ];
  saveFormerLinks(engine, withoutConflicts(earlier, ownLinks(config, node)));
  refreshExtraLinks(engine);
}

/**
 * Initialises the state of a change that the daemon found at its start. Call this when the engine
 * is created. With `proposed`, the daemon runs with the old files and proposes the new ones. With
 * `former`, it already runs with the new files, but may still revert to the former ones.
 */
export function beginChange(engine: Engine, {former, proposed}: EngineOptions): void {
  if (proposed !== undefined) return onPropose(engine, proposed, {isFromStart: true});
  if (former === undefined) return refreshExtraLinks(engine);
  onConfigActivated(engine, former);
  engine.change.former = former;
}

/**
 * Advances the proposal as far as the peers' reports allow. It also saves any sign that this node
 * was removed from the cluster, and reverts to the former configuration if the peers still use
 * that. Called once per turn, before the heartbeats are sent.
 */
export function advanceConfigChange(engine: Engine): void {
  const {proposal, former} = engine.change;
  saveLeftOut(engine);
  if (former !== null) revertIfPeersUseFormer(engine, former);
  if (proposal === null || engine.leaving !== 'no') return;
  const before = stepOf(proposal);
  const haveAll = (step: typeof before): boolean => awaited(engine, proposal, step).length === 0;
  // This node takes each step once all peers have reached the previous one. `hasPassedTrial` stands
  // for the step `proposed`. Only the decision is never taken back.
  proposal.hasPassedTrial = haveAll('loaded') && refusalOf(engine, proposal) === null;
  if (proposal.hasPassedTrial && haveAll('proposed')) proposal.decidedMs ??= engine.nowMs;
  proposal.isReady = proposal.decidedMs !== null && haveAll('decided');
  if (stepOf(proposal) !== before) engine.announce = true;
  if (proposal.isReady && haveAll('ready')) activate(engine, proposal.config);
}

/**
 * Returns why the proposal must not be decided, as an error and a hint, or null. The check is
 * repeated because the conditions that admitted the proposal may no longer hold.
 */
export function refusalOf(engine: Engine, proposal: Proposal): readonly [string, string] | null {
  const admission = proposal.decidedMs === null ? admit(proposal.config, engine) : null;
  return admission?.way === 'refuse' ? admission.lines : null;
}

/**
 * Reverts to the former configuration if the other nodes still use it, so that this node can take
 * over from them. This applies only to a daemon that started with new files and has not run any
 * service under them.
 */
function revertIfPeersUseFormer(engine: Engine, former: ClusterConfig): void {
  const {config, change, services} = engine;
  const reports = [...engine.peers.values()].flatMap(({configReport}) => configReport ?? []);
  // Once a peer or a local service uses the new configuration, there is no way back.
  const isUsed =
    reports.some(({digest}) => digest === config.digest) ||
    services.some(({state}) => activeStates.includes(state));
  if (isUsed || engine.peers.size === 0) {
    change.former = null;
    return resetSavedDigest(engine);
  }
  // Only a report over the network counts. A heartbeat on a shared disk may be of any age, and the
  // disks of the former configuration may hold other data by now.
  const usesFormer = ({configReport: report, wasEverConnected}: PeerRuntime): boolean =>
    report?.digest === former.digest &&
    report.proposal?.digest !== config.digest &&
    (wasEverConnected || report.extraLinkHeardMs > -Infinity);
  if ([...engine.peers.values()].some(usesFormer)) activate(engine, former);
}

/**
 * Asks the daemon to activate a configuration. Its digest is saved first, so that after a crash
 * this node does not return to a configuration that the others have abandoned.
 */
function activate(engine: Engine, {digest}: ClusterConfig): void {
  const {change, nowMs} = engine;
  if (nowMs - change.askedMs < activationRetryMs || engine.storageFault !== null) return;
  change.askedMs = nowMs;
  remember(engine, {configDigest: digest});
  engine.out.push({type: 'use-config', digest});
}

/**
 * Resets the saved digest to that of the active configuration, in case a digest was saved but never
 * activated.
 */
function resetSavedDigest(engine: Engine): void {
  const {digest} = engine.config;
  if ((engine.facts.configDigest ?? digest) !== digest) remember(engine, {configDigest: digest});
}

/** Returns the part of our heartbeats that describes the current proposal. */
export function proposalReport({change: {proposal}}: Engine): Pick<Frame, 'proposal'> {
  if (proposal === null) return {};
  return {proposal: {digest: proposal.config.digest, step: stepOf(proposal)}};
}

/**
 * Returns true if the heartbeat's configuration or proposal differs from the peer's last report.
 */
export function isConfigNews(peer: PeerRuntime, frame: Frame): boolean {
  const {configReport: report} = peer;
  return (
    report?.digest !== digestOf(frame) ||
    report.proposal?.digest !== frame.proposal?.digest ||
    report.proposal?.step !== frame.proposal?.step
  );
}

/**
 * Records the configuration and proposal that a peer reports. Call this for each of the peer's
 * heartbeats that has passed all checks.
 */
export function hearConfig(engine: Engine, peer: PeerRuntime, frame: Frame): void {
  const {incarnation, sequence, proposal = null} = frame;
  const digest = digestOf(frame);
  const {nowMs: atMs, change} = engine;
  const old = peer.configReport;
  if (old?.incarnation === incarnation && old.sequence >= sequence) return;
  const isNews = isConfigNews(peer, frame);
  const isSameProposal = old?.proposal?.digest === proposal?.digest;
  const isDecided = proposal?.step === 'decided' || proposal?.step === 'ready';
  // A decision counts as long as the proposal stays the same, even if the peer's daemon restarts
  // and reports an earlier step.
  const hasDecided = isDecided || (proposal !== null && isSameProposal && old!.hasDecided);
  const sinceMs = isSameProposal ? (old?.sinceMs ?? atMs) : atMs;
  const times = {atMs, sinceMs, extraLinkHeardMs: old?.extraLinkHeardMs ?? -Infinity};
  peer.configReport = {incarnation, sequence, ...times, digest, proposal, hasDecided};
  if (!isNews) return;
  if (!isSameProposal && proposal !== null) {
    // The peer has loaded other files, so our undecided proposal needs fresh reports from all
    // peers.
    if (change.proposal?.decidedMs === null) change.proposal.reportsValidFromMs = atMs;
    engine.announce = true;
  }
  refreshSkew(engine);
  if (engine.facts.skewed?.length === 0) saveFormerLinks(engine, []);
  refreshExtraLinks(engine);
}

/**
 * Records in `peer.greeting` whether a reachable peer has the `same` configuration as this node, or
 * an `other` one. The value `same` is final, because this node takes part in every later change.
 * The value `turned-away` (see `onConnectionRefused`) stays while the peer may have removed this
 * node.
 */
export function notePeerConfigMatch(engine: Engine, peer: PeerRuntime): void {
  const greeting = peer.isSkewed ? 'other' : peer.wasEverConnected ? 'same' : null;
  if (peer.greeting === 'same' || peer.greeting === greeting) return;
  if (peer.greeting === 'turned-away' && mayHaveRemovedUs(peer)) return;
  peer.greeting = greeting;
}

/**
 * Returns true if a reachable peer may have removed this node: it has a different configuration,
 * and does not acknowledge our heartbeats.
 */
const mayHaveRemovedUs = (peer: PeerRuntime): boolean => peer.isSkewed && !peer.proven;

/**
 * Records that a peer has refused this node's connection, which is how a removed node learns of its
 * removal. The removed node still receives the peer's multicast heartbeats, but must not take over
 * when the peer is off, because the peer would start the service too after its next boot.
 */
function onConnectionRefused(engine: Engine, node: NodeName): void {
  const peer = engine.peers.get(node);
  if (peer === undefined || peer.greeting === 'same' || peer.greeting === 'turned-away') return;
  if (isAlive(peer) && !mayHaveRemovedUs(peer)) return;
  peer.greeting = 'turned-away';
}

/**
 * Handles a heartbeat that arrived on a link outside the active configuration. It shows that the
 * peer is not off, but it renews no lease and does not make the peer count as reachable.
 */
function onExtraLinkPacket(engine: Engine, bytes: Uint8Array): void {
  const decoded = decodeFrame(bytes, engine.auth);
  const peer = decoded.ok ? engine.peersByHash.get(decoded.value.sender) : undefined;
  if (!decoded.ok || peer === undefined) return;
  const frame = decoded.value;
  // Ignore old heartbeats. The incarnation grows with each start of the peer's daemon.
  const known = peer.configReport ?? engine.facts.peers.find(({node}) => node === peer.name);
  const {incarnation = 0, sequence = 0} = known ?? {};
  // The same heartbeat is sent on the active links with the following sequence numbers, and those
  // may have arrived first.
  const isRecent = frame.incarnation === incarnation && frame.sequence > sequence - 2 * mediaMax;
  if (frame.incarnation <= incarnation && !isRecent) return;
  if (peer.configReport === null && isRecent && frame.sequence < sequence) return;
  noteIncarnation(engine, peer, frame.incarnation);
  hearConfig(engine, peer, frame);
  peer.configReport = {...peer.configReport!, extraLinkHeardMs: engine.nowMs};
}

/** Saves the links of earlier configurations, or forgets them if no peer is skewed any more. */
function saveFormerLinks(engine: Engine, links: readonly OwnLink[]): void {
  const formerLinks = (engine.facts.skewed ?? []).length === 0 ? [] : links;
  if (!areSameLinks(formerLinks, engine.facts.formerLinks ?? [])) remember(engine, {formerLinks});
}

/** Tells the daemon which extra links to keep open, if that list has changed. */
function refreshExtraLinks(engine: Engine): void {
  const {change, config, facts, node} = engine;
  const proposed = change.proposal === null ? [] : ownLinks(change.proposal.config, node);
  const links = withoutConflicts(
    [...proposed, ...(facts.formerLinks ?? [])],
    ownLinks(config, node),
  );
  if (areSameLinks(links, change.extraLinks)) return;
  change.extraLinks = links;
  engine.out.push({type: 'open-beside', links});
}

/**
 * Returns those `links` that can be opened without conflicting with `open` or with each other.
 * Earlier entries take precedence.
 */
function withoutConflicts(links: readonly OwnLink[], open: readonly OwnLink[]): readonly OwnLink[] {
  const free: OwnLink[] = [];
  for (const link of links) {
    const isTaken = (other: OwnLink): boolean => other.id === link.id && overlaps(other, link);
    if (!open.some((other) => overlaps(other, link)) && !free.some(isTaken)) free.push(link);
  }
  return free.slice(0, mediaMax);
}

function areSameLinks(left: readonly OwnLink[], right: readonly OwnLink[]): boolean {
  return JSON.stringify(left) === JSON.stringify(right);
}
