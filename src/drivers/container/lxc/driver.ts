/** Containers of LXC (lxc-start(1), lxc-stop(1), lxc-info(1)). */

import {readFile, rm} from 'node:fs/promises';
import type {LxcResource} from './type.ts';
import type {KillTarget, Leader} from '../../../base/common/kill-target.ts';
import {answer, call, commandLine, defineDriver, done, failed, notReady} from '../../kit.ts';
import {pathReady, printable, ready, refused, runStep, sentence, stepOf} from '../../kit.ts';
import {succeeded, unknown, unlessProvided, withTools} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Readiness} from '../../kit.ts';
import type {ResourceConfig, Untimed} from '../../kit.ts';
import {endFrozen, frozenVerdict} from '../../kit/frozen.ts';
import {byFreezing} from '../../../base/host/freezer.ts';
import {groupAround, hasOwnNetwork} from '../../../base/os/linux/foreign-group.ts';
import {lxcPlace, wordsInside} from '../../kit/enter-container.ts';
import {shutdownSeconds} from '../shutdown.ts';
import {untilAnswered} from '../wait.ts';
import {system} from '../../../base/os/system.ts';
import {setTimeout as delay} from 'node:timers/promises';
import {leaderOf, signalOwn} from '../../../base/host/find-processes.ts';

interface LxcAct extends Act<LxcResource> {
  readonly firsts: FirstSeen;
}

export function createLxcDriver(host: DriverHost): DefinedDriver<LxcResource> {
  const firsts = new FirstSeen();

  return defineDriver(host, {
    type: 'container.lxc',
    label: ({name}) => name,
    describe: (resource, action) => [
      commandLine(
        action === 'start' ? startCommand(host, resource) : stopCommand(resource, resource.stopMs),
      ),
    ],
    probe: (act) => probe({...act, firsts}),
    ready: (act) => containerReady({...act, firsts}),
    killTarget: (act) => killTarget({...act, firsts}),
    start: (act) => start({...act, firsts}),
    stop: (act) => stop({...act, firsts}),
  });
}

function startCommand(host: DriverHost, resource: LxcResource): readonly string[] {
  const {configFile} = resource;
  const config = configFile === null ? [] : ['-f', configFile];
  return ['lxc-start', '-d', ...lxcPlace(resource), ...config, '-o', logFile(host, resource)];
}

function stopCommand(resource: LxcResource, deadlineMs: number): readonly string[] {
  return ['lxc-stop', ...lxcPlace(resource), '-t', shutdownSeconds(deadlineMs)];
}

function logFile(host: DriverHost, {name}: LxcResource): string {
  return `${host.environment?.['HA_RUN'] ?? '/run/ha'}/lxc-${name}.log`;
}

/**
 * The LXC states other than RUNNING and STOPPED (lxc(7)), with an explanation for the operator. In
 * these states, processes of the container may exist.
 */
const between: Readonly<Record<string, string>> = {
  STARTING: 'it is starting',
  STOPPING: 'it is stopping',
  ABORTING: 'the start of the container was aborted',
  FREEZING: 'the container is being frozen',
  FROZEN: 'the container is frozen; if the guard has not done that, resume it with lxc-unfreeze',
  THAWED: 'the container is being unfrozen',
};

async function probe(act: LxcAct): Promise<ProbeOutcome> {
  const {resource, firsts} = act;
  const argv = ['lxc-info', ...lxcPlace(resource), '-s', '-p', '-H'];
  const result = await call({...act, action: 'status', argv});
  const isTold = succeeded(result);
  const [state = '', pid] = isTold ? valuesOf(result.stdout) : [];
  const said = `${resource.name} is ${state}`;
  if (/^(?:RUNNING|FROZEN)$/.test(state)) await firsts.learn(keyOf(resource), Number(pid));
  if (isTold) act.host.held?.note(act, state === 'RUNNING' && Number(pid) > 0 ? [Number(pid)] : []);
  // With both versions of cgroups, LXC may ask another freezer than the guard has used.
  if (state === 'RUNNING') return frozenVerdict(await killTarget(act)) ?? answer('up', said);
  if (Object.hasOwn(between, state)) return answer('unknown', `${said}: ${between[state]}`);
  // Treat "doesn't exist" like STOPPED, because the container's folder may be on a shared disk that
  // is not mounted here. This can not hide a running container: LXC finds one even without its
  // folder.
  const isMissing = result.kind === 'exited' && /doesn't exist\s*$/.test(result.stderr);
  if (state !== 'STOPPED' && !isMissing) {
    return answer('unknown', sentence('lxc-info', result));
  }
  const why = isMissing ? `${resource.name} does not exist here` : said;
  const left = await firsts.left(keyOf(resource));
  if (left === null) return answer('down', why, isMissing ? 'absent' : undefined);
  return answer('unknown', `${why}, but its init process (pid ${left}) is still running`, 'busy');
}

