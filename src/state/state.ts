/**
 * Defines everything that the engine, the daemon's decision logic, remembers. Only src/engine and
 * src/ownership change this state, and only while `step` runs. One such call is a turn. Other code
 * gets a copy from `view`.
 *
 * A slot is the area of a shared disk to which one node writes its heartbeats. The guard is the
 * process that enforces the node's lease.
 */

import type {PauseResult} from '../base/common/pause.ts';
import type {Alarm} from '../base/common/problem-codes.ts';
import type {Contests} from '../config/service/rivals.ts';
import type {ClusterConfig} from '../config/types.ts';
import type {ServiceEvent, ServiceIntent} from '../fsm/types.ts';
import type {Authenticator} from '../heartbeat/types.ts';
import type {PeerView} from '../heartbeat/peer-view.ts';
import type {DiskId, LinkId, NodeName, ServiceName} from '../base/common/ids.ts';
import type {NodeLoad} from '../base/common/node-load.ts';
import type {Cause} from '../base/common/words.ts';
import type {WatchdogRuntime, PingRuntime, OwnLease} from './own-leases.ts';
import type {OwnDevice} from './peer-fencing.ts';
import type {PeerReport, PeerRuntime} from './peer.ts';
import type {ServiceRuntime} from './service.ts';
import type {NodeFacts, ServiceFacts} from './saved-state.ts';
import type {Accepting} from '../base/common/readiness.ts';
import type {Command} from './commands.ts';
import type {Effect} from './effects.ts';
import type {Input} from './inputs.ts';
import type {GuardRuntime} from './guard.ts';
import type {ChangeRuntime} from './change.ts';
import type {Standing} from './standing.ts';
import type {Stall} from './stall.ts';
import type {StoreTrust} from './store-trust.ts';
import type {Hold} from './inventory.ts';
import type {Frame} from '../heartbeat/types.ts';
import type {WitnessHealth} from '../arbitration/witness.ts';
import type {Grants} from '../lease/grants.ts';

/** After a change, the new state is sent three times: at once, after 5 ms and after 20 ms. */
export const announceRepeats = 3;

/**
 * An operator's command in progress, whose client is waiting for the result.
 */
export interface CommandInProgress {
  readonly id: number;
  readonly verb: string;
  /** For the verb `part`, which acts on some resources only, the command that the operator ran. */
  readonly typed?: string;
  readonly service: ServiceName;
  readonly actor: string;
  readonly startedMs: number;
  readonly deadlineMs: number;
  readonly target: NodeName | null;
  /**
   * The service's epoch when the command was given. If a node reports a higher epoch, the service
   * has been started since then.
   */
  readonly epoch: number;
  /** The other services that move together with `service`. */
  readonly along: readonly ServiceName[];
}

/** The state of one network link or shared disk that carries heartbeats. */
export interface MediumRuntime {
  readonly id: LinkId | DiskId;
  readonly kind: 'link' | 'disk';
  readonly hash: number;
  /** Why the link or disk does not work. Null if it does. */
  fault: string | null;
  /**
   * For a disk, the errors of the last write and of the last read. The field `fault` above holds
   * only one error: that of the write, if both have failed.
   */
  readonly faults: Record<'write' | 'read', string | null>;
  /** When our last heartbeat was sent on the link or to the disk. */
  sentMs: number | null;
  /** For a disk, when our last successful write and read began. */
  writeMs: number | null;
  readMs: number | null;
  /** For a disk, the sequence number of the heartbeat in our slot. */
  writeSequence?: number;
  /**
   * For a disk, the sequence number of the heartbeat that was in our slot when the last read began.
   */
  readSequence?: number;
  /**
   * For a disk, true if our last write found the guard's request for the long lease in our slot,
   * and left it there.
   */
  isAsked?: boolean;
  /** For a disk, true if our slot is too small for the reports of all services. */
  isCramped?: boolean;
  /** For the witness, what it has reported about itself. */
  witness?: WitnessHealth;
  /** When this daemon began to use the link or disk. */
  readonly bornMs: number;
  /** Since when this node has watched the link or disk without interruption. */
  watchedSinceMs: number;
  nextWriteMs: number;
}

