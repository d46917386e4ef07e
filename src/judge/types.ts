/**
 * Types for the input (evidence) and the result (verdict) of the decision whether this node may
 * take a service over from a peer. Each source of evidence, such as a link or a store, has its own
 * type. A source that is not configured is null or an empty list.
 *
 * A store is a heartbeat disk, a bucket or the witness. The journal lists all of them as `disks`.
 * The dead time is the heartbeat timeout. With `lease = short`, a healthy node has a short lease
 * that ends within the dead time, and it requests the long lease only when it is in trouble.
 */

import type {Cause} from '../base/common/words.ts';
import type {NodeName, ServiceName} from '../base/common/ids.ts';
import type {ProofClass, proofNeeded} from '../base/common/proof.ts';
import type {ReasonCode} from '../base/common/reasons.ts';
import type {DiskEvidence, QuorumEvidence} from '../lease/evidence.ts';

export {proofClasses, proofNeeded, proofRank} from '../base/common/proof.ts';
export type {ProofClass} from '../base/common/proof.ts';

/**
 * What this node knows about the peer from one network link. Ages are in ms. An age is null if
 * nothing has been received since our daemon started.
 */
export interface LinkEvidence {
  readonly medium: string;
  /** Age of the last heartbeat with a valid signature. */
  readonly ageMs: number | null;
  /**
   * How long this node has been listening on this link since the last daemon stall or link fault.
   * Only this period counts towards the dead time.
   */
  readonly watchedMs: number;
  /** The dead time of this link. */
  readonly deadMs: number;
  /**
   * True if the peer's last heartbeat acknowledged a recent heartbeat of this daemon. This proves
   * that the peer receives our heartbeats.
   */
  readonly proven: boolean;
  /**
   * What is wrong with this node's end of the link, such as no carrier, no address or send errors.
   * Null if nothing is. Missing heartbeats on a faulty link are no evidence that the peer is down.
   */
  readonly localFault: string | null;
  /**
   * True if heartbeats in the name of the peer arrive on this link, but with a wrong signature.
   * They may come from the peer, so the peer does not count as unreachable.
   */
  readonly authFailing: boolean;
}

/** Everything that this node knows about whether the peer is alive. */
export interface PeerEvidence {
  readonly node: NodeName;
  readonly links: readonly LinkEvidence[];
  readonly disks: readonly DiskEvidence[];
  /** True if the peer announced in its last message that it stopped its services and shut down. */
  readonly left: boolean;
  /**
   * The remaining time of the maintenance that the peer announced, ms. It is negative if the peer
   * has not come back in time. Null if the peer announced no maintenance.
   */
  readonly keepingMs: number | null;
  /**
   * The operator who confirmed that the peer is dead. Null if nobody did, or if the peer has shown
   * a sign of life since then.
   */
  readonly confirmedDead: {readonly by: string} | null;
  /**
   * Set if the peer's clean shutdown, fencing or confirmation may be outdated, because the peer
   * could have been started again and have taken a lease that this node cannot see.
   */
  readonly outdated?: true;
  /**
   * Set if the service may keep running after the peer's lease has expired. `service` means that
   * the peer's guard process cannot stop it, and `frozen` that the peer has reported being frozen.
   */
  readonly unguarded?: 'service' | 'frozen';
  /** Set if an operator has frozen the peer (maintenance mode), and the service may run there. */
  readonly frozen?: true;
  /**
   * Set if a second machine may be using the peer's name. The value is how many more ms this node
   * assumes so.
   */
  readonly twinMs?: number;
  /**
   * Set if a third node has received a newer heartbeat from the peer than this node has. `restMs`
   * is how much longer that counts as a sign of life.
   */
  readonly hearsay?: {readonly node: NodeName; readonly ageMs: number; readonly restMs: number};
  /**
   * The state of fencing the peer, or null if fencing is not configured. `damped` means that
   * automatic fencing is paused, because the peer was fenced recently.
   */
  readonly fence: 'none' | 'pending' | 'confirmed' | 'failed' | 'damped' | null;
  /**
   * Set if a trusted fence device, queried after the peer's last heartbeat, reported that the power
   * is off. Earlier heartbeats are then no sign of life, and the dead time need not be waited for.
   */
  readonly wentOff?: true;
  /**
   * Set if the peer had the short lease, and all acknowledgements that this node gave it have
   * expired. `onDisks` is true if the disks have been read since then, and held no request for the
   * long lease. `byMajority` is true if a majority has since reported that it received no such
   * request.
   */
  readonly short?: {readonly onDisks: boolean; readonly byMajority: boolean};
  /**
   * What the other nodes report about the peer, to show that it has lost quorum. Null unless
   * `no_quorum` is `stop` or `self-fence`. With any other setting, a node without quorum does not
   * stop its services, so its loss of quorum proves nothing.
   */
  readonly quorum: QuorumEvidence | null;
  /** True if the peer has answered a heartbeat of this daemon since the daemon started. */
  readonly heardThisLife: boolean;
}

