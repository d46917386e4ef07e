/** An order to start a service here. `orchestrate` and preferences then do not matter. */

import {assert} from '../base/common/assert.ts';
import type {ResourceId} from '../base/common/ids.ts';

type Kind = 'start' | 'takeover' | 'restart';

interface Options {
  readonly isForced: boolean;
  readonly part: ReadonlySet<ResourceId> | null;
}

export class StartOrder {
  #kind: Kind | null = null;
  /** Null without an order, so that no later start inherits `--force`. */
  #options: Options | null = null;

  /** Null if no start is ordered. */
  get kind(): Kind | null {
    return this.#kind;
  }

  /** True if the operator wants the service here, also if it has last run elsewhere. */
  get isExplicit(): boolean {
    return this.#kind === 'start' || this.#kind === 'takeover';
  }

  /** True if the operator has accepted that this start loses data (`--force`). */
  get isForced(): boolean {
    return this.#kind === 'start' && this.#options?.isForced === true;
  }

  /** The resources to start. Null for all. */
  get part(): Options['part'] {
    return this.#kind === 'start' ? (this.#options?.part ?? null) : null;
  }

  /** Without `options`, those of an order that still waits are kept. */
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
