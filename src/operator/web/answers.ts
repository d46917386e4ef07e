/**
 * Builds the HTTP responses to health checks of a service or node, from the local daemon's status.
 */

import {failsHealthRoute} from '../../base/common/outage.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import type {InstanceView, ServiceView} from '../../state/view-services.ts';
import {instanceAvail} from '../status/json.ts';
import {isRunning} from '../status/model.ts';
import {isReadyThere} from '../status/readiness.ts';
import type {Answer, Check} from './messages.ts';

/** Returns an error response. All errors under `/v1` have this format. */
export function fault(status: number, error: string): Answer {
  return json(status, {error});
}

export function json(status: number, value: unknown): Answer {
  return {status, type: 'application/json', body: `${JSON.stringify(value)}\n`};
}

/** Returns a one-word response, for load balancers and for people who use curl. */
export function word(status: number, text: string): Answer {
  return {status, type: 'text/plain', body: `${text}\n`};
}

export const noOrders = fault(
  403,
  'commands over HTTP are disabled: set orders = yes in [web] of cluster.conf',
);

export const noService = 'NO_SUCH_SERVICE';

/**
 * Responds to a health check for a service on this node.
 * - A normal check gets HTTP 200 if the service runs here and is healthy.
 * - A `standby` check gets HTTP 200 if the service is stopped here and this node is ready for it.
 * The body is the local state of the service, `WARN` if the service runs but a required resource is
 * down, or `NOT_READY` if only the readiness of a standby is missing.
 */
export function serviceAnswer(view: DaemonView, name: string, standby: boolean): Answer {
  const service = view.services.find((one) => one.name === name);
  if (service === undefined) return word(404, noService);
  const here = service.instances.find(({node}) => node === view.node);
  if (here === undefined) return word(503, 'ELSEWHERE');
  if (standby && here.role !== undefined) return standbyAnswer(view, here);
  if (standby && !mayStart(view, service, here)) return word(503, here.state);
  if (standby) return isReadyThere(here) ? word(200, here.state) : word(503, 'NOT_READY');
  if (!isRunning(here)) return word(503, here.state);
  if (view.hasStalled === true) return word(503, 'STALLED');
  return isWell(here) ? word(200, here.state) : word(503, 'WARN');
}

/** Clients may read from a standby. A freeze or a missing proof does not make it less fit. */
function standbyAnswer(view: DaemonView, {state, role, readiness}: InstanceView): Answer {
  if (state !== 'STOPPED' && state !== 'FROZEN_STOP') return word(503, state);
  const why = view.hasStalled === true ? 'STALLED' : nodeFault(view);
  if (why !== null) return word(503, why);
  const isFit = role?.word === 'standby' && readiness?.startWord === 'ready';
  return isFit ? word(200, 'STANDBY') : word(503, 'NOT_READY');
}

/**
 * Passes on a running standby, as Patroni's `/replica` does. Unlike the check `?standby`, it does
 * not require that the standby could be promoted. A lag that is not known exceeds every limit.
 */
export function replicaAnswer(
  view: DaemonView,
  {service: name, which, lagBytesMax}: Extract<Check, {kind: 'replica'}>,
): Answer {
  const service = view.services.find((one) => one.name === name);
  if (service === undefined) return word(404, noService);
  const here = service.instances.find(({node}) => node === view.node);
  if (here === undefined) return word(503, 'ELSEWHERE');
  if (here.role?.word !== 'standby') return word(503, here.state);
  const why = view.hasStalled === true ? 'STALLED' : nodeFault(view);
  if (why !== null) return word(503, why);
  const isSynchronous = here.copy?.word === 'complete' || here.copy?.word === 'in-quorum';
  if (which !== 'all' && isSynchronous !== (which === 'synchronous'))
    return word(503, isSynchronous ? 'SYNCHRONOUS' : 'ASYNCHRONOUS');
  const lagBytes = here.role.lag?.bytes ?? Infinity;
  return lagBytes > (lagBytesMax ?? Infinity) ? word(503, 'LAGGING') : word(200, 'STANDBY');
}

function isWell(here: InstanceView): boolean {
  const faults = here.local?.faults ?? [];
  return instanceAvail(here) === 'up' && !faults.some(failsHealthRoute);
}

function mayStart(view: DaemonView, service: ServiceView, here: InstanceView): boolean {
  const isForDirectives = service.drpnodes?.includes(view.node) === true;
  const isFree = view.clusterFrozen === null && service.orchestrate === 'ha' && !isForDirectives;
  return isFree && here.state === 'STOPPED' && nodeFault(view) === null && !isFrozen(view);
}

function isFrozen({nodes}: DaemonView): boolean {
  return nodes.some(({local, frozen}) => local && frozen);
}

/**
 * Answers a health check about this node. The HTTP status is 200 if the node can run services.
 * Otherwise it is 503, and the body gives the reason in one word, such as `DRAINED`.
 */
export function nodeAnswer(view: DaemonView): Answer {
  const why = nodeFault(view);
  return why === null ? word(200, 'ALIVE') : word(503, why);
}

function nodeFault({nodes, joining, ping, media}: DaemonView): string | null {
  const own = nodes.find(({local}) => local);
  if (own === undefined) return 'UNKNOWN';
  if (own.leaving) return 'LEAVING';
  if (own.drained) return 'DRAINED';
  if (joining || own.state === 'joining') return 'JOINING';
  const isCut = media.length > 0 && media.every(({fault: broken}) => broken !== null);
  return isCut || ping?.reachable === false ? 'ISOLATED' : null;
}
