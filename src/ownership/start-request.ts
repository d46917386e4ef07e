/**
 * Defines a request to start resources, and maps the name of each start rule to the function that
 * checks it. The service's state machine (fsm/service-machine.ts) decides which rules apply, and in
 * which order. Each rule is checked when the machine asks for it, and at most once per request.
 * "Conditions of a start" in docs/reference/rules.md describes the rules of an ordinary start.
 *
 * A check returns null if its rule passes, and otherwise a `Refusal`, which `no` builds. `reading`
 * is the evidence about leases and peers at this moment.
 */

import type {Engine} from '../state/state.ts';
import {no, stallRefusal, type StoppedPeer, type Refusal} from './refusal.ts';
import {isAlive, type PeerRuntime} from '../state/peer.ts';
import type {Preference, Rule} from '../fsm/types.ts';
import {TurnEvidence} from './evidence.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {refuseUntilPeerProbe, refuseUntilOwnProbe} from './fresh-probe.ts';
import {whyAwaitWatchdog} from './watchdog-rule.ts';
import {reportsRunning, hasReceivedStates} from '../state/reports.ts';
import {
  forbidden,
  frozenBy,
  removed,
  refuseIfLeaseFlaps,
  refuseWithoutLease,
} from './own-conditions.ts';
import {refuseUnacknowledgedInstance, checkPeersAllowStart} from './instance.ts';
import {hasClaimed} from './takeover-claim.ts';
import {refuseUnsafePromotion} from './promotion.ts';
import {
  refuseIfRunElsewhere,
  refuseIfChangedOrShared,
  refuseIfTakenOver,
  refuseUnlessLeaseRenewed,
} from './resume.ts';
import {peerAwaitingStore, unstoredText} from './store-promise.ts';
import {refuseIfConfigMayBeStale} from './listening.ts';
import {rivalsYield, unrivalled, unshared} from './rival-services.ts';
import {refuseIfDirectivesMissing} from './directives-rule.ts';
import {refuseIfResourceHeld} from './held-resources.ts';

/**
 * Further conditions that the caller supplies, such as placement. They can delay a start, but never
 * permit one. A condition that is not supplied passes.
 */
export type Preferences = {
  readonly [Name in Preference]?: (request: StartRequest) => Refusal | null;
};

/** Checks one rule. Returns null if the rule passes. */
type Check = (request: StartRequest) => Refusal | null;

/** The check for each rule. fsm/types.ts says what the rules mean. */
const rules: Readonly<Record<Exclude<Rule, Preference>, Check>> = {
  configured: ({service}) => (service.config.removed === true ? removed : null),
  allowed: ({engine, service}) => forbidden(engine, service),
  unfrozen: ({engine, service}) => frozenBy(engine, service) ?? refuseIfDirectivesMissing(engine),
  probed: ({service}) => refuseUntilOwnProbe(service),
  thingsFree: refuseIfResourceHeld,
  peersOut,
  informed: ({engine, service}) => refuseIfConfigMayBeStale(engine, service),
  unrivalled,
  rivalsYield,
  unshared,
  alone,
  peersProbed: ({engine, service}) =>
    firstRefusalOfReachablePeers(engine, service, (peer) =>
      refuseUntilPeerProbe(engine, service, peer),
    ),
  vouched,
  awake: ({engine, reading}) => (reading.own.stalled ? stallRefusal(engine) : null),
  copyWhole,
  entitled: ({engine, service, reading}) => refuseWithoutLease(engine, service, reading.nodeLease),
  steady: ({engine, service, reading}) => refuseIfLeaseFlaps(engine, service, reading.nodeLease),
  acknowledged,
  armed,
  untaken: refuseIfTakenOver,
  simple: refuseIfChangedOrShared,
  renewed: refuseUnlessLeaseRenewed,
  unchanged: refuseIfRunElsewhere,
};

/**
 * The rules for a clone, which runs on several nodes at once. Restarting a resource adds no
 * instance, so the rules that consult the other nodes before such a restart always pass.
 */
const instanceRules: typeof rules = {
  ...rules,
  peersProbed: () => null,
  vouched: () => null,
  acknowledged: refuseUnacknowledgedInstance,
};

/**
 * One attempt to start resources. It remembers which rules have passed and which one has failed.
 */
export class StartRequest {
  readonly engine: Engine;
  readonly service: ServiceRuntime;
  readonly reading: TurnEvidence;
  /**
   * The absent peers that are proven to have stopped the service. Set once `peersOut` has passed.
   */
  stoppedPeers: readonly StoppedPeer[] = [];
  readonly #checks: Preferences & typeof rules;
  readonly #passed = new Set<Rule>();
  #refusal: (Refusal & {readonly rule: Rule}) | null = null;

