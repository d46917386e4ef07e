/**
 * The actual state of a resource on a simulated machine, up or down, regardless of what the daemon
 * believes. The rule checks use this state. The resource's scripts are separate processes, which
 * keep running when the daemon is killed or paused.
 */

import type {VirtualClock} from '../../base/common/virtual-clock.ts';

/**
 * How a start or stop script behaves. The less obvious modes:
 * - `half`: the script does its work, but then reports a failure.
 * - `lie`: the script reports success without doing anything.
 * - `stuck`: the script hangs and can not be killed.
 */
export const scriptModes = [
  'ok',
  'slow',
  'fail',
  'half',
  'lie',
  'hang',
  'stuck',
  'refuse',
] as const;
export type ScriptMode = (typeof scriptModes)[number];
/**
 * How a status script behaves. In mode `unknown` its result is unclear. In mode `lost` it reports
 * that another node has taken the resource's disk. In mode `down` it fails although the
 * application lives. So it does in mode `wrong`, where the driver sees its process, as with a URL.
 */
export const probeModes = ['ok', 'unknown', 'hang', 'lost', 'down', 'wrong'] as const;
export type ProbeMode = (typeof probeModes)[number];

export type Exit = 'ok' | 'failed' | 'killed' | 'refused';

/**
 * What the guard can do with a resource:
 * - `program`: kill it. `address`: remove it, also for class `address`.
 * - `loose`: only kill its scripts, as with a script that hands its work to another manager.
 * - `unkillable`: it looks like a program, but survives SIGKILL.
 */
export type Nature = 'program' | 'address' | 'loose' | 'unkillable';

export interface Behaviour {
  readonly nature: Nature;
  start: ScriptMode;
  stop: ScriptMode;
  probe: ProbeMode;
  startMs: number;
  stopMs: number;
  /** True if the faults of its service pass this resource by. */
  readonly isSpared: boolean;
  /** True if it runs on every node, and so does not count as the service. */
  readonly isStandby: boolean;
}

/** A running script. */
export interface ScriptProcess {
  readonly action: 'start' | 'stop';
  readonly beganMs: number;
  /** Sends SIGTERM, then SIGKILL. The script ends soon, unless it hangs in the kernel. */
  kill(): void;
  isRunning(): boolean;
}

/** The resource changes its state when this fraction of the script's run time has passed. */
const effectShare = 0.7;
const slowFactor = 8;
/** A killed script takes this many ms to exit. */
const dyingMs = 20;
const refuseMs = 5;
/** After starting a script, the daemon takes this many ms to save the script's pid. */
const enteringMs = 2;
/**
 * The directory in which the daemon records its running scripts, so that the next daemon can find
 * and kill them. It must be the state directory, because systemd may delete the run directory when
 * the daemon exits.
 */
const records: {readonly place: 'state' | 'run'} = {place: 'state'};

export class Resource {
  readonly behaviour: Behaviour;
  /** When its last start script began. */
  startedMs = -Infinity;
  /** True if a probe has found its reservation gone since its last start. */
  isLost = false;
  readonly #clock: VirtualClock;
  readonly #onChange: () => void;
  readonly #processes = new Set<Running>();
  /** The other part of a promotable resource. */
  #instance: Resource | null = null;
  #primary: Resource | null = null;
  #up = false;
  #isFrozen = false;
  #isStray = false;
  /** What happens when the storage is back. Null unless the processes wait for it. */
  #blocked: (() => void)[] | null = null;
  #foreignSinceMs: number | null = null;
  /** The scripts that the daemon has recorded as started, but not yet as finished. */
  #entered: Entered[] = [];
  #unaskableUntilMs = -Infinity;
  #stoppedMs = Infinity;
  /** `survived`: a stop script has succeeded and left it up. `hidden`: a probe then said "down". */
  #afterStop: 'survived' | 'hidden' | null = null;

  constructor(clock: VirtualClock, behaviour: Behaviour, onChange: () => void) {
    this.#clock = clock;
    this.behaviour = behaviour;
    this.#onChange = onChange;
  }

  /** Makes this resource the promotion of `instance`: it is up only while that one is. */
  promotes(instance: Resource): void {
    this.#instance = instance;
    instance.#primary = this;
  }

  get isInstance(): boolean {
    return this.#primary !== null;
  }

  get up(): boolean {
    return this.#up;
  }

  /**
   * The end of the last period in which the status script gave no usable result. Infinity while
   * that period lasts.
   */
  get unaskableUntilMs(): number {
    return this.#unaskableUntilMs;
  }

  setProbe(mode: ProbeMode): void {
    if (mode === this.behaviour.probe) return;
    this.behaviour.probe = mode;
    this.#unaskableUntilMs = mode === 'ok' ? this.#clock.nowMs() : Infinity;
  }

  /** When a stop script last reported success. Infinity if a start has begun since, or none has. */
  get stoppedMs(): number {
    return this.#stoppedMs;
  }

