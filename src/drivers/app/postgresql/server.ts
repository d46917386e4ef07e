/**
 * The calls of one action to PostgreSQL, which share its deadline. All programs run as the user of
 * the database, so that root never writes where that user could have laid a link.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {LastRun} from '../../../base/common/copy-readiness.ts';
import {nodeName, type NodeName} from '../../../base/common/ids.ts';
import {printable} from '../../../base/host/output.ts';
import {wordsBefore} from '../../../base/host/run-as.ts';
import {isAcross} from '../../../config/times/sites.ts';
import type {OutcomeCode} from '../../../failover/outcome-codes.ts';
import {call, type Call, type DriverHost} from '../../kit/call.ts';
import {codeOf, sentence} from '../../kit/outcome.ts';
import type {Memory} from './memory.ts';
import {lookCommands, readLook, type Look} from './rules/look.ts';
import {connectionTo, type Site} from './rules/settings.ts';
import type {PostgresqlResource} from './type.ts';
import {Deadline} from '../../../base/os/deadline.ts';
import type {Act} from '../../kit/act.ts';
import {stepOf, type ActContext} from '../../kit/context.ts';

/** Ends an action. driver.ts turns it into an outcome. */
export class Trouble extends Error {
  readonly code: OutcomeCode;

  constructor(code: OutcomeCode, detail: string) {
    super(detail);
    this.code = code;
  }
}

/** For `catch`: errors of PostgreSQL and of files become a value. Defects go on. */
export function asTrouble(error: unknown): Trouble {
  if (error instanceof Trouble) return error;
  if (error instanceof Error && 'syscall' in error) return new Trouble('unreadable', error.message);
  throw error;
}

/** A server of this node, by the folder of its socket, or that of another node. */
export type Target = {readonly socket: string; readonly port: number} | string;

interface How extends Pick<Call, 'input' | 'hidden'> {
  /** A start or a stop is logged and recorded. */
  readonly action?: 'start' | 'stop';
  readonly withinMs?: number;
}

/** A server that needs longer counts as silent. */
export const answerMs = 4_000;
/** The history of the timelines grows by 50 bytes with each promotion. */
const outputBytesMax = 4 * 2 ** 20;
const environment = {
  PGAPPNAME: 'ha check',
  PGOPTIONS: '-c search_path=pg_catalog -c statement_timeout=0 -c jit=off',
};

export class Server implements Site {
  readonly host: DriverHost;
  readonly resource: PostgresqlResource;
  readonly context: ActContext;
  readonly memory: Memory;
  readonly node: NodeName;
  readonly others: readonly NodeName[];
  readonly folder: string;
  readonly lastRun: LastRun | null;
  /** True once the action may have changed the data or the server. */
  isTouched = false;

  constructor({host, resource, context}: Act<PostgresqlResource>, memory: Memory) {
    this.host = host;
    this.resource = resource;
    this.context = context;
    this.memory = memory;
    this.node = nodeName(host.node);
    this.others = context.service.nodes.filter((node) => node !== host.node);
    this.lastRun = host.lastRun?.((context.service.current ?? context.service).name) ?? null;
    // Not in the run directory of ha: that is closed to other users, and ends with the daemon.
    this.folder = `${host.root ?? ''}/run/ha-postgresql/${resource.port}`;
  }

  get restMs(): number {
    return this.context.deadline.leftMs;
  }

  /** The other node that is the primary, or is becoming it. */
  get leader(): NodeName | null {
    const node = this.context.roles?.primary ?? this.context.roles?.promoting ?? null;
    return node === this.node ? null : node;
  }

  /** False if the commits of one node never wait for the other. */
  mayAwait(other: NodeName): boolean {
    return this.resource.staysOnSite !== true || !isAcross(this.context.service, this.node, other);
  }

  /** For work that goes on after this call. The next start or stop cancels it. */
  apart(deadlineMs: number): Server {
    const {host, resource, memory} = this;
    const context = {...this.context, deadline: Deadline.in(deadlineMs), signal: memory.signal};
    return new Server({host, resource, context}, memory);
  }

  heedCancel(): void {
    if (this.context.signal.aborted) throw new Trouble('cancelled', 'it was cancelled');
  }

  /** False if the condition does not come true in time. */
  async until(withinMs: number, condition: () => Promise<boolean>): Promise<boolean> {
    const sinceMs = performance.now();
    while (!(await condition())) {
      this.heedCancel();
      const spentMs = performance.now() - sinceMs;
      if (spentMs >= withinMs || this.restMs === 0) return false;
      await sleep(Math.min(1_000, 5 + spentMs / 8));
    }
    return true;
  }

  /** Runs a program of PostgreSQL, and returns its output. */
  program(name: string, words: readonly string[], how: How = {}): Promise<string> {
    return this.run([`${this.resource.programs}/${name}`, ...words], how);
  }

  async run(argv: readonly string[], {withinMs = Infinity, ...how}: How = {}): Promise<string> {
    const {host, resource} = this;
    const before = await this.#asUser();
    const step = stepOf({host, resource, context: this.context}, withinMs);
    const program = argv[0]!.split('/').at(-1)!;
    const own = {argv, before, outputBytesMax, ...(program === 'psql' && {environment})};
    const result = await call({...step, action: 'status', ...own, ...how});
    if (result.kind === 'exited' && result.code === 0) return result.stdout;
    // These programs name the cause first, and end with a hint.
    const [cause] = /^.*\b(?:error|fatal):.*/im.exec(result.stderr) ?? [];
    throw new Trouble(codeOf(result), printable(cause ?? sentence(program, result), 400));
  }

  /** A replication connection takes SQL too, and does not count for `max_connections`. */
  sql(target: Target, commands: readonly string[], how: How = {}): Promise<string> {
    const place =
      typeof target === 'string'
        ? connectionTo(this, target)
        : `host='${target.socket}' port=${target.port} dbname=postgres`;
    const words = ['-XqtAw', '-v', 'ON_ERROR_STOP=1', '-d', `${place} replication=database`];
    return this.program('psql', [...words, ...commands.flatMap((one) => ['-c', one])], {
      withinMs: answerMs,
      ...how,
    });
  }

  async look(target: Target): Promise<Look> {
    const role = typeof target === 'string' ? null : this.resource.replicationUser;
    const look = readLook(await this.sql(target, lookCommands(role)));
    if (look === null) throw new Trouble('unreadable', 'the answer of psql is not understood');
    return look;
  }

  async #asUser(): Promise<readonly string[]> {
    if (this.memory.wrapper !== null) return this.memory.wrapper;
    const plain = {group: null, cwd: null, umask: null, environment: new Map(), limits: new Map()};
    const words = await wordsBefore({...plain, user: this.resource.user}, this.context);
    if (!words.ok) throw new Trouble('absent', words.error);
    this.memory.wrapper = words.value;
    return words.value;
  }
}
