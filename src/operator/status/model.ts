/**
 * Helpers that all status outputs use to read a daemon's view, which is its report of the cluster's
 * state. The view comes from the running daemon, or from a saved copy if the daemon does not
 * respond.
 */

import type {DaemonView} from '../control/daemon-view.ts';
import type {EngineView} from '../../state/view.ts';
import type {InstanceView, ServiceView} from '../../state/view-services.ts';
import type {MediumPeerView, MediumView, NodeView} from '../../state/view-nodes.ts';
import {formatDuration} from '../../base/common/duration.ts';
import {appliesTo} from './instances.ts';
import {isPresent, isRunning, runningNodes} from './running.ts';

export {isPresent, isRunning, runningNodes};

/** Information about a cached status view, which is shown when the daemon does not respond. */
export interface Stale {
  /** The view's age in ms, measured with the wall clock. */
  readonly ageMs: number;
  /** The error message that says why the daemon did not answer. */
  readonly why: string;
  /** Suggested commands to start the daemon, connect to it, or find out why it exited. */
  readonly commands: readonly string[];
  /** Sentences that say what the guard has done since, and what it will do. */
  readonly guard?: readonly string[];
}

const movingStates: ReadonlySet<string> = new Set(['START_READY', 'STARTING', 'STOPPING']);

export function isMoving(instance: InstanceView): boolean {
  return movingStates.has(instance.state);
}

export function isFailed(instance: InstanceView): boolean {
  return instance.state === 'START_FAILED' || instance.state === 'STOP_FAILED';
}

/** True if the service runs on several nodes although it is no clone. */
export function runsTwice(service: ServiceView): boolean {
  return service.flex === undefined && runningNodes(service).length > 1;
}

/**
 * The instances at the main site. Nodes of a disaster site are left out, because they start the
 * service only on an operator's command.
 */
export function mainInstances({instances, drpnodes = []}: ServiceView): readonly InstanceView[] {
  return instances.filter(({node}) => !drpnodes.includes(node));
}

/**
 * True if another node takes the service over automatically when its node fails.
 * False if only an operator can move the service: `orchestrate` is not `ha`, the main site has only
 * one node for the service, or the service runs at the disaster site. Also false for a clone that
 * may have several instances.
 */
export function movesByItself(service: ServiceView): boolean {
  const main = mainInstances(service);
  if (service.orchestrate !== 'ha' || main.length < 2 || (service.flex?.max ?? 1) > 1) return false;
  return !service.instances.some((one) => isRunning(one) && !main.includes(one));
}

/** Only its own node knows that. For the others the state is UNKNOWN. */
export function isSuspended({state, local}: InstanceView): boolean {
  return state === 'UNKNOWN' && local?.hold?.suspended === true;
}

/** Its state is STOPPED, because it does not serve the clients. */
export function isStandby({state, role}: InstanceView): boolean {
  return state === 'STOPPED' && role?.word === 'standby';
}

export function isFrozenInstance(instance: InstanceView): boolean {
  return instance.state === 'FROZEN_STOP' || instance.state === 'FROZEN_START';
}

/**
 * True if an operator wants the service down: it was stopped by order, or it waits for the command
 * that starts it for the first time. A freeze alone is no order to be down.
 */
export function isRestingOnPurpose(service: ServiceView): boolean {
  const {orchestrate, epoch, flex, orders: directives} = service;
  if (flex?.target === 0) return true;
  const stops = directives?.filter(({kind}) => kind === 'stop');
  if (orchestrate === 'no') {
    const last = service.instances.find(({owner}) => owner);
    const isStopped = stops?.some(
      ({node}) => last === undefined || (node ?? last.node) === last.node,
    );
    if (epoch === 0 || isStopped === true) return true;
  }
  if (epoch > 0 && stops?.length === 0) return false;
  const known = service.instances.filter((instance) => instance.state !== 'UNKNOWN');
  if (known.length === 0 || !known.every(isFrozenInstance)) return false;
  // An order that only keeps the service off the surviving nodes was not meant to end it.
  const lost = service.instances.find(({state, owner}) => owner && state === 'UNKNOWN');
  return lost === undefined || service.orders === undefined || hasOrder(service, lost);
}

/** True if a standing order about the service applies to the node. */
export function hasOrder({orders: directives = []}: ServiceView, {node}: InstanceView): boolean {
  return directives.some((one) => appliesTo(one, node));
}

