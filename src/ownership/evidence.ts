/**
 * Collects the evidence for takeover decisions, that is, what is known about a peer and about this
 * node, and passes it to `judge` for a verdict. The evidence is collected once per turn of the
 * engine, so that all decisions in that turn use the same data. Services of the same class, which
 * need the same proof, share the result.
 */

import {judge} from '../judge/judge.ts';
import type {JudgeInput, LinkEvidence, OwnEvidence, PeerEvidence} from '../judge/types.ts';
import type {ServiceClass} from '../config/types.ts';
import type {ServiceName, DiskId} from '../base/common/ids.ts';
import type {Judged} from '../state/peer-verdicts.ts';
import type {PeerRuntime} from '../state/peer.ts';
import {hasQuorum, quorumEvidence, hearsayOf} from './quorum.ts';
import {NodeLease} from './node-lease.ts';
import type {Engine, MediumRuntime} from '../state/state.ts';
import {fencesOf, isInFenceCooldown, isReportedOffAndSilent} from '../state/fences.ts';
import {outliveReasonOn} from '../state/guard.ts';
import {pingReachable} from '../state/ping.ts';
import {judgedBurst} from '../base/common/limits.ts';
import {isEndingOutdated} from './outdated-endings.ts';
import {shortEvidence} from './short-lease.ts';
import {slotDoubt} from './slot-trust.ts';
import {isFrozenThere} from './directives-rule.ts';
import {storesOf} from '../lease/groups.ts';
import {ignoresWitnessSlots} from '../state/peer-release.ts';
import {contenderWaitMs, ownerEndsMs, type OwnersNumbers} from '../lease/margins.ts';
import type {DiskEvidence} from '../lease/evidence.ts';

/**
 * Caches the evidence on which the engine decides during one turn, such as this node's
 * lease. Each part is computed when it is first needed.
 */
export class TurnEvidence {
  readonly #engine: Engine;
  #judged: Map<string, Judged> | null = null;
  #own: Omit<OwnEvidence, 'configSkew'> | null = null;
  #nodeLease: NodeLease | null = null;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** The faults of this node that could make a healthy peer look dead. */
  get own(): Omit<OwnEvidence, 'configSkew'> {
    this.#own ??= ownEvidence(this.#engine);
    return this.#own;
  }

  /** How long this node may keep running its services. */
  get nodeLease(): NodeLease {
    this.#nodeLease ??= new NodeLease(this.#engine);
    return this.#nodeLease;
  }

