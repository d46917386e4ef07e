/**
 * Starts, stops and probes a systemd unit. `systemctl start` and `systemctl stop` wait until
 * systemd has finished. After a timeout we can only kill `systemctl`. systemd itself carries on, so
 * the result is unknown. The daemon then stops the service, which also cancels a start that is
 * still pending in systemd.
 */

import type {SystemdResource} from './type.ts';
import type {OutcomeCode} from '../../../failover/outcome-codes.ts';
import type {Driver, DriverContext, ProbeOutcome, StepOutcome} from '../../../failover/types.ts';
import {noKillTarget, type KillTarget} from '../../../base/common/kill-target.ts';
import {call, withRest, type DriverHost} from '../../kit/call.ts';
import {endFrozen, frozenVerdict} from '../../kit/frozen.ts';
import {unitKillTarget} from './kill-target.ts';
import {holdUnit, letGoOfUnit} from './order.ts';
import type {RunResult} from '../../../base/host/run.ts';
import {codeOf, outcomeOf, sentence} from '../../kit/outcome.ts';
import {loadFault, readUnit, shownProperties, unitText, unitVerdict, type Unit} from './unit.ts';
import {RestartLoops} from '../../kit/restart-loop.ts';
import {answer} from '../../kit/verdict.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {notReady, ready, unknown} from '../../kit/ready/answers.ts';
import {withTools} from '../../kit/ready/programs.ts';
import {unlessProvided} from '../../kit/ready/provided.ts';

interface Order {
  readonly host: DriverHost;
  readonly resource: SystemdResource;
  readonly context: DriverContext;
  /**
   * For each unit, what systemd has last said of it, and the kill target that follows from that.
   */
  readonly known: Map<string, {readonly unit: Unit; killTarget?: Promise<KillTarget>}>;
}

type Verb = 'start' | 'stop' | 'reset-failed';
/** The name of this daemon's own unit. The unit file sets this variable. */
const ownUnit = process.env['HA_UNIT'];

export function createSystemdDriver(host: DriverHost): Driver<SystemdResource> {
  const loops = new RestartLoops();
  const known: Order['known'] = new Map();
  return {
    type: 'app.systemd',
    label: ({unit}) => unit,
    describe: ({unit}, action) => [`systemctl ${action} ${unit}`],
    probe: (resource, context) => probe({host, resource, context, known}, loops),
    ready: (resource, context) => unitReady({host, resource, context, known}),
    killTarget: (resource, context) => killTarget({host, resource, context, known}),
    start: (resource, context) => start({host, resource, context, known}),
    stop: (resource, context) => stop({host, resource, context, known}),
  };
}

async function probe(order: Order, loops: RestartLoops): Promise<ProbeOutcome> {
  const shown = await show(order);
  if (shown.unit === null) return answer('unknown', shown.fault, shown.code);
  const frozen = frozenVerdict(await killTarget(order));
  if (frozen !== null) return frozen;
  const {name, restarts} = shown.unit;
  return loops.judge(name, restarts, unitVerdict(shown.unit), performance.now());
}

function unitReady(order: Order): Promise<Readiness> {
  return withTools(order, [program(order)], async () => {
    const shown = await show(order);
    if (shown.unit === null) return unknown(shown.fault);
    const fault = loadFault(shown.unit);
    if (fault === null) return ready(`${order.resource.unit} is loaded`);
    return shown.unit.load === 'not-found'
      ? unlessProvided(order, notReady(fault))
      : notReady(fault);
  });
}

async function killTarget(order: Order): Promise<KillTarget> {
  const {known, resource} = order;
  if (!known.has(resource.unit)) await show(order);
  const last = known.get(resource.unit);
  return last === undefined
    ? noKillTarget
    : (last.killTarget ??= unitKillTarget(program(order), last.unit));
}

