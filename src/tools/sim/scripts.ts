/**
 * The driver of a simulated daemon: it calls the scripts of simulated resources, and the triggers
 * of services. Pausing the daemon does not pause the scripts that are already running.
 */

import type {ResourceConfig} from '../../config/types.ts';
import type {WorkDriver} from '../../failover/run/act.ts';
import type {DriverContext, ProbeOutcome, StepOutcome, TriggerCall} from '../../failover/types.ts';
import type {ResourceId, ServiceName} from '../../base/common/ids.ts';
import type {Readiness} from '../../base/common/readiness.ts';
import {sleep, wait, type Work} from '../../base/common/work.ts';
import type {Holdings} from './holdings.ts';
import type {Life} from './life.ts';
import type {Exit, Resource, ScriptProcess} from './resource.ts';
import {actionMsMax} from '../../base/common/ending.ts';

export interface ScriptPorts {
  readonly life: Life;
  readonly holdings: Holdings;
  /** Called before a start or stop script runs. */
  onScript(service: ServiceName, action: 'start' | 'stop', rid: ResourceId): void;
  failsTrigger(): boolean;
  /** True if running scripts are recorded for the next daemon. */
  readonly isRecorded: boolean;
}

/** The duration of one call of a status script, and of one trigger, ms. */
const lookTakesMs = 15;
const triggerTakesMs = 40;
const idle = 'tasks and copies do nothing here';

export class SimScripts implements WorkDriver {
  readonly startsAgain = true;
  /** The scripts that have survived SIGKILL. The index stands for the id of a process group. */
  readonly stuck: ScriptProcess[] = [];
  readonly #ports: ScriptPorts;

  constructor(ports: ScriptPorts) {
    this.#ports = ports;
  }

  label({rid}: ResourceConfig): string {
    return rid;
  }

