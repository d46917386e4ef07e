/**
 * Finds the first process (init) of a container. Through it, the host can access the container's
 * network and files.
 */

import type {ResourceConfig} from '../../config/types.ts';
import type {DriverContext} from '../../failover/types.ts';
import {call, type DriverHost} from '../kit/call.ts';
import {sentence} from '../kit/outcome.ts';
import {containerOf, lxcPlace} from './enter.ts';
import {engineOf} from './engine.ts';

interface Order {
  readonly host: DriverHost;
  readonly resource: ResourceConfig;
  readonly context: DriverContext;
}

/** Returns the host pid of the first process in the resource's container, or an error message. */
export async function containerPid(order: Order): Promise<number | string> {
  const container = containerOf(order.context.service, order.resource);
  if (container === null) return 'no container is configured in this service';
  return pidOf(order, ['lxc-info', ...lxcPlace(container), '-p', '-H']);
}

/**
 * Returns the pid of the first process of the given container. Returns 0 if the container does not
 * run, or an error message if its state is unknown.
 */
export async function processOf(
  order: Order,
  container: ResourceConfig['rid'],
): Promise<number | string> {
  const found = order.context.service.resources.find(({rid}) => rid === container);
  if (found?.type === 'container.lxc') {
    const state = await ask(order, ['lxc-info', ...lxcPlace(found), '-s', '-H']);
    if (state.kind === 'exited' && state.stdout.trim() === 'STOPPED') return 0;
    return pidOf(order, ['lxc-info', ...lxcPlace(found), '-p', '-H']);
  }
  if (found?.type !== 'container.image') return `${container} is not a container of this service`;
  const engine = await engineOf({...order, resource: found});
  const argv = [engine, 'container', 'inspect', '--format', '{{.Name}} {{.State.Pid}}', found.name];
  const result = await ask(order, argv);
  if (result.kind === 'exited' && /no such (?:container|object)/i.test(result.stderr)) return 0;
  const [name = '', pid = ''] = result.stdout.trim().split(' ');
  // Check that the response is about our container. If no container has the requested name, docker
  // and podman treat the name as an id prefix, which may match a different container.
  if (result.kind === 'exited' && result.code === 0 && /^\d+$/.test(pid)) {
    return name.replace(/^\//, '') === found.name ? Number(pid) : 0;
  }
  return sentence({program: `${engine} inspect`, result, deadlineMs: order.context.deadlineMs});
}

const ask = ({host, resource: {rid}, context}: Order, argv: readonly string[]) =>
  call({host, resource: {rid}, context, action: 'status', argv, environment: {HOME: '/root'}});

async function pidOf(order: Order, argv: readonly string[]): Promise<number | string> {
  const result = await ask(order, argv);
  const pid = Number(result.stdout.trim());
  if (result.kind === 'exited' && Number.isSafeInteger(pid) && pid > 0) return pid;
  return sentence({program: argv[0] ?? '', result, deadlineMs: order.context.deadlineMs});
}