async function start(order: Order): Promise<StepOutcome> {
  const sinceMs = performance.now();
  const rest = (): Order => ({...order, context: withRest(order.context, sinceMs)});
  const ended = (outcome: StepOutcome): StepOutcome => ({
    ...outcome,
    durationMs: performance.now() - sinceMs,
  });
  const shown = await show(order);
  const fault = shown.unit === null ? shown.fault : loadFault(shown.unit);
  if (shown.unit === null || fault !== null) {
    return ended({kind: 'failed', detail: fault ?? '', durationMs: 0, untouched: true});
  }
  await endFrozen(await killTarget(order), order.context);
  await makeReady(rest(), shown.unit);
  if (!isHeld(shown.unit)) await hold(rest());
  const outcome = await act(rest(), 'start');
  if (outcome.kind === 'done') return ended(outcome);
  const after = await show(rest());
  const state = after.unit === null ? '' : `; ${unitText(after.unit)}`;
  return ended({...outcome, detail: `${outcome.detail}${state}`});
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

async function hold(order: Order): Promise<void> {
  if (ownUnit === undefined) return;
  const fault = await holdUnit(order.resource.unit, ownUnit);
  if (fault === null) await reloadUnits(order, 'start');
  else
    order.context.log(
      `the systemd drop-in file for ${order.resource.unit} can not be written: ${fault}. ` +
        'Without that file, systemd might stop the unit during a shutdown of this node, ' +
        'while the service still needs it',
    );
}

async function stop(order: Order): Promise<StepOutcome> {
  const sinceMs = performance.now();
  const rest = (): Order => ({...order, context: withRest(order.context, sinceMs)});
  await endFrozen(await killTarget(order), order.context);
  const options = ownUnit === undefined ? [] : await letGo(rest);
  const outcome = await act(rest(), 'stop', options);
  return {...outcome, durationMs: performance.now() - sinceMs};
}

/**
 * Prepares the stop of a unit, and returns the extra options for `systemctl stop`.
 * Our drop-in file tells systemd to stop the unit only after the ha daemon has exited. During a
 * shutdown this would be a deadlock: the daemon waits for the unit to stop, and systemd waits for
 * the daemon to exit. So the file is removed first. If another unit file or a target imposes the
 * same order, the returned options tell systemd to ignore the order.
 */
async function letGo(order: () => Order): Promise<readonly string[]> {
  const {unit} = await show(order());
  await letGoOfUnit(order().resource.unit);
  const isPast = unit?.hasJob === true && unit.before.some((name) => earlierTargets.has(name));
  if (!isHeld(unit)) return isPast ? heedless : [];
  await reloadUnits(order(), 'stop');
  const after = await show(order());
  return isPast || isHeld(after.unit) ? heedless : [];
}

/**
 * Prepares the unit for a start. Resets a failed unit, because systemd refuses to start one that
 * has failed too often (StartLimitBurst=). Also cancels a pending automatic restart. Errors of both
 * commands are ignored: if the unit is still not ready, the start itself will fail.
 */
async function makeReady(order: Order, unit: Unit): Promise<void> {
  if (unit.active === 'failed') await systemctl(order, 'reset-failed');
  if (unit.sub.startsWith('auto-restart')) await systemctl(order, 'stop');
}

async function act(
  order: Order,
  verb: 'start' | 'stop',
  options: readonly string[] = [],
): Promise<StepOutcome> {
  const result = await systemctl(order, verb, options);
  order.known.delete(order.resource.unit);
  const {deadlineMs} = order.context;
  return outcomeOf({program: `systemctl ${verb} ${order.resource.unit}`, result, deadlineMs});
}

function systemctl(order: Order, verb: Verb, options: readonly string[] = []): Promise<RunResult> {
  const argv = [program(order), '--no-ask-password', ...options, verb, '--', order.resource.unit];
  return call({...order, action: verb === 'stop' ? 'stop' : 'start', argv, environment});
}

/**
 * Makes systemd reread the drop-in files. `action` says whether the reload is part of a start or a
 * stop. The difference matters if the disk with the state directory is full: the daemon then
 * refuses to run the commands of a start, but still runs those of a stop.
 */
function reloadUnits(order: Order, action: 'start' | 'stop'): Promise<RunResult> {
  const argv = [program(order), '--no-ask-password', 'daemon-reload'];
  return call({...order, action, argv, environment});
}

type Shown =
  {readonly unit: Unit} | {readonly unit: null; readonly code: OutcomeCode; readonly fault: string};

async function show(order: Order): Promise<Shown> {
  const {resource, context} = order;
  const properties = `--property=${shownProperties.join(',')}`;
  const argv = [program(order), 'show', '--no-pager', properties, '--', resource.unit];
  const result = await call({...order, action: 'status', argv, environment});
  const {deadlineMs} = context;
  const isGood = result.kind === 'exited' && result.code === 0;
  const unit = isGood ? readUnit(resource.unit, result.stdout) : null;
  if (unit !== null) {
    order.known.set(resource.unit, {unit});
    return {unit};
  }
  const said = sentence({program: `systemctl show ${resource.unit}`, result, deadlineMs});
  return isGood
    ? {unit: null, code: 'unreadable', fault: `${said}: the output can not be parsed`}
    : {unit: null, code: codeOf(result), fault: said};
}

function program({host}: Order): string {
  return host.systemctl ?? 'systemctl';
}

/** Switches off systemctl's pager and colours, regardless of the system's settings. */
const environment = {SYSTEMD_PAGER: '', SYSTEMD_COLORS: '0'};
