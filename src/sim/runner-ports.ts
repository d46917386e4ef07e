/** What simulated starts and stops need from their environment. */

import type {StartGate} from '../failover/start-gate.ts';
import type {ActionPlan, PlanOutcome, PlanProgress, ServiceProbe} from '../failover/types.ts';
import type {ResourceId, ServiceName} from '../kernel/ids.ts';
import type {SimLeftovers} from './leftovers.ts';
import type {Life} from './life.ts';
import type {Resource} from './resource.ts';

export interface RunnerPorts {
  readonly life: Life;
  resource(service: ServiceName, rid: ResourceId): Resource;
  onProgress(progress: PlanProgress): void;
  onResult(plan: ActionPlan, outcome: PlanOutcome): void;
  onProbe(service: ServiceName, probe: ServiceProbe): void;
  onObstacle(service: ServiceName, detail: string | null): void;
  /**
   * Resources with a script that could not be killed. Until the daemon restarts, such a resource
   * never counts as down.
   */
  readonly lingering: Set<Resource>;
  /** Starts and stops that the previous daemon has left running. */
  readonly leftovers: Pick<SimLeftovers, 'has' | 'settled'>;
  /** Blocks starts after a pause, until the daemon has read all queued packets. */
  readonly gate: StartGate;
  /** Called when the daemon runs a start or stop script. */
  onAction(plan: ActionPlan, action: 'start' | 'stop', rid: ResourceId): void;
}
