/**
 * The status of the cluster as a daemon reports it: the engine's state, plus data from other parts
 * of the daemon. A field is optional if older daemons do not send it.
 */

import type {ClaimState} from '../../base/common/claim-state.ts';
import type {EngineView} from '../../state/view.ts';
import type {CopyView} from '../../base/common/copy-view.ts';
import type {PatchView} from '../../base/common/patch.ts';
import type {TaskView} from '../../base/common/schedule/types.ts';

export interface DaemonView extends EngineView {
  /** The time when the status was made, in RFC 3339. */
  readonly at: string;
  readonly version: string;
  readonly pid: number;
  readonly startedAt: string;
  /** Safety grade of the configuration, A to D, as `ha check` computes it. */
  readonly grade: 'A' | 'B' | 'C' | 'D';
  readonly loopLag: {readonly p99Ms: number; readonly maxMs: number};
  readonly configDirectory: string;
  /**
   * The PID of the process that handles each heartbeat. The daemon handles network links itself.
   * Each disk has a child process.
   */
  readonly mediaPids: Readonly<Record<string, number>>;
  /**
   * The configured resources of each service in file order, with what `ha status` shows about them.
   */
  readonly resources?: Readonly<Record<string, readonly ResourceLabel[]>>;
  /** Tasks of all services, in the order of the files. */
  readonly tasks?: readonly TaskView[];
  /** The `sync#` resources of all services, as this node knows them. */
  readonly copies?: readonly CopyView[];
  /**
   * For each node, the differences between its configuration and that of this node, one line per
   * difference.
   */
  readonly differences?: Readonly<Record<string, readonly string[]>>;
  /**
   * The number of internal errors since the start of this daemon. The daemon continued after each
   * of them.
   */
  readonly faultCount?: number;
  /** For each service, how many connections this node would wake after a takeover. */
  readonly knownConnections?: Readonly<Record<string, number>>;
  /** True if the daemon has stalled, and does not know yet what has happened meanwhile. */
  readonly hasStalled?: boolean;
  /** Absent unless `ha patch` is under way or has stopped. */
  readonly patch?: PatchView;
}

/** What the status tree shows about a resource besides its state. */
export interface ResourceLabel {
  readonly rid: string;
  /** What the driver calls the resource, such as its address or its device. */
  readonly label: string;
  /** The address or host name at which clients reach the service through this resource. */
  readonly address?: string;
  /** Set for an address that is claimed from a provider. */
  readonly claim?: ClaimState;
  readonly optional: boolean;
  readonly disabled: boolean;
  /**
   * True if the failure of this resource triggers the monitor action of the service (`monitor`).
   */
  readonly monitored: boolean;
  /** True if the resource runs in the container of the service. */
  readonly encap?: boolean;
  /**
   * The container in which the resource runs. Absent if the configuration names none, which is
   * allowed when the service has only one container.
   */
  readonly inside?: string;
  /** True if the resource stays up on this node even when the service does not run here. */
  readonly standby?: boolean;
}
