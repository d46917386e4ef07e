/**
 * The driver for a program that stays in the foreground.
 *
 * The program keeps running when the daemon exits. The restarted daemon finds the program's
 * processes by the environment variables that they were started with, or by their session id if the
 * program has overwritten its environment.
 *
 * The resource is down if the program has no process. Otherwise it is up, unless the check command
 * reports a problem.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {SimpleAppResource} from '../config/resources/app-simple.ts';
import type {Driver, DriverContext, ProbeOutcome, StepOutcome} from '../failover/types.ts';
import {formatDuration} from '../kernel/duration.ts';
import {commandLine} from '../kernel/shell-word.ts';
import {call, environmentOf, withRest, type DriverHost} from './call.ts';
import {BootFolder} from './host/boot-folder.ts';
import {fixedPath} from './host/fixed-path.ts';
import {inTime} from './host/in-time.ts';
import {LeaderRecords} from './host/leader-records.ts';
import {firstOf, leaderOf, ownProcesses, signalOwn, type OwnProcess} from './host/own-processes.ts';
import {recentChecks} from './host/recent-checks.ts';
import {startProgram, type Program} from './host/start-program.ts';
import {outcomeOf} from './outcome.ts';
import {wordsBefore} from './host/run-as.ts';
import {storedVariables, withStored, type StoredVariables} from './stored.ts';
import {answer, verdictByCodes, verdictOf} from './verdict.ts';

interface Order {
  readonly host: DriverHost;
  readonly resource: SimpleAppResource;
  readonly context: DriverContext;
  readonly leaders: LeaderRecords;
}

function keyOf({resource, context}: Order): string {
  return `${context.service.name}/${resource.rid}`;
}

/** The start counts as failed if the program exits within this many ms of its launch. */
const earlyMs = 200;
/** Timeout for saving the program's pid to disk, ms. */
const entryMsMax = 5_000;
/** Pause between two checks of the processes that are being ended, ms. */
const pollMs = 50;
/** The fraction of the stop's time limit after which SIGKILL is sent. */
const killShare = 3 / 4;

export function createSimpleAppDriver(host: DriverHost): Driver<SimpleAppResource> {
  const {HA_STATE: state, HA_RUN: run = '/run/ha'} = host.environment ?? {};
  const leaders = new LeaderRecords(new BootFolder(state, 'apps'), `${run}/apps`);
  return {
    type: 'app.simple',
    label: ({start}) => start[0] ?? '',
    describe({start, stop, kill}, action) {
      if (action === 'start') return [commandLine(start)];
      return [stop === null ? `signal TERM (${kill})` : commandLine(stop)];
    },
    probe: (resource, context) => probe({host, resource, context, leaders}),
    start: (resource, context) => begin({host, resource, context, leaders}),
    stop: (resource, context) => finish({host, resource, context, leaders}),
  };
}

/**
 * The environment variables that identify the program's processes. They include `HA_ACTION=start`,
 * so that the processes of the check and stop commands do not match.
 */
function marksOf({host, resource, context}: Order): readonly string[] {
  return [
    `HA_SERVICE=${context.service.name}`,
    `HA_RESOURCE=${resource.rid}`,
    `HA_NODE=${host.node}`,
    'HA_ACTION=start',
  ];
}

async function processesOf(order: Order): ReturnType<typeof ownProcesses> {
  const {leaders} = order;
  const known = await leaders.read(keyOf(order));
  if (!known.ok) return known;
  const leader = known.value;
  const found = await ownProcesses({marks: marksOf(order), leader});
  if (!found.ok || leader === null) return found;
  // No process of the program is left. The record is removed, because another process may soon get
  // the same pid.
  if (found.value.length === 0) await leaders.forget(keyOf(order), leader);
  else if (found.value.some(({pid}) => pid === leader.pid)) {
    const now = await leaderOf(leader.pid);
    // The process may have started as a wrapper such as `sh` or `setpriv`, and then called exec.
    // Update the record with the executable that it runs now.
    if (now !== null && now.exe !== leader.exe) await leaders.keep(keyOf(order), now);
  }
  return found;
}

