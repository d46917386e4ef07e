/**
 * Tracks the requests by which one node asks all nodes to probe a service again, that is, to check
 * whether it really runs there (engine/service/probe-freshness.ts). A node asks when an operator
 * may have moved the service by hand, for example after a freeze (maintenance mode) or before a
 * takeover.
 *
 * Requests and answers travel in the heartbeats. For example:
 * 1. node1 opens a request, and sends its id.
 * 2. node2 now owes a probe. It runs one, and then sends the same id back as its answer.
 * 3. When all nodes have answered, node1 closes the request and stops sending the id.
 *
 * A `lift` is the end of a freeze or drain, or the clearing of a failure. A peer that sees a
 * request which was caused by a lift opens a request of its own, because its knowledge may be
 * outdated too.
 */

import {assert} from '../base/common/assert.ts';
import {hashName} from '../base/common/hash.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {ProbeNumber} from '../heartbeat/types.ts';

/**
 * A request's id has two bytes: the high byte counts the node's lifts, and the low byte its
 * requests. Each counter goes from 1 to this value, and then wraps. The high byte is 0 before the
 * first lift.
 */
const countMax = 0xfe;
/** The weight of the high byte in a request's id. */
const liftByteWeight = 0x100;
/** The value that is sent in place of an answer while the probe has not finished. */
const notYet = 0xffff;

/** A probe that this node must still run. */
interface Owed {
  readonly sinceMs: number;
  /** When to probe. A probe without a clear result is repeated. */
  readonly dueMs: number;
  /** True if a lift on this node is among the reasons for the probe. */
  readonly isThawed: boolean;
}

/** This node's latest request. Its two counters form its id. */
interface Request {
  /** Counts the lifts on this node. A peer recognizes a new lift by a change of this number. */
  readonly lifts: number;
  /** Counts this node's requests, whether or not a lift caused them. */
  readonly asks: number;
  readonly askedMs: number;
  /** False once all nodes have answered. */
  readonly isOpen: boolean;
}

/**
 * The state of the probes before a takeover: null if none were requested, `open` until all nodes
 * have answered, and then the time when the result expires.
 */
type TakeoverCheck = 'open' | number | null;

/** For one service: this node's request, the peers' requests, and the probe that is owed. */
export class Reprobe {
  readonly #hash: number;
  #request: Request;
  /** The nodes that have answered our current request. */
  #answeredBy = new Set<NodeName>();
  /** The current request of each peer. While any of them is unanswered, this node owes a probe. */
  #asked = new Map<NodeName, {readonly id: number; readonly isAnswered: boolean}>();
  /** The `lifts` in the last request of each peer. */
  #liftsOf = new Map<NodeName, number>();
  #owed: Owed | null;
  #isAskedSinceUp = false;
  #takeoverCheck: TakeoverCheck = null;
  #sent: readonly ProbeNumber[] = [];

  /**
   * `hash` is the hash of this node's name. `isOpen` is true if the previous daemon left a request
   * open, which is then sent again.
   */
  constructor({hash, nowMs}: {readonly hash: number; readonly nowMs: number}, isOpen: boolean) {
    this.#hash = hash;
    this.#request = {lifts: Number(isOpen), asks: Number(isOpen), askedMs: nowMs, isOpen};
    this.#owed = isOpen ? {sinceMs: nowMs, dueMs: nowMs, isThawed: false} : null;
    this.send();
  }

  get request(): Request {
    return this.#request;
  }

  /** Null unless this node must still probe the service. */
  get owed(): Owed | null {
    return this.#owed;
  }

  /** True from a lift on this node until the probe that follows it has finished. */
  get isAfterLift(): boolean {
    return this.#owed?.isThawed === true;
  }

  /**
   * Our request and our answers, as the heartbeats carry them. The object stays the same until
   * `send` is called.
   */
  get sent(): readonly ProbeNumber[] {
    return this.#sent;
  }

  /** True if a request was opened since the service was last seen to run here. */
  get isAskedSinceUp(): boolean {
    return this.#isAskedSinceUp;
  }

  /** The state of the probes before a takeover (engine/service/takeover-check.ts). */
  get takeoverCheck(): TakeoverCheck {
    return this.#takeoverCheck;
  }

  noteTakeoverCheck(check: TakeoverCheck): void {
    this.#takeoverCheck = check;
  }

  /** Call this when the service is seen to run on this node. */
  noteUp(): void {
    this.#isAskedSinceUp = false;
  }

