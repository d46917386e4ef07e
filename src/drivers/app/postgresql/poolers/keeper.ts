/**
 * Pauses the poolers of one database for a planned operation, and makes sure that they do not stay
 * paused.
 *
 * A node has a *duty* towards a pooler from when that pooler may have been paused by ha until the
 * node has seen it running. A duty arises on four occasions:
 * - This node pauses the pooler.
 * - This node is promoted, because the former primary may have paused it.
 * - The primary's node becomes unreachable, because it may have been in the middle of a pause. This
 *   duty lapses if that node returns as the primary, because it knows its own pauses.
 * - A check finds a database paused for which a command of this node was never answered.
 *
 * Duties are saved with the ledgers, so the next daemon takes them over. Without a duty, ha only
 * reports a pause, because an administrator has made it.
 *
 * All of this runs in the background, so that no start, stop or probe waits for a pooler.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {formatDuration, type ProbeOutcome, type Untimed} from '../../../kit.ts';
import type {PauseResult} from '../../../../base/common/pause.ts';
import type {Roles} from '../../../../replica/roles.ts';
import {apart} from '../../../../base/host/faults.ts';
import {printable} from '../../../../base/host/output.ts';
import {put} from '../files.ts';
import {findPostmaster} from '../postmaster.ts';
import {checkpointAhead} from '../promote.ts';
import {asPgFailure, type Server} from '../server.ts';
import {inspect, isAnyPaused, pause, resume, targetsOf} from './actions.ts';
import type {Inspection, Promotion, Target} from './actions.ts';
import {logInEarly, PoolerFault, type EarlyLogin} from './console.ts';
import {Ledger, savedLedgers, type SavedLedger} from './ledger.ts';
import {nextStep, whereaboutsOf, type Whereabouts} from './rules.ts';

/** How often a duty looks at the service's state. Clients wait for up to this much longer. */
const pollMs = 10;
const watchMs = 200;
const retryMs = 1_000;
/** How often the poolers are checked, and how often while one of them has a fault. */
const checkMs = {healthy: 10_000, faulty: 2_000};
/** After this time, a pooler's default `server_login_retry` and connect timeout have passed. */
const recentMs = 30_000;
const backendsMs = 1_000;

interface Duty {
  readonly sinceMs: number;
  /** Set if this node has been promoted since the pooler was last seen running. */
  readonly isPromoted?: boolean | undefined;
  /** The primary's node, if the duty arose only because that node became unreachable. */
  readonly lostPrimary?: string;
  readonly end: AbortController;
}

/** Holds a keeper for each database that has poolers. */
export class PoolerKeepers {
  readonly #all = new Map<Server['memory'], PoolerKeeper>();

