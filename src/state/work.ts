/**
 * Describes an operator's command that a node is currently carrying out, for the status display.
 */

import type {NodeName, ServiceName} from '../base/common/ids.ts';

/** One command in progress. `by` is who ran it, and `ageMs` how long ago. */
export interface Work {
  readonly service: ServiceName;
  /** The command as the operator entered it, such as `restart`. */
  readonly verb: string;
  readonly by: string;
  readonly node: NodeName;
  readonly ageMs: number;
}
