/**
 * The types of a forecast. A forecast predicts what happens to a service after a fault, and gives
 * the earliest and the latest time of each event, in ms.
 */

import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {ProofClass} from '../../base/common/proof.ts';
import type {ReasonCode} from '../../base/common/reasons.ts';
import type {HungForecast} from './hung.ts';
import type {Flex} from '../../config/options/flex.ts';
import type {SignsOfLife} from '../../config/times/silence.ts';

/**
 * The nodes and the service of a forecast. `owner` runs the service, and `contender` is the node
 * that would take it over. `weak` lists the nodes whose watchdog is configured, but is not reliable
 * enough to prove a reset.
 */
export interface Ground {
  readonly config: ClusterConfig;
  readonly service: ServiceConfig;
  readonly owner: NodeName;
  readonly contender: NodeName;
  readonly weak: ReadonlySet<NodeName>;
}

export interface Signs extends SignsOfLife {
  /**
   * True if the failed node has no power. If its fence device can report that, the takeover node
   * sees "off" at the first missed heartbeat.
   */
  readonly powerless?: true;
  /** True if its guard works, and reaches the disks and etcd. */
  readonly hasGuard?: true;
  /** True if it had the short lease. */
  readonly isShort?: true;
}

/**
 * Times relative to the fault. The event happens between `fromMs` and `untilMs`. `untilMs` is null
 * if the latest time is unknown.
 */
export interface Span {
  readonly fromMs: number;
  readonly untilMs: number | null;
}

export interface Moment extends Span {
  readonly node: NodeName;
  readonly text: string;
  /** The reason of a verdict, or null for other events. */
  readonly reason: ReasonCode | null;
}

/**
 * `moves`: the service starts on the next node, and only there. `stays`: it continues where it is.
 * `down`: it waits for an operator. `split`: it may run twice for some time. `absent`: the fault is
 * not possible with this configuration. `fewer`: a clone goes on with one instance less.
 */
export type Outcome = 'moves' | 'stays' | 'fewer' | 'down' | 'split' | 'absent';

export interface FaultForecast {
  readonly fault: string;
  readonly title: string;
  readonly outcome: Outcome;
  /**
   * What must happen in addition to the fault for the service to run twice, such as `a stop takes
   * longer than 10s`. Null if there is no such condition. The outcome is `split` only if that can
   * happen without a failure of the guard.
   */
  readonly condition: string | null;
  /** Text that says what happens to the service. */
  readonly summary: string;
  /** When the takeover node begins to start the service. Null if there is no takeover. */
  readonly start: Span | null;
  /** When it usually does. Only for the death of the node. */
  readonly usualMs?: number;
  readonly proof: ProofClass | null;
  /** The events, sorted by their earliest time. */
  readonly moments: readonly Moment[];
}

export interface ServiceForecast {
  readonly service: ServiceName;
  readonly owner: NodeName;
  /** The node that could take the service over. Null if the service has no other node. */
  readonly contender: NodeName | null;
  /**
   * The nodes at the disaster site of the service. They start the service only on an operator's
   * command. Absent if there are none.
   */
  readonly byOrder?: readonly NodeName[];
  /** Set for a clone. `contender` is then a node without an instance. */
  readonly flex?: Flex;
  /** What else a reader must know about its instances or roles. */
  readonly notes?: readonly string[];
  readonly faults: readonly FaultForecast[];
  /** What becomes of a program that hangs. Null if the service has no program. */
  readonly hung?: HungForecast | null;
}
