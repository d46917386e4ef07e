/**
 * Faults that `ha drill` can make a daemon inject on its own node. Each fault expires automatically
 * after the given time, because a command to stop the fault might not reach the node.
 */

/**
 * - `cut`: a link neither sends nor receives.
 * - `deafen`: links send, but do not receive.
 * - `disk-fail`: a disk returns errors.
 * - `pause`: the daemon is suspended for some time.
 * - `kill`: the daemon is killed, and systemd starts it again.
 */
export const drillFaults = ['cut', 'deafen', 'disk-fail', 'pause', 'kill'] as const;
export type DrillFault = (typeof drillFaults)[number];

export interface DrillCommand {
  readonly fault: DrillFault;
  /**
   * The affected link or disk, such as `hb#1`. Null if the fault affects all links, or is not a
   * fault of a link or disk.
   */
  readonly medium: string | null;
  /** The duration of the fault, ms. Does not apply to `kill`. */
  readonly forMs: number;
}

/** Tells a node that a drill runs for at most `forMs`, or has ended if that is 0. */
export interface DrillNotice {
  readonly forMs: number;
}

/** The longest duration of a fault, ms. */
export const drillMsMax = 600_000;
