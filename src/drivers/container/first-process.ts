/**
 * Finds the first process (init) of a container. Through it, the host can access the container's
 * network and files.
 */

import {call, sentence, succeeded, type Act, type ResourceConfig} from '../kit.ts';
import {containerOf, lxcPlace} from '../kit/enter-container.ts';
import {engineOf} from './engine.ts';

/** Returns the host pid of the first process in the resource's container, or an error message. */
export async function containerPid(act: Act): Promise<number | string> {
  const container = containerOf(act.context.service, act.resource);
  if (container === null) return 'no container is configured in this service';
  return pidOf(act, ['lxc-info', ...lxcPlace(container), '-p', '-H']);
}

/**
 * Returns the pid of the first process of the given container. Returns 0 if the container does not
 * run, or an error message if its state is unknown.
 */
export async function processOf(
  act: Act,
  container: ResourceConfig['rid'],
): Promise<number | string> {
  const found = act.context.service.resources.find(({rid}) => rid === container);
  if (found?.type === 'container.lxc') {
    const state = await ask(act, ['lxc-info', ...lxcPlace(found), '-s', '-H']);
    if (state.kind === 'exited' && state.stdout.trim() === 'STOPPED') return 0;
    return pidOf(act, ['lxc-info', ...lxcPlace(found), '-p', '-H']);
  }
  if (found?.type !== 'container.image') return `${container} is not a container of this service`;
  const engine = await engineOf({...act, resource: found});
  const argv = [engine, 'container', 'inspect', '--format', '{{.Name}} {{.State.Pid}}', found.name];
  const result = await ask(act, argv);
  if (result.kind === 'exited' && /no such (?:container|object)/i.test(result.stderr)) return 0;
  const [name = '', pid = ''] = result.stdout.trim().split(' ');
  // Check that the response is about our container. If no container has the requested name, docker
  // and podman treat the name as an id prefix, which may match a different container.
  if (succeeded(result) && /^\d+$/.test(pid)) {
    return name.replace(/^\//, '') === found.name ? Number(pid) : 0;
  }
  return sentence(`${engine} inspect`, result);
}

const ask = ({host, resource: {rid}, context}: Act, argv: readonly string[]) =>
  call({host, resource: {rid}, context, action: 'status', argv, environment: {HOME: '/root'}});

async function pidOf(act: Act, argv: readonly string[]): Promise<number | string> {
  const result = await ask(act, argv);
  const pid = Number(result.stdout.trim());
  if (result.kind === 'exited' && Number.isSafeInteger(pid) && pid > 0) return pid;
  return sentence(argv[0] ?? '', result);
}