async function probe(order: Order): Promise<ProbeOutcome> {
  const sinceMs = performance.now();
  const found = await processesOf(order);
  if (!found.ok) return answer('unknown', found.error, 'unreadable');
  const [first] = firstOf(found.value);
  if (first === undefined) return answer('down', `${order.resource.start[0]}: not running`);
  const {check} = order.resource;
  if (check === null) return answer('up', `process ${first.pid}`);
  const {retcodes, runAs} = order.resource;
  const stored = await storedVariables(order.resource, withRest(order.context, sinceMs));
  if (stored.fault !== null) {
    const detail = `process ${first.pid} runs, but the check command was skipped: ${stored.fault}`;
    return {...answer('up', detail), impaired: true};
  }
  const before = await wordsBefore(runAs, withRest(order.context, sinceMs));
  if (!before.ok) return answer('unknown', before.error);
  const context = withRest(order.context, sinceMs);
  const own = {...withStored(runAs.environment, stored), before: before.value};
  const result = await call({...order, context, action: 'status', argv: check, ...own});
  const asked = {program: check[0] ?? '', result, deadlineMs: context.deadlineMs};
  const said =
    retcodes === null
      ? verdictOf({...asked, table: 'lsb'})
      : verdictByCodes({...asked, codes: retcodes});
  if (said.state !== 'down') return said;
  // A process is still running, so report `unknown`, never `down`, whatever the check command says.
  return {...answer('unknown', `process ${first.pid} runs, but ${said.detail}`), broken: true};
}

async function begin(order: Order): Promise<StepOutcome> {
  const sinceMs = performance.now();
  const done = (outcome: Omit<StepOutcome, 'durationMs'>): StepOutcome => ({
    ...outcome,
    durationMs: performance.now() - sinceMs,
  });
  const {resource, context} = order;
  const refuse = (detail: string): StepOutcome => done({kind: 'failed', detail, untouched: true});
  const before = await wordsBefore(resource.runAs, context);
  if (!before.ok) return refuse(before.error);
  const stored = await storedVariables(resource, context);
  if (stored.fault !== null) return refuse(stored.fault);
  const [program = '', ...rest] = resource.start;
  const checked = await recentChecks.check(program);
  if (!checked.ok) return refuse(checked.fault);
  const line = commandLine(resource.start);
  const as = resource.runAs.user === null ? '' : ` as user ${resource.runAs.user}`;
  context.log(`exec ${line}${as}`);
  const started = await startProgram({
    argv: [...before.value, checked.path, ...rest],
    environment: environmentFor(order, stored),
    outputFile: '/dev/null',
    admit: (pid) => enter(order, pid),
  });
  if (!started.ok) return refuse(started.error.message);
  const ended = await endWithin(started.value, earlyMs);
  if (ended !== null) {
    const detail =
      `${program} exited right after it was started (${ended}). ha does not keep its output: ` +
      "see the program's own log";
    return done({kind: 'failed', code: 'exited', detail});
  }
  return done({kind: 'done', detail: `process ${started.value.pid}`});
}

/**
 * Saves the pid of the new process to disk before the process executes the program. Without this
 * record, a restarted daemon could miss the program and start it a second time. Returns an error
 * message, or null on success.
 */
async function enter(order: Order, pid: number): Promise<string | null> {
  const leader = await leaderOf(pid);
  if (leader === null) {
    const found = await ownProcesses({marks: marksOf(order), leader});
    return found.ok ? 'the new process exited before it could run the program' : found.error;
  }
  const name = keyOf(order);
  const late = `the write timed out after ${formatDuration(entryMsMax)}`;
  // `inTime` merges concurrent calls that have the same `name`, so the name includes the pid.
  // Without it, this start could end up waiting on a hung write from an earlier start.
  const what = {name: `leader of ${name} ${pid}`, deadlineMs: entryMsMax, late};
  const fault = await inTime(what, () => order.leaders.keep(name, leader));
  return fault === null
    ? null
    : `the program was not started, because its pid can not be recorded: ${fault}`;
}

