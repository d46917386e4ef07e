/**
 * Uses etcd as the arbiter, through its JSON gateway and Node's http client. It sends one request
 * at a time. Within one deadline it tries the etcd members in turn until one responds.
 */

import type {ArbiterConfig, ArbiterFiles} from '../../config/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {ArbiterAnswer, ArbiterOutcome, ArbiterQuestion, WriteFault} from '../arbiter.ts';
import {isFull} from '../etcd-answer.ts';
import {
  numberIn,
  rangeBody,
  readAnswer,
  readKeepAlive,
  sealAnewBody,
  txnBody,
  type Seal,
  type WireContext,
} from '../etcd-wire.ts';
import {EtcdSession, trialWrite, warningsIn, type Asked} from './etcd-session.ts';

export interface EtcdOptions {
  readonly config: Pick<ArbiterConfig, 'endpoints' | 'prefix' | 'timeoutMs'>;
  readonly files: ArbiterFiles;
  readonly cluster: string;
  readonly self: NodeName;
  readonly nodes: readonly NodeName[];
  readonly seal: Seal;
  /** The monotonic clock of the engine, ms. */
  readonly nowMs: () => number;
}

type Fault = Asked & {readonly ok: false};

export class EtcdArbiter {
  readonly #options: EtcdOptions;
  readonly #context: WireContext;
  readonly #session: EtcdSession;
  /** The index of the member that answered last. It is tried first. */
  #favourite = 0;
  /**
   * True once this node's etcd entries have been signed again with the current cluster key. Starts
   * as false, because a configuration reload might have changed the key. The first successful lease
   * renewal signs the entries again.
   */
  #isSealed = false;

