/** The drivers of one node. `loadDrivers` must have loaded those of the resources in use. */

import type {ArrayCopy, DataCopyResource} from './types.ts';
import type {StorageIds} from '../base/common/disk-source.ts';
import type {ServiceProcesses} from '../base/common/process-view.ts';
import {HeldProcesses} from './kit/held-processes.ts';
import {byKernel} from './layers/by-kernel.ts';
import {guardedDriver} from './layers/guarded-driver.ts';
import type {Driver, DriverContext, DriverHost, ResourceConfig, ServiceConfig} from './kit.ts';
import type {StepOutcome} from './kit.ts';
import {insideContainer} from './container/inside.ts';
import {withCurrentName} from './layers/current-name.ts';
import type {storageLayers} from './storage/layers.ts';
import {ResourceGroups, type Subject} from './kit/resource-groups.ts';
import {serviceProcesses} from './service/processes.ts';
import {serviceTriggers} from './service/triggers.ts';
import {ReplacedPrograms} from './layers/replaced-programs.ts';
import {Listening} from './listening/layer.ts';
import {createSurvey} from './listening/survey.ts';
import {UdpReplies} from './listening/udp-replies.ts';
import {Presence} from './layers/presence.ts';
import {fixedPath} from '../base/host/fixed-path.ts';
import {system} from '../base/os/system.ts';
import {withTags} from './layers/tagged.ts';
import type {Copier} from './copy/copier.ts';
import {Evidence} from './layers/evidence.ts';
import {TrackedDrivers} from './layers/tracked-driver.ts';
import {actBetween, withTriggers, type Between} from './kit/triggers.ts';
import {withReadyAction} from './layers/ready-action.ts';
import {withBlockingTriggers} from './kit/ready/blocking-triggers.ts';
import type {CopyRun} from './array/hp3par/driver.ts';
import type {ReplicaFencing} from './disk/drbd/driver.ts';
import type {TaskDriver} from './task/driver.ts';
import {factoryOf, needsStorageCode, storageCode, type DriverOf} from './load.ts';
import type {UrlLayers} from './url/layers.ts';
import {urlCode} from './url/lazy.ts';
import type {HostFacts} from '../config/host-facts.ts';
import type {Tried} from './app/postgresql/config/carried.ts';
import type {HandedBack} from '../base/common/hand-back.ts';
import type {PauseResult} from '../base/common/pause.ts';
import type {HandoverState, HandoverStep} from '../base/common/handover.ts';
import type {AgentNews} from '../base/common/agent-news.ts';

export interface DriverRegistry extends ReplicaFencing {
  readonly driverFor: (resource: ResourceConfig) => Driver;
  readonly tasks: Pick<TaskDriver, 'run'>;
  /** Runs a `ha sync` command for a replica or clone on a storage array. */
  readonly runCopy: (
    resource: ArrayCopy,
    context: DriverContext,
    how: CopyRun,
  ) => Promise<StepOutcome>;
  readonly processesOf: (service: ServiceConfig) => Promise<ServiceProcesses>;
  readonly storageIdsOf: (service: ServiceConfig) => Promise<StorageIds>;
  /** Answers the instance of a promotable agent on another node. Null if there is none here. */
  readonly hearAgent: (
    service: ServiceConfig,
    news: AgentNews & {readonly rid: string},
  ) => Promise<readonly string[] | null>;
  /** Answers `DriverHost.dataOn` of another node. */
  readonly storedData: (service: ServiceConfig, rid: string) => Promise<unknown>;
  /** Leaves the data of a stopped service to the system's own start. */
  readonly handBack: (service: ServiceConfig, isDry: boolean) => Promise<readonly HandedBack[]>;
  /** Runs one step of the handover from Patroni. */
  readonly handOver: (
    service: ServiceConfig,
    step: HandoverStep,
  ) => Promise<readonly HandoverState[]>;
  /** Lets each database check the files that a change brings for it. */
  readonly tryFiles: (service: ServiceConfig, facts: HostFacts) => Promise<readonly Tried[]>;
  /** Gives each database the files of the configuration in force. */
  readonly useFiles: (service: ServiceConfig) => void;
  /** Pauses the connection poolers of each database, until `releasePoolers` is called. */
  readonly pausePoolers: (service: ServiceConfig) => Promise<PauseResult>;
  readonly releasePoolers: (service: ServiceConfig) => void;
  /** Gives the processes of a resource to the one that has adopted it. */
  readonly pass: (from: Subject, to: Subject) => Promise<void>;
  /** Closes the connections that drivers keep, such as those to storage arrays. */
  readonly close: () => void;
  /** Runs the configured commands before and after the start or stop of a whole service. */
  readonly runTriggers: ReturnType<typeof serviceTriggers>;
  /** Returns the driver that replicates the resource's data to other nodes. */
  readonly copierOf: (resource: DataCopyResource) => Copier;
  /** Runs the configured commands before and after an action that is neither a start nor a stop. */
  readonly between: Between;
}

