/**
 * Lists the node-wide facts on which the evaluation of any service may depend, and detects when one
 * of them has changed. affected.ts then marks all services.
 *
 * Each fact is a primitive value, or an object that is replaced rather than changed. A fact must
 * stay the same while the cluster is idle and while services merely start and stop, because each
 * change costs one evaluation of every service.
 */

import type {DiskConfig} from '../../config/types.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import type {StoreTrust} from '../../state/store-trust.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import {pingReachable} from '../../state/ping.ts';
import {hasDirectivesOf} from '../../state/standing.ts';
import type {Engine} from '../../state/state.ts';
import {knowsAnnouncement} from '../lease/spared.ts';
import {isReportStored} from '../../ownership/deadline.ts';
import {storesOf} from '../../lease/groups.ts';
import {ignoresWitnessSlots} from '../../state/peer-release.ts';

/** Returns true if a node-wide fact differs from what it was at the previous call. */
export function haveNodeFactsChanged(engine: Engine): boolean {
  const facts = new Comparison(engine.marking.nodeFacts);
  compareOwnFacts(facts, engine);
  for (const peer of engine.peers.values()) comparePeerFacts(facts, engine, peer);
  for (const trust of engine.trust.values()) compareMediumFacts(facts, trust);
  compareFreezeKnowledge(facts, engine);
  return facts.finish();
}

/**
 * Returns true if a verdict on an unreachable peer differs from what it was at the previous call.
 * Verdicts are expensive, so they are computed only while a service depends on one.
 */
export function haveVerdictsChanged(engine: Engine): boolean {
  const {verdicts, verdictReaders} = engine.marking;
  const facts = new Comparison(verdicts);
  if (verdictReaders.size === 0) return facts.finish();
  for (const peer of engine.peers.values()) {
    if (!isAlive(peer)) compareVerdicts(facts, engine, peer);
  }
  return facts.finish();
}

/** Stores the verdicts for later comparisons if an evaluation has just begun to use them. */
export function noteFirstVerdicts(engine: Engine): void {
  if (engine.marking.verdicts.length === 0) haveVerdictsChanged(engine);
}

function compareOwnFacts(facts: Comparison, engine: Engine): void {
  const {facts: saved, watchdog} = engine;
  const {proposal} = engine.change;
  // The configuration, and what operators have requested for the node or the cluster.
  facts.add(engine.config).add(engine.leaving).add(engine.pendingShutdown);
  facts.add(proposal?.isFromStart === true && proposal.reportsValidFromMs);
  facts.add(saved.frozen).add(saved.drained).add(saved.clusterFrozen);
  facts.add(engine.standing.record.bySubject.get(null));
  // Whether this node is fit to run services.
  facts.add(engine.incarnation).add(engine.duplicateNode).add(engine.storageFault);
  facts.add(engine.stall.graceEndsMs).add(pingReachable(engine));
  facts.add(watchdog.state).add(watchdog.detail);
  // This node's leases.
  facts.add(engine.grants.terms.extendedMs).add(engine.grants.countShort());
  for (const medium of engine.media) facts.add(medium.fault);
  for (const disk of storesOf(engine.config)) facts.add(hasAnsweredLately(engine, disk));
  // What this node remembers about the others.
  facts.add(saved.confirmed).add(saved.stillSlots).add(saved.holds);
  facts.add(saved.supersededBy).add(saved.refusedBy);
}

/** A freeze exempts the running services from the lease once the other nodes know of it. */
function compareFreezeKnowledge(facts: Comparison, engine: Engine): void {
  const announced = engine.guard.announcedFreezeOrKeep;
  if (announced === null || announced.isKeep) return;
  facts.add(!engine.isPartial && isReportStored(engine, announced.atMs));
  for (const peer of engine.peers.values()) {
    facts.add(knowsAnnouncement(engine, peer, announced.sequence));
  }
}

/** A disk proves nothing unless this node has read and written it within the disk's dead time. */
function hasAnsweredLately({media, nowMs}: Engine, {id, deadMs}: DiskConfig): boolean {
  const {readMs = null, writeMs = null} = media.find((medium) => medium.id === id) ?? {};
  return nowMs - Math.min(readMs ?? -Infinity, writeMs ?? -Infinity) < deadMs;
}

function comparePeerFacts(facts: Comparison, engine: Engine, peer: PeerRuntime): void {
  const {fence, name} = peer;
  const {standing} = engine;
  // Whether the peer is reachable, and what it announces about itself.
  facts.add(peer.state).add(peer.proven).add(peer.incarnation);
  facts.add(peer.frozen).add(peer.drained).add(peer.unfit);
  facts.add(peer.leaving).add(peer.keepingUntilMs);
  facts.add(peer.guard).add(peer.watchdogMs);
  // Whether both nodes have the same configuration, directives and service states.
  facts.add(peer.configDigest).add(peer.greeting).add(peer.isSkewed);
  facts.add(hasDirectivesOf(standing, name)).add(standing.peers.get(name)?.merged);
  // If our states do not fit into one heartbeat, an acknowledgement counts only once the peer has
  // stopped asking for them.
  facts.add(peer.lacksReports && engine.isPartial);
  // The evidence that the peer has stopped its services.
  facts.add(peer.left).add(peer.confirmedDead).add(peer.checkedMs);
  facts.add(fence.state).add(fence.attempt).add(fence.sinceMs);
  facts.add(fence.autoAtMs).add(fence.lied).add(fence.recheck?.isRecalled);
  facts.add(ignoresWitnessSlots(engine.config, peer));
}

/**
 * The verdict on an unreachable peer changes with many inputs, and with time alone. Apart from
 * their class, services differ only in facts that mark them anyway, so any of them can be asked
 * for.
 */
function compareVerdicts(facts: Comparison, engine: Engine, peer: PeerRuntime): void {
  const [service] = engine.services;
  if (service === undefined) return;
  const evidence = new TurnEvidence(engine);
  for (const serviceClass of ['exclusive', 'data'] as const) {
    const {decision, cause} = evidence.judgePeer(peer, service.config.name, serviceClass).verdict;
    facts.add(decision).add(cause.reason);
  }
}

function compareMediumFacts(facts: Comparison, trust: StoreTrust): void {
  facts.add(trust.brokenMs).add(trust.disqualified).add(trust.verified.size);
  for (const {reported} of trust.peers.values()) facts.add(reported?.isDisqualified === true);
}

/**
 * Compares a sequence of values with the previous one, and overwrites that in place. It runs
 * several times in each step, so it builds no new list.
 */
class Comparison {
  readonly #values: unknown[];
  #count = 0;
  #hasChanged = false;

  constructor(values: unknown[]) {
    this.#values = values;
  }

  add(value: unknown): this {
    if (this.#count === this.#values.length || this.#values[this.#count] !== value) {
      this.#values[this.#count] = value;
      this.#hasChanged = true;
    }
    this.#count += 1;
    return this;
  }

  /** Returns true if the sequence differs from the previous one. */
  finish(): boolean {
    if (this.#values.length === this.#count) return this.#hasChanged;
    this.#values.length = this.#count;
    return true;
  }
}