/** A shutdown of this daemon that is not finished. */
interface PendingShutdown {
  readonly id: number;
  /** The daemon exits at this time, even if services are still stopping. */
  readonly deadlineMs: number;
  /**
   * Limits how long the shutdown waits for something other than a start or stop, such as a response
   * from the witness. If no start or stop has been running for this many ms, the daemon exits
   * anyway.
   */
  readonly idleMsMax: number;
  /** When the last action ended. Null while actions run. */
  idleSinceMs: number | null;
  readonly sinceMs: number;
  /** Identifies the wait that was last explained to the operator. */
  explained: string;
}

/** What engine/turn/affected.ts remembers in order to choose the services that it marks. */
interface Marking {
  /** The node-wide facts at the last comparison. */
  readonly nodeFacts: unknown[];
  /** The verdicts on the unreachable peers at the last comparison. */
  readonly verdicts: unknown[];
  /** The services whose last evaluation has asked for a verdict on a peer. */
  readonly verdictReaders: Set<ServiceName>;
  /** The services whose confirmed positions have changed. They are only saved, not evaluated. */
  readonly unsavedPositions: ServiceRuntime[];
  /** The service that is being evaluated, if any. */
  evaluating: ServiceName | null;
  /** Each peer's `ackSequence` when its last heartbeat was handled. */
  readonly acknowledged: Map<NodeName, number>;
  /** How many effects of the current step have been examined. */
  effectCount: number;
  /** The position of the service that the sweep has marked last, and when the next one is due. */
  sweepIndex: number;
  sweepDueMs: number;
}

