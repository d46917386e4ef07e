/**
 * All that may keep the status from returning to OK when the faults are gone. The manual prints
 * this table, so rule L1 excuses nothing that the operator is not told.
 */

import type {NodeName} from '../../../base/common/ids.ts';
import type {ReasonCode} from '../../../base/common/reasons.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import {sectionOf} from '../../../engine/fencing/fence-test.ts';
import {isUntilCleared} from '../../../config/service/repair-policy.ts';
import type {InstanceView, DirectiveView} from '../../../state/view-services.ts';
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
  readonly orders: readonly DirectiveView[];
}

interface Hold {
  /** The words of the manual. */
  readonly what: string;
  readonly why: string;
  /** Absent if the simulator never gets there. */
  readonly covers?: (lasting: Lasting) => boolean;
}

const isOwn = ({by}: DirectiveView): boolean => by === 'understudy';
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
    what:
      'A freeze, stop or drain that was given without `--for`, including a drain that could ' +
      'not move its services',
    why: 'An operator has requested it, or `monitor_action = freezestop` has caused it.',
    covers: ({orders: directives, services, problem}) =>
      (services.length > 0 || /_(?:FROZEN|DRAINED)$/.test(problem?.code ?? '')) &&
      directives.some((one) => !isOwn(one) && ['freeze', 'stop', 'drain'].includes(one.kind)),
  },
  {
    what:
      'The automatic freeze of a service of class `data` after [DUAL_ACTIVE](#dual_active), or ' +
      'of a service [whose saved state is damaged or that comes from ' +
      'OpenHA](status.md#every-service-is-frozen-after-a-start)',
    why:
      'The data may have diverged, or the daemon does not know which freezes and stops ' +
      'operators had requested.',
    covers: ({orders: directives}) => directives.some(isOwn),
  },
  {
    what: 'A replica that has diverged, or `reservation-lost` while no other node runs the service',
    why: 'A start could destroy data that another machine has written.',
    covers: (lasting) => lasting.services.some((service) => hasNoHomeLeft(lasting, service)),
  },
  {
    what: 'A node that was powered off by fencing',
    why: 'Somebody has to power it on, unless fencing is configured to reboot it.',
    covers: (lasting) =>
      lasting.world.config.nodes.some(
        (node) => lasting.world.isFencedOff(node) && followsFromAbsence(lasting, node),
      ),
  },
  {
    what:
      'A service that is down and has `orchestrate = no` or `start`, or that is down at the ' +
      'disaster site',
    why: 'The configuration says that only an operator starts it.',
    covers: ({services, own}) =>
      services.some(({name, orchestrate, drpnodes, flex}) => {
        const isThere = own(name).some(({owner, node}) => owner && drpnodes.includes(node));
        const up = own(name).filter(({state}) => state === 'STARTED').length;
        return (orchestrate !== 'ha' || isThere) && up < (flex?.target ?? 1);
      }),
  },
  {
    what:
      'A service whose `parents` or hard affinities are not satisfied on any of its available ' +
      'nodes',
    why: 'The cluster never moves a running service to make another one startable.',
    covers: ({services, own}) => {
      const idle = own(services[0]?.name).filter(({state}) => state !== 'STARTED');
      const reasons = idle.map(({local}) => local?.waiting?.reason);
      return idle.length > 0 && reasons.every((one) => one === 'parent-down' || one === 'affinity');
    },
  },
  {
    what:
      'START_FAILED with `start_retries = never`, a failed stop with `stop_failed = latch`, or a ' +
      'dead resource with `monitor_action = none` or `optional`',
    why: 'These settings turn automatic recovery off.',
    covers: (lasting) =>
      lacksOnlyOptional(lasting) ||
      (lasting.services.some(isUntilCleared) && isIn(lasting, 'START_FAILED')) ||
      (lasting.world.config.stopFailed === 'latch' &&
        (isIn(lasting, 'STOP_FAILED') || isIn(lasting, 'START_FAILED'))),
  },
  {
    what: 'STOP_FAILED of a service whose stop always takes longer than `stop_timeout`',
    why: 'No stop can ever finish in time to confirm that the service is down. Raise the timeout.',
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
    what:
      'NOT READY because of a hard affinity, or because the watchdog or the guard cannot ' +
      'provide a proof',
    why: 'Only a change to the configuration or the hardware can resolve it.',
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
      '[CONFIG_SKEW](#config_skew) because the files differ, ' +
      '[NOT_CONFIGURED](#not_configured), or [PATCH_STOPPED](#patch_stopped)',
    why: 'Only you know which outcome is intended.',
    covers: ({problem}) => problem?.code === 'NOT_CONFIGURED',
  },
  {
    what: 'DEGRADED on a single-node cluster that has heartbeat links',
    why: 'The links have no peer to reach. Add a node, or remove the links.',
    covers: ({world, problem}) => problem === null && world.config.nodes.length === 1,
  },
  {
    what: '[FENCE_LIED](#fence_lied), and NOT READY because of that fence device',
    why:
      'The device has reported a running node as "off". Only you can verify that it controls ' +
      'the right machine.',
    covers: (lasting) => {
      const {world, problem} = lasting;
      const liars = world.config.fences.filter(({node}) => world.bmc(node).hasLied);
      return problem?.code === 'FENCE_LIED' || lacksOnly(lasting, liars.map(sectionOf));
    },
  },
  {
    what: 'A [failback](reference/service-file.md#failback) that the cluster has given up on',
    why: 'The service is running and protected, and each further attempt would interrupt it.',
  },
];

/** The conditions that the simulator can recognize. */
export const simulatedHolds = holds.filter((one): one is Required<Hold> => 'covers' in one);

/** True if the problem is about this absent node, or about a service that is short of it. */
function followsFromAbsence({problem, services}: Lasting, node: NodeName): boolean {
  if (problem === null) return false;
  if (problem.node === node || problem.code === 'NO_QUORUM') return true;
  return shortages.has(problem.code) && services.some(({nodes}) => nodes.includes(node));
}
const shortages = new Set<string>([
  'DOWN',
  'NOT_KNOWN',
  'NO_STANDBY',
  'BELOW_MIN',
  'BELOW_TARGET',
  'COMMITS_WAITING',
]);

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
