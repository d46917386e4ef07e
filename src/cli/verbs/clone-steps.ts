/** The steps of a command for all instances of a clone. */

import type {NodeName} from '../../base/common/ids.ts';
import type {Command} from '../../state/types.ts';
import type {ServiceView} from '../../state/view.ts';
import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {runningNodes} from '../../operator/status/model.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {selectionOf} from '../config/selection.ts';
import {ableNodes} from '../ask-daemon/able-nodes.ts';
import type {Step} from '../ask-daemon/run-orders.ts';

/** The daemon goes from instance to instance. Only a dry run asks each node by itself. */
export function cloneSteps(
  invocation: Invocation,
  verb: 'start' | 'stop' | 'restart',
  {view, service}: {readonly view: DaemonView; readonly service: ServiceView},
): readonly Step[] {
  const {name, flex, orders} = service;
  const select = selectionOf(invocation);
  const force = invocation.flags['force'] === true ? {force: true} : {};
  const command: Command = {verb, service: name, ...(select !== null && {select}), ...force};
  const on = (node: NodeName | null): Step => ({
    node,
    command,
    title: node === null ? `${verb} ${name}` : `${verb} ${name} on ${node}`,
    duty: 'needed',
  });
  const isStart = verb === 'start' && select === null;
  const up = service.nodes.filter((node) => runningNodes(service).includes(node));
  const nodes = isStart
    ? [...new Set([...up, ...ableNodes(view, service)])].slice(0, flex!.target)
    : up;
  const steps =
    invocation.flags['dry-run'] === true && nodes.length > 0 ? nodes.map(on) : [on(null)];
  if (!isStart || (orders === undefined && !service.frozen)) return steps;
  const unfreeze: Step = {
    node: view.node,
    command: {verb: 'unfreeze', scope: {kind: 'service', service: name}, on: '*'},
    title: `unfreeze ${name} on all nodes`,
    duty: 'needed',
    toldByStart: true,
  };
  return [unfreeze, ...steps];
}
