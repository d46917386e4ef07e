/**
 * The driver for a program that stays in the foreground.
 *
 * The program keeps running when the daemon exits. The restarted daemon finds its main process by a
 * record, and the others by their cgroup. Without a cgroup it finds them by the environment
 * variables that they were started with, or by their session id.
 *
 * The resource is up while its main process runs, unless the check command reports a problem. It is
 * down if the program has no process. With only other processes left, it has failed. If the program
 * is only a client, its end says little: the stop command and the check speak for the work.
 */

import {writeFile} from 'node:fs/promises';
import type {SimpleAppResource} from './type.ts';
import {leftoverGraceMs} from '../../../base/common/ending.ts';
import type {KillTarget, Leader, ProcessSet} from '../../../base/common/kill-target.ts';
import {answer, call, commandLine, commandReady, Deadline, defineDriver, done} from '../../kit.ts';
import {environmentOf, failed, formatDuration, outcomeOf, refused, stepOf} from '../../kit.ts';
import {unsure, verdictByCodes, verdictOf} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Untimed} from '../../kit.ts';
import {endProcesses, processesText} from '../../kit/end-processes.ts';
import {BootFolder, faultOf} from '../../../base/host/boot-folder.ts';
import {familyOf, findProcesses, firstOf, leaderOf} from '../../../base/host/find-processes.ts';
import {fixedPath} from '../../../base/host/fixed-path.ts';
import {byFreezing} from '../../../base/host/freezer.ts';
import {inTime} from '../../../base/host/in-time.ts';
import {LeaderRecords} from '../../../base/host/leader-records.ts';
import {withoutSecrets} from '../../../base/host/output.ts';
import {OutputFiles} from '../../../base/host/output-files.ts';
import {isSame} from '../../../base/host/process-facts.ts';
import {recentChecks} from '../../../base/host/recent-checks.ts';
import {startProgram} from '../../../base/host/start-program.ts';
import {wordsBefore} from '../../../base/host/run-as.ts';
import {keyOf, marksOf} from '../../kit/resource-groups.ts';
import {storedVariables, withStored, type StoredVariables} from '../../kit/stored.ts';

interface ProgramAct extends Act<SimpleAppResource> {
  readonly leaders: LeaderRecords;
  readonly outputs: OutputFiles;
  /** How each program has ended that this daemon has started and not stopped. */
  readonly ends: Map<string, {how?: string}>;
}

/** The start counts as failed if the program exits within this many ms of its launch. */
const earlyMs = 200;
/** Timeout for saving the program's pid to disk, ms. */
const entryMsMax = 5_000;

export function createSimpleAppDriver(host: DriverHost): DefinedDriver<SimpleAppResource> {
  const {HA_STATE: state, HA_RUN: run = '/run/ha'} = host.environment ?? {};
  const leaders = new LeaderRecords(new BootFolder(state, 'apps'), `${run}/apps`);
  const outputs = new OutputFiles(`${run}/output`);
  const kept = {leaders, outputs, ends: new Map()};
  return defineDriver(host, {
    type: 'app.simple',
    label: ({start}) => start[0] ?? '',
    describe({start, stop, kill}, action) {
      if (action === 'start') return [commandLine(start)];
      return [stop === null ? `signal TERM (${kill})` : commandLine(stop)];
    },
    probe: (act) => probe({...act, ...kept}),
    ready: (act) => commandReady(act, act.resource.start[0] ?? '', act.resource),
    killTarget: (act) => killTarget({...act, ...kept}),
    start: (act) => begin({...act, ...kept}),
    stop: (act) => finish({...act, ...kept}),
    async output(act) {
      const stored = await storedVariables(act.resource, act.context);
      const {hidden} = withStored(act.resource.runAs.environment, stored);
      return stored.fault === null ? withoutSecrets(await outputs.tail(keyOf(act)), hidden) : '';
    },
  });
}

/**
 * Where the program's processes are. The cgroup is enough if the main process and its children are
 * in it. They are not if release 0.2 has started them, or if su(1) has moved one to a session.
 */
