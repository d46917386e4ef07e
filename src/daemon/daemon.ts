/**
 * Connects the engine with the clocks, the sockets, the disk and the child processes. The engine
 * makes all decisions, and this class carries them out.
 */

import type {DaemonView} from '../control/daemon-view.ts';
import {performance} from 'node:perf_hooks';
import {randomBytes} from 'node:crypto';
import {Watchdog} from '../arbitration/io/watchdog.ts';
import type {UnixServer} from '../control/io/unix-server.ts';
import type {ClusterConfig, ServiceConfig, WatchdogConfig} from '../config/types.ts';
import {apart} from '../drivers/host/faults.ts';
import {createRegistry, type DriverRegistry} from '../drivers/registry.ts';
import {arrayIn} from '../config/array.ts';
import {createEngine, nextDueMs, rehearse, reloadBarrier, step, view} from '../engine/index.ts';
import type {Effect, Engine, Input} from '../engine/index.ts';
import {doubtUnheard} from '../engine/proof/unheard-nodes.ts';
import {createRunner, type Runner} from '../failover/io/runner.ts';
import {HmacAuthenticator} from '../heartbeat/io/hmac-auth.ts';
import type {ClusterKey} from '../heartbeat/io/key-file.ts';
import {exitCodes} from '../kernel/exit-codes.ts';
import type {Hint} from '../kernel/hint.ts';
import type {NodeName, ServiceName} from '../kernel/ids.ts';
import {ok, type Result} from '../kernel/result.ts';
import {ActionNews} from './log/action-news.ts';
import {Arbiter} from './node/arbiter.ts';
import type {Boundary} from './process/boundary.ts';
import {daemonView, Labels, resourceLabels, type LifeFacts} from './requests/daemon-view.ts';
import {dropEffect, performEffect, type EffectPorts} from './loop/effects.ts';
import {Executor} from './loop/executor.ts';
import type {BothClocks} from './saved-state/facts-format.ts';
import {Fencer} from './node/fencer.ts';
import {levelsOf} from './log/findings-text.ts';
import {EventFeed} from './requests/follow-events.ts';
import {atOnce, closeInTurn, inTurn} from './process/in-turn.ts';
import {pidFilePath, removePid, writePid} from './start/instance-lock.ts';
import {leftoversOf, type Leftovers} from './node/leftovers.ts';
import type {Log} from './log/log.ts';
import {Loop} from './loop/loop.ts';
import {Media} from './node/media.ts';
import type {DaemonOptions} from './process/options.ts';
import {Orders} from './loop/waiting-clients.ts';
import {Peers} from './node/peers.ts';
import {openControl} from './requests/open-control.ts';
import type {Prepared} from './start/prepare.ts';
import {Requests} from './requests/requests.ts';
import type {Copies} from './sync/copies.ts';
import {createCopies} from './sync/create.ts';
import {ConfFiles, type ConfFilesPorts} from './config-files/conf-files.ts';
import {createTasks} from './tasks/create-tasks.ts';
import type {Tasks} from './tasks/tasks.ts';
import {loadFor, Senses} from './node/system-watch.ts';
import {orderEnd} from './requests/order-end.ts';
import {endNode} from './node/self-fence.ts';
import {SideProcesses} from './node/side-processes.ts';
import {shutdownMs} from './start/shutdown-time.ts';
import type {ServiceManager} from './start/service-manager.ts';
import type {StartFailure} from './process/start-failure.ts';
import {DiskStorage} from './saved-state/storage.ts';
import {ViewFile} from './saved-state/view-file.ts';

/** Maximum time to close sockets and files at the end, ms. */
const closeMsMax = 5_000;

export interface DaemonSetup {
  readonly options: DaemonOptions;
  readonly prepared: Prepared;
  readonly log: Log;
  readonly manager: ServiceManager;
  readonly life: LifeFacts;
  readonly clocks: () => BothClocks;
  readonly boundary: Pick<Boundary, 'faultCount'>;
  /** Called when the process may end. */
  readonly onEnd: (code: number) => void;
}

