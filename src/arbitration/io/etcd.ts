/**
 * Uses etcd as the witness, through its JSON gateway and Node's http client. It sends one request
 * at a time. Within one deadline it tries the etcd members in turn until one responds.
 */

import {randomBytes} from 'node:crypto';
import {isDeepStrictEqual} from 'node:util';
import type {WitnessConfig, WitnessFiles} from '../../config/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {WitnessAnswer, WitnessOutcome, WitnessQuestion, WriteFault} from '../witness.ts';
import {isFull, unlistedRequest} from '../etcd-answer.ts';
import {probeBody, probedLease, showsChanges, storedIn} from '../etcd-readback.ts';
import {
  field,
  numberIn,
  rangeBody,
  readAnswer,
  readKeepAlive,
  sealAnewBody,
  txnBody,
  type Json,
  type Seal,
  type StoredEntries,
  type WireContext,
  type WriteContext,
} from '../etcd-wire.ts';
import {EtcdSession, trialWrite, warningsIn, type Asked} from './etcd-session.ts';

export interface EtcdOptions {
  readonly config: Pick<WitnessConfig, 'endpoints' | 'prefix' | 'timeoutMs'>;
  readonly files: WitnessFiles;
  readonly cluster: string;
  readonly self: NodeName;
  readonly nodes: readonly NodeName[];
  readonly seal: Seal;
  /** The monotonic clock of the engine, ms. */
  readonly nowMs: () => number;
}

type Fault = Asked & {readonly ok: false};
type Good = WitnessOutcome & {readonly ok: true};

/** An outcome, with the raft term of its response. */
type Reading = {readonly ok: true; readonly term: string; readonly outcome: Good} | Fault;

interface KeptAlive {
  readonly ok: true;
  readonly term: string;
  readonly ttlMs: number;
}

/** The guard sends its request to each member at once, and these writes compete with each other. */
const writeTriesMax = 4;

const notFromEtcd =
  'the response does not match the request, so it may not come from etcd: ' +
  'remove any cache or proxy between this node and etcd that answers by itself';

const newStamp = (): string => randomBytes(8).toString('hex');

export class EtcdWitness {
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
  /**
   * True if the server is a witness, which does not report a lease's remaining time. That is not
   * needed there, because both ends of the connection authenticate each other and no gateway fits
   * in between.
   */
  #isWitness = false;
  /** The entries in the last response. Null until there has been one. */
  #stored: StoredEntries | null = null;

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
  async ask(id: number, question: WitnessQuestion): Promise<WitnessAnswer> {
    const issuedMs = this.#options.nowMs();
    const untilMs = issuedMs + this.#options.config.timeoutMs;
    const outcome = await this.#carryOut(question, untilMs);
    return {id, issuedMs, outcome};
  }

  close(): void {
    this.#session.close();
  }

