/** An order of an operator that a node is carrying out. */

import type {NodeName, ServiceName} from '../base/common/ids.ts';

export interface Work {
  readonly service: ServiceName;
  /** As it was typed, such as `restart`. */
  readonly verb: string;
  readonly by: string;
  readonly node: NodeName;
  readonly ageMs: number;
}
