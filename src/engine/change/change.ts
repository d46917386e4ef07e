/**
 * Carries a change of the configuration through its steps (agreement.ts), and keeps the links open
 * on which a node with other files can be heard and told.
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
import {digestOf, isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {EngineOptions} from '../../state/ports.ts';
import {markAllDirty, type Engine} from '../../state/state.ts';
import type {Input} from '../../state/types.ts';
import {followFolders} from '../service/renamed.ts';
import {admit} from './admit.ts';
import {awaited, stepOf} from './agreement.ts';
import {activeStates} from '../../base/common/words.ts';

/** The pause before the daemon is asked again to put a configuration in force, ms. */
const askAgainMs = 2_000;

export function onChangeNews(
  engine: Engine,
  input: Input & {readonly type: 'propose' | 'packet-beside' | 'turned-away'},
): void {
  if (input.type === 'packet-beside') return onPacketBeside(engine, input.bytes);
  if (input.type === 'turned-away') return onTurnedAway(engine, input.node);
  followFolders(engine, input.config);
  onPropose(engine, input.config);
}

/** Files with the digest of the present proposal continue it. */
function onPropose(engine: Engine, config: ClusterConfig, {isFromStart = false} = {}): void {
  const {change, nowMs} = engine;
  // To put the former files back must not close the way back to them.
  if (change.former?.digest !== config.digest) change.former = null;
  if (change.proposal?.config.digest === config.digest) {
    change.proposal.config = config;
    return;
  }
  const steps = {isTried: false, decidedMs: null, isReady: false};
  change.proposal = {config, sinceMs: nowMs, newsMs: nowMs, isFromStart, ...steps};
  change.askedMs = -Infinity;
  engine.announce = true;
  keepDigest(engine);
  const why = cause('config-proposed', `configuration proposed, checksum ${config.digest}`);
  const data = {digest: config.digest, before: engine.config.digest};
  record(engine, {kind: 'config', service: null, cause: why, data});
  notice(engine, 'info', null, why);
  refreshBeside(engine);
}

/** Call this when `engine.config` has replaced `before`. Any proposal ends with that. */
export function noteInForce(engine: Engine, before: ClusterConfig): void {
  const {change, config, node, facts} = engine;
  const isOther = before.digest !== config.digest;
  change.proposal = null;
  change.doubtsUnheard = false;
  change.askedMs = -Infinity;
  if (isOther) change.former = null;
  if (isOther) change.inStep = [];
  if (isOther) forgetSuperseded(engine);
  keepDigest(engine);
  refreshSkew(engine, isOther ? before.nodes : []);
  const earlier = [...(isOther ? ownLinks(before, node) : []), ...(facts.formerLinks ?? [])];
  saveFormerLinks(engine, spare(earlier, ownLinks(config, node)));
  refreshBeside(engine);
}

/** Call this when an engine is created. */
export function beginChange(engine: Engine, {former, proposed}: EngineOptions): void {
  if (proposed !== undefined) return onPropose(engine, proposed, {isFromStart: true});
  if (former === undefined) return refreshBeside(engine);
  noteInForce(engine, former);
  engine.change.former = former;
}

/** Called once per turn, before the heartbeats are sent. */
export function tendChange(engine: Engine): void {
  const {proposal, former} = engine.change;
  saveLeftOut(engine);
  if (former !== null) considerGoingBack(engine, former);
  if (proposal === null || engine.leaving !== 'no') return;
  const before = stepOf(proposal);
  const haveAll = (step: typeof before): boolean => awaited(engine, proposal, step).length === 0;
  proposal.isTried = haveAll('loaded') && refusalOf(engine, proposal) === null;
  if (proposal.isTried && haveAll('proposed')) proposal.decidedMs ??= engine.nowMs;
  proposal.isReady = proposal.decidedMs !== null && haveAll('decided');
  if (stepOf(proposal) !== before) engine.announce = true;
  if (proposal.isReady && haveAll('ready')) use(engine, proposal.config);
}

/** Why the proposal may not be decided. What has allowed it at first may be over by now. */
export function refusalOf(engine: Engine, proposal: Proposal): readonly [string, string] | null {
  const admission = proposal.decidedMs === null ? admit(proposal.config, engine) : null;
  return admission?.way === 'refuse' ? admission.lines : null;
}

/**
 * This daemon has started with new files, and has run nothing under them. If the other nodes turn
 * out to use the former configuration, it returns to that, so that it can take over from them.
 */
function considerGoingBack(engine: Engine, former: ClusterConfig): void {
  const {config, change, services} = engine;
  const words = [...engine.peers.values()].flatMap(({configReport}) => configReport ?? []);
  const isUsed =
    words.some(({digest}) => digest === config.digest) ||
    services.some(({state}) => activeStates.includes(state));
  if (isUsed || engine.peers.size === 0) {
    change.former = null;
    return keepDigest(engine);
  }
  // A slot may be of any age, and the disks of the former configuration may hold other data by now.
  const usesFormer = ({configReport: word, heardThisLife}: PeerRuntime): boolean =>
    word?.digest === former.digest &&
    word.proposal?.digest !== config.digest &&
    (heardThisLife || word.besideMs > -Infinity);
  if ([...engine.peers.values()].some(usesFormer)) use(engine, former);
}

/** The digest is on disk first: after a crash this node must not use what the others have left. */
function use(engine: Engine, {digest}: ClusterConfig): void {
  const {change, nowMs} = engine;
  if (nowMs - change.askedMs < askAgainMs || engine.storageFault !== null) return;
  change.askedMs = nowMs;
  remember(engine, {configDigest: digest});
  engine.out.push({type: 'use-config', digest});
}

