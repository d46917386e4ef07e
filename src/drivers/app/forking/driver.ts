/**
 * The driver for a service's application, as in OpenSVC. It runs the configured start, stop and
 * check commands. If an action has no command, it runs the scripts in a folder ("launchers")
 * instead, such as `S10web start`. A failing launcher fails the action, unlike in OpenSVC 1.5,
 * which only logged it.
 */

import type {AppResource} from './type.ts';
import type {Driver, DriverContext, ProbeOutcome, StepOutcome} from '../../../failover/types.ts';
import {formatDuration} from '../../../base/common/duration.ts';
import {commandLine} from '../../../base/common/shell-word.ts';
import {missingMount} from './unmounted-program.ts';
import {call, prepareCall, withRest, type Call, type DriverHost} from '../../kit/call.ts';
import {CalledLaunchers} from '../../../base/host/called-launchers.ts';
import {readLaunchers, type LaunchersRead} from '../../../base/host/launchers.ts';
import {outcomeOf} from '../../kit/outcome.ts';
import {wordsBefore} from '../../../base/host/run-as.ts';
import {withOthers} from '../../kit/script-copy.ts';
import {storedVariables, withStored, type StoredVariables} from '../../kit/stored.ts';
import {
  answer,
  lastActionCounts,
  unverifiable,
  verdictByCodes,
  verdictOf,
} from '../../kit/verdict.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {allOf, refusal, unmeasured} from '../../kit/ready/answers.ts';
import {commandReady, programReady} from '../../kit/ready/programs.ts';
import {onOwnStorage, unlessProvided} from '../../kit/ready/provided.ts';
import {Deadline} from '../../../base/host/deadline.ts';

export function createAppDriver(host: DriverHost): Driver<AppResource> {
  /** The resources that this daemon has stopped successfully and has not started since. */
  const stopped = new Set<string>();
  const called = new CalledLaunchers(host.environment?.['HA_STATE']);
  const keyOf = ({rid}: AppResource, {service}: DriverContext): string => `${service.name}/${rid}`;
  const actAndNote = async (order: Order, action: 'start' | 'stop'): Promise<StepOutcome> => {
    const key = keyOf(order.resource, order.context);
    const outcome = await act(order, action);
    if (action === 'stop' && outcome.kind === 'done') stopped.add(key);
    else if (outcome.untouched !== true) stopped.delete(key);
    return outcome;
  };
  return {
    type: 'app',
    startsAgain: true,
    label,
    describe: (resource, action) => describe(resource, action),
    foresee: (resource, action, context) => foresee({host, resource, context}, action),
    prepare: ({start}) => prepareCall(start?.[0]),
    probe: (resource, context) =>
      probe({host, resource, context, called, wasStopped: stopped.has(keyOf(resource, context))}),
    ready: (resource, context) => ready({host, resource, context}),
    start: (resource, context) => actAndNote({host, resource, context, called}, 'start'),
    stop: (resource, context) => actAndNote({host, resource, context, called}, 'stop'),
  };
}

interface Order {
  readonly host: DriverHost;
  readonly resource: AppResource;
  readonly context: DriverContext;
  readonly wasStopped?: boolean;
  readonly called?: CalledLaunchers;
}

function label(resource: AppResource): string {
  // OpenSVC shows `app` for every folder of launchers, whatever the path of the folder is.
  if (resource.launchers !== null) return 'app';
  const command = resource.start ?? resource.check ?? resource.stop;
  return command?.[0] ?? 'nothing to call';
}

function describe(resource: AppResource, action: 'start' | 'stop'): readonly string[] {
  const command = resource[action];
  if (command !== null) return [commandLine(command)];
  const letter = action === 'start' ? 'S' : 'K';
  return resource.launchers === null ? [] : [`${resource.launchers}/${letter}* ${action}`];
}

/** Lists the existing launchers in the order in which they are called. */
async function foresee(order: Order, action: 'start' | 'stop'): Promise<readonly string[]> {
  const {resource, context} = order;
  const {launchers} = resource;
  if (launchers === null || resource[action] !== null) return describe(resource, action);
  const read = await readWithin(order);
  if (read.ok) return read.launchers[action].map((name) => `${launchers}/${name} ${action}`);
  const point = await missingMount(launchers, context);
  if (point === null) return [`# ${read.fault}`];
  return [
    `# ${describe(resource, action).join('')}: the scripts can not be listed until ${point} ` +
      'is mounted',
  ];
}

