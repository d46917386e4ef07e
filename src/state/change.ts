/**
 * Holds the state of a configuration change (docs/reference/rules.md). The nodes switch to a new
 * configuration together, as in a two-phase commit: each node loads and proposes it, decides for it
 * when all have proposed it, and activates it when all are ready.
 */

import type {OwnLink} from '../config/cluster/own-link.ts';
import type {ClusterConfig} from '../config/types.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {ProposalReport} from '../heartbeat/types.ts';

/** This node's part in a configuration change. */
export interface ChangeRuntime {
  /** The new configuration that is waiting to be activated, or null. */
  proposal: Proposal | null;
  /**
   * The previous daemon's configuration, if this daemon has started with different files. Null as
   * soon as this node can no longer return to that configuration.
   */
  former: ClusterConfig | null;
  /**
   * True if a peer is assumed to use a different configuration until it reports its own. This is
   * set when the daemon falls back to its last accepted configuration, because the newer files have
   * an error: a peer may have booted with those files. The next reload clears it.
   */
  assumesSkewUntilReport: boolean;
  /**
   * The peers that had the same configuration as this node when our previous daemon exited. If such
   * a peer now reports a different configuration, it has changed in our absence, so its
   * configuration is the newer one. Empty once this node has changed its own configuration.
   */
  peersSameAtLastExit: readonly NodeName[];
  /**
   * True if the saved state shows no start or stop of a service since the machine booted. The
   * network may then still be coming up, so the daemon waits longer for the peers to report their
   * configuration.
   */
  readonly isFirstRunSinceBoot: boolean;
  /** When the daemon was last asked to activate a configuration. */
  askedMs: number;
  /**
   * The heartbeat links that are open in addition to those of the active configuration. They only
   * carry reports about the configuration.
   */
  extraLinks: readonly OwnLink[];
}

/** A configuration that this node has loaded, but that is not active yet. */
export interface Proposal {
  config: ClusterConfig;
  /** When this node loaded the configuration. */
  readonly sinceMs: number;
  /** True if the daemon found these files when it started. */
  readonly isFromStart: boolean;
  /**
   * A peer's report counts towards the decision only if it arrived at or after this time. Otherwise
   * the change could be decided with a node that has just died. It starts as `sinceMs`, and is
   * reset when a peer proposes different files before this node has decided.
   */
  reportsValidFromMs: number;
  /**
   * True if the new configuration has passed its trial: this node receives every other node's
   * heartbeats on one of the new links, and can save the change.
   */
  hasPassedTrial: boolean;
  /**
   * When this node decided for the configuration, or null. From then on, the other nodes must
   * expect it to be in use here.
   */
  decidedMs: number | null;
  /** True if every other node has also decided for the configuration, or is off. */
  isReady: boolean;
}

/** What a node has last reported about its configuration. */
export interface ConfigReport {
  /** The start number of the node's daemon. With `sequence`, it identifies the heartbeat. */
  readonly incarnation: number;
  readonly sequence: number;
  /** When the report arrived. */
  readonly atMs: number;
  /** Since when the node has been reporting its current `proposal`, which may be null. */
  readonly sinceMs: number;
  /**
   * When the node's last heartbeat arrived on a link that is not part of the active configuration.
   */
  readonly extraLinkHeardMs: number;
  /** The checksum of the node's active configuration. */
  readonly digest: string;
  /** The configuration that the node wants to activate, and the step that it has reached. */
  readonly proposal: ProposalReport | null;
  /** True if the node has decided for its proposal, perhaps before its daemon was restarted. */
  readonly hasDecided: boolean;
}
