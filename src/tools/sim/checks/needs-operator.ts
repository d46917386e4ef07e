/**
 * All that may keep the status from returning to OK when the faults are gone. The manual prints
 * this table, so rule L1 excuses nothing that the operator is not told.
 */

import type {ReasonCode} from '../../../base/common/reasons.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import {sectionOf} from '../../../engine/proof/fence-test.ts';
import {isUntilCleared} from '../../../state/facts.ts';
import type {InstanceView, OrderView} from '../../../state/view.ts';
import type {Problem} from '../../../operator/status/problems.ts';
import type {World} from '../world.ts';

/** A problem of the status that has not ended. */
export interface Lasting {
  readonly world: World;
  readonly problem: Problem | null;
  /** The service of the problem, and those that it depends on. Empty for other problems. */
  readonly services: readonly ServiceConfig[];
  /** What each node reports of its own instance of a service. */
  readonly own: (service: string | undefined) => readonly InstanceView[];
  /** The standing orders about them, about a node, or about the cluster. */
  readonly orders: readonly OrderView[];
}

interface Hold {
  /** The words of the manual. */
  readonly what: string;
  readonly why: string;
  /** Absent if the simulator never gets there. */
  readonly covers?: (lasting: Lasting) => boolean;
}

const isOwn = ({by}: OrderView): boolean => by === 'understudy';
const isIn = ({services, own}: Lasting, state: InstanceView['state']): boolean =>
  services.some(({name}) => own(name).some((one) => one.state === state));

/** True if the node is not ready for the service, and has no other complaint than these. */
function lacksOnly({problem, services, own}: Lasting, abouts: readonly string[]): boolean {
  const checks = own(services[0]?.name).find(({node}) => node === problem?.node)?.readiness?.checks;
  const failed = (checks ?? []).filter(({word}) => word !== 'ready' && word !== 'n/a');
  const isOnly = failed.length > 0 && failed.every(({about}) => abouts.includes(about));
  return problem?.code === 'NOT_READY' && isOnly;
}

