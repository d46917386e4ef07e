/** What the engine knows about another node. */

import type {JudgeQuestion, Verdict} from '../judge/types.ts';
import type {FenceConfig, ServiceClass} from '../config/types.ts';
import type {LinkId, NodeName, ServiceName, DiskId} from '../base/common/ids.ts';
import type {NodeLoad} from '../base/common/node-load.ts';
import type {ServiceState} from '../base/common/words.ts';
import type {Frame} from '../heartbeat/types.ts';
import type {NodeState} from './view.ts';
import type {Confirmation} from './saved-state.ts';
import type {ConfigReport} from './change.ts';
import type {Answered} from './readiness.ts';
import type {Means} from '../config/times/takeover.ts';

/** What another node reports about one service. */
export interface PeerClaim {
  readonly state: ServiceState;
  readonly epoch: number;
  readonly owner: boolean;
  readonly handTo: number;
  /** For a stopped service: true if the reporting node could not start it now. */
  readonly unable: boolean;
  /** See `ServiceClaim`. */
  readonly unseen?: true;
  readonly sinceMs: number;
}

/** Another node: what it reports about itself, and what is known about it. */
export interface PeerRuntime {
  readonly name: NodeName;
  readonly hash: number;
  state: NodeState;
  stateSinceMs: number;
  /**
   * The incarnation (start number) of the peer's current daemon. 0 until its first valid heartbeat.
   */
  incarnation: number;
  /**
   * The highest incarnation of the peer that any source has shown: its heartbeats, a third node, or
   * the arbiter. A goodbye, a fencing and a confirmation only count until this number grows.
   * Only ownership/endings.ts changes it, and the `readonly` fields of an ending below.
   */
  readonly latestIncarnation: number;
  /** True if the last daemon on the other node has announced its shutdown. */
  readonly left: boolean;
  keepingUntilMs: number | null;
  readonly confirmedDead: Confirmation | null;
  /**
   * Set when a node that was confirmed dead comes back: until when its absence had allowed this
   * node to run services. That leaves it time to acknowledge our heartbeats.
   */
  readonly spared: {readonly promiseMs: number; readonly quorumMs: number} | null;
  /** Since when the arbiter has shown a lease of a node that is said to be off. */
  readonly leaseSeenMs: number | null;
  /** What each shared disk was seen to carry of this node. */
  readonly slots: Map<DiskId, SlotTrust>;
  readonly fence: FenceRuntime;
  /** Which proofs this node had against it at the last beat (readiness/proofs.ts). */
  lastMeans?: {readonly means: Means; readonly key: string};
  frozen: boolean;
  drained: boolean;
  unfit: boolean;
  leaving: boolean;
  decisionAgeMs: number;
  /** `digestOf` its last heartbeat. */
  configDigest: string;
  /** Null until the peer is heard on any link or disk, also one that is not in force. */
  configReport: ConfigReport | null;
  /**
   * What this daemon has learned from a living daemon of the peer. `same` is final: this node takes
   * part in each later change. `turned-away`: it does not accept this node.
   */
  greeting: 'same' | 'other' | 'turned-away' | null;
  /** True if an earlier daemon last saw it with the configuration that is still active here. */
  wasInStep: boolean;
  /** True if the peer may use another configuration than this node (ownership/skew.ts). */
  isSkewed: boolean;
  /** The incarnation that has answered like release 0.3. 0 if none has. */
  tooOldLife: number;
  leaseMs: number;
  watchdogMs: number;
  /** What its last heartbeat reported about its guard. Null if nothing. */
  guard: 'whole' | 'partial' | null;
  /** True if it stores a takeover on the disks before it starts (ownership/claim.ts). */
  storesClaims: boolean;
  /** True if its heartbeats carry receipts for its writes (engine/media/receipts.ts). */
  sendsReceipts: boolean;
  /** When this node last began a start on the proof that the peer was out. */
  passedMs: number;
  /** What its newest heartbeat says of its lease. Null if it knows only the long one. */
  lease: 'short' | 'long' | null;
  /** The disks on which its guard has asked for the long lease, as last read. */
  readonly askedOn: Set<DiskId>;
  /** When we last checked for a request, because its short lease had ended. */
  checkedMs: number;
  /** Its reports in `witness` were made after this time. */
  reportedMs: number;
  /** While `guard` is `partial`: the services that it has since reported as guarded. */
  readonly guarded: Set<ServiceName>;
  peerPort: number;
  /** The load of the node. Null if the node did not report it. */
  load: NodeLoad | null;
  /** For each link, the source address of the peer's last heartbeat. */
  readonly addresses: Map<LinkId, string>;
  /** The sequence number of the newest of our heartbeats that the peer has acknowledged. */
  ackSequence: number;
  /**
   * True if the peer reports that it has not received all service states yet. If our states are
   * spread over several heartbeats, an acknowledgement from such a peer does not show that it knows
   * them all.
   */
  lacksClaims: boolean;
  /**
   * The sequence number of the newest heartbeat that we have received from the peer. An older
   * heartbeat that arrives later, over a slower link, is ignored.
   */
  appliedSequence: number;
  /** When that number last grew, be it by an old slot. At first, the start of this daemon. */
  signMs: number;
  /** True if both nodes hear each other on at least one link. */
  proven: boolean;
  /** True if both nodes have heard each other since this daemon started. */
  heardThisLife: boolean;
  claimsTotal: number;
  claimsDigest: number;
  /** What the peer has heard from the other nodes: for each, the newest heartbeat it received. */
  readonly witness: Map<NodeName, Witness>;
  /** When the peer's current daemon was first heard. */
  daemonSinceMs: number;
  /**
   * True for a short time after we first hear a new daemon on the peer. The peer's previous daemon
   * might still be running during this time, so we do not yet acknowledge the heartbeats of the new
   * one.
   */
  isYoung: boolean;
  /**
   * What the node reports about its services. Only `claims.ts` may change these reports, because it
   * also updates their checksum.
   */
  readonly claims: Map<ServiceName, PeerClaim>;
  knownDigest: number;
  /** True if this node has received the peer's current report for every service. */
  complete: boolean;
  /** The last verdicts about the node, one for each class of services. */
  readonly judged: Map<ServiceClass, JudgedRuntime>;
}

