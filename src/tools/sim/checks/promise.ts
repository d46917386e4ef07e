/** Computes the time within which rule L23 requires a node to bring a service back. */

import type {NodeName} from '../../../base/common/ids.ts';
import {leasesOf} from '../../../config/times/inequalities.ts';
import {allMeans, takeoverOf} from '../../../config/times/takeover.ts';
import {takeoverView} from '../../../engine/status/takeover-view.ts';
import type {Candidate, Ground} from './entitlement.ts';
import {extraLeaseMs} from '../../../lease/margins.ts';

/** With `rough=yes`, each of the responses that a start waits for may come 1.5 s late. */
const roughMs = 10_000;

/** The time for the decision, plus the time that the start scripts really take. */
export function limitOf(candidate: Candidate, grounds: readonly Ground[]): number {
  const {ledger, node, service} = candidate;
  const {world} = ledger;
  const {deadMs, graceMs} = world.config.timing;
  const isTakeover = grounds.some((ground) => ['silence', 'lease', 'fencing'].includes(ground));
  // The status promises nothing about a start without a proof, or about the last owner's restart.
  // The longest wait is then that of a node that has lost its lease repeatedly.
  const isOwner = ledger.facts(node, service.name)?.owner === true;
  const decisionMs = Math.max(
    isTakeover ? promisedMs(candidate, grounds) : 0,
    !isTakeover || isOwner ? 4 * deadMs + 3 * graceMs : 0,
  );
  // A node that runs few starts at a time may have to start the other services first.
  const queued = world.shape.plans === undefined ? [service] : world.config.services;
  const scripts = queued.flatMap(({name}) => world.machine(node).resourcesOf(name));
  const startMs = scripts.reduce((sum, {behaviour}) => sum + behaviour.startMs, 0);
  const lateMs = world.daemon(node)!.isRough ? roughMs : 0;
  const waitsMs = waitAfterBootMs(candidate, grounds) + retryMs(candidate) + roomMs(candidate);
  return lateMs + decisionMs + waitsMs + startMs;
}

/**
 * The node that comes first keeps its priority even if it runs services whose `hard_anti_affinity`
 * names this one. Returns the time that their stop scripts really take.
 */
function roomMs({ledger: {world}, service}: Candidate): number {
  const yielding = world.config.services.filter(({placement}) =>
    placement.hardAntiAffinity.includes(service.name),
  );
  const stopMsOn = (node: NodeName): number =>
    yielding
      .filter(({name}) => world.machine(node).isActive(name))
      .flatMap(({name}) => world.machine(node).resourcesOf(name))
      .reduce((sum, {behaviour}) => sum + behaviour.stopMs, 0);
  return Math.max(...service.nodes.map(stopMsOn));
}

/**
 * Returns the worst case that the node's status shows. If the status counts on a fence device that
 * has failed unnoticed, the forecast for the lease alone applies instead. A status that promises
 * nothing does not release an entitled node from its duty.
 */
function promisedMs(
  {ledger: {world}, node, service}: Candidate,
  grounds: readonly Ground[],
): number {
  const {config} = world;
  const shownMs = takeoverView(world.daemon(node)!.engine).worstMs;
  const means = {...allMeans, hasFence: grounds.includes('fencing')};
  const forecastMs = takeoverOf(config, service.serviceClass, {means}).worstMs;
  return Math.max(shownMs ?? 0, forecastMs ?? 0) || 12 * config.timing.deadMs;
}

/**
 * A daemon that has just started has promised nothing yet. It first listens for its peers, and a
 * peer that it has never met may hold the extended lease of the last node.
 */
function waitAfterBootMs(
  {ledger: {world}, history, node}: Candidate,
  grounds: readonly Ground[],
): number {
  const {config} = world;
  const hasMetAll = config.nodes.every((peer) => peer === node || history.known(node, peer).hasMet);
  if (hasMetAll || grounds.every((ground) => ground === 'report')) return 0;
  const extrasMs = leasesOf(config).map(({leaseMs}) => extraLeaseMs(leaseMs));
  return config.timing.deadMs + Math.max(30_000, ...extrasMs);
}

/** After a failed start, the node may wait for the longest retry delay. */
function retryMs({ledger, node, service}: Candidate): number {
  const {name, retry} = service;
  const hasFailed =
    ledger.state(node, name)?.state === 'START_FAILED' ||
    ledger.facts(node, name)?.tries !== undefined;
  return hasFailed && retry.startRetries !== 'never' ? retry.retryDelayMaxMs : 0;
}