  constructor(
    engine: Engine,
    service: ServiceRuntime,
    reading: TurnEvidence,
    preferences: Preferences = {},
  ) {
    this.engine = engine;
    this.service = service;
    this.reading = reading;
    this.#checks = {...preferences, ...(service.config.flex === undefined ? rules : instanceRules)};
  }

  /** The rule that has failed, with its reason. Null if none has. */
  get refusal(): (Refusal & {readonly rule: Rule}) | null {
    return this.#refusal;
  }

  /** Returns true if the rule has already been checked and has passed. */
  hasPassed(rule: Rule): boolean {
    return this.#passed.has(rule);
  }

  /**
   * Checks the rule unless it has passed before. After one rule has failed, no other is checked.
   */
  passes(rule: Rule): boolean {
    if (this.#passed.has(rule)) return true;
    if (this.#refusal !== null) return false;
    const refusal = this.#checks[rule]?.(this) ?? null;
    if (refusal === null) this.#passed.add(rule);
    else this.#refusal = {...refusal, rule};
    return refusal === null;
  }
}

/**
 * Requires that each other node is either reachable and does not run the service, or is proven to
 * have stopped it.
 */
function peersOut(request: StartRequest): Refusal | null {
  const passed = checkPeersAllowStart(request);
  if (!passed.ok) return passed;
  request.stoppedPeers = passed.over;
  return null;
}

/**
 * Requires that no reachable node reports that it runs the service. Somebody may have moved the
 * service to another node by hand.
 */
function alone({engine, service}: StartRequest): Refusal | null {
  return firstRefusalOfReachablePeers(engine, service, (peer) =>
    reportsRunning(service, peer) ? no('peer-runs-it', `the service runs on ${peer.name}`) : null,
  );
}

/**
 * Applies `peersOut` to a service that this daemon found already running. Such a service never
 * passed the start rules, so it may also be running on an unreachable node. Its resources are
 * started only if that is ruled out.
 */
function vouched(request: StartRequest): Refusal | null {
  return request.service.announcement.isFound ? peersOut(request) : null;
}

/** Requires that the local replica, if the service has one, can be promoted without data loss. */
function copyWhole({engine, service, stoppedPeers}: StartRequest): Refusal | null {
  return refuseUnsafePromotion(
    engine,
    service,
    stoppedPeers.map(({peer}) => peer),
  );
}

/**
 * Requires that every reachable node has acknowledged that this node is about to start the service.
 * Nodes that an operator has frozen must acknowledge too, because they could be unfrozen at any
 * moment.
 */
function acknowledged({engine, service, stoppedPeers}: StartRequest): Refusal | null {
  // A takeover on an expired lease (proof P2, or P3 with a watchdog) must first be stored on the
  // shared disks or the witness (etcd), together with this node's report on its replica
  // (`replication.sent`). The former owner may only have been cut off, and learns of the takeover
  // from there.
  const isByLease = stoppedPeers.some(({verdict: {proof}}) => proof === 'P2' || proof === 'P3');
  if (isByLease && (!hasClaimed(engine, service) || service.replication.sent?.stored === 'no')) {
    return no('unacknowledged', 'the disk or the witness does not know of this start yet');
  }
  // With any other proof, the start must be stored for a peer that relies on the store.
  const relying = service.pendingStart.isForced ? null : peerAwaitingStore(engine, service);
  if (relying !== null) return no('unacknowledged', unstoredText(relying));
  const late = livingPeers(engine, service).filter(
    (peer) => !hasReceivedStates(engine, peer, service.announcement.sequence),
  );
  if (late.length === 0) return null;
  const who = `${late.map(({name}) => name).join(', ')} ${late.length === 1 ? 'has' : 'have'}`;
  return no('unacknowledged', `${who} not yet acknowledged that this node will start the service`);
}

/**
 * Makes a service of class `data`, whose data a split brain would destroy, wait until the watchdog
 * is armed or has failed.
 */
function armed({engine, service}: StartRequest): Refusal | null {
  const why = whyAwaitWatchdog(engine, service);
  return why === null ? null : no(why.reason, why.detail);
}

/** Returns the other nodes of the service that are reachable. */
export function livingPeers({peers}: Engine, {config}: ServiceRuntime): readonly PeerRuntime[] {
  return [...peers.values()].filter((peer) => config.nodes.includes(peer.name) && isAlive(peer));
}

/** Runs `check` for each reachable peer of the service, and returns the first refusal. */
function firstRefusalOfReachablePeers(
  engine: Engine,
  service: ServiceRuntime,
  check: (peer: PeerRuntime) => Refusal | null,
): Refusal | null {
  return (
    livingPeers(engine, service)
      .map(check)
      .find((refusal) => refusal !== null) ?? null
  );
}