  async #carryOut(question: WitnessQuestion, untilMs: number): Promise<WitnessOutcome> {
    switch (question.kind) {
      case 'acquire':
        return this.#acquire(question, untilMs);
      case 'renew':
        return this.#renew(question, untilMs);
      case 'release':
        return this.#release(question, untilMs);
      case 'term':
        return this.#term(question, untilMs);
      case 'read':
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
    question: WitnessQuestion & {readonly kind: 'acquire'},
    untilMs: number,
  ): Promise<WitnessOutcome> {
    const {leaseId, ttlMs} = question;
    const seconds = Math.ceil(ttlMs / 1_000);
    const granted = await this.#post('/v3/lease/grant', {ID: leaseId, TTL: seconds}, untilMs);
    if (!granted.ok) return granted;
    const grantedMs = (numberIn(granted.body, 'TTL') ?? seconds) * 1_000;
    const read = await this.#read(question, untilMs);
    if (!read.ok) return read;
    return {...read, grantedMs, done: read.done && this.#holds(read, leaseId)};
  }

  /**
   * Renews the lease, then confirms the renewal with a quorum read. The read is needed because a
   * former etcd leader can renew a lease that the new leader has already revoked. To detect such a
   * change of leader, both responses must have the same raft term.
   */
  async #renew(
    question: WitnessQuestion & {readonly kind: 'renew'},
    untilMs: number,
  ): Promise<WitnessOutcome> {
    const {leaseId} = question;
    const alive = await this.#keepAlive(leaseId, untilMs);
    if (!alive.ok) return alive;
    // A renewal that writes `member` is confirmed by reading that entry back.
    const needsProbe = alive.ttlMs > 0 && question.member === null;
    const probed = needsProbe ? await this.#probe(leaseId, untilMs) : true;
    if (typeof probed !== 'boolean') return probed;
    const read = await this.#reading(question, untilMs);
    if (!read.ok) return read;
    const {term, outcome} = read;
    if (alive.ttlMs > 0 && alive.term !== term) {
      return lost(
        `the etcd leader changed during the lease renewal (term ${alive.term}, then ${term})`,
      );
    }
    const done = alive.ttlMs > 0 && this.#holds(outcome, leaseId);
    if (done && !(probed && outcome.done)) return this.#reject(notFromEtcd);
    if (done && !this.#isSealed) await this.#sealAnew(outcome, untilMs);
    const writeFault = done && question.testsWrite === true ? await this.#testWrite(untilMs) : null;
    return {...outcome, grantedMs: alive.ttlMs, done, ...(writeFault !== null && {writeFault})};
  }

  /**
   * Restarts the lease's TTL, and reads the remaining time back. The entries alone cannot show that
   * a renewal has arrived, because they also exist during the rest of the previous TTL.
   */
  async #keepAlive(leaseId: string, untilMs: number): Promise<KeptAlive | Fault> {
    const sentMs = this.#options.nowMs();
    const kept = await this.#post('/v3/lease/keepalive', {ID: leaseId}, untilMs);
    if (!kept.ok) return kept;
    const alive = readKeepAlive(kept.body);
    if (alive === null)
      return this.#reject('the response to a lease renewal is not a valid etcd response');
    if (alive.ttlMs === 0 || this.#isWitness) return {ok: true, ...alive};
    const left = await this.#post('/v3/lease/timetolive', {ID: leaseId}, untilMs);
    this.#isWitness = !left.ok && left.detail.endsWith(unlistedRequest);
    if (!left.ok) return this.#isWitness ? {ok: true, ...alive} : left;
    // etcd rounds the remaining time down to whole seconds.
    const leftMsMax = ((numberIn(left.body, 'TTL') ?? 0) + 1) * 1_000;
    const isRenewed = this.#options.nowMs() + leftMsMax >= sentMs + alive.ttlMs;
    return isRenewed ? {ok: true, ...alive} : this.#reject(notFromEtcd);
  }

  /** Reads this node's `node` entry alone (see `probeBody`). True if it has this lease. */
  async #probe(leaseId: string, untilMs: number): Promise<boolean | Fault> {
    const asked = await this.#post('/v3/kv/range', probeBody(this.#context, newStamp()), untilMs);
    if (!asked.ok) return asked;
    const stored = storedIn(asked.body);
    const found = probedLease(this.#context, stored);
    return found === null && stored.size > 0 ? this.#reject(notFromEtcd) : found === leaseId;
  }

  /** If a request for the long lease is not done, the caller concludes that it has no lease. */
  async #term(
    question: WitnessQuestion & {readonly kind: 'term'},
    untilMs: number,
  ): Promise<WitnessOutcome> {
    const read = await this.#read(question, untilMs);
    if (!read.ok || question.revision !== undefined) return read;
    const holds = this.#holds(read, question.leaseId);
    return holds && !read.done ? this.#reject(notFromEtcd) : {...read, done: holds};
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
  async #sealAnew({rows}: Good, untilMs: number): Promise<void> {
    const own = rows.find(({node}) => node === this.#context.self);
    const txn = own === undefined ? null : sealAnewBody(this.#writeContext(newStamp()), own);
    if (txn === null) return;
    const written = await this.#exchange(txn, untilMs);
    this.#isSealed = written.ok && written.outcome.done;
  }

  /**
   * Ends the lease. `done` is true if the lease no longer exists, even if it had expired before
   * this request.
   */
  async #release(
    question: WitnessQuestion & {readonly kind: 'release'},
    untilMs: number,
  ): Promise<WitnessOutcome> {
    const {leaseId, member} = question;
    // The entry gets half of the time. A full etcd refuses it, but still ends the lease.
    if (member !== undefined) await this.#read(question, (this.#options.nowMs() + untilMs) / 2);
    const revoked = await this.#post('/v3/lease/revoke', {ID: leaseId}, untilMs);
    if (!revoked.ok) return revoked;
    const read = await this.#read({kind: 'read'}, untilMs);
    return read.ok ? {...read, done: !this.#holds(read, leaseId)} : read;
  }

  #holds(outcome: Good, leaseId: string): boolean {
    const {self} = this.#context;
    return outcome.rows.find(({node}) => node === self)?.present?.leaseId === leaseId;
  }

  async #read(question: WitnessQuestion, untilMs: number): Promise<WitnessOutcome> {
    const read = await this.#reading(question, untilMs);
    return read.ok ? read.outcome : read;
  }

