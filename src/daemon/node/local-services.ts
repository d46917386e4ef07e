/**
 * The services of this node: their configurations, the drivers of their resources, and the runner
 * that starts, stops and probes them. The engine gets the progress and the result of each plan.
 */

import type {ClaimState} from '../../base/common/claim-state.ts';
import type {PeerClient} from '../../operator/control/io/peer-client.ts';
import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import {searchTimes} from '../../config/times/address-search.ts';
import {apart} from '../../base/host/faults.ts';
import {HeldProcesses} from '../../drivers/kit/held-processes.ts';
import {createRegistry, type DriverRegistry} from '../../drivers/registry.ts';
import type {Effect, Engine, Input} from '../../engine/index.ts';
import {expectationLifetimeMs} from '../../engine/readiness/likely-start.ts';
import {createRunner, type Runner} from '../../failover/io/runner.ts';
import type {ActionPlan, Expectation} from '../../failover/types.ts';
import type {NodeName, ResourceId, ServiceName} from '../../base/common/ids.ts';
import {GuardSupervisor, type SupervisorOptions} from '../guard/supervisor.ts';
import {ActionNews} from '../log/action-news.ts';
import type {Copies} from '../sync/copies.ts';
import type {HostFacts} from '../../config/host-facts.ts';
import type {Log} from '../log/log.ts';
import {withHolds} from '../process/held-clients.ts';
import {closeInTurn} from '../process/in-turn.ts';
import type {DaemonOptions} from '../process/options.ts';
import type {Prepared} from '../start/prepare.ts';
import {wakeOf, type WakeSetup} from '../wake/create.ts';
import type {Wake} from '../wake/wake.ts';
import {Announcements} from './announcements.ts';
import {knownServices, type KnownServices} from './known-services.ts';
import {leftoversOf, type Leftovers} from './leftovers.ts';
import {serviceCommands} from './service-commands.ts';
import {resourceLabels, withClaimStates, type ResourceLabels} from './resource-labels.ts';
import {peersForDrivers} from '../peers/for-drivers.ts';

export interface LocalServicesPorts {
  readonly options: DaemonOptions;
  readonly prepared: Prepared;
  readonly log: Log;
  readonly wallMs: () => number;
  readonly config: () => ClusterConfig;
  readonly inForce: () => HostFacts;
  readonly engine: () => Engine | null;
  readonly copies: () => Pick<Copies, 'hostIds' | 'data' | 'lastRun' | 'copied'>;
  readonly peer: (node: NodeName) => PeerClient | null;
  readonly give: (input: Input) => boolean;
  readonly record: WakeSetup['record'];
  readonly guard: Pick<SupervisorOptions, 'setup' | 'lease' | 'report' | 'addressesOf'>;
}

export interface LocalServices {
  readonly registry: DriverRegistry;
  readonly leftovers: Leftovers;
  readonly news: ActionNews;
  readonly runner: Runner;
  readonly guard: GuardSupervisor;
  readonly known: KnownServices;
  readonly announcements: Announcements;
  readonly wake: Wake;
  apply(config: ClusterConfig): void;
  labels(): ResourceLabels;
  runCommand(effect: Extract<Effect, {readonly type: 'run-command'}>): void;
  adopt(effect: Extract<Effect, {readonly type: 'adopt'}>): void;
  readonly expectStart: (effect: Extract<Effect, {readonly type: 'expect-start'}>) => void;
  readonly poolers: (effect: Extract<Effect, {readonly type: `${string}-poolers`}>) => void;
  /**
   * Probes the first resource of a start plan early, while the decision to start is still being
   * written to disk. The probe and the write overlap, which makes the start faster.
   */
  lookAhead(plan: ActionPlan): void;
  /**
   * Ends the actions in progress. Call it before the engine shuts down, so that the engine gets
   * their results.
   */
  endActions(): Promise<void>;
}