/** The state of this node, whose own faults could make a healthy peer look dead. */
export interface OwnEvidence {
  /** True if this daemon was recently blocked, so that it may have missed heartbeats. */
  readonly stalled: boolean;
  /** True if every network link has a fault at this node's end. */
  readonly isolated: boolean;
  /** True if the ping targets answer. Null if none are configured. */
  readonly pingReachable: boolean | null;
  /** True if a majority of the nodes answers this node. Null if no majority is required. */
  readonly quorum: boolean | null;
  /** True if at least one link has carrier and no fault at this node's end. */
  readonly carrier: boolean;
  /** True if the peer's configuration differed from ours when the peer last reported it. */
  readonly configSkew: boolean;
  /** True if another machine uses this node's name. */
  readonly duplicateNode: boolean;
}

/** The complete input of one decision: may this node take `service` over from `peer`? */
export interface JudgeInput {
  readonly service: ServiceName;
  readonly serviceClass: keyof typeof proofNeeded;
  /** `proven` allows an automatic takeover if there is proof, and `manual` allows none. */
  readonly takeover: 'proven' | 'manual';
  readonly peer: PeerEvidence;
  readonly own: OwnEvidence;
}

/** One piece of evidence, as it is recorded and shown. */
export interface Evidence {
  readonly medium: string;
  /** What the link, disk or witness shows, such as `alive`, `silent` or a fault. */
  readonly says: string;
  readonly ageMs: number | null;
}

/** The decision whether this node may treat the peer as stopped. */
export interface Verdict {
  /**
   * What this node may do:
   * - `take`: take the service over.
   * - `wait`: decide again later, because more time or evidence may bring the proof.
   * - `fence`: power the peer off first, or wait for the fencing that is in progress.
   * - `refuse`: do not take over, because the peer is alive or the proof is missing.
   * - `hold`: do nothing, because this daemon has stalled or takeovers are manual.
   * - `yield`: `judge` never returns this.
   */
  readonly decision: 'hold' | 'yield' | 'wait' | 'fence' | 'take' | 'refuse';
  /** The strongest available proof that the peer is stopped. It may be too weak for a takeover. */
  readonly proof: ProofClass;
  /** The time after which the verdict may change, ms. Null if it does not change with time. */
  readonly waitMs: number | null;
  readonly cause: Cause;
  /** The rules of docs/reference/rules.md that led to this decision, such as D4 and D7. */
  readonly clauses: readonly string[];
  readonly evidence: readonly Evidence[];
}

/** The result of one takeover rule: a verdict without its list of evidence. */
export interface RuleDecision {
  readonly decision: Verdict['decision'];
  readonly reason: ReasonCode;
  readonly detail: string;
  readonly clauses: readonly string[];
  readonly proof?: ProofClass;
  readonly waitMs?: number;
}

/** Builds a result that permits the takeover on the given proof. `clause` is the rule's number. */
export function take(
  proof: ProofClass,
  reason: ReasonCode,
  detail: string,
  clause: string,
): RuleDecision {
  return {decision: 'take', proof, reason, detail, clauses: [clause]};
}

/**
 * Builds a result that does not permit the takeover. `rest` holds the message and the rule's
 * number.
 */
export function refusal(
  decision: 'hold' | 'refuse' | 'wait' | 'fence',
  reason: ReasonCode,
  ...rest: [string, string]
): RuleDecision {
  return {decision, reason, detail: rest[0], clauses: [rest[1]]};
}

/** Returns the name of a store in a message. */
export function storeName({medium, isWitness}: DiskEvidence): string {
  return isWitness === true ? 'the witness' : medium;
}
