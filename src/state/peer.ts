/**
 * Holds what the engine knows about another node, a peer.
 *
 * An incarnation is one run of a daemon, and its number grows with each start. A
 * `claim` is what the peer reports about one service. A slot is the area of a shared disk to which
 * one node writes its heartbeats. The guard is the process that enforces a node's lease.
 */

import type {JudgeInput, Verdict} from '../judge/types.ts';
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
  /** The highest epoch that the peer knows. It grows with each start, like a term in Raft. */
  readonly epoch: number;
  /** True if the start with this epoch happened on the peer. */
  readonly owner: boolean;
  /** The target of a switchover, as a position in `nodes` counted from 1. 0 if there is none. */
  readonly handTo: number;
  /** For a stopped service: true if the reporting node could not start it now. */
  readonly unable: boolean;
  /** Set if the peer has not seen the service run since its state directory was created. */
  readonly unseen?: true;
  readonly sinceMs: number;
}

/** Another node: what it reports about itself, and what is known about it. */
export interface PeerRuntime {
  readonly name: NodeName;
  /** The hash of the name, which identifies the node in heartbeats. */
  readonly hash: number;
  state: NodeState;
  stateSinceMs: number;
  /**
   * The incarnation (start number) of the peer's current daemon. 0 until its first valid heartbeat.
   */
  incarnation: number;
  /**
   * The peer's highest incarnation that any source has shown: its heartbeats, a third node, or
   * etcd. A clean shutdown, a fencing and an operator's confirmation only count until this number
   * grows. Only ownership/endings.ts changes this field, `left`, `confirmedDead`,
   * `graceAfterReturn` and `leaseSeenMs`.
   */
  readonly latestIncarnation: number;
  /** True if the peer's last daemon has announced a clean shutdown. */
  readonly left: boolean;
  /** When the maintenance ends that the peer announced with `--keep`. Null if there is none. */
  keepingUntilMs: number | null;
  readonly confirmedDead: Confirmation | null;
  /**
   * Set when a peer that was confirmed dead comes back. While it was dead, this node ran services
   * without its acknowledgements and without its vote in the quorum. This node may continue to do
   * so until `promiseMs` and `quorumMs`, so that the peer has time to acknowledge our heartbeats.
   */
  readonly graceAfterReturn: {readonly promiseMs: number; readonly quorumMs: number} | null;
  /** Since when etcd has shown a lease of this peer, although the peer is believed to be off. */
  readonly leaseSeenMs: number | null;
  /** For each shared disk, whether this peer's writes have been seen on it. */
  readonly slots: Map<DiskId, SlotTrust>;
  readonly fence: FenceRuntime;
  /**
   * Which kinds of proof were available for a takeover from this peer at the last heartbeat
   * interval (readiness/proofs.ts).
   */
  lastMeans?: {readonly means: Means; readonly key: string};
  /** True if an operator has frozen the peer (maintenance mode). */
  frozen: boolean;
  /** True if an operator has drained the peer, so that it accepts no services. */
  drained: boolean;
  /** True if the peer cannot start a service now, for example because it cannot save its state. */
  unfit: boolean;
  /** True if the peer's daemon is shutting down. */
  leaving: boolean;
  /** How late the peer's engine was running when it built its last heartbeat. */
  decisionAgeMs: number;
  /** The configuration digest in the peer's last heartbeat, as `digestOf` returns it. */
  configDigest: string;
  /**
   * Null until a heartbeat from the peer arrives on any link or disk, including one that is not
   * part of the active configuration.
   */
  configReport: ConfigReport | null;
  /**
   * What this daemon has learned from a running daemon on the peer:
   * - `same`: the peer has our configuration. This is final, because this node takes part in every
   *   later change.
   * - `other`: the peer has a different configuration.
   * - `turned-away`: the peer does not accept this node as a member.
   */
  greeting: 'same' | 'other' | 'turned-away' | null;
  /**
   * True if an earlier daemon last saw the peer with the configuration that is still active here.
   */
  hadSameConfig: boolean;
  /** True if the peer may use another configuration than this node (ownership/skew.ts). */
  isSkewed: boolean;
  /**
   * The peer's incarnation that was found to run release 0.3, which is too old. 0 if there is none.
   */
  tooOldIncarnation: number;
  /** The peer's own lease time and watchdog timeout, as its heartbeats announce them. */
  leaseMs: number;
  watchdogMs: number;
  /**
   * What the peer's last heartbeat reported about its guard: that it can stop all services
   * (`whole`), or only some (`partial`). Null if it reported nothing.
   */
  guard: 'whole' | 'partial' | null;
  /**
   * True if the peer stores a takeover claim on the disks before it takes a service over
   * (ownership/claim.ts).
   */
  storesClaims: boolean;
  /**
   * True if the peer's heartbeats carry receipts for its writes to the disks and to etcd
   * (engine/media/receipts.ts).
   */
  sendsReceipts: boolean;
  /** When this node last began to start a service on the proof that the peer had stopped it. */
  passedMs: number;
  /**
   * Which lease the peer's newest heartbeat announces. With `lease = short`, a healthy node has a
   * short lease, which ends within the heartbeat timeout, and a node in trouble requests the long
   * one. Null if the peer always uses the long lease.
   */
  lease: 'short' | 'long' | null;
  /** The disks on which the peer's guard has requested the long lease, as of our last read. */
  readonly askedOn: Set<DiskId>;
  /** When this node last looked for such a request, because the peer's short lease had ended. */
  checkedMs: number;
  /** The peer's reports in `thirdNodeReports` are known to have been made after this time. */
  reportedMs: number;
  /** While `guard` is `partial`, the services that the peer has reported its guard can stop. */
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
  /**
   * When `appliedSequence` last grew, even if only by an old heartbeat from a disk. Initially, the
   * start time of this daemon.
   */
  lastSignOfLifeMs: number;
  /** True if both nodes receive each other's heartbeats on at least one link. */
  proven: boolean;
  /** True if `proven` has been true at some time since this daemon started. */
  wasEverConnected: boolean;
  /** The number of the peer's services and the checksum of its reports, as it announces them. */
  claimsTotal: number;
  claimsDigest: number;
  /** For each third node, the newest heartbeat that the peer has received from it. */
  readonly thirdNodeReports: Map<NodeName, ThirdNodeReport>;
  /** When the first heartbeat of the peer's current daemon arrived. */
  daemonSinceMs: number;
  /**
   * True for a short time after the first heartbeat of a new daemon on the peer. The peer's
   * previous daemon might still be running during this time, so we do not yet acknowledge the
   * heartbeats of the new one.
   */
  isYoung: boolean;
  /**
   * What the node reports about its services. Only `claims.ts` may change these reports, because it
   * also updates their checksum.
   */
  readonly claims: Map<ServiceName, PeerClaim>;
  /** The checksum of the reports in `claims`. If it equals `claimsDigest`, none is missing. */
  knownDigest: number;
  /** True if this node has received the peer's current report for every service. */
  complete: boolean;
  /** The last verdicts on whether a takeover from this peer is safe, one for each service class. */
  readonly judged: Map<ServiceClass, JudgedRuntime>;
}

