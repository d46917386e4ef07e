/**
 * Runs programs and SQL against PostgreSQL on behalf of one action or probe, whose deadline all
 * these calls share. Programs run as the database user, so that root never writes to a place where
 * that user could have put a symbolic link.
 */

import {readFileSync} from 'node:fs';
import {setTimeout as sleep} from 'node:timers/promises';
import type {LastRun} from '../../../base/common/copy-readiness.ts';
import {nodeName, type NodeName} from '../../../base/common/ids.ts';
import {NotTried} from '../../../base/host/connect-as.ts';
import {wordsBefore} from '../../../base/host/run-as.ts';
import {isAcross} from '../../../config/times/sites.ts';
import type {OutcomeCode} from '../../../failover/outcome-codes.ts';
import {call, codeOf, Deadline, formatDuration, printable, sentence, stepOf} from '../../kit.ts';
import {succeeded, type Act, type ActContext, type Call, type DriverHost} from '../../kit.ts';
import type {Memory} from './memory.ts';
import {
  changeDetectionQuery,
  pgStatusQueries,
  parsePgStatus,
  type PgStatus,
} from './rules/status.ts';
import type {Site, StrictFallback} from './rules/settings.ts';
import {isRefusal, remedyFor, states} from './rules/sqlstates.ts';
import {Route} from './route.ts';
import {stateOf} from './session.ts';
import {Sessions, type Place, type Question} from './sessions.ts';
import type {PostgresqlResource} from './type.ts';
import {standbyRulesOf} from '../../../config/times/standbys.ts';
import {isUnnamed} from '../../../replica/named-standby.ts';

/** An expected failure that aborts an action or a probe. driver.ts converts it to an outcome. */
export class PgFailure extends Error {
  readonly code: OutcomeCode;
  /** The SQLSTATE, if the server has responded with an error. */
  readonly state: string | null;

  constructor(code: OutcomeCode, detail: string, state: string | null = null) {
    super(detail);
    this.state = state;
    this.code = code;
  }
}

/**
 * A `catch` handler that turns PostgreSQL errors and system call errors into a return value. Any
 * other error is a bug, and is rethrown.
 */
export function asPgFailure(error: unknown): PgFailure {
  if (error instanceof PgFailure) return error;
  if (error instanceof Error && 'syscall' in error)
    return new PgFailure('unreadable', error.message);
  throw error;
}

/** The server to query. A local one is given by its socket, and a remote one by its node's name. */
export type Target = LocalTarget | string;

interface LocalTarget {
  readonly socket: string;
  readonly port: number;
  /** Set for a single query to a database other than `postgres`. That connection is not reused. */
  readonly database?: string;
}

export interface RunOptions extends Pick<
  Call,
  'input' | 'hidden' | 'before' | 'environment' | 'onSpawn'
> {
  /** Set for a call that is part of a start or a stop, so that it is logged and recorded. */
  readonly action?: 'start' | 'stop';
  readonly withinMs?: number;
}

type QueryOptions = Omit<RunOptions, 'input'> &
  Partial<Pick<Question, 'kind' | 'isFresh' | 'isLong'>>;

/** The default timeout of a query. A server that takes longer counts as unresponsive. */
export const answerMs = 4_000;
/**
 * How long a primary's cached status may be reused while the change-detection query is unchanged.
 */
const statusCacheMsMax = 30_000;
const outputBytesMax = 4 * 2 ** 20;

/** The context of one driver call. State that outlives the call is kept in `memory`. */
export class Server implements Site {
  readonly host: DriverHost;
  /** The resource as the configuration describes it. */
  readonly configured: PostgresqlResource;
  readonly context: ActContext & {readonly isForMove?: true};
  readonly memory: Memory;
  readonly node: NodeName;
  readonly others: readonly NodeName[];
  /** The runtime directory, which holds the generated settings and the password file. */
  readonly folder: string;
  /** The node and epoch of the service's latest successful start, or null if none is known. */
  readonly lastRun: LastRun | null;
  /** True once the action may have changed the data or the server. */
  isTouched = false;

