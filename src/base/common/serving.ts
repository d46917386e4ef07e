/** What the HTTP port may say to load balancers while its daemon does not answer. */

/** A service that runs on this node and is healthy. */
export interface Serving {
  readonly service: string;
  /** Its state. */
  readonly word: string;
  /** The port may say so until this time. */
  readonly untilMs: number;
  /** Set if the lease became short then. A later request of the guard moves `untilMs`. */
  readonly shortMs?: number;
}

export interface ServingList {
  readonly services: readonly Serving[];
  /** A port without a daemon closes at this time. */
  readonly closeMs: number;
}

/** In the run directory: the guard's last request for the long lease that has succeeded. */
export const grantName = 'granted';

/** The request began at `askedMs`, and had ended at `atMs`. */
export type ServingGrant = Readonly<Record<'askedMs' | 'atMs' | 'untilMs', number>>;

/** As in the guard, a request counts only if it has ended before the deadline. */
export function withGrant(list: ServingList, {askedMs, atMs, untilMs}: ServingGrant): ServingList {
  const counts = (one: Serving): boolean =>
    askedMs >= (one.shortMs ?? Infinity) && atMs < one.untilMs && one.untilMs < untilMs;
  return {...list, services: list.services.map((one) => (counts(one) ? {...one, untilMs} : one))};
}

/** The file in which the daemon lists the healthy services for its HTTP port. */
export const servingPath = (run: string): string => `${run}/serving`;
