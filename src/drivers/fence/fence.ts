/**
 * Powers a node off (fencing). A node may have several fencing levels, each with a fence device.
 * The levels are tried in order, each up to 1 + `retries` times.
 *
 * An attempt succeeds only if the device afterwards reports the node as "off". The exception is a
 * fence command that is configured to work without a status check. A device that has never reported
 * the node as "on" is not trusted, because it may be wired to a different machine.
 *
 * An agent that can not reach its device keeps trying for a long time, and the network may be back
 * before it gives up. So a silent node is first asked for its `status`, which harms nobody,
 * unless the engine has just had an answer from the device.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {SeenOn} from '../../config/times/fence-seen.ts';
import type {FenceConfig, FenceMethod} from '../../config/types.ts';
import type {FenceReport, PowerReport, PowerState} from '../../failover/types.ts';
import {whyNoPower} from '../../base/common/fence-agent.ts';
import {isWatchedDuringOff, powerPollMs, powerWaitMs} from '../../base/common/fence-seconds.ts';
import {hideSecretWords, isSecretName} from '../../base/common/secret-names.ts';
import {settled} from '../../base/host/faults.ts';
import {fenceMetadata} from '../../base/host/fence-metadata.ts';
import {run, type RunResult} from '../../base/host/run.ts';
import {readSecret} from '../../base/host/secret-file.ts';
import {Deadline, formatDuration, sentence} from '../kit.ts';
import {ipmiCall, plainCall, type AgentCall} from './agent-call.ts';

export interface FencePorts {
  /** Writes lines to the log. They contain no secrets. */
  readonly log: (line: string) => void;
  readonly signal: AbortSignal;
  /** Remembers which fence devices have ever reported their node as "on". */
  readonly seenOn: SeenOn;
  /** Is told of each try that has failed, unless the fencing was ended. */
  readonly failed?: (level: number, detail: string) => void;
  /** Set if the fencing ends when the node is heard again. */
  readonly secondLook?: SecondLook;
  /** Takes the time at which each call begins. */
  readonly lastCall?: {atMs: number};
}

export interface SecondLook {
  /** The levels at which the state "off" needs no order. */
  readonly trusted: readonly number[];
  /** The level whose device has just reported "on", so that the first try need not ask again. */
  readonly justOn?: number;
  /** Resolves when the engine has looked again, and `off` may be sent. */
  readonly permit: (level: number) => Promise<void>;
  /** Fires when the node is heard again. */
  readonly recall: AbortSignal;
}

const sentencesMax = 4;
/** The pause in ms between two queries of the power state while the agent sleeps after `off`. */
const watchMs = 100;

/**
 * Tries the fencing levels in `fences` until one has switched the node off. All levels must be for
 * the same node.
 */
export async function fenceNode(
  fences: readonly FenceConfig[],
  ports: FencePorts,
): Promise<FenceReport> {
  const startedMs = performance.now();
  const said: string[] = [];
  const end = (off: boolean, level: number | null): FenceReport => {
    const detail = said.slice(-sentencesMax).join('; ') || 'no fence device is configured';
    const before = off && trying.before !== undefined && {before: trying.before};
    const after = off && {offAfterMs: lastCall.atMs - startedMs};
    return {off, level, detail, ...before, ...after, durationMs: performance.now() - startedMs};
  };
  const recall = ports.secondLook?.recall ?? new AbortController().signal;
  const signal = AbortSignal.any([ports.signal, recall]);
  const lastCall = {atMs: startedMs};
  const trying: TryPorts = {...ports, signal, sent: null, lastCall};
  for (const fence of fences) {
    for (let count = 0; count <= fence.retries && !trying.signal.aborted; count += 1) {
      const isJustOn = said.length === 0 && ports.secondLook?.justOn === fence.level;
      const outcome = await settled<Try>(
        `the fence device of ${fence.node}`,
        () => tryOnce(fence, trying, isJustOn),
        (detail) => ({off: false, detail}),
      );
      const text = `level ${fence.level}: ${outcome.detail}`;
      ports.log(`fence ${fence.node}, try ${count + 1}, ${text}`);
      said.push(text);
      if (!outcome.off && !trying.signal.aborted) ports.failed?.(fence.level, outcome.detail);
      if (!outcome.off) continue;
      said.splice(0, said.length - 1);
      return end(true, fence.level);
    }
  }
  if (recall.aborted && trying.sent !== null) {
    const {off, detail} = await awaitStrayOff(trying.sent, {...ports, lastCall});
    said.splice(0, said.length, `level ${trying.sent.level}: ${detail}`);
    if (off) return end(true, trying.sent.level);
  }
  if (ports.signal.aborted) said.push('cancelled');
  return end(false, null);
}

