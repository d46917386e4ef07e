/**
 * Answers `--dry-run`: what a command would do. The command is simulated with a copy of the engine.
 * No script is called, and nothing changes on any node.
 */

import type {FenceConfig, ResourceConfig, ServiceConfig} from '../../config/types.ts';
import type {Rehearsal} from '../../engine/rehearse.ts';
import type {Command} from '../../state/commands.ts';
import type {ServiceView} from '../../state/view-services.ts';
import type {ActionPlan, Driver, ResourceProbe, PlanStep} from '../../failover/types.ts';
import {formatDuration} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {tiesToChildren} from '../../config/service/order.ts';
import {runningNodes} from '../../operator/status/running.ts';
import {askDriver} from '../../failover/io/runner.ts';
import {owes} from '../../failover/run/passive-copy.ts';
import {describePlan} from '../../failover/plan.ts';

export interface PlanAnswer {
  readonly exit: number;
  readonly text: string;
  /** The actions that this node would carry out, in their order. */
  readonly data: {readonly plans: readonly ActionPlan[]; readonly losses?: readonly string[]};
}

export interface PlanQuestion {
  readonly node: NodeName;
  readonly command: Command;
  readonly rehearsal: Rehearsal;
  readonly fences: readonly FenceConfig[];
  /** The configuration of the services. Their current state is in `services`. */
  readonly configs: readonly ServiceConfig[];
  readonly services: readonly ServiceView[];
  readonly driverFor: (resource: ResourceConfig) => Driver;
  /**
   * Asks another node for a dry run of starting the last service in `services`. The node pretends
   * that the earlier services in the list are already running there.
   */
  readonly startThere: (node: NodeName, services: readonly ServiceName[]) => Promise<string>;
}

export async function answerPlan(question: PlanQuestion): Promise<PlanAnswer> {
  const {command, rehearsal, services, node} = question;
  const {answer, plans} = rehearsal;
  if (answer?.losses !== undefined)
    return {exit: answer.exit, text: answer.text, data: {plans, losses: answer.losses}};
  if (!('service' in command)) return answerOfNode(question);
  const service = services.find(({name}) => name === command.service);
  if (service === undefined)
    return plain(exitCodes.noSuch, `no service is called ${command.service}`);
  const own = service.instances.find((one) => one.node === node);
  const head = `${service.name} is ${own?.state ?? 'UNKNOWN'} on ${node}`;
  if (answer !== null && answer.exit !== exitCodes.done && plans.length === 0) {
    return plain(answer.exit, `${head}\nrefused: ${answer.text}`);
  }
  const waiting = plans.length === 0 ? (own?.local?.waiting ?? null) : null;
  const none = [
    ...(waiting === null ? [] : [`the service is waiting: ${waiting.detail}`]),
    `${command.verb}: no script would be called here`,
  ];
  const lines = plans.length === 0 ? none : await linesOf(plans, question);
  const there = await linesElsewhere(question);
  const text = [head, ...firstElsewhere(question), ...lines, ...there].join('\n');
  return {exit: exitCodes.done, text, data: {plans}};
}

/**
 * Describes a command that names no service: which services it would start or stop on this node,
 * and which it would leave alone.
 */
async function answerOfNode(question: PlanQuestion): Promise<PlanAnswer> {
  const {command, rehearsal, fences} = question;
  const {answer, plans, stays, staying} = rehearsal;
  if (answer !== null && answer.exit !== exitCodes.done) {
    return plain(answer.exit, `refused: ${answer.text}`);
  }
  if (command.verb === 'fence') return plain(exitCodes.done, fenceWords(command.node, fences));
  const shown = plans.slice(0, plansShownMax);
  const lines = await Promise.all(
    shown.map(async (plan) => [wordOf(plan, rehearsal), ...(await linesOf([plan], question))]),
  );
  const more = plans.length > shown.length ? [`and ${plans.length - shown.length} more`] : [];
  const isLeaving = command.verb === 'shutdown' && !command.keep;
  const left = isLeaving
    ? [...stays].map(
        ([name, state]) => `${name} is ${state} on this node and would stay in that state`,
      )
    : staying;
  const head = [...wordsFor(command, rehearsal), ...firstElsewhere(question)];
  const text = [...head, ...lines.flat(), ...more, ...left].join('\n');
  return {exit: exitCodes.done, text, data: {plans}};
}

