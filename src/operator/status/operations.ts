/**
 * Decides which suggested commands must wait: those that conflict with an operation in progress on
 * any node, and a forced start while waiting can still avoid the loss of data. advice.ts applies
 * both rules to every command that the status, `ha explain SVC` and alerts suggest.
 */

import type {NodeView} from '../../state/view-nodes.ts';
import type {ServiceView} from '../../state/view-services.ts';
import {rebuildVerb, type Work} from '../../state/work.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import {isPresent} from './model.ts';

/** Commands that interrupt a service or move it. */
const disruptive = /^ha (?:stop|restart|switch|freeze-stop) /;
const changesService = /^ha (?:start|stop|restart|switch|takeover|clear|freeze-stop) /;
/** Commands that treat a node as failed, or put it back into service. */
const changesNode = /^(?:ha (?:confirm-dead|fence|undrain|daemon)|service|systemctl) /;
const changesFiles = /^ha (?:apply|daemon reload|config rollback)\b/;

/** How long a node that has come back gets to report on its replica. */
const reportMs = 60_000;

/**
 * True if the command would disturb an operation in progress, or be refused because of it.
 * `service` is the service that the command changes, if any.
 */
export function conflictsWithOperation(
  view: DaemonView,
  command: string,
  service: ServiceView | null,
): boolean {
  // START_READY does not count, because a start that waits for its turn may wait for ever.
  if (service?.instances.some(({state}) => state === 'STARTING' || state === 'STOPPING'))
    return true;
  const {work = []} = view;
  return (
    conflictsWithPatch(view, command) || work.some((one) => conflictsWith(one, command, service))
  );
}

function conflictsWith(work: Work, command: string, service: ServiceView | null): boolean {
  if (work.service !== null) {
    if (work.service !== service?.name) return false;
    // A rebuild can take hours, and must not hide how to start a service that is down.
    return work.verb !== rebuildVerb || disruptive.test(command);
  }
  if (work.verb === 'apply') return changesFiles.test(command) || command.startsWith('ha restart ');
  // The fault of a drill ends by itself, and a node that it makes unreachable is still running.
  return [changesService, changesNode, changesFiles].some((kind) => kind.test(command));
}

/**
 * A patch moves the services itself, and expects its current node to be drained or rebooting. If
 * another node fails meanwhile, the commands that recover from that failure are still suggested.
 */
function conflictsWithPatch({patch}: DaemonView, command: string): boolean {
  if (patch === undefined) return false;
  const isOfNode = command.split(' ').includes(patch.node ?? '');
  // A patch that has stopped still ends the drain itself, after `ha patch continue`.
  if (patch.isStopped) return isOfNode && command.startsWith('ha undrain ');
  return disruptive.test(command) || (isOfNode && changesNode.test(command));
}

/**
 * Returns why the service may yet start without losing data, so that `--force` must not be
 * suggested. Returns null if waiting cannot help.
 */
export function whyWaitingHelps(view: DaemonView, service: ServiceView): string | null {
  const others = view.nodes.filter(({name, local}) => !local && service.nodes.includes(name));
  for (const node of others) {
    const why = isPresent(node) ? replicaProspect(node, service) : returnProspect(view, node);
    if (why !== null) return why;
  }
  return null;
}

/** Returns why an unreachable node is expected back, or null. */
function returnProspect({patch}: DaemonView, node: NodeView): string | null {
  const wait = `Wait for ${node.name}, which may have newer data`;
  if (node.fence?.isBooting === true) return `${wait} and is booting.`;
  if (node.state === 'joining') return `${wait} and may still be starting.`;
  if (node.keeping && node.state !== 'dead') return `${wait} and is restarting its daemon.`;
  if (patch?.isStopped === false && patch.node === node.name)
    return `${wait} and is being patched.`;
  return null;
}

/** Returns why the replica on a reachable node may make a forced start unnecessary, or null. */
function replicaProspect({name, stateAgeMs}: NodeView, service: ServiceView): string | null {
  const instance = service.instances.find(({node}) => node === name);
  if (instance?.copy?.word === 'complete')
    return `${name} is reachable and has all the data, so ${service.name} can start there.`;
  const isUnreported = instance?.state === 'UNKNOWN' || instance?.role?.word === 'unknown';
  return isUnreported && stateAgeMs < reportMs
    ? `Wait for ${name}, which has just come back and is still checking its data.`
    : null;
}