/** True if an operator has stopped the service on all its nodes, as `ha stop` does. */
export function isStoppedEverywhere({instances, orders: directives = []}: ServiceView): boolean {
  const stops = directives.filter(({kind}) => kind === 'stop');
  return instances.every(
    ({node, state}) =>
      (state === 'FROZEN_STOP' || state === 'UNKNOWN') && stops.some((one) => appliesTo(one, node)),
  );
}

export function isLost({state}: NodeView): boolean {
  return state === 'silent' || state === 'dead';
}

export function isOff({nodes}: Pick<EngineView, 'nodes'>, node: string): boolean {
  return nodes.some(({name, state}) => name === node && state === 'dead');
}

/** True if the service should run, but no node is heard to run it, or to be about to start it. */
export function isMissing(service: ServiceView): boolean {
  if (runningNodes(service).length > 0) return false;
  if (service.instances.some((one) => isFailed(one) || isSuspended(one))) return true;
  return !isRestingOnPurpose(service) && !service.instances.some(isMoving);
}

/**
 * Adjusts a cached view for the time that has passed: adds `ageMs`, the age of the cache, to the
 * ages in the view.
 */
export function aged(view: DaemonView, ageMs: number): DaemonView {
  return {
    ...view,
    nodes: view.nodes.map((node) => ({
      ...node,
      stateAgeMs: node.stateAgeMs + ageMs,
      heardAgeMs:
        node.heardAgeMs === null || node.local ? node.heardAgeMs : node.heardAgeMs + ageMs,
    })),
    media: view.media.map((medium) => ({
      ...medium,
      sentAgeMs: medium.sentAgeMs === null ? null : medium.sentAgeMs + ageMs,
      peers: medium.peers.map((peer) => ({
        ...peer,
        ageMs: peer.ageMs === null ? null : peer.ageMs + ageMs,
      })),
    })),
  };
}

/** Converts an age in the view to an absolute timestamp, as needed for `since` fields. */
export function instantBefore(view: {readonly at: string}, ageMs: number): string {
  const atMs = Date.parse(view.at);
  return new Date(Number.isFinite(atMs) ? atMs - ageMs : 0).toISOString();
}

/** Formats a configured duration, for example `5 s`, `200 ms`, `1m30s`. */
export function formatSpan(spanMs: number): string {
  return formatDuration(spanMs).replace(/^([\d.]+)([a-z]+)$/, '$1 $2');
}

/**
 * Formats a remaining wait. The time is rounded up, so that the real wait is never longer than the
 * one shown.
 */
export function formatWait(waitMs: number): string {
  if (waitMs < 10_000) return `${(Math.ceil(Math.max(0, waitMs) / 100) / 10).toFixed(1)} s`;
  if (waitMs < 120_000) return `${Math.ceil(waitMs / 1_000)} s`;
  if (waitMs < 7_200_000) return `${Math.ceil(waitMs / 60_000)} min`;
  return `${Math.ceil(waitMs / 3_600_000)} h`;
}

export interface LinkCount {
  readonly up: number;
  readonly total: number;
  /**
   * The working links are counted for each live peer, and this is the lowest count. Null if no peer
   * is alive.
   */
  readonly left: number | null;
}

/**
 * Counts the working links. A link counts as up if it works with every live peer. If no peer is
 * alive, the link is judged against all configured peers instead.
 */
export function countLinks(view: EngineView): LinkCount {
  const living = view.nodes.filter((node) => !node.local && isPresent(node));
  const names = new Set<string>(living.map((node) => node.name));
  const up = view.media.filter((medium) => works(medium, names)).length;
  const left = living.map(
    (node) => view.media.filter((medium) => worksWith(medium, node.name)).length,
  );
  return {up, total: view.media.length, left: left.length > 0 ? Math.min(...left) : null};
}

/**
 * True if the peer's heartbeats arrive over the link. A `held-down` link counts too: it works, but
 * is not yet trusted for takeovers because it was recently unstable.
 */
export function peerWorks(peer: MediumPeerView): boolean {
  return peer.state === 'up' || peer.state === 'held-down';
}

function works(medium: MediumView, living: ReadonlySet<string>): boolean {
  if (medium.fault !== null) return false;
  const peers = medium.peers.filter((peer) => living.size === 0 || living.has(peer.node));
  return peers.length > 0 && peers.every(peerWorks);
}

function worksWith(medium: MediumView, node: string): boolean {
  return (
    medium.fault === null && medium.peers.some((peer) => peer.node === node && peerWorks(peer))
  );
}
