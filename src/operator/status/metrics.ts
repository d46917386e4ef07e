/**
 * Formats the status as Prometheus text (exposition format 0.0.4), for `ha metrics` and the HTTP
 * port. docs/reference/metrics.md lists the names of the metrics, which never change. If the daemon
 * does not answer, the text has only `ha_up 0`, because old values would look current.
 */

import type {DaemonView} from '../control/daemon-view.ts';
import type {FlexView, ReadinessView} from '../../state/view-services.ts';
import {unguardedInstance} from './guard.ts';
import {backupMetrics} from './backup-metrics.ts';
import {flag, one, seconds, type Labels, type Metric, type Sample} from './metric.ts';
import {isRunning} from './model.ts';
import {isUp, servingOf} from './serving.ts';
import {problemsOf} from './problems.ts';
import {measuredTakeover, needsNoTakeover} from './unguarded.ts';

/** The samples for each node that checks its readiness for a service. */
function byReadiness(
  samples: (readiness: ReadinessView, labels: Labels) => readonly Sample[],
): Metric['samples'] {
  return ({services}) =>
    services.flatMap(({name: service, instances}) =>
      instances.flatMap(({node, readiness}) =>
        readiness === undefined ? [] : samples(readiness, {service, node}),
      ),
    );
}

function lacking(unit: 'bytes' | 'ms'): Metric['samples'] {
  return byReadiness(({checks}, labels) =>
    checks.flatMap(({about: rid, copy}) => {
      if (copy?.lacks == null) return [];
      const {bytes = 0, ms = 0} = copy.lacks;
      // A copy may know only one of the two amounts. The other one is then not 0.
      const amount = copy.lacks[unit] ?? (bytes + ms === 0 ? 0 : null);
      return amount === null ? [] : one(unit === 'ms' ? seconds(amount) : amount, {...labels, rid});
    }),
  );
}

function ofClones(label: string, keys: readonly (keyof FlexView)[]): Metric['samples'] {
  return ({services}) =>
    services.flatMap(({name: service, flex}) =>
      flex === undefined ? [] : keys.flatMap((key) => one(flex[key], {service, [label]: key})),
    );
}

