/** What a simulated daemon needs from its machine and from the simulation. */

import type {Engine} from '../../engine/index.ts';
import type {Answer} from '../../state/commands.ts';
import type {Effect} from '../../state/effects.ts';
import type {Input} from '../../state/inputs.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {Authenticator} from '../../heartbeat/types.ts';
import type {Chance} from '../../base/common/chance.ts';
import type {DiskId, LinkId, NodeName} from '../../base/common/ids.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';
import type {SimEtcd} from './witness.ts';
import type {SimBmc} from './bmc.ts';
import type {SharedDisk} from './disk.ts';
import type {Guards} from './guard/guards.ts';
import type {Machine} from './machine.ts';
import type {Observer} from './observer.ts';
import type {SlotNews} from './disk-helper.ts';
import type {OwnLink} from '../../config/cluster/own-link.ts';

export type StepFunction = (engine: Engine, input: Input, nowMs: number) => readonly Effect[];

export interface DaemonPorts {
  readonly clock: VirtualClock;
  readonly machine: Machine;
  /** The configuration at the start, and the one of now. */
  readonly config: ClusterConfig;
  readonly inForce: () => ClusterConfig;
  /** See `EngineOptions.former`. */
  readonly former?: ClusterConfig;
  /** See `EngineOptions.before`. */
  readonly before?: ClusterConfig;
  /** See `EngineOptions.proposed`. */
  readonly proposed?: ClusterConfig;
  readonly useConfig: (digest: string) => void;
  readonly auth: Authenticator;
  readonly disks: readonly SharedDisk[];
  readonly etcd: SimEtcd | null;
  readonly guards: Guards;
  readonly bmc: (node: NodeName) => SimBmc;
  /** True if the ping target answers now. */
  readonly hasPing: () => boolean;
  readonly observer: Required<Observer>;
  /** Called for each new heartbeat that the daemon finds on a shared disk. */
  readonly onSlotHeard: (disk: DiskId, news: SlotNews) => void;
  readonly step: StepFunction;
  /** Random delays for timers. Null if all timers run on time. */
  readonly lateness: Chance | null;
  /**
   * The random generator with which the daemon injects rare events, such as late results and lost
   * packets (see rough.ts). Null if no such events are injected.
   */
  readonly rough: Chance | null;
  /** `beside`: the link, if it is not one of those in force. */
  readonly send: (link: LinkId, bytes: Uint8Array, beside?: OwnLink) => void;
  readonly onReply: (id: number, answer: Answer) => void;
  readonly onExit: () => void;
  /** Called when the node resets itself. */
  readonly onFence: () => void;
  /** Maximum number of starts and stops at the same time. */
  readonly parallelMax: number;
}