export class Daemon {
  readonly #setup: DaemonSetup;
  readonly #node: NodeName;
  readonly #orders = new Orders();
  readonly #loop: Loop;
  readonly #executor: Executor;
  readonly #registry: DriverRegistry;
  readonly #leftovers: Leftovers;
  readonly #runner: Runner;
  readonly #news: ActionNews;
  #release: () => void = () => undefined;
  readonly #media: Media;
  readonly #watchdog: Watchdog;
  readonly #fencer: Fencer;
  readonly #senses: Senses;
  readonly #arbiter: Arbiter;
  readonly #beside: SideProcesses;
  readonly #peers: Peers;
  readonly #tasks: Tasks;
  readonly #copies: Copies;
  readonly #auth: HmacAuthenticator;
  readonly #requests: Requests;
  readonly #labels = new Labels(() =>
    resourceLabels(this.#config, (one) => this.#registry.driverFor(one).label(one)),
  );
  /** The configured services, and removed ones that may still have to be stopped. */
  readonly #services = new Map<ServiceName, ServiceConfig>();
  #config: ClusterConfig;
  #keys: readonly ClusterKey[];
  #engine: Engine | null = null;
  #server: UnixServer | null = null;
  #viewFile: ViewFile | null = null;
  readonly #files: ConfFiles;
  #leaving = false;
  #ended = false;

