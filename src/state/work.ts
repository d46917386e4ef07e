/** Describes an operation that a node is currently carrying out, for the status display. */

import type {NodeName, ServiceName} from '../base/common/ids.ts';

/** The verb of a standby that is being cloned or rewound. No operator has requested that. */
export const rebuildVerb = 'rebuild';

/** One operation in progress. `by` is who ran it, and `ageMs` how long ago. */
export interface Work {
  /** Null for an operation that affects the whole cluster: `apply` or `drill`. */
  readonly service: ServiceName | null;
  /** The command as the operator entered it, such as `restart`. */
  readonly verb: string;
  readonly by: string;
  readonly node: NodeName;
  readonly ageMs: number;
  /**
   * The total duration, if it is known in advance. Such an operation counts until it ends even if
   * its node becomes unreachable, as in a drill that pauses the daemon.
   */
  readonly forMs?: number;
}
