/**
 * Types for the cluster status that a command receives, and for a cache that lets several commands
 * share one response.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import type {CallEnd} from '../../operator/control/io/client.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Result} from '../../base/common/result.ts';
import type {Stale} from '../../operator/status/model.ts';

export interface SeenView {
  readonly view: DaemonView;
  /** Why the status is not current. Null if the daemon itself answered. */
  readonly stale: Stale | null;
}

export interface ViewQuestion {
  readonly node: NodeName | null;
  /**
   * Which part of the status to request: a service name for that service, null for all services
   * without their resources, or undefined for the full status.
   */
  readonly about?: string | null | undefined;
  /** True to also get the alarms of the other services, if `about` names one service. */
  readonly allAlarms?: boolean;
  /** True to also get the readiness checks that other nodes have passed for that service. */
  readonly withChecks?: boolean;
}

/** Stores answers for several commands, so that the daemon is asked only once. */
export interface ViewMemory {
  part(question: ViewQuestion, askWhole: () => Promise<Result<CallEnd>>): Promise<Result<CallEnd>>;
  /**
   * Returns the status that the daemon last saved to disk. It is used when the daemon does not
   * answer. The file is read once and then cached.
   */
  last(read: () => Promise<SeenView | null>): Promise<SeenView | null>;
}
