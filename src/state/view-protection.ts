/**
 * Defines how the status describes this node's protections against split brain: its guard, its
 * watchdog, its ping targets and the witness. It is plain data that can be converted to JSON, and
 * all ages are in ms.
 *
 * The *guard* is the process that suspends or stops services when the node's lease expires.
 */

import type {GuardNews} from '../guard/types.ts';
import type {NodeName} from '../base/common/ids.ts';

/** The state of this node's guard. */
export interface GuardView {
  /** `holding` means that a guard is running, and `failed` that none can be started. */
  readonly state: 'holding' | 'failed';
  /** Why the guard has failed. */
  readonly detail: string;
  readonly pid: number | null;
  readonly replacedCount: number;
  /** Why the guard would not reset this node. Null if it would. */
  readonly noReset: string | null;
  /**
   * Why the guard could not reset this node even if the configuration allowed it. Null if it could.
   */
  readonly resetFault: string | null;
  /** Why the guard would stop services after `ha daemon stop --keep`. Null if it would not. */
  readonly keepRisk: string | null;
  readonly last: (GuardNews & {readonly ageMs: number}) | null;
}

/** The state of this node's watchdog device. */
export interface WatchdogView {
  readonly mode: 'off' | 'automatic' | 'required';
  readonly state: 'off' | 'arming' | 'armed' | 'releasing' | 'failed';
  readonly device: string | null;
  /** The timeout, as read back from the driver. Null if the watchdog is not armed. */
  readonly timeoutMs: number | null;
  /**
   * What an expired lease of this node proves to the other nodes. With a reliable watchdog this is
   * `P3`: the node has stopped its services or was reset. Otherwise it is `P2`, which relies on the
   * daemon to stop them. Null if the proof is unknown.
   */
  readonly proof: 'P2' | 'P3' | null;
  readonly detail: string;
  /** The time since the watchdog was last fed. Null if it was never fed. */
  readonly fedAgeMs: number | null;
  readonly selfFence: 'watchdog' | 'sysrq' | 'reboot' | 'exit' | null;
  /**
   * Why the watchdog would reset this node after `ha daemon stop --keep`. Null if it would be
   * disarmed. Absent if the daemon is too old to report this.
   */
  readonly keepRisk?: string | null;
}

/** The ping targets of this node. */
export interface PingView {
  readonly needed: number;
  readonly reachable: boolean;
  /** Why this node cannot send ping requests. Null if it can. */
  readonly fault: string | null;
  readonly targets: readonly {
    readonly address: string;
    readonly answers: boolean;
    /** The time since the last answered request. Null if there is none yet. */
    readonly ageMs: number | null;
  }[];
}

/** The witness, as this node sees it. */
export interface WitnessView {
  readonly id: string;
  /**
   * `held` means that this node has its lease, `none` that the witness answers but this node has no
   * lease, and `failed` that there is no usable answer.
   */
  readonly state: 'held' | 'none' | 'failed';
  readonly detail: string;
  /** Why etcd accepts no writes although it answers. Absent if writes work. */
  readonly writeFault?: string;
  /** How long our lease is still valid. Null if there is none. */
  readonly leftMs: number | null;
  readonly ttlMs: number;
  /** The time since the last request that the witness answered. Null if there is none. */
  readonly answeredAgeMs: number | null;
  readonly revision: number;
  readonly nodes: readonly {
    readonly node: NodeName;
    /**
     * `marked-out` means that the node has no lease, and that this node has taken a service over
     * from it. `never-seen` means that the node has never written to the witness.
     */
    readonly lease: 'held' | 'none' | 'marked-out' | 'never-seen';
  }[];
}
