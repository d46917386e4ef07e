/**
 * Runs the tasks of the services on this node, when they are due or when an operator starts them.
 * The other nodes are informed of each run, so that no task runs twice after its service has moved.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import type {AnyTask} from '../../drivers/task/type.ts';
import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import type {PeerClient} from '../../operator/control/io/peer-client.ts';
import {runDetailCharsMax} from '../../operator/control/text-limits.ts';
import {printable} from '../../base/host/output.ts';
import {taskLabel, type TaskDriver} from '../../drivers/task/driver.ts';
import {unmetOf} from '../../failover/conditions.ts';
import {historyFileName} from '../../failover/io/run-history.ts';
import type {RunEnd} from '../../failover/io/scheduler.ts';
import type {ServiceProbe} from '../../failover/types.ts';
import type {AlarmView} from '../../state/view.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ResourceId, ServiceName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';
import type {JobRun, TaskView} from '../../base/common/schedule/types.ts';
import type {NewNames} from '../../base/common/new-names.ts';
import {taskAlarm} from './task-alarm.ts';
import {Timetable, type Entry} from './timetable.ts';
import {askPeer, dataOf} from '../peers/ask-peer.ts';
import {Deadline} from '../../base/os/deadline.ts';

/**
 * Maximum number of tasks that run at the same time, for all services together. The limit keeps
 * tasks from delaying the start of a service.
 */
export const taskRunsParallelMax = limits.running.tasks.most;
/**
 * After a takeover, tasks wait up to this many ms for the peers to report when each task last ran.
 */
const askPeersMs = 2_000;

export interface TaskPorts {
  readonly node: NodeName;
  readonly state: string;
  readonly wallMs: () => number;
  readonly driver: Pick<TaskDriver, 'run'>;
  /**
   * True if the service runs on this node, and no start or stop of the service is running or
   * waiting.
   */
  mayRun(service: ServiceName): boolean;
  epochOf(service: ServiceName): number;
  /** The last probe of the service. Null if there is none yet. */
  lastLook(service: ServiceName): ServiceProbe | null;
  /** Probes the service now. */
  look(service: ServiceConfig): Promise<ServiceProbe>;
  log(line: {readonly service: ServiceName; readonly rid: ResourceId}, text: string): void;
  /** The client for another node. Null if there is no connection to it. */
  peer(node: NodeName): PeerClient | null;
  /** Called when they may have. An alarm that only time raises is told within a minute. */
  readonly alarmsChanged?: () => void;
}

interface Task extends Entry {
  readonly rid: ResourceId;
  readonly resource: AnyTask;
  /** Since when this daemon knows it. */
  readonly knownMs: number;
}

export class Tasks {
  readonly #ports: TaskPorts;
  readonly #timetable: Timetable<Task>;
  readonly #closing = new AbortController();
  #tasks: readonly Task[] = [];
  /**
   * When a service has started here, this node asks its peers when the service's tasks last ran, so
   * that no task runs twice. This map says for each service whether the answers are still awaited.
   * A service has no entry until the question is sent.
   */
  readonly #learned = new Map<ServiceName, 'asking' | 'done'>();
  /** Why a due task must wait, by task id. Each reason is logged once. */
  readonly #toldHeld = new Map<string, string>();
  /**
   * The ids of tasks that an operator has just started by hand. Their conditions were checked when
   * the command was accepted, so the run itself skips that check.
   */
  readonly #cleared = new Set<string>();