export function createRegistry(given: DriverHost): DriverRegistry {
  const host = {...given, held: given.held ?? new HeldProcesses()};
  const groups = ResourceGroups.of(host);
  const own = groups === null ? host : {...host, groups};
  const tracked = groups === null ? null : new TrackedDrivers(host, groups);
  const registry = registryOf(own, tracked);
  return {
    ...registry,
    storageIdsOf: async (service) =>
      service.resources.some(needsStorageCode)
        ? storageCode.get().storageLayers(host).idsOf(service)
        : {},
    pass: async (from, to) => tracked?.pass(from, to),
    processesOf: (service) => serviceProcesses(own, registry.driverFor, service),
  };
}

type DriverLookup = <Type extends ResourceConfig['type']>(one: {
  readonly type: Type;
}) => DriverOf<Type>;

/** Stands in for a driver that can not be had. `guardedDriver` turns each error into `unknown`. */
function failing(type: Driver['type'], error: unknown): Driver {
  const fail = (): never => {
    throw error;
  };
  return {type, label: fail, describe: fail, probe: fail, ready: fail, start: fail, stop: fail};
}

/** Adds to the driver of each type what all resources have in common. */
function wrapped(
  host: DriverHost,
  driverOf: DriverLookup,
  tracked: TrackedDrivers | null,
): DriverRegistry['driverFor'] {
  // Each driver is only called for resources of its own type.
  const ownDriver = (one: ResourceConfig): Driver => {
    try {
      return withCurrentName(driverOf(one), one);
    } catch (error) {
      return failing(one.type, error);
    }
  };
  const evidence = host.groups && tracked && new Evidence(host, host.groups, tracked);
  let storage: ReturnType<typeof storageLayers> | undefined;
  const onStorage = (one: ResourceConfig): Driver => {
    try {
      storage ??= storageCode.get().storageLayers(host);
      return storage.wrap(ownDriver(one), one);
    } catch (error) {
      return failing(one.type, error);
    }
  };
  const replaced = new ReplacedPrograms(host.held!);
  const {connections} = system.network;
  const listening =
    connections &&
    new Listening(
      createSurvey(connections, fixedPath),
      host.held!,
      new UdpReplies(connections, host.node),
    );
  const presence = host.groups && new Presence(host.groups, host.environment?.['HA_STATE']);
  let urls: UrlLayers | undefined;
  /** A primary is judged through its instance. */
  const urlsOf = (one: ResourceConfig): UrlLayers | undefined => {
    const isChecked = one.checkUrl !== undefined && one.part !== 'primary';
    const code = isChecked ? urlCode.ifLoaded() : undefined;
    return code && (urls ??= new code.UrlLayers());
  };
  return (resource: ResourceConfig): Driver => {
    const own = needsStorageCode(resource) ? onStorage(resource) : ownDriver(resource);
    const url = urlsOf(resource);
    const asking = withReadyAction(host, presence?.watch(own, resource) ?? own, resource);
    const driver = withTriggers(host, asking, resource);
    const placed = resource.encap ? insideContainer(driver, ownDriver) : driver;
    const whole = withBlockingTriggers(host, placed);
    const held = tracked?.track(whole, resource) ?? whole;
    const proved = evidence?.demand(held, resource) ?? held;
    const asked = byKernel(url?.wrap(proved) ?? proved, resource, host.held!);
    const tagged = withTags(replaced.watch(asked), resource);
    return guardedDriver(listening?.watch(tagged, resource) ?? tagged, resource);
  };
}