interface Try {
  readonly off: boolean;
  readonly detail: string;
}

function hasStatus({method}: FenceConfig): boolean {
  return method.kind === 'agent' || method.status !== null;
}

interface TryPorts extends FencePorts {
  /** The last device to which `off` was sent. */
  sent: FenceConfig | null;
  before?: 'on' | 'off';
}

async function tryOnce(fence: FenceConfig, ports: TryPorts, isJustOn: boolean): Promise<Try> {
  const untilMs = performance.now() + fence.timeoutMs;
  const device = await reach(fence, ports);
  if (typeof device === 'string') return {off: false, detail: device};
  if (isJustOn && ports.seenOn.knows(fence)) ports.before = 'on';
  else {
    const early = await lookFirst(fence, device, ports);
    if (early !== null) return early;
  }
  if (!(await isPermitted(fence, untilMs, ports))) {
    return {
      off: false,
      detail: 'the node was not powered off, because a second check did not find it unreachable',
    };
  }
  ports.sent = fence;
  const needless = new AbortController();
  const ordering = device.call('off', needless.signal);
  const [ordered, seen] = await Promise.all([
    ordering,
    watchDuringOff(fence, device, ordering).finally(() => needless.abort()),
  ]);
  if (seen !== null) return seen;
  if (ordered.result.code !== 0) return {off: false, detail: ordered.text};
  if (!hasStatus(fence)) {
    return {off: true, detail: `${ordered.text}, accepted without a status check`};
  }
  if (performance.now() + powerPollMs >= untilMs) {
    const late = `but the fence timeout (${formatDuration(fence.timeoutMs)}) left no time`;
    return {
      off: false,
      detail: `${ordered.text}, ${late} for the status check: raise the timeout`,
    };
  }
  for (;;) {
    const asked = await device.call('status');
    const state = powerStateOf(asked.result);
    if (state === 'off') return {off: true, detail: `${asked.text}: off`};
    if (state === 'unknown')
      return {
        off: false,
        detail: `${asked.text}: the power state is unknown, so the node might still be on`,
      };
    if (ports.signal.aborted || performance.now() + 2 * powerPollMs >= untilMs) {
      return {off: false, detail: `${asked.text}: the node is still on`};
    }
    await sleep(powerPollMs);
  }
}

/**
 * Queries the power state while the agent runs its `off` action, because an IPMI agent sleeps for
 * seconds before it checks the result itself. Returns the proof as soon as the device reports
 * "off". Otherwise it returns null, but not before the agent has ended.
 */
async function watchDuringOff(
  {method}: FenceConfig,
  device: Device,
  ordering: Promise<Called>,
): Promise<Try | null> {
  if (method.kind === 'agent' && isWatchedDuringOff(method.agent, method.parameters)) {
    const sleepEndsMs =
      performance.now() + powerPollMs + powerWaitMs(method.agent, method.parameters);
    const endsWithin = (ms: number): Promise<boolean> =>
      Deadline.in(ms).race(
        ordering.then(() => true),
        false,
      );
    // The first pause lets the agent send its command undisturbed.
    let pauseMs = powerPollMs;
    while (!(await endsWithin(pauseMs))) {
      const {result, text} = await device.call('status');
      const state = powerStateOf(result);
      if (state === 'off') return {off: true, detail: `${text}: off`};
      // The device may have no session to spare, so it is left to the agent.
      if (state === 'unknown') break;
      pauseMs = performance.now() < sleepEndsMs ? watchMs : powerPollMs;
    }
  }
  await ordering;
  return null;
}

/**
 * Asks for the power state before `off`, if the fencing looks again or the device has never
 * reported "on". Returns the end of the try, or null if it goes on.
 */
