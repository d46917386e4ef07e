/**
 * Holds what the daemon remembers about one PostgreSQL database between calls of its driver. None
 * of it is saved, because a new daemon can find it all out again.
 *
 * The driver is called for each start, stop and *probe* (the periodic health check). A probe can
 * leave work running in the background, whose results a later probe reports. There are two
 * lifetimes:
 * - The fields of `Memory` survive starts and stops. For example, a probe of the standby on node2
 *   finds that it needs a rewind, and sets `pendingRepair`. The next start performs the rewind.
 * - The fields of `Memory.run` are discarded at each start, stop or change of primary, when the
 *   background work is cancelled too. For example, node2's lag behind node1 means nothing once
 *   node1 is no longer the primary.
 *
 * A `look` is the result of a full status query, and a `glance` is that of a cheap query that shows
 * whether the status has changed. The `leader` is the other node that is the primary. The
 * *replication record* resembles Patroni's `/sync` key. Its *quorum* lists some standbys, and says
 * how many of them have every commit. The *managed files* are the PostgreSQL files that ha installs
 * from its own configuration.
 */

import type {SyncSet} from '../../../replica/record.ts';
import type {KeptCopy} from '../../../base/common/overwrite.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import type {Origin} from './config/origin.ts';
import type {ProbeOutcome} from '../../../failover/types.ts';
import type {Carried} from './config/carried.ts';
import type {Backlog} from './rules/archive.ts';
import type {SettingsInputs} from './rules/settings.ts';
import type {PgReplicaStatus, ReplicaRepair} from './rules/following.ts';
import type {DatabaseWithNeeds} from './rules/client-environment.ts';
import type {Closed, Flow} from './rules/health.ts';
import type {PgStatus} from './rules/status.ts';
import type {Route} from './route.ts';
import type {Pace} from './rules/pace.ts';
import {Sessions, type Place} from './sessions.ts';

export class Memory {
  /** The cached command prefix that runs a program as the database user. */
  wrapper: readonly string[] | null = null;
  /**
   * That user's client certificate and key. They are read after another node has rejected a login.
   */
  clientCertificate = '';
  /** The number of starts and stops in progress. While there are any, probes change nothing. */
  runningActions = 0;
  /** True from the promotion request until the promotion succeeds or the server is stopped. */
  isPromoting = false;
  /** True while a standby of Patroni waits for its primary to stop (see retire-patroni.ts). */
  isContinuingHandover = false;
  /** The processes that were sent SIGKILL, and may be stuck in disk I/O (see postmaster.ts). */
  killed: readonly number[] = [];
  /** The reason why the server's last start failed. */
  failure: string | null = null;
  /** The rewind or clone that the next start must perform. */
  pendingRepair: ReplicaRepair | null = null;
  /** Says which files of the primary this standby was last found to lack (lost-files.ts). */
  lostFiles: string | null = null;
  /** The data directories that are kept for an operator, by their paths (see kept.ts). */
  readonly kept = new Map<string, KeptCopy>();
  /** True from an attempt to run `fetch_command` until this standby streams from the primary. */
  isBackupUnproven = false;
  /** How many rewinds and clones in a row were abandoned for lack of progress. */
  abandonedTransfers = 0;
  /** The inputs from which the settings file was last generated. */
  lastSettingsInputs: SettingsInputs | null = null;
  /** The value of `wal_sender_timeout` in the user's files. */
  senderTimeoutMs: number | null = null;
  /**
   * The status of a former primary that is deliberately left shut down, while its instance counts
   * as up (see rules/following.ts).
   */
  shutDownPrimary: PgReplicaStatus | null = null;
  /** How far the WAL has been scanned on a standby that does not accept connections yet. */
  walChecked: {readonly pid: number; upTo: number} | null = null;
  /**
   * What clients would miss on this standby, according to the last check while there was a primary.
   */
  warning: Readiness | null = null;
  /** The cached requirements of each database (see databases.ts). */
  databases: readonly DatabaseWithNeeds[] = [];
  /** The reason why PostgreSQL rejects new logins from ha, with the remedy. */
  loginRejection: string | null = null;
  /** The state of the tests of new connections (see new-clients.ts). */
  connectionTest: ConnectionTest | null = null;
  /**
   * True from when the primary becomes unable to commit until it recovers or is stopped. A clean
   * shutdown would hang in this state, so it is skipped.
   */
  cannotCommit = false;
  /** When the last checkpoint that was run ahead of a planned stop has ended. */
  checkpointedMs = -Infinity;
  /**
   * The cached status of each primary, with the result of the change-detection query that preceded
   * it. The key is the node's name, or the empty string for the local server.
   */
  readonly statusCache = new Map<string, {glance: string | null; look: PgStatus; atMs: number}>();
  /** The state that is discarded at the next start, stop or change of primary. */
  run: Run = {};
  /** The state of the installation of the managed files (see managed-files.ts). */
  readonly managedFiles: ManagedFilesState = {
    key: '',
    dueMs: 0,
    work: Promise.resolve(),
    fault: null,
    good: null,
  };
  /** The PID of a server that ha has not started, and whose data is known to have been used. */
  usedPid: number | null = null;
  /** Who has run the data directory, and with which files (see handover.ts). */
  origin: Origin | null = null;
  /** The configuration for which `origin` was read. */
  originKey = '';
  /**
   * The active values of a foreign server's settings whose change is waiting for a restart. `stamp`
   * identifies the start of that server.
   */
  pendingSettings: {stamp: number | undefined; values: ReadonlyMap<string, string>} | null = null;
  /** This node's member name in Patroni. */
  member: string | null = null;
  /** The member names that the other nodes have reported. */
  readonly otherMembers = new Map<string, string>();
  /** The choice of address for each node's server. */
  readonly routes = new Map<string, Route>();
  #leader: string | null = null;
  #work = new AbortController();
  readonly #sessions = new Map<string, Sessions>();