/** Takes back a saved digest that has not gone in force. */
function keepDigest(engine: Engine): void {
  const {digest} = engine.config;
  if ((engine.facts.configDigest ?? digest) !== digest) remember(engine, {configDigest: digest});
}

/** What our heartbeats say of a change. */
export function proposalReport({change: {proposal}}: Engine): Pick<Frame, 'proposal'> {
  if (proposal === null) return {};
  return {proposal: {digest: proposal.config.digest, step: stepOf(proposal)}};
}

/** True if the frame says something else about the configuration than the peer has said before. */
export function isConfigNews(peer: PeerRuntime, frame: Frame): boolean {
  const {configReport: word} = peer;
  return (
    word?.digest !== digestOf(peer, frame) ||
    word.proposal?.digest !== frame.proposal?.digest ||
    word.proposal?.step !== frame.proposal?.step
  );
}

/** Call this with each frame of the peer that has passed all checks. */
export function hearConfig(engine: Engine, peer: PeerRuntime, frame: Frame): void {
  const {incarnation, sequence, proposal = null} = frame;
  const digest = digestOf(peer, frame);
  const {nowMs: atMs, change} = engine;
  const old = peer.configReport;
  if (old?.incarnation === incarnation && old.sequence >= sequence) return;
  const isNews = isConfigNews(peer, frame);
  const isSameProposal = old?.proposal?.digest === proposal?.digest;
  const isDecided = proposal?.step === 'decided' || proposal?.step === 'ready';
  const hasDecided = isDecided || (proposal !== null && isSameProposal && old!.hasDecided);
  const sinceMs = isSameProposal ? (old?.sinceMs ?? atMs) : atMs;
  const times = {atMs, sinceMs, besideMs: old?.besideMs ?? -Infinity};
  peer.configReport = {incarnation, sequence, ...times, digest, proposal, hasDecided};
  if (!isNews) return;
  if (!isSameProposal && proposal !== null) {
    if (change.proposal?.decidedMs === null) change.proposal.newsMs = atMs;
    engine.announce = true;
  }
  refreshSkew(engine);
  if (engine.facts.skewed?.length === 0) saveFormerLinks(engine, []);
  refreshBeside(engine);
}

/** Call this for a peer that is alive. */
export function noteGreeting(engine: Engine, peer: PeerRuntime): void {
  const greeting = peer.isSkewed ? 'other' : peer.heardThisLife ? 'same' : null;
  if (peer.greeting === 'same' || peer.greeting === greeting) return;
  if (peer.greeting === 'turned-away' && mayNotListUs(peer)) return;
  peer.greeting = greeting;
  markAllDirty(engine);
}

/** For a peer that is alive: it has other files, and does not acknowledge our heartbeats. */
const mayNotListUs = (peer: PeerRuntime): boolean => peer.isSkewed && !peer.proven;

/**
 * A node that was removed learns it in this way. On multicast links it still hears the peer, but
 * must not take over when that is off: the peer would start beside it after its next boot.
 */
function onTurnedAway(engine: Engine, node: NodeName): void {
  const peer = engine.peers.get(node);
  if (peer === undefined || peer.greeting === 'same' || peer.greeting === 'turned-away') return;
  if (isAlive(peer) && !mayNotListUs(peer)) return;
  peer.greeting = 'turned-away';
  markAllDirty(engine);
}

/** Such a packet shows that the peer is not off, but it renews no promise and ends no silence. */
function onPacketBeside(engine: Engine, bytes: Uint8Array): void {
  const decoded = decodeFrame(bytes, engine.auth);
  const peer = decoded.ok ? engine.peersByHash.get(decoded.value.sender) : undefined;
  if (!decoded.ok || peer === undefined) return;
  const frame = decoded.value;
  const known = peer.configReport ?? engine.facts.peers.find(({node}) => node === peer.name);
  const {incarnation = 0, sequence = 0} = known ?? {};
  // Its copies on the links in force have the next numbers, and may have arrived first.
  const isRecent = frame.incarnation === incarnation && frame.sequence > sequence - 2 * mediaMax;
  if (frame.incarnation <= incarnation && !isRecent) return;
  if (peer.configReport === null && isRecent && frame.sequence < sequence) return;
  noteIncarnation(engine, peer, frame.incarnation);
  hearConfig(engine, peer, frame);
  peer.configReport = {...peer.configReport!, besideMs: engine.nowMs};
}

function saveFormerLinks(engine: Engine, links: readonly OwnLink[]): void {
  const formerLinks = (engine.facts.skewed ?? []).length === 0 ? [] : links;
  if (!isSame(formerLinks, engine.facts.formerLinks ?? [])) remember(engine, {formerLinks});
}

function refreshBeside(engine: Engine): void {
  const {change, config, facts, node} = engine;
  const proposed = change.proposal === null ? [] : ownLinks(change.proposal.config, node);
  const links = spare([...proposed, ...(facts.formerLinks ?? [])], ownLinks(config, node));
  if (isSame(links, change.beside)) return;
  change.beside = links;
  engine.out.push({type: 'open-beside', links});
}

/** Those of `links` that can be open at the same time as `open`, the first ones first. */
function spare(links: readonly OwnLink[], open: readonly OwnLink[]): readonly OwnLink[] {
  const free: OwnLink[] = [];
  for (const link of links) {
    const isTaken = (other: OwnLink): boolean => other.id === link.id && overlaps(other, link);
    if (!open.some((other) => overlaps(other, link)) && !free.some(isTaken)) free.push(link);
  }
  return free.slice(0, mediaMax);
}

function isSame(left: readonly OwnLink[], right: readonly OwnLink[]): boolean {
  return JSON.stringify(left) === JSON.stringify(right);
}
