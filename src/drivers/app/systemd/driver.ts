/**
 * Starts, stops and probes a systemd unit. `systemctl start` and `systemctl stop` wait until
 * systemd has finished. After a timeout we can only kill `systemctl`. systemd itself carries on, so
 * the result is unknown. The daemon then stops the service, which also cancels a start that is
 * still pending in systemd.
 */

import type {SystemdResource} from './type.ts';
import type {OutcomeCode} from '../../../failover/outcome-codes.ts';
import {noKillTarget, type KillTarget, type Leader} from '../../../base/common/kill-target.ts';
import {answer, call, codeOf, Deadline, defineDriver, notReady, outcomeOf} from '../../kit.ts';
import {ready, refused, sentence, succeeded, unknown, unlessProvided} from '../../kit.ts';
import {withTools} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Ran, Readiness} from '../../kit.ts';
import type {Untimed} from '../../kit.ts';
import {tellingLinesMax} from '../../../base/host/output.ts';
import {findClient} from '../../kit/find-client.ts';
import {endFrozen, frozenVerdict} from '../../kit/frozen.ts';
import {loadFault, readUnit, shownProperties, unitText, unitVerdict, type Unit} from './unit.ts';
import {RestartLoops} from '../../kit/restart-loop.ts';
import {leaderOf} from '../../../base/host/find-processes.ts';
import {isSame} from '../../../base/host/process-facts.ts';
import {byFreezing} from '../../../base/host/freezer.ts';
import {shelterName} from '../../../base/host/shelter.ts';
import {groupAround, pidsAt} from '../../../base/os/linux/foreign-group.ts';
import {readEach} from '../../../base/os/read-each.ts';
import {system} from '../../../base/os/system.ts';
import {mkdir, rm, rmdir, writeFile} from 'node:fs/promises';
import {faultOf} from '../../../base/host/boot-folder.ts';

interface UnitAct extends Act<SystemdResource> {
  /**
   * For each unit, what systemd has last said of it, and the kill target that follows from that.
   */
  readonly known: Map<string, Known>;
}

interface Known {
  readonly unit: Unit;
  killTarget?: Promise<KillTarget>;
  /** While this process runs, systemd need not be asked again before the deadline. */
  main?: {readonly leader: Leader; readonly deadline: Deadline};
}

/** A reload of systemd can change what the guard must know of a unit. It shows within this time. */
const trustedMs = 300_000;

type Verb = 'start' | 'stop' | 'reset-failed';
/** The name of this daemon's own unit. The unit file sets this variable. */
const ownUnit = process.env['HA_UNIT'];

export function createSystemdDriver(host: DriverHost): DefinedDriver<SystemdResource> {
  const loops = new RestartLoops();
  const known: UnitAct['known'] = new Map();
  return defineDriver(host, {
    type: 'app.systemd',
    label: ({unit}) => unit,
    describe: ({unit}, action) => [`systemctl ${action} ${unit}`],
    probe: (act) => probe({...act, known}, loops),
    ready: (act) => unitReady({...act, known}),
    killTarget: (act) => killTarget({...act, known}),
    start: (act) => start({...act, known}),
    stop: (act) => stop({...act, known}),
    output: journalOf,
  });
}

/** What the processes of the unit have written, without systemd's own remarks. */
async function journalOf(act: Act<SystemdResource>, sinceMs: number): Promise<string> {
  const match = `_SYSTEMD_UNIT=${act.resource.unit}`;
  const range = [`--since=@${Math.floor(sinceMs / 1_000)}`, `--lines=${tellingLinesMax}`];
  const argv = ['journalctl', '--quiet', '--no-pager', '--output=cat', ...range, match];
  return (await call({...act, action: 'status', argv, environment})).stdout;
}

