/** The events that the state machine of a service gets, and the actions that it requests. */

import type {Cause, ProbeState} from '../base/common/words.ts';

/** The conditions for starting resources. ownership/start-request.ts checks them. */
export type Rule =
  /** The service has not been removed from the configuration. */
  | 'configured'
  /** Nothing about this node forbids a start, such as a shutdown or a full state directory. */
  | 'allowed'
  /** No freeze forbids the start, and this node knows the cluster-wide directives. */
  | 'unfrozen'
  /** If the service may have been moved by hand, this node has probed it since. */
  | 'probed'
  /** The reachable peers have done the same. */
  | 'peersProbed'
  /** No other service still holds one of the resources after a change of the configuration. */
  | 'thingsFree'
  /** Each peer reports that it does not run the service, or is proven to have stopped it. */
  | 'peersOut'
  /** Like `peersOut`, but only for a service that this daemon has found running. */
  | 'vouched'
  /** No reachable peer reports that it runs the service. */
  | 'alone'
  /** This node's configuration is not outdated. */
  | 'informed'
  /** These three say that no service which is configured with the same resource runs or starts. */
  | 'unrivalled'
  | 'rivalsYield'
  | 'unshared'
  /** The daemon has not just stalled. */
  | 'awake'
  /** The local replica can be promoted without losing writes. */
  | 'copyWhole'
  /** This node has a lease. */
  | 'entitled'
  /** That lease is not flapping. */
  | 'steady'
  /** The peers, and the stores if necessary, know that this node is about to start the service. */
  | 'acknowledged'
  /** The watchdog is armed or has failed, if the service needs one. */
  | 'armed'
  /** The remaining four apply to a suspended service. No peer is known to have taken it over. */
  | 'untaken'
  /** Its configuration is unchanged, and it shares no resource with another service. */
  | 'simple'
  /** This node has obtained a new lease. */
  | 'renewed'
  /** No peer can have run it in the meantime. */
  | 'unchanged'
  | Preference;

/** Conditions of placement and pace. They can hold a start back, but never permit one. */
export type Preference = 'wanted' | 'fits' | 'undamped' | 'first' | 'room' | 'due';

/** A request to start resources. The machine asks it for one rule after the other. */
export interface Proposal {
  /**
   * - `propose`: start the service.
   * - `resume`: let the suspended service go on.
   * - `repair`: restart its failed resources.
   * - `start.part`: start some resources of the running service, by order.
   * - `start.standby`: start resources that may be up on every node.
   * - `recover`: let an agent start a crashed primary once more, in order to stop it.
   */
  readonly type: 'propose' | 'resume' | 'repair' | 'start.part' | 'start.standby' | 'recover';
  readonly request: {passes(rule: Rule): boolean};
}

/** What a permit allows to start. */
export type PermitScope = 'service' | 'resume' | 'repair' | 'part' | 'standby' | 'recovery';

/** Something that has happened, or that was ordered. */
export type ServiceEvent =
  | {readonly type: 'probe.done'; readonly probed: ProbeState; readonly cause: Cause}
  | {readonly type: 'yield'; readonly cause: Cause}
  /** The guard has suspended the service. */
  | {readonly type: 'suspend'; readonly cause: Cause}
  /**
   * Stops the service. `failed` is true if the reason is that resources have failed while the
   * service was running. After the stop, the service then goes to START_FAILED, so that another
   * node starts it.
   */
  | {readonly type: 'stop'; readonly failed: boolean; readonly cause: Cause}
  /** A part of a stopped service was started by another program, so its stop must run again. */
  | {readonly type: 'stop.again'; readonly cause: Cause}
  | {readonly type: 'plan.done'; readonly cause: Cause}
  /** `clean`: probes have confirmed that nothing is left running. */
  | {readonly type: 'plan.failed'; readonly clean: boolean; readonly cause: Cause}
  | {readonly type: 'plan.unknown'; readonly cause: Cause}
  | {readonly type: 'freeze'; readonly cause: Cause}
  | {readonly type: 'freeze.stop'; readonly cause: Cause}
  | {readonly type: 'unfreeze'; readonly probed: ProbeState; readonly cause: Cause}
  /**
   * An operator clears a failure. With `confirmStopped`, the operator confirms that no part of the
   * service runs.
   */
  | {readonly type: 'clear'; readonly confirmStopped: boolean; readonly cause: Cause}
  /** An operator sets the state without running a script (force-start and force-stop in OpenHA). */
  | {readonly type: 'declare'; readonly running: boolean; readonly cause: Cause};

/** The action that the state machine requests. The engine carries it out. */
export type ServiceIntent =
  {readonly type: 'start'; readonly scope: PermitScope} | {readonly type: 'stop'};
