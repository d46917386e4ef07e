/** What the instances of a promotable OCF agent tell each other over the peer channel. */

import type {NodeName} from './ids.ts';

export const agentMoments = ['pre', 'post'] as const;
export const agentOperations = ['start', 'stop', 'promote', 'demote'] as const;

/** All values of a resource fit into one request. bin/ha-crm keeps each one below its limit. */
export const agentLinesMax = 256;
export const agentLineCharsMax = 1_100;
export const agentBytesMax = 48 * 1_024;

/** The instance on `node` is about to do that, or has done it. */
export interface AgentNotice {
  readonly moment: (typeof agentMoments)[number];
  readonly operation: (typeof agentOperations)[number];
  readonly node: NodeName;
}

export interface AgentNews {
  /** All values that the sender knows. The answer has those of the receiver. */
  readonly lines: readonly string[];
  readonly notice?: AgentNotice;
}
