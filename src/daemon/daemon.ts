/**
 * Connects the engine with the clocks, the sockets, the disk and the child processes. The engine
 * makes all decisions, and this class carries them out.
 */

import type {DaemonView} from '../operator/control/daemon-view.ts';
import {performance} from 'node:perf_hooks';
import {Watchdog} from '../arbitration/io/watchdog.ts';
import type {UnixServer} from '../operator/control/io/unix-server.ts';
import {renamesBetween} from '../config/service/renames.ts';
import type {ClusterConfig, WatchdogConfig} from '../config/types.ts';
import {exitCodes} from '../base/common/exit-codes.ts';
import {apart} from '../base/host/faults.ts';
import {admit, newNames, nextDueMs, step, view} from '../engine/index.ts';
import {hasStalled} from '../engine/turn/stall.ts';
import {proposalView} from '../engine/status/change-view.ts';
import type {Effect, Engine, Input} from '../engine/index.ts';
import {mayChangeRebuild} from '../engine/status/work-view.ts';
import type {GuardReport} from '../guard/types.ts';
import {HmacAuthenticator} from '../heartbeat/io/hmac-auth.ts';
import type {ClusterKey} from '../base/host/key-file.ts';
import type {NodeName, ServiceName} from '../base/common/ids.ts';
import type {NewNames} from '../base/common/new-names.ts';
import {ok, type Result} from '../base/common/result.ts';
import type {Applier} from './apply/applier.ts';
import {createApplier} from './apply/create.ts';
import {daemonView} from './requests/daemon-view.ts';
import {createExecutor} from './loop/create-executor.ts';
import type {EffectPorts} from './loop/effects.ts';
import type {Executor} from './loop/executor.ts';
import {Fencer} from './node/fencer.ts';
import {levelsOf} from './log/findings-text.ts';
import {atOnce, closeInTurn, inTurn} from './process/in-turn.ts';
import {dryRunCode, feedOnDemand, type Feed} from './requests/lazy.ts';
import {pidFilePath, removePid, writePid} from './start/instance-lock.ts';
import {createLocalServices, type LocalServices} from './node/local-services.ts';
import {Loop} from './loop/loop.ts';
import {Media} from './node/media.ts';
import {Orders} from './loop/waiting-clients.ts';
import type {PatchingPorts} from './patch/patching.ts';
import type {DaemonSetup} from './setup.ts';
import {Peers} from './peers/peers.ts';
import {TokenExchange} from './peers/token-exchange.ts';
import {openControl} from './requests/open-control.ts';
import {ReaderTurns} from './requests/reader-turns.ts';
import {Requests} from './requests/requests.ts';
import type {Copies} from './sync/copies.ts';
import {createCopies} from './sync/create.ts';
import {ConfFiles, type ConfFilesPorts} from './reload/conf-files.ts';
import {createTasks, type NodeTasks} from './tasks/create-tasks.ts';
import {loadFor, Senses} from './node/system-watch.ts';
import {endNode} from './node/self-fence.ts';
import {SideProcesses} from './node/side-processes.ts';
import {createShutdown, type Shutdown} from './shutdown.ts';
import {startEngine} from './start/start-engine.ts';
import type {StartFailure} from './process/start-failure.ts';
import {ViewFile} from './saved-state/view-file.ts';
import {createPatch, type NodePatch} from './patch/on-demand.ts';