  constructor({host, resource, context}: Act<PostgresqlResource>, memory: Memory) {
    this.host = host;
    this.configured = resource;
    this.context = context;
    this.memory = memory;
    this.node = nodeName(host.node);
    this.others = context.service.nodes.filter((node) => node !== host.node);
    this.lastRun = host.lastRun?.((context.service.current ?? context.service).name) ?? null;
    // This is outside ha's own run directory, which other users cannot access and which is removed
    // when the daemon exits.
    this.folder = `${host.root ?? ''}/run/ha-postgresql/${resource.port}`;
  }

  /** The resource, with the configuration files that an adopted server keeps (see handover.ts). */
  get resource(): PostgresqlResource {
    const layout = this.memory.origin?.layout;
    return layout ? {...this.configured, ...layout} : this.configured;
  }

  /** The time that remains until the deadline. */
  get remainingMs(): number {
    return this.context.deadline.leftMs;
  }

  /**
   * The node that is the primary or is being promoted. It is null if that is this node, or none.
   */
  get remotePrimary(): NodeName | null {
    const node = this.context.roles?.primary ?? this.context.roles?.promoting ?? null;
    return node === this.node ? null : node;
  }

  /** Returns true if the sites of this node and of `other` replicate asynchronously. */
  isAsyncSite(other: NodeName): boolean {
    return this.resource.staysOnSite === true && isAcross(this.context.service, this.node, other);
  }

  /** The other nodes for which a primary on this node may wait. */
  get awaitable(): readonly NodeName[] {
    const {readReplicas} = standbyRulesOf(this.context.service);
    return this.others.filter((node) => !this.isAsyncSite(node) && !readReplicas.includes(node));
  }

  /** Returns true if `node` has a read replica, or a standby beside the named one. */
  isUnnamed(node: NodeName): boolean {
    return isUnnamed(standbyRulesOf(this.context.service), this.context.roles?.record, node);
  }

  /** True if the primary on another node is not meant to wait for the local standby. */
  get isAsyncStandby(): boolean {
    return this.isAsyncSite(this.remotePrimary!) || this.isUnnamed(this.node);
  }

  /** The nodes that commits wait for in strict mode while there is no synchronous standby. */
  get strictFallback(): StrictFallback {
    if (this.resource.synchronousStrict !== true) return null;
    const {impersonated = []} = this.memory.run;
    return this.awaitable.filter((node) => !impersonated.includes(node));
  }

  /**
   * Returns the address that PostgreSQL's programs should use for `node`. It prefers an address at
   * which ha has already connected, and then the configured one.
   */
  hostOf(node: string): string {
    const {carried} = this.resource;
    // An untried heartbeat address is used only with `hba_file`, because only the rules that ha
    // adds there are known to allow it.
    const [known] =
      carried?.hba === undefined ? [] : (this.host.addressesOf?.(nodeName(node)) ?? []);
    return this.routeTo(node).host ?? this.#written(node) ?? known ?? node;
  }

  /** Returns the object that chooses among the addresses of `node` (see route.ts). */
  routeTo(node: string): Route {
    const {host, memory} = this;
    const key = this.#routeKey(node);
    const known = (): readonly string[] => [...(host.addressesOf?.(nodeName(node)) ?? []), node];
    if (!memory.routes.has(key)) memory.routes.set(key, new Route(this.#written(node) ?? known));
    return memory.routes.get(key)!;
  }

  /** Returns the node's `address` key, or null if the operator has not set one. */
  #written(node: string): string | null {
    const {addresses, byName} = this.resource;
    const address = addresses.get(node) ?? node;
    return address !== node || byName?.includes(node) === true ? address : null;
  }

  /** Returns the cache key for a node, which changes if its configured address does. */
  #routeKey(node: string): string {
    return `${node} ${this.#written(node)}`;
  }

  /**
   * Returns a context with its own deadline, for background work that outlives this call. By
   * default, the next start or stop cancels that work.
   */
  forBackground(deadlineMs: number, signal = this.memory.signal): Server {
    const {host, configured: resource, memory} = this;
    const context = {...this.context, deadline: Deadline.in(deadlineMs), signal};
    return new Server({host, resource, context}, memory);
  }

  /** Throws if this call has been cancelled. */
  throwIfCancelled(): void {
    if (this.context.signal.aborted) throw new PgFailure('cancelled', 'it was cancelled');
  }

