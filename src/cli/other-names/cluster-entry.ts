/**
 * Implements OpenSVC's `SERVICE.cluster start|stop`, which a cluster manager such as OpenHA calls.
 * It acts only on this node, because the cluster manager coordinates the nodes. Other OpenSVC
 * commands that would start, stop or move such a service are refused, so that nobody bypasses the
 * cluster manager.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {toText} from '../../operator/status/lines.ts';
import {logLine} from '../../operator/status/log-line.ts';
import {printable} from '../../operator/status/text.ts';
import {askPart, viewOf} from '../ask-daemon/ask.ts';
import {act} from '../openha/service.ts';
import {pathsOf} from '../terminal/paths.ts';
import type {World} from '../terminal/process-context.ts';

export async function clusterEntry(world: World, name: string): Promise<number> {
  const [action = 'nothing', ...more] = world.args;
  const program = printable(world.programName);
  if ((action !== 'start' && action !== 'stop') || more.length > 0) {
    const found = printable([action, ...more].join(' '));
    world.stderr.write(`${program}: expected start or stop, found "${found}"\n`);
    return exitCodes.usage;
  }
  const paths = pathsOf(world, {});
  if (world.env['HA_SERVICE'] === name) {
    // Refuse, to avoid a deadlock. `HA_SERVICE` shows that the daemon is running this program as
    // the script of this very service. If we now asked the daemon to start or stop the service,
    // each would wait for the other.
    const files = `${printable(name)}.conf or ${printable(name)}.env`;
    world.stderr.write(
      `${program} cannot be the script of a service: the script would wait for the daemon, ` +
        'and the daemon would wait for the script. ' +
        `Instead, define the service in ${files} in the directory ${paths.conf}\n`,
    );
    return exitCodes.configuration;
  }
  return act({world, paths, flags: {}, words: []}, {name, action});
}

const managed =
  'a cluster manager controls this service: ' +
  "use the cluster manager's commands, or add --cluster to bypass it";

/**
 * Checks whether a cluster manager controls the service. If so, prints a refusal and returns true.
 * If the daemon does not answer, returns false and leaves it to the caller's next request to report
 * that error.
 */
export async function isManaged(
  world: World,
  {name, verb}: {readonly name: string; readonly verb: string},
): Promise<boolean> {
  const answer = await askPart({world, paths: pathsOf(world, {})}, {node: null, about: name});
  const view = answer.ok ? viewOf(answer.value) : null;
  if (view?.services.find((one) => one.name === name)?.openha !== true) return false;
  const at = new Date(world.wallMs()).toISOString();
  const about = {at, node: view.node, service: name, rid: null} as const;
  const line = logLine({kind: 'log', level: 'info', ...about, text: managed});
  world.stdout.write(toText([line], {colour: false}));
  world.stderr.write(`To do this through the cluster manager: ha ${verb} ${printable(name)}\n`);
  return true;
}