async function lookFirst(fence: FenceConfig, device: Device, ports: TryPorts): Promise<Try | null> {
  const {seenOn, secondLook} = ports;
  if (!hasStatus(fence) || (seenOn.knows(fence) && secondLook === undefined)) return null;
  const {node} = fence;
  const {result, text} = await device.call('status');
  const state = powerStateOf(result);
  seenOn.note(fence, state);
  if (ports.sent === null && state !== 'unknown') ports.before = state;
  if (state === 'on') return null;
  if (state === 'unknown') {
    const so = seenOn.knows(fence) ? '' : `, so it might not control ${node}`;
    const detail = `${text}: the fence device does not report whether ${node} is on or off${so}`;
    return {off: false, detail};
  }
  if (secondLook?.trusted.includes(fence.level) === true)
    return {off: true, detail: `${text}: off`};
  if (seenOn.knows(fence)) return null;
  const doubt =
    `the fence device has never reported ${node} as on, ` +
    'so the device might control a different machine';
  const way =
    `Make sure that ${node} is powered off, then run: ` +
    `ha confirm-dead ${node} --i-have-checked`;
  return {off: false, detail: `${text}: off. But ${doubt}. ${way}`};
}

/** Waits until `off` may be sent. False if the try or the fencing has ended before. */
async function isPermitted(
  {level}: FenceConfig,
  untilMs: number,
  {secondLook, signal}: FencePorts,
): Promise<boolean> {
  if (secondLook === undefined) return true;
  const given = secondLook.permit(level).then(() => true);
  return (
    (await Deadline.in(untilMs - performance.now()).race(given, false, signal)) && !signal.aborted
  );
}

/**
 * The agent was ended, but its `off` may have arrived, and a power supply takes its time. So the
 * device is watched for the time of one try.
 */
async function awaitStrayOff(fence: FenceConfig, ports: FencePorts): Promise<Try> {
  if (!hasStatus(fence)) return {off: false, detail: 'it cannot report the power status'};
  const untilMs = performance.now() + fence.timeoutMs;
  const device = await reach(fence, ports);
  if (typeof device === 'string') return {off: false, detail: device};
  for (;;) {
    const {result, text} = await device.call('status');
    const state = powerStateOf(result);
    const isOver = ports.signal.aborted || performance.now() + 2 * powerPollMs >= untilMs;
    if (state === 'off' || isOver) return {off: state === 'off', detail: `${text}: ${state}`};
    await sleep(powerPollMs);
  }
}

/** Switches the node on again, which only an agent can do. Returns why that has failed, or null. */
export async function switchOn(fence: FenceConfig, ports: FencePorts): Promise<string | null> {
  let fault: string | null = null;
  for (let count = 0; count <= fence.retries && !ports.signal.aborted; count += 1) {
    const device = await reach(fence, ports);
    const isReached = typeof device !== 'string';
    const called = isReached ? await device.call('on') : {result: null, text: device};
    ports.log(`fence ${fence.node}, ${isReached ? '' : 'on: '}${called.text}`);
    if (called.result?.code === 0) return null;
    fault = called.text;
  }
  return fault;
}

/**
 * Asks the fence device once for the node's power state. The answers "off" and "unknown" are
 * logged. Never rejects.
 */
export async function powerOf(fence: FenceConfig, ports: FencePorts): Promise<PowerReport> {
  const sinceMs = performance.now();
  const device = await reach(fence, ports);
  if (typeof device === 'string') {
    ports.log(`power check of ${fence.node}: ${device}`);
    // A timer may fire a little early.
    const isLate = performance.now() - sinceMs > 0.99 * fence.timeoutMs;
    return {state: 'unknown', detail: device, ...(isLate && {isLate})};
  }
  const {result, text} = await device.call('status');
  const state = powerStateOf(result);
  ports.seenOn.note(fence, state);
  if (state !== 'on' && !ports.signal.aborted) {
    ports.log(`power check of ${fence.node}: ${text}: ${state}`);
  }
  return {state, detail: text, ...(result.kind === 'timed-out' && {isLate: true})};
}

interface Device {
  /** The signal `ending` terminates this call only. */
  readonly call: (action: FenceAction, ending?: AbortSignal) => Promise<Called>;
}

/**
 * Prepares a fence device for use: checks the agent and reads the secrets. Returns a function that
 * runs an action on the device. The fence timeout starts now and covers all these actions together.
 */
async function reach(fence: FenceConfig, ports: FencePorts): Promise<Device | string> {
  const untilMs = performance.now() + fence.timeoutMs;
  const access = await accessOf(fence, ports);
  if (typeof access === 'string') return access;
  return {
    call: async (action, ending = ports.signal) =>
      callOnce({
        fence,
        access,
        action,
        ports: {...ports, signal: AbortSignal.any([ports.signal, ending])},
        restMs: Math.max(0, untilMs - performance.now()),
      }),
  };
}

