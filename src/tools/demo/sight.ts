/**
 * One observation of the demo: the process table, the responses that the HTTP client got, and the
 * status of both nodes.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import type {RecordEntry} from '../../state/effects.ts';
import type {InstanceView} from '../../state/view-services.ts';
import type {NodeView} from '../../state/view-nodes.ts';
import type {HttpSeen} from './http-watch.ts';
import {demoNodes, type DemoNodeName} from './layout.ts';

export interface NodeSight {
  readonly name: DemoNodeName;
  /** The process ids of the node's daemon. Empty if it does not run. */
  readonly daemonPids: readonly number[];
  /** True if the running daemon has answered before. If it is silent now, it is paused or hung. */
  readonly hasAnswered: boolean;
  readonly webPids: readonly number[];
  /** The status from the node's own daemon, or null if it does not answer. */
  readonly view: DaemonView | null;
  /** The records that the node has added to its journal since the demo's last action. */
  readonly journal: readonly RecordEntry[];
}

export interface Sight {
  readonly http: HttpSeen;
  readonly nodes: Readonly<Record<DemoNodeName, NodeSight>>;
}

export const demoService = 'web';

/**
 * Returns the state of the service on this node, as the node's own daemon reports it. Null if the
 * daemon does not answer.
 */
export function instanceOf(sight: NodeSight): InstanceView | null {
  const service = sight.view?.services.find(({name}) => name === demoService);
  return service?.instances.find(({node}) => node === sight.name) ?? null;
}

/** The state of the other node, as this node sees it. */
export function peerOf(sight: NodeSight): NodeView | null {
  return sight.view?.nodes.find(({local}) => !local) ?? null;
}

export function webServersIn(sight: Sight): readonly DemoNodeName[] {
  return demoNodes.flatMap((name) => sight.nodes[name].webPids.map(() => name));
}
