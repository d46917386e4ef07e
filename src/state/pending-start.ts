/**
 * Holds a pending request to start a service on this node. It normally comes from an operator's
 * command. Such a start ignores the key `orchestrate` and the placement preferences.
 */

import {assert} from '../base/common/assert.ts';
import type {ResourceId} from '../base/common/ids.ts';

/** The command. The engine also uses `restart` itself, to start a service again that it stops. */
type Kind = 'start' | 'takeover' | 'restart';

/** The options of `ha start`. See the getters of the same names below. */
interface Options {
  readonly isForced: boolean;
  readonly part: ReadonlySet<ResourceId> | null;
}

/** The pending start command of one service. */
export class PendingStart {
  #kind: Kind | null = null;
  /** Null if no command is pending, so that no later start inherits `--force`. */
  #options: Options | null = null;

  /** The pending command, or null if there is none. */
  get kind(): Kind | null {
    return this.#kind;
  }

  /** True if the operator wants the service on this node, even if it last ran elsewhere. */
  get isExplicit(): boolean {
    return this.#kind === 'start' || this.#kind === 'takeover';
  }

  /** True if the operator has accepted that this start loses data (`--force`). */
  get isForced(): boolean {
    return this.#kind === 'start' && this.#options?.isForced === true;
  }

  /** The resources to start, or null for all. */
  get part(): Options['part'] {
    return this.#kind === 'start' ? (this.#options?.part ?? null) : null;
  }

  /**
   * Records a command. If `options` is omitted, those of a command that is still pending are kept.
   */
  give(kind: Kind, options = this.#options): void {
    this.#kind = kind;
    this.#options = options;
  }

  /** Forgets the command and its options. */
  end(): void {
    this.#kind = this.#options = null;
  }

  /** Asserts that there are no options without a pending command. */
  check(): void {
    assert(this.#kind !== null || this.#options === null, 'options have outlived their order');
  }

  /** Returns an independent copy of this object. */
  copy(): PendingStart {
    const copy = new PendingStart();
    if (this.#kind !== null) copy.give(this.#kind, this.#options);
    return copy;
  }
}