  *probe(config: ResourceConfig, {service, deadlineMs}: DriverContext): Work<ProbeOutcome> {
    if (config.neutral) return {state: 'n/a', verifiable: true, detail: idle};
    if (config.type === 'script' && config.probe === 'none') {
      return {state: 'unknown', verifiable: false, detail: 'it has no status command'};
    }
    const resource = this.#ports.holdings.find(service.name, config);
    const mode = resource.behaviour.probe;
    yield* sleep(this.#ports.life, mode === 'hang' ? deadlineMs : lookTakesMs);
    if (resource.isFrozen)
      return {state: 'unknown', verifiable: true, detail: 'its processes are frozen', frozen: true};
    if (mode === 'lost' && resource.up) {
      resource.isLost = true;
      return {state: 'unknown', verifiable: true, detail: 'held by another node', lost: true};
    }
    if (mode === 'unknown' || mode === 'hang') {
      const code = mode === 'hang' && ({code: 'timed-out'} as const);
      return {state: 'unknown', ...code, verifiable: true, detail: 'no clear answer'};
    }
    const state = resource.ask(mode);
    const isHeld = resource.up && resource.behaviour.nature === 'program';
    if (mode === 'wrong' && isHeld) {
      const detail = 'it runs, but its answer is wrong';
      return {state: 'unknown', verifiable: true, detail, broken: true, ailing: true};
    }
    // No data is simulated, so a standby lacks nothing.
    const isShared = state === 'up' && (config.part === 'primary' || 'keepsCopy' in config);
    return {
      state,
      verifiable: true,
      detail: `status says ${state}`,
      ...(isShared && {shared: true}),
      ...(state === 'down' && resource.up && resource.stoppedMs === Infinity && {unproven: true}),
      ...(state === 'down' && isHeld && {ailing: true}),
    };
  }

  start(config: ResourceConfig, context: DriverContext): Work<StepOutcome> {
    return this.#call('start', config, context);
  }

  stop(config: ResourceConfig, context: DriverContext): Work<StepOutcome> {
    return this.#call('stop', config, context);
  }

  *ready(config: ResourceConfig, {service}: DriverContext): Work<Readiness> {
    yield* sleep(this.#ports.life, lookTakesMs);
    return this.#ports.holdings.find(service.name, config).refusesStart
      ? {word: 'not-ready', detail: refusal}
      : {word: 'ready', detail: 'its script is there'};
  }

  /** Runs the service's triggers. They are all blocking, which only a start heeds. */
  *runTriggers({action, context}: TriggerCall): Work<StepOutcome | null> {
    yield* sleep(this.#ports.life, triggerTakesMs, context.signal);
    if (action === 'stop' || !this.#ports.failsTrigger()) return null;
    return outcomeOf('trigger', 'failed', triggerTakesMs);
  }

  *#call(
    action: 'start' | 'stop',
    config: ResourceConfig,
    context: DriverContext,
  ): Work<StepOutcome> {
    const {life, isRecorded} = this.#ports;
    const {service, deadlineMs, signal} = context;
    if (config.neutral) return {kind: 'done', detail: idle, durationMs: 0};
    const begunMs = life.nowMs();
    this.#ports.onScript(service.name, action, config.rid);
    const resource = this.#ports.holdings.find(service.name, config, action);
    let process: ScriptProcess;
    const ended = yield* wait<Ending>((resume) => {
      process = callScript({life, resource, action, deadlineMs, signal, isRecorded}, resume);
    });
    const outcome = outcomeOf(action, ended, life.nowMs() - begunMs);
    return ended === 'unended' ? {...outcome, stuckGroup: this.stuck.push(process!) - 1} : outcome;
  }
}

// One call of a simulated script, with its time limit and its result.

/** The outcome of a script call. `unended` means that the script is stuck in the kernel. */
type Ending = Exit | 'timed-out' | 'aborted' | 'unended';

interface ScriptCall {
  readonly life: Life;
  readonly resource: Resource;
  readonly action: 'start' | 'stop';
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
  /** False if no later daemon can find the script. */
  readonly isRecorded: boolean;
}

/**
 * Runs a script and waits for its result. The script is killed at its time limit, or when it is
 * cancelled. If it can not be killed, the result is `unended`.
 */
function callScript(call: ScriptCall, resume: (ending: Ending) => void): ScriptProcess {
  const {life, resource, action, deadlineMs, signal} = call;
  let killedFor: 'timed-out' | 'aborted' | null = null;
  let open = true;
  const settle = (ending: Ending): void => {
    if (!open) return;
    open = false;
    if (ending !== 'unended') resource.noteEnded(process);
    resume(ending);
  };
  const process = resource.run(action, (exit) => {
    life.event(() => settle(exit === 'killed' ? (killedFor ?? 'killed') : exit));
  });
  if (!call.isRecorded) resource.noteEnded(process);
  const end = (why: 'timed-out' | 'aborted'): void => {
    if (!open || killedFor !== null) return;
    killedFor = why;
    process.kill();
    life.later(actionMsMax(deadlineMs) - deadlineMs, () => settle('unended'));
  };
  life.later(deadlineMs, () => end('timed-out'));
  signal.addEventListener('abort', () => end('aborted'));
  return process;
}

const refusal = 'the check script refused the start';

function outcomeOf(action: string, ending: Ending, durationMs: number): StepOutcome {
  switch (ending) {
    case 'ok':
      return {kind: 'done', detail: `${action}: exit code 0`, durationMs};
    case 'failed':
      return {kind: 'failed', detail: `${action}: exit code 1`, durationMs};
    case 'refused':
      return {
        kind: 'failed',
        detail: refusal,
        durationMs,
        untouched: true,
      };
    case 'killed':
    case 'aborted':
      return {kind: 'unknown', detail: `${action}: cancelled`, durationMs};
    case 'timed-out':
      return {
        kind: 'unknown',
        code: 'timed-out',
        detail: `${action}: timed out and was killed`,
        durationMs,
      };
    case 'unended':
      return {
        kind: 'unknown',
        detail: `${action}: hangs in the kernel`,
        durationMs,
        lingering: true,
      };
  }
}