/** The whole state of one node's engine. */
export interface Engine {
  /** The active configuration. */
  config: ClusterConfig;
  /** The resources, such as addresses or disks, that the configuration assigns to two services. */
  contests: Contests;
  /** The configuration change that is in progress, if any. */
  readonly change: ChangeRuntime;
  readonly node: NodeName;
  readonly hash: number;
  /**
   * The incarnation: a number that grows with each start of the daemon. It can also change at
   * runtime, if the peers remember a higher one for this node (recovered-incarnation.ts).
   */
  incarnation: number;
  /** A random number that is new at each start of the daemon. */
  readonly nonce: number;
  readonly bootId: string;
  readonly auth: Authenticator;
  /** The wall-clock time at engine time 0, in ms since 1970. */
  readonly wallOffsetMs: number;
  /**
   * Like `wallOffsetMs`, but for the local time that the daemon last reported. Until the first
   * report, it is for UTC.
   */
  localOffsetMs: number;
  /** True while `ha patch` is in progress, or was interrupted. */
  isPatching: boolean;
  /** When the current `ha drill` ends, and which actions it has exempted from damping. */
  drill: {readonly untilMs: number; readonly exempted: Set<string>};
  /** What this node announces for the forecasts, and when and how often it has computed that. */
  forecasts: {
    readonly madeMs: number;
    readonly round: number;
    readonly fields: Pick<Frame, 'forecasts' | 'starts'>;
  };
  readonly startedMs: number;
  nowMs: number;
  /**
   * The time at which the engine wants its next call. A call that is more than `stallMs` late
   * counts as a stall.
   */
  dueMs: number;
  /** Which peers' heartbeats arrive on which links and disks. */
  peerView: PeerView;
  /** The load of this node. Null if no service needs it. */
  load: NodeLoad | null;
  /** When `peerView` was created: at the start or by a reload. */
  viewSinceMs: number;
  /** The terms of this node's lease, and what each peer and store has confirmed. */
  readonly grants: Grants;
  /** Why and since when this node has the short or the long lease. */
  readonly ownLease: OwnLease;
  readonly peers: Map<NodeName, PeerRuntime>;
  readonly peersByHash: Map<number, PeerRuntime>;
  /** The network links and shared disks that carry heartbeats. */
  media: MediumRuntime[];
  /** How far each shared disk, each bucket and the witness can be trusted, by its id. */
  readonly trust: Map<string, StoreTrust>;
  services: ServiceRuntime[];
  readonly byName: Map<ServiceName, ServiceRuntime>;
  readonly byHash: Map<number, ServiceRuntime>;
  /** The renamed services, by their former names. */
  readonly byOldName: Map<ServiceName, ServiceRuntime>;
  /**
   * The resources that this node still holds for one service, although the configuration now
   * assigns them to another. The list is derived from the inventories, and must be recomputed if
   * `areHoldsStale` is true.
   */
  holds: readonly Hold[];
  areHoldsStale: boolean;
  /**
   * The requests by which nodes ask each other whether they assign the resources to the same
   * services. `sequence` is our first heartbeat that asks about the current configuration, and
   * `heard` has the digest in each peer's request.
   */
  readonly holdQuestions: {sequence: number; readonly heard: Map<NodeName, number>};
  /** The sequence number of our last heartbeat. */
  sequence: number;
  nextBeatMs: number;
  /** The times of the additional heartbeats after a change, in ascending order. */
  burst: number[];
  /**
   * True if something has changed that the peers must be told before the next regular heartbeat.
   */
  announce: boolean;
  /** The rate limit for these additional heartbeats. */
  readonly news: NewsRuntime;
  /** True if a peer has asked us to send our service states again, because it is missing some. */
  isResendRequested: boolean;
  /**
   * The earliest time at which this node may resend all its service states to a peer that is
   * missing some.
   */
  answerFromMs: number;
  /**
   * True if the shared disk must be read again now, because a peer's disk lease may have just
   * expired.
   */
  readsAgain: boolean;
  /**
   * If not all services fit into one heartbeat, they take turns. This is the index of the service
   * whose turn is next.
   */
  rotation: number;
  /**
   * True if our service states did not all fit into one heartbeat. A peer's acknowledgement of a
   * heartbeat then does not prove that the peer knows all of them.
   */
  isPartial: boolean;
  /** The checksum of everything that this node reports. Null if it must be computed again. */
  reportsDigest: number | null;
  /** The measured response times of this node's own fence device. */
  readonly ownDevice: OwnDevice;
  /** The earliest time at which a timer of any service expires. Infinity if there is none. */
  serviceDueMs: number;
  /** The earliest time at which a timeout changes the state of another node. */
  peerDueMs: number;
  /** When a peer's heartbeat will be overdue (readiness/likely-start.ts). */
  expectDueMs: number;
  /** The actions that a service's state machine has just requested. */
  readonly intents: ServiceIntent[];
  /** Events that this turn itself has caused. They are handled before the turn ends. */
  readonly internal: {readonly service: ServiceRuntime; readonly event: ServiceEvent}[];
  /** The services that must be re-evaluated. */
  readonly dirty: ServiceRuntime[];
  readonly marking: Marking;
  /** The operators' commands in progress, by their id. */
  readonly commandsInProgress: Map<number, CommandInProgress>;
  /** The unfinished switchovers that move several services together. */
  readonly moves: GroupMove[];
  /** The `ha drain` commands whose clients are still waiting for a response. */
  drains: readonly Drain[];
  /** The planned moves and restarts that have not stopped anything yet. */
  preparing: readonly Preparation[];
  /** True in a copy of the engine that simulates a command, to which no other node will react. */
  isDryRun: boolean;
  /** The services whose poolers a planned operation needs paused (commands/pause-poolers.ts). */
  pauses: readonly Pause[];
  /** The saved state of the node. Only ownership/epoch.ts changes this field. */
  readonly facts: NodeFacts;
  /** The cluster-wide directives, such as freezes and drains, that all nodes store. */
  readonly standing: Standing;
  /**
   * The saved data of each service, including services that are no longer configured. A service
   * that is removed and later added again gets its data back from here.
   */
  readonly storedFacts: Map<ServiceName, ServiceFacts>;
  /**
   * The progress of this daemon's shutdown. It is either `stopping` its services, or `keeping` them
   * running (`--keep`). `gone` means that it has finished stopping them, and announces its exit.
   */
  leaving: 'no' | 'stopping' | 'keeping' | 'gone';
  /** How many ms the other nodes are asked to refrain from a takeover during maintenance. */
  keepMs: number;
  /** The shutdown command that is being carried out, or null. */
  pendingShutdown: PendingShutdown | null;
  /**
   * The final heartbeats, which announce the shutdown: the sequence number and time of the first,
   * and how many remain to be sent.
   */
  finalHeartbeats: {readonly sequence: number; readonly sinceMs: number; left: number} | null;
  /**
   * The sequence number of our first heartbeat that announced a shutdown with `--keep`, which
   * leaves the services running. 0 if none was sent.
   */
  keepSequence: number;
  readonly watchdog: WatchdogRuntime;
  readonly guard: GuardRuntime;
  readonly ping: PingRuntime;
  /**
   * For each interface that clients need, its fault, or null if it has none. An interface whose
   * state is unknown is absent.
   */
  interfaces: ReadonlyMap<string, string | null>;
  /**
   * Set once this node has decided to reset itself, with the reason. From then on it sends nothing.
   */
  selfFenceCause: Cause | null;
  /** Why this node cannot write to its local storage. Null if it can. */
  storageFault: string | null;
  /** Tracks stalls, in which the daemon did not run for too long, and the recovery from them. */
  readonly stall: Stall;
  /**
   * How many services still have to be re-evaluated after a stall. They are the first entries of
   * `dirty`.
   */
  reviewLeft: number;
  /**
   * Commands and action results that arrived during the recovery from a stall, oldest first. They
   * wait until all services have been checked, so that a service that must stop is stopped first.
   */
  readonly deferred: (Input & {readonly type: 'command' | 'plan-result'})[];
  /**
   * Grows when a peer reports a different readiness. The daemon then fetches the reason from it.
   */
  readyNewsCount: number;
  /** True while another machine sends heartbeats under this node's name. */
  duplicateNode: boolean;
  /** True if this turn has computed a verdict, the decision whether a takeover is allowed. */
  judgedAny: boolean;
  /** The problems that are currently raised. */
  readonly alarms: Map<string, Alarm & {readonly sinceMs: number}>;
  /** The decisions (effects) of the current turn, which the daemon then carries out. */
  out: Effect[];
}

