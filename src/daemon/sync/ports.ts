/** The interface through which the replication code uses the rest of the daemon. */

import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import type {PeerClient} from '../../operator/control/io/peer-client.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {ApplyReport} from '../../operator/control/apply-types.ts';
import type {Difference, FilesComparison} from '../files/differences.ts';

export interface SyncPorts {
  readonly node: NodeName;
  /** The configuration directory. */
  readonly directory: string;
  /** The state directory. */
  readonly state: string;
  readonly wallMs: () => number;
  readonly config: () => ClusterConfig;
  /** True if the service runs here, is being started or stopped, or may still run. */
  readonly mayRun: (service: ServiceName) => boolean;
  /** True if the service is up here. */
  readonly isUp: (service: ServiceName) => boolean;
  /**
   * Returns the node on which the service runs, as far as this node knows. Null if it runs nowhere.
   */
  readonly ownerOf: (service: ServiceName) => NodeName | null;
  /** The client for another node. Null if there is no connection to it. */
  readonly peer: (node: NodeName) => PeerClient | null;
  readonly log: (service: ServiceName, rid: string, text: string) => void;
}

/** What `ha sync` needs for a service's configuration files. */
export interface FilesPorts extends SyncPorts {
  readonly files: () => {
    /** Compares this node's files with those of the other nodes now. */
    compare(): Promise<FilesComparison>;
    /** Returns the result of the last regular comparison with a node, or null if there is none. */
    differencesFrom(node: NodeName): readonly Difference[] | null;
    /** Does what `ha apply` does. Without a report, `text` says why nothing was tried. */
    applyOwn(wish: OwnApply, actor: string): Promise<End & {readonly report: ApplyReport | null}>;
  };
}

export interface OwnApply {
  /** What the change does, for the history. */
  readonly what: string;
  readonly force: boolean;
  readonly dryRun: boolean;
}

export interface End {
  readonly exit: number;
  readonly text: string;
}

/**
 * Returns the nodes that get a service's files and data: the service's own nodes, and those of its
 * disaster recovery site.
 */
export function membersOf({nodes, drpnodes}: ServiceConfig): readonly NodeName[] {
  return [...new Set([...nodes, ...drpnodes])];
}