  /** Returns true if the node has answered our request, or if no request is open. */
  hasProbed(node: NodeName): boolean {
    return !this.#request.isOpen || this.#answeredBy.has(node);
  }

  /** Returns true if `id` is the id of our current request. */
  isAnswer(id: number): boolean {
    return id === this.#request.lifts * liftByteWeight + this.#request.asks;
  }

  /**
   * Opens a new request, for which earlier answers do not count. This node then owes a probe too.
   * `isLift` is true if a lift has caused the request.
   */
  ask(nowMs: number, {isLift}: {readonly isLift: boolean}): void {
    const {lifts, asks} = this.#request;
    const next = {lifts: isLift ? (lifts % countMax) + 1 : lifts, asks: (asks % countMax) + 1};
    this.#request = {...next, askedMs: nowMs, isOpen: true};
    this.#answeredBy.clear();
    this.#isAskedSinceUp = true;
    this.#owe(nowMs, isLift);
  }

  /**
   * Records the nodes that have answered. Returns true if all of `nodes` have now answered, which
   * closes the request.
   */
  noteAnswers(answered: readonly NodeName[], nodes: readonly NodeName[]): boolean {
    for (const node of answered) this.#answeredBy.add(node);
    if (!this.#request.isOpen || !nodes.every((node) => this.hasProbed(node))) return false;
    this.#request = {...this.#request, isOpen: false};
    return true;
  }

  /**
   * Processes the id of a peer's request, which is 0 if the peer has none. Returns:
   * - null if nothing has changed.
   * - `closed` if the peer's request has ended.
   * - `lift` if the request is new, and shows a lift on the peer that this node did not know of.
   * - `asked` for any other new request.
   */
  hearRequest(node: NodeName, id: number, nowMs: number): 'closed' | 'asked' | 'lift' | null {
    if (id === (this.#asked.get(node)?.id ?? 0)) return null;
    if (id === 0) {
      this.#asked.delete(node);
      return 'closed';
    }
    this.#asked.set(node, {id, isAnswered: false});
    this.#owe(nowMs, false);
    // The id's high byte shows whether there was a lift since the peer's previous request.
    const lifts = Math.floor(id / liftByteWeight);
    if (lifts === 0 || lifts === this.#liftsOf.get(node)) return 'asked';
    this.#liftsOf.set(node, lifts);
    return 'lift';
  }

  /**
   * Forgets a peer's requests. Call this when its daemon has restarted, because a new daemon
   * numbers its requests from 1 again.
   */
  forget(node: NodeName): void {
    this.#asked.delete(node);
    this.#liftsOf.delete(node);
  }

  /** Moves the owed probe, if there is one, to `dueMs`. */
  postpone(dueMs: number): void {
    this.#owed &&= {...this.#owed, dueMs};
  }

  /** Records that the owed probe has run, which answers all requests of the peers. */
  noteProbed(): void {
    this.#owed = null;
    for (const [node, {id}] of this.#asked) this.#asked.set(node, {id, isAnswered: true});
  }

  /**
   * Rebuilds `sent` from our request, if it is open, and our answer to each peer's request. Each
   * entry names the node that has made the request.
   */
  send(): void {
    const {lifts, asks, isOpen} = this.#request;
    const answers = [...this.#asked].map(([node, {id, isAnswered}]) => ({
      node: hashName(node),
      number: isAnswered ? id : notYet,
    }));
    this.#sent = isOpen
      ? [{node: this.#hash, number: lifts * liftByteWeight + asks}, ...answers]
      : answers;
  }

  /** Asserts that a probe is owed as long as any peer's request is unanswered. */
  check(): void {
    if (this.#owed !== null) return;
    for (const {isAnswered} of this.#asked.values())
      assert(isAnswered, 'a peer waits for no probe');
  }

  /** Returns an independent copy of this object. */
  copy(): Reprobe {
    const copy = new Reprobe({hash: this.#hash, nowMs: 0}, false);
    copy.#request = this.#request;
    copy.#answeredBy = new Set(this.#answeredBy);
    copy.#asked = new Map(this.#asked);
    copy.#liftsOf = new Map(this.#liftsOf);
    copy.#owed = this.#owed;
    copy.#isAskedSinceUp = this.#isAskedSinceUp;
    copy.#takeoverCheck = this.#takeoverCheck;
    copy.#sent = this.#sent;
    return copy;
  }

  /** Records that a probe is due now. */
  #owe(nowMs: number, isLift: boolean): void {
    this.#owed = {sinceMs: nowMs, dueMs: nowMs, isThawed: isLift || this.isAfterLift};
  }
}
