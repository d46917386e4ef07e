/**
 * Checks rule L24: the status does not contradict the clients for longer than the service's check
 * interval and its timeout. A node may say that it does not know, because that contradicts nobody.
 */

import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import {view} from '../../../engine/index.ts';
import {headline} from '../../../operator/status/headline.ts';
import {isMoving, isRunning} from '../../../operator/status/model.ts';
import {servingOf} from '../../../operator/status/serving.ts';
import type {DaemonView} from '../../../operator/control/daemon-view.ts';
import type {Daemon} from '../daemon.ts';
import type {Machine} from '../machine.ts';
import type {Observer} from '../observer.ts';
import type {Resource} from '../resource.ts';
import type {World} from '../world.ts';
import type {Circumstances} from './circumstances.ts';
import {noteJudged} from './coverage.ts';
import {checkEveryMs, cloned, type AtService} from './duties.ts';
import type {Ledger} from './ledger.ts';
import {isExcused, type Excuse, type Report} from './rule.ts';
import {servers} from './served.ts';

/**
 * What the clients get. It is `unclear` while a start or stop script is running, and for a service
 * that has only optional resources. It is also `unclear` while the resources are up, but they were
 * started by hand, or the storage, the network or a health check is faulty.
 */
type Truth = 'served' | 'unserved' | 'unclear';

/** A status that stays under inspection is read again at this interval, which saves time. */
const rereadMs = 20_000;

export const unchecked: readonly Excuse<AtService>[] = [
  cloned,
  {
    when: 'The service is not monitored, or one of its resources has no probe.',
    covers: ({service: {monitorMs, resources}}) =>
      monitorMs === 0 || resources.some((one) => one.type === 'script' && one.probe === 'none'),
  },
  {
    when:
      'The node knows from a fence device or an operator that another node is off. That node has ' +
      'since booted and started the service, but none of its heartbeats has arrived.',
    covers: ({ledger: {world}, node, service}) =>
      servers(world, service).some((one) => one.node !== node && isKnownOff(world, node, one.node)),
  },
];

/** A node stays off for `observer` after the operator has removed it from the cluster there. */
function isKnownOff(world: World, observer: NodeName, node: NodeName): boolean {
  const peer = world.daemon(observer)!.engine.peers.get(node);
  return peer === undefined || peer.state === 'dead';
}

interface Period {
  readonly truth: Truth;
  /** The daemons that were running without a pause when the period began. */
  readonly daemons: readonly (Daemon | null)[];
  dueMs: number;
}

/** Compares each node's status with what the clients have got for at least the permitted lag. */
export function watchStatus(
  ledger: Ledger,
  circumstances: Circumstances,
  report: Report,
): Observer {
  const {world} = ledger;
  const periods = new Map<ServiceName, Period>();
  const judge = (nodes: readonly NodeName[], service: ServiceConfig, truth: Truth): void => {
    for (const node of nodes) {
      if (isExcused(unchecked, {ledger, node, service})) continue;
      noteJudged('L24');
      const text = contradiction(world, node, service.name, truth);
      if (text !== null) report({rule: 'L24', node, service: service.name, text});
    }
  };
  const inspect = (): void => {
    const nowMs = world.clock.nowMs();
    const daemons = world.nodes
      .map((node) => world.daemon(node))
      .map((one) => (one?.paused === false ? one : null));
    for (const service of world.config.services) {
      const truth = truthOf(world, circumstances, service);
      const period = periods.get(service.name);
      if (period?.truth !== truth || period.daemons.some((one, at) => one !== daemons[at])) {
        periods.set(service.name, {truth, daemons, dueMs: nowMs + lagMs(world, service)});
      } else if (nowMs >= period.dueMs && truth !== 'unclear') {
        period.dueMs = nowMs + rereadMs;
        const awake = world.nodes.filter((_, at) => daemons[at] !== null);
        judge(awake, service, truth);
      }
    }
    world.clock.at(nowMs + checkEveryMs, inspect);
  };
  world.clock.at(checkEveryMs, inspect);
  return {onTruth: (_node, name) => endPeriodIfChanged(world, circumstances, periods, name)};
}

/**
 * An outage ends a period of service, and a start ends an outage, even if the change is undone
 * before the next inspection.
 */
function endPeriodIfChanged(
  world: World,
  circumstances: Circumstances,
  periods: Map<ServiceName, Period>,
  firstName: ServiceName,
): void {
  const service = world.config.services.find(({name}) => world.firstName(name) === firstName);
  if (service === undefined) return;
  const ended: Truth =
    awakeServers(world, circumstances, service).length > 0 ? 'unserved' : 'served';
  if (periods.get(service.name)?.truth === ended) periods.delete(service.name);
}

/** The resources of a paused machine are up, but they answer no client. */
function awakeServers(
  world: World,
  circumstances: Circumstances,
  service: ServiceConfig,
): readonly Machine[] {
  return servers(world, service).filter(
    ({node}) => circumstances.suspendedUntilMs(node) < Infinity,
  );
}

/** One check with its timeout, and the time in which a peer hears of its result or misses it. */
function lagMs({config}: World, {monitorMs, resources}: ServiceConfig): number {
  const timeoutMs = Math.max(...resources.map(({probeMs}) => probeMs));
  return Math.max(monitorMs + timeoutMs + 2 * config.timing.beatMs, config.timing.deadMs);
}

function truthOf(world: World, circumstances: Circumstances, service: ServiceConfig): Truth {
  const serving = awakeServers(world, circumstances, service);
  const isChanging = world.machines.some((machine) =>
    machine.resourcesOf(service.name).some((one) => one.running('start') + one.running('stop') > 0),
  );
  if (isChanging || service.resources.every(({optional}) => optional)) return 'unclear';
  if (serving.length === 0) return 'unserved';
  const isSound = (one: Resource): boolean =>
    !one.isBlocked && one.behaviour.probe === 'ok' && one.foreignSinceMs === null;
  const isClear = serving.every(
    (one) => one.hasClients && one.hasPing && one.resourcesOf(service.name).every(isSound),
  );
  return isClear ? 'served' : 'unclear';
}

/** Returns how the node's status contradicts the clients, or null if it does not. */
function contradiction(
  world: World,
  node: NodeName,
  name: ServiceName,
  truth: Truth,
): string | null {
  const {engine} = world.daemon(node)!;
  // A later time would advance the engine's clock.
  const status = view(engine, engine.nowMs) as DaemonView;
  const service = status.services.find((one) => one.name === name);
  if (service === undefined) return null;
  const {word} = servingOf(status, service);
  // A service that waits for its children before it stops is shown as changing, and not as down.
  const isDown = word === 'no' && !service.instances.some(isMoving);
  if (truth === 'served')
    return isDown ? 'the status says that the service is down, but it serves' : null;
  if (word === 'yes') return 'the status says that the service serves, but it serves nowhere';
  const isOk = service.instances.some(isRunning) && headline(status, null).level === 'OK';
  return isOk ? 'the first line says OK, but the service serves nowhere' : null;
}