  constructor(ports: TaskPorts) {
    this.#ports = ports;
    this.#timetable = new Timetable<Task>({
      ...ports,
      fileName: historyFileName,
      entries: () => this.#eligible(),
      begin: (task, begunMs) => this.#begin(task, begunMs),
      heldBack: (task) => this.#heldBack(task),
      log: ({service, rid}, text) => ports.log({service: service.name, rid}, text),
      parallelMax: taskRunsParallelMax,
    });
  }

  async load(): Promise<void> {
    await this.#timetable.history.load();
  }

  rename(names: NewNames): void {
    this.#timetable.history.rename(names);
  }

  apply(config: ClusterConfig): void {
    const known = new Map(this.#tasks.map(({id, knownMs}) => [id, knownMs]));
    this.#tasks = config.services.flatMap((service) =>
      service.resources
        .filter((one) => one.type === 'task' || one.type === 'task.container')
        .filter(({disabled}) => !disabled)
        .map((resource) => ({
          id: jobOf(service.name, resource.rid),
          rid: resource.rid,
          schedule: resource.schedule,
          service,
          resource,
          knownMs: known.get(jobOf(service.name, resource.rid)) ?? this.#ports.wallMs(),
        })),
    );
    this.changed();
    this.#tellAlarms();
  }

  /** Call this when a service has started or stopped here. */
  changed(): void {
    if (this.#tasks.length > 0) this.#timetable.changed();
  }

  /** Runs a task for an operator, and returns the result of the run. */
  async run(
    service: ServiceName,
    rid: ResourceId,
    {dryRun}: {readonly dryRun: boolean} = {dryRun: false},
  ): Promise<{readonly exit: number; readonly text: string}> {
    const task = this.#tasks.find((one) => one.id === jobOf(service, rid));
    if (task === undefined) {
      const own = this.#tasks.filter((one) => one.service.name === service);
      const known = own.map(({resource}) => resource.rid).join(', ') || 'none';
      return {exit: exitCodes.noSuch, text: `no task ${rid} in ${service} (its tasks: ${known})`};
    }
    const refusal = this.#refusalOf(task);
    if (refusal !== null) return refusal;
    if (dryRun) {
      const call = taskLabel(task.resource);
      return {exit: exitCodes.done, text: `would run on ${this.#ports.node}: ${call}`};
    }
    const unmet = await this.#unmet(task);
    if (unmet !== null) return {exit: exitCodes.failed, text: `${rid} cannot run now: ${unmet}`};
    // Check again after the probe. While it ran, the scheduler may have started the task, or the
    // service may have stopped.
    const late = this.#refusalOf(task);
    if (late !== null) return late;
    this.#cleared.add(task.id);
    const {ok, detail} = await this.#timetable.scheduler.runNow(task);
    return {exit: ok ? exitCodes.done : exitCodes.failed, text: detail};
  }

  /** Returns why the task can not begin now, or null if it can. */
  #refusalOf({id, service, resource}: Task): {readonly exit: number; readonly text: string} | null {
    if (!this.#ports.mayRun(service.name)) {
      const {node} = this.#ports;
      const text = `${service.name} is not running on ${node}, or is being started or stopped`;
      return {exit: exitCodes.failed, text};
    }
    if (!this.#timetable.scheduler.isRunning(id)) return null;
    return {exit: exitCodes.busy, text: `${resource.rid} of ${service.name} is already running`};
  }

  /** Call this when another node has run the task. */
  note(job: string, run: JobRun): void {
    this.#timetable.history.note(job, run);
    this.changed();
  }

  views(): readonly TaskView[] {
    return this.#tasks.map((task) => ({...this.#heldView(task), ...this.#timetable.viewOf(task)}));
  }

  /** Only the node that runs a service has asked all others for their runs. */
  alarms(): readonly AlarmView[] {
    const {history} = this.#timetable;
    const nowMs = this.#ports.wallMs();
    return this.#tasks
      .filter(({service}) => this.#learned.get(service.name) === 'done')
      .flatMap((task) => {
        const runs = {last: history.lastOf(task.id), result: history.lastResultOf(task.id)};
        return taskAlarm(task, runs, nowMs) ?? [];
      });
  }

  /** Ends the running tasks. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.#timetable.close();
  }

  #heldView(task: Task): Pick<TaskView, 'held'> {
    const held = this.#ports.mayRun(task.service.name) ? this.#heldBy(task) : null;
    return held === null ? {} : {held};
  }

  /** Returns why the task must wait, according to the last probe. Logs each reason once. */
  #heldBack(task: Task): string | null {
    const held = this.#heldBy(task);
    if (held === null) this.#toldHeld.delete(task.id);
    else if (this.#toldHeld.get(task.id) !== held) {
      this.#toldHeld.set(task.id, held);
      const where = {service: task.service.name, rid: task.resource.rid};
      this.#ports.log(where, `the task is due, but cannot run now: ${held}`);
    }
    return held;
  }

  #heldBy({service, resource}: Task): string | null {
    const {workRequires} = resource;
    return workRequires.length === 0
      ? null
      : unmetOf(workRequires, this.#ports.lastLook(service.name));
  }

  async #unmet({service, resource}: Task): Promise<string | null> {
    const {workRequires} = resource;
    return workRequires.length === 0
      ? null
      : unmetOf(workRequires, await this.#ports.look(service));
  }

  #eligible(): readonly Task[] {
    const here = new Set<ServiceName>();
    for (const {service} of this.#tasks) {
      if (this.#ports.mayRun(service.name)) here.add(service.name);
    }
    for (const name of this.#learned.keys()) if (!here.has(name)) this.#learned.delete(name);
    return this.#tasks.filter(({service}) => here.has(service.name) && this.#hasLearned(service));
  }

  /**
   * True once the other nodes have said when the service's tasks last ran, or the request has timed
   * out. The first call after a takeover sends that request.
   */
  #hasLearned(service: ServiceConfig): boolean {
    const known = this.#learned.get(service.name);
    if (known === undefined) {
      this.#learned.set(service.name, 'asking');
      void this.#learn(service);
    }
    return known === 'done';
  }

  async #learn(service: ServiceConfig): Promise<void> {
    const views = this.#othersOf(service).map((node) => this.#viewOf(node, service.name));
    for (const view of await Promise.all(views)) {
      for (const {service: name, rid, last} of view?.tasks ?? []) {
        if (name === service.name && last !== null)
          this.#timetable.history.note(jobOf(name, rid), last);
      }
    }
    if (!this.#learned.has(service.name)) return;
    this.#learned.set(service.name, 'done');
    this.changed();
    this.#tellAlarms();
  }

  async #begin(task: Task, begunMs: number): Promise<RunEnd> {
    const {service, resource} = task;
    const where = {service: service.name, rid: resource.rid};
    this.#tell(task, {begunMs, endedMs: null, ok: null, detail: 'begun'});
    const context = {
      service,
      epoch: this.#ports.epochOf(service.name),
      deadlineMs: resource.runMs,
      signal: this.#closing.signal,
      log: (line: string) => this.#ports.log(where, line),
    };
    const isCleared = this.#cleared.delete(task.id);
    const unmet = async (): Promise<string | null> => (isCleared ? null : this.#unmet(task));
    const {kind, detail} = await this.#ports.driver.run(resource, context, unmet);
    const ok = kind === 'done';
    this.#tell(task, {begunMs, endedMs: this.#ports.wallMs(), ok, detail});
    this.#tellAlarms();
    return {ok, detail};
  }

  /** In the next turn, when the history has the end of a run. */
  #tellAlarms(): void {
    const {alarmsChanged} = this.#ports;
    if (alarmsChanged !== undefined && this.#tasks.length > 0) setImmediate(alarmsChanged);
  }

  /** Returns the status of a service on another node. Null if there was no answer in time. */
  async #viewOf(node: NodeName, about: ServiceName): Promise<DaemonView | null> {
    const deadline = Deadline.in(askPeersMs);
    return dataOf(
      await askPeer(this.#ports, node, {op: 'view', about}, {deadline}),
    ) as DaemonView | null;
  }

  /**
   * Tells the peers that the task has run. A peer that misses this message catches up later: it
   * asks for the last runs when it takes over the service.
   */
  #tell({service, resource}: Task, run: JobRun): void {
    const told = {...run, detail: printable(run.detail, runDetailCharsMax)};
    const about = {op: 'task-ran', service: service.name, rid: resource.rid, run: told} as const;
    for (const node of this.#othersOf(service)) {
      void askPeer(this.#ports, node, about, {deadline: Deadline.in(askPeersMs)});
    }
  }

  #othersOf(service: ServiceConfig): readonly NodeName[] {
    // Each instance of a clone runs its own tasks.
    if (service.flex !== undefined) return [];
    return service.nodes.filter((node) => node !== this.#ports.node);
  }
}

function jobOf(service: string, rid: string): string {
  return `${service}/${rid}`;
}