/**
 * Maximum number of actions in one answer, because the protocol limits the length of a response.
 */
const plansShownMax = 50;

/**
 * Returns the line of the dry run that announces one start or stop. For a stop, the line also says
 * which node may take over the service, or why none would.
 */
function wordOf({service, kind}: ActionPlan, {moves, successors}: Rehearsal): string {
  if (kind === 'start') return `${service} would be started here`;
  const successor = moves.get(service) ?? successors.get(service);
  if (successor === undefined) return `${service} would be stopped here`;
  const next =
    typeof successor === 'string'
      ? `then ${successor} could start it`
      : `and no other node would start it: ${successor.refusal}`;
  return `${service} would be stopped here, ${next}`;
}

/** What other nodes would do before a stop here. The rehearsal plays only this node. */
function firstElsewhere(question: PlanQuestion): readonly string[] {
  const {rehearsal, services, configs, node, command} = question;
  const viewOf = (name: ServiceName) => services.find((one) => one.name === name);
  const isWhole = (name: ServiceName): boolean =>
    (command.verb === 'restart' && command.select === undefined) || !rehearsal.stays.has(name);
  const stops = rehearsal.plans
    .filter(({kind, service}) => kind === 'stop' && isWhole(service))
    .slice(0, plansShownMax);
  return stops.flatMap(({service}) => {
    const [flex, to] = [viewOf(service)?.flex, rehearsal.moves.get(service)];
    if (flex !== undefined && to !== undefined && flex.up + flex.unknown < flex.max) {
      return `first: the new instance of ${service} on ${to} would be up before this one stops`;
    }
    return tiesToChildren(configs, service).flatMap(({kind, child, node: tied}) => {
      const isLost = tied === node || (tied === null && (flex?.up ?? 1) === 1);
      const view = kind === 'hard' && isLost ? viewOf(child.name) : undefined;
      if (view === undefined || view.parentsDown === 'keep') return [];
      const others = runningNodes(view).filter((one) => one !== node);
      return others.map(
        (one) => `first: ${child.name} would stop on ${one} until ${service} is back`,
      );
    });
  });
}

/** For the services that would move, returns the start commands that their new node would run. */
async function linesElsewhere(question: PlanQuestion): Promise<readonly string[]> {
  const {rehearsal, command, startThere} = question;
  const {plans, moves} = rehearsal;
  const to = command.verb === 'switch' ? moves.get(command.service) : undefined;
  if (to === undefined) return [];
  // The service that was stopped last is started first.
  const moved = plans.map(({service}) => service).toReversed();
  const starts = moved.map((_, index) => startThere(to, moved.slice(0, index + 1)));
  return [`then on ${to}:`, ...(await Promise.all(starts))];
}

async function linesOf(
  plans: readonly ActionPlan[],
  {configs, services, node, driverFor}: PlanQuestion,
): Promise<readonly string[]> {
  const lines = plans.map(async (plan, index) => {
    const config = configs.find(({name}) => name === plan.service);
    if (config === undefined) return [];
    // The result of the last probe is only valid for the first action on a service. In a restart,
    // for example, the stop comes first, so the probe result is out of date by the time of the
    // start.
    const isFirst = plans.findIndex(({service}) => service === plan.service) === index;
    const view = services.find(({name}) => name === plan.service);
    const seen = isFirst && view !== undefined ? seenSince(view, node) : [];
    return linesOfPlan(plan, {config, seen, driverFor});
  });
  return (await Promise.all(lines)).flat();
}

/** Returns the results of the last probe. Empty if the state of the service has changed since. */
function seenSince({instances}: ServiceView, node: NodeName): readonly ResourceProbe[] {
  const instance = instances.find((one) => one.node === node);
  const local = instance?.local ?? null;
  if (instance === undefined || local === null || local.probeAgeMs === null) return [];
  return local.probeAgeMs <= instance.stateAgeMs ? (local.probe?.resources ?? []) : [];
}