/** A verdict, and the input from which it was computed. */
export interface Judged {
  /**
   * The input from which the verdict was computed. It names the service for which the verdict was
   * requested, but the verdict is valid for every service of the same class.
   */
  readonly question: JudgeQuestion;
  readonly verdict: Verdict;
}

/** Tracks which verdicts about a peer were written to the journal, for one service class. */
export interface JudgedRuntime {
  /**
   * The last verdict that was written to the journal, as text. The text leaves out all times, so
   * that it can be compared with later verdicts. Empty if none was written since the peer became
   * silent.
   */
  written: string;
  /**
   * The last verdict, in the same form as `written`, even if the rate limit kept it out of the
   * journal. The same verdict is computed again in every turn. Comparing with this field ensures
   * that `leftOut` counts a skipped verdict once, instead of once per turn.
   */
  seen: string;
  /**
   * The latest verdict computed in the current engine turn, or null if there is none yet. At the
   * end of the turn, this verdict is written to the journal if it differs from the previous one and
   * the rate limit allows it.
   */
  fresh: Judged | null;
  /**
   * The rate limit for recording verdicts. `allowance` is how many may still be recorded now, and
   * grows by one per interval. `sinceMs` is the start of the current interval.
   */
  allowance: number;
  sinceMs: number;
  /** How many changed verdicts the rate limit has skipped since the last journal record. */
  leftOut: number;
}

/** The newest heartbeat that a peer has received from a third node, as the peer reports it. */
export interface Witness {
  incarnation: number;
  sequence: number;
  /**
   * The time, by our own clock, at which the peer last reported that it had received a new
   * heartbeat from the third node.
   */
  advancedMs: number;
  /**
   * Like `advancedMs`, but without the first report about a daemon, which may be of any age. Null
   * if there was no other report.
   */
  heardMs: number | null;
}

/** Whether a peer's slot follows its heartbeats (ownership/slot-trust.ts). */
export interface SlotTrust {
  /** True if the slot stood still while the peer was heard, and has not changed since. */
  isStill: boolean;
  /** True if the peer's current daemon was seen to write to this disk. */
  isCarried: boolean;
  /**
   * Set if the peer was heard after the last change of the slot, and reported working disks: since
   * when, and when that had lasted for the dead time of the disk.
   */
  owed: {readonly sinceMs: number; overdueMs: number | null} | null;
}

/** The state of this node's attempts to fence a peer. */
export interface FenceRuntime {
  /** `confirmed`: the node was verified to be off, and has not been heard since. */
  state: 'none' | 'pending' | 'confirmed' | 'failed';
  /** The number of the current or last fencing attempt. */
  attempt: number;
  /**
   * The peer's incarnation when the attempt began. After a proof, that of the daemon which it has
   * ended.
   */
  incarnation: number;
  /** The same for the incarnation that other sources have shown. */
  latestIncarnation: number;
  sinceMs: number;
  /** When the last attempt or reading began. If it gave a proof, the node was off after that. */
  begunMs: number;
  /** The node from which the proof was learned (proof/reported-off.ts). Null for an own one. */
  reportedBy: NodeName | null;
  detail: string;
  /** True if the node was reported as off, but was heard after that. */
  lied: boolean;
  /** Since when it is heard, while its heartbeats may still be late ones from before the "off". */
  strayMs: number | null;
  automatic: boolean;
  /** Set if the last attempt was begun because the node was silent. A sign of life ends it. */
  recheck: Recheck | null;
  /** When the node will be fenced automatically. Infinity if it will not. */
  dueMs: number;
  /** Since when that is intended, and for how many fencings it waits (service/fence-turn.ts). */
  aimed: {readonly atMs: number; readonly turns: Turns};
  /** True if the proof is a reading, and the node was not heard since the question. */
  isUnheard: boolean;
  /** Set if the node is to come back after an `off`, until it is heard (proof/switch-on.ts). */
  boot: {readonly sinceMs: number; readonly level: number; readonly staysOff: boolean} | null;
  /** The failures in a row after which it was switched on again. */
  row: {readonly count: number; readonly lastMs: number};
  /** The number of failed attempts since the node became silent. */
  failures: number;
  /** When an automatic attempt last succeeded. */
  autoAtMs: number | null;
  readonly power: PowerCheck;
  /** The ids of the commands that are waiting for the result of the attempt. */
  readonly asked: number[];
}

