/** Decides for rule L23 whether a start of a service is wanted on a node, and would succeed. */

import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import {parentOf} from '../../../config/options/placement.ts';
import type {Candidate} from './entitlement.ts';

/** True if the configuration and the operators want the node to start the service by itself. */
export function isWanted(candidate: Candidate): boolean {
  const {ledger, node, service} = candidate;
  const {name, orchestrate, drpnodes} = service;
  if (orchestrate !== 'ha') return false;
  // Only an operator moves a service to or from the disaster recovery site.
  if (drpnodes.some((one) => one === node || ledger.facts(one, name)?.owner === true)) return false;
  const {
    frozen,
    clusterFrozen,
    drained,
    orders: directives = [],
  } = ledger.world.machine(node).storage.node;
  if ((frozen ?? clusterFrozen ?? drained) !== null) return false;
  const isForbidden = directives.some(
    (directive) =>
      'kind' in directive &&
      (directive.kind === 'freeze' || directive.kind === 'stop') &&
      (directive.service ?? name) === name,
  );
  return !isForbidden && fitsOn(candidate);
}

/** True if the service's parents and hard affinities permit it on the node. */
function fitsOn({ledger, node, service}: Candidate): boolean {
  const {placement} = service;
  const foes = ledger.world.config.services.filter(
    (other) =>
      placement.hardAntiAffinity.includes(other.name) ||
      other.placement.hardAntiAffinity.includes(service.name),
  );
  const runs = (name: ServiceName, on: NodeName | null): boolean =>
    (on === null ? ledger.world.nodes : [on]).some(
      (one) =>
        ledger.state(one, name)?.state === 'STARTED' && ledger.world.machine(one).isActive(name),
    );
  const isStopped = (name: ServiceName): boolean =>
    (ledger.state(node, name)?.state ?? 'STOPPED') === 'STOPPED';
  return (
    placement.parents.map(parentOf).every((parent) => runs(parent.service, parent.node)) &&
    (placement.softParents ?? []).every((parent) => runs(parent, null)) &&
    placement.hardAffinity.every((friend) => runs(friend, node)) &&
    foes.every(({name}) => isStopped(name))
  );
}

/** True if the node is healthy, and a start of the service would succeed there. */
export function isAble({ledger, node, service}: Candidate): boolean {
  const {world} = ledger;
  const daemon = world.daemon(node);
  const machine = world.machine(node);
  if (daemon?.paused !== false || daemon.engine.leaving !== 'no') return false;
  if (machine.storage.mode !== 'ok' || machine.lacksInstance(service.name)) return false;
  const state = ledger.state(node, service.name)?.state ?? 'UNKNOWN';
  const isLatched =
    ledger.facts(node, service.name)?.tries?.latched === true ||
    service.retry.startRetries === 'never';
  const isAtRest = ['UNKNOWN', 'STOPPED', 'START_READY', 'STARTING'].includes(state);
  const isSuspended =
    state === 'STARTED' && machine.resourcesOf(service.name).some(({isFrozen}) => isFrozen);
  if (!isAtRest && !isSuspended && (state !== 'START_FAILED' || isLatched)) return false;
  const isSound = (one: NodeName): boolean =>
    world.daemon(one) === null ||
    world
      .machine(one)
      .resourcesOf(service.name)
      .every(
        ({behaviour, isBlocked, lingers}) => behaviour.probe === 'ok' && !isBlocked && !lingers,
      );
  return (
    service.nodes.every(isSound) &&
    machine.resourcesOf(service.name).every(({behaviour}) => behaviour.start === 'ok')
  );
}