  /**
   * Polls until the condition is true. Returns false if `withinMs` or the deadline passes first.
   */
  async until(withinMs: number, condition: () => Promise<boolean>): Promise<boolean> {
    const sinceMs = performance.now();
    while (!(await condition())) {
      this.throwIfCancelled();
      const spentMs = performance.now() - sinceMs;
      if (spentMs >= withinMs || this.remainingMs === 0) return false;
      await sleep(Math.min(1_000, 5 + spentMs / 8));
    }
    return true;
  }

  /** Runs one of PostgreSQL's programs, and returns its standard output. */
  program(name: string, words: readonly string[], how: RunOptions = {}): Promise<string> {
    return this.run([`${this.resource.programs}/${name}`, ...words], how);
  }

  /** Runs a command as the database user, and returns its standard output. Throws if it fails. */
  async run(
    argv: readonly string[],
    {withinMs = Infinity, ...how}: RunOptions = {},
  ): Promise<string> {
    const {host, resource} = this;
    const before = await this.asUser();
    const step = stepOf({host, resource, context: this.context}, withinMs);
    const program = argv[0]!.split('/').at(-1)!;
    const result = await call({...step, action: 'status', argv, before, outputBytesMax, ...how});
    if (succeeded(result)) return result.stdout;
    // PostgreSQL's programs print the cause first and end with a hint, so the first error line is
    // used.
    const [cause] = /^.*\b(?:error|fatal):.*/im.exec(result.stderr) ?? [];
    throw new PgFailure(codeOf(result), printable(cause ?? sentence(program, result), 400));
  }

  /**
   * Runs SQL commands, and returns one line per row, with `|` between the values. Connections are
   * reused, so the effect of a reload becomes visible only after a moment.
   */
  async sql(target: Target, commands: readonly string[], how: QueryOptions = {}): Promise<string> {
    const {withinMs = answerMs, hidden = [], kind, isFresh, isLong = withinMs > answerMs} = how;
    const hide = (text: string): string =>
      printable(
        hidden.reduce((rest, one) => rest.replaceAll(one, '***'), text.replaceAll(/\s+/g, ' ')),
        400,
      );
    if (how.action !== undefined) for (const one of commands) this.context.log(`sql: ${hide(one)}`);
    const deadline = this.context.deadline.atMost(withinMs);
    const where = `PostgreSQL${typeof target === 'string' ? ` on ${target}` : ''}`;
    const toPgFailure = (error: Error): PgFailure => {
      const state = stateOf(error);
      const hasRemedy = typeof target !== 'string' && isRefusal(state);
      const remedy = hasRemedy ? `; ${remedyFor(state!, this.resource.user)}` : '';
      const text = `${where}${hasRemedy ? ' does not admit ha' : ''}: ${hide(error.message)}`;
      return new PgFailure(codeFor(error), text + remedy, state);
    };
    // Send the query, and wait for its result, its failure, the deadline or a cancellation.
    const end = new AbortController();
    this.throwIfCancelled();
    const question = {commands, signal: end.signal, isLong, kind, isFresh};
    const asked = this.#sessionsTo(target).ask(question).catch(toPgFailure);
    const answer = await deadline.race(asked, null, this.context.signal);
    if (typeof answer === 'string') return answer;
    const isRejected = typeof target === 'string' && answer?.state === states.notAdmitted;
    // A remote server may have rejected the login because it requires a client certificate.
    if (isRejected && (await this.#findsIdentity())) return this.sql(target, commands, how);
    if (answer !== null) throw answer;
    // No answer has arrived, so the query has timed out or was cancelled.
    end.abort();
    this.throwIfCancelled();
    const limit = formatDuration(Math.round(deadline.limitMs));
    throw new PgFailure('timed-out', `${where} does not answer within ${limit}`);
  }

  /**
   * Returns a server's status. If the local server rejects ha on the Unix socket, this notes the
   * rejection, and falls back to a TCP connection as the replication user, like the other nodes.
   */
  async look(target: Target): Promise<PgStatus> {
    const seen = await this.#lookAt(target).catch(asPgFailure);
    if (!(seen instanceof PgFailure)) return seen;
    if (typeof target === 'string' || !isRefusal(seen.state)) throw seen;
    this.memory.loginRejection = seen.message;
    return this.#lookAt(this.node).catch(() => Promise.reject(seen));
  }

  /** Logs in to the local server over TCP, as the other nodes do. Returns the failure, or null. */
  tryLogin(withinMs: number): Promise<PgFailure | null> {
    const how = {kind: 'trial', isFresh: true, withinMs} as const;
    return this.sql(this.node, [], how).then(() => null, asPgFailure);
  }

  /** Closes the idle connections to a server. */
  hangUp(target: Target): void {
    this.#sessionsTo(target).drop();
  }

  /**
   * Returns a server's status, from the cache if the server is a primary on which nothing has
   * changed.
   */
  async #lookAt(target: Target): Promise<PgStatus> {
    const role = typeof target === 'string' ? null : this.resource.replicationUser;
    const {statusCache} = this.memory;
    const key = typeof target === 'string' ? target : '';
    const known = statusCache.get(key);
    // A primary's cached status (`look`) is reused while the cheap change-detection query returns
    // the same result (`glance`).
    const glance = known === undefined ? null : await this.sql(target, [changeDetectionQuery]);
    if (known?.glance === glance && performance.now() - known.atMs < statusCacheMsMax)
      return known.look;
    statusCache.delete(key);
    const facts = await this.sql(target, pgStatusQueries(role));
    // Only the replication protocol reveals which timeline a standby is replaying.
    const look =
      parsePgStatus(facts) ??
      parsePgStatus(facts + (await this.sql(target, ['IDENTIFY_SYSTEM'], {kind: 'replication'})));
    if (look === null) throw new PgFailure('unreadable', "PostgreSQL's response cannot be parsed");
    // Only the status of a primary is cached. A primary also needs no replication connection from
    // us, and would list one among its standbys, so `spareSenders` closes the idle ones.
    if (!look.writes) return look;
    this.#sessionsTo(target).spareSenders();
    statusCache.set(key, {glance, look, atMs: performance.now()});
    return look;
  }

  /**
   * Reads the database user's client certificate and key from libpq's default location. Returns
   * true if there is one and it has changed, so that a rejected login is worth retrying.
   */
  async #findsIdentity(): Promise<boolean> {
    const {memory, host, resource} = this;
    const script = `home=~${resource.user}
      cd "$1$home/.postgresql" && cat postgresql.crt postgresql.key`;
    const before = memory.clientCertificate;
    memory.clientCertificate = await this.run(['sh', '-c', script, 'sh', host.root ?? '']).catch(
      () => '',
    );
    return memory.clientCertificate !== '' && memory.clientCertificate !== before;
  }