/**
 * Returns the same object with its `readonly` fields made writable. A field with many readers is
 * declared `readonly`, and its comment names the one file that may change it. Only that file calls
 * this function, which a test enforces.
 */
export function writable<Value>(value: Value): {-readonly [Field in keyof Value]: Value[Field]} {
  return value;
}

/** Formats an engine time as an RFC 3339 date. */
export function dateOf(engine: Engine, atMs: number): string {
  return new Date(engine.wallOffsetMs + atMs).toISOString();
}

/**
 * Returns what the peer last reported about the service, or undefined if it has reported nothing.
 */
export function reportOf(service: ServiceRuntime, peer: PeerRuntime): PeerReport | undefined {
  return peer.reports.get(service.config.name);
}

/**
 * Returns how many ms ago the peer last showed a sign of life on any link or disk. Null if it has
 * shown none since this daemon started.
 */
export function heardAgeMs({media, peerView, nowMs}: Engine, peer: PeerRuntime): number | null {
  const ages = media
    .map(({id}) => peerView.health(peer.name, id, nowMs).ageMs)
    .filter((ageMs) => ageMs !== null);
  return ages.length === 0 ? null : Math.min(...ages);
}

/**
 * Schedules the service to be re-evaluated. Most changes need no such call, and
 * engine/turn/affected.ts lists those that do.
 */