export const holds: readonly Hold[] = [
  {
    what: 'A freeze, stop or drain without `--for`, also a drain that could not move its services',
    why: 'An operator has ordered it, or `monitor_action = freezestop`.',
    covers: ({orders, services, problem}) =>
      (services.length > 0 || /_(?:FROZEN|DRAINED)$/.test(problem?.code ?? '')) &&
      orders.some((one) => !isOwn(one) && ['freeze', 'stop', 'drain'].includes(one.kind)),
  },
  {
    what:
      'The freeze of class `data` after [DUAL_ACTIVE](#dual_active), and of a service with ' +
      '[a damaged state or from OpenHA](status.md#every-service-is-frozen-after-a-start)',
    why: 'The data may have diverged, or nobody knows what was ordered.',
    covers: ({orders}) => orders.some(isOwn),
  },
  {
    what: 'A copy that has diverged, or `reservation-lost` while no other node runs the service',
    why: 'A start could destroy what another machine has written.',
    covers: (lasting) => lasting.services.some((service) => hasNoHomeLeft(lasting, service)),
  },
  {
    what: 'A node that fencing has switched off',
    why: 'Somebody must switch it on, unless the fencing reboots it.',
    covers: ({world}) => world.config.nodes.some((node) => !world.machine(node).powered),
  },
  {
    what: 'A service that is down, with `orchestrate = no` or `start`, or at the disaster site',
    why: 'The configuration leaves its start to you.',
    covers: ({services, own}) =>
      services.some(({name, orchestrate, drpnodes, flex}) => {
        const isThere = own(name).some(({owner, node}) => owner && drpnodes.includes(node));
        const up = own(name).filter(({state}) => state === 'STARTED').length;
        return (orchestrate !== 'ha' || isThere) && up < (flex?.target ?? 1);
      }),
  },
  {
    what: 'A service whose `parents` or hard affinities fit none of its free nodes',
    why: 'No service that runs is moved for another one.',
    covers: ({services, own}) => {
      const idle = own(services[0]?.name).filter(({state}) => state !== 'STARTED');
      const reasons = idle.map(({local}) => local?.waiting?.reason);
      return idle.length > 0 && reasons.every((one) => one === 'parent-down' || one === 'affinity');
    },
  },
  {
    what:
      'START_FAILED with `failure_memory = 0`, a failed stop with `stop_failed = latch`, a dead ' +
      'resource with `monitor_action = none` or `optional`',
    why: 'The configuration asks for that.',
    covers: (lasting) =>
      lacksOnlyOptional(lasting) ||
      (lasting.services.some(isUntilCleared) && isIn(lasting, 'START_FAILED')) ||
      (lasting.world.config.stopFailed === 'latch' &&
        (isIn(lasting, 'STOP_FAILED') || isIn(lasting, 'START_FAILED'))),
  },
  {
    what: 'STOP_FAILED of a service whose stop always takes longer than `stop_timeout`',
    why: 'No stop can confirm its end. Raise the timeout.',
    covers: (lasting) =>
      isIn(lasting, 'STOP_FAILED') &&
      lasting.services.some(({name}) => {
        const shape = lasting.world.shape.services.find(
          (one) => one.name === lasting.world.firstName(name),
        );
        return shape !== undefined && shape.stopMs >= shape.stopLimitMs;
      }),
  },
  {
    what: 'NOT READY because of a hard affinity, or of a watchdog or guard that proves nothing',
    why: 'This follows from the configuration and the hardware.',
    covers: (lasting) => {
      const {virtual, reset, watchdogKind} = lasting.world.shape;
      return lacksOnly(lasting, [
        'placement',
        ...(virtual === true || (watchdogKind ?? 'magic-close') !== 'magic-close'
          ? ['watchdog']
          : []),
        ...(reset === 'no' ? ['guard'] : []),
      ]);
    },
  },
  {
    what:
      '[CONFIG_SKEW](#config_skew) between files that differ, ' +
      '[NOT_CONFIGURED](#not_configured), [PATCH_STOPPED](#patch_stopped)',
    why: 'Only you know what is meant.',
    covers: ({problem}) => problem?.code === 'NOT_CONFIGURED',
  },
  {
    what: 'DEGRADED on the only node of a cluster that has links',
    why: 'They reach nobody. Add a node, or remove them.',
    covers: ({world, problem}) => problem === null && world.config.nodes.length === 1,
  },
  {
    what: '[FENCE_LIED](#fence_lied), and NOT READY because of that device',
    why: 'The device has said "off" of a node that ran. Only you can make it trustworthy again.',
    covers: (lasting) => {
      const {world, problem} = lasting;
      const liars = world.config.fences.filter(({node}) => world.bmc(node).hasLied);
      return problem?.code === 'FENCE_LIED' || lacksOnly(lasting, liars.map(sectionOf));
    },
  },
  {
    what: 'A [failback](reference/service-file.md#failback) that was given up',
    why: 'The service runs and is protected. Each further try would interrupt it.',
  },
];

/** True if the service has lost its reservation on each node that may start it without an order. */
function hasNoHomeLeft({world, own}: Lasting, {name}: ServiceConfig): boolean {
  const hasLost = ({node, state}: InstanceView): boolean =>
    state === 'START_FAILED' &&
    world
      .machine(node)
      .resourcesOf(name)
      .some(({isLost}) => isLost);
  const isBarred = ({state, local}: InstanceView): boolean =>
    state === 'STOPPED' && barring.has(local?.waiting?.reason);
  return own(name).some(hasLost) && own(name).every((one) => hasLost(one) || isBarred(one));
}
const barring = new Set<ReasonCode | undefined>(['other-site', 'affinity', 'parent-down']);

function lacksOnlyOptional({problem, services, own}: Lasting): boolean {
  const isOptionalDown = ({name, resources}: Lasting['services'][number]): boolean => {
    const running = own(name).filter(({state}) => state === 'STARTED');
    const probes = running.flatMap(({local}) => local?.probe?.resources ?? []);
    const down = probes.filter(({state}) => state === 'down').map(({rid}) => rid);
    return down.length > 0 && resources.every(({rid, optional}) => optional || !down.includes(rid));
  };
  return problem?.code === 'RESOURCE_BROKEN' && services.some(isOptionalDown);
}
