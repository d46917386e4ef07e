/**
 * The state directory of a simulated machine. What was saved is kept after a power failure, but an
 * unfinished write is lost. The directory can be full or slow.
 */

import type {Chance} from '../../base/common/chance.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';
import type {DurableEffect} from '../../engine/executor.ts';
import {frozenFacts, traceServices} from '../../engine/service/lost-facts.ts';
import type {DurableFacts, NodeFacts, ServiceFacts} from '../../state/saved-state.ts';
import {noNodeFacts} from '../../state/saved-state.ts';
import type {RecordEntry} from '../../state/effects.ts';
import {nextIncarnation} from '../../heartbeat/next-incarnation.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {Files} from './files.ts';

export type StorageMode = 'ok' | 'full' | 'slow';

export type {DurableEffect};

const imagesMax = 128;
const imageEveryMs = 1_000;

interface Image extends DurableFacts {
  readonly atMs: number;
  readonly incarnation: number;
  readonly accepted: Files | null;
}

export class StateDirectory {
  mode: StorageMode = 'ok';
  /** The files that were last in force. Null if no daemon has run. */
  accepted: Files | null = null;
  readonly #chance: Chance;
  readonly #clock: VirtualClock;
  readonly #mine: readonly ServiceName[];
  #services = new Map<ServiceName, ServiceFacts>();
  #node: NodeFacts = noNodeFacts;
  /** The journal records that are needed to rebuild the saved state after it was damaged. */
  readonly #records: RecordEntry[] = [];
  /** Old copies of the saved data, at most one per second. */
  readonly #images: Image[] = [];
  #incarnation = 0;

  /** `mine` lists the services that may run on this node. */
  constructor(chance: Chance, clock: VirtualClock, mine: readonly ServiceName[]) {
    this.#chance = chance;
    this.#clock = clock;
    this.#mine = mine;
  }

  /**
   * Saves and returns the incarnation number for the next daemon start. Null if it can not be
   * written.
   */
  nextIncarnation(wallMs: number): number | null {
    if (this.mode === 'full') return null;
    const last = Math.max(this.#incarnation, this.#node.life ?? 0);
    this.#incarnation = nextIncarnation(last, wallMs);
    return this.#incarnation;
  }

  /** The saved state that concerns the node as a whole. */
  get node(): NodeFacts {
    return this.#node;
  }

  facts(): DurableFacts {
    return {services: new Map(this.#services), node: this.#node};
  }

  /** The duration of the next write, ms. */
  commitMs(): number {
    return this.mode === 'slow' ? this.#chance.between(200, 900) : this.#chance.between(1, 6);
  }

  /** Saves the changes atomically. Returns false if the write fails. */
  commit(effects: readonly DurableEffect[]): boolean {
    if (this.mode === 'full') return false;
    this.#keepImage();
    for (const effect of effects) {
      if (effect.type === 'record') this.#note(effect.entry);
      else if (effect.type === 'persist-service') this.#services.set(effect.service, effect.facts);
      else this.#node = effect.facts;
    }
    return true;
  }

  /**
   * Replaces the saved state with an older copy, as a restore from backup would. The incarnation
   * number (the counter of daemon starts) is rolled back too. To get a number that was not used
   * before, the next daemon then has to derive it from the date.
   */
  goBack(ageMs: number): void {
    const dueMs = this.#clock.nowMs() - ageMs;
    const image = this.#images.findLast(({atMs}) => atMs <= dueMs) ?? this.#images[0];
    if (image === undefined) return;
    this.#services = new Map(image.services);
    this.#node = image.node;
    this.#incarnation = image.incarnation;
    this.accepted = image.accepted;
  }

  /** Replaces the content by that of `other`, or by nothing, as a new installation does. */
  replaceBy(other: StateDirectory | null): void {
    this.#services = new Map(other === null ? [] : other.#services);
    this.#node = other === null ? noNodeFacts : other.#node;
    this.#incarnation = other === null ? 0 : other.#incarnation;
    this.accepted = other?.accepted ?? null;
    this.#records.splice(0, Infinity, ...(other === null ? [] : other.#records));
  }

  /**
   * Simulates a corrupt state directory. As in the real daemon, recovery leaves every service of
   * this node frozen.
   */
  tear(bootId: string): void {
    const freeze = {by: 'understudy', why: 'damaged', since: '', untilMs: null, until: null};
    const lost = {traces: traceServices(this.#records), bootId, freeze};
    const names = this.#mine.filter((name) => this.#services.has(name));
    this.#services = new Map(frozenFacts(names, lost));
    this.#node = noNodeFacts;
    this.#incarnation = 0;
  }

  #note(entry: RecordEntry): void {
    if (entry.kind === 'transition' || entry.kind === 'daemon') this.#records.push(entry);
  }

  #keepImage(): void {
    const atMs = this.#clock.nowMs();
    const last = this.#images.at(-1);
    if (last !== undefined && atMs - last.atMs < imageEveryMs) return;
    this.#images.push({
      atMs,
      incarnation: this.#incarnation,
      accepted: this.accepted,
      ...this.facts(),
    });
    if (this.#images.length > imagesMax) this.#images.shift();
  }
}
