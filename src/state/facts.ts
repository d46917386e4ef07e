/**
 * Converts the state of a service to the data (the *facts*) that is saved for the next daemon. The
 * saved fields keep their short names for compatibility, and saved-state.ts explains all of them.
 */

import {asText} from '../config/as-text.ts';
import {isUntilCleared} from '../config/service/repair-policy.ts';
import {failbackFacts} from './failback.ts';
import type {ServiceRuntime} from './service.ts';
import type {ServiceFacts} from './saved-state.ts';
import {activeStates} from '../base/common/words.ts';
import {itemsText} from './inventory.ts';

/**
 * Returns the data that must be saved about the service. Fields with default values are omitted.
 */
export function factsOf(service: ServiceRuntime, bootId: string): ServiceFacts {
  const {items} = service.inventory;
  // `held` lists the resources that an operator has stopped.
  const held =
    service.stoppedByOperator.size === 0 ? {} : {held: [...service.stoppedByOperator].toSorted()};
  // `unlooked` means that this node is still waiting for its peers to probe the service again.
  const unlooked = service.reprobe.request.isOpen ? {unlooked: true as const} : {};
  // A start that was only refused because of an obstacle is not saved as a failure. So a restarted
  // daemon tries it again.
  const isInTheWay = service.failed === 'start' && service.retry.obstacle !== null;
  return {
    ...held,
    ...copiesOf(service),
    ...service.holders.saved,
    ...unlooked,
    ...triesOf(service),
    ...(service.startTimes.ownMs.length > 0 && {startsMs: service.startTimes.ownMs}),
    ...failbackFacts(service.failback),
    // The service has failed here, and the readiness checks have not detected the cause.
    ...(service.retry.failureMark?.isDetectedByChecks === false && {marked: true as const}),
    // The service was paused for lack of a lease, and its addresses have not been restored yet.
    ...((service.lease.suspension !== null || service.sidePlan?.purpose === 'resume') && {
      suspended: true as const,
    }),
    // The service may run without a lease, because the peers know that this node is frozen.
    ...(service.lease.isSpared && {spared: true as const}),
    // This node began without a saved state, and has not seen the service run since.
    ...(service.isUnseen && {unseen: true as const}),
    // The inventory lists the resources in use here, with the settings that they were started with.
    ...(items.length > 0 && {inventory: itemsText(items), inventoryBoot: bootId}),
    // A service that was renamed or removed may still run under its former settings.
    ...(service.startedAs !== null && {startedAs: asText(service.startedAs)}),
    ...(isLeftRunning(service) && {removed: asText(service.config)}),
    epoch: service.epoch,
    owner: service.owner,
    frozen: frozenOf(service),
    freeze: service.freeze,
    failed: isInTheWay ? null : service.failed,
    lastAction: service.lastAction,
    bootId: service.bootId,
    underWay: service.plan?.kind ?? service.interrupted?.kind ?? null,
  };
}

/**
 * Returns the data to save about the service's replicas. That is the replication record, which says
 * which replicas are up to date, with its flags.
 */
function copiesOf({replica, replication}: ServiceRuntime): Partial<ServiceFacts> {
  const {record, isUnsure} = replica;
  const openTo = [...new Set(replication.earlierSyncSets.flatMap((syncSet) => syncSet.copies))];
  const marks = {
    ...(isUnsure && {unsure: true as const}),
    ...(replication.earlierSyncSets.length > 0 && {open: true as const}),
    ...(openTo.length > 0 && {openTo}),
    ...(replication.isReloaded && {reloaded: true as const}),
    ...(replication.storePromise.isRelied && {relies: true as const}),
    ...(replication.primaryBoot !== null && {primaryBoot: replication.primaryBoot}),
    ...(replication.positions.known && {positions: replication.positions.known}),
  };
  return record === null ? {} : {copies: {record, ...marks}};
}

/** Returns true if the service was removed from the configuration, but may still run here. */
function isLeftRunning({config, state, inventory}: ServiceRuntime): boolean {
  const mayRun = state === 'UNKNOWN' || activeStates.includes(state) || inventory.items.length > 0;
  return config.removed === true && mayRun;
}

/**
 * Returns the freeze to save: `start` if the service is frozen while it runs or starts, `stop` if
 * it is frozen while stopped. Null if it is not frozen.
 */
export function frozenOf(service: ServiceRuntime): 'stop' | 'start' | null {
  if (service.state === 'FROZEN_START') return 'start';
  if (service.state === 'FROZEN_STOP') return 'stop';
  if (service.freeze === null) return null;
  if (service.state === 'UNKNOWN') return service.actor.getSnapshot().context.frozen;
  return service.state === 'STARTED' || service.state === 'STARTING' ? 'start' : 'stop';
}

/** Returns the count of failed starts to save, or an empty object if there are none. */
export function triesOf({retry, config}: ServiceRuntime): Pick<ServiceFacts, 'tries'> {
  if (retry.failures === null) return {};
  const {count, pauses, nextMs} = retry.failures;
  // `latched` means: no retry until an operator clears the failure. A null `nextMs` blocks retries,
  // and is caused either by the kind of failure or by `start_retries = never`. In the second case,
  // do not save `latched`: the daemon might be restarted with a configuration that allows retries.
  return {
    tries: {count, pauses, ...(nextMs === null && !isUntilCleared(config) ? {latched: true} : {})},
  };
}

/** The saved data of a service that this node has never seen. */
export const noFacts: ServiceFacts = {
  epoch: 0,
  owner: false,
  frozen: null,
  freeze: null,
  failed: null,
  lastAction: null,
  bootId: '',
  peerLatch: null,
  underWay: null,
};
