/** What the parts that watch over copied folders share. */

import type {RsyncResource} from '../../rsync/type.ts';
import type {ServiceConfig} from '../../../../config/types.ts';
import type {FolderStep} from '../../../../base/common/folder-step.ts';
import type {LastRun} from '../../../../base/common/copy-readiness.ts';
import type {NodeName, ServiceName} from '../../../../base/common/ids.ts';
import type {DataCopy} from '../copy-targets.ts';
import type {End, SyncPorts} from '../../../../daemon/sync/ports.ts';
import type {ReplicaStatus} from '../replica-status.ts';
import type {FolderRecords} from './records.ts';

export interface FolderCopy {
  readonly service: ServiceConfig;
  readonly resource: RsyncResource;
}

export function isFolderCopy(copy: DataCopy): copy is FolderCopy {
  return copy.resource.type === 'task.rsync';
}

export const keyOf = ({service, resource}: DataCopy): string => `${service.name}/${resource.rid}`;

export interface FolderAnswer extends End {
  readonly data: unknown;
}

export interface FolderPorts extends Pick<SyncPorts, 'node' | 'state' | 'wallMs'> {
  readonly records: FolderRecords;
  readonly status: ReplicaStatus;
  readonly lastRun: (service: ServiceName) => LastRun | null;
  /** Has the readiness of a service measured anew. */
  readonly recheck: (service: ServiceName) => void;
  /** Fires when the daemon ends. */
  readonly closing: AbortSignal;
  /** Tells a step to a node, or to this one if `node` is null. Never rejects. */
  readonly tell: (
    copy: FolderCopy,
    node: NodeName | null,
    step: FolderStep,
    signal: AbortSignal,
  ) => Promise<FolderAnswer>;
}

/** The answer to `look`. */
export interface FolderSeen {
  /** The round that the folder's files came from. Null if there is no record. */
  readonly from: string | null;
  /** What has changed since the last transfer. Null if everything may have. */
  readonly changed: readonly string[] | null;
  /**
   * Before version 0.3 only the times of transfers were recorded. Without a round, this is the age
   * of the last transfer between the two nodes in ms, or null if there was none.
   */
  readonly formerAgeMs: number | null;
  /** The entries that were modified last. Version 0.6 reports none. */
  readonly newest: readonly Stamp[];
  /** See `FolderRecord.isKeeping`. */
  readonly isKeeping: boolean;
}

/** A file or directory, relative to its folder, and its modification time in ms since 1970. */
export interface Stamp {
  readonly name: string;
  readonly ms: number;
}

/** How often a sender repeats `open`, ms. */
export const openEveryMs = 5_000;
/** If the sender falls silent, changes count as its own for this many ms after its last `open`. */
export const openForMs = 3 * openEveryMs;
