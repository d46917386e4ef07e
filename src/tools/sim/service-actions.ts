/**
 * Actions that change how the scripts of a service behave, or that start and stop its resources
 * without the daemon.
 */

import {resourceId, serviceName} from '../../base/common/ids.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {Action} from './actions.ts';
import type {Machine} from './machine.ts';

export type ServiceAction = Extract<
  Action,
  {readonly verb: 'script' | 'io' | 'probe-answers' | 'die' | 'appear' | 'restart'}
>;

/** Only a reservation can be lost, and a clone with one is refused (docs/clones.md). */
export function canHappen({services}: ClusterConfig, action: ServiceAction): boolean {
  if (action.verb !== 'probe-answers' || action.mode !== 'lost') return true;
  return services.find(({name}) => name === action.service)?.flex === undefined;
}

export function applyToService(machine: Machine, action: ServiceAction): void {
  const service = serviceName(action.service);
  const named = 'rid' in action ? machine.resource(service, resourceId(action.rid)) : null;
  for (const resource of machine.resourcesOf(service).filter((one) => (named ?? one) === one)) {
    if (resource.behaviour.isSpared && action.verb !== 'appear') continue;
    if (action.verb === 'script') resource.behaviour[action.action] = action.mode;
    else if (action.verb === 'probe-answers') resource.setProbe(action.mode);
    else if (action.verb === 'io') resource.block(action.mode === 'hang');
    else if (action.verb === 'restart') resource.restartByHand();
    else if (machine.powered) resource.set(action.verb === 'appear');
  }
}
