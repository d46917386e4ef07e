/**
 * Determines the state of a service from the probes of its resources:
 * - `up`: all required resources are up.
 * - `down`: all resources are down, including optional ones. Only then can another node safely
 * start the service.
 * - `unknown`: all other cases.
 */

import type {ResourceConfig} from '../config/types.ts';
import type {ResourceId} from '../base/common/ids.ts';
import type {ResourceProbe, ServiceProbe} from './types.ts';
import {traitsOf} from '../drivers/traits.ts';

/**
 * Combines the probe results of a service's enabled resources into the service's state.
 * - The service counts as up even if optional resources are down, or resources that an operator has
 *   stopped (`held`).
 * - Standby resources are ignored, because they also run on passive nodes.
 * - The service counts as down even if a SCSI reservation is still held, because the next node that
 *   starts the service takes the reservation over.
 * - An elected resource is up if the service is up without it.
 */
export function mergeProbes(
  probes: readonly ResourceProbe[],
  resources: readonly ResourceConfig[],
  held: ReadonlySet<ResourceId> = none,
): ServiceProbe {
  if (!probes.some(isElected)) return merge(probes, resources, held);
  const others = probes.filter((probe) => !isElected(probe));
  const serves = merge(others, resources, held).state === 'up';
  const judged = probes.map((probe): ResourceProbe => {
    if (!isElected(probe)) return probe;
    const {adrift: _adrift, ...rest} = probe;
    return serves ? {...rest, state: 'up'} : {...rest, state: 'down', adrift: true};
  });
  return merge(judged, resources, held);
}

function isElected({elected}: ResourceProbe): boolean {
  return elected === true;
}

function merge(
  probes: readonly ResourceProbe[],
  resources: readonly ResourceConfig[],
  held: ReadonlySet<ResourceId>,
): ServiceProbe {
  const optional = rids(resources, (one) => one.optional);
  const standby = rids(resources, (one) => one.standby);
  const asked = probes.filter((probe) => countsAtAll(probe) && !standby.has(probe.rid));
  const wanted = asked.filter((probe) => !held.has(probe.rid));
  const mandatory = wanted.filter((probe) => !optional.has(probe.rid));
  const needed = mandatory.length > 0 ? mandatory : wanted;
  const isUp = needed.length > 0 && needed.every((probe) => probe.verifiable && isIn(probe, 'up'));
  const reserved = rids(resources, (one) => traitsOf(one).reserves === true);
  const used = asked.filter((probe) => !reserved.has(probe.rid) || !isIn(probe, 'up'));
  const isDown = used.length > 0 && used.every((probe) => probe.verifiable && isIn(probe, 'down'));
  return {
    state: isUp ? 'up' : isDown ? 'down' : 'unknown',
    partial: !isUp && !isDown && isMixed(asked, held),
    verifiable: asked.length > 0 && asked.every((probe) => probe.verifiable),
    resources: probes,
  };
}

const none: ReadonlySet<ResourceId> = new Set();

/**
 * Returns the ids of the resources for which `isMeant` is true. Usually there are none. The result
 * is then a shared empty set, which saves an allocation in every probe.
 */
function rids(
  resources: readonly ResourceConfig[],
  isMeant: (resource: ResourceConfig) => boolean,
): ReadonlySet<ResourceId> {
  if (!resources.some(isMeant)) return none;
  return new Set(resources.filter(isMeant).map(({rid}) => rid));
}

/**
 * True if some resources are up and others are down. A resource that an operator has stopped does
 * not count as down.
 */
function isMixed(asked: readonly ResourceProbe[], held: ReadonlySet<ResourceId>): boolean {
  const isDown = (probe: ResourceProbe): boolean => isIn(probe, 'down') && !held.has(probe.rid);
  return asked.some((probe) => isIn(probe, 'up')) && asked.some(isDown);
}

/** True if a resource that says "down" may still run. */
export function isUnproven({resources}: ServiceProbe): boolean {
  return resources.some((one) => one.unproven === true && countsAtAll(one));
}

/** False if the resource does not matter for the state of the service. */
export function countsAtAll({neutral, state}: ResourceProbe): boolean {
  return neutral !== true && state !== 'n/a';
}

function isIn(probe: ResourceProbe, state: 'up' | 'down'): boolean {
  return probe.state === state;
}
