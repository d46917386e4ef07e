/** The guard and its two helper processes on a simulated machine. They outlive their daemon. */

import {plansParallelMax} from '../../../base/common/limits.ts';
import {PlanRunner} from '../../../failover/run/runner.ts';
import type {GuardHost} from '../../../guard/host.ts';
import {
  watchLeases,
  type WatcherPorts,
  type WatchInstructions,
} from '../../../guard/lease-watcher.ts';
import type {
  FromLeaseWatcher,
  FromStopHelper,
  Hello,
  ToStopHelper,
} from '../../../guard/messages.ts';
import type {Child} from '../../../guard/messages.ts';
import {storeRequest, type LeaseRequestInstructions} from '../../../guard/lease-request.ts';
import {GuardProcess} from '../../../guard/process.ts';
import type {Connection} from '../../../guard/process-ports.ts';
import {sharedSize, type SharedMemory} from '../../../guard/renewals.ts';
import {serveStops, type StopInstructions} from '../../../guard/stop-helper.ts';
import type {GuardConnection} from '../../../guard/supervisor-ports.ts';
import type {GuardConnectionListener} from '../../../guard/supervisor.ts';
import type {SharedDisk} from '../disk.ts';
import type {Life} from '../life.ts';
import type {Machine} from '../machine.ts';
import {SimScripts} from '../scripts.ts';
import {watchDisk, writeRequest} from './disks.ts';
import type {SimProcess} from './process.ts';

/** What a guard needs from its machine. */
export interface GuardMachine {
  readonly machine: Machine;
  readonly stores: readonly SharedDisk[];
  spawn(): SimProcess;
  hostOf(life: Life): GuardHost;
}

export const version = 'simulated';
/** How long a helper process takes to load its code, ms. */
const loadMs = 300;
/** How long the stop helper waits for a start that it has ended, ms. */
const dyingMs = 50;

export class SimGuard {
  readonly process: SimProcess;
  readonly #pid: number;
  readonly #guard: GuardProcess;
  readonly #memory = memoryOf(new Float64Array(sharedSize));
  readonly #watchers = new Set<SimProcess>();
  #daemon: Connection | null = null;

  constructor(on: GuardMachine, pid: number) {
    const process = on.spawn();
    this.process = process;
    this.#pid = pid;
    this.#guard = new GuardProcess({
      host: on.hostOf(process),
      version,
      shared: {memory: this.#memory, place: {fd: 0, file: ''}},
      deadMan: (_ms, work) => work(),
      startStopHelper: (listener) =>
        startStopHelper(on, (message) => process.event(() => listener.hear(message))),
      startLeaseWatcher: (listener) => {
        const life = on.spawn();
        this.#watchers.add(life);
        const say = (message: FromLeaseWatcher) => process.event(() => listener.hear(message));
        return {
          tell: (order) =>
            life.later(loadMs, () =>
              watch(order as WatchInstructions | LeaseRequestInstructions, on, {life, say}),
            ),
          kill: () => {
            this.#watchers.delete(life);
            life.kill();
          },
        };
      },
      exit: () => this.kill(),
    });
  }

  /** Connects the daemon that runs in `life`. A guard that is not paused greets at once. */
  connect(life: Life, listener: GuardConnectionListener): GuardConnection {
    const daemon: Connection = {
      say(message) {
        if ('hello' in message) line.hello = message.hello;
        else life.event(() => listener.hear(line, message));
      },
      close: () => life.event(() => listener.closed(line)),
    };
    const line: GuardConnection & {hello: Hello | null} = {
      pid: this.#pid,
      hello: null,
      memory: this.#memory,
      send: (message) => this.process.event(() => this.#guard.hear(message)),
      kill: () => this.kill(),
      close: () => this.process.event(() => this.#guard.closed(daemon)),
    };
    this.#daemon = daemon;
    this.process.event(() => this.#guard.accept(daemon));
    return line;
  }

  /** The stops that have begun still run to their end. */
  kill(): void {
    if (!this.process.isAlive) return;
    this.process.kill();
    for (const watcher of this.#watchers) watcher.kill();
    this.#daemon?.close();
  }
}

export function memoryOf(numbers: Float64Array): SharedMemory {
  return {
    read(at, into) {
      into.set(numbers.subarray(at, at + into.length));
      return true;
    },
    write(at, from) {
      numbers.set(from, at);
      return true;
    },
  };
}

function startStopHelper(
  on: GuardMachine,
  say: (message: FromStopHelper) => void,
): Child<ToStopHelper> {
  const life = on.spawn();
  const scripts = new SimScripts({
    life,
    holdings: on.machine.holdings,
    onScript: () => undefined,
    failsTrigger: () => false,
    isRecorded: false,
  });
  let hear: (message: ToStopHelper) => void;
  life.later(loadMs, () => {
    hear = serveStops({
      createRunner: (listeners) =>
        new PlanRunner({
          ...listeners,
          runtime: life,
          driverFor: () => scripts,
          runTriggers: (call) => scripts.runTriggers(call),
          parallelMax: plansParallelMax,
        }),
      unpack: (parcel) => parcel as StopInstructions,
      endStarts({name}, done) {
        const starting = on.machine.resourcesOf(name).filter((one) => one.running('start') > 0);
        for (const resource of starting) resource.endLeft();
        life.later(starting.length > 0 ? dyingMs : 0, () =>
          done(starting.every((one) => one.running('start') === 0)),
        );
      },
      say,
    });
  });
  return {tell: (message) => life.later(0, () => hear(message)), kill: () => life.kill()};
}

function watch(
  order: WatchInstructions | LeaseRequestInstructions,
  {stores: disks}: GuardMachine,
  {life, say}: {readonly life: SimProcess; readonly say: (message: FromLeaseWatcher) => void},
): void {
  const {node, config} = order;
  const peers = config.nodes.filter((peer) => peer !== node);
  const ports: WatcherPorts = {
    timers: life,
    readDisk({id}, listener) {
      const disk = disks.find((one) => one.config.id === id)!;
      watchDisk(disk, {node, peers, process: life}, listener);
    },
    say,
  };
  if ('slots' in order) return watchLeases(order, ports);
  storeRequest(order, {
    ...ports,
    writeRequest({id}, done) {
      const disk = disks.find((one) => one.config.id === id);
      if (disk !== undefined) writeRequest(disk, {node, process: life}, done);
    },
  });
}