  /**
   * Carries out the request's transaction, or only reads if it needs none. If an entry has changed
   * since it was read, for example by a write whose response was lost, the transaction is sent
   * again with the new revision. The caller is still waiting then, so it has made no newer write.
   */
  async #reading(question: WitnessQuestion, untilMs: number): Promise<Reading> {
    const stamp = newStamp();
    const build = (): Json | null => txnBody(this.#writeContext(stamp), question);
    if (this.#stored === null && build() !== null) {
      const first = await this.#exchange(null, untilMs);
      if (!first.ok) return first;
    }
    for (let tried = 0; tried < writeTriesMax; tried += 1) {
      const txn = build();
      const read = await this.#exchange(txn, untilMs);
      if (!read.ok || read.outcome.done || isDeepStrictEqual(build(), txn)) return read;
    }
    return lost(`other requests changed the entry during ${writeTriesMax} attempts to write it`);
  }

  #writeContext(stamp: string): WriteContext {
    return {...this.#context, stamp, stored: this.#stored ?? new Map()};
  }

  /**
   * Sends one transaction, or reads all entries if `txn` is null. The transaction is done if the
   * entries show its changes. Its conditions may have failed even so, if a member whose response
   * was lost has already carried it out.
   */
  async #exchange(txn: Json | null, untilMs: number): Promise<Reading> {
    const asked =
      txn === null
        ? await this.#post('/v3/kv/range', rangeBody(this.#context), untilMs)
        : await this.#post('/v3/kv/txn', txn, untilMs);
    if (!asked.ok) return asked;
    const result = readAnswer(this.#context, asked.body);
    if (!result.ok) return result.fault === 'foreign' ? result : this.#reject(result.detail);
    const {clusterId, revision, term, succeeded, rows} = result.reading;
    const stored = storedIn(asked.body);
    const done = txn === null || showsChanges(txn, stored);
    const isGenuine =
      txn === null
        ? probedLease(this.#context, stored) === null
        : field(asked.body, 'responses') !== undefined && (done || !succeeded);
    if (!isGenuine) return this.#reject(notFromEtcd);
    this.#stored = stored;
    const outcome = {done, clusterId, revision, grantedMs: null, rows, ...warningsIn(asked.body)};
    return {ok: true, term, outcome: {ok: true, ...outcome}};
  }

  /**
   * Fails the whole request, because its earlier responses came from the same source. The next
   * request goes to another member.
   */
  #reject(detail: string): Fault {
    const {endpoints} = this.#options.config;
    const endpoint = endpoints[this.#favourite];
    this.#favourite = (this.#favourite + 1) % endpoints.length;
    return lost(`${endpoint}: ${detail}`);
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