async function setsOf(act: ProgramAct, leader: Leader | null): Promise<readonly ProcessSet[]> {
  const {groups} = act.host;
  const marked = {marks: marksOf(act.host, act, 'start'), leader};
  if (groups === undefined) return [marked];
  const family = leader === null ? [] : await familyOf(leader.pid);
  const members = new Set(groups.pidsOf(act));
  const isInside = family.length > 0 && family.every((pid) => members.has(pid));
  return [...groups.setsOf(act, ['main']), ...(isInside ? [] : [marked])];
}

async function stillRunning(leader: Leader): Promise<Leader | null> {
  const now = await leaderOf(leader.pid);
  return now !== null && isSame(now, leader) ? now : null;
}

async function killTarget(act: ProgramAct): Promise<KillTarget> {
  const known = await act.leaders.read(keyOf(act));
  const own = await setsOf(act, known.ok ? known.value : null);
  const commands = act.host.groups?.setsOf(act, ['trigger', 'stop']) ?? [];
  const isContained = known.ok && own.every((set) => 'group' in set);
  return {
    processes: [...own, ...commands],
    isWhole: known.ok,
    ...(isContained && byFreezing(own[0])),
  };
}

/** Returns the pid of the main process, or without one the state of the resource. */
async function findMain(act: ProgramAct): Promise<number | ProbeOutcome | string> {
  const {leaders, resource} = act;
  const known = await leaders.read(keyOf(act));
  if (!known.ok) return known.error;
  const leader = known.value;
  const now = leader === null ? null : await stillRunning(leader);
  if (now !== null) {
    // The process may have started as a wrapper such as `sh` or `setpriv`, and then called exec.
    // Update the record with the executable that it runs now.
    if (now.exe !== leader?.exe) await leaders.keep(keyOf(act), now);
    return now.pid;
  }
  const found = await findProcesses(await setsOf(act, leader));
  if (!found.ok) return found.error;
  const {how} = act.ends.get(keyOf(act)) ?? {};
  const end = how === undefined ? '' : ` (${how})`;
  if (found.value.length === 0) {
    // The record is removed, because another process may soon get the same pid.
    if (leader !== null) await leaders.forget(keyOf(act), leader);
    return answer('down', `${resource.start[0]}: not running${end}`);
  }
  // If the record is lost, the main process is the oldest, provided that it leads its session.
  const [oldest] = firstOf(found.value).toSorted((one, other) => one.started - other.started);
  if (leader === null && oldest !== undefined && oldest.session === oldest.pid) {
    return oldest.pid;
  }
  const detail = `${resource.start[0]} has ended${end}, and has left ${processesText(found.value)}`;
  return {...answer('unknown', detail, 'degraded'), broken: true};
}

async function probe(act: ProgramAct): Promise<ProbeOutcome> {
  act.outputs.adopt();
  const pid = await findMain(act);
  if (typeof pid === 'string') return answer('unknown', pid, 'unreadable');
  const {check} = act.resource;
  const {client} = act.context;
  if (typeof pid !== 'number') {
    if (check === null || client === undefined || pid.state !== 'down') return pid;
    const said = await ask(act, check);
    if (typeof said === 'string') return answer('unknown', said);
    const detail = `"${client.name}" has ended, but its work has not: ${said.detail}`;
    return said.state === 'up' ? {...answer('unknown', detail, 'degraded'), broken: true} : said;
  }
  act.host.held?.note(act, [pid]);
  if (check === null) return answer('up', `process ${pid}`);
  const said = await ask(act, check);
  if (typeof said === 'string') {
    return {...answer('up', `process ${pid} runs, but ${said}`), impaired: true};
  }
  if (said.broken === true || said.code === 'timed-out') return {...said, ailing: true};
  if (said.state !== 'down') return said;
  // A process is still running, so report `unknown`, never `down`, whatever the check command says.
  const detail = `process ${pid} runs, but ${said.detail}`;
  return {...answer('unknown', detail), broken: true, ailing: true};
}