function containerReady(act: LxcAct): Promise<Readiness> {
  const {name, folder, configFile} = act.resource;
  return withTools(act, ['lxc-start', 'lxc-stop', 'lxc-info'], async () => {
    const file = configFile ?? (folder === null ? null : `${folder}/${name}/config`);
    if (file !== null) return pathReady(act, file, 'file');
    // lxc.conf may name another folder than the usual one, so LXC is asked.
    const {state, code, detail} = await probe(act);
    if (state === 'unknown') return unknown(detail);
    const path = `/var/lib/lxc/${name}/config`;
    return code === 'absent' ? unlessProvided(act, notReady(detail), {path}) : ready(detail);
  });
}

/**
 * Reads values such as `State: RUNNING` and `PID: 812`. If there is only one value, lxc-info prints
 * it without its name.
 */
function valuesOf(text: string): readonly string[] {
  const lines = text.split('\n').filter((line) => line !== '');
  return lines.map((line) => line.replace(/^\w+:\s*/, '').trim());
}

function keyOf({name, folder}: LxcResource): string {
  return JSON.stringify([folder, name]);
}

/** lxc-stop exits with 2 if the container does not run. */
const killIfRunning = '"$0" "$@" || [ $? = 2 ]';

/**
 * LXC is told in any case, because it starts a container again that reboots. The cgroup also holds
 * a container whose monitor process has died.
 */
async function killTarget({host, resource, firsts}: LxcAct): Promise<KillTarget> {
  const program = host.programs?.['lxc-stop'] ?? 'lxc-stop';
  const commands = [['sh', '-c', killIfRunning, program, ...lxcPlace(resource), '-k']];
  const pid = await firsts.left(keyOf(resource));
  const isPayload = (name: string): boolean => name.startsWith(`lxc.payload.${resource.name}`);
  const group = pid === null ? null : await groupAround(pid, isPayload);
  if (pid === null || group === null) return {commands, processes: [], isWhole: true};
  const mayWait = !(await hasOwnNetwork(pid));
  return {commands, processes: [{group}], isWhole: true, ...(mayWait && byFreezing({group}))};
}

/** Probes a container that is to start or stop. If it is frozen, it is killed first. */
async function probeToAct(act: LxcAct): Promise<ProbeOutcome> {
  const seen = await probe(act);
  if (seen.state !== 'unknown') return seen;
  await endFrozen(await killTarget(act), act.context);
  return probe(act);
}

async function start(act: LxcAct): Promise<Untimed> {
  const {host, resource} = act;
  const seen = await probeToAct(act);
  if (seen.state === 'up') return done(seen.detail);
  if (seen.state !== 'down') return refused(seen.detail);
  const log = logFile(host, resource);
  await rm(log, {force: true});
  const argv = startCommand(host, resource);
  const outcome = await runStep(act, 'start', argv, 'lxc-start');
  if (outcome.kind !== 'done') {
    const why = await firstError(log);
    return why === null ? outcome : {...outcome, detail: `lxc-start: ${why}`};
  }
  const fault = (await awaitPing(act)) ?? (await awaitOperational(act));
  return fault === null ? outcome : failed(fault, 'unreachable');
}

/**
 * Returns the first error in the log of lxc-start, because the later ones are only its
 * consequences.
 */
