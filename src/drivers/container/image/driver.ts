/**
 * The driver for docker and podman containers. The two programs accept the same arguments. A start
 * reuses an existing container, so that the data in the container is kept. If the container is
 * configured to be removed at each stop, each start creates a new one from the image.
 */

import type {ImageContainer} from './type.ts';
import type {KillTarget} from '../../../base/common/kill-target.ts';
import {digestText} from '../../../base/common/hash.ts';
import {allOf, answer, call, commandLine, defineDriver, done, failed, neutral} from '../../kit.ts';
import {notReady, outcomeOf, ready, refused, sentence, succeeded, unknown} from '../../kit.ts';
import {unlessProvided, variablesReady, withTools} from '../../kit.ts';
import type {Act, ActContext, DefinedDriver, DriverHost, ProbeOutcome, Ran} from '../../kit.ts';
import type {Readiness, Untimed} from '../../kit.ts';
import {tellingLinesMax} from '../../../base/host/output.ts';
import type {RunResult} from '../../../base/host/run.ts';
import {RestartLoops} from '../../kit/restart-loop.ts';
import {variableOf} from '../../../base/common/stored-values.ts';
import {storedVariables, type StoredVariables} from '../../kit/stored.ts';
import {endFrozen, frozenVerdict} from '../../kit/frozen.ts';
import {endProcesses} from '../../kit/end-processes.ts';
import {engineOf} from '../engine.ts';
import {hiddenValues, maskedRun} from './masked.ts';
import {runningKillTarget, startingKillTarget, staysDown, type Running} from './kill-target.ts';
import {groupAround} from '../../../base/os/linux/foreign-group.ts';
import {leftOf, leftOfAny, unseenEnd} from '../../../base/os/linux/left-behind.ts';
import {shutdownSeconds} from '../shutdown.ts';

interface ImageAct extends Act<ImageContainer> {
  /** The containers that ran when they were last looked at, by `keyOf`. */
  readonly running: Map<string, Running>;
  /** Those that did not, and that this daemon has not started since. */
  readonly resting: Set<string>;
  /**
   * The container's environment variables whose values come from stored files. They are passed only
   * to the command that creates the container.
   */
  readonly stored?: StoredVariables;
}

/** The container engines read the passwords for image registries from this folder. */
export const engineEnvironment = {HOME: '/root'};
/** A label with a checksum of the arguments that created the container. */
const madeLabel = 'ha.made';

export function createImageDriver(host: DriverHost): DefinedDriver<ImageContainer> {
  const running = new Map<string, Running>();
  const resting = new Set<string>();
  const withEngine = async (act: Act<ImageContainer>): Promise<ImageAct> => ({
    ...act,
    resource: {...act.resource, engine: await engineOf(act)},
    running,
    resting,
  });
  const loops = new RestartLoops();
  return defineDriver(host, {
    type: 'container.image',
    label: ({engine, image}) => `${engine} ${image}`,
    describe,
    foresee: async (act, action) => describe((await withEngine(act)).resource, action),
    probe: async (act) => probe(await withEngine(act), loops),
    async ready(act) {
      const asked = await withEngine(act);
      return withTools(asked, [asked.resource.engine], async () =>
        allOf(unlessProvided(asked, await imageReady(asked)), variablesReady(asked, act.resource)),
      );
    },
    async killTarget(act) {
      const {resource, context} = act;
      const seen = running.get(keyOf(resource, context));
      if (seen !== undefined) return runningKillTarget(host, resource, seen);
      return startingKillTarget(host, (await withEngine(act)).resource, context);
    },
    start: async (act) => start(await withEngine(act)),
    stop: async (act) => stop(await withEngine(act)),
    output: async (act, sinceMs) => logOf(await withEngine(act), sinceMs),
  });
}

function keyOf({name}: ImageContainer, {service}: ActContext): string {
  return `${service.name}/${name}`;
}

function describe(resource: ImageContainer, action: 'start' | 'stop'): readonly string[] {
  const names = (resource.stored ?? []).map((value) => variableOf(value, value.key));
  const argv =
    action === 'start'
      ? maskedRun(resource, runCommand(resource, [], names))
      : stopCommand(resource, resource.stopMs);
  return [commandLine(argv)];
}

/**
 * Returns the `run` command that creates the container. To hide the values of environment variables
 * from ps(1), the command lists only their `names`. Docker or podman reads the values from its own
 * environment.
 */
export function runCommand(
  resource: ImageContainer,
  namespaces: readonly string[],
  names: readonly string[],
): readonly string[] {
  const {engine, name, detach, remove, options, image, command} = resource;
  return [
    engine,
    'run',
    `--name=${name}`,
    ...(detach ? ['--detach'] : []),
    ...(remove || !detach ? ['--rm'] : []),
    `--label=${madeLabel}=${madeOf(resource)}`,
    ...namespaces,
    ...options,
    ...names.map((one) => `--env=${one}`),
    image,
    ...command,
  ];
}