  /** Returns undefined if the database has never had poolers, or if this process is no daemon. */
  of(server: Server): PoolerKeeper | undefined {
    const {memory, resource, host} = server;
    const isNeeded = resource.poolers !== undefined && host.agents !== undefined;
    if (isNeeded && !this.#all.has(memory)) this.#all.set(memory, new PoolerKeeper(server));
    return this.#all.get(memory);
  }

  async probe(
    server: Server,
    probe: (one: Server) => Promise<ProbeOutcome>,
  ): Promise<ProbeOutcome> {
    const seen = await probe(server);
    return this.of(server)?.probed(server, seen) ?? seen;
  }

  follow(server: Server, promotion: Promise<Untimed>): void {
    apart('resuming the poolers', () => this.of(server)?.follow(server, promotion));
  }

  async pause(server: Server): Promise<PauseResult> {
    return this.of(server)?.pause(server) ?? {obstacle: null, warnings: []};
  }

  close(): void {
    for (const keeper of this.#all.values()) keeper.close();
  }
}

class PoolerKeeper {
  /** The latest call of the driver, which has the current configuration. */
  #server: Server;
  /** The log of the latest call that has one. */
  #log: (line: string) => void = () => undefined;
  readonly #duties = new Map<string, Duty>();
  readonly #ledgers = new Map<string, Ledger>();
  readonly #faults = new Map<string, PoolerFault>();
  readonly #earlyLogins = new Map<string, EarlyLogin>();
  readonly #closed = new AbortController();
  /** Set from the request for a pause until the engine releases it. */
  #hold: AbortController | null = null;
  #checkDueMs = 0;
  #remotePrimary: string | null = null;

  constructor(server: Server) {
    this.#server = server;
    for (const [name, saved] of savedLedgers(this.#file)) {
      this.#ledgers.set(name, new Ledger(() => this.#save(), saved));
      if (saved.hasDuty) this.#assume(name);
    }
  }

  /** Starts the background checks that are due, and adds their last warning to the outcome. */
  probed(server: Server, outcome: ProbeOutcome): ProbeOutcome {
    [this.#server, this.#log] = [server, server.context.log];
    this.#noticeLostPrimary();
    if (performance.now() >= this.#checkDueMs) apart('checking the poolers', () => this.#check());
    const [fault, ...more] = this.#targets().flatMap((one) => this.#faultOf(one) ?? []);
    if (fault === undefined || server.resource.part === 'primary') return outcome;
    const others = more.length === 0 ? '' : ` Other poolers with a problem: ${more.length}.`;
    const warning = `${fault.message}. ${fault.hint}${others}`;
    return {...outcome, replica: {warning, ...outcome.replica}};
  }

  /** Follows a promotion, and makes the poolers use this node once the service has started. */
  async follow(server: Server, promotion: Promise<Untimed>): Promise<void> {
    [this.#server, this.#log] = [server, server.context.log];
    // The logins overlap the promotion, because clients would otherwise wait for them afterwards.
    for (const target of this.#targets())
      this.#earlyLogins.set(target.pooler.name, logInEarly(target));
    if ((await promotion).kind !== 'done') return;
    this.release();
    for (const {pooler} of this.#targets()) this.#assume(pooler.name, {isPromoted: true});
    this.#save();
  }

  /** Pauses the poolers until `release` is called and no start or stop is in progress. */
  async pause(server: Server): Promise<PauseResult> {
    this.#server = server;
    if (server.resource.poolers === undefined) return {obstacle: null, warnings: []};
    this.release();
    this.#hold = new AbortController();
    const targets = this.#targets(this.#hold.signal);
    // Nothing is paused until every pooler has answered or timed out. Otherwise an unreachable
    // pooler would prolong the wait of the other poolers' clients, as would the stop's checkpoint.
    const [found] = await Promise.all([Promise.all(targets.map(inspect)), checkpointAhead(server)]);
    const ends = await Promise.all(
      targets.map(async (target, index) => {
        const seen = found[index]!;
        return seen instanceof PoolerFault ? seen : this.#pauseOne(target, seen.names);
      }),
    );
    const busy = ends.filter((end) => typeof end === 'string');
    const limit = formatDuration(server.configured.poolers!.timeoutMs);
    const obstacle =
      `${busy.join(' and ')} could not be paused within ${limit}, because a long transaction or ` +
      'a client in session pooling mode keeps its server connection. ' +
      'The stop would disconnect such clients';
    const warnings = ends
      .filter((end) => end instanceof PoolerFault)
      .map(({message}) => `${message}, so it was not paused, and its clients may get errors`);
    return {obstacle: busy.length === 0 ? null : obstacle, warnings};
  }

  release(): void {
    this.#hold?.abort();
    this.#hold = null;
  }

  close(): void {
    this.#closed.abort();
  }

  /** Returns the databases that are still in use as a text, or null if there are none. */
  async #pauseOne(target: Target, names: readonly string[]): Promise<string | PoolerFault | null> {
    if (target.signal.aborted) return null;
    const {name} = target.pooler;
    this.#assume(name);
    const busy = await pause(target, names);
    if (busy instanceof PoolerFault) return busy;
    this.#log(`pooler ${name}: ${names.map((one) => `PAUSE ${one}`).join(', ')}`);
    return busy.length === 0 ? null : `${busy.join(', ')} on the pooler ${name}`;
  }

  #noticeLostPrimary(): void {
    const roles = this.#roles;
    const last = this.#remotePrimary;
    if (roles === undefined) return;
    const isLost = last !== null && !roles.living.some((node) => node === last);
    const holder = roles.primary ?? roles.promoting ?? roles.demoting;
    if (holder !== null || isLost)
      this.#remotePrimary = holder === this.#server.node ? null : holder;
    if (!isLost || holder !== null) return;
    for (const {pooler} of this.#targets()) {
      if (!this.#duties.has(pooler.name)) this.#assume(pooler.name, {lostPrimary: last});
    }
    this.#save();
  }

  /** Begins a duty, which replaces any earlier one towards that pooler. */
  #assume(name: string, cause: Pick<Duty, 'isPromoted' | 'lostPrimary'> = {}): void {
    this.#duties.get(name)?.end.abort();
    const duty = {...cause, sinceMs: performance.now(), end: new AbortController()};
    this.#duties.set(name, duty);
    apart(`resuming the pooler ${name}`, () => this.#discharge(name, duty));
  }

  /** Follows the service until the pooler has been seen running, or is no longer configured. */
  async #discharge(name: string, duty: Duty): Promise<void> {
    const signal = AbortSignal.any([duty.end.signal, this.#closed.signal]);
    let last = {whereabouts: '', sinceMs: 0};
    for (let restMs: number | null = 0; restMs !== null;) {
      await sleep(restMs, null, {ref: false});
      if (signal.aborted) return;
      if (duty.lostPrimary !== undefined && duty.lostPrimary === this.#roles?.primary) break;
      const nowMs = performance.now();
      const whereabouts = this.#whereabouts;
      if (whereabouts !== last.whereabouts) last = {whereabouts, sinceMs: nowMs};
      const times = {ageMs: nowMs - duty.sinceMs, unchangedMs: nowMs - last.sinceMs};
      const step = nextStep({isHeld: this.#hold !== null, whereabouts, ...times});
      restMs = step === 'wait' ? pollMs : await this.#take(step, name, {duty, signal});
    }
    if (signal.aborted) return;
    this.#duties.delete(name);
    this.#save();
  }

  /** Takes one step of a duty. Returns the time until the next one, or null if none is needed. */
  async #take(
    step: 'watch' | 'resume',
    name: string,
    {duty, signal}: {readonly duty: Duty; readonly signal: AbortSignal},
  ): Promise<number | null> {
    const listed = this.#targets(signal).find(({pooler}) => pooler.name === name);
    if (listed === undefined) return null;
    const target = {...listed, early: this.#earlyLogins.get(name)};
    this.#earlyLogins.delete(name);
    const end = await (step === 'watch'
      ? isAnyPaused(target)
      : resume(target, this.#promotionOf(duty)));
    if (signal.aborted) return null;
    if (end instanceof PoolerFault) {
      this.#faults.set(name, end);
      // A service that has been removed gets no further attempt.
      return this.#roles === undefined ? null : retryMs;
    }
    if (end === true) return watchMs;
    if (end !== false && end.length > 0) this.#log(`pooler ${name}: ${end.join(', ')}`);
    if (this.#faults.has(name) || target.ledger.unanswered.length > 0) this.#checkDueMs = 0;
    return null;
  }

  /** The service is here once its start has ended, and thus no longer holds new connections. */
  get #whereabouts(): Whereabouts {
    return whereaboutsOf(this.#roles, this.#server.node);
  }

  #promotionOf(duty: Duty): Promotion | null {
    const {isPromoted, sinceMs} = duty;
    if (isPromoted !== true || this.#whereabouts !== 'here') return null;
    const backends = async (): Promise<ReadonlySet<string>> => {
      const server = this.#server.forBackground(backendsMs);
      const here = await findPostmaster(server);
      const pids = here && (await server.sql(here, ['select pid from pg_stat_activity']));
      return new Set(pids?.split('\n'));
    };
    return {
      isRecent: performance.now() - sinceMs < recentMs,
      async backends() {
        const found = await backends().catch(asPgFailure);
        return found instanceof Error ? null : found;
      },
    };
  }

  /** Tests each pooler on every node, because any node may have to resume it after a failover. */
  async #check(): Promise<void> {
    this.#checkDueMs = Infinity;
    const needsAttention = await Promise.all(this.#targets().map((one) => this.#checkOne(one)));
    const restMs = needsAttention.includes(true) ? checkMs.faulty : checkMs.healthy;
    this.#checkDueMs = performance.now() + restMs;
  }

  /** Compares a pooler's pauses with those that ha owns. Returns true if it needs another look. */
  async #checkOne(target: Target): Promise<boolean> {
    const {pooler, ledger} = target;
    const [{unanswered}, wasSettled] = [ledger, this.#isSettled(pooler.name)];
    const seen = await inspect(target);
    if (unanswered.some((name) => !ledger.unanswered.includes(name))) {
      this.#assume(pooler.name, {isPromoted: this.#duties.get(pooler.name)?.isPromoted});
      this.#save();
    }
    const isSettled = wasSettled && this.#isSettled(pooler.name);
    const fault =
      seen instanceof PoolerFault ? seen : isSettled ? foreignPause(target, seen) : null;
    if (fault === null) this.#faults.delete(pooler.name);
    else this.#faults.set(pooler.name, fault);
    return fault !== null || ledger.unanswered.length > 0;
  }

  /** Only the primary's node knows that no operation of ha is pausing the pooler. */
  #isSettled(name: string): boolean {
    return this.#whereabouts === 'here' && this.#hold === null && !this.#duties.has(name);
  }

  #faultOf({pooler}: Target): PoolerFault | undefined {
    return this.#faults.get(pooler.name);
  }

  #targets(signal = this.#closed.signal): readonly Target[] {
    return targetsOf(this.#server.resource, this.#server.context.service, signal, (name) => {
      if (!this.#ledgers.has(name)) this.#ledgers.set(name, new Ledger(() => this.#save()));
      return this.#ledgers.get(name)!;
    });
  }

  get #roles(): Roles | undefined {
    return this.#server.host.agents?.roles(this.#server.context.service.name);
  }

  get #file(): string {
    return `${this.#server.folder}/poolers`;
  }

  /** A failure is only logged, because this daemon still knows its duties. */
  #save(): void {
    const saved = [...this.#ledgers].map(([name, {known, unanswered}]): [string, SavedLedger] => [
      name,
      {hasDuty: this.#duties.has(name), known, unanswered},
    ]);
    try {
      put(this.#file, JSON.stringify(Object.fromEntries(saved)), null);
    } catch (error) {
      this.#log(`the list of paused poolers could not be saved: ${(error as Error).message}`);
    }
  }
}

function foreignPause({pooler}: Target, {paused, isWhollyPaused}: Inspection): PoolerFault | null {
  if (paused.length === 0) return null;
  const what = `holds the clients of ${printable(paused.join(', '), 150)}, and ha has not paused it`;
  const commands = isWhollyPaused ? 'RESUME' : paused.map((name) => `RESUME ${name}`).join(' and ');
  const hint = `Run ${printable(commands, 150)} on its admin console.`;
  return new PoolerFault(pooler, what, hint);
}
