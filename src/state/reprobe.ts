/**
 * The requests to probe a service again (engine/service/probe-freshness.ts): that of this node
 * with its answers, those of the other nodes, and the probe that this node owes.
 */

import {assert} from '../base/common/assert.ts';
import {hashName} from '../base/common/hash.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {ProbeNumber} from '../heartbeat/types.ts';

/** The id of a request has two bytes: `lifts` and `asks`. Each counts from 1 to this value. */
const countMax = 0xfe;
const liftStep = 0x100;
/** The answer to a request whose probe has not finished. */
const notYet = 0xffff;

interface Owed {
  readonly sinceMs: number;
  /** When to probe. A probe without a clear result is repeated. */
  readonly dueMs: number;
  /** True if a freeze or drain has ended on this node, or a failure was cleared here. */
  readonly isThawed: boolean;
}

interface Request {
  /** How many freezes have ended here. */
  readonly lifts: number;
  readonly asks: number;
  readonly askedMs: number;
  /** False once all nodes have answered. */
  readonly isOpen: boolean;
}

/** Null if none was begun, `open` until all have answered, and then the time when it expires. */
type TakeoverCheck = 'open' | number | null;

export class Reprobe {
  readonly #hash: number;
  #request: Request;
  #answeredBy = new Set<NodeName>();
  /** The request of each peer. While one has no answer, a probe is owed. */
  #asked = new Map<NodeName, {readonly id: number; readonly isAnswered: boolean}>();
  /** The `lifts` in the last request of each peer. */
  #liftsOf = new Map<NodeName, number>();
  #owed: Owed | null;
  #isAskedSinceUp = false;
  #takeoverCheck: TakeoverCheck = null;
  #sent: readonly ProbeNumber[] = [];

  /** `hash` is that of this node. A request that the last daemon left open is sent again. */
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

  get isThawed(): boolean {
    return this.#owed?.isThawed === true;
  }

  /** Our request and our answers, for the heartbeats. The same object until `send`. */
  get sent(): readonly ProbeNumber[] {
    return this.#sent;
  }

  /** True if a request was opened since the service was last seen to run here. */
  get isAskedSinceUp(): boolean {
    return this.#isAskedSinceUp;
  }

  /** The check before a takeover (engine/service/takeover-check.ts). */
  get takeoverCheck(): TakeoverCheck {
    return this.#takeoverCheck;
  }

  noteTakeoverCheck(check: TakeoverCheck): void {
    this.#takeoverCheck = check;
  }

  noteUp(): void {
    this.#isAskedSinceUp = false;
  }

  /** True if no answer of this node is missing. */
  hasProbed(node: NodeName): boolean {
    return !this.#request.isOpen || this.#answeredBy.has(node);
  }

  isAnswer(id: number): boolean {
    return id === this.#request.lifts * liftStep + this.#request.asks;
  }

  /** Opens a new request. Earlier answers do not count any more. */
  ask(nowMs: number, {isLift}: {readonly isLift: boolean}): void {
    const {lifts, asks} = this.#request;
    const next = {lifts: isLift ? (lifts % countMax) + 1 : lifts, asks: (asks % countMax) + 1};
    this.#request = {...next, askedMs: nowMs, isOpen: true};
    this.#answeredBy.clear();
    this.#isAskedSinceUp = true;
    this.#owe(nowMs, isLift);
  }

  /** Returns true if this was the last of `nodes` to answer. */
  noteAnswers(answered: readonly NodeName[], nodes: readonly NodeName[]): boolean {
    for (const node of answered) this.#answeredBy.add(node);
    if (!this.#request.isOpen || !nodes.every((node) => this.hasProbed(node))) return false;
    this.#request = {...this.#request, isOpen: false};
    return true;
  }

  /** Takes the id of a peer's request, or 0. Returns what is new: `lift` if a freeze has ended. */
  hearRequest(node: NodeName, id: number, nowMs: number): 'closed' | 'asked' | 'lift' | null {
    if (id === (this.#asked.get(node)?.id ?? 0)) return null;
    if (id === 0) {
      this.#asked.delete(node);
      return 'closed';
    }
    this.#asked.set(node, {id, isAnswered: false});
    this.#owe(nowMs, false);
    const lifts = Math.floor(id / liftStep);
    if (lifts === 0 || lifts === this.#liftsOf.get(node)) return 'asked';
    this.#liftsOf.set(node, lifts);
    return 'lift';
  }

  /** A new daemon of the peer numbers its requests from 1 again. */
  forget(node: NodeName): void {
    this.#asked.delete(node);
    this.#liftsOf.delete(node);
  }

  postpone(dueMs: number): void {
    this.#owed &&= {...this.#owed, dueMs};
  }

  noteProbed(): void {
    this.#owed = null;
    for (const [node, {id}] of this.#asked) this.#asked.set(node, {id, isAnswered: true});
  }

  send(): void {
    const {lifts, asks, isOpen} = this.#request;
    const answers = [...this.#asked].map(([node, {id, isAnswered}]) => ({
      node: hashName(node),
      number: isAnswered ? id : notYet,
    }));
    this.#sent = isOpen
      ? [{node: this.#hash, number: lifts * liftStep + asks}, ...answers]
      : answers;
  }

  check(): void {
    if (this.#owed !== null) return;
    for (const {isAnswered} of this.#asked.values())
      assert(isAnswered, 'a peer waits for no probe');
  }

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

  #owe(nowMs: number, isLift: boolean): void {
    this.#owed = {sinceMs: nowMs, dueMs: nowMs, isThawed: isLift || this.isThawed};
  }
}
