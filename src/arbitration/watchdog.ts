/**
 * Grades a node's watchdog. If it is certain to reset the node even when the kernel hangs, an
 * expired lease proves that the node was reset (proof P3 in docs/reference/rules.md). Otherwise an
 * expired lease only means that the node should have stopped its services (P2).
 */

import {weaknessOfDriver, type DriverNature} from './watchdog-drivers.ts';

/** A report to the engine about the state of this node's watchdog. */
export type WatchdogReport =
  | {
      readonly state: 'armed';
      /**
       * The timeout in ms, as the driver reports it. If the watchdog is not fed for this long, it
       * resets this node.
       */
      readonly timeoutMs: number;
      /** The reset may come this much earlier, ms. Absent if the timeout is exact. */
      readonly earlyMs?: number;
      readonly identity: string;
      readonly proof: 'P2' | 'P3';
      /** A message that explains why the watchdog got this proof level. */
      readonly detail: string;
      /** False if the watchdog cannot be disarmed (nowayout). */
      readonly mayRelease: boolean;
    }
  /**
   * The driver has accepted a feed. `atMs` is the time when the daemon sent the feed, on the
   * monotonic clock of this node.
   */
  | {readonly state: 'fed'; readonly atMs: number}
  | {readonly state: 'released'}
  /** The watchdog is armed, but not by this daemon. The previous daemon may have left it armed. */
  | {readonly state: 'counting'}
  | {readonly state: 'failed'; readonly detail: string};

/** The properties of a watchdog. `identity` is empty if the driver does not report its name. */
export interface WatchdogNature extends DriverNature {
  /** True for a character device of the kernel, false for a FIFO that another program reads. */
  readonly isDriver: boolean;
  /** True if this host is a virtual machine. Null if this is unknown. */
  readonly isVirtual: boolean | null;
  readonly assume: 'nothing' | 'no-vm-pause' | 'external-watchdog';
}

/**
 * Matches the driver names of software watchdogs. They can not reset the node if the kernel hangs.
 */
const software = /soft/i;

export function gradeWatchdog(nature: WatchdogNature): {
  readonly proof: 'P2' | 'P3';
  readonly detail: string;
} {
  const {identity, isDriver, isVirtual, assume} = nature;
  const name = identity === '' ? 'unidentified watchdog' : identity;
  if (!isDriver) {
    const program = 'the configuration trusts an external program to reset this node';
    const detail = `${name}: ${program} (assume = external-watchdog)`;
    return assume === 'external-watchdog'
      ? {proof: 'P3', detail}
      : {proof: 'P2', detail: `${name}: this is not a kernel watchdog device`};
  }
  if (identity === '') return {proof: 'P2', detail: `${name}: it might be a software watchdog`};
  if (software.test(identity)) {
    return {
      proof: 'P2',
      detail: `${name} is a software timer: it cannot reset the node if the kernel hangs`,
    };
  }
  const weakness = weaknessOfDriver(nature);
  if (weakness !== null) return {proof: 'P2', detail: `${name}: ${weakness}`};
  if (assume === 'nothing' && isVirtual !== false) {
    const what = isVirtual === null ? 'this may be' : 'this is';
    return {
      proof: 'P2',
      detail: `${name}: ${what} a virtual machine, and pausing the VM also pauses its watchdog`,
    };
  }
  return {proof: 'P3', detail: `${name} resets this node`};
}