async function probe(act: UnitAct, loops: RestartLoops): Promise<ProbeOutcome> {
  const shown = await showUnlessKnown(act);
  if (shown.unit === null) return answer('unknown', shown.fault, shown.code);
  const frozen = frozenVerdict(await killTarget(act));
  if (frozen !== null) return frozen;
  const {name, restarts, active, mainPid} = shown.unit;
  const isLocal = active === 'active' && mainPid > 0 && !act.resource.encap;
  act.host.held?.note(act, isLocal ? [mainPid] : [], {mayRestart: true});
  return loops.judge(name, restarts, unitVerdict(shown.unit), performance.now());
}

/** A `check_url` says whether the unit works. That it is here, its main process shows. */
async function showUnlessKnown(act: UnitAct): ReturnType<typeof show> {
  const {unit: name, checkUrl, encap} = act.resource;
  if (checkUrl === undefined || encap) return show(act);
  const {unit, main} = act.known.get(name) ?? {};
  if (unit !== undefined && main?.deadline.isOver === false) {
    const now = await leaderOf(main.leader.pid);
    if (now !== null && isSame(now, main.leader)) return {unit};
  }
  const shown = await show(act);
  const last = act.known.get(name);
  if (last?.unit !== shown.unit || last.unit.active !== 'active' || last.unit.hasJob) return shown;
  const leader = last.unit.mainPid === 0 ? null : await leaderOf(last.unit.mainPid);
  if (leader !== null) last.main = {leader, deadline: Deadline.in(trustedMs)};
  return shown;
}

function unitReady(act: UnitAct): Promise<Readiness> {
  return withTools(act, [program(act)], async () => {
    const shown = await show(act);
    if (shown.unit === null) return unknown(shown.fault);
    const fault = loadFault(shown.unit);
    if (fault === null) return ready(`${act.resource.unit} is loaded`);
    return shown.unit.load === 'not-found' ? unlessProvided(act, notReady(fault)) : notReady(fault);
  });
}

async function killTarget(act: UnitAct): Promise<KillTarget> {
  const {known, resource} = act;
  if (!known.has(resource.unit)) await show(act);
  const last = known.get(resource.unit);
  return last === undefined
    ? noKillTarget
    : (last.killTarget ??= unitKillTarget(program(act), last.unit));
}

async function start(act: UnitAct): Promise<Untimed> {
  const shown = await show(act);
  const fault = shown.unit === null ? shown.fault : loadFault(shown.unit);
  if (shown.unit === null || fault !== null) {
    return refused(fault ?? '');
  }
  await endFrozen(await killTarget(act), act.context);
  await makeReady(act, shown.unit);
  if (!isHeld(shown.unit)) await hold(act);
  const outcome = await change(act, 'start');
  if (outcome.kind === 'done') return outcome;
  const after = await show(act);
  const state = after.unit === null ? '' : `; ${unitText(after.unit)}`;
  return {...outcome, detail: `${outcome.detail}${state}`};
}

const heedless = ['--job-mode=ignore-dependencies'];
/**
 * The systemd targets that are ordered before the ha daemon at boot, directly or indirectly. A
 * shutdown uses the reverse order, so systemd stops these targets only after the daemon has exited.
 */
const earlierTargets: ReadonlySet<string> = new Set(
  (
    'sysinit basic sockets paths swap local-fs-pre local-fs remote-fs-pre remote-fs network-pre ' +
    'network network-online nss-lookup resource-agents-deps zfs virt-guest-shutdown'
  )
    .split(' ')
    .map((name) => `${name}.target`),
);

const isHeld = (unit: Unit | null): boolean =>
  ownUnit !== undefined && unit?.before.includes(ownUnit) === true;

async function hold(act: UnitAct): Promise<void> {
  if (ownUnit === undefined) return;
  const fault = await holdUnit(act.resource.unit, ownUnit);
  if (fault === null) await reloadUnits(act, 'start');
  else
    act.context.log(
      `the systemd drop-in file for ${act.resource.unit} cannot be written: ${fault}. ` +
        'Without that file, systemd might stop the unit during a shutdown of this node, ' +
        'while the service still needs it',
    );
}

