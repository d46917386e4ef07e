/**
 * The driver for a service's application, as in OpenSVC. It runs the configured start, stop and
 * check commands. If an action has no command, it runs the scripts in a folder ("launchers")
 * instead, such as `S10web start`. A failing launcher fails the action, unlike in OpenSVC 1.5,
 * which only logged it.
 */

import type {AppResource} from './type.ts';
import {keyOf} from '../../kit/resource-groups.ts';
import {allOf, answer, call, commandLine, commandReady, defineDriver, done} from '../../kit.ts';
import {formatDuration, lastActionCounts, onOwnStorage, outcomeOf, prepareCall} from '../../kit.ts';
import {programReady, refusal, refused, stepOf, unlessProvided, unmeasured} from '../../kit.ts';
import {unverifiable, verdictByCodes, verdictOf} from '../../kit.ts';
import type {Act, ActContext, Call, DefinedDriver, DriverHost, ProbeOutcome} from '../../kit.ts';
import type {Readiness, Untimed} from '../../kit.ts';
import {CalledLaunchers} from '../../../base/host/called-launchers.ts';
import {readLaunchers, type LaunchersRead} from '../../../base/host/launchers.ts';
import {wordsBefore} from '../../../base/host/run-as.ts';
import {withOthers} from '../../kit/script-copy.ts';
import {storedVariables, withStored, type StoredVariables} from '../../kit/stored.ts';
import {lstat, readlink} from 'node:fs/promises';
import {dirname, resolve} from 'node:path';
import {mountAt} from '../../kit/mount-table.ts';
import {readMounts} from '../../fs/read-mounts.ts';
import {inTime} from '../../../base/host/in-time.ts';

export function createAppDriver(host: DriverHost): DefinedDriver<AppResource> {
  /** The resources that this daemon has stopped successfully and has not started since. */
  const stopped = new Set<string>();
  const called = new CalledLaunchers(host.environment?.['HA_STATE']);

  const actAndNote = async (act: AppAct, action: 'start' | 'stop'): Promise<Untimed> => {
    const key = keyOf(act);
    const outcome = await change(act, action);
    if (action === 'stop' && outcome.kind === 'done') stopped.add(key);
    else if (outcome.untouched !== true) stopped.delete(key);
    return outcome;
  };
  return defineDriver(host, {
    type: 'app',
    startsAgain: true,
    label,
    describe,
    foresee,
    prepare: ({start}) => prepareCall(start?.[0]),
    probe: (act) => probe({...act, called, wasStopped: stopped.has(keyOf(act))}),
    ready,
    start: (act) => actAndNote({...act, called}, 'start'),
    stop: (act) => actAndNote({...act, called}, 'stop'),
  });
}

