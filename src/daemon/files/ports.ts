/** What `ha apply` needs from the rest of the daemon, and how its parts refuse a change. */

import type {ClusterConfig} from '../../config/types.ts';
import type {DriverRegistry} from '../../drivers/registry.ts';
import type {Admission} from '../../engine/index.ts';
import type {ApplyCode} from '../../base/common/error-codes.ts';
import type {PeerClient} from '../../operator/control/io/peer-client.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {Conf} from './read-conf.ts';
import type {Place} from './stage.ts';
import type {TreeWatch} from './tree.ts';
import type {NodeState} from '../../base/common/words.ts';

export interface ApplyPorts {
  readonly node: NodeName;
  readonly peer: (node: NodeName) => PeerClient | null;
  readonly reload: (actor: string) => Promise<{readonly exit: number; readonly text: string}>;
  readonly wallMs: () => number;
  readonly place: Place;
  readonly registry: Pick<DriverRegistry, 'tryFiles'>;
  readonly watch: () => TreeWatch;
  /** The configuration in force. */
  readonly config: () => ClusterConfig;
  /** The same, with the files that it was read from. */
  readonly inForce: () => Conf;
  /** True while this node has proposed another configuration than the one in force. */
  readonly isProposing: () => boolean;
  /** True if the last check of this node's files on disk found an error. */
  readonly hasFileError: () => boolean;
  /** True while a living node has not been heard with the configuration in force. */
  readonly isSkewed: () => boolean;
  /** The other nodes of the configuration in force. */
  readonly peers: () => ReadonlyMap<NodeName, NodeState>;
  /** The node on which the service runs or may run. Ask only for those that a change concerns. */
  readonly nodeOf: (service: ServiceName) => NodeName | undefined;
  /** What would run here with its old settings under these files, each as `SERVICE/RID`. */
  readonly olderUnder: (config: ClusterConfig) => readonly string[];
  /** The services with a standing freeze or stop. That outlasts their removal. */
  readonly frozen: () => ReadonlySet<ServiceName>;
  /** Whether this configuration may come into force now. */
  readonly admit: (config: ClusterConfig) => Admission;
  readonly warn: (text: string) => void;
  /** Writes a record to the journal. */
  readonly note: (text: string, data: Readonly<Record<string, unknown>>) => void;
  /** Called when the status has changed. */
  readonly changed: () => void;
}

/** True if it is proved that the daemon of a node does not run. */
export const isOff = (state: NodeState | undefined): boolean =>
  state === 'left' || state === 'dead';

export interface Refusal {
  readonly code: ApplyCode;
  readonly exit: number;
  readonly lines: readonly string[];
}

const exits: Readonly<Record<ApplyCode, number>> = {
  HA_APPLY_BUSY: exitCodes.busy,
  HA_APPLY_CHANGED: exitCodes.unsafe,
  HA_APPLY_INVALID: exitCodes.configuration,
  HA_APPLY_NOT_IN_FORCE: exitCodes.failed,
  HA_APPLY_OLD_NODE: exitCodes.unsafe,
  HA_APPLY_SILENT: exitCodes.unreachable,
  HA_APPLY_STORAGE: exitCodes.failed,
  HA_APPLY_UNSAFE: exitCodes.unsafe,
};

export const refusal = (code: ApplyCode, ...lines: readonly string[]): Refusal => ({
  code,
  exit: exits[code],
  lines,
});
