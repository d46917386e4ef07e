import type {DaemonView} from '../../operator/control/daemon-view.ts';
import type {Exchange, Reply, RequestHandler} from '../../operator/control/io/session.ts';
import type {PeerClient} from '../../operator/control/io/peer-client.ts';
import type {PatchRequest} from '../../operator/control/parse-patch.ts';
import type {Request} from '../../operator/control/types.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {DriverRegistry} from '../../drivers/registry.ts';
import type {RehearsedCommand, Rehearsal} from '../../engine/rehearse.ts';
import type {Engine} from '../../state/state.ts';
import type {Input} from '../../state/inputs.ts';
import type {DrillNotice, DrillCommand} from '../../base/common/drill.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {Applier} from '../apply/applier.ts';
import type {ActionNews} from '../log/action-news.ts';
import type {BothClocks} from '../saved-state/facts-format.ts';
import type {Feed} from './lazy.ts';
import type {ReaderTurns} from './reader-turns.ts';
import type {Log} from '../log/log.ts';
import type {Orders} from '../loop/waiting-clients.ts';
import type {TokenExchange} from '../peers/token-exchange.ts';
import type {Copies} from '../sync/copies.ts';
import type {NodeTasks} from '../tasks/create-tasks.ts';
import type {Wake} from '../wake/wake.ts';

/** What the request handlers need from other parts of the daemon. */
export interface RequestPorts {
  readonly node: NodeName;
  readonly orders: Orders;
  readonly events: Feed;
  readonly turns: ReaderTurns;
  readonly news: Pick<ActionNews, 'read' | 'recent'>;
  clocks(): BothClocks;
  config(): ClusterConfig;
  engine(): Engine;
  /**
   * Returns the status. If `about` names a service, that service is described in full, and the
   * others may be left out.
   */
  view(about?: ServiceName): DaemonView;
  identity(): Pick<DaemonView, 'cluster' | 'node' | 'version' | 'pid' | 'startedAt'>;
  /** Passes an input to the engine (`Loop.give`). Returns false if its queue is full. */
  give(input: Input, done: () => void): boolean;
  readonly registry: Pick<
    DriverRegistry,
    | 'driverFor'
    | 'outdateCopy'
    | 'copyPart'
    | 'isCopyWritten'
    | 'processesOf'
    | 'storageIdsOf'
    | 'hearAgent'
    | 'storedData'
    | 'handBack'
    | 'handOver'
  >;
  readonly log: Log;
  /**
   * Returns the client that sends requests to another node. Null if the node is unknown, or if this
   * daemon has only just started.
   */
  peer(node: NodeName): PeerClient | null;
  readonly tasks: NodeTasks;
  readonly tokens: Pick<TokenExchange, 'answer'>;
  readonly wake: Pick<Wake, 'serve'>;
  readonly copies: Pick<Copies, 'serve'>;
  readonly applier: Pick<Applier, 'answer'>;
  patch(): {answer(request: PatchRequest, origin: Origin): Promise<Omit<End, 'kind'>>};
  rehearse(command: RehearsedCommand): Rehearsal;
  reload(actor: string): Promise<{readonly exit: number; readonly text: string}>;
  drill(
    command: DrillCommand | DrillNotice,
    actor: string,
  ): {readonly exit: number; readonly text: string};
}

/**
 * What a request handler returns. If it is a promise that rejects, the error is sent to the client.
 */
export type Answering = ReturnType<RequestHandler>;
export type End = Extract<Reply, {readonly kind: 'end'}>;
export type CommandRequest = Extract<Request, {readonly op: 'command'}>;

/** Who sent the request, and over which channel. */
export interface Origin {
  readonly actor: string;
  /** True if the request may be forwarded to another node. Never if it names a node. */
  readonly forward: boolean;
  /** The node that sent the request. Null for a local client. */
  readonly peer: NodeName | null;
}

/** A stand-in for the client of an internal request. It discards all responses. */
export const nobody: Exchange = {reply: () => undefined, onGone: () => undefined};
