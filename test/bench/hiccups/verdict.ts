/** What an event has cost, and whether that is little enough. */

export interface Harm {
  /** Infinity: the service has not come back. */
  readonly silentMs: number;
  /** Long-lived connections. */
  readonly lost: number;
  /** Starts of the server, on whichever node. */
  readonly restarts: number;
  readonly resets: number;
  readonly takeover: boolean;
  readonly operator: boolean;
  /** A confirmed commit was lost, or there were two primaries. */
  readonly unsafe: boolean;
}

/** No reset and no operator. Unless another node took over, hardly more than the lone machine. */
export function isHarmless(ours: Harm, lone: Harm, moreMsMax: number): boolean {
  if (ours.resets > 0 || ours.operator || ours.unsafe) return false;
  if (ours.takeover) return true;
  const isAsShort = ours.silentMs <= lone.silentMs + moreMsMax;
  return isAsShort && ours.lost <= lone.lost && ours.restarts <= lone.restarts;
}