export function markDirty(engine: Engine, service: ServiceRuntime): void {
  if (service.dirty) return;
  service.dirty = true;
  engine.dirty.push(service);
}

/** Schedules an additional heartbeat for this step, unless one is already due. */
export function sendBeatAtOnce({burst, nowMs}: Engine): void {
  if ((burst[0] ?? Infinity) > nowMs) burst.unshift(nowMs);
}

/** Schedules all services, and the guard's deadlines, to be re-evaluated. */
export function markAllDirty(engine: Engine): void {
  engine.guard.followsLeases = true;
  for (const service of engine.services) markDirty(engine, service);
}

/**
 * Limits the number of heartbeats when many services change.
 * - `credit`: how many changes may still be sent without a delay. When there is no credit left,
 * changes are collected for a few ms and sent together.
 * - `creditMs`: when `credit` was last computed. The credit grows with time.
 */
export interface NewsRuntime {
  credit: number;
  creditMs: number;
}

/** A switchover of several services that has begun. */
export interface GroupMove {
  readonly first: ServiceName;
  /** The other services, which must run on the same node as the first one. */
  readonly along: readonly ServiceName[];
  readonly to: NodeName;
  readonly why: Cause;
  /** The id of the command that is waiting for the move to finish. Null if there is none. */
  readonly order: number | null;
  /**
   * True once the main service (`first`) is being moved. It moves last, after all services that
   * depend on it have stopped.
   */
  isHanded: boolean;
}

/** A drain whose services are being moved. */
export interface Drain {
  /** The id of the waiting command. Null if the drain was requested on another node. */
  readonly id: number | null;
  readonly moving: readonly ServiceName[];
  /** One message for each service that stays here, with the reason. */
  readonly staying: readonly string[];
  /** One message for each loss of data that the moves cause. */
  readonly losses: readonly string[];
  readonly deadlineMs: number;
  /**
   * The drain waits until this time for the moved services to start on their target nodes. Without
   * the wait, it could end in the gap in which a service has stopped here but runs nowhere else
   * yet.
   */
  awaitsArrivalUntilMs: number;
}

/** A request to pause the poolers of a service. `result` is null until the driver has answered. */
interface Pause {
  readonly service: ServiceName;
  /** When the command stops waiting for the result. This also identifies the request. */
  readonly untilMs: number;
  readonly result: PauseResult | null;
}

/** A planned operation that has not stopped anything yet (commands/prepare-move.ts). */
export interface Preparation {
  /**
   * The id of the waiting command. Null if no client waits on this node, in which case a `switch`
   * is a failback.
   */
  readonly id: number | null;
  readonly actor: string;
  readonly command:
    | (Command & {readonly verb: 'switch' | 'shutdown'})
    | (Command & {readonly verb: 'restart'})
    | (Accepting & {readonly verb: 'drain'});
  /**
   * What the command is waiting for. A move passes through both phases, and a restart only through
   * `databases`. A phase with nothing to wait for is skipped.
   * - `readiness`: the other nodes check whether they could start the services.
   * - `databases`: the drivers of the services in `pausing` prepare them for their stop.
   */
  readonly phase: 'readiness' | 'databases';
  readonly pausing: readonly ServiceName[];
  readonly sinceMs: number;
  /** What the preparation is waiting for. `changedMs` is when that last changed. */
  waiting: string;
  changedMs: number;
  /** The last progress message that the operator was shown. */
  shown: string;
}

/** Returns the state of a configured link or store. */
export function mediumOf({media}: Pick<Engine, 'media'>, id: string): MediumRuntime {
  return media.find((medium) => medium.id === id)!;
}
