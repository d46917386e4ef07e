/**
 * Keeps the provider's pointer for one address at this node. One command runs at a time. The
 * holder is asked for soon after each claim and then ever more seldom, because the provider may
 * still carry out an older claim of another node.
 */

import {backoff} from '../../../../base/common/backoff.ts';
import type {ClaimState} from '../../../../base/common/claim-state.ts';
import {apart, settled} from '../../../../base/host/faults.ts';
import type {Reply} from './commands.ts';

export interface PointerPorts {
  ask(question: 'claim' | 'holder', signal: AbortSignal): Promise<Reply>;
  settings(): {readonly machine: string; readonly intervalMs: number};
  /** False while this node must not draw the clients to itself. */
  mayClaim(): boolean;
  /** Called when `fault` has another answer, apart from its numbers. */
  changed(fault: string | null): void;
}

/** The shortest time between two claims, ms. It doubles while they fail or are undone. */
const claimGapMs = 2_000;
const claimGapMsMax = 16_000;
/** The first pause before a question for the holder, ms. It doubles up to the interval. */
const lookMs = 1_000;
/** How soon a claim that is not permitted now is considered again, ms. */
const retryMs = 250;
/** So long an answer may take before its absence is a fault, ms. */
const graceMs = 5_000;

export class Pointer {
  readonly #ports: PointerPorts;
  /** The machine that the last answer named, if that is not this one. Empty for none. */
  #stranger: string | null = null;
  readonly #faults: Record<'claim' | 'holder', string | null> = {claim: null, holder: null};
  /** Since when the last answer no longer counts. */
  #doubtedMs: number | null = null;
  #wantsClaim = false;
  #claimedMs = -Infinity;
  /** Claims in a row that have failed or were undone. */
  #claims = 0;
  #lookDueMs = Infinity;
  #looks = 0;
  #running: {readonly isClaim: boolean; readonly stop: AbortController} | null = null;
  #timer: NodeJS.Timeout | undefined;
  #told: string | null = null;
  #isUp = false;

  constructor(ports: PointerPorts) {
    this.#ports = ports;
  }