/** Runs the check command, or returns why it was skipped. */
async function ask(act: ProgramAct, check: readonly string[]): Promise<ProbeOutcome | string> {
  const {retcodes, runAs} = act.resource;
  const stored = await storedVariables(act.resource, act.context);
  if (stored.fault !== null) return `the check command was skipped: ${stored.fault}`;
  const before = await wordsBefore(runAs, act.context);
  if (!before.ok) return answer('unknown', before.error);
  const own = {...withStored(runAs.environment, stored), before: before.value};
  const result = await call({...act, action: 'status', argv: check, ...own});
  const program = check[0] ?? '';
  return retcodes === null
    ? verdictOf(program, result, 'lsb')
    : verdictByCodes(program, result, retcodes);
}

async function begin(act: ProgramAct): Promise<Untimed> {
  const {resource, context} = act;

  // The probe says "unknown" of a program that runs but does not answer its check yet.
  const known = await act.leaders.read(keyOf(act));
  if (!known.ok) return refused(known.error);
  const main = known.value && (await stillRunning(known.value));
  if (main !== null) {
    context.log(`${resource.start[0]} already runs as process ${main.pid}`);
    return done(`process ${main.pid}`);
  }
  const before = await wordsBefore(resource.runAs, context);
  if (!before.ok) return refused(before.error);
  const stored = await storedVariables(resource, context);
  if (stored.fault !== null) return refused(stored.fault);
  const [program = '', ...rest] = resource.start;
  const checked = await recentChecks.check(program);
  if (!checked.ok) return refused(checked.fault);
  const line = commandLine(resource.start);
  const as = resource.runAs.user === null ? '' : ` as user ${resource.runAs.user}`;
  context.log(`exec ${line}${as}`);
  act.ends.delete(keyOf(act));
  const outputFile = await outputFileOf(act);
  const launch = (group: string | null): ReturnType<typeof startProgram> =>
    startProgram({
      argv: [...before.value, checked.path, ...rest],
      environment: environmentFor(act, stored),
      outputFile,
      admit: async (pid) => (await Promise.all([enter(act, pid), moveInto(group, pid, act)]))[0],
    });
  const started = await (act.host.groups?.within({...act, role: 'main'}, launch) ?? launch(null));
  if (!started.ok) return refused(started.error.message);
  const ended = await Deadline.in(earlyMs).race(started.value.ended, null);
  if (ended !== null) {
    const detail = `${program} exited right after it was started (${ended})`;
    return failed(detail, 'exited');
  }
  const end: {how?: string} = {};
  act.ends.set(keyOf(act), end);
  void started.value.ended.then((how) => {
    end.how = how;
    act.host.held?.look();
  });
  return done(`process ${started.value.pid}`);
}

/** The output is discarded where a write to a file could fail, or kill the program. */
async function outputFileOf(act: ProgramAct): Promise<string> {
  const {outputs, resource, context} = act;
  const name = keyOf(act);
  const discard = (why: string): string => {
    context.log(`the output of the program is discarded: ${why}`);
    return '/dev/null';
  };
  try {
    const file = await outputs.begin(name);
    return resource.runAs.limits.has('fsize') ? discard('it has a limit_fsize') : file;
  } catch (error) {
    return discard(faultOf(outputs.fileOf(name), error));
  }
}

/**
 * Saves the pid of the new process to disk before the process executes the program. Without this
 * record, a restarted daemon could miss the program and start it a second time. Returns an error
 * message, or null on success.
 */
async function enter(act: ProgramAct, pid: number): Promise<string | null> {
  const leader = await leaderOf(pid);
  if (leader === null) {
    const found = await findProcesses([{marks: marksOf(act.host, act, 'start'), leader}]);
    return found.ok ? 'the new process exited before it could run the program' : found.error;
  }
  const name = keyOf(act);
  const late = `the write timed out after ${formatDuration(entryMsMax)}`;
  // `inTime` merges concurrent calls that have the same `name`, so the name includes the pid.
  // Without it, this start could end up waiting on a hung write from an earlier start.
  const what = {name: `leader of ${name} ${pid}`, deadlineMs: entryMsMax, late};
  const fault = await inTime(what, () => act.leaders.keep(name, leader));
  return fault === null
    ? null
    : `the program was not started, because its pid cannot be recorded: ${fault}`;
}

