/**
 * What the slots of a bucket or of the witness need from their store. This port is implemented with
 * requests to S3, with requests to etcd, and in the simulator with a store in memory.
 */

import type {Timers, Work} from '../../base/common/work.ts';

/** The names that a store gives to one version of an object. */
export interface Version {
  /** The ETag. Most stores compute it from the content. */
  readonly tag: string;
  /** The generation number, which only Google Cloud Storage reports. */
  readonly generation?: string;
}

export interface Stored extends Version {
  readonly text: string;
}

/**
 * How a store expects a precondition: as an ETag with its quotes, as an ETag without them, or as a
 * generation number.
 */
export type Dialect = 'quoted' | 'bare' | 'generation';

/** The preconditions that a store obeys. `none` means that it ignores or refuses all of them. */
export type Matching = Dialect | 'none';

export interface Precondition {
  readonly dialect: Dialect;
  /** The version that the write replaces. Null means that the object must not exist yet. */
  readonly replaces: Version | null;
}

export interface Writing {
  readonly withinMs: number;
  readonly precondition?: Precondition;
  /** Called just before the request is sent. If it throws, `put` sends nothing and throws too. */
  readonly beforeSending?: () => void;
}

/**
 * The store's answer to a write. `unmet` means that the precondition does not hold, and `unknown`
 * that the store does not implement this kind of precondition. In both cases nothing was written.
 */
export type Written = Stored | 'unmet' | 'unknown';

/** A failed request. The operator sees its message, which stays the same while the cause does. */
export class StoreFault extends Error {
  /** True if the store may still carry out the request. */
  readonly isOpen: boolean;

  constructor(message: string, isOpen = false) {
    super(message);
    this.isOpen = isOpen;
  }
}

/** The store has refused a request and asks for another attempt, as with status 429 or 503. */
export class BusyFault extends StoreFault {
  /** True if the store says that it limits the rate of requests. */
  readonly isThrottled: boolean;

  constructor(message: string, {isOpen = false, isThrottled = false} = {}) {
    super(message, isOpen);
    this.isThrottled = isThrottled;
  }
}

/** Each request ends within its `withinMs`, and throws a `StoreFault` if it fails. */
export interface ObjectPort {
  /** The monotonic clock, on which the deadline of a write is measured, and its timers. */
  readonly timers: Timers;
  /** The preconditions that the store is known to obey. Without this, they are tested. */
  readonly matching?: Matching;
  /** Returns null if there is no such object. */
  get(name: string, withinMs: number): Work<Stored | null>;
  put(name: string, text: string, how: Writing): Work<Written>;
  /** Returns at most 36 letters, digits and hyphens that no process has used before. */
  uniqueId(): string;
}
