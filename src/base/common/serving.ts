/** What the HTTP port may say to load balancers while its daemon does not answer. */

/** A service that runs on this node and is healthy. */
export interface Serving {
  readonly service: string;
  /** Its state. */
  readonly word: string;
  /** The port may say so until this time. */
  readonly untilMs: number;
}

export interface ServingList {
  readonly services: readonly Serving[];
  /** A port without a daemon closes at this time. */
  readonly closeMs: number;
}