  /** True if it has outlived its stop script, and its status script has denied that. */
  get isHidden(): boolean {
    return this.#afterStop === 'hidden';
  }

  /** What a status script with a clear answer says now, if it began in `mode`. */
  ask(mode: ProbeMode): 'up' | 'down' {
    if (this.#up && mode !== 'down') {
      // The driver finds the new process, and takes it into the cgroup.
      this.#isStray = false;
      return 'up';
    }
    if (this.#afterStop === 'survived') this.#afterStop = 'hidden';
    return 'down';
  }

  get refusesStart(): boolean {
    return this.behaviour.start === 'refuse';
  }

  /** The number of running scripts of this resource. */
  running(action: 'start' | 'stop'): number {
    let count = 0;
    for (const process of this.#processes) if (process.action === action) count += 1;
    return count;
  }

  /** True if the resource runs, or if a script may be starting it. */
  get active(): boolean {
    if (this.#up && !this.isFrozen) return true;
    return this.running('start') > 0;
  }

  /** True if it is up, but none of its processes runs. What survives SIGKILL does not freeze. */
  get isFrozen(): boolean {
    return this.#isFrozen && this.#up && this.behaviour.nature === 'program' && !this.isBlocked;
  }

  /** True if it runs outside its cgroup, where the guard neither freezes nor kills it. */
  get isStray(): boolean {
    return this.#isStray;
  }

  restartByHand(): void {
    const isPlain =
      this.behaviour.nature === 'program' && (this.#instance ?? this.#primary) === null;
    this.#isStray ||= isPlain && this.#up && !this.#isFrozen && this.#processes.size === 0;
  }

  freeze(isFrozen: boolean): void {
    this.#isFrozen = isFrozen && !this.#isStray;
    this.#onChange();
  }

  /** Runs the script. `onExit` is called once, but never before this function returns. */
  run(action: 'start' | 'stop', onExit: (exit: Exit) => void): ScriptProcess {
    // The drivers kill what they find frozen, before they run a script beside it.
    if (this.#isFrozen) this.kill();
    const mode = action === 'start' ? this.behaviour.start : this.behaviour.stop;
    const baseMs = action === 'start' ? this.behaviour.startMs : this.behaviour.stopMs;
    const takesMs = mode === 'slow' ? baseMs * slowFactor : mode === 'refuse' ? refuseMs : baseMs;
    const process: Running = {
      action,
      beganMs: this.#clock.nowMs(),
      stuck: mode === 'stuck',
      timers: [],
      kill: () => this.#kill(process, mode, onExit),
      isRunning: () => this.#processes.has(process),
      release: () => {
        for (const cancel of process.timers.splice(0)) cancel();
        this.#end(process, onExit, 'killed');
      },
    };
    this.#processes.add(process);
    if (action === 'start') {
      this.#stoppedMs = Infinity;
      this.startedMs = process.beganMs;
      this.isLost = false;
    }
    this.#entered.push({process, isKnown: true, isOrphan: false});
    const works = mode === 'ok' || mode === 'slow' || mode === 'half';
    // A hanging start script still starts the resource. A hanging stop script does not stop it.
    if (works || (action === 'start' && (mode === 'hang' || mode === 'stuck'))) {
      this.#work(process, takesMs * effectShare, () => this.#set(action === 'start'));
    }
    if (mode !== 'hang' && mode !== 'stuck') {
      this.#work(process, takesMs, () => this.#end(process, onExit, exitOf(mode)));
    }
    this.#onChange();
    return process;
  }

  /** When the resource was started by hand. Null if it was not started by hand. */
  get foreignSinceMs(): number | null {
    return this.#foreignSinceMs;
  }

  /**
   * Changes the state of the resource behind the daemon's back, to simulate a crash or a manual
   * start.
   */
  set(up: boolean): void {
    if (up && !this.#up) this.#foreignSinceMs = this.#clock.nowMs();
    this.#set(up);
  }

  /**
   * Returns what a restarted daemon would find in the record of running scripts: a start script, a
   * stop script, or nothing (null).
   */
  get entered(): 'start' | 'stop' | null {
    if (this.#entered.some(({process}) => process.action === 'start')) return 'start';
    return this.#entered.length > 0 ? 'stop' : null;
  }

  /**
   * True if a script that a daemon has recorded is still running. A script is recorded when it
   * starts, and its record is removed when the script exits.
   */
  get mayBeLeft(): boolean {
    return this.#entered.some((one) => this.#processes.has(one.process));
  }

  /**
   * True if a script of an earlier daemon is still running, and a new daemon can not kill it. That
   * happens if the script is stuck in the kernel, or if its pid was never saved.
   */
  get lingers(): boolean {
    return this.#entered.some((one) => this.#isBeyondReach(one));
  }

  /**
   * Removes a script from the record of running scripts. Call this when the daemon sees it exit.
   */
  noteEnded(process: ScriptProcess): void {
    this.#entered = this.#entered.filter((one) => one.process !== process);
  }

  /**
   * Removes the records of scripts that have exited. Call this after a new daemon has tried to kill
   * the scripts of its predecessor.
   */
  forgetEnded(): void {
    this.#entered = this.#entered.filter(({process}) => this.#processes.has(process));
  }

  /**
   * Call this when the daemon exits. Marks the daemon's running scripts as orphans. If a script was
   * started so recently that its pid was not saved yet, the next daemon will not find it.
   */
  noteDaemonEnd(): void {
    if (records.place === 'run') this.#entered = [];
    for (const one of this.#entered) {
      one.isOrphan = true;
      if (one.process.beganMs > this.#clock.nowMs() - enteringMs) one.isKnown = false;
    }
  }

  /**
   * Kills the scripts that a previous daemon left running (SIGTERM, then SIGKILL). Returns true if
   * at least one of them could be killed.
   */
  endLeft(): boolean {
    const ended = this.#entered.filter(
      (one) => this.#processes.has(one.process) && !this.#isBeyondReach(one),
    );
    for (const {process} of ended) process.kill();
    return ended.length > 0;
  }

  get isBlocked(): boolean {
    return this.#blocked !== null;
  }

  /** Lets the processes wait for their storage, or go on. An address waits for nothing. */
  block(isBlocked: boolean): void {
    const due = this.#blocked ?? [];
    this.#blocked = isBlocked && this.behaviour.nature !== 'address' ? due : null;
    if (!isBlocked) for (const run of due) run();
  }

  get survivesKill(): boolean {
    const isStuck = [...this.#processes].some(({stuck}) => stuck);
    return isStuck || (this.#up && (this.behaviour.nature === 'unkillable' || this.isBlocked));
  }

  /**
   * Applies the guard's kill target: SIGKILL, or the removal of an address. Returns true if the
   * guard sees nothing of the resource afterwards.
   */
  kill(): boolean {
    const {nature} = this.behaviour;
    this.#instance?.kill();
    for (const process of this.#processes) if (!process.stuck) process.release();
    this.#isFrozen = false;
    if (this.#up && !this.#isStray && (nature === 'program' || nature === 'address')) {
      this.#unblocked(() => this.#set(false));
    }
    return !this.survivesKill;
  }

  /** Lets the scripts that are stuck in the kernel exit. */
  unstick(): void {
    for (const process of this.#processes) if (process.stuck) process.release();
  }

  /** Call this when the machine has lost its power. */
  powerOff(): void {
    for (const process of this.#processes) for (const cancel of process.timers) cancel();
    this.#processes.clear();
    this.#blocked?.splice(0);
    this.#entered = [];
    this.#up = this.#isFrozen = this.#isStray = false;
    this.#afterStop = null;
    this.#foreignSinceMs = null;
    this.#onChange();
  }

  #isBeyondReach({process, isKnown, isOrphan}: Entered): boolean {
    return isOrphan && this.#processes.has(process) && (process.stuck || !isKnown);
  }

  #after(process: Running, ms: number, run: () => void): void {
    process.timers.push(this.#clock.at(this.#clock.nowMs() + ms, run));
  }

  /** A step of a script, which waits for the processes of the resource. */
  #work(process: Running, ms: number, run: () => void): void {
    this.#after(process, ms, () => this.#unblocked(() => this.#processes.has(process) && run()));
  }

  #unblocked(run: () => void): void {
    if (this.#blocked === null) run();
    else this.#blocked.push(run);
  }

  #kill(process: Running, mode: ScriptMode, onExit: (exit: Exit) => void): void {
    if (mode === 'stuck' || !this.#processes.has(process)) return;
    for (const cancel of process.timers.splice(0)) cancel();
    this.#after(process, dyingMs, () => this.#end(process, onExit, 'killed'));
  }

  #end(process: Running, onExit: (exit: Exit) => void, exit: Exit): void {
    this.#processes.delete(process);
    if (process.action === 'stop' && exit === 'ok' && this.#up) this.#afterStop ??= 'survived';
    if (process.action === 'stop' && exit === 'ok') this.#stoppedMs = this.#clock.nowMs();
    this.#onChange();
    onExit(exit);
  }

  #set(up: boolean): void {
    if (up && this.#instance?.up === false) return;
    if (!up && this.#primary !== null) this.#primary.#set(false);
    this.#up = up;
    this.#isStray &&= up;
    this.#afterStop = null;
    if (!up) this.#foreignSinceMs = null;
    this.#onChange();
  }
}

interface Entered {
  readonly process: Running;
  isKnown: boolean;
  isOrphan: boolean;
}

interface Running extends ScriptProcess {
  readonly stuck: boolean;
  release(): void;
  readonly timers: (() => void)[];
}

function exitOf(mode: ScriptMode): Exit {
  if (mode === 'refuse') return 'refused';
  return mode === 'fail' || mode === 'half' ? 'failed' : 'ok';
}