export type Turns = 0 | 1 | 2 | 'last';

/** One `status` of a fence device. It has taken for ever if it failed. */
export interface Call {
  readonly askedMs: number;
  readonly tookMs: number;
}

/** The questions to the fence device of this node itself (proof/call-times.ts). */
export interface OwnDevice {
  attempt: number;
  askedMs: number | null;
  readonly calls: Call[];
}

export interface Recheck {
  /** When the waiting agent may send `off`. Infinity if none waits. */
  goMs: number;
  /** True if an `off` may have been sent. */
  isSent: boolean;
  /** True if a sign of life has ended the attempt, and its result is still to come. */
  isRecalled: boolean;
}

/** The scheduled test of one fence device (proof/fence-test.ts). */
export interface FenceTest {
  readonly device: FenceConfig;
  /** True if the device has reported "on" to this daemon while the node was alive. */
  wasSeenOn: boolean;
  last: Answered | null;
  /** A failure that does not count yet, because the node has not been heard since. */
  doubted: (Omit<Answered, 'faults'> & {readonly reportedOff: boolean}) | null;
  /** Why its last test, reading or try has failed. Only the status reads it. */
  error: string | null;
  /** How many tests in a row have failed. */
  failures: number;
  dueMs: number;
}

/** What the fence devices report about the power of the node. */
export interface PowerCheck {
  /** One for each level. */
  tests: readonly FenceTest[];
  /** The test that is running. */
  testing: {readonly attempt: number; readonly test: FenceTest; readonly atMs: number} | null;
  /** The last calls of the first device. */
  readonly calls: Call[];
  /**
   * A checksum of the settings of the first fence device, if it has reported "on" while the node
   * was alive. Unlike the tests, this is saved across restarts of the daemon.
   */
  known: string | null;
  /** The reading of a silent node's power that is under way. There is only one. */
  asked: {
    readonly attempt: number;
    readonly test: FenceTest;
    readonly atMs: number;
    readonly latestIncarnation: number;
    /** True if the node was heard since. */
    isVoid: boolean;
  } | null;
  /** Counts the tests and the readings, so that each answer finds its question. */
  attempt: number;
  /** When the last reading has ended. */
  endedMs: number;
  /** When the disks were last read because the node had missed a heartbeat. */
  rereadMs: number;
  /** Counts the readings since the node fell silent. */
  vain: number;
  /** For one turn: the device with `action = reboot` that has just found the node off. */
  dark: FenceConfig | null;
  /** How many heartbeats of nodes that are not in `nodes` had arrived at the last reading. */
  unknownCount: number;
}

/**
 * True if the other node is frozen, drained or leaving the cluster. Such a node starts no service
 * until an operator acts or its daemon is restarted.
 */
export function isShut(peer: PeerRuntime): boolean {
  return peer.frozen || peer.drained || peer.leaving;
}

export function isAlive(peer: PeerRuntime): boolean {
  return peer.state === 'alive' || peer.state === 'degraded';
}

/**
 * True if the other node is known to be off, by fencing or because an operator has confirmed it.
 */
export function isOff({confirmedDead, fence}: PeerRuntime): boolean {
  return confirmedDead !== null || fence.state === 'confirmed';
}

const tooOldMark = 'too old: ';

/**
 * The digest that counts for the sender of a heartbeat. A node that is too old gets a digest that
 * no configuration has. So it is alive while it is heard, nothing starts beside it, and neither its
 * silence nor its lease proves anything.
 *
 * peer 0.4: no heartbeat tells it from 0.3. So 0.3 is refused only once it has answered on the peer
 * channel, and what keeps its data safe until then has this mark too. `storesClaims` tells both
 * from later releases.
 */
export function digestOf(
  {tooOldLife}: PeerRuntime,
  frame: Pick<Frame, 'configDigest' | 'incarnation' | 'orders'>,
): string {
  const isOld = frame.orders === undefined || frame.incarnation === tooOldLife;
  return isOld ? tooOldMark + frame.configDigest : frame.configDigest;
}

export function isTooOld({configDigest}: PeerRuntime): boolean {
  return configDigest.startsWith(tooOldMark);
}