async function moveInto(group: string | null, pid: number, {context}: ProgramAct): Promise<void> {
  if (group === null) return;
  await writeFile(`${group}/cgroup.procs`, `${pid}`).catch((error: unknown) =>
    context.log(`the program runs without a cgroup: ${faultOf(group, error)}`),
  );
}

function environmentFor(
  act: ProgramAct,
  stored: StoredVariables,
): Readonly<Record<string, string>> {
  const {environment} = withStored(act.resource.runAs.environment, stored);
  return {
    PATH: fixedPath,
    LANG: 'C',
    LC_ALL: 'C',
    ...environmentOf({...act, action: 'start', environment}),
  };
}

async function finish(act: ProgramAct): Promise<Untimed> {
  const {resource, context} = act;
  const command = resource.stop;
  act.ends.delete(keyOf(act));
  const endAll = await prepareEnd(act);
  if (command === null && resource.check !== null) return endAll();
  const bySignals = async (): Promise<Untimed> => unlessClient(act, await endAll());
  if (command === null) return bySignals();
  // Fall back to signals if the stop command can not be run. For example, the lookup of its user
  // account may fail while the network is down.
  const endWithout = (fault: string): Promise<Untimed> => {
    context.log(
      `the stop command ${command[0]} cannot be run, so ha sends SIGTERM instead: ${fault}`,
    );
    return bySignals();
  };
  const before = await wordsBefore(
    resource.runAs,
    stepOf(act, context.deadline.limitMs / 2).context,
  );
  if (!before.ok) return endWithout(before.error);
  const stored = await storedVariables(resource, context);
  if (stored.fault !== null) return endWithout(stored.fault);
  const own = {...withStored(resource.runAs.environment, stored), before: before.value};
  const result = await call({...act, action: 'stop', argv: command, ...own});
  // An exit code from a stop command that never started must come from a wrapper such as env(1) or
  // setpriv(1). The wrapper failed before it could run the command, so fall back to SIGTERM.
  if (!result.began && result.code !== null) return endWithout(result.fault);
  const outcome = outcomeOf(command[0] ?? '', result);
  if (outcome.kind === 'done') return endAll();
  // A stop command usually fails if the main process has died. What that has left must still end.
  const main = outcome.lingering === true ? null : await findMain(act);
  return main !== null && typeof main === 'object' ? bySignals() : outcome;
}

/** Signals end the work of a client only if it passes them on, and then exits by itself. */
function unlessClient({context: {client}}: ProgramAct, outcome: Untimed): Untimed {
  if (client === undefined || outcome.kind !== 'done' || client.relays) return outcome;
  const detail =
    `"${client.name}" has ended, but it is only a client, and no stop command has ended what it ` +
    'has started';
  return unsure(detail, 'no-proof');
}

/**
 * Notes where the program's processes are before the stop, and returns the function that ends them.
 * A program that runs may take most of the time limit after SIGTERM. What a dead one has left may
 * not hold up its restart so long.
 */
async function prepareEnd(act: ProgramAct): Promise<() => Promise<Untimed>> {
  const {resource, context, leaders} = act;
  const known = await leaders.read(keyOf(act));
  const leader = known.ok ? known.value : null;
  const hasDied = leader !== null && (await stillRunning(leader)) === null;
  const sets = await setsOf(act, leader);
  return async () => {
    const how = hasDied
      ? ({graceMs: leftoverGraceMs, kill: 'tree'} as const)
      : {graceMs: Infinity, kill: resource.kill};
    const outcome = known.ok
      ? await endProcesses({sets, context, ...how})
      : unsure(known.error, 'unreadable');
    if (outcome.kind === 'done' && leader !== null) await leaders.forget(keyOf(act), leader);
    return outcome;
  };
}
