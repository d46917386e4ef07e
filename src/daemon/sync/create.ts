/** Creates the manager of the sync resources, and connects it to the rest of the daemon. */

import {performance} from 'node:perf_hooks';
import {
  mayHaveReturned,
  mayRunHere,
  runningEpoch,
  runningNode,
  lastPrimaryOf,
  saysReady,
  skewedPeers,
  view,
  type Engine,
} from '../../engine/index.ts';
import {alarmViews} from '../../engine/status/alarms.ts';
import type {DriverRegistry} from '../../drivers/registry.ts';
import type {ClusterKey} from '../../base/host/key-file.ts';
import type {InstanceView} from '../../state/view-services.ts';
import {workOf} from '../../engine/status/work-view.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {ServiceState} from '../../base/common/words.ts';
import {isPresent} from '../../operator/status/running.ts';
import type {Log} from '../log/log.ts';
import type {DaemonOptions} from '../process/options.ts';
import type {ArrayPorts} from './replicas.ts';
import {Copies, type CopiesPorts} from './copies.ts';
import {hider} from './entries.ts';

export interface CopiesSetup extends Pick<
  CopiesPorts,
  | 'node'
  | 'wallMs'
  | 'config'
  | 'peer'
  | 'changed'
  | 'look'
  | 'news'
  | 'proposed'
  | 'files'
  | 'give'
  | 'readClocks'
  | 'noteClock'
  | 'journalSeq'
> {
  readonly options: DaemonOptions;
  readonly log: Log;
  /** Has the service probed, and its readiness measured anew. */
  readonly recheck: (service: ServiceName) => void;
  readonly engine: () => Engine;
  readonly taskAlarms: CopiesPorts['alarms'];
  readonly orders: {readonly rounds: CopiesPorts['work']; onEnd: () => void};
  readonly keys: () => readonly ClusterKey[];
  readonly registry: Pick<DriverRegistry, 'runCopy' | 'copierOf' | 'between'>;
}

/** In these states a service certainly does not run on the node. */
const atRest: readonly ServiceState[] = ['STOPPED', 'FROZEN_STOP', 'START_FAILED'];
const running: readonly ServiceState[] = ['STARTED', 'FROZEN_START'];

/** A node that may run the service. One that was fenced or confirmed dead runs nothing. */
export function restlessNode(engine: Engine, nowMs: number, name: ServiceName): NodeName | null {
  const {nodes, services} = view(engine, nowMs, name);
  const said = nodes.filter(({state}) => state === 'dead').map((one) => one.name);
  const dead = new Set(said.filter((node) => !mayHaveReturned(engine, node, name)));
  const living = (services[0]?.instances ?? []).filter(({node}) => !dead.has(node));
  return living.find(({state}) => !atRest.includes(state))?.node ?? null;
}

export function createCopies(setup: CopiesSetup): Copies {
  const {options, log, engine, keys, registry, ...ports} = setup;
  const states = (name: ServiceName): readonly InstanceView[] =>
    view(engine(), performance.now(), name).services[0]?.instances ?? [];
  const about = {
    node: ports.node,
    look: ports.look,
    between: registry.between,
    mayRun: (name: ServiceName) => mayRunHere(engine(), name),
    isUp: (name: ServiceName) => runningEpoch(engine(), name) !== null,
    log: (service: ServiceName, rid: string, line: string) => log.info({service, rid}, line),
  };
  const arrays: ArrayPorts = {
    ...about,
    run: registry.runCopy,
    epochOf: (name) => Math.max(0, ...states(name).map(({epoch}) => epoch)),
    restless: (name) => restlessNode(engine(), performance.now(), name),
  };
  const copies = {
    ...ports,
    ...about,
    copierOf: registry.copierOf,
    directory: options.conf,
    state: options.state,
    lastRun: (name: ServiceName) => lastPrimaryOf(engine(), name),
    saysReady: (name: ServiceName) => saysReady(engine(), name),
    epochOf: (name: ServiceName) => runningEpoch(engine(), name) ?? 0,
    ownerOf: (name: ServiceName) => runningNode(engine(), name),
    reasonOf: (name: ServiceName) =>
      states(name).find(({local}) => local !== null)?.local?.cause.reason ?? null,
    heardNodes: (name: ServiceName) =>
      view(engine(), performance.now(), name)
        .nodes.filter(isPresent)
        .map((one) => one.name),
    startedEpoch: (name: ServiceName) =>
      Math.max(0, ...states(name).map(({state, epoch}) => (running.includes(state) ? epoch : 0))),
    hide: (value: string) => hider(keys())(value),
    skewed: () => skewedPeers(engine()),
    alarms: () => [...alarmViews(engine()), ...setup.taskAlarms()],
    work: () => [...setup.orders.rounds(), ...workOf(engine())],
  };
  const made = new Copies(copies, arrays);
  setup.orders.onEnd = () => made.heard();
  return made;
}