async function stop(act: UnitAct): Promise<Untimed> {
  await endFrozen(await killTarget(act), act.context);
  const options = ownUnit === undefined ? [] : await letGo(act);
  return change(act, 'stop', options);
}

/**
 * Prepares the stop of a unit, and returns the extra options for `systemctl stop`.
 * Our drop-in file tells systemd to stop the unit only after the ha daemon has exited. During a
 * shutdown this would be a deadlock: the daemon waits for the unit to stop, and systemd waits for
 * the daemon to exit. So the file is removed first. If another unit file or a target imposes the
 * same order, the returned options tell systemd to ignore the order.
 */
async function letGo(act: UnitAct): Promise<readonly string[]> {
  const {unit} = await show(act);
  await letGoOfUnit(act.resource.unit);
  const isPast = unit?.hasJob === true && unit.before.some((name) => earlierTargets.has(name));
  if (!isHeld(unit)) return isPast ? heedless : [];
  await reloadUnits(act, 'stop');
  const after = await show(act);
  return isPast || isHeld(after.unit) ? heedless : [];
}

/**
 * Prepares the unit for a start. Resets a failed unit, because systemd refuses to start one that
 * has failed too often (StartLimitBurst=). Also cancels a pending automatic restart. Errors of both
 * commands are ignored: if the unit is still not ready, the start itself will fail.
 */
async function makeReady(act: UnitAct, unit: Unit): Promise<void> {
  if (unit.active === 'failed') await systemctl(act, 'reset-failed');
  if (unit.sub.startsWith('auto-restart')) await systemctl(act, 'stop');
}

async function change(
  act: UnitAct,
  verb: 'start' | 'stop',
  options: readonly string[] = [],
): Promise<Untimed> {
  const result = await systemctl(act, verb, options);
  act.known.delete(act.resource.unit);
  // That only says that it has failed, and which commands would tell why.
  const isVague = verb === 'start' && /^Job for \S+ failed\b/m.test(result.stderr);
  const told = isVague ? {...result, stderr: ''} : result;
  return outcomeOf(`systemctl ${verb} ${act.resource.unit}`, told);
}

function systemctl(act: UnitAct, verb: Verb, options: readonly string[] = []): Promise<Ran> {
  const argv = [program(act), '--no-ask-password', ...options, verb, '--', act.resource.unit];
  return call({...act, action: verb === 'stop' ? 'stop' : 'start', argv, environment});
}

/**
 * Makes systemd reread the drop-in files. `action` says whether the reload is part of a start or a
 * stop. The difference matters if the disk with the state directory is full: the daemon then
 * refuses to run the commands of a start, but still runs those of a stop.
 */
function reloadUnits(act: UnitAct, action: 'start' | 'stop'): Promise<Ran> {
  const argv = [program(act), '--no-ask-password', 'daemon-reload'];
  return call({...act, action, argv, environment});
}

type Shown =
  {readonly unit: Unit} | {readonly unit: null; readonly code: OutcomeCode; readonly fault: string};

async function show(act: UnitAct): Promise<Shown> {
  const {resource} = act;
  const properties = `--property=${shownProperties.join(',')}`;
  const argv = [program(act), 'show', '--no-pager', properties, '--', resource.unit];
  const result = await call({...act, action: 'status', argv, environment});
  const isGood = succeeded(result);
  const unit = isGood ? readUnit(resource.unit, result.stdout) : null;
  if (unit !== null) {
    act.known.set(resource.unit, {unit});
    return {unit};
  }
  const said = sentence(`systemctl show ${resource.unit}`, result);
  return isGood
    ? {unit: null, code: 'unreadable', fault: `${said}: the output cannot be parsed`}
    : {unit: null, code: codeOf(result), fault: said};
}

function program({host}: UnitAct): string {
  return host.systemctl ?? 'systemctl';
}

/** Switches off systemctl's pager and colours, regardless of the system's settings. */
const environment = {SYSTEMD_PAGER: '', SYSTEMD_COLORS: '0'};