  constructor(setup: DaemonSetup) {
    const {prepared, options, log} = setup;
    this.#setup = setup;
    this.#node = prepared.node;
    this.#config = prepared.config;
    this.#keys = prepared.keys;
    this.#auth = new HmacAuthenticator(this.#config.name, this.#keys);
    this.#loop = new Loop({
      nowMs: () => performance.now(),
      step: (input, nowMs) => step(this.#live(), input, nowMs),
      nextDueMs: () => nextDueMs(this.#live()),
      submit: (effects, done) => this.#submit(effects, done),
    });
    const give = (input: Input): boolean => this.#loop.give(input);
    const environment = {HA_CONF: options.conf, HA_STATE: options.state, HA_RUN: options.run};
    const findArray = arrayIn(() => this.#config);
    const hostIds = () => this.#copies.hostIds().others;
    const host = {node: this.#node, environment, actions: prepared.actions, findArray, hostIds};
    this.#registry = createRegistry({...host, relabelled: () => this.#labels.drop()});
    this.#leftovers = leftoversOf(prepared, {
      give,
      log: (line) => log.warn({reason: 'left-running'}, line),
    });
    this.#learnServices(this.#config);
    this.#news = new ActionNews({
      node: this.#node,
      log,
      wallMs: () => setup.clocks().wallMs,
      service: (name) => this.#services.get(name),
    });
    this.#runner = createRunner({
      driverFor: (resource) => this.#registry.driverFor(resource),
      runTriggers: (call) => this.#registry.runTriggers(call),
      leftovers: this.#leftovers,
      onProgress: (progress) => {
        this.#news.step(progress);
        this.#loop.give({type: 'plan-progress', progress});
      },
      onResult: (plan, outcome) =>
        this.#loop.give({type: 'plan-result', plan: plan.id, service: plan.service, outcome}),
      onLog: (line) => this.#news.line(line),
    });
    this.#media = new Media({node: this.#node, give, log});
    this.#watchdog = new Watchdog({
      report: (report) => this.#loop.give({type: 'watchdog', report}),
      nowMs: () => performance.now(),
    });
    this.#fencer = new Fencer({
      config: () => this.#config,
      log: (line) => log.warn({reason: 'fencing'}, line),
      give,
    });
    const heed = (hint: Hint): unknown => this.#requests.heed(hint);
    this.#senses = new Senses(this.#node, give, heed);
    this.#beside = new SideProcesses({node: this.#node, options, log});
    this.#arbiter = new Arbiter({node: this.#node, keys: () => this.#keys, give});
    this.#executor = this.#createExecutor();
    this.#peers = new Peers({
      config: this.#config,
      identity: {cluster: this.#config.name, node: this.#node, keys: () => this.#keys},
      log,
      view: () => view(this.#live(), performance.now()),
      handle: (peer, request, exchange) => this.#requests.fromPeer(peer, request, exchange),
      reached: (node) => this.#copies.reached(node),
    });
    this.#tasks = this.#createTasks();
    this.#copies = this.#createCopies();
    this.#requests = this.#createRequests();
    this.#files = this.#createFiles();
  }

  /** Resolves when the daemon is up. Rejects only if the engine could not be created. */
  async start(): Promise<Result<void, StartFailure>> {
    const {options, prepared, log, manager} = this.#setup;
    const ready = (): Requests | null => (this.#engine === null ? null : this.#requests);
    const server = await openControl(options.run, ready);
    if (!server.ok) return server;
    this.#server = server.value;
    await writePid(pidFilePath(options.run), prepared.bootId);
    for (const [line, level] of levelsOf(prepared.findings)) log[level](line);
    this.#media.apply(this.#config);
    this.#arbiter.apply(this.#config);
    this.#beginLife();
    this.#loop.start();
    const watchdog = this.#config.watchdogs.get(this.#node);
    apart('checking the watchdog', () => this.#watchdog.lookForLeft(watchdog));
    atOnce({
      'watching the configuration files': () => this.#files.begin(),
      'configuring the ping targets and the load report': () => this.#senses.apply(this.#config),
      'opening the status file': () => {
        this.#viewFile = new ViewFile(options.state, () => this.#view());
      },
      'notifying the service manager': () =>
        manager.ready(`${this.#node} of cluster ${this.#config.name}`),
    });
    await inTurn({
      'reading the history of tasks': () => this.#tasks.load(),
      'reading the history of copies': () => this.#copies.load(),
    });
    await this.#follow();
    return ok(undefined);
  }

  /** Handles SIGTERM: stops the services, informs the other nodes, and ends the daemon. */
  shutdown(actor: string): void {
    const {log, manager} = this.#setup;
    if (this.#leaving) {
      log.warn(`${actor}: the daemon is already shutting down and is stopping its services`);
      return;
    }
    this.#leaving = true;
    apart('notifying the service manager', () => manager.stopping());
    log.info(`${actor}: stopping the services, then informing the other nodes`);
    orderEnd(actor, {log, orders: this.#orders, give: (input) => this.#loop.give(input)});
    const deadlineMs = shutdownMs(this.#services.values());
    setTimeout(() => {
      log.error(`shutdown timed out after ${deadlineMs} ms: exiting, but services may still run`);
      void this.#end(exitCodes.failed);
    }, deadlineMs).unref();
  }

  /** Handles SIGHUP and `ha daemon reload`. */
  reload(actor: string): ReturnType<ConfFiles['reload']> {
    return this.#files.reload(actor);
  }

  /** Applies a new configuration, first to the components that the engine needs. */
  async #takeOver(
    config: ClusterConfig,
    keys: readonly ClusterKey[],
  ): Promise<readonly string[] | null> {
    if (!this.#loop.give({type: 'reload', config})) return null;
    this.#config = config;
    this.#keys = keys;
    const failed = atOnce({
      'loading the cluster keys': () => this.#auth.replaceKeys(keys),
      'updating the service list': () => this.#learnServices(config),
      'configuring the heartbeat links and disks': () => this.#media.apply(config),
      'configuring the arbiter': () => this.#arbiter.apply(config),
      'configuring the ping targets and the load report': () => this.#senses.apply(config),
    });
    return [...failed, ...(await this.#follow())];
  }

  /** Applies the configuration to the components that the engine does not need. */
  #follow(): Promise<readonly string[]> {
    return inTurn({
      'configuring the connections to the peers': () => this.#peers.apply(this.#config),
      'scheduling the tasks': () => this.#tasks.apply(this.#config),
      'configuring the sync resources': () => this.#copies.apply(),
      'configuring the HTTP port and the alerts': () => this.#beside.apply(this.#config),
    });
  }

  /**
   * Passes the engine's decisions to the executor. After a stall, the engine emits `drain` to have
   * all queued packets read. Service starts are held back until that is done.
   */
  #submit(effects: readonly Effect[], done: (() => void) | undefined): void {
    if (effects.some(({type}) => type === 'drain')) this.#release = this.#runner.hold();
    this.#executor.submit(effects, done);
    for (const effect of effects) {
      if (effect.type !== 'run-plan') continue;
      const service = this.#services.get(effect.plan.service);
      if (service === undefined) continue;
      apart('a probe before a start', () => this.#runner.lookAhead(effect.plan, service));
    }
  }

  #createExecutor(): Executor {
    const {prepared} = this.#setup;
    const ports = this.#effectPorts();
    return new Executor({
      storage: new DiskStorage({
        journal: prepared.journal,
        facts: prepared.store,
        node: this.#node,
        nowMs: () => performance.now(),
      }),
      perform: (effect) => performEffect(effect, ports),
      dropped: (effect, error) => dropEffect(effect, error, ports),
      storageState: (failed, detail) => this.#loop.give({type: 'storage-state', failed, detail}),
    });
  }

  #effectPorts(): EffectPorts {
    return {
      log: this.#setup.log,
      orders: this.#orders,
      runner: this.#runner,
      media: this.#media,
      watchdog: this.#watchdog,
      fencer: this.#fencer,
      arbiter: this.#arbiter,
      selfFence: (method) => this.#fence(method),
      service: (name) => this.#services.get(name),
      give: (input) => this.#loop.give(input),
      drain: () => this.#loop.drain(this.#release),
      exit: (code) => void this.#end(code),
      changed: (text) => {
        this.#viewFile?.changed();
        this.#tasks.changed();
        this.#copies.heard();
        this.#setup.manager.status(text);
      },
    };
  }

  #createTasks(): Tasks {
    const {options, clocks, log} = this.#setup;
    return createTasks({
      node: this.#node,
      state: options.state,
      wallMs: () => clocks().wallMs,
      log: (where, text) => log.info(where, text),
      peer: (node) => this.#peers.get(node),
      engine: () => this.#live(),
      runner: this.#runner,
      driver: this.#registry.tasks,
    });
  }

  #createCopies(): Copies {
    const {options, clocks, log} = this.#setup;
    return createCopies({
      node: this.#node,
      options,
      wallMs: () => clocks().wallMs,
      config: () => this.#config,
      engine: () => this.#live(),
      peer: (node) => this.#peers.get(node),
      reload: (actor) => this.reload(actor),
      log,
      keys: () => this.#keys,
      registry: this.#registry,
      news: this.#news.copies,
      look: (service) => this.#runner.probe(service),
      changed: () => this.#viewFile?.changed(),
    });
  }

  #createFiles(): ConfFiles {
    const {options, log, prepared} = this.#setup;
    return new ConfFiles({
      options,
      log,
      start: prepared,
      config: () => this.#config,
      barrier: (config) => this.#engine && reloadBarrier(this.#engine, config),
      takeOver: (config, keys) => this.#takeOver(config, keys),
      note: this.#note,
      changed: () => this.#viewFile?.changed(),
    });
  }

  #createRequests(): Requests {
    const {life, prepared, clocks, log} = this.#setup;
    return new Requests({
      node: this.#node,
      log,
      orders: this.#orders,
      events: new EventFeed(prepared.journal, this.#news),
      news: this.#news,
      clocks,
      config: () => this.#config,
      view: (about) => this.#view(about),
      identity: () => ({cluster: this.#config.name, node: this.#node, ...life}),
      give: (input, done) => this.#loop.give(input, done),
      registry: this.#registry,
      peer: (node) => this.#peers.get(node),
      tasks: this.#tasks,
      copies: this.#copies,
      rehearse: (order) => rehearse(this.#live(), order),
      reload: (actor) => this.reload(actor),
      drill: (order, actor) => {
        const note = (detail: string): void => this.#note({reason: 'drill', detail});
        return this.#media.drill(order, actor, note);
      },
    });
  }

  #beginLife(): void {
    const {prepared, clocks, log} = this.#setup;
    const {nowMs, wallMs} = clocks();
    for (const entry of prepared.alarms)
      log.error({reason: entry.cause.reason}, entry.cause.detail);
    const {engine, effects} = createEngine({
      config: this.#config,
      node: this.#node,
      incarnation: prepared.facts.incarnation,
      nonce: randomBytes(4).readUInt32BE(),
      bootId: prepared.bootId,
      facts: {services: prepared.facts.services, node: prepared.facts.nodeFacts},
      leftovers: this.#leftovers.kinds(),
      load: loadFor(this.#config),
      auth: this.#auth,
      wallOffsetMs: wallMs - nowMs,
      nowMs,
    });
    if (prepared.former?.differs === true) doubtUnheard(engine);
    this.#engine = engine;
    const alarms: readonly Effect[] = prepared.alarms.map((entry) => ({type: 'record', entry}));
    this.#executor.submit([...alarms, ...effects]);
    this.#leftovers.begin();
  }

  /** Writes a record to the journal about an event outside of the engine, such as a reload. */
  readonly #note: ConfFilesPorts['note'] = (cause, data = {}, kind = 'config') => {
    const atMs = this.#setup.clocks().nowMs;
    const entry = {kind, service: null, node: this.#node, atMs, cause, data} as const;
    this.#executor.submit([{type: 'record', entry}]);
  };

  /** Returns the status of the cluster. `about` limits it to one service. */
  #view(about?: ServiceName): DaemonView {
    const {life, clocks} = this.#setup;
    const shown = view(this.#live(), performance.now(), about);
    return daemonView(this.#files.withAlarm(shown), {
      life,
      config: this.#config,
      wallMs: clocks().wallMs,
      loopLag: this.#loop.lag,
      drops: {'queue-full': this.#loop.refusedCount, 'peer-refused': this.#peers.refusedCount},
      mediaPids: this.#media.pids(),
      resources: this.#labels.get(),
      tasks: [...this.#tasks.views(), ...this.#copies.schedules()],
      faultCount: this.#setup.boundary.faultCount,
      ...this.#copies.shown(about),
    });
  }

  #live(): Engine {
    if (this.#engine === null) throw new Error('the engine was used before it was created');
    return this.#engine;
  }

  #fence(method: WatchdogConfig['selfFence']): void {
    const order = this.#config.watchdogs.get(this.#node);
    endNode(method, {...this.#setup, order, watchdog: this.#watchdog});
  }

  #learnServices(config: ClusterConfig): void {
    for (const service of config.services) this.#services.set(service.name, service);
    this.#labels.drop();
  }

  async #end(code: number): Promise<void> {
    if (this.#ended) return;
    this.#ended = true;
    const {log, manager, onEnd} = this.#setup;
    apart('notifying the service manager', () => manager.stopping());
    const late = new Promise<void>((resolve) => {
      setTimeout(resolve, closeMsMax);
    });
    await inTurn({
      'closing everything': () => Promise.race([this.#closeAll(), late]),
      'reporting the end': () => log.info(`this daemon ended with exit code ${code}`),
    });
    onEnd(code);
  }

  async #closeAll(): Promise<void> {
    const {options, prepared, manager} = this.#setup;
    const {journal, store, actions, lock} = prepared;
    await closeInTurn([this.#leftovers, this.#news]);
    // A start in progress is rolled back, because no daemon would manage the half-started service.
    if (this.#runner.counts().running > 0) await closeInTurn([this.#runner]);
    this.#loop.stop();
    await closeInTurn([
      this.#beside,
      this.#files,
      this.#tasks,
      this.#copies,
      this.#registry.arrays,
      this.#senses,
    ]);
    await closeInTurn([this.#executor, this.#fencer, this.#watchdog, this.#arbiter, this.#media]);
    await closeInTurn([this.#viewFile, this.#peers]);
    await inTurn({'closing the control socket': () => this.#server?.close()});
    await closeInTurn([journal, store, actions]);
    await inTurn({
      'removing the pid file': () => removePid(pidFilePath(options.run)),
      'closing the connection to the service manager': () => manager.close(),
    });
    lock.release();
  }
}