async function ready(order: Order): Promise<Readiness> {
  const {start, launchers} = order.resource;
  if (start !== null) return commandReady(order, start[0] ?? '', order.resource);
  if (launchers === null) return unmeasured('it has no start command');
  const covered = onOwnStorage(order, launchers);
  if (covered !== null) return covered;
  const read = await readWithin(order);
  if (!read.ok) return unlessProvided(order, refusal(read.fault), {path: launchers});
  const paths = read.launchers.start.map((name) => `${launchers}/${name}`);
  if (paths.length === 0) return unmeasured(`${launchers} has no start script`);
  return allOf(...paths.map((path) => programReady(order, path)));
}

async function act(order: Order, action: 'start' | 'stop'): Promise<StepOutcome> {
  const command = order.resource[action];
  if (command !== null) return callOnce(order, action, command);
  if (order.resource.launchers !== null) return callLaunchers(order, action);
  return {
    kind: 'done',
    code: 'nothing-to-do',
    detail: `no ${action} command: nothing to do`,
    durationMs: 0,
  };
}

async function callOnce(
  order: Order,
  action: 'start' | 'stop',
  argv: readonly string[],
): Promise<StepOutcome> {
  const sinceMs = performance.now();
  const before = await wordsBefore(order.resource.runAs, order.context);
  if (!before.ok) return {kind: 'failed', detail: before.error, durationMs: 0, untouched: true};
  const stored = await storedVariables(order.resource, withRest(order.context, sinceMs));
  if (stored.fault !== null) {
    if (action === 'start') {
      return {kind: 'failed', detail: stored.fault, durationMs: 0, untouched: true};
    }
    order.context.log(
      `running the stop command, although some of its variables can not be read: ${stored.fault}`,
    );
  }
  const context = withRest(order.context, sinceMs);
  const result = await call({
    ...order,
    context,
    action,
    argv,
    ...ownPart(order, before.value, stored),
  });
  return outcomeOf({program: argv[0] ?? '', result, deadlineMs: order.context.deadlineMs});
}

/**
 * Calls the launchers in order until one fails. The time limit of the action applies to all of them
 * together.
 */
async function callLaunchers(order: Order, action: 'start' | 'stop'): Promise<StepOutcome> {
  const sinceMs = performance.now();
  const folder = order.resource.launchers ?? '';
  const read = await readWithin(order);
  const finished = (outcome: Omit<StepOutcome, 'durationMs'>): StepOutcome => ({
    ...outcome,
    durationMs: performance.now() - sinceMs,
  });
  if (!read.ok)
    return finished({kind: 'failed', code: 'unreadable', detail: read.fault, untouched: true});
  for (const finding of read.launchers.findings) order.context.log(`${folder}: ${finding}`);
  const {onlyNew = false} = order.context;
  const done = onlyNew ? [...((await calledOf(order)) ?? [])] : [];
  const names = read.launchers[action].filter((name) => !done.includes(name));
  if (!onlyNew) await noteCalled(order, null);
  for (const [index, name] of names.entries()) {
    const context = withRest(order.context, sinceMs);
    const outcome = await callOnce({...order, context}, action, [`${folder}/${name}`, action]);
    if (outcome.kind === 'done') {
      done.push(name);
      if (onlyNew) await noteCalled(order, done);
      continue;
    }
    const {untouched, ...begun} = outcome;
    return finished(index === 0 && untouched === true ? outcome : begun);
  }
  if (action === 'start' && !onlyNew) await noteCalled(order, done);
  const letter = action === 'start' ? 'S' : 'K';
  if (names.length === 0) {
    const detail = `${folder} has no ${action} script (${letter}*): nothing to do`;
    return finished({kind: 'done', code: 'nothing-to-do', detail});
  }
  const took = formatDuration(performance.now() - sinceMs);
  return finished({kind: 'done', detail: `${names.join(', ')}: exit code 0 after ${took}`});
}

/** The start launchers that were called since the last stop. Null if that is not known. */
async function calledOf({called, resource, context}: Order): Promise<readonly string[] | null> {
  const found = await called?.read(context.service.name, resource.rid);
  return found?.folder === resource.launchers ? found.names : null;
}

async function noteCalled(order: Order, names: readonly string[] | null): Promise<void> {
  const {rid, launchers: folder} = order.resource;
  const called = names === null || folder === null ? null : {folder, names};
  await order.called?.write(order.context.service.name, rid, called);
}

/** If the resource is down, a start calls all launchers anyway. */
async function withAdded(order: Order, seen: ProbeOutcome): Promise<ProbeOutcome> {
  const {start, launchers} = order.resource;
  if (start !== null || launchers === null || seen.state === 'down') return seen;
  const called = await calledOf(order);
  const read = called === null || seen.code === 'unreadable' ? null : await readWithin(order);
  const added = read?.ok ? read.launchers.start.filter((name) => !called?.includes(name)) : [];
  if (added.length === 0) return seen;
  const how = `ha start ${order.context.service.name}`;
  const detail = `${seen.detail}; not called yet: ${added.join(', ')} (type: ${how})`;
  return {...seen, unfinished: true, detail};
}