interface Called {
  readonly result: RunResult;
  readonly text: string;
}

async function callOnce(order: {
  readonly fence: FenceConfig;
  readonly access: Access;
  readonly action: FenceAction;
  readonly ports: FencePorts;
  readonly restMs: number;
}): Promise<Called> {
  const {fence, access, action, ports, restMs: deadlineMs} = order;
  const {method, node} = fence;
  const argv = argvOf(method, action);
  if (ports.lastCall !== undefined) ports.lastCall.atMs = performance.now();
  const result = await run({
    argv,
    deadlineMs,
    signal: ports.signal,
    // Disable Python warnings. Our messages quote the agent's last line of output, which should not
    // be such a warning.
    environment: {
      ...access.agent?.environment,
      HA_FENCE_NODE: node,
      HA_ACTION: action,
      PYTHONWARNINGS: 'ignore',
    },
    ...(access.agent && {input: `${[...access.agent.lines, `action=${action}`].join('\n')}\n`}),
  });
  const program = `${argv[0] ?? ''} ${action}`;
  const {secrets} = access;
  const said = {stdout: quotable(result.stdout, secrets), stderr: quotable(result.stderr, secrets)};
  const text = sentence(program, {...result, ...said, limitMs: deadlineMs});
  return {result, text: scrub(text, secrets)};
}

function argvOf(method: FenceMethod, action: FenceAction): readonly string[] {
  if (method.kind === 'agent') return [method.agent];
  return action === 'status' ? (method.status ?? []) : method.off;
}

interface Access {
  /** Null for a fence command. */
  readonly agent: AgentCall | null;
  readonly secrets: readonly string[];
}

/**
 * Returns how the device is called, or why it must not be used, as when its agent cannot prove that
 * a node is off. The password is read at every use, so that a new one needs no reload.
 */
async function accessOf(
  {method, timeoutMs}: FenceConfig,
  {signal}: FencePorts,
): Promise<Access | string> {
  if (method.kind === 'command') return {agent: null, secrets: []};
  // The metadata query gets the full fence timeout, because most agents are Python programs, which
  // start slowly on a busy node.
  const metadata = await fenceMetadata(method.agent, {deadlineMs: timeoutMs, signal});
  if (!metadata.ok) return metadata.error;
  const unfit = whyNoPower(method.agent, metadata.value);
  if (unfit !== null) return unfit;
  const deadline = Deadline.in(timeoutMs);
  const parameters = new Map(method.parameters);
  const secrets = [...parameters].flatMap(([name, value]) => (isSecretName(name) ? value : []));
  const {passwordFile: path} = method;
  if (path !== null) {
    const fault = `${path}: its file system does not answer`;
    const read = await deadline.race(readSecret(path), {ok: false, fault});
    if (!read.ok) return read.fault;
    parameters.set('password', read.text);
    secrets.push(read.text);
  }
  const ipmi = await deadline.race(ipmiCall(parameters, metadata.value), null);
  return {agent: ipmi ?? plainCall(parameters), secrets};
}

/** `status` exits with 0 if the node is on, and with 2 if it is off. */
type FenceAction = 'off' | 'on' | 'status';

/**
 * Returns the power state that the exit code of `status` means. If the code is neither 0 nor 2, the
 * state is unknown, which proves nothing.
 */
function powerStateOf({kind, code}: Pick<RunResult, 'kind' | 'code'>): PowerState {
  if (kind !== 'exited') return 'unknown';
  return code === 2 ? 'off' : code === 0 ? 'on' : 'unknown';
}

/**
 * Replaces every secret in the text with `***`. The longest secret is replaced first, because it
 * may contain a shorter one.
 */
function scrub(text: string, secrets: readonly string[]): string {
  const longestFirst = secrets.filter(Boolean).toSorted((a, b) => b.length - a.length);
  return longestFirst.reduce((seen, secret) => seen.replaceAll(secret, '***'), text);
}

/**
 * Returns the last line that says something, without secrets. Fence agents end many of their error
 * messages with the same hint at `-h`.
 */
function quotable(output: string, secrets: readonly string[]): string {
  const lines = scrub(output, secrets).split('\n');
  const last = lines.findLast((line) => line.trim() !== '' && !/use '?-h'? for usage/.test(line));
  return hideSecretWords((last ?? '').slice(0, 1_000), '***');
}