  constructor(options: EtcdOptions) {
    const {config, cluster, self, nodes, seal} = options;
    this.#options = options;
    this.#session = new EtcdSession(options.files, options.nowMs);
    this.#context = {
      root: `${config.prefix}/${cluster}`,
      self,
      nodes,
      seal,
      toBase64: (text) => Buffer.from(text, 'utf8').toString('base64'),
      fromBase64: (text) => Buffer.from(text, 'base64').toString('utf8'),
    };
  }

  /** Sends a request to etcd. Returns the result or an error within the configured timeout. */
  async ask(id: number, question: ArbiterQuestion): Promise<ArbiterAnswer> {
    const issuedMs = this.#options.nowMs();
    const untilMs = issuedMs + this.#options.config.timeoutMs;
    const outcome = await this.#carryOut(question, untilMs);
    return {id, issuedMs, outcome};
  }

  close(): void {
    this.#session.close();
  }

  async #carryOut(question: ArbiterQuestion, untilMs: number): Promise<ArbiterOutcome> {
    switch (question.kind) {
      case 'acquire':
        return this.#acquire(question, untilMs);
      case 'renew':
        return this.#renew(question, untilMs);
      case 'release':
        return this.#release(question, untilMs);
      case 'read':
      case 'term':
      case 'mark':
        return this.#read(question, untilMs);
    }
  }

  /**
   * Creates an etcd lease with the id that the caller chose, and writes this node's entries. If
   * etcd creates the lease but its response is lost, a retry with the same id gets the error
   * "already exists". That error counts as success.
   */
  async #acquire(
    question: ArbiterQuestion & {readonly kind: 'acquire'},
    untilMs: number,
  ): Promise<ArbiterOutcome> {
    const {leaseId, ttlMs} = question;
    const seconds = Math.ceil(ttlMs / 1_000);
    const granted = await this.#post('/v3/lease/grant', {ID: leaseId, TTL: seconds}, untilMs);
    if (!granted.ok) return granted;
    const grantedMs = (numberIn(granted.body, 'TTL') ?? seconds) * 1_000;
    const read = await this.#read(question, untilMs);
    if (!read.ok) return read;
    return {...read, grantedMs, done: this.#holds(read, leaseId)};
  }

  /**
   * Renews the lease, then confirms the renewal with a quorum read. The read is needed because a
   * former etcd leader can renew a lease that the new leader has already revoked. To detect such a
   * change of leader, both responses must have the same raft term.
   */
  async #renew(
    question: ArbiterQuestion & {readonly kind: 'renew'},
    untilMs: number,
  ): Promise<ArbiterOutcome> {
    const {leaseId} = question;
    const kept = await this.#post('/v3/lease/keepalive', {ID: leaseId}, untilMs);
    if (!kept.ok) return kept;
    const alive = readKeepAlive(kept.body);
    if (alive === null) return lost('the response to a lease renewal is not a valid etcd response');
    const read = await this.#reading(question, untilMs);
    if (!read.ok) return read;
    const {term, outcome} = read;
    if (alive.ttlMs > 0 && alive.term !== term) {
      return lost(
        `the etcd leader changed during the lease renewal (term ${alive.term}, then ${term})`,
      );
    }
    const done = alive.ttlMs > 0 && this.#holds(outcome, leaseId);
    if (done && !this.#isSealed) await this.#sealAnew(outcome, untilMs);
    const writeFault = done && question.testsWrite === true ? await this.#testWrite(untilMs) : null;
    return {...outcome, grantedMs: alive.ttlMs, done, ...(writeFault !== null && {writeFault})};
  }

  async #testWrite(untilMs: number): Promise<WriteFault | null> {
    const {path, body} = trialWrite(this.#context.root);
    const asked = await this.#post(path, body, untilMs);
    return asked.ok ? null : {isRefused: isRefusal(asked), detail: asked.detail};
  }

  /**
   * Rewrites this node's entries with a signature from the current cluster key. Otherwise they
   * would fail verification once the old key is removed.
   */
  async #sealAnew({rows}: ArbiterOutcome & {readonly ok: true}, untilMs: number): Promise<void> {
    const own = rows.find(({node}) => node === this.#context.self);
    const body = own === undefined ? null : sealAnewBody(this.#context, own);
    if (body !== null) this.#isSealed = (await this.#post('/v3/kv/txn', body, untilMs)).ok;
  }

  /**
   * Ends the lease. `done` is true if the lease no longer exists, even if it had expired before
   * this request.
   */
  async #release(
    question: ArbiterQuestion & {readonly kind: 'release'},
    untilMs: number,
  ): Promise<ArbiterOutcome> {
    const {leaseId, member} = question;
    // The entry gets half of the time. A full etcd refuses it, but still ends the lease.
    if (member !== undefined) await this.#read(question, (this.#options.nowMs() + untilMs) / 2);
    const revoked = await this.#post('/v3/lease/revoke', {ID: leaseId}, untilMs);
    if (!revoked.ok) return revoked;
    const read = await this.#read({kind: 'read'}, untilMs);
    return read.ok ? {...read, done: !this.#holds(read, leaseId)} : read;
  }

  #holds(outcome: ArbiterOutcome & {readonly ok: true}, leaseId: string): boolean {
    const {self} = this.#context;
    return outcome.rows.find(({node}) => node === self)?.present?.leaseId === leaseId;
  }

  async #read(question: ArbiterQuestion, untilMs: number): Promise<ArbiterOutcome> {
    const read = await this.#reading(question, untilMs);
    return read.ok ? read.outcome : read;
  }

  async #reading(
    question: ArbiterQuestion,
    untilMs: number,
  ): Promise<
    | {readonly ok: true; readonly term: string; readonly outcome: ArbiterOutcome & {ok: true}}
    | Fault
  > {
    const txn = txnBody(this.#context, question);
    const asked =
      txn === null
        ? await this.#post('/v3/kv/range', rangeBody(this.#context), untilMs)
        : await this.#post('/v3/kv/txn', txn, untilMs);
    if (!asked.ok) return asked;
    const result = readAnswer(this.#context, asked.body);
    if (!result.ok) return result;
    const {clusterId, revision, term, succeeded, rows} = result.reading;
    const done = txn === null || succeeded;
    const outcome = {done, clusterId, revision, grantedMs: null, rows, ...warningsIn(asked.body)};
    return {ok: true, term, outcome: {ok: true, ...outcome}};
  }

  /** Tries the members one after the other. Each gets an equal share of the remaining time. */
  async #post(path: string, body: object, untilMs: number): Promise<Asked> {
    const {endpoints} = this.#options.config;
    let worst: Fault = lost('no time was left for the request');
    for (let tried = 0; tried < endpoints.length; tried += 1) {
      const index = (this.#favourite + tried) % endpoints.length;
      const leftMs = untilMs - this.#options.nowMs();
      if (leftMs <= 0) break;
      const shareMs = Math.ceil(leftMs / (endpoints.length - tried));
      const asked = await this.#session.ask(endpoints[index]!, {path, body}, shareMs);
      if (asked.ok) {
        this.#favourite = index;
        return asked;
      }
      // If all members fail, report the first refusal, if there is one.
      // Such an error needs an operator, whereas an unreachable member might recover by itself.
      if (!isRefusal(worst)) worst = asked;
    }
    this.#favourite = (this.#favourite + 1) % Math.max(1, endpoints.length);
    return worst;
  }
}

function isRefusal({fault, detail}: Fault): boolean {
  return fault !== 'unreachable' || isFull(detail);
}

function lost(detail: string): Fault {
  return {ok: false, fault: 'unreachable', detail};
}