export class Daemon {
  readonly #setup: DaemonSetup;
  readonly #node: NodeName;
  readonly #orders = new Orders();
  readonly #loop: Loop;
  readonly #executor: Executor;
  readonly #services: LocalServices;
  #release: () => void = () => undefined;
  readonly #media: Media;
  readonly #watchdog: Watchdog;
  readonly #fencer: Fencer;
  readonly #senses: Senses;
  readonly #sideProcesses: SideProcesses;
  readonly #peers: Peers;
  readonly #tokens: TokenExchange;
  readonly #tasks: NodeTasks;
  readonly #copies: Copies;
  readonly #applier: Applier;
  readonly #auth: HmacAuthenticator;
  readonly #turns = new ReaderTurns();
  readonly #events: Feed;
  readonly #requests: Requests;
  readonly #patch: NodePatch;
  #config: ClusterConfig;
  #keys: readonly ClusterKey[];
  #engine: Engine | null = null;
  /** What the guard has reported before the engine exists. */
  readonly #guardReports: GuardReport[] = [];
  /** Resolves when the engine has saved what follows from the configuration in force. */
  #saved = Promise.resolve();
  #server: UnixServer | null = null;
  #viewFile: ViewFile | null = null;
  readonly #files: ConfFiles;
  readonly #shutdown: Shutdown;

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
    this.#services = this.#createServices();
    this.#media = new Media({node: this.#node, keys: () => this.#keys, give, log});
    this.#watchdog = new Watchdog({
      report: (report) => this.#loop.give({type: 'watchdog', report}),
      nowMs: () => performance.now(),
    });
    this.#fencer = new Fencer({
      config: () => this.#config,
      log: (line) => log.warn({reason: 'fencing'}, line),
      give,
    });
    this.#senses = new Senses(this.#node, give, (hint) => {
      this.#services.announcements.announcer.heed(hint);
      this.#requests.heed(hint);
    });
    this.#tokens = new TokenExchange({...this.#sharedPorts(), conf: options.conf});
    const beside = {...this.#sharedPorts(), options, tokens: this.#tokens};
    this.#sideProcesses = new SideProcesses(beside, prepared.bootId);
    this.#executor = createExecutor(prepared, this.#effectPorts(), options.state);
    this.#peers = new Peers({
      config: this.#config,
      identity: {cluster: this.#config.name, node: this.#node, keys: () => this.#keys},
      log,
      heard: (node) => this.#engine?.peers.get(node),
      handle: (peer, request, exchange) => this.#requests.fromPeer(peer, request, exchange),
      turnedAway: (node) => give({type: 'turned-away', node}),
      reached: (node) => {
        this.#copies.reached(node);
        this.#services.wake.reached(node);
        this.#applier.look();
        this.#tokens.poll();
      },
    });
    this.#tasks = this.#createTasks();
    this.#copies = this.#createCopies();
    this.#applier = this.#createApplier();
    this.#events = feedOnDemand(prepared.journal, this.#services.news, this.#turns);
    const ports = this.#requestPorts();
    this.#requests = new Requests(ports);
    this.#patch = createPatch(ports, {...options, bootId: prepared.bootId, note: this.#note});
    this.#files = this.#createFiles();
    this.#shutdown = createShutdown({
      log,
      manager: setup.manager,
      orders: this.#orders,
      give,
      services: () => this.#services.known.values(),
      closeAll: () => this.#closeAll(),
      onEnd: setup.onEnd,
    });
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
    await inTurn({'finding the guard': () => this.#services.guard.open(this.#config)});
    await inTurn({'finding the HTTP port': () => this.#sideProcesses.open(this.#config)});
    this.#media.apply(this.#config);
    this.#startEngine();
    const carry = (): void => this.#carryRecords(newNames(this.#live()));
    apart('transferring the records of renamed services', carry);
    this.#loop.start();
    const watchdog = this.#config.watchdogs.get(this.#node);
    apart('checking the watchdog', () => this.#watchdog.lookForLeft(watchdog));
    atOnce({
      'watching the configuration files': () => this.#files.begin(),
      'reading the history of the files': () => this.#applier.begin(prepared.former === null),
      'configuring the ping targets and the load report': () => this.#senses.apply(this.#config),
      'opening the status file': () =>
        void (this.#viewFile = new ViewFile(options.state, () => this.#view())),
      'notifying the service manager': () =>
        manager.ready(`${this.#node} of cluster ${this.#config.name}`),
    });
    await inTurn({
      'reading the history of tasks': () => this.#tasks.load(),
      'reading the replication history': () => this.#copies.load(),
      'transferring the history of renamed services': carry,
    });
    await this.#follow();
    this.#patch.start();
    return ok(undefined);
  }

  /** Handles SIGTERM: stops the services, informs the other nodes, and ends the daemon. */
  shutdown(actor: string): void {
    this.#shutdown.begin(actor);
  }

  /** Handles SIGHUP and `ha daemon reload`. */
  reload(actor: string): ReturnType<ConfFiles['reload']> {
    return this.#applier.around(actor, () => this.#files.reload(actor));
  }

  /** Applies a new configuration. The components that the engine depends on get it first. */
  #applyConfig(
    config: ClusterConfig,
    keys: readonly ClusterKey[],
  ): Promise<readonly string[]> | null {
    const {promise, resolve} = Promise.withResolvers<void>();
    if (!this.#loop.give({type: 'reload', config}, resolve)) return null;
    this.#saved = promise;
    const renames = new Map(renamesBetween(this.#config, config).map(({from, to}) => [from, to]));
    this.#config = config;
    this.#setup.formatLog(config);
    const failed = atOnce({
      'loading the cluster keys': () => this.#useKeys(keys),
      'transferring the records of renamed services': () => this.#carryRecords(renames),
      'updating the service list': () => this.#services.apply(config),
      'configuring the heartbeat links and stores': () => this.#media.apply(config),
      'configuring the ping targets and the load report': () => this.#senses.apply(config),
    });
    return this.#follow().then((more) => [...failed, ...more]);
  }

  #useKeys(keys: readonly ClusterKey[]): void {
    this.#keys = keys;
    this.#auth.replaceKeys(keys);
  }

  #carryRecords(names: NewNames): void {
    this.#tasks.rename(names);
    this.#copies.rename(names);
  }

  /** Applies the configuration to the components that the engine does not need. */
  #follow(): Promise<readonly string[]> {
    return inTurn({
      'starting the guard': () => this.#services.guard.apply(this.#config),
      'configuring the connections to the peers': () => this.#peers.apply(this.#config),
      'following the clients': () => this.#services.wake.apply(),
      'scheduling the tasks': () => this.#tasks.apply(),
      'configuring the sync resources': () => this.#copies.apply(),
      'comparing the files with the other nodes': () => this.#applier.look(),
      'fetching the HTTP tokens': () => this.#tokens.poll(),
      'configuring the HTTP port and the alerts': () => this.#sideProcesses.apply(this.#config),
      "setting the service manager's watchdog": () => this.#setup.manager.follow(this.#config),
    });
  }

  /**
   * Passes the engine's decisions to the executor. After a stall, the engine emits `drain` to have
   * all queued packets read. Service starts are held back until that is done.
   */
  #submit(effects: readonly Effect[], done: (() => void) | undefined): void {
    if (effects.some(({type}) => type === 'drain')) this.#release = this.#services.runner.hold();
    this.#executor.submit(effects, done);
    apart('announcing addresses', () => this.#services.announcements.follow());
    apart('tracking the readiness of the peers', () => this.#requests.checks.heed());
    apart('following the clients', () => this.#services.wake.heed(effects));
    apart('informing the HTTP port', () => this.#sideProcesses.heed(effects));
    for (const one of effects) if (one.type === 'run-plan') this.#services.lookAhead(one.plan);
  }

  #createServices(): LocalServices {
    const {options, prepared, identity} = this.#setup;
    return createLocalServices({
      ...this.#sharedPorts(),
      options,
      prepared,
      inForce: () => this.#files.inForce.files.facts,
      engine: () => this.#engine,
      copies: () => this.#copies,
      peer: (node) => this.#peers.get(node),
      give: (input) =>
        this.#loop.give(input, mayChangeRebuild(input) ? () => this.#copies.heard() : undefined),
      record: (entry) => this.#executor.submit([{type: 'record', entry}]),
      guard: {
        setup: {run: options.run, state: options.state, version: identity.version},
        lease: () => ({engine: this.#engine!, slots: this.#media.lastRead, keys: this.#keys}),
        addressesOf: (node) => this.#peers.addressesOf(node),
        report: (report) => {
          if (this.#engine === null) this.#guardReports.push(report);
          else this.#loop.give({type: 'guard', report});
        },
      },
    });
  }

  #effectPorts(): EffectPorts {
    const give = (input: Input): boolean => this.#loop.give(input);
    return {
      log: this.#setup.log,
      orders: this.#orders,
      runner: this.#services.runner,
      media: this.#media,
      watchdog: this.#watchdog,
      guard: this.#services.guard,
      fencer: this.#fencer,
      selfFence: (method) => this.#fence(method),
      service: (name) => this.#services.known.get(name),
      useConfig: (digest) => this.#files.use(digest),
      runCommand: (effect) => this.#services.runCommand(effect),
      adopt: (effect) => this.#services.adopt(effect),
      expectStart: this.#services.expectStart,
      poolers: this.#services.poolers,
      tryTransfers: (asked) => this.#copies.tryTransfers(asked),
      give,
      drain: () => this.#loop.drain(this.#release),
      exit: (code) => void this.#shutdown.end(code),
      changed: (text) => {
        this.#viewFile?.changed();
        this.#tasks.changed();
        this.#copies.heard();
        this.#setup.manager.status(text);
      },
    };
  }

  #createTasks(): NodeTasks {
    const {options, log} = this.#setup;
    return createTasks({
      ...this.#sharedPorts(),
      state: options.state,
      log: (where, text) => log.info(where, text),
      runner: this.#services.runner,
      asStarted: this.#services.known.asStarted,
      driver: this.#services.registry.tasks,
      alarmsChanged: () => this.#copies.heard(),
    });
  }

  #createCopies(): Copies {
    return createCopies({
      ...this.#sharedPorts(),
      options: this.#setup.options,
      keys: () => this.#keys,
      proposed: () => this.#files.proposed?.config ?? null,
      files: () => this.#applier,
      registry: this.#services.registry,
      give: (input) => this.#loop.give(input),
      news: this.#services.news.copies,
      readClocks: () => ({
        ...this.#setup.clocks(),
        incarnation: this.#setup.prepared.facts.incarnation,
      }),
      noteClock: (cause, data) => this.#note(cause, data, 'clock'),
      journalSeq: () => this.#setup.prepared.journal.lastSeq,
      taskAlarms: () => this.#tasks.alarms(),
      recheck: (service) => this.#requests.probe(service, 'sync'),
      look: (service) => this.#services.runner.probe(this.#services.known.asStarted(service)),
    });
  }

  #createApplier(): Applier {
    return createApplier({
      ...this.#sharedPorts(),
      place: this.#setup.options,
      files: () => this.#files,
      registry: this.#services.registry,
      note: (cause, data) => this.#note(cause, data),
    });
  }

  #sharedPorts() {
    return {
      orders: this.#orders,
      node: this.#node,
      log: this.#setup.log,
      wallMs: () => this.#setup.clocks().wallMs,
      config: () => this.#config,
      engine: () => this.#live(),
      requests: (): Requests => this.#requests,
      peer: (node: NodeName) => this.#peers.get(node),
      reload: (actor: string) => this.reload(actor),
      changed: () => this.#viewFile?.changed(),
    };
  }

  #createFiles(): ConfFiles {
    const {options, log, prepared} = this.#setup;
    return new ConfFiles({
      options,
      log,
      start: prepared,
      saved: () => this.#saved,
      config: () => this.#config,
      admit: (config) => admit(config, this.#live()),
      takeOver: (config, keys) => this.#applyConfig(config, keys),
      propose: (config, keys) => {
        if (!this.#loop.give({type: 'propose', config})) return false;
        apart('loading the cluster keys', () => this.#useKeys(keys));
        apart('recording the loaded files', () => this.#copies.noteLoaded());
        return true;
      },
      proposal: () => proposalView(this.#live()).proposal,
      note: this.#note,
      changed: () => this.#viewFile?.changed(),
    });
  }

  #requestPorts(): PatchingPorts {
    const {identity, clocks} = this.#setup;
    return {
      ...this.#sharedPorts(),
      events: this.#events,
      turns: this.#turns,
      news: this.#services.news,
      clocks,
      view: (about) => ({...this.#view(about), hasStalled: hasStalled(this.#live())}),
      identity: () => ({cluster: this.#config.name, node: this.#node, ...identity}),
      give: (input, done) => this.#loop.give(input, done),
      registry: this.#services.registry,
      tasks: this.#tasks,
      tokens: this.#tokens,
      wake: this.#services.wake,
      copies: this.#copies,
      applier: this.#applier,
      patch: () => this.#patch,
      rehearse: (command) => dryRunCode.get().rehearse(this.#live(), command),
      drill: (command, actor) => {
        if (!('fault' in command)) {
          this.#loop.give({type: 'drill', forMs: command.forMs}, () => undefined);
          return {exit: exitCodes.done, text: ''};
        }
        const note = (detail: string): void => this.#note({reason: 'drill', detail});
        if (command.fault === 'pause') this.#setup.manager.allowPause(command.forMs);
        const begun = this.#media.drill(command, actor, note);
        if (begun.exit === 0) this.#orders.noteDrill(this.#node, actor, command.forMs);
        return begun;
      },
    };
  }

  #startEngine(): void {
    const {prepared, clocks, log} = this.#setup;
    const {leftovers} = this.#services;
    const config = this.#config;
    for (const {cause} of prepared.alarms) log.error({reason: cause.reason}, cause.detail);
    const found = {config, leftovers: leftovers.kinds(), load: loadFor(config), auth: this.#auth};
    const {engine, effects} = startEngine(
      prepared,
      {...found, guard: this.#guardReports},
      clocks(),
    );
    this.#engine = engine;
    this.#saved = new Promise((resolve) => this.#executor.submit(effects, resolve));
    leftovers.begin();
  }

  /** Writes a record to the journal about an event outside of the engine, such as a reload. */
  readonly #note: ConfFilesPorts['note'] = (cause, data = {}, kind = 'config') => {
    const atMs = this.#setup.clocks().nowMs;
    const entry = {kind, service: null, node: this.#node, atMs, cause, data} as const;
    this.#executor.submit([{type: 'record', entry}]);
  };

  /** Returns the status of the cluster. `about` limits it to one service. */
  #view(about?: ServiceName): DaemonView {
    const {identity, clocks} = this.#setup;
    const shown = view(this.#live(), performance.now(), about);
    return daemonView(this.#applier.withAlarms(this.#files.withAlarm(shown)), {
      identity,
      config: this.#config,
      wallMs: clocks().wallMs,
      loopLag: this.#loop.lag,
      drops: {'queue-full': this.#loop.refusedCount, 'peer-refused': this.#peers.refusedCount},
      alarms: [this.#peers, this.#sideProcesses, this.#tasks].flatMap((one) => one.alarms(shown)),
      mediaPids: this.#media.pids(),
      resources: this.#services.labels(),
      tasks: [...this.#tasks.views(), ...this.#copies.schedules()],
      patch: this.#patch.view(),
      applying: this.#applier.work(),
      knownConnections: this.#services.wake.counts(),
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

  async #closeAll(): Promise<void> {
    const {options, prepared, manager} = this.#setup;
    const {journal, store, actions, lock} = prepared;
    await this.#services.endActions();
    this.#loop.stop();
    await closeInTurn([this.#patch, this.#sideProcesses, this.#tokens, this.#files, this.#applier]);
    await closeInTurn([this.#tasks, this.#copies, this.#services.registry, this.#senses]);
    await closeInTurn([this.#executor, this.#fencer, this.#watchdog, this.#media]);
    await closeInTurn([this.#services.guard, this.#viewFile, this.#peers, this.#events]);
    await inTurn({'closing the control socket': () => this.#server?.close()});
    await closeInTurn([journal, store, actions]);
    await inTurn({
      'removing the pid file': () => removePid(pidFilePath(options.run)),
      'closing the connection to the service manager': () => manager.close(),
    });
    lock.release();
  }
}