/**
 * Returns the opening lines of a dry run, which describe the command's effect on the node as a
 * whole. The starts and stops in `plans` are listed after them.
 */
function wordsFor(command: Command, {plans, keepRisk}: Rehearsal): readonly string[] {
  const count = plans.length;
  const colon = count === 0 ? '' : ':';
  const gives = count === 0 ? '' : ', and would move its services to other nodes if possible';
  switch (command.verb) {
    case 'confirm-dead': {
      const what = count === 0 ? '; no service would start here' : '. Then:';
      return [
        `${command.node} would be treated as powered off until it sends a heartbeat again${what}`,
      ];
    }
    case 'drain':
      return [`this node would not accept any services${gives}${colon}`];
    case 'shutdown':
      if (command.keep) return [keepWords(keepRisk)];
      return [count === 0 ? 'the daemon would exit' : 'the daemon would exit after these actions:'];
    default:
      return count === 0 ? [`${command.verb}: no script would be called`] : [];
  }
}

function keepWords(risk: string | null): string {
  if (risk === null) return 'the daemon would exit and leave its services running';
  return `the daemon would exit, but its services could not keep running, because ${risk}`;
}

function fenceWords(node: NodeName, fences: readonly FenceConfig[]): string {
  const lines = fences
    .filter((fence) => fence.node === node)
    .map(({level, method, action, retries, timeoutMs}) => {
      const program = method.kind === 'agent' ? method.agent : method.off.join(' ');
      const tries = retries === 0 ? '1 attempt' : `up to ${retries + 1} attempts`;
      const check = method.kind === 'command' && method.status === null ? '' : ', then status';
      const again = action === 'reboot' ? ', then on' : '';
      const limit = formatDuration(timeoutMs);
      return (
        `level ${level}: ${program}: off${check}${again}; ${tries}, timeout ${limit} per ` +
        'attempt'
      );
    });
  if (lines.length === 0) return `cluster.conf has no section [fence#${node}]`;
  return [`${node} would be powered off, with everything that runs there`, ...lines].join('\n');
}

function plain(exit: number, text: string): PlanAnswer {
  return {exit, text, data: {plans: []}};
}

interface CallsQuestion {
  readonly config: ServiceConfig;
  /**
   * The result of the last probe for each resource. Empty if there is none, or if the state of the
   * service has changed since the probe.
   */
  readonly seen: readonly ResourceProbe[];
  readonly driverFor: (resource: ResourceConfig) => Driver;
}

async function linesOfPlan(plan: ActionPlan, question: CallsQuestion): Promise<readonly string[]> {
  const calls = await Promise.all(plan.steps.map((step) => callsOfStep(plan, step, question)));
  const lines = calls.flatMap((each, index) =>
    each.map((line) => `     ${plan.steps[index]!.rid}: ${line}`),
  );
  return [...describePlan(plan), ...lines];
}

async function callsOfStep(
  plan: ActionPlan,
  {rid, action, probeMs, owesStop}: PlanStep,
  {driverFor, config, seen}: CallsQuestion,
): Promise<readonly string[]> {
  const resource = config.resources.find((one) => one.rid === rid);
  if (resource === undefined) return [];
  const rests = action === 'start' ? 'up' : 'down';
  const probe = seen.find((one) => one.rid === rid);
  const isDone = probe?.verifiable === true && probe.state === rests && !resource.neutral;
  if (isDone && (action === 'start' || !(owesStop || owes(plan, probe))))
    return [`# already ${rests}`];
  const driver = driverFor(resource);
  const context = {service: config, epoch: plan.epoch, deadlineMs: probeMs, log: () => undefined};
  const ask = async (signal: AbortSignal): Promise<readonly string[]> =>
    (await driver.foresee?.(resource, action, {...context, signal})) ??
    driver.describe(resource, action);
  return askDriver(ask, probeMs, (fault) => [`# ${fault}`]);
}