function environmentFor(order: Order, stored: StoredVariables): Readonly<Record<string, string>> {
  const {environment} = withStored(order.resource.runAs.environment, stored);
  return {
    PATH: fixedPath,
    LANG: 'C',
    LC_ALL: 'C',
    ...environmentOf({...order, action: 'start', environment}),
  };
}

/** Waits up to `ms` for the program to exit. Returns how it ended, or null if it still runs. */
async function endWithin({ended}: Program, ms: number): Promise<string | null> {
  const late = new AbortController();
  const first = await Promise.race([
    ended,
    sleep(ms, null, {signal: late.signal}).catch(() => null),
  ]);
  late.abort();
  return first;
}

async function finish(order: Order): Promise<StepOutcome> {
  const sinceMs = performance.now();
  const {resource, context} = order;
  const command = resource.stop;
  if (command === null) return endAll(order, sinceMs);
  const {deadlineMs} = context;
  // Fall back to signals if the stop command can not be run. For example, the lookup of its user
  // account may fail while the network is down.
  const endWithout = (fault: string): Promise<StepOutcome> => {
    context.log(
      `the stop command ${command[0]} can not be run, so ha sends SIGTERM instead: ${fault}`,
    );
    return endAll(order, sinceMs);
  };
  const before = await wordsBefore(resource.runAs, {...context, deadlineMs: deadlineMs / 2});
  if (!before.ok) return endWithout(before.error);
  const stored = await storedVariables(resource, withRest(context, sinceMs));
  if (stored.fault !== null) return endWithout(stored.fault);
  const own = {...withStored(resource.runAs.environment, stored), before: before.value};
  const within = withRest(context, sinceMs);
  const result = await call({...order, context: within, action: 'stop', argv: command, ...own});
  // An exit code from a stop command that never started must come from a wrapper such as env(1) or
  // setpriv(1). The wrapper failed before it could run the command, so fall back to SIGTERM.
  if (!result.began && result.code !== null) return endWithout(result.fault);
  const outcome = outcomeOf({program: command[0] ?? '', result, deadlineMs});
  return outcome.kind === 'done' ? {...(await endAll(order, sinceMs))} : outcome;
}

/**
 * Sends SIGTERM. After three quarters of the time limit, sends SIGKILL to all remaining processes.
 */
async function endAll(order: Order, sinceMs: number): Promise<StepOutcome> {
  const {resource, context} = order;
  const told = new Set<number>();
  let isKilling = false;
  for (;;) {
    const found = await processesOf(order);
    const durationMs = performance.now() - sinceMs;
    if (!found.ok) return {kind: 'unknown', code: 'unreadable', detail: found.error, durationMs};
    if (found.value.length === 0) {
      return {kind: 'done', detail: textOf(told, isKilling), durationMs};
    }
    if (durationMs >= context.deadlineMs || context.signal.aborted) {
      const left = found.value.map(({pid}) => pid).join(', ');
      const within = formatDuration(context.deadlineMs);
      return {
        kind: 'failed',
        code: 'timed-out',
        detail: `process ${left} did not end within ${within}`,
        durationMs,
      };
    }
    isKilling = durationMs >= context.deadlineMs * killShare;
    const targets = isKilling || resource.kill === 'tree' ? found.value : firstOf(found.value);
    await tell({targets, told, signal: isKilling ? 'SIGKILL' : 'SIGTERM'});
    await sleep(pollMs);
  }
}

/** Sends SIGTERM only once to each process, but SIGKILL repeatedly. */
async function tell(order: {
  readonly targets: readonly OwnProcess[];
  readonly told: Set<number>;
  readonly signal: 'SIGTERM' | 'SIGKILL';
}): Promise<void> {
  const {targets, told, signal} = order;
  for (const one of targets) {
    if (signal === 'SIGTERM' && told.has(one.pid)) continue;
    told.add(one.pid);
    await signalOwn(one, signal);
  }
}

function textOf(told: ReadonlySet<number>, isKilled: boolean): string {
  if (told.size === 0) return "all of the program's processes have already exited";
  const how = isKilled ? 'killed' : 'ended';
  return `process ${[...told].join(', ')} ${how}`;
}
