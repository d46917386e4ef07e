/**
 * Manages the `sync#` resources, which copy configuration files, data and the volumes of storage
 * arrays. It runs `ha sync` and the schedules, answers the other nodes, and reports the status.
 * Configuration files and storage arrays are synced one at a time.
 */

import {rootOf} from '../../config/edit/bundle.ts';
import {dayMs} from '../../config/read/spans.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../../config/types.ts';
import type {Exchange} from '../../operator/control/io/session.ts';
import type {Request} from '../../operator/control/types.ts';
import type {DriverContext} from '../../failover/types.ts';
import {isSelected, unknownWord, type Named} from '../../failover/selection.ts';
import {unreachable} from '../../base/common/assert.ts';
import type {LastRun} from '../../base/common/copy-readiness.ts';
import type {CopyView} from '../../base/common/copy-view.ts';
import {serviceRid} from '../../drivers/service/triggers.ts';
import {settled} from '../../base/host/faults.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {ResourceTypeName} from '../../base/common/families.ts';
import type {TaskView} from '../../base/common/schedule/types.ts';
import {resourceId, type NodeName, type ServiceName} from '../../base/common/ids.ts';
import type {Progress} from '../../base/common/progress.ts';
import {filesRid, type SyncVerb} from '../../base/common/sync-verbs.ts';
import type {NewNames} from '../../base/common/new-names.ts';
import {closeInTurn} from '../process/in-turn.ts';
import type {ArrayOrder, ArrayPorts, DataCopies, DataPorts, Replicas} from './replicas.ts';
import {PeerNews, type NewsPorts, type Reported} from '../peers/news.ts';
import {Compare, type ComparePorts} from './compare.ts';
import type {KnownHostIds} from '../peers/host-ids.ts';
import {CopyTurns} from './copy-turns.ts';
import {orderBetween} from './copy-work.ts';
import {filesView} from './files-view.ts';
import {hasReplicas, replicasCode, filesCode} from './lazy.ts';
import type {End, FilesPorts} from './ports.ts';
import type {FilesOrder} from './send-files.ts';
import {filesTargets} from './files-targets.ts';
import type {TimedCopy} from './timed-copies.ts';
import {isDataCopy} from '../../drivers/traits.ts';
import {loadForCommand} from '../process/optional-code.ts';
import type {Effect} from '../../state/effects.ts';
import type {Copied} from '../../replica/record.ts';

type CopyOp = 'sync' | 'postsync' | 'trial' | `copy-${string}` | 'node-news';
export type CopyRequest = Extract<Request, {op: CopyOp | `config-${'sums' | 'entries'}`}>;

export type CopiesPorts = ComparePorts &
  FilesPorts &
  Pick<NewsPorts, 'alarms' | 'work' | 'readClocks' | 'noteClock' | 'journalSeq'> &
  DataPorts & {
    /** The configuration that this daemon has loaded, if that is not in force yet. */
    readonly proposed?: () => ClusterConfig | null;
  };

type SyncOrder = Extract<Request, {readonly op: 'sync'}>;

type Selection = Pick<SyncOrder, 'verb' | 'rid'>;

interface ActorOrder extends Pick<SyncOrder, 'verb' | 'rid' | 'force' | 'dryRun'> {
  readonly actor: string;
  readonly progress: (text: string) => void;
  readonly tell: (progress: Progress) => void;
}

/**
 * Something that `ha sync` can copy for a service: its configuration files, or the data of its sync
 * resources.
 */
interface SyncActor {
  /** True for the configuration files of the service. */
  readonly isFiles: boolean;
  /** True if the user has selected this item, and it supports the command. */
  readonly isMeant: boolean;
  readonly run: () => Promise<End>;
}

/** The id and type by which `--rid` selects a service's configuration files. */
const namedFiles: Named = {rid: filesRid, type: 'sync'};

/**
 * Returns the resource's id and type, for matching against `--rid`. Some sync resources have an
 * internal type such as `task.zfs`, but the user knows them as `sync.zfs`.
 */
function named(resource: ResourceConfig): Named {
  const {rid, type} = resource;
  const word = isDataCopy(resource) ? type.replace(/^task/, 'sync') : type;
  return {rid, type: word as ResourceTypeName};
}

/** Timeout for one `ha sync` command, including the triggers before and after it, ms. */
const orderMsMax = dayMs;

export class Copies {
  readonly #ports: CopiesPorts;
  readonly #compare: Compare;
  readonly #news: PeerNews;
  #made: Replicas | undefined;
  readonly #turns = new CopyTurns();

  readonly #arrays: ArrayPorts;
  readonly #closing = new AbortController();