export const metrics: readonly Metric[] = [
  {
    name: 'ha_up',
    type: 'gauge',
    help: "1 if this node's daemon responded, otherwise 0.",
    samples: () => one(1),
  },
  {
    name: 'ha_build_info',
    type: 'gauge',
    help:
      "Always 1. The labels give the version, the cluster, the node and the configuration's " +
      'safety grade (A to D).',
    samples: ({version, cluster, node, grade}) => one(1, {version, cluster, node, grade}),
  },
  {
    name: 'ha_node_state',
    type: 'gauge',
    help: 'Always 1. The labels give the state of each node, as this node sees it.',
    samples: ({nodes}) => nodes.map(({name, state}) => ({labels: {node: name, state}, value: 1})),
  },
  {
    name: 'ha_node_frozen',
    type: 'gauge',
    help: '1 if the node is frozen (in maintenance mode).',
    samples: ({nodes}) =>
      nodes.map(({name, frozen}) => ({labels: {node: name}, value: flag(frozen)})),
  },
  {
    name: 'ha_service_state',
    type: 'gauge',
    help: 'Always 1. The labels give the state of the service on the node.',
    samples: ({services}) =>
      services.flatMap(({name, instances}) =>
        instances.map(({node, state}) => ({labels: {service: name, node, state}, value: 1})),
      ),
  },
  {
    name: 'ha_service_disaster_node',
    type: 'gauge',
    help:
      "1 if the node is at the service's disaster recovery site, where only an operator can " +
      'start the service. Absent for other nodes.',
    samples: ({services}) =>
      services.flatMap(({name, drpnodes = []}) =>
        drpnodes.map((node) => ({labels: {service: name, node}, value: 1})),
      ),
  },
  {
    name: 'ha_service_running_nodes',
    type: 'gauge',
    help:
      'Number of nodes on which the service is running (STARTED or FROZEN_START). It should ' +
      'be 1, except for a clone.',
    samples: ({services}) =>
      services.map(({name, instances}) => ({
        labels: {service: name},
        value: instances.filter(isRunning).length,
      })),
  },
  {
    name: 'ha_service_available',
    type: 'gauge',
    help:
      '1 if the service is running on a reachable node, has passed its last checks, and has no ' +
      'alarm that indicates an outage. Otherwise 0, even if its state is unknown.',
    samples: (view) =>
      view.services.flatMap((own) => one(flag(isUp(servingOf(view, own))), {service: own.name})),
  },
  {
    name: 'ha_service_serves',
    type: 'gauge',
    help:
      '1 if the service is known to be serving clients, 0 if it is known not to be. Absent ' +
      'if that is uncertain.',
    samples: (view) =>
      view.services.flatMap((own) => {
        const {word} = servingOf(view, own);
        return word === 'unknown' ? [] : one(flag(word === 'yes'), {service: own.name});
      }),
  },
  {
    name: 'ha_clone_instances',
    type: 'gauge',
    help: 'Number of instances of a clone, by state: up, starting or unknown.',
    samples: ofClones('state', ['up', 'starting', 'unknown']),
  },
  {
    name: 'ha_clone_limit',
    type: 'gauge',
    help: 'Configured number of instances of a clone, by limit: min, target or max.',
    samples: ofClones('limit', ['min', 'target', 'max']),
  },
  {
    name: 'ha_service_role',
    type: 'gauge',
    help:
      'Always 1. The label role gives the role of the instance on the node: primary, ' +
      'standby, changing, down or unknown.',
    samples: ({services}) =>
      services.flatMap(({name: service, instances}) =>
        instances.flatMap(({node, role}) => (role ? one(1, {service, node, role: role.word}) : [])),
      ),
  },
  {
    name: 'ha_standby_lag_bytes',
    type: 'gauge',
    help: 'Amount of data by which a standby is behind its primary; absent if it is not known.',
    samples: ({services}) =>
      services.flatMap(({name: service, instances}) =>
        instances.flatMap(({node, role}) =>
          role?.lag?.bytes === undefined ? [] : one(role.lag.bytes, {service, node}),
        ),
      ),
  },
  {
    name: 'ha_service_epoch',
    type: 'gauge',
    help:
      'Highest known epoch of the service. The epoch increases with each start, even on the ' +
      'same node.',
    samples: ({services}) =>
      services.map(({name, epoch}) => ({labels: {service: name}, value: epoch})),
  },
  {
    name: 'ha_link_up',
    type: 'gauge',
    help: '1 if a heartbeat link works in the given direction (rx or tx); absent if unknown.',
    samples: ({media}) =>
      media.flatMap((medium) =>
        medium.peers.flatMap((peer) =>
          (['rx', 'tx'] as const)
            .filter((direction) => peer[direction] !== 'unknown')
            .map((direction) => ({
              labels: {link: medium.id, node: peer.node, direction},
              value: flag(peer[direction] === 'up'),
            })),
        ),
      ),
  },
  {
    name: 'ha_link_age_seconds',
    type: 'gauge',
    help: 'Age of the last valid heartbeat, per node and link; absent if there was none.',
    samples: ({media}) =>
      media.flatMap((medium) =>
        medium.peers.flatMap(({node, ageMs}) =>
          ageMs === null ? [] : [{labels: {link: medium.id, node}, value: seconds(ageMs)}],
        ),
      ),
  },
  {
    name: 'ha_takeover_possible',
    type: 'gauge',
    help: '1 if an automatic takeover would be possible if another node failed now.',
    samples: (view) =>
      needsNoTakeover(view)
        ? []
        : one(flag(measuredTakeover(view).possible), {source: view.takeover.source}),
  },
  {
    name: 'ha_takeover_worst_seconds',
    type: 'gauge',
    help:
      'Worst-case time from the failure of a node until its services begin to start ' +
      'elsewhere; absent if no automatic takeover is possible.',
    samples: (view) => {
      const {worstMs} = measuredTakeover(view);
      return worstMs === null ? [] : one(seconds(worstMs));
    },
  },
  {
    name: 'ha_service_ready',
    type: 'gauge',
    help:
      '1 if the node could take the service over. Absent if the node runs the service, is ' +
      'unreachable, or runs no readiness checks.',
    samples: byReadiness(({word}, labels) => one(flag(word === 'ready'), labels)),
  },
  {
    name: 'ha_service_readiness',
    type: 'gauge',
    help:
      "Always 1. The label word gives the result of the node's readiness checks: ready, " +
      'unknown, behind or not-ready.',
    samples: byReadiness(({word}, labels) => one(1, {...labels, word})),
  },
  {
    name: 'ha_service_ready_age_seconds',
    type: 'gauge',
    help: 'Time since this node last ran its readiness checks for a service that it does not run.',
    samples: byReadiness(({ageMs}, labels) =>
      ageMs === undefined ? [] : one(seconds(ageMs), labels),
    ),
  },
  {
    name: 'ha_copy_lag_bytes',
    type: 'gauge',
    help:
      "Amount of data that would be lost by starting the service on the node's replica; " +
      'absent if it is not known.',
    samples: lacking('bytes'),
  },
  {
    name: 'ha_copy_lag_seconds',
    type: 'gauge',
    help:
      "Time span of the writes that would be lost by starting the service on the node's " +
      'replica; absent if it is not known.',
    samples: lacking('ms'),
  },
  {
    name: 'ha_copy_age_seconds',
    type: 'gauge',
    help:
      'Age of the data in a replica that is updated on a schedule; absent if no replica is ' +
      'known.',
    samples: ({copies = []}) =>
      copies.flatMap(({service, rid, lags = []}) =>
        lags.flatMap(({node, ageMs}) =>
          ageMs === null ? [] : [{labels: {service, rid, node}, value: seconds(ageMs)}],
        ),
      ),
  },
  {
    name: 'ha_copy_dataset_age_seconds',
    type: 'gauge',
    help:
      'Age of the data in a replica, per dataset. Only the 15 oldest datasets and the ' +
      'newest one are listed.',
    samples: ({copies = []}) =>
      copies.flatMap(({service, rid, lags = []}) =>
        lags.flatMap(({node, datasets = []}) =>
          datasets.flatMap(({name: dataset, ageMs}) =>
            ageMs === null ? [] : [{labels: {service, rid, node, dataset}, value: seconds(ageMs)}],
          ),
        ),
      ),
  },
  ...backupMetrics,
  {
    name: 'ha_problem',
    type: 'gauge',
    help: '1 for each problem that ha status lists, by id, kind, severity and service.',
    samples: (view) =>
      [...Map.groupBy(problemsOf(view), ({id}) => id).values()].flatMap(([worst]) => {
        const {id, code: kind, severity, service} = worst!;
        return one(1, {id, kind, severity, ...(service !== null && {service})});
      }),
  },
  {
    name: 'ha_alarm',
    type: 'gauge',
    help: '1 for each active alarm, by code and severity.',
    samples: ({alarms}) =>
      [...new Map(alarms.map((alarm) => [`${alarm.code} ${alarm.severity}`, alarm])).values()].map(
        ({code, severity}) => ({labels: {code, severity}, value: 1}),
      ),
  },
  {
    name: 'ha_service_alarm',
    type: 'gauge',
    help: '1 for each active alarm of a service, by code and severity.',
    samples: ({alarms}) =>
      alarms.flatMap(({service, code, severity}) =>
        service === undefined ? [] : [{labels: {service, code, severity}, value: 1}],
      ),
  },
  {
    name: 'ha_frames_dropped_total',
    type: 'counter',
    help: 'Rejected heartbeat frames since the daemon started, by reason.',
    samples: ({drops}) =>
      Object.entries(drops).map(([reason, value]) => ({labels: {reason}, value})),
  },
  {
    name: 'ha_known_connections',
    type: 'gauge',
    help:
      'Number of client TCP connections to other nodes that this node would reset after a ' +
      'takeover (tickle ACK). Absent if there are none.',
    samples: ({knownConnections = {}}) =>
      Object.entries(knownConnections).map(([service, value]) => ({labels: {service}, value})),
  },
  {
    name: 'ha_stalls_total',
    type: 'counter',
    help: 'Number of times that the daemon has stalled (not run for too long) since it started.',
    samples: ({stalls}) => one(stalls.count),
  },
  {
    name: 'ha_faults_total',
    type: 'counter',
    help: 'Number of internal errors from which the daemon has recovered since it started.',
    samples: ({faultCount}) => (faultCount === undefined ? [] : one(faultCount)),
  },
  {
    name: 'ha_stall_worst_seconds',
    type: 'gauge',
    help: 'Longest stall of the daemon since it started.',
    samples: ({stalls}) => one(seconds(stalls.worstMs)),
  },
  {
    name: 'ha_loop_lag_seconds',
    type: 'summary',
    help: "Lag of the daemon's event loop: 99th percentile and maximum.",
    samples: ({loopLag}) => [
      {labels: {quantile: '0.99'}, value: seconds(loopLag.p99Ms)},
      {labels: {quantile: '1'}, value: seconds(loopLag.maxMs)},
    ],
  },
  {
    name: 'ha_guard_up',
    type: 'gauge',
    help:
      "1 if this node's guard process, which enforces its lease, is running; absent if no " +
      'service needs a guard.',
    samples: ({guard}) => (guard === undefined ? [] : one(flag(guard.state === 'holding'))),
  },
  {
    name: 'ha_guard_replaced_total',
    type: 'counter',
    help: 'Number of times that this daemon has had to replace its guard process.',
    samples: ({guard}) => (guard === undefined ? [] : one(guard.replacedCount)),
  },
  {
    name: 'ha_guard_action_age_seconds',
    type: 'gauge',
    help:
      'Time since the guard last acted. The labels give the service and the kind of action. ' +
      'Absent if the guard has never acted.',
    samples: ({guard}) =>
      guard?.last == null
        ? []
        : one(seconds(guard.last.ageMs), {service: guard.last.service, kind: guard.last.kind}),
  },
  {
    name: 'ha_service_guard_seconds',
    type: 'gauge',
    help:
      "Time until this node's guard suspends or stops the service, unless the daemon " +
      'extends that deadline.',
    samples: ({services}) =>
      services.flatMap(({name, instances}) =>
        instances.flatMap(({local}) =>
          local?.hold === undefined ? [] : one(seconds(local.hold.leftMs), {service: name}),
        ),
      ),
  },
  {
    name: 'ha_service_unguarded',
    type: 'gauge',
    help: "1 for each running service that might keep running after its node's lease expires.",
    samples: ({services}) =>
      services.flatMap((service) => {
        const node = unguardedInstance(service)?.node;
        return node === undefined ? [] : one(1, {service: service.name, node});
      }),
  },
  {
    name: 'ha_watchdog_armed',
    type: 'gauge',
    help:
      "1 if this node's watchdog is armed. The label gives its state. Absent if no watchdog is " +
      'used.',
    samples: ({watchdog}) =>
      watchdog === undefined || watchdog.mode === 'off'
        ? []
        : one(flag(watchdog.state === 'armed'), {state: watchdog.state}),
  },
  {
    name: 'ha_watchdog_timeout_seconds',
    type: 'gauge',
    help: 'Timeout of the watchdog; absent if it is not armed.',
    samples: ({watchdog}) =>
      typeof watchdog?.timeoutMs === 'number' ? one(seconds(watchdog.timeoutMs)) : [],
  },
  {
    name: 'ha_ping_reachable',
    type: 'gauge',
    help: '1 if enough ping targets answer this node; absent if none are configured.',
    samples: ({ping}) => (ping === undefined || ping === null ? [] : one(flag(ping.reachable))),
  },
  {
    name: 'ha_fence_state',
    type: 'gauge',
    help:
      'Always 1. The labels give the name and fencing state of a peer. Absent for peers ' +
      'that cannot be fenced.',
    samples: ({nodes}) =>
      nodes.flatMap(({name, fence}) =>
        fence == null ? [] : [{labels: {node: name, state: fence.state}, value: 1}],
      ),
  },
  {
    name: 'ha_fence_lied',
    type: 'gauge',
    help: '1 if a node sent a heartbeat after its fence device had reported it as off.',
    samples: ({nodes}) =>
      nodes.flatMap(({name, fence}) =>
        fence == null ? [] : [{labels: {node: name}, value: flag(fence.lied)}],
      ),
  },
  {
    name: 'ha_arbiter_lease_held',
    type: 'gauge',
    help: '1 if this node holds its lease on the witness; absent if no witness is configured.',
    samples: ({arbiter: witness}) =>
      witness === undefined
        ? []
        : one(flag(witness.leftMs !== null), {arbiter: witness.id, state: witness.state}),
  },
  {
    name: 'ha_arbiter_lease_seconds',
    type: 'gauge',
    help: 'Remaining time of the lease on the witness; absent if this node holds no lease.',
    samples: ({arbiter: witness}) =>
      typeof witness?.leftMs === 'number' ? one(seconds(witness.leftMs)) : [],
  },
  {
    name: 'ha_arbiter_answer_age_seconds',
    type: 'gauge',
    help: 'Time since the witness last answered; absent if it has not answered yet.',
    samples: ({arbiter: witness}) =>
      typeof witness?.answeredAgeMs === 'number' ? one(seconds(witness.answeredAgeMs)) : [],
  },
  {
    name: 'ha_incarnation',
    type: 'gauge',
    help: 'Number that identifies this run of the daemon. It increases with each start.',
    samples: ({incarnation}) => one(incarnation),
  },
  {
    name: 'ha_start_time_seconds',
    type: 'gauge',
    help: 'Time at which this daemon started, in seconds since 1970.',
    samples: ({startedAt}) => one(seconds(Date.parse(startedAt))),
  },
];

/**
 * Returns the whole page, with a newline at the end. `view` is null if the daemon did not answer.
 */
export function metricsText(view: DaemonView | null): string {
  if (view === null) return metricText(metrics[0]!, one(0));
  return metrics.map((metric) => metricText(metric, metric.samples(view))).join('');
}

function metricText(metric: Metric, samples: readonly Sample[]): string {
  const head = `# HELP ${metric.name} ${metric.help}\n# TYPE ${metric.name} ${metric.type}\n`;
  const lines = samples.map(({labels, value}) => `${metric.name}${labelText(labels)} ${value}\n`);
  return head + lines.join('');
}

function labelText(labels: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escaped(value)}"`);
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}

/** Escapes backslashes, double quotes and newlines, as the Prometheus format requires. */
function escaped(value: string): string {
  return value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}
