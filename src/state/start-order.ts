/**
 * Holds an operator's pending command to start a service on this node. Such a start ignores the key
 * `orchestrate` and the placement preferences.
 */

import {assert} from '../base/common/assert.ts';
import type {ResourceId} from '../base/common/ids.ts';

type Kind = 'start' | 'takeover' | 'restart';

interface Options {
  readonly isForced: boolean;
  readonly part: ReadonlySet<ResourceId> | null;
}

export class StartOrder {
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

  end(): void {
    this.#kind = this.#options = null;
  }

  check(): void {
    assert(this.#kind !== null || this.#options === null, 'options have outlived their order');
  }

  copy(): StartOrder {
    const copy = new StartOrder();
    if (this.#kind !== null) copy.give(this.#kind, this.#options);
    return copy;
  }
}