  /**
   * Decides whether services of this class may be taken over from `peer`. Returns the verdict
   * together with the evidence on which it is based, because the journal records both.
   */
  judgePeer(peer: PeerRuntime, service: ServiceName, serviceClass: ServiceClass): Judged {
    // The service that asks must be evaluated again when a verdict changes.
    const {evaluating, verdictReaders} = this.#engine.marking;
    if (evaluating !== null) verdictReaders.add(evaluating);
    const takeover = this.#takeoverOf(service);
    // Two facts depend on the service rather than on its class, so they are part of the cache key:
    // whether it keeps running after the peer's lease has expired (`unguarded`), and whether it may
    // run on a peer that an operator has frozen.
    const unguarded = outliveReasonOn(peer, this.#engine.byName.get(service)!);
    const frozen = isFrozenThere(this.#engine, peer, this.#engine.byName.get(service)!);
    const key = `${peer.name}/${serviceClass}/${takeover}/${unguarded}/${frozen}`;
    this.#judged ??= new Map();
    const known = this.#judged.get(key);
    if (known !== undefined) return known;
    // A clean shutdown or a fencing is outdated if the peer may have restarted unnoticed since.
    const outdated = isEndingOutdated(this.#engine, peer, serviceClass)
      ? {outdated: true as const}
      : {};
    const question: JudgeInput = {
      service,
      serviceClass,
      takeover,
      peer: {
        ...peerEvidence(this.#engine, peer),
        ...outdated,
        ...(unguarded && {unguarded}),
        ...(frozen && {frozen}),
      },
      own: {...this.own, configSkew: peer.isSkewed},
    };
    const judged = {question, verdict: judge(question)};
    this.#judged.set(key, judged);
    return judged;
  }

  /**
   * Returns the `takeover` mode that applies to this service: `proven` (take over if there is
   * proof) or `manual` (no automatic takeover). If an operator has requested a start or a takeover,
   * the mode is `proven`, because `manual` would block the request. Otherwise it is the configured
   * value.
   */
  #takeoverOf(service: ServiceName): JudgeInput['takeover'] {
    const {byName, config} = this.#engine;
    return byName.get(service)!.pendingStart.isExplicit ? 'proven' : config.takeover;
  }
}

/** Collects the faults of this node that could make a healthy peer look dead. */
export function ownEvidence(engine: Engine): Omit<OwnEvidence, 'configSkew'> {
  const links = engine.media.filter((medium) => medium.kind === 'link');
  const healthy = links.filter((link) => link.fault === null);
  return {
    stalled: engine.stall.isDraining || engine.nowMs < engine.stall.graceEndsMs,
    isolated: links.length > 0 && healthy.length === 0,
    pingReachable: pingReachable(engine),
    quorum: hasQuorum(engine),
    carrier: healthy.length > 0,
    duplicateNode: engine.duplicateNode,
  };
}

/** Collects what the links, stores, fence devices and other nodes show about a peer. */
export function peerEvidence(engine: Engine, peer: PeerRuntime): PeerEvidence {
  const links: LinkEvidence[] = [];
  const disks: DiskEvidence[] = [];
  for (const medium of engine.media) {
    if (medium.kind === 'link') links.push(linkEvidence(engine, peer, medium));
    else disks.push(diskEvidence(engine, peer, medium));
  }
  const twinMs = engine.peerView.twinMs(peer.name, engine.nowMs);
  const hearsay = hearsayOf(engine, peer);
  return {
    node: peer.name,
    links,
    disks,
    left: peer.left,
    keepingMs: peer.keepingUntilMs === null ? null : peer.keepingUntilMs - engine.nowMs,
    confirmedDead: peer.confirmedDead === null ? null : {by: peer.confirmedDead.by},
    // `twinMs` is set while a second machine may use the name of the peer, and `hearsay` if a third
    // node reports heartbeats from the peer.
    ...(twinMs > 0 ? {twinMs} : {}),
    ...(hearsay === null ? {} : {hearsay}),
    fence: fenceEvidence(engine, peer),
    ...(isReportedOffAndSilent(engine, peer) && {wentOff: true}),
    // With `lease = short`, this adds whether the short lease of the peer has ended.
    ...shortEvidence(engine, peer),
    quorum: quorumEvidence(engine, peer, links),
    heardThisLife: peer.wasEverConnected,
  };
}

/**
 * Returns the peer's fencing state. Two values are special: `damped` means that the peer was
 * recently fenced automatically and the cooldown has not ended, and null means that the peer has no
 * fence device. An existing fencing result is still returned after the peer's fence device has been
 * removed from the configuration.
 */
function fenceEvidence(engine: Engine, peer: PeerRuntime): PeerEvidence['fence'] {
  const {name, fence} = peer;
  if (fence.state === 'none' && isInFenceCooldown(engine, peer)) return 'damped';
  return fence.state === 'none' && fencesOf(engine, name).length === 0 ? null : fence.state;
}

/** Collects what one network link shows about the peer. judge/types.ts explains the fields. */
function linkEvidence(engine: Engine, peer: PeerRuntime, medium: MediumRuntime): LinkEvidence {
  const health = engine.peerView.health(peer.name, medium.id, engine.nowMs);
  return {
    medium: medium.id,
    ageMs: health.ageMs,
    watchedMs: engine.nowMs - medium.watchedSinceMs,
    deadMs: health.deadMs,
    proven: health.proven,
    localFault: medium.fault,
    authFailing: health.authFailing,
  };
}

/** Collects what one store shows about the peer. judge/types.ts explains the fields. */
function diskEvidence(engine: Engine, peer: PeerRuntime, medium: MediumRuntime): DiskEvidence {
  const health = engine.peerView.health(peer.name, medium.id, engine.nowMs);
  const stores = storesOf(engine.config);
  const disk = stores.find((entry) => entry.id === medium.id);
  const owner = announcedTimeoutsOf(engine, peer);
  const ageOf = (atMs: number | null): number | null =>
    atMs === null ? null : engine.nowMs - atMs;
  return {
    medium: medium.id,
    readAgeMs: ageOf(medium.readMs),
    writeAgeMs: ageOf(medium.writeMs),
    changeAgeMs: health.ageMs,
    watchedMs: Math.min(health.watchedMs, engine.nowMs - medium.watchedSinceMs),
    waitMs: contenderWaitMs(owner, disk?.waitMs ?? 0),
    deadMs: health.deadMs,
    stopMs: ownerEndsMs(owner, disk?.leaseMs ?? 0),
    fault: health.fault ?? slotDoubt(engine, peer, medium.id as DiskId),
    ...(stores.every(({leaseMs}) => peer.leaseMs > leaseMs) && {isLong: true}),
    ...(medium.fault !== null && {localFault: medium.fault}),
    ...(health.isGivenUp && {isSilent: true}),
    watchdogMs: peer.watchdogMs,
    ...(disk === engine.config.witness && witnessEvidence(engine, peer, medium)),
  };
}

/** Returns what the evidence from the witness has beyond that from a disk. */
function witnessEvidence(
  {config, peerView, nowMs}: Engine,
  peer: PeerRuntime,
  {id, readMs}: MediumRuntime,
): Partial<DiskEvidence> {
  if (!ignoresWitnessSlots(config, peer)) {
    const isUnused = peerView.health(peer.name, id, nowMs).watchedMs === 0;
    return {isWitness: true, ...(isUnused && {lacksSlot: 'unused'})};
  }
  // A peer of release 0.6 shows that it is alive by holding a lease of etcd.
  const changeAgeMs = peer.oldWitnessEntry?.holdsLease === true ? nowMs - (readMs ?? nowMs) : null;
  return {isWitness: true, lacksSlot: 'old-release', watchedMs: 0, fault: null, changeAgeMs};
}

/**
 * Returns the lease and watchdog timeouts that the peer has announced. They determine how long this
 * node must wait before a takeover (rule I5 in docs/reference/rules.md).
 */
function announcedTimeoutsOf(engine: Engine, {leaseMs, watchdogMs}: PeerRuntime): OwnersNumbers {
  return {leaseMs, watchdogMs, clockErrorRatio: engine.config.timing.clockErrorRatio};
}

/**
 * Stores a verdict for the journal. Call this after each verdict. For each peer and service class,
 * only the last verdict of a turn is recorded.
 */
export function noteJudged(engine: Engine, peer: PeerRuntime, judged: Judged): void {
  const {serviceClass} = judged.question;
  let known = peer.judged.get(serviceClass);
  if (known === undefined) {
    // `allowance`, `sinceMs` and `leftOut` limit the rate of journal records.
    known = {
      written: '',
      seen: '',
      fresh: null,
      allowance: judgedBurst,
      sinceMs: engine.nowMs,
      leftOut: 0,
    };
    peer.judged.set(serviceClass, known);
  }
  known.fresh = judged;
  engine.judgedAny = true;
}