async function firstError(path: string): Promise<string | null> {
  try {
    const text = await readFile(path, 'utf8');
    const found = /^lxc-start .* ERROR +\S+ - \S+ - (.+)$/m.exec(text)?.[1];
    return found === undefined ? null : printable(found, 300);
  } catch {
    return null; // The program ended before it wrote an error.
  }
}

async function awaitPing(act: LxcAct): Promise<string | null> {
  const {ping} = act.resource;
  if (ping === null) return null;
  act.context.log('wait for container ping');
  const argv = system.network.pingCommand({family: 4, text: ping}, 1);
  return awaitCall(act, argv, `${ping} does not answer ping`);
}

/**
 * Waits until programs can run in the container. Does not wait if no enabled resource of the
 * service runs inside this container.
 */
async function awaitOperational(act: LxcAct): Promise<string | null> {
  const {resource, context} = act;
  const isInside = ({encap, inside, disabled}: ResourceConfig): boolean =>
    encap && !disabled && (inside === undefined || inside === resource.rid);
  if (!context.service.resources.some(isInside)) return null;
  context.log('wait for container operational');
  const argv = wordsInside(resource, ['pwd']);
  return awaitCall(act, argv, 'the test command "pwd" did not succeed in the container');
}

async function awaitCall(
  act: LxcAct,
  argv: readonly string[],
  fault: string,
): Promise<string | null> {
  return untilAnswered(stepOf(act).context, async () => {
    const result = await call({...act, action: 'status', argv});
    if (succeeded(result)) return null;
    const seen = await probe(act);
    return {fault, isFinal: seen.state === 'down'};
  });
}

async function stop(act: LxcAct): Promise<Untimed> {
  const {resource, context} = act;
  const {limitMs} = context.deadline;
  await probeToAct(stepOf(act, limitMs / 4));
  const argv = stopCommand(resource, limitMs);
  const outcome = await runStep(act, 'stop', argv, 'lxc-stop');
  if (outcome.kind === 'done' || outcome.lingering === true) return outcome;
  const seen = await probe(act);
  if (seen.state === 'down') return done(seen.detail);
  const kill = ['lxc-stop', ...lxcPlace(resource), '-k'];
  const killed = await runStep(act, 'stop', kill, 'lxc-stop -k');
  await act.firsts.end(keyOf(resource));
  return killed;
}

// Tracks the first process (init) of each running container, to verify later that the container has
// really stopped. LXC reports "stopped" as soon as the LXC monitor process has exited, even if
// processes in the container still run. Init is a reliable sign, because the kernel lets init exit
// only after all other processes of the container.

/**
 * How long to wait for the end of a killed process, ms. Only a process that hangs in the kernel
 * takes longer.
 */
const endMsMax = 2_000;
const endPollMs = 20;

class FirstSeen {
  readonly #seen = new Map<string, Leader>();

  /** Remembers the first process of a running container. `pid` comes from `lxc-info`. */
  async learn(container: string, pid: number): Promise<void> {
    if (this.#seen.get(container)?.pid === pid) return;
    const leader = await leaderOf(pid);
    if (leader !== null) this.#seen.set(container, leader);
  }

  /**
   * Returns the pid of the container's first process (init), if that process still exists. Null if
   * it has ended, or if `learn` has not recorded it.
   */
  async left(container: string): Promise<number | null> {
    const leader = this.#seen.get(container);
    if (leader === undefined) return null;
    if ((await leaderOf(leader.pid))?.started === leader.started) return leader.pid;
    this.#seen.delete(container);
    return null;
  }

  /**
   * Kills a container that LXC has left running, and waits up to `endMsMax` for it to exit. Killing
   * the first process is enough: the kernel then kills all others.
   */
  async end(container: string): Promise<void> {
    const leader = this.#seen.get(container);
    if (leader === undefined) return;
    await signalOwn(leader, 'SIGKILL');
    const untilMs = performance.now() + endMsMax;
    while ((await this.left(container)) !== null && performance.now() < untilMs) {
      await delay(endPollMs);
    }
  }
}