export function createLocalServices(ports: LocalServicesPorts): LocalServices {
  const {options, prepared, log, wallMs, config, copies, give} = ports;
  const {node, actions} = prepared;
  const known = knownServices(config(), ports.engine);
  let labels: ResourceLabels | null = null;
  const environment = {HA_CONF: options.conf, HA_STATE: options.state, HA_RUN: options.run};
  const announcements = new Announcements(ports);
  const claims = new Map<string, () => ClaimState>();
  const registry = createRegistry({
    claims,
    announcer: announcements.announcer,
    node,
    environment,
    actions,
    inForce: ports.inForce,
    searchTimes: () => searchTimes(config()),
    findArray: (name) => config().arrays.find((one) => one.name === name) ?? null,
    hostIds: () => copies().hostIds().others,
    folders: () => copies().data(),
    copied: (copied) => copies().copied(copied),
    lastRun: (service) => copies().lastRun(service),
    ...peersForDrivers({...ports, node, log: (line) => news.line(known.renamed(line))}),
    ...earlyChecks(give),
    relabelled: () => void (labels = null),
  });
  expectAtFirst(registry, config(), node);
  const warn = (line: string): void => log.warn({reason: 'left-running'}, line);
  const leftovers = leftoversOf(prepared, {give, log: warn});
  const news = new ActionNews({node, log, wallMs, service: (name) => known.get(name)});
  const commands = serviceCommands({host: {node, environment, actions}, known, news, give});
  const local = {bootId: prepared.bootId, service: known.held, stopHelper: {node, environment}};
  const guard = new GuardSupervisor({...ports.guard, ...local, driverFor: registry.driverFor});
  const runner = runnerOf({registry, leftovers, news, guard, known}, give);
  const wake = wakeOf({...ports, node, driverFor: registry.driverFor});
  return {
    registry: asStarted(registry, known),
    leftovers,
    news,
    runner,
    guard,
    known,
    announcements,
    wake,
    runCommand: commands.run,
    apply(next) {
      announcements.apply(next);
      known.apply(next);
      labels = null;
      useFiles(next, node, {registry, known});
    },
    labels() {
      labels ??= labelsOf(registry, config().services);
      const older = [...known.values()].filter(({resources}) => resources.some((one) => one.older));
      const all = older.length === 0 ? labels : {...labels, ...labelsOf(registry, older)};
      return withClaimStates(all, claims);
    },
    adopt: (effect) => apart('adopting processes', () => passOn(effect, {registry, known})),
    expectStart: (effect) => expect(registry, known.get(effect.service), effect),
    poolers: poolerEffects({registry, known}, give),
    lookAhead(plan) {
      const service = known.get(plan.service);
      if (service) apart('a check before a start', () => runner.lookAhead(plan, service));
    },
    async endActions() {
      await closeInTurn([announcements.announcer, commands, leftovers, news, wake]);
      // A start in progress is rolled back: no daemon would manage the half-started service.
      if (runner.counts().running > 0) await closeInTurn([runner]);
    },
  };
}

/** The end of a process, or other news of a driver, makes the check of a resource due. */
function earlyChecks(give: LocalServicesPorts['give']) {
  const recheck = (service: ServiceName, rid: ResourceId) =>
    give({type: 'process-ended', service, rid});
  return {recheck, held: new HeldProcesses(recheck)};
}

function labelsOf({driverFor}: DriverRegistry, services: readonly ServiceConfig[]): ResourceLabels {
  return resourceLabels(services, (one) => driverFor(one).label(one));
}

function asStarted(registry: DriverRegistry, known: KnownServices): DriverRegistry {
  return {
    ...registry,
    processesOf: (service) => registry.processesOf(known.asStarted(service)),
    hearAgent: (service, news) => registry.hearAgent(known.asStarted(service), news),
  };
}

/** Passes the engine's requests to pause and release connection poolers on to the drivers. */
function poolerEffects(
  {registry, known}: Pick<LocalServices, 'registry' | 'known'>,
  give: LocalServicesPorts['give'],
): LocalServices['poolers'] {
  return (effect) => {
    const service = known.get(effect.service);
    if (service === undefined) return;
    if (effect.type === 'release-poolers') return registry.releasePoolers(known.asStarted(service));
    apart('pausing the poolers', async () => {
      const result = await registry.pausePoolers(known.asStarted(service));
      give({...effect, type: 'poolers-paused', result});
    });
  };
}

function useFiles(
  {services}: ClusterConfig,
  node: NodeName,
  {registry, known}: Pick<LocalServices, 'registry' | 'known'>,
): void {
  const own = services.filter(({nodes}) => nodes.includes(node));
  // The facts of this configuration come into force just after it.
  queueMicrotask(() => own.forEach((one) => registry.useFiles(known.asStarted(one))));
}

function runnerOf(
  parts: Pick<LocalServices, 'registry' | 'leftovers' | 'news' | 'guard' | 'known'>,
  give: LocalServicesPorts['give'],
): Runner {
  const {registry, leftovers, news, guard, known} = parts;
  const ports = withHolds({
    driverFor: (resource) => registry.driverFor(resource),
    runTriggers: (call) => registry.runTriggers(call),
    leftovers,
    onProgress: (progress) => {
      news.step(known.renamed(progress));
      guard.step(progress);
      give({type: 'plan-progress', progress});
    },
    onResult: ({id, service}, outcome) => give({type: 'plan-result', plan: id, service, outcome}),
    onRecordRequest: ({id, service}) => give({type: 'record-requested', plan: id, service}),
    onOverdue: (check) => give({type: 'check-overdue', ...check}),
    onLog: (line) => news.line(known.renamed(line)),
  });
  return createRunner(ports);
}

/** The engine will expect these starts too, but the daemon takes a while to make it. */
function expectAtFirst(registry: DriverRegistry, config: ClusterConfig, node: NodeName): void {
  for (const service of config.services) {
    if (service.orchestrate === 'no' || !service.nodes.includes(node)) continue;
    apart('expecting a start', () =>
      expect(registry, service, {forMs: expectationLifetimeMs(config)}),
    );
  }
}

function expect(
  {driverFor}: DriverRegistry,
  service: ServiceConfig | undefined,
  expectation: Expectation,
): void {
  for (const one of service?.resources ?? []) {
    if (!one.disabled) driverFor(one).expect?.(one, expectation);
  }
}

async function passOn(
  {from, to}: Parameters<LocalServices['adopt']>[0],
  {registry, known}: Pick<LocalServices, 'registry' | 'known'>,
): Promise<void> {
  const subjectOf = ({service, rid}: typeof from) => ({
    resource: {rid},
    context: {service: known.get(service)!, log: () => undefined},
  });
  await registry.pass(subjectOf(from), subjectOf(to));
}