/** A verdict, and the input from which it was computed. */
export interface Judged {
  /**
   * The input from which the verdict was computed. It names the service for which the verdict was
   * requested, but the verdict is valid for every service of the same class.
   */
  readonly question: JudgeInput;
  readonly verdict: Verdict;
}

/** Tracks which verdicts about a peer were written to the journal, for one service class. */
export interface JudgedRuntime {
  /**
   * The last verdict that was written to the journal, as text. The text leaves out all times, so
   * that it can be compared with later verdicts. Empty if none was written since the peer became
   * unreachable.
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
export interface ThirdNodeReport {
  incarnation: number;
  sequence: number;
  /**
   * The time, by our own clock, at which the peer last reported that it had received a new
   * heartbeat from the third node.
   */
  advancedMs: number;
  /**
   * Like `advancedMs`, but it ignores the first report about each daemon, because that report may
   * refer to a heartbeat of any age. Null if there was no other report.
   */
  heardMs: number | null;
}

/** Whether a peer's slot keeps changing while the peer is alive (ownership/slot-trust.ts). */
export interface SlotTrust {
  /**
   * True if the slot stayed unchanged while the peer's network heartbeats arrived, and has not
   * changed since.
   */
  isStill: boolean;
  /** True if the peer's current daemon was seen to write to this disk. */
  hasSeenWrite: boolean;
  /**
   * Set while the slot is expected to change, because the peer has sent a network heartbeat and
   * reported working disks since the last change. `sinceMs` is when that began, and `overdueMs` is
   * when it had lasted for the disk's heartbeat timeout.
   */
  expectedChange: {readonly sinceMs: number; overdueMs: number | null} | null;
}

