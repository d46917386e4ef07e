/**
 * `SERVICE.stonith` fences those nodes of the service that are silent. OpenHA can call it as the
 * check script that runs before a service starts. Exit code 0 means that no silent node can still
 * be running the service. With any other code, the caller must not start the service.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {EngineView} from '../../state/view.ts';
import type {InstanceView} from '../../state/view-services.ts';
import type {NodeView} from '../../state/view-nodes.ts';
import {isMoving, isRunning} from '../../operator/status/model.ts';
import {printable} from '../../operator/status/text.ts';
import {askView} from '../ask-daemon/ask.ts';
import {findCommand} from '../command-table/commands.ts';
import {findService} from '../config/find-service.ts';
import {needDaemon} from '../ask-daemon/need-daemon.ts';
import {pathsOf} from '../terminal/paths.ts';
import {runCommand} from '../command-table/run-command.ts';
import type {World} from '../terminal/process-context.ts';

export async function stonith(world: World, name: string): Promise<number> {
  const [action = 'stonith', extra] = world.args;
  // OpenHA calls its check script with the word "start".
  if (!['stonith', 'start'].includes(action) || extra !== undefined) {
    const found = world.args.map(printable).join(' ');
    world.stderr.write(`${printable(world.programName)}: expected stonith, found "${found}"\n`);
    return exitCodes.usage;
  }
  const view = await needDaemon({world}, () =>
    askView({world, paths: pathsOf(world, {}), flags: {}}, name),
  );
  if (typeof view === 'number') return view;
  const service = findService(world, view, name);
  if (typeof service === 'number') return service;
  const sharing = new Set<string>(service.instances.map(({node}) => node));
  const silent = view.nodes.filter((node) => sharing.has(node.name) && isSilent(node));
  const holder = service.instances.find((one) => mayRun(one) && !isSettled(view, one.node));
  if (holder !== undefined) {
    const place = `${name} is ${holder.state} on ${holder.node}, so it might still run there`;
    const text = `${place}. For details, run: ha explain ${name}`;
    world.stderr.write(`${printable(`${world.programName}: ${text}`)}\n`);
    return exitCodes.unsafe;
  }
  if (silent.length === 0) {
    world.stdout.write(
      `${printable(world.programName)}: nothing to do: there is no unreachable node to fence\n`,
    );
    return exitCodes.done;
  }
  let worst: number = exitCodes.done;
  for (const node of silent) {
    const exit = await runCommand(world, findCommand('fence')!, [node.name, '--yes']);
    if (worst === exitCodes.done) worst = exit;
  }
  return worst;
}

/** True if a part of the service may still run on the node of this instance. */
function mayRun(one: InstanceView): boolean {
  return isRunning(one) || isMoving(one) || ['STOP_FAILED', 'UNKNOWN'].includes(one.state);
}

/**
 * The named node was last reported to run the service. Returns true if a local start is safe
 * anyway: that node is the local node, is known to be off, or is silent. A silent node counts as
 * safe because this command will fence it.
 */
function isSettled({nodes}: EngineView, name: string): boolean {
  const node = nodes.find((one) => one.name === name);
  return node !== undefined && (node.local || node.state === 'dead' || isSilent(node));
}

/**
 * True for a peer that needs fencing: it has gone silent, or has not been heard since the local
 * daemon started. False for a peer that shut down cleanly or is known to be off.
 */
function isSilent({local, state}: NodeView): boolean {
  return !local && (state === 'silent' || state === 'joining');
}