function databasesOf({resources}: ServiceConfig) {
  return resources
    .filter((one) => one.type === 'app.postgresql')
    .filter(({part, disabled}) => part === 'instance' && !disabled);
}

function registryOf(
  host: DriverHost,
  tracked: TrackedDrivers | null,
): Omit<DriverRegistry, 'processesOf' | 'pass' | 'storageIdsOf'> {
  // Types with the same file share one driver.
  const made = new Map<unknown, Driver & {close?(): void}>();
  const driverOf: DriverLookup = ({type}) => {
    const create = factoryOf(type);
    if (!made.has(create)) made.set(create, create(host));
    return made.get(create) as DriverOf<typeof type>;
  };
  return {
    driverFor: wrapped(host, driverOf, tracked),
    runTriggers: serviceTriggers(host),
    between: (order, work) => actBetween({host, ...order}, work),
    tasks: {run: (task, ...order) => driverOf(task).run(task, ...order)},
    async hearAgent(service, news) {
      const one = service.resources.find(
        ({rid, part, disabled}) => rid === news.rid && part && !disabled,
      );
      return one?.type === 'app.ocf' ? driverOf(one).hear(one, service, news) : null;
    },
    async storedData(service, rid) {
      const one = service.resources.find(
        (other) => other.rid === rid && other.part !== 'primary' && !other.disabled,
      );
      if (one?.type === 'disk.drbd') return driverOf(one).stored(one, service);
      if (one?.part !== 'instance') return null;
      if (one.type === 'app.ocf') return driverOf(one).stored(one, service);
      return one.type === 'app.postgresql' ? driverOf(one).stored(one, service) : null;
    },
    handBack: (service, isDry) =>
      Promise.all(databasesOf(service).map((one) => driverOf(one).handBack(isDry, one, service))),
    handOver: (service, step) =>
      Promise.all(databasesOf(service).map((one) => driverOf(one).handOver(step, one, service))),
    tryFiles: (service, {databases}) =>
      Promise.all(
        databasesOf(service).flatMap((one) =>
          one.carried
            ? driverOf(one).tryFiles(databases?.get(one.data)?.carried, one, service)
            : [],
        ),
      ),
    useFiles: (service) =>
      databasesOf(service).forEach((one) => driverOf(one).useFiles(one, service)),
    async pausePoolers(service) {
      const asked = databasesOf(service).map((one) => driverOf(one).pausePoolers(one, service));
      const ends = await Promise.all(asked);
      const obstacle = ends.flatMap((end) => end.obstacle ?? []).join('; ') || null;
      const [unstartable] = ends.flatMap((end) => end.unstartable ?? []);
      const warnings = ends.flatMap((end) => end.warnings);
      return {obstacle, warnings, ...(unstartable !== undefined && {unstartable})};
    },
    releasePoolers: (service) =>
      databasesOf(service).forEach((one) => driverOf(one).releasePoolers(one, service)),
    copierOf: (copy) => driverOf(copy),
    runCopy: (copy, ...order) =>
      (driverOf(copy) as {run: DriverRegistry['runCopy']}).run(copy, ...order),
    outdateCopy: (disk, context) => driverOf(disk).outdateCopy(disk, context),
    copyPart: (disk, about) => driverOf(disk).copyPart(disk, about),
    isCopyWritten: (disk, context) => driverOf(disk).isCopyWritten(disk, context),
    close() {
      host.held?.close();
      for (const driver of made.values()) driver.close?.();
    },
  };
}