interface AppAct extends Act<AppResource> {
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
async function foresee(act: AppAct, action: 'start' | 'stop'): Promise<readonly string[]> {
  const {resource, context} = act;
  const {launchers} = resource;
  if (launchers === null || resource[action] !== null) return describe(resource, action);
  const read = await readWithin(act);
  if (read.ok) return read.launchers[action].map((name) => `${launchers}/${name} ${action}`);
  const point = await missingMount(launchers, context);
  if (point === null) return [`# ${read.fault}`];
  return [
    `# ${describe(resource, action).join('')}: the scripts cannot be listed until ${point} ` +
      'is mounted',
  ];
}

async function ready(act: AppAct): Promise<Readiness> {
  const {start, launchers} = act.resource;
  if (start !== null) return commandReady(act, start[0] ?? '', act.resource);
  if (launchers === null) return unmeasured('it has no start command');
  const covered = onOwnStorage(act, launchers);
  if (covered !== null) return covered;
  const read = await readWithin(act);
  if (!read.ok) return unlessProvided(act, refusal(read.fault), {path: launchers});
  const paths = read.launchers.start.map((name) => `${launchers}/${name}`);
  if (paths.length === 0) return unmeasured(`${launchers} has no start script`);
  return allOf(...paths.map((path) => programReady(act, path)));
}

async function change(act: AppAct, action: 'start' | 'stop'): Promise<Untimed> {
  const command = act.resource[action];
  if (command !== null) return callOnce(act, action, command);
  if (act.resource.launchers !== null) return callLaunchers(act, action);
  return done(`no ${action} command: nothing to do`, 'nothing-to-do');
}

async function callOnce(
  act: AppAct,
  action: 'start' | 'stop',
  argv: readonly string[],
): Promise<Untimed> {
  const before = await wordsBefore(act.resource.runAs, act.context);
  if (!before.ok) return refused(before.error);
  const stored = await storedVariables(act.resource, act.context);
  if (stored.fault !== null) {
    if (action === 'start') return refused(stored.fault);
    act.context.log(
      `running the stop command, although some of its variables cannot be read: ${stored.fault}`,
    );
  }
  const result = await call({...act, action, argv, ...ownPart(act, before.value, stored)});
  return outcomeOf(argv[0] ?? '', result);
}

/**
 * Calls the launchers in order until one fails. The time limit of the action applies to all of them
 * together.
 */
async function callLaunchers(act: AppAct, action: 'start' | 'stop'): Promise<Untimed> {
  const folder = act.resource.launchers ?? '';
  const read = await readWithin(act);

  if (!read.ok) return refused(read.fault, 'unreadable');
  for (const finding of read.launchers.findings) act.context.log(`${folder}: ${finding}`);
  const {onlyNew = false} = act.context;
  const called = onlyNew ? [...((await calledOf(act)) ?? [])] : [];
  const names = read.launchers[action].filter((name) => !called.includes(name));
  if (!onlyNew) await noteCalled(act, null);
  for (const [index, name] of names.entries()) {
    const outcome = await callOnce(stepOf(act), action, [`${folder}/${name}`, action]);
    if (outcome.kind === 'done') {
      called.push(name);
      if (onlyNew) await noteCalled(act, called);
      continue;
    }
    const {untouched, ...touched} = outcome;
    return index === 0 && untouched === true ? outcome : touched;
  }
  if (action === 'start' && !onlyNew) await noteCalled(act, called);
  const letter = action === 'start' ? 'S' : 'K';
  if (names.length === 0) {
    const detail = `${folder} has no ${action} script (${letter}*): nothing to do`;
    return done(detail, 'nothing-to-do');
  }
  const took = formatDuration(act.context.deadline.spentMs);
  return done(`${names.join(', ')}: exit code 0 after ${took}`);
}

/** The start launchers that were called since the last stop. Null if that is not known. */
async function calledOf({called, resource, context}: AppAct): Promise<readonly string[] | null> {
  const found = await called?.read(context.service.name, resource.rid);
  return found?.folder === resource.launchers ? found.names : null;
}

async function noteCalled(act: AppAct, names: readonly string[] | null): Promise<void> {
  const {rid, launchers: folder} = act.resource;
  const called = names === null || folder === null ? null : {folder, names};
  await act.called?.write(act.context.service.name, rid, called);
}

/** If the resource is down, a start calls all launchers anyway. */
async function withAdded(act: AppAct, seen: ProbeOutcome): Promise<ProbeOutcome> {
  const {start, launchers} = act.resource;
  if (start !== null || launchers === null || seen.state === 'down') return seen;
  const called = await calledOf(act);
  const read = called === null || seen.code === 'unreadable' ? null : await readWithin(act);
  const added = read?.ok ? read.launchers.start.filter((name) => !called?.includes(name)) : [];
  if (added.length === 0) return seen;
  const how = `ha start ${act.context.service.name}`;
  const detail = `${seen.detail}; not called yet: ${added.join(', ')} (run: ${how})`;
  return {...seen, unfinished: true, detail};
}

async function probe(act: AppAct): Promise<ProbeOutcome> {
  const seen = await withAdded(act, await ask(act));
  const {check, launchers, encap} = act.resource;
  const path = check?.[0] ?? launchers;
  // Paths in a container can not be checked from the host.
  if (seen.state !== 'unknown' || !seen.verifiable || path === null || encap) return seen;
  const point = await missingMount(path, act.context);
  if (point === null) return seen;
  return answer('down', `${path} is on ${point}, which is not mounted here`, 'absent');
}

async function ask(act: AppAct): Promise<ProbeOutcome> {
  const {check, launchers} = act.resource;
  if (check !== null) return probeCommand(act, check);
  if (launchers !== null) return probeLaunchers(act, launchers);
  return unverifiable(`it has no check command; ${lastActionCounts}`);
}

async function probeCommand(act: AppAct, check: readonly string[]): Promise<ProbeOutcome> {
  const {resource} = act;
  const before = await wordsBefore(resource.runAs, act.context);
  if (!before.ok) return answer('unknown', before.error);
  const stored = await storedVariables(resource, act.context);
  const own = ownPart(act, before.value, stored);
  const result = await call({...act, action: 'status', argv: check, ...own});
  const program = check[0] ?? '';
  const {retcodes} = resource;
  const verdict =
    retcodes === null
      ? verdictOf(program, result, 'lsb')
      : verdictByCodes(program, result, retcodes);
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
  return seen.state === 'down' && act.wasStopped === true
    ? unverifiable(`${detail}; ${lastActionCounts}`)
    : answer('unknown', detail);
}

/**
 * Returns the resource's environment, and the wrapper programs that set its user, working directory
 * and limits.
 */
function ownPart(
  {resource}: AppAct,
  before: readonly string[],
  stored: StoredVariables,
): Pick<Call, 'environment' | 'hidden' | 'before'> {
  return {...withStored(resource.runAs.environment, stored), before};
}

/**
 * Probes all launchers. The state is up if all of them report up, and down if all report down.
 * Otherwise it is unknown. The detail has the answer of each launcher.
 */
async function probeLaunchers(act: AppAct, folder: string): Promise<ProbeOutcome> {
  const read = await readWithin(act);
  if (!read.ok) {
    return {...answer('unknown', read.fault, 'unreadable'), ...(read.missing && {missing: true})};
  }
  const {check, findings} = read.launchers;
  if (check.length === 0) {
    // The wording `no checkup scripts` is the same as in OpenSVC's status.
    return unverifiable(['no checkup scripts', ...findings, lastActionCounts].join('; '));
  }
  const answers: ProbeOutcome[] = [];
  for (const name of check) {
    const argv = [`${folder}/${name}`, 'status'];
    const result = await call({...act, action: 'status', argv});
    answers.push(verdictOf(name, result, 'launcher'));
  }
  const seen = answer(commonState(answers), [...answers.map(said), ...findings].join('; '));
  return answers.some(({missing}) => missing) ? {...seen, missing: true} : seen;
}

function said(one: ProbeOutcome): string {
  return `${one.detail} (${one.state})`;
}

function commonState(answers: readonly ProbeOutcome[]): ProbeOutcome['state'] {
  if (answers.every((one) => one.state === 'up')) return 'up';
  return answers.every((one) => one.state === 'down') ? 'down' : 'unknown';
}

/** Reads the launcher folder with a timeout, because its file system may hang. */
async function readWithin(act: AppAct): Promise<LaunchersRead> {
  const folder = act.resource.launchers ?? '';
  const fault = `${folder}: its file system does not answer`;
  return act.context.deadline.race(readLaunchers(folder), {ok: false, fault});
}

// Decides whether a missing program file proves that its resource is down. It does if the program
// lives on one of the service's file systems, and that file system is not mounted on this node. If
// the file is missing for any other reason, the state of the resource is unknown.

/** Maximum number of links that are followed. */
const linksMax = 8;

/**
 * Checks whether `path` is missing because one of the service's file systems is not mounted. If so,
 * returns the mount point of that file system. Null if the path exists, or if it is missing for an
 * unknown reason.
 */
function missingMount(path: string, {service, deadline}: ActContext): Promise<string | null> {
  const points = service.resources.flatMap((one) =>
    one.type === 'fs' && !one.encap ? [one.mountPoint] : [],
  );
  if (points.length === 0) return Promise.resolve(null);
  // It is also asked after a check that has used up the time.
  const what = {name: `away ${path}`, deadlineMs: deadline.limitMs, late: null};
  return inTime(what, () => missingBelow(path, points));
}

async function missingBelow(path: string, points: readonly string[]): Promise<string | null> {
  let place = path;
  for (let links = 0; links < linksMax; links += 1) {
    const target = await readlink(place).catch(() => null);
    if (target === null) break;
    place = resolve(dirname(place), target);
  }
  const point = points.find((one) => place.startsWith(`${one}/`));
  if (point === undefined) return null;
  const found = await lstat(place).catch((error: NodeJS.ErrnoException) => error.code ?? '');
  if (found !== 'ENOENT') return null;
  // The program file is missing. If its file system is not mounted, this proves that the resource
  // is down. If the file system is mounted, somebody has deleted the file and the program could
  // still be running, so return null.
  const mounts = await readMounts();
  return typeof mounts !== 'string' && mountAt(mounts, point) === null ? point : null;
}