  constructor(ports: CopiesPorts, arrays: ArrayPorts) {
    this.#ports = ports;
    this.#arrays = arrays;
    // The files on disk are those of a proposal, if there is one.
    const config = (): ClusterConfig => ports.proposed?.() ?? ports.config();
    this.#news = new PeerNews({...ports, config});
    this.#compare = new Compare({...ports, config});
  }

  /** Undefined as long as no configuration has needed them. */
  get #replicas(): Replicas | undefined {
    const code = replicasCode.ifLoaded();
    return (this.#made ??= code?.createReplicas(this.#ports, (all) => this.#timedIn(all)));
  }

  async #needed(): Promise<Replicas> {
    if (this.#replicas === undefined) await replicasCode.load();
    return this.#replicas!;
  }

  /** Reads the history of the transfers, if the configuration has any. */
  async load(): Promise<void> {
    if (this.#ports.config().services.some(hasReplicas)) await (await this.#needed()).read;
  }

  rename(names: NewNames): void {
    this.#replicas?.timetable.history.rename(names);
    this.#replicas?.data.rename(names);
  }

  /** Call this after the daemon has loaded a new configuration. */
  async apply(): Promise<void> {
    await this.noteLoaded();
    await this.load();
    this.#replicas?.timetable.changed();
    await this.#replicas?.data.noteUse();
  }

  /** Call this when the daemon has accepted the files, also if they are only proposed. */
  async noteLoaded(): Promise<void> {
    this.#compare.look();
    this.#news.poll();
    await this.#news.own();
  }

  /** Call this after a change that the engine reports. */
  heard(): void {
    this.#compare.heard();
    this.#news.heard();
    this.#replicas?.timetable.changed();
    void this.#replicas?.data.noteUse();
  }

  /** Call this when another node can be reached again. */
  reached(node: NodeName): void {
    this.#compare.reached(node);
    this.#news.reached(node);
  }

  /**
   * Handles a replication request. `peer` is the node that sent it, or null for a local client. If
   * the returned promise rejects, the client gets the error.
   */
  async serve(
    request: CopyRequest,
    exchange: Exchange,
    about: {peer: NodeName | null; actor: string},
  ): Promise<void> {
    const {peer, actor} = about;
    const {exit, text, data} = await this.#answer(request, {peer, actor, exchange});
    exchange.reply({kind: 'end', exit, text, data});
  }

  #views(about: ServiceName | undefined): readonly CopyView[] {
    const {node} = this.#ports;
    const differing = new Map<NodeName, ReadonlySet<string>>();
    for (const name of this.#ports.config().nodes) {
      const paths = this.#ports.files().differencesFrom(name);
      if (paths !== null) differing.set(name, new Set(paths.map(({path}) => rootOf(path))));
    }
    const {services} = this.#ports.config();
    const asked = about === undefined ? services : services.filter(({name}) => name === about);
    const files = asked.flatMap((service) => {
      const isUp = this.#ports.isUp(service.name);
      const findOwner = (): NodeName | null => this.#ports.ownerOf(service.name);
      return filesView({service, node, isUp, findOwner, differing});
    });
    return [...files, ...(this.#replicas?.data.views() ?? [])];
  }

  /** Returns the status of the scheduled transfers. */
  schedules(): readonly TaskView[] {
    return this.#replicas?.schedules() ?? [];
  }

  /** The part that moves copied data with its service. */
  data(): Pick<DataCopies, 'takeOver' | 'handOver' | 'ready'> {
    const data = async (): Promise<DataCopies> => (await this.#needed()).data;
    return {
      takeOver: async (...order) => (await data()).takeOver(...order),
      handOver: async (...order) => (await data()).handOver(...order),
      ready: async (...order) => (await data()).ready(...order),
    };
  }

  tryTransfers(asked: Extract<Effect, {readonly type: 'try-transfers'}>): void {
    const [replicas, {give}] = [this.#replicas, this.#ports];
    if (replicas === undefined) give({type: 'transfers', service: asked.service, faults: []});
    else void replicas.tryTransfers(replicas.data, asked, give);
  }

  copied(copied: Copied): void {
    this.#ports.give({...copied, type: 'copied'});
  }

  lastRun(service: ServiceName): LastRun | null {
    return this.#ports.lastRun(service);
  }

  hostIds(): KnownHostIds {
    return this.#news.hostIds();
  }

  /**
   * Returns the status of the sync resources. `about` limits the rows for configuration files
   * (`sync#i0`) to one service. It does not filter the rest of the result.
   */
  shown(about?: ServiceName): {
    readonly copies: readonly CopyView[];
    readonly differences: Readonly<Record<string, readonly string[]>>;
    readonly hostIds: KnownHostIds;
    readonly news: Reported;
  } {
    const [differences, news] = [this.#compare.differences(), this.#news.reported()];
    return {copies: this.#views(about), differences, hostIds: this.hostIds(), news};
  }

  /** Cancels the running transfers, except those that a storage array performs itself. */
  async close(): Promise<void> {
    this.#closing.abort();
    const {data = null, timetable = null} = this.#replicas ?? {};
    await closeInTurn([data, timetable, this.#compare, this.#news]);
  }

  async #answer(
    request: CopyRequest,
    about: {readonly peer: NodeName | null; readonly actor: string; readonly exchange: Exchange},
  ): Promise<End & {readonly data: unknown}> {
    const done = (data: unknown) => ({exit: exitCodes.done, text: '', data});
    const peer = about.peer ?? this.#ports.node;
    switch (request.op) {
      case 'sync':
        return {...(await this.#run(request, about)), data: null};
      case 'trial':
        return {...(await this.#tryOut(request)), data: null};
      case 'postsync':
        await filesCode.load();
        return {...(await filesCode.get().runPostsync(this.#ports, request.service)), data: null};
      case 'copy-ready':
      case 'copy-folder':
      case 'copy-done':
        return (await this.#needed()).data.answer(request, peer);
      case 'copy-lags':
        return done(this.#replicas?.data.traces(request.service) ?? []);
      case 'node-news':
        return done(await this.#news.answer(peer, request.seen));
      case 'config-sums':
        return done(this.#compare.answer(peer, request.seen));
      case 'config-entries':
        return done(await this.#compare.entries(request.service));
      default:
        return unreachable(request);
    }
  }

  async #tryOut(request: Extract<CopyRequest, {readonly op: 'trial'}>): Promise<End> {
    const service = this.#ports.config().services.find(({name}) => name === request.service);
    if (service !== undefined) {
      const {data, runTrial} = await this.#needed();
      return runTrial(service, request, {data, ports: this.#ports});
    }
    return {exit: exitCodes.noSuch, text: `no service is called ${request.service}`};
  }

  async #run(
    order: SyncOrder,
    {actor, exchange}: {readonly actor: string; readonly exchange: Exchange},
  ): Promise<End> {
    const service =
      this.#ports.config().services.find(({name}) => name === order.service) ??
      this.#proposed(order.service);
    if (service === undefined) {
      return {exit: exitCodes.noSuch, text: `no service is called ${order.service}`};
    }
    const known = [namedFiles, ...service.resources.map(named)];
    const unknown = unknownWord(known, order.rid);
    if (unknown !== null) {
      const names = known.map(({rid}) => rid).join(' ');
      return {exit: exitCodes.noSuch, text: `${order.service} has no ${unknown}. It has: ${names}`};
    }
    const progress = (text: string): void => exchange.reply({kind: 'progress', text});
    const tell = (far: Progress): void => exchange.reply({kind: 'progress', ...far});
    const told = {...order, actor, progress, tell};
    if (hasReplicas(service)) await this.#needed();
    const meant = this.#actors(service, told).filter((one) => one.isMeant);
    if (meant.length === 0) {
      const among = order.rid === null ? '' : ` (with --rid ${order.rid})`;
      const text = `${order.service} has no resource that supports "ha sync ${order.verb}"${among}`;
      return {exit: exitCodes.noSuch, text};
    }
    const runAll = (): Promise<End> => this.#runAll(service, meant);
    return order.dryRun ? runAll() : this.#between(service, order, runAll);
  }

  /** The files on disk are those of the proposal. Sending them is how it comes into force. */
  #proposed(service: ServiceName): ServiceConfig | undefined {
    return this.#ports.proposed?.()?.services.find(({name}) => name === service);
  }

  /** Runs the configured commands before and after the work. */
  #between(service: ServiceConfig, {verb, rid}: Selection, work: () => Promise<End>): Promise<End> {
    const order = {verb, rid, context: this.#contextOf(service)};
    const inner = () => this.#replicas?.besideGroups(order, this.#ports, work) ?? work();
    return orderBetween(order, this.#ports, inner);
  }

  #contextOf(service: ServiceConfig): DriverContext {
    const {name} = service;
    return {
      service,
      epoch: this.#ports.epochOf(name),
      deadlineMs: orderMsMax,
      signal: this.#closing.signal,
      log: (line: string) => this.#ports.log(name, serviceRid, line),
    };
  }

  /** Syncs the selected items one after the other. */
  async #runAll(service: ServiceConfig, meant: readonly SyncActor[]): Promise<End> {
    const ends: End[] = [];
    for (const one of meant) {
      const failed = (text: string): End => ({exit: exitCodes.failed, text});
      ends.push(await settled(`a copy of ${service.name}`, () => one.run(), failed));
    }
    // A passive node is not allowed to send the configuration files, because the active node has
    // the authoritative ones. This refusal must not fail a command that has synced something else,
    // such as a storage array. So on a passive node, the exit code for the files counts only if
    // nothing else was selected.
    const isUp = this.#ports.isUp(service.name);
    const counted = ends.filter((_end, at) => isUp || meant.length === 1 || !meant[at]!.isFiles);
    return {
      exit: Math.max(...counted.map(({exit}) => exit)),
      text: ends.map(({text}) => text).join('\n'),
    };
  }

  /** Returns the parts of a service that can be copied, in the order of copying. */
  #actors(service: ServiceConfig, order: ActorOrder): readonly SyncActor[] {
    const {verb, rid, progress} = order;
    const loaded = this.#proposed(service.name) ?? service;
    const {filesCopy} = loaded;
    const hasFiles = filesCopy !== null && !filesCopy.disabled;
    const scheduled = false;
    const files: SyncActor = {
      isFiles: true,
      isMeant:
        hasFiles &&
        isSelected(namedFiles, rid) &&
        filesTargets(loaded, verb, this.#ports.node) !== null,
      run: () => this.#turns.run(() => this.#send({...order, service: loaded, scheduled})),
    };
    if (this.#replicas === undefined) return [files];
    const {data, groupsFor} = this.#replicas;
    const groups = {...order, service, scheduled};
    const arrays: SyncActor = {
      isFiles: false,
      isMeant: groupsFor(groups).length > 0,
      run: () => this.#turns.run(() => this.#groups(groups, progress)),
    };
    // A resync that is meant for a storage array must not discard files in folders as well.
    const sparesFolders = verb === 'resync' && arrays.isMeant;
    const copies = data
      .all()
      .filter((copy) => copy.service.name === service.name)
      .filter((copy) => !(sparesFolders && copy.resource.type === 'task.rsync'));
    return [
      files,
      arrays,
      ...copies.map((copy) => ({
        isFiles: false,
        isMeant:
          !copy.resource.disabled &&
          isSelected(named(copy.resource), rid) &&
          data.targetsOf(copy, verb).length > 0,
        run: () => data.run(copy, verb, order),
      })),
    ];
  }

  #groups(order: ArrayOrder, progress: (text: string) => void): Promise<End> {
    return this.#replicas!.runGroups(order, this.#arrays, {progress, signal: this.#closing.signal});
  }

  async #send(order: FilesOrder): Promise<End> {
    const unloaded = await loadForCommand(filesCode);
    if (unloaded !== null) return {exit: exitCodes.failed, text: unloaded};
    const {service, verb, dryRun} = order;
    const work = (): Promise<End> => filesCode.get().sendFiles(order, this.#ports);
    const triggers = service.filesCopy?.triggers ?? [];
    const whose = {rid: resourceId(filesRid), triggers};
    const context = this.#contextOf(service);
    if (dryRun || triggers.length === 0) return work();
    return orderBetween({verb, context, whose}, this.#ports, work);
  }

  #timedIn(services: readonly ServiceConfig[]): readonly TimedCopy[] {
    const {data, timedGroups} = this.#replicas!;
    const groups = timedGroups(services, (order) =>
      this.#turns.run(() => this.#groups(order, () => undefined)),
    );
    const copies = data.all().flatMap((copy) => {
      const {rid, schedule, disabled} = copy.resource;
      return disabled ? [] : [{...copy, rid, schedule, run: () => data.run(copy, 'all')}];
    });
    const as = (verb: SyncVerb, all: readonly TimedCopy[]): readonly TimedCopy[] =>
      all.map((one) => ({
        ...one,
        run: () => this.#between(one.service, {verb, rid: null}, one.run),
      }));
    return [...as('update', groups), ...as('all', [...this.#timedFiles(services), ...copies])];
  }

  #timedFiles(services: readonly ServiceConfig[]): readonly TimedCopy[] {
    return services.flatMap((service) => {
      const {filesCopy} = service;
      if (filesCopy === null || filesCopy.disabled) return [];
      const scheduled = {verb: 'all', force: false, dryRun: false, scheduled: true} as const;
      const order = {...scheduled, service, actor: 'schedule'};
      const run = (): Promise<End> => this.#turns.run(() => this.#send(order));
      return [{service, rid: filesRid, schedule: filesCopy.schedule, run}];
    });
  }
}
