/** What the daemon knows about one database between two calls. A new daemon finds it out again. */

import type {Quorum} from '../../../base/common/copy-record.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import type {ProbeOutcome} from '../../../failover/types.ts';
import type {Carried} from './config/carried.ts';
import type {Backlog} from './rules/archive.ts';
import type {Course} from './rules/settings.ts';
import type {Copy, Mending} from './rules/following.ts';
import type {Needing} from './rules/offer.ts';
import type {Closed, Flow} from './rules/health.ts';
import type {Look} from './rules/look.ts';
import type {Route} from './route.ts';
import type {Pace} from './rules/pace.ts';
import {Sessions, type Place} from './sessions.ts';

export class Memory {
  /** The words before a command that make it run as the user of the database. */
  wrapper: readonly string[] | null = null;
  /** The certificate of that user with its key, once another node has refused a login. */
  identity = '';
  /** While a start or a stop runs, probes change nothing. */
  actions = 0;
  /** True from the order to promote until its success, or the end of the server. */
  isPromoting = false;
  /** See `survivorsOf`. */
  killed: readonly number[] = [];
  /** Why the last start of the server has failed. */
  failure: string | null = null;
  /** What the next start has to do. */
  mending: Mending | null = null;
  /** True from a try of `fetch_command` until this copy gets WAL from the primary. */
  doubtsBackup = false;
  /** That of the settings which were written last. */
  course: Course | null = null;
  /** `wal_sender_timeout`, as the user's files have it. */
  senderTimeoutMs: number | null = null;
  /** Set while the instance is up without a server. */
  resting: Copy | null = null;
  /** How far the WAL of a standby that admits nobody has been read. */
  walChecked: {readonly pid: number; upTo: number} | null = null;
  /** What the last check beside a primary has found that clients would miss here. */
  warning: Readiness | null = null;
  databases: readonly Needing[] = [];
  /** Why a new login of ha fails, and what to do. */
  refusal: string | null = null;
  /** When the postmaster is asked next, and under which rules a login was last tried. */
  entry: {readonly dueMs: number; readonly rules: Look['rules']} | null = null;
  /** True from when the primary can not commit until it can, or has ended. A clean stop hangs. */
  isUseless = false;
  /** The last look at a primary, with the glance before it. The own server has no name. */
  readonly looks = new Map<string, {glance: string | null; look: Look; atMs: number}>();
  /** What holds only until the next start or stop. */
  run: Run = {};
  /** See carry.ts. */
  readonly carrying: Carrying = {
    key: '',
    dueMs: 0,
    work: Promise.resolve(),
    fault: null,
    good: null,
  };
  /** A server that ha has not started, and whose data has been used. */
  usedPid: number | null = null;
  /** To the server of each node. */
  readonly routes = new Map<string, Route>();
  #leader: string | null = null;
  #work = new AbortController();
  readonly #sessions = new Map<string, Sessions>();

  /** Cancels the work that probes have begun. */
  get signal(): AbortSignal {
    return this.#work.signal;
  }

  interrupt(): void {
    this.#work.abort();
    this.#work = new AbortController();
    this.run = {};
    this.looks.clear();
  }

  sessionsTo(place: Place): Sessions {
    const key = JSON.stringify(place);
    if (!this.#sessions.has(key)) this.#sessions.set(key, new Sessions(place));
    return this.#sessions.get(key)!;
  }

  close(): void {
    this.interrupt();
    this.hangUp();
  }

  hangUp(): void {
    for (const sessions of this.#sessions.values()) sessions.close();
    this.#sessions.clear();
  }

  /** A question to a primary that has lost its power must not hold the takeover back. */
  noteLeader(leader: string | null): void {
    if (leader !== this.#leader) this.interrupt();
    this.#leader = leader;
  }
}

interface Carrying {
  /** What the last work was begun for, and when it is repeated. */
  texts?: Carried | undefined;
  key: string;
  dueMs: number;
  work: Promise<void>;
  /** Why the server does not have the files in force. */
  fault: string | null;
  /** What it has. */
  good: Carried | null;
  /** What the trial for the last `ha apply` has accepted. */
  accepted?: Carried;
}

interface Run {
  look?: {readonly sinceMs: number; readonly seen: Promise<Look>} | null;
  closed?: Closed | null;
  /** The probes in a row that got no answer, and whether the postmaster takes no client either. */
  silence?: {readonly sinceMs: number; readonly probes: number} | null;
  isDeaf?: boolean;
  /** The oldest commit that waits, and when a probe has first seen it. */
  waiting?: {readonly since: string; readonly seenMs: number} | null;
  /** See upkeep.ts. */
  warning?: string | null;
  slotNames?: string;
  backlog?: Backlog;
  archive?: {readonly lagBytes: number; readonly hasGap: boolean} | null;
  /** Of a standby. */
  following?: Promise<unknown> | null;
  lagBytes?: number | null;
  stuck?: {readonly position: number; readonly sinceMs: number} | null;
  /** Of the primary. */
  isLeading?: boolean;
  /** The first checkpoint after the promotion, and the first since commits wait. */
  checkpoint?: Promise<boolean>;
  barrier?: Promise<boolean> | null;
  hasAskedToMove?: boolean;
  /** See offer.ts. `dueMs` is infinite while one runs. */
  review?: {dueMs: number; loaded?: number; fault: string | null; published: string};
  /** See flush.ts. */
  flow?: Flow;
  trial?: Promise<void> | null;
  trialFault?: string | null;
  /** See rules/waiting.ts. */
  shown?: Quorum;
  told?: Quorum;
  position?: number;
  /** Since when `told` waits to become the record. */
  proposedMs?: number | null;
  /** See watch.ts. Each probe renews it. */
  watch?: {readonly untilMs: number; readonly pid: number; look(): Promise<boolean>};
  calm?: Map<string, {grounds: string; look: Look; outcome: ProbeOutcome; atMs: number}>;
  paces?: Map<string, Pace>;
  /** The look by which the slots and the archive were last tended. */
  tended?: Look;
}