  /**
   * Returns the connection pool for a server. A local one is accessed as the database user, and a
   * remote one as the replication user.
   */
  #sessionsTo(target: Target): Sessions {
    const {user, replicationUser, port} = this.resource;
    const place: Place =
      typeof target === 'string'
        ? {
            user: replicationUser,
            node: this.#routeKey(target),
            route: this.routeTo(target),
            port,
            password: () => readPgpass(this.folder),
            identity: () => this.memory.clientCertificate,
          }
        : {user, path: `${target.socket}/.s.PGSQL.${target.port}`};
    if (typeof target === 'string' || (target.database ?? 'postgres') === 'postgres')
      return this.memory.sessionsTo(place);
    // Another database gets a pool that is closed already, so that it keeps no idle connection.
    const once = new Sessions({...place, database: target.database!});
    once.close();
    return once;
  }

  /** Returns the command prefix that runs a program as the database user. */
  async asUser(): Promise<readonly string[]> {
    if (this.memory.wrapper !== null) return this.memory.wrapper;
    const plain = {group: null, cwd: null, umask: null, environment: new Map(), limits: new Map()};
    const words = await wordsBefore({...plain, user: this.resource.user}, this.context);
    if (!words.ok) throw new PgFailure('absent', words.error);
    this.memory.wrapper = words.value;
    return words.value;
  }
}

/** Returns the outcome code for a failed connection or query. */
function codeFor(error: Error): OutcomeCode {
  const state = stateOf(error);
  if (state === null) return error instanceof NotTried ? 'not-run' : 'unreachable';
  return state === states.notNow || state === states.tooMany ? 'busy' : 'exited';
}

/**
 * Reads the replication password from the `pgpass` file that PostgreSQL's programs also use. That
 * file is on a memory file system, so a synchronous read cannot block.
 */
function readPgpass(folder: string): string {
  const [, text = ''] = /^(?:\*:){4}(.*)/.exec(readFileSync(`${folder}/pgpass`, 'utf8')) ?? [];
  return text.replaceAll(/\\(.)/g, '$1');
}