async function probe(order: Order): Promise<ProbeOutcome> {
  const seen = await withAdded(order, await ask(order));
  const {check, launchers, encap} = order.resource;
  const path = check?.[0] ?? launchers;
  // Paths in a container can not be checked from the host.
  if (seen.state !== 'unknown' || !seen.verifiable || path === null || encap) return seen;
  const point = await missingMount(path, order.context);
  if (point === null) return seen;
  return answer('down', `${path} is on ${point}, which is not mounted here`, 'absent');
}

async function ask(order: Order): Promise<ProbeOutcome> {
  const {check, launchers} = order.resource;
  if (check !== null) return probeCommand(order, check);
  if (launchers !== null) return probeLaunchers(order, launchers);
  return unverifiable(`it has no check command; ${lastActionCounts}`);
}

async function probeCommand(order: Order, check: readonly string[]): Promise<ProbeOutcome> {
  const sinceMs = performance.now();
  const {resource} = order;
  const before = await wordsBefore(resource.runAs, order.context);
  if (!before.ok) return answer('unknown', before.error);
  const stored = await storedVariables(resource, withRest(order.context, sinceMs));
  const own = ownPart(order, before.value, stored);
  const context = withRest(order.context, sinceMs);
  const result = await call({...order, context, action: 'status', argv: check, ...own});
  const {deadlineMs} = context;
  const asked = {program: check[0] ?? '', result, deadlineMs};
  const {retcodes} = resource;
  const verdict =
    retcodes === null
      ? verdictOf({...asked, table: 'lsb'})
      : verdictByCodes({...asked, codes: retcodes});
  const seen = resource.keepsCopy === true ? withOthers(verdict, result.stdout) : verdict;
  if (stored.fault === null) return seen;
  const detail = `${seen.detail}, but ${stored.fault}`;
  if (seen.state === 'up') return {...seen, detail, impaired: true};
  // The check ran without one of its environment variables, such as a password, because the value
  // could not be read. Its answer "down" can therefore not be trusted, and the state is `unknown`.
  //
  // There is one exception, without which no stop could be confirmed: after a successful stop,
  // "down" is reported as "can not be probed". With that result, the successful stop is enough for
  // the resource to count as stopped.
  return seen.state === 'down' && order.wasStopped === true
    ? unverifiable(`${detail}; ${lastActionCounts}`)
    : answer('unknown', detail);
}

/**
 * Returns the resource's environment, and the wrapper programs that set its user, working directory
 * and limits.
 */
function ownPart(
  {resource}: Order,
  before: readonly string[],
  stored: StoredVariables,
): Pick<Call, 'environment' | 'hidden' | 'before'> {
  return {...withStored(resource.runAs.environment, stored), before};
}

/**
 * Probes all launchers. The state is up if all of them report up, and down if all report down.
 * Otherwise it is unknown. The detail has the answer of each launcher.
 */
async function probeLaunchers(order: Order, folder: string): Promise<ProbeOutcome> {
  const sinceMs = performance.now();
  const read = await readWithin(order);
  if (!read.ok) return answer('unknown', read.fault, 'unreadable');
  const {check, findings} = read.launchers;
  if (check.length === 0) {
    // The wording `no checkup scripts` is the same as in OpenSVC's status.
    return unverifiable(['no checkup scripts', ...findings, lastActionCounts].join('; '));
  }
  const answers: ProbeOutcome[] = [];
  for (const name of check) {
    const context = withRest(order.context, sinceMs);
    const argv = [`${folder}/${name}`, 'status'];
    const result = await call({...order, context, action: 'status', argv});
    const {deadlineMs} = context;
    answers.push(verdictOf({program: name, result, deadlineMs, table: 'launcher'}));
  }
  return answer(commonState(answers), [...answers.map(said), ...findings].join('; '));
}

function said(one: ProbeOutcome): string {
  return `${one.detail} (${one.state})`;
}

function commonState(answers: readonly ProbeOutcome[]): ProbeOutcome['state'] {
  if (answers.every((one) => one.state === 'up')) return 'up';
  return answers.every((one) => one.state === 'down') ? 'down' : 'unknown';
}

/** Reads the launcher folder with a timeout, because its file system may hang. */
async function readWithin(order: Order): Promise<LaunchersRead> {
  const folder = order.resource.launchers ?? '';
  const fault = `${folder}: its file system does not answer`;
  return Deadline.in(order.context.deadlineMs).race(readLaunchers(folder), {ok: false, fault});
}