  /** The signal that cancels the background work of the probes. */
  get signal(): AbortSignal {
    return this.#work.signal;
  }

  /** Cancels the background work, and discards `run` and the cached statuses. */
  interrupt(): void {
    this.#work.abort();
    this.#work = new AbortController();
    this.run = {};
    this.statusCache.clear();
  }

  /** Returns the connection pool for a server, and creates it on first use. */
  sessionsTo(place: Place): Sessions {
    const key = JSON.stringify(place);
    if (!this.#sessions.has(key)) this.#sessions.set(key, new Sessions(place));
    return this.#sessions.get(key)!;
  }

  /** Cancels the background work, and closes all connections. */
  close(): void {
    this.interrupt();
    this.hangUp();
  }

  /** Closes all connections. */
  hangUp(): void {
    for (const sessions of this.#sessions.values()) sessions.close();
    this.#sessions.clear();
  }

  /**
   * Records the current remote primary, and cancels the background work if it has changed.
   * Otherwise a pending query to a primary that has lost power could delay the takeover.
   */
  noteLeader(leader: string | null): void {
    if (leader !== this.#leader) this.interrupt();
    this.#leader = leader;
  }
}

/** The schedule and the last result of the connection tests. */
export interface ConnectionTest {
  dueMs: number;
  /** When the next test has to be a login, and from when that login may be made over TCP. */
  loginDueMs: number;
  trialFromMs: number;
  /** The number of consecutive logins over TCP that the server has not admitted. */
  failedTrials: number;
  /** The authentication rules as of the last test. */
  rules: PgStatus['rules'];
  /** Why the last test has found that no new client is served. */
  unserved: string | null;
}

/** The state of the installation of the managed files. */
interface ManagedFilesState {
  /** The inputs of the last installation (`texts` and `key`), and when to retry it (`dueMs`). */
  texts?: Carried | undefined;
  key: string;
  dueMs: number;
  work: Promise<void>;
  /** The reason why the server does not have the files of the active configuration. */
  fault: string | null;
  /** The contents that the server currently has. */
  good: Carried | null;
  /** The contents that passed validation during the last `ha apply`. */
  accepted?: Carried;
}

/** The state that lasts until the next start, stop or change of primary. */
interface Run {
  /** When the files of the databases must be checked again. */
  filesDueMs?: number;
  /** Set once it is known that no member slot of Patroni is left to drop. */
  hasNoMemberSlots?: true;
  /** The latest status query to the local server, which the probes of one round share. */
  look?: {readonly sinceMs: number; readonly seen: Promise<PgStatus>} | null;
  /** Set while the server rejects connections because it is starting, recovering or stopping. */
  closed?: Closed | null;
  /**
   * The consecutive probes that got no response. `ignoresConnections` is true if the postmaster
   * does not accept new connections either.
   */
  silence?: {readonly sinceMs: number; readonly probes: number} | null;
  ignoresConnections?: boolean;
  /** True if the last poll has found the primary's connections used up. */
  wasFull?: boolean;
  /** The start time of the oldest waiting commit, and when a probe first saw it. */
  waiting?: {readonly since: string; readonly seenMs: number} | null;

  /** The nodes that must not be synchronous, because a slot's consumer uses their name. */
  impersonated?: readonly string[];
  /** With `synchronous_strict`, since when no standby has been able to acknowledge a commit. */
  noStandbySinceMs?: number | null;

  // The upkeep of the replication slots and the WAL archive (see upkeep.ts).

  /** A problem that the upkeep has found, which the probes report. */
  warning?: string | null;
  /** The cached contents of the file that lists the slots that ha has created. */
  slotNames?: string;
  /** The same for the slots of `physical_slots`, and since when each has had no consumer. */
  physicalSlotNames?: readonly string[];
  slotsInactiveSinceMs?: ReadonlyMap<string, number>;
  backlog?: Backlog;
  archive?: {readonly lagBytes: number; readonly hasGap: boolean} | null;

  /** On a standby, the background work that follows the primary. */
  following?: Promise<unknown> | null;
  /** How far this standby is behind the primary. Null if the last comparison failed. */
  lagBytes?: number | null;
  /** The WAL position at which this standby has stayed although it is behind, and since when. */
  stuck?: {readonly position: number; readonly sinceMs: number} | null;
  /** Since when this standby has run with a raised limit that its primary no longer requires. */
  needlessLimitSinceMs?: number | null;
  /** On the primary, true while a probe is adjusting the synchronous standbys. */
  isLeading?: boolean;
  /** The first checkpoint after the promotion. */
  checkpoint?: Promise<boolean>;
  /** The first checkpoint since synchronous replication was turned on. */
  barrier?: Promise<boolean> | null;
  /** True once a move of the service has been requested because the disk is full. */
  hasAskedToMove?: boolean;
  /**
   * The primary's review of what its clients need from the machine (see client-environment.ts).
   * `dueMs` is infinite while one is running, and `published` is the last result that was made
   * available to the standbys.
   */
  review?: {
    dueMs: number;
    loaded?: number;
    fault: string | null;
    unserved?: string | null;
    published: string;
  };
  /** This and the next two fields belong to the test writes (see flush.ts). */
  flushProgress?: Flow;
  testWrite?: Promise<void> | null;
  testWriteFault?: string | null;
  /** The quorum that is known to have every commit (see rules/sync-standbys.ts). */
  shown?: SyncSet;
  /** The quorum that was last reported to the engine, for the next replication record. */
  told?: SyncSet;
  /** The WAL position at the time of that report. */
  position?: number;
  /** The end of the WAL when the confirmed position was last reported, and the time of that. */
  reported?: {readonly position: number; readonly atMs: number};
  /** Since when `told` has been waiting to become the record. */
  proposedMs?: number | null;
  /** The polling loop between probes (see watch.ts), which each probe extends. */
  watch?: {readonly untilMs: number; readonly pid: number; look(): Promise<boolean>};
  /** The last healthy outcome of each resource's probe, which may be reused (see watch.ts). */
  healthyOutcomes?: Map<
    string,
    {grounds: string; look: PgStatus; outcome: ProbeOutcome; atMs: number}
  >;
  /** The replication progress of each standby (see rules/pace.ts). */
  paces?: Map<string, Pace>;
  /** The status on which the last upkeep of the slots and the archive was based. */
  lastMaintained?: PgStatus;
}