// How the guard ends a systemd unit: it kills the unit's cgroup, and orders a stop, because systemd
// does not restart a unit that is to stop. It freezes the processes itself: `systemctl freeze`
// needs a systemd that answers in time, which then refuses the stop.

/** Programs that only tell another manager what to run. To kill them does not end the work. */
const clients = /^(?:(?:docker|podman)(?:-compose)?|conmon|nerdctl|ctr|lxc|incus|virsh)$/;

/** Without a known cgroup, systemd kills the processes, and the last command waits for that. */
const throughSystemd =
  '"$0" --no-ask-password --no-block stop -- "$1" || exit; ' +
  '"$0" --no-ask-password kill --signal=KILL -- "$1"; exec "$0" --no-ask-password stop -- "$1"';

async function unitKillTarget(tool: string, unit: Unit): Promise<KillTarget> {
  const {name, mainPid, controlGroup} = unit;
  const last = controlGroup.split('/').at(-1);
  // The unit that systemd makes of an init script has no main process.
  const pids = mainPid === 0 ? await pidsOfUnit(controlGroup) : [mainPid];
  const group = pids[0] === undefined ? null : await groupAround(pids[0], (one) => one === last);
  const isWhole = unit.isAlone && (await isItsProcesses(unit, pids));
  if (group === null) return {commands: [['sh', '-c', throughSystemd, tool, name]], isWhole};
  const command = [tool, '--no-ask-password', '--no-block', 'stop', '--', name];
  // A start or a stop that is under way has a time limit too.
  const mayWait = isWhole && !unit.isTimed && unit.active === 'active';
  return {commands: [command], processes: [{group}], isWhole, ...(mayWait && byFreezing({group}))};
}

/** During a suspension they are in the shelter. */
async function pidsOfUnit(controlGroup: string): Promise<readonly number[]> {
  const own = await pidsAt(controlGroup);
  return [...own, ...(await pidsAt(`${controlGroup}/${shelterName}`))];
}

/** False for a unit that only sets something up, or that hands its work to another manager. */
async function isItsProcesses(unit: Unit, pids: readonly number[]): Promise<boolean> {
  const {type, remains, sub, mainPid} = unit;
  // Other kinds of units, such as mounts and targets, have no such type.
  if (!/^(?:simple|exec|forking|notify|notify-reload|idle)$/.test(type)) return false;
  if (mainPid === 0 && remains && sub !== 'running') return false;
  const programs = await readEach(pids, (pid) => system.processes.factsOf(pid).catch(() => null));
  if (programs.some(({name}) => clients.test(name))) return false;
  return (await findClient(pids).catch(() => null)) === null;
}

// Sets the stop order for a system shutdown, so that systemd stops the ha daemon first, and only
// then the units that belong to ha's services. By default systemd would stop them all in parallel.
// Each unit gets a drop-in file for this. The file is removed before ha stops the unit, and does
// not survive a reboot.

const folderOf = (unit: string): string => `/run/systemd/system/${unit}.d`;
const fileOf = (unit: string): string => `${folderOf(unit)}/50-understudy.conf`;

/**
 * Writes the drop-in file that makes systemd stop the daemon (`daemonUnit`) before `unit`. The file
 * takes effect at the next `systemctl daemon-reload`. Returns an error message if the write failed,
 * else null.
 */
async function holdUnit(unit: string, daemonUnit: string): Promise<string | null> {
  try {
    await mkdir(folderOf(unit), {recursive: true, mode: 0o755});
    await writeFile(fileOf(unit), `[Unit]\nBefore=${daemonUnit}\n`, {mode: 0o644});
    return null;
  } catch (error) {
    return faultOf(fileOf(unit), error);
  }
}

async function letGoOfUnit(unit: string): Promise<void> {
  await rm(fileOf(unit), {force: true});
  // The folder stays if it contains files of other programs.
  await rmdir(folderOf(unit)).catch(() => undefined);
}