  /** Why clients may not reach this node. Null if the provider has confirmed that they do. */
  get fault(): string | null {
    const where = this.#stranger === '' ? 'no machine' : this.#stranger;
    const {machine} = this.#ports.settings();
    const wrong = where === null ? null : `the provider routes it to ${where}, not to ${machine}`;
    const failure = this.#faults.claim ?? this.#faults.holder;
    if (wrong !== null)
      return `${wrong}; ${failure ?? 'if that persists, find out what else claims it'}`;
    const isLate = performance.now() >= (this.#doubtedMs ?? Infinity) + graceMs;
    return failure ?? (isLate ? 'the provider has not yet confirmed that it routes it here' : null);
  }

  /**
   * True if the provider's last answer was that it routes the address elsewhere. A mere failure of
   * its API does not mean that, because the route stays as it is.
   */
  get isElsewhere(): boolean {
    return this.#stranger !== null;
  }

  /** A failure of `holder` counts only while nothing else has confirmed the route. */
  get state(): ClaimState {
    const isDoubted = this.#doubtedMs !== null;
    const failure = this.#faults.claim ?? (isDoubted ? this.#faults.holder : null);
    if (failure !== null || this.isElsewhere) return {state: 'failed', detail: this.fault ?? ''};
    return {state: isDoubted ? 'pending' : 'confirmed'};
  }

  /** For a start, whose permit is the right to claim. Resolves when the first claim has ended. */
  take(): Promise<void> {
    this.#begin(-Infinity);
    return this.#run('claim');
  }

  /** The address is up. If no start of this daemon has added it, the provider is asked first. */
  found(): void {
    if (this.#isUp) return;
    this.#begin(performance.now());
    this.#lookDueMs = 0;
    this.#plan();
  }

  /** Another node may have claimed the address. */
  again(): void {
    if (!this.#isUp) return;
    // Its answer would be about the past.
    if (this.#running?.isClaim === false) this.#cancel();
    this.#doubtedMs ??= performance.now();
    this.#wantsClaim = true;
    this.#claims = 0;
    this.#plan();
  }

  /** The address is gone, or about to go. A command that runs is ended. */
  leave(): void {
    this.#isUp = false;
    this.#cancel();
    clearTimeout(this.#timer);
  }

  #begin(doubtedMs: number): void {
    this.leave();
    this.#isUp = true;
    this.#doubtedMs = doubtedMs;
    this.#stranger = this.#faults.claim = this.#faults.holder = this.#told = null;
    this.#wantsClaim = false;
    this.#claims = this.#looks = 0;
  }

  #cancel(): void {
    this.#running?.stop.abort();
    this.#running = null;
  }

  get #claimDueMs(): number {
    if (!this.#wantsClaim) return Infinity;
    return this.#claimedMs + backoff(claimGapMs, Math.max(0, this.#claims - 1), claimGapMsMax);
  }

  /** `floorMs` is the earliest time for a claim. */
  #plan(floorMs = 0): void {
    clearTimeout(this.#timer);
    const nowMs = performance.now();
    const lateMs = (this.#doubtedMs ?? Infinity) + graceMs;
    const nextMs = Math.min(Math.max(floorMs, this.#claimDueMs), this.#lookDueMs);
    const atMs = Math.min(this.#running ? Infinity : nextMs, lateMs > nowMs ? lateMs : Infinity);
    if (atMs === Infinity) return;
    const turn = (): void => apart('following a provider', () => this.#turn());
    this.#timer = setTimeout(turn, Math.max(0, Math.ceil(atMs - nowMs))).unref();
  }

  async #turn(): Promise<void> {
    const nowMs = performance.now();
    const isDue = this.#claimDueMs <= nowMs;
    this.#plan(isDue ? nowMs + retryMs : 0);
    this.#tell();
    if (this.#running !== null) return;
    if (isDue && this.#ports.mayClaim()) await this.#run('claim');
    else if (this.#lookDueMs <= nowMs) await this.#run('holder');
  }

  async #run(question: 'claim' | 'holder'): Promise<void> {
    const running = {isClaim: question === 'claim', stop: new AbortController()};
    this.#running = running;
    if (running.isClaim) {
      this.#wantsClaim = false;
      this.#claims = Math.min(this.#claims + 1, 20);
    }
    this.#plan();
    const reply = await settled<Reply>(
      `the command ${question}`,
      () => this.#ports.ask(question, running.stop.signal),
      (fault) => fault,
    );
    if (this.#running !== running) return;
    this.#running = null;
    if (running.isClaim) this.#claimed(reply);
    else this.#heard(reply);
    const pauseMs = backoff(lookMs, this.#looks, this.#ports.settings().intervalMs);
    this.#lookDueMs = performance.now() + pauseMs;
    this.#plan();
    this.#tell();
  }

  #claimed(reply: Reply): void {
    this.#claimedMs = performance.now();
    if (typeof reply === 'string') {
      // One question tells where the clients go. An API in trouble needs no further ones.
      this.#looks = this.#faults.claim === null ? 0 : 20;
      this.#faults.claim = reply;
      this.#wantsClaim = true;
      return;
    }
    this.#faults.claim = this.#faults.holder = null;
    this.#looks = 0;
    this.#doubtedMs = this.#wantsClaim ? this.#claimedMs : null;
  }

  #heard(reply: Reply): void {
    const isNewFault = typeof reply === 'string' && this.#faults.holder === null;
    this.#looks = isNewFault ? 1 : Math.min(this.#looks + 1, 20);
    this.#faults.holder = typeof reply === 'string' ? reply : null;
    if (typeof reply === 'string') return;
    this.#doubtedMs = null;
    this.#stranger = reply.said === this.#ports.settings().machine ? null : reply.said;
    if (this.#stranger !== null) this.#wantsClaim = true;
    else if (performance.now() - this.#claimedMs > claimGapMsMax) this.#claims = 0;
  }

  #tell(): void {
    const {fault} = this;
    const kind = fault?.replaceAll(/ after \S+(?: \S*s\b)?|\d+/g, '') ?? null;
    if (kind === this.#told) return;
    this.#told = kind;
    this.#ports.changed(fault);
  }
}
