/** The state of a change of the configuration (docs/reference/rules.md). */

import type {OwnLink} from '../config/cluster/own-link.ts';
import type {ClusterConfig} from '../config/types.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {ProposalReport} from '../heartbeat/types.ts';

export interface ChangeRuntime {
  proposal: Proposal | null;
  /**
   * The configuration that was in force before this daemon started with other files. Null as soon
   * as this node can not go back to it.
   */
  former: ClusterConfig | null;
  /** True if each node that this daemon has not heard yet may have another configuration. */
  doubtsUnheard: boolean;
  /**
   * The nodes that had this node's configuration when its last daemon ended. If one has another
   * now, that is the newer one. Empty once this node has changed its own.
   */
  inStep: readonly NodeName[];
  /** True unless an earlier daemon has started or stopped a service since the machine booted. */
  readonly hasBooted: boolean;
  /** When the daemon was last asked to put a configuration in force. */
  askedMs: number;
  /** The links that are open beside those in force. They carry only news of the configuration. */
  beside: readonly OwnLink[];
}

/** A configuration that this node has loaded, but that is not in force yet. */
export interface Proposal {
  config: ClusterConfig;
  readonly sinceMs: number;
  /** True if the daemon has found these files at its start. */
  readonly isFromStart: boolean;
  /** When this or another node last loaded other files. A word from before then does not count. */
  newsMs: number;
  /** True if this node hears each other one on a new link, and can save the change. */
  isTried: boolean;
  /** Since when the other nodes must expect that this node uses it. */
  decidedMs: number | null;
  /** True if every other node has decided too, or is off. */
  isReady: boolean;
}

/** What a node has last reported about its configuration. */
export interface ConfigReport {
  readonly incarnation: number;
  readonly sequence: number;
  readonly atMs: number;
  /** Since when it has had this proposal, or none. */
  readonly sinceMs: number;
  /** When it was last heard on a link that is not in force. */
  readonly besideMs: number;
  readonly digest: string;
  readonly proposal: ProposalReport | null;
  /** True if it has decided for its proposal, perhaps before its daemon was restarted. */
  readonly hasDecided: boolean;
}
