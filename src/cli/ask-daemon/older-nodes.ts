/** One request gives an order to the whole cluster. Only release 0.2 needs one for each node. */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import type {NodeName} from '../../base/common/ids.ts';

/** False if the daemon of this node is of release 0.2. */
export function takesOrders(view: DaemonView): boolean {
  return view.orders !== undefined;
}

/** Of `nodes`, those that an order for the cluster does not reach. */
export function olderNodes(view: DaemonView, nodes: readonly NodeName[]): readonly NodeName[] {
  if (!takesOrders(view)) return nodes;
  return nodes.filter((node) => view.nodes.some((one) => one.name === node && one.takesNoOrders));
}
