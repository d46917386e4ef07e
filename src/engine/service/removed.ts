/**
 * Handles a service that was removed from the configuration while it runs here. It is known by its
 * resources until they are stopped, or until another service has adopted them, also by the next
 * daemon. It is only ever stopped: never started, restarted or repaired.
 */

import {fromText} from '../../config/as-text.ts';
import {isSameThing} from '../../config/resources/same-thing.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {mergeProbes} from '../../failover/merge-probes.ts';
import type {ServiceProbe} from '../../failover/types.ts';
import {isUpState} from '../placement/relations.ts';
import {cause, notice, persistChanged} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {ranHere, sendEvent} from './machine.ts';
import {traitsOf} from '../../drivers/traits.ts';
import {activeStates, type Cause} from '../../base/common/words.ts';

/**
 * Takes from each removed service the resources that a running service has adopted, so that its
 * stop leaves them alone. A removed service that keeps none counts as stopped, without a stop.
 * `before` is the previous configuration, if a reload has just replaced it.
 */
export function yieldAdopted(engine: Engine, before = engine.config): void {
  for (const service of removedOf(engine)) {
    if (service.plan !== null || service.side !== null || service.state === 'UNKNOWN') continue;
    const {config} = service;
    const heirs = config.resources.map((resource) =>
      engine.services.find((other) => hasAdopted(other, resource, before)),
    );
    const names = new Set(heirs.flatMap((heir) => heir?.config.name ?? []));
    if (names.size === 0) continue;
    for (const [at, resource] of config.resources.entries()) {
      const heir = heirs[at]?.config;
      const rid = heir?.resources.find((one) => isSameThing(one, resource))?.rid;
      if (heir === undefined || rid === undefined) continue;
      const from = {service: config.name, rid: resource.rid};
      engine.out.push({type: 'adopt', from, to: {service: heir.name, rid}});
    }
    const resources = config.resources.filter((_resource, at) => heirs[at] === undefined);
    const gone = config.resources.filter((one) => !resources.includes(one)).map(({rid}) => rid);
    service.config = {...config, resources};
    persistChanged(engine, service);
    const why = cause('service-removed', `${[...names].join(', ')} adopted ${gone.join(', ')}`);
    notice(engine, 'info', service, why);
    if (resources.some(canRun)) continue;
    sendEvent(engine, service, {type: 'declare', running: false, cause: why});
  }
}

/**
 * True if `heir` runs `resource` as its own. Equal settings do not prove this, because one script
 * can serve many services and tell them apart by name. So `heir` must also have got the resource
 * without starting it: it was found running, or it ran already when the resource was added.
 */
function hasAdopted(
  heir: ServiceRuntime,
  resource: ResourceConfig,
  before: ClusterConfig,
): boolean {
  const {config, state, byHand} = heir;
  if (config.removed === true || !isUpState(state) || !has(config, resource)) return false;
  if (byHand || traitsOf(resource).thing !== undefined) return true;
  return before.services.some((old) => old.name === config.name && !has(old, resource));
}

/**
 * Returns why the first probe of `service` says nothing yet, or null. A removed service may still
 * run one of its resources where the probe can not see it. The service then stays UNKNOWN here, so
 * that no node starts a second instance.
 */
export function hiddenByRemoved(
  engine: Engine,
  {config}: ServiceRuntime,
  probe: ServiceProbe,
): Cause | null {
  if (config.removed === true || probe.state === 'up') return null;
  for (const {config: removed, plan} of removedOf(engine)) {
    const isHidden = (one: ResourceConfig): boolean =>
      plan !== null || !probe.verifiable || traitsOf(one).isKnownByService === true;
    const shared = config.resources.find(
      (one) => canRun(one) && isHidden(one) && has(removed, one),
    );
    if (shared === undefined) continue;
    const text = `${shared.rid} may still run here as part of the removed service ${removed.name}`;
    return cause('service-removed', `${text}; to stop it: ha stop ${removed.name}`);
  }
  return null;
}

/** The probe of a removed service, without the resources that other services have adopted. */
export function withoutAdopted({config}: ServiceRuntime, probe: ServiceProbe): ServiceProbe {
  if (config.removed !== true) return probe;
  const own = probe.resources.filter(({rid}) => config.resources.some((one) => one.rid === rid));
  return own.length === probe.resources.length ? probe : mergeProbes(own, config.resources);
}

/**
 * The removed services that may still run when a daemon starts: those that the last daemon has
 * saved, and those that `before`, its configuration, still had.
 */
export function savedRemoved(engine: Engine, before: ClusterConfig): readonly ServiceConfig[] {
  return [...engine.storedFacts].flatMap(([name, {removed, renamedTo}]) => {
    if (engine.byName.has(name) || renamedTo !== undefined) return [];
    if (removed !== undefined) return [fromText(removed) as ServiceConfig];
    const config = before.services.find((one) => one.name === name);
    return config === undefined ? [] : [asRemoved(config)];
  });
}

export function asRemoved(config: ServiceConfig): ServiceConfig {
  return {...config, orchestrate: 'no', removed: true};
}

/** False if nothing suggests that a resource of the service runs here. */
export function mayStillRun(engine: Engine, service: ServiceRuntime): boolean {
  const {state, probe, leftover, interrupted} = service;
  if (state !== 'UNKNOWN') return activeStates.includes(state);
  return probe === null || (leftover ?? interrupted) !== null || ranHere(engine, service);
}

function removedOf(engine: Engine): readonly ServiceRuntime[] {
  const {services, config} = engine;
  if (services.length === config.services.length) return [];
  return services.filter((one) => one.config.removed === true && mayStillRun(engine, one));
}

function has({resources}: ServiceConfig, resource: ResourceConfig): boolean {
  return resources.some((one) => !one.disabled && isSameThing(one, resource));
}

function canRun({disabled, neutral, standby}: ResourceConfig): boolean {
  return !disabled && !neutral && !standby;
}