/** The state of this node's attempts to fence a peer. */
export interface FenceRuntime {
  /** `confirmed` means that the peer was verified to be off, and has sent no heartbeat since. */
  state: 'none' | 'pending' | 'confirmed' | 'failed';
  /** The number of the current or last fencing attempt. */
  attempt: number;
  /**
   * The peer's incarnation when the attempt began. After a success, the incarnation that was
   * powered off.
   */
  incarnation: number;
  /** Like `incarnation`, but for the highest incarnation that any source has shown. */
  latestIncarnation: number;
  sinceMs: number;
  /**
   * When the last attempt or power query began. If it succeeded, the peer was off at some time
   * after this.
   */
  begunMs: number;
  /**
   * The node that reported the peer as off (proof/reported-off.ts). Null if this node found out
   * itself.
   */
  reportedBy: NodeName | null;
  detail: string;
  /** True if the fence device reported the peer as off, but a heartbeat arrived after that. */
  lied: boolean;
  /**
   * When heartbeats began to arrive after the report "off". Set only while they may still be
   * delayed heartbeats from before the power was cut.
   */
  strayMs: number | null;
  /** True if the engine began the last attempt by itself, and not on an operator's command. */
  automatic: boolean;
  /**
   * Set if the last attempt began because the peer was unreachable. A sign of life aborts such an
   * attempt.
   */
  recheck: Recheck | null;
  /** When the node will be fenced automatically. Infinity if it will not. */
  dueMs: number;
  /**
   * Since when this node has intended to fence the peer, and how many fencing delays it waits first
   * (service/fence-turn.ts).
   */
  aimed: {readonly atMs: number; readonly turns: Turns};
  /**
   * True if a power query showed the peer as off, and no heartbeat has arrived since that query.
   */
  isSilentSincePowerOff: boolean;
  /**
   * Set if the peer is due to be powered on again after a fencing, until its first heartbeat. With
   * `staysOff`, it is left off because it has failed too often (proof/switch-on.ts).
   */
  boot: {readonly sinceMs: number; readonly level: number; readonly staysOff: boolean} | null;
  /**
   * The number of failures in a row after which the peer was powered on again, and the time of the
   * last.
   */
  failureStreak: {readonly count: number; readonly lastMs: number};
  /** The number of failed attempts since the peer became unreachable. */
  failures: number;
  /** When an automatic attempt last succeeded. */
  autoAtMs: number | null;
  readonly power: PowerCheck;
  /** The ids of the commands that are waiting for the result of the attempt. */
  readonly asked: number[];
}

/**
 * How many fencing delays a node waits, so that two nodes do not fence each other. `last` is for a
 * node that has missed its turn.
 */
export type Turns = 0 | 1 | 2 | 'last';

/** One `status` call to a fence device. `tookMs` is Infinity if the call failed. */
export interface FenceStatusCall {
  readonly askedMs: number;
  readonly tookMs: number;
}

/**
 * The `status` calls to this node's own fence device. They measure how quickly a peer could fence
 * this node (proof/call-times.ts).
 */
export interface OwnDevice {
  attempt: number;
  askedMs: number | null;
  readonly calls: FenceStatusCall[];
}