function madeOf({options, shared, image, command, stored = []}: ImageContainer): string {
  const sources = stored.map((one) => [one.naming ?? one.name, one.store, one.object, one.key]);
  return digestText(JSON.stringify([options, [...shared], image, command, ...sources]));
}

function stopCommand({engine, name}: ImageContainer, deadlineMs: number): readonly string[] {
  return [engine, 'stop', '-t', shutdownSeconds(deadlineMs), name];
}

function engineCall(
  act: ImageAct,
  action: 'start' | 'stop' | 'status',
  argv: readonly string[],
): Promise<Ran> {
  const {resource, stored} = act;
  const environment = {...stored?.environment, ...engineEnvironment};
  // The output of `inspect` is parsed, so nothing in it may be masked.
  const isQuoted = action !== 'status' || argv[1] === 'logs';
  const hidden = isQuoted ? [...(stored?.hidden ?? []), ...hiddenValues(resource)] : [];
  const shown = argv[1] === 'run' ? maskedRun(resource, argv) : argv;
  return call({...act, action, argv, shown, environment, hidden});
}

async function logOf(act: ImageAct, sinceMs: number): Promise<string> {
  const {engine, name} = act.resource;
  const stored = await storedVariables(act.resource, act.context);
  if (stored.fault !== null) return '';
  const range = [`--since=${new Date(sinceMs).toISOString()}`, `--tail=${tellingLinesMax}`];
  const hiding = {...act, stored: {...stored, environment: {}}};
  const {code, stdout, stderr} = await engineCall(hiding, 'status', [
    engine,
    'logs',
    ...range,
    name,
  ]);
  return code === 0 ? `${stdout}\n${stderr}` : '';
}

/** The container's state, or `absent` if no container has that name. */
type Seen =
  | {
      readonly state: 'up' | 'down' | 'odd';
      readonly word: string;
      readonly isOurs: boolean;
      /**
       * How often the container engine itself has restarted the container, because of the option
       * `--restart`.
       */
      readonly restarts: number;
    }
  | 'absent'
  /** `isAway`: nothing listens on the engine's socket. */
  | {readonly fault: string; readonly isAway: boolean};

/** States of docker and podman in which no process of the container runs. */
const ended = ['created', 'configured', 'exited', 'stopped'];

const fullId = /^[0-9a-f]{64}$/;

function isAbsent({kind, stderr}: RunResult): boolean {
  return kind === 'exited' && /no such (?:container|object)/i.test(stderr);
}

