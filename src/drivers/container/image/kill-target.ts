/** How the guard ends a docker or podman container. */

import type {ImageContainer} from './type.ts';
import {joinKillTargets, type KillTarget} from '../../../base/common/kill-target.ts';
import type {ActContext, DriverHost} from '../../kit.ts';
import {callsKillTarget} from '../../kit/calls-kill-target.ts';
import {byFreezing} from '../../../base/host/freezer.ts';
import {groupAround, hasOwnNetwork} from '../../../base/os/linux/foreign-group.ts';

/** What the engine has said of a running container. */
export interface Running {
  readonly engine: ImageContainer['engine'];
  readonly id: string;
  readonly pid: number;
  /** The option `--restart`. */
  readonly policy: string;
}

export function staysDown(policy: string): boolean {
  return policy === '' || policy === 'no';
}

/** With this option the engine ends or restarts a container whose health check fails. */
const healing = /--health-on-failure[= ](?!none)/;

/** True for the networks behind the node's own addresses. Any other may be a part of the LAN. */
function isHidden(options: string): boolean {
  const networks = [...options.matchAll(/--net(?:work)?[= ]([^\s:]+)/g)].map(([, name]) => name);
  const hidden = /^(?:bridge|default|podman|private|slirp4netns|pasta|container)$/;
  return networks.every((name = '') => hidden.test(name));
}

/**
 * Its cgroup is killed, which is fastest and needs no engine. But an engine would answer that with
 * a restart if the container has a restart policy. Then the engine must do it.
 */
export async function runningKillTarget(
  host: DriverHost,
  {options}: ImageContainer,
  running: Running,
): Promise<KillTarget> {
  const {engine, id, pid, policy} = running;
  const group = staysDown(policy) ? await groupAround(pid, (name) => name.includes(id)) : null;
  if (group !== null) {
    const said = options.join(' ');
    const mayWait = !healing.test(said) && (isHidden(said) || !(await hasOwnNetwork(pid)));
    return {processes: [{group}], isWhole: true, ...(mayWait && byFreezing({group}))};
  }
  return {commands: [[host.programs?.[engine] ?? engine, 'stop', '-t', '0', id]], isWhole: true};
}

/**
 * Asks for the exact name first: `stop` fails if there is no such container, or takes the name for
 * the beginning of the id of another one.
 */
const stopByName =
  'ids=$("$0" ps --all --quiet --filter "name=$1") || exit; ' +
  '[ -z "$ids" ] || exec "$0" stop -t 0 $ids';

/** For a container that was not seen running. Its start may be under way. */
export function startingKillTarget(
  host: DriverHost,
  resource: ImageContainer,
  context: ActContext,
): KillTarget {
  const {engine, name} = resource;
  const pattern = `^/?${name.replaceAll('.', '[.]')}$`;
  const command = ['sh', '-c', stopByName, host.programs?.[engine] ?? engine, pattern];
  const start = callsKillTarget(host, resource, context, 'start');
  return joinKillTargets([start, {commands: [command], isWhole: true}]);
}