/** The state of a fencing attempt that checks again for signs of life before it cuts the power. */
export interface Recheck {
  /** When the waiting fence agent may send its `off` command. Infinity if no agent is waiting. */
  goMs: number;
  /** True if an `off` command may have been sent. */
  isSent: boolean;
  /** True if a sign of life has aborted the attempt, and its result has not arrived yet. */
  isRecalled: boolean;
}

/** The scheduled test of one fence device (proof/fence-test.ts). */
export interface FenceTest {
  readonly device: FenceConfig;
  /** True if the device has reported "on" to this daemon while the node was alive. */
  wasSeenOn: boolean;
  last: Answered | null;
  /**
   * A failed test that does not count yet, because no heartbeat has arrived from the peer since. If
   * the peer has just died, the device may be right.
   */
  doubted: (Omit<Answered, 'faults'> & {readonly reportedOff: boolean}) | null;
  /** Why the last call to the device failed. This is only used for the status display. */
  error: string | null;
  /** How many tests in a row have failed. */
  failures: number;
  dueMs: number;
}

/**
 * What the fence devices report about the peer's power. A test queries a device while the peer is
 * alive, and a reading queries it after the peer has missed a heartbeat.
 */
export interface PowerCheck {
  /** One test for each fencing level. */
  tests: readonly FenceTest[];
  /** The test that is running. */
  testing: {readonly attempt: number; readonly test: FenceTest; readonly atMs: number} | null;
  /** The most recent calls to the first device. */
  readonly calls: FenceStatusCall[];
  /**
   * A checksum of the settings of the first fence device, if it has reported "on" while the node
   * was alive. Unlike the tests, this is saved across restarts of the daemon.
   */
  known: string | null;
  /** The reading that is in progress. There is at most one at a time. */
  asked: {
    readonly attempt: number;
    readonly test: FenceTest;
    readonly atMs: number;
    readonly latestIncarnation: number;
    /** True if a heartbeat has arrived since the reading began, which invalidates its result. */
    isVoid: boolean;
  } | null;
  /** Numbers the tests and the readings, so that each response can be matched to its request. */
  attempt: number;
  /** When the last reading ended. */
  endedMs: number;
  /** When the disks were last read because the peer had missed a heartbeat. */
  rereadMs: number;
  /** Counts the readings since the peer became unreachable. */
  readingCount: number;
  /**
   * The device with `action = reboot` that has just found the peer off. It is set for only one turn
   * of the engine.
   */
  deviceThatFoundOff: FenceConfig | null;
  /**
   * How many heartbeats from nodes that are not in `nodes` had arrived at the time of the last
   * reading.
   */
  unknownCount: number;
}

/**
 * True if the other node is frozen, drained or leaving the cluster. Such a node starts no service
 * until an operator acts or its daemon is restarted.
 */
export function acceptsNoServices(peer: PeerRuntime): boolean {
  return peer.frozen || peer.drained || peer.leaving;
}

/** Returns true if the peer is reachable, that is, if its heartbeats arrive on a link or disk. */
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
 * Returns the configuration digest that counts for the sender of a heartbeat. A peer whose release
 * is too old gets a digest that matches no configuration. Such a peer counts as alive while its
 * heartbeats arrive, no service starts alongside it, and neither its missing heartbeats nor its
 * expired lease prove anything.
 *
 * peer 0.4: its heartbeats look the same as those of 0.3. So 0.3 is rejected only after it has
 * answered on the TCP connection between the nodes, and the code that keeps its data safe until
 * then also carries the comment "peer 0.4". `storesClaims` distinguishes both from later releases.
 */
export function digestOf(
  {tooOldIncarnation}: PeerRuntime,
  frame: Pick<Frame, 'configDigest' | 'incarnation' | 'orders'>,
): string {
  // The peer is too old if its heartbeats lack the field `orders`, or if this run of its daemon was
  // found to be release 0.3.
  const isOld = frame.orders === undefined || frame.incarnation === tooOldIncarnation;
  return isOld ? tooOldMark + frame.configDigest : frame.configDigest;
}

/** Returns true if the peer runs a release that is too old to work with this one. */
export function isTooOld({configDigest}: PeerRuntime): boolean {
  return configDigest.startsWith(tooOldMark);
}