async function look(act: ImageAct): Promise<Seen> {
  const {engine, name} = act.resource;
  const label = `{{index .Config.Labels "${madeLabel}"}}`;
  const state = '{{.Name}} {{.State.Status}} {{.State.ExitCode}} {{.RestartCount}}';
  const format = `${state} {{.Id}} {{.State.Pid}} {{.HostConfig.RestartPolicy.Name}} ${label}`;
  const argv = [engine, 'container', 'inspect', '--format', format, name];
  const result = await engineCall(act, 'status', argv);
  const [called = '', status = '', ...rest] = result.stdout.trim().split(' ');
  const [code = '', restarted = '', id = '', pid = '', policy = '', made = ''] = rest;
  const key = keyOf(act.resource, act.context);
  // Without an answer, the container is probably still what it was.
  if (status !== '' || isAbsent(result)) {
    act.running.delete(key);
    if (status === '' || ended.includes(status)) act.resting.add(key);
    else act.resting.delete(key);
    const pids = status === 'running' && Number(pid) > 0 ? [Number(pid)] : [];
    act.host.held?.note(act, pids, {mayRestart: !staysDown(policy)});
  }
  if (succeeded(result) && status !== '') {
    // Check that the response is about our container. If no container has the requested name,
    // docker and podman treat the name as an id prefix, which may match a different container.
    if (called.replace(/^\//, '') !== name) return 'absent';
    const common = {isOurs: made === madeOf(act.resource), restarts: Number(restarted) || 0};
    if (!ended.includes(status)) {
      if (fullId.test(id)) act.running.set(key, {engine, id, pid: Number(pid), policy});
      return {state: status === 'running' ? 'up' : 'odd', word: status, ...common};
    }
    const word = `${status} with code ${code}`;
    const left = code === unseenEnd ? await lookBehind(act, id) : null;
    if (left !== null) return {state: 'odd', word: `${word}, and ${left}`, ...common};
    return {state: 'down', word, ...common};
  }
  if (isAbsent(result)) return 'absent';
  return {fault: sentence(`${engine} inspect`, result), isAway: isEngineAway(result)};
}

function isEngineAway({kind, stderr}: RunResult): boolean {
  return (
    kind === 'exited' && /(?:cannot|failed to) connect to the docker \w+ at unix:/i.test(stderr)
  );
}

/**
 * What the kernel shows of a container whose engine does not answer. An engine that comes back
 * starts those with a restart policy, so these are never down.
 */
async function byKernel(
  act: ImageAct,
  seen: {readonly fault: string; readonly isAway: boolean},
): Promise<ProbeOutcome> {
  const {resource, context, running, resting} = act;
  const {fault, isAway} = seen;
  const key = keyOf(resource, context);
  const known = running.get(key);
  const target = known && (await runningKillTarget(act.host, resource, known));
  const frozen = frozenVerdict(target ?? {});
  if (frozen !== null) return frozen;
  const left = known === undefined ? null : await lookBehind(act, known.id);
  const hasMain =
    known !== undefined &&
    (await groupAround(known.pid, (name) => name.includes(known.id))) !== null;
  if (hasMain) return {...answer('up', `process ${known.pid} runs, but ${fault}`), impaired: true};
  const mayReturn =
    known === undefined
      ? /--restart[= ](?!no\b)/.test(resource.options.join(' '))
      : !staysDown(known.policy);
  const isEmpty =
    known === undefined ? resting.has(key) || (await leftOfAny()) === null : left === null;
  if (!isAway || mayReturn || !isEmpty) return answer('unknown', fault);
  return answer('down', `no process of ${resource.name} runs, and ${fault}`);
}

/**
 * Checks whether a stopped container has left processes behind. Returns null if it has not, else a
 * message for the probe result.
 */
async function lookBehind(act: ImageAct, id: string): Promise<string | null> {
  const {engine, options} = act.resource;
  if (/--cgroups[= ]disabled/.test(options.join(' '))) {
    return (
      "the container's processes might still be running: ha cannot check, because cgroups are " +
      'disabled'
    );
  }
  return fullId.test(id) ? leftOf(id) : `${engine} does not report the container's id`;
}

/** The engine does not know that the guard has frozen a container, and says that it runs. */
async function killTargetIfUp(
  {host, resource, context, running}: ImageAct,
  seen: Seen,
): Promise<KillTarget | null> {
  const isUp = seen !== 'absent' && 'state' in seen && seen.state === 'up';
  const known = isUp ? running.get(keyOf(resource, context)) : undefined;
  return known === undefined ? null : runningKillTarget(host, resource, known);
}

/** Looks at a container that is to start or stop. If it is frozen, it is killed first. */
async function lookToAct(act: ImageAct): Promise<Seen> {
  const seen = await look(act);
  const killTarget = await killTargetIfUp(act, seen);
  if (killTarget === null || frozenVerdict(killTarget) === null) return seen;
  await endFrozen(killTarget, act.context);
  const {engine, name} = act.resource;
  // The engine learns of the end a moment later.
  await engineCall(act, 'status', [engine, 'wait', name]);
  return look(act);
}

async function probe(act: ImageAct, loops: RestartLoops): Promise<ProbeOutcome> {
  const {engine, name, detach} = act.resource;
  if (!detach)
    return neutral('not monitored: with detach = no, the container runs only during the start');
  const seen = await look(act);
  if (seen === 'absent') return answer('down', `there is no container ${name}`, 'absent');
  if ('fault' in seen) return byKernel(act, seen);
  const frozen = frozenVerdict((await killTargetIfUp(act, seen)) ?? {});
  if (frozen !== null) return frozen;
  const said = `${name} is ${seen.word}`;
  if (seen.state === 'odd') return answer('unknown', said);
  if (seen.state === 'down' || seen.isOurs) {
    const outcome = answer(seen.state, said);
    return loops.judge(`${engine} ${name}`, seen.restarts, outcome, performance.now());
  }
  return {
    ...answer(
      'up',
      `${said}, but the container was created with options that differ from the ` +
        `configuration: ${remedy(act)}`,
      'mismatch',
    ),
    impaired: true,
  };
}

/** Without the image a start depends on a registry, which is not asked. */
async function imageReady(act: ImageAct): Promise<Readiness> {
  const {engine, name, image, remove, detach} = act.resource;
  const argv = [engine, 'image', 'inspect', '--format', '{{.Id}}', image];
  const result = await engineCall(act, 'status', argv);
  if (succeeded(result)) return ready(`the image ${image} is there`);
  if (isEngineAway(result)) {
    return notReady(`the engine of ${engine} does not run`, `systemctl start ${engine}`);
  }
  if (!/no such (?:image|object)|image not known/i.test(result.stderr)) {
    return unknown(sentence(`${engine} image inspect`, result));
  }
  const seen = remove || !detach ? 'absent' : await look(act);
  if (seen !== 'absent' && 'state' in seen) return ready(`the container ${name} is there`);
  const detail = `the image ${image} is missing, so a start must download it`;
  return {...unknown(detail), remedy: commandLine([engine, 'pull', image])};
}

function remedy({resource: {engine, name}}: ImageAct): string {
  return (
    `to apply the new options, stop the container and run "${engine} rm ${name}"; the next ` +
    'start creates it again'
  );
}

async function start(act: ImageAct): Promise<Untimed> {
  const {engine, name, remove, detach} = act.resource;
  const seen = await lookToAct(act);
  if (seen !== 'absent' && 'fault' in seen) return refused(seen.fault);
  act.resting.delete(keyOf(act.resource, act.context));
  if (seen === 'absent') return run(act);
  if (seen.state === 'up' && detach) return done(`${name} is already running`);
  if (seen.state !== 'down') return refused(`${name} is ${seen.word}`);
  if (remove || !detach) {
    await engineCall(act, 'start', [engine, 'rm', name]);
    return run(act);
  }
  if (!seen.isOurs)
    act.context.log(
      `${name} was created with options that differ from the configuration: ${remedy(act)}`,
    );
  return change(act, 'start', [engine, 'start', name]);
}

async function run(act: ImageAct): Promise<Untimed> {
  const {resource, context} = act;
  const namespaces = sharedNamespaces(resource, context);
  if (typeof namespaces === 'string') return refused(namespaces);
  const stored = await storedVariables(resource, context);
  if (stored.fault !== null) return refused(stored.fault);
  const argv = runCommand(resource, namespaces, Object.keys(stored.environment));
  return change({...act, stored}, 'start', argv);
}

/**
 * Returns the `run` options that make this container share namespaces with other containers of the
 * service. Returns an error message if one of those is not a docker or podman container.
 */
export function sharedNamespaces(
  {shared}: ImageContainer,
  {service}: ActContext,
): readonly string[] | string {
  const namespaces: string[] = [];
  for (const [option, rid] of shared) {
    const other = service.resources.find((one) => one.rid === rid);
    if (other?.type !== 'container.image')
      return `cannot share a namespace with ${rid}, which is not a docker or podman container`;
    namespaces.push(`${option}=container:${other.name}`);
  }
  return namespaces;
}

async function change(
  act: ImageAct,
  action: 'start' | 'stop',
  argv: readonly string[],
): Promise<Untimed> {
  const result = await engineCall(act, action, argv);
  return outcomeOf(argv.slice(0, 2).join(' '), result);
}

async function stop(act: ImageAct): Promise<Untimed> {
  const {resource, context} = act;
  const {engine, name, remove} = resource;
  const seen = await lookToAct(act);
  if (seen === 'absent') return done(`there is no container ${name}`);
  if ('fault' in seen) return stopWithoutEngine(act, seen);
  if (seen.state !== 'down') {
    // Unpause the container first. Podman can not stop a paused container, and signals do not reach
    // a container while it is paused.
    if (seen.word === 'paused') await engineCall(act, 'stop', [engine, 'unpause', name]);
    const outcome = await change(act, 'stop', stopCommand(resource, context.deadline.limitMs));
    if (outcome.lingering === true) return outcome;
    // If the stop command has failed, try to kill the container.
    const killed =
      outcome.kind === 'done' ? outcome : await change(act, 'stop', [engine, 'kill', name]);
    if (killed.kind !== 'done') return killed;
  }
  act.running.delete(keyOf(resource, context));
  // A container is removed only if it has certainly stopped. So its state is checked again before
  // the removal.
  const after = remove ? await look(act) : 'absent';
  if (after !== 'absent' && 'state' in after && after.state === 'down') {
    await engineCall(act, 'stop', [engine, 'rm', name]);
  }
  return done(`${name} has stopped`);
}

/** Signals need no engine. The probe that follows says whether they have ended the container. */
async function stopWithoutEngine(
  act: ImageAct,
  {fault, isAway}: {readonly fault: string; readonly isAway: boolean},
): Promise<Untimed> {
  const {host, resource, context, running} = act;
  if (!isAway) return failed(fault);
  const known = running.get(keyOf(resource, context));
  const target = known && (await runningKillTarget(host, resource, known));
  await endFrozen(target ?? {}, context);
  const sets = target?.processes ?? [];
  const ending = await endProcesses({sets, context, graceMs: Infinity, kill: 'parent'});
  const isDown = (await byKernel(act, {fault, isAway})).state === 'down';
  return isDown ? ending : failed(fault);
}
