/** Events of the simulation, for the rules and the transcript. */

import type {Command} from '../../state/commands.ts';
import type {Effect} from '../../state/effects.ts';
import type {Input} from '../../state/inputs.ts';
import type {Engine} from '../../engine/index.ts';
import type {ActionPlan, FenceReport} from '../../failover/types.ts';
import type {GuardNews} from '../../guard/types.ts';
import type {NodeName, ResourceId, ServiceName} from '../../base/common/ids.ts';
import type {Action} from './actions.ts';
import type {OffOrder} from './bmc.ts';
import type {Sender} from './network.ts';
import type {DurableEffect} from './storage.ts';

/** One turn of one engine, before its decisions are carried out. */
export interface Turn {
  readonly node: NodeName;
  readonly engine: Engine;
  readonly input: Input;
  readonly effects: readonly Effect[];
  /** The simulated time. */
  readonly atMs: number;
}

export interface Heard {
  readonly from: NodeName;
  readonly to: NodeName;
  readonly medium: string;
  /** When the heartbeat was sent or written, in simulated time. */
  readonly sentMs: number;
  /** The position of the heartbeat among all heartbeats of its sender. */
  readonly order: number;
  readonly atMs: number;
  /**
   * True if the heartbeat is known to be fresh. False for a heartbeat that the daemon finds on its
   * first read of a disk slot, which may be stale, and for one of a clone.
   */
  readonly isNews: boolean;
}

export interface ScriptCall {
  readonly node: NodeName;
  readonly plan: ActionPlan;
  readonly action: 'start' | 'stop';
  readonly rid: ResourceId;
  readonly atMs: number;
}

export type DaemonEvent = 'up' | 'down' | 'paused' | 'resumed' | 'power-off' | 'power-on';

/** Receives the events of a simulation. Every handler is optional. */
export interface Observer {
  onTurn?(turn: Turn): void;
  /** Like `onTurn`, but skips the turns in which the engine decided nothing (about half of all). */
  onEffects?(turn: Turn): void;
  /** Like `onEffects`, but also skips the turns with nothing but frames, probes and renewals. */
  onDecision?(turn: Turn): void;
  /** Like `onEffects`, for the engine of a clone. No other handler sees what a clone decides. */
  onCloneEffects?(turn: Turn): void;
  /** Called before and after an engine receives a forged packet. */
  onForgery?(node: NodeName, engine: Engine, moment: 'before' | 'after'): void;
  onDurable?(node: NodeName, effect: DurableEffect, atMs: number): void;
  onScript?(call: ScriptCall): void;
  /** Called when the actual state of a service on a machine may have changed. */
  onTruth?(node: NodeName, service: ServiceName, atMs: number): void;
  /** A running daemon has received a real heartbeat. */
  onHeard?(heard: Heard): void;
  /** A packet has reached a machine whose daemon runs. It is received unless the ports differ. */
  onWire?(from: Sender, to: Sender, atMs: number): void;
  /** The state directory of the node was damaged, emptied or restored. */
  onStateReplaced?(node: NodeName): void;
  onDaemon?(node: NodeName, event: DaemonEvent, atMs: number): void;
  /** The guard has acted, or the daemon has in its place. */
  onGuard?(node: NodeName, news: GuardNews, atMs: number): void;
  /**
   * `onFenceBegin` is called before `node` runs a fence agent, and `onFenceEnd` after the agent has
   * exited. `over` is the node that the agent switches off.
   */
  onFenceBegin?(node: NodeName, over: NodeName, attempt: number, atMs: number): void;
  onFenceEnd?(node: NodeName, over: NodeName, report: FenceReport, atMs: number): void;
  /** `node` has asked for the power state of `over`, and the device says "off". */
  onReadOff?(node: NodeName, over: NodeName, atMs: number): void;
  /** The fence device of `node` is about to cut its power. */
  onSwitchOff?(node: NodeName, order: OffOrder, atMs: number): void;
  /** Called for each action of the run: a fault, a repair or a command. */
  onAction?(atMs: number, action: Action): void;
  onAsked?(node: NodeName, id: number, command: Command, atMs: number): void;
  /** Every node that got this command of `ha-all`, given at `askedMs`, has carried it out. */
  onObeyed?(command: Command, askedMs: number): void;
  onReply?(node: NodeName, id: number, exit: number, text: string): void;
}
