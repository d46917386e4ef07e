/** The commands start, stop, restart, switch, takeover and clear. */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import type {ServiceView, InstanceView} from '../../state/view-services.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Selection} from '../../base/common/selection.ts';
import {isFailed, isFrozenInstance, isPresent, runningNodes} from '../../operator/status/model.ts';
import {copyOn, newestNode} from '../../operator/status/copy-states.ts';
import {fencingSentences} from '../../operator/status/fencing.ts';
import {askView, nodeFlag} from '../ask-daemon/ask.ts';
import {claimantsOf} from '../ask-daemon/await-claims.ts';
import {confirm} from '../ask-daemon/confirm.ts';
import {changesSite, confirmLoss, copyLoss, type Consent} from '../ask-daemon/confirm-loss.ts';
import {findService} from '../config/find-service.ts';
import {freezeInfo} from '../ask-daemon/freeze-info.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {runSteps, type Step} from '../ask-daemon/run-orders.ts';
import {ownNames} from '../terminal/own-names.ts';
import {needDaemon} from '../ask-daemon/need-daemon.ts';
import {selectionOf} from '../config/selection.ts';
import {ableNodes, afterStopOn} from '../ask-daemon/able-nodes.ts';
import type {Command} from '../../state/commands.ts';
import {misuse} from '../command-line/usage.ts';

/** The service that the command names, as this node sees it now. */
interface Target {
  readonly view: DaemonView;
  readonly service: ServiceView;
  /** The value of `--node`, or null. */
  readonly asked: NodeName | null;
}

async function targetOf(invocation: Invocation, withChecks = false): Promise<Target | number> {
  // Drop `--node` for this query, so that the status comes from the local daemon. Here `--node`
  // only selects where the service is started or stopped.
  const local = {...invocation, flags: {...invocation.flags, node: undefined}};
  const seen = await needDaemon(invocation, () =>
    askView(local, invocation.operands[0], {withChecks}),
  );
  if (typeof seen === 'number') return seen;
  const service = findService(invocation.world, seen, invocation.operands[0]!);
  if (typeof service === 'number') return service;
  // OpenSVC's commands mean the local instance of a clone.
  const isLocal = service.flex !== undefined && !ownNames.has(invocation.world.programName);
  return {view: seen, service, asked: nodeFlag(invocation) ?? (isLocal ? seen.node : null)};
}

function isWholeClone({service, asked}: Target): boolean {
  return service.flex !== undefined && asked === null;
}

/**
 * Unfreezes the service on the node where it should run, starts it there, and then unfreezes it on
 * the other nodes.
 */
export async function start(invocation: Invocation): Promise<number> {
  const isForced = invocation.flags['force'] === true;
  const target = await targetOf(invocation, isForced);
  if (typeof target === 'number') return target;
  if (isWholeClone(target)) return runSteps(invocation, cloneSteps(invocation, 'start', target));
  const {view, service} = target;
  // Choose the node if `--node` is not given. `ha start` picks the best node. When called under an
  // OpenSVC name such as `svcmgr`, we start the service on the local node, as OpenSVC does.
  const isOurs = ownNames.has(invocation.world.programName);
  const node = target.asked ?? (isOurs ? withData(target, isForced) : view.node);
  const select = selectionOf(invocation);
  if (select !== null) {
    const where = target.asked ?? service.owner ?? node;
    return actOnPart(invocation, {verb: 'start', service, node: where, select});
  }
  const launchers = runningLaunchers(target, node);
  const needsConsent = isForced || changesSite(service, node);
  const consent = needsConsent ? await confirmLoss(invocation, {view, service, node}) : null;
  if (typeof consent === 'number') return consent;
  const steps = startSteps(target, node, consent);
  if (launchers === null) return runSteps(invocation, steps);
  const {hasNewLaunchers} = await import('./new-launchers.ts');
  const {state} = invocation.paths;
  const hasNew = node === view.node ? await hasNewLaunchers(state, service.name, launchers) : null;
  if (hasNew === true) return runSteps(invocation, withLaunchers(steps, launchers));
  const note =
    `${service.name} was already running, so its new launchers were not run. To run them: ` +
    `ha restart ${service.name} --rid ${launchers}`;
  return runSteps(invocation, steps, () => (hasNew === null ? note : ''));
}

/** Without force, only a complete copy is a reason to leave the best node. */
function withData({view, service}: Target, isForced: boolean): NodeName {
  const best = bestNode(view, service);
  const newest = newestNode(view, service, best);
  return isForced || copyOn(service, newest)?.word === 'complete' ? newest : best;
}

/** The launchers are called right before the start, so that it reports STARTED only after them. */
function withLaunchers(steps: readonly Step[], rid: string): readonly Step[] {
  return steps.flatMap((step) => {
    if (step.command.verb !== 'start') return [step];
    const select = {rid, tags: null, subset: null, upto: null, downto: null};
    const title = `run the new launchers of ${step.command.service}`;
    return [{...step, command: {...step.command, select}, title}, step];
  });
}

function startSteps(target: Target, node: NodeName, consent: Consent | null): readonly Step[] {
  const {view, service} = target;
  // A refused start tells a client of the HTTP port what its confirmation would accept.
  const {loss, ...accepted} = consent ?? {
    loss: copyLoss({view, service, node: target.asked ?? withData(target, true)}),
  };
  const force = consent !== null && {force: true, ...accepted};
  const frozen = service.instances.filter(isFrozenInstance).map((instance) => instance.node);
  // If the node that `--node` names does not start the service, no other node may do it instead.
  const duty = target.asked === null ? 'finally' : 'unless-failed';
  const scope = {kind: 'service', service: service.name} as const;
  const unfreeze: Step = {
    node,
    command: {verb: 'unfreeze', scope},
    title: `unfreeze ${service.name} on ${node}`,
    duty: 'needed',
    toldByStart: true,
  };
  // An order may stand for a node that is absent, or that has not probed the service yet.
  const directives = service.orders ?? [];
  const isFrozenThere =
    frozen.includes(node) ||
    directives.some((one) => (one.node ?? node) === node && !one.except.includes(node));
  const everywhere: Step = {
    node: view.node,
    command: {verb: 'unfreeze', scope, on: '*'},
    title: `unfreeze ${service.name} on all nodes`,
    duty,
    toldByStart: true,
  };
  return [
    ...(isFrozenThere ? [unfreeze] : []),
    {
      node,
      command: {verb: 'start', service: service.name, ...force},
      title: `start ${service.name} on ${node}`,
      loss,
      duty: 'needed',
      ...claimantsOf(view, service),
    },
    ...(service.flex === undefined && directives.some((one) => one.node !== node)
      ? [everywhere]
      : []),
  ];
}

/** If the service runs on the node already, returns its resource that calls launchers, or null. */
function runningLaunchers({view, service}: Target, node: NodeName): string | null {
  const isUp = (state: string): boolean => state === 'STARTED' || state === 'FROZEN_START';
  const runs = service.instances.some((one) => one.node === node && isUp(one.state));
  const found = view.resources?.[service.name]?.find((one) => one.label === 'app' && !one.disabled);
  return runs ? (found?.rid ?? null) : null;
}

/**
 * Selects the node for `ha start`. In order of preference:
 * - the node that runs the service now
 * - the node that ran it last, if that node may start the service or is at the disaster site
 * - the first node that may start the service
 * - this node
 */
export function bestNode(view: DaemonView, service: ServiceView): NodeName {
  const able = ableNodes(view, service);
  const last = service.instances.find((instance) => instance.owner)?.node;
  if (service.owner !== null) return service.owner;
  if (last !== undefined && service.drpnodes?.includes(last) === true) return last;
  return able.find((name) => name === last) ?? able[0] ?? view.node;
}

/** Stops the service, and freezes it on all nodes, or on the one that `--node` names. */
export async function stop(invocation: Invocation): Promise<number> {
  const target = await targetOf(invocation);
  if (typeof target === 'number') return target;
  const {view, service, asked} = target;
  const freeze = freezeInfo(invocation, await invocation.world.actor());
  if (typeof freeze === 'number') return freeze;
  const owner = asked ?? service.owner ?? view.node;
  const select = selectionOf(invocation);
  if (select !== null) {
    if (isWholeClone(target)) return runSteps(invocation, cloneSteps(invocation, 'stop', target));
    return actOnPart(invocation, {verb: 'stop', service, node: owner, select});
  }
  const force = invocation.flags['force'] === true ? {force: true} : {};
  const {name} = service;
  // The node that runs the service gives the order, because it can refuse it and show progress.
  const isThere = view.nodes.some((one) => one.name === owner && isPresent(one));
  const order: Step = {
    node: isThere ? owner : view.node,
    command: {verb: 'freeze-stop', service: name, freeze, ...force, on: asked ?? '*'},
    title: `stop ${name} on ${isWholeClone(target) ? 'all nodes' : owner}`,
    duty: 'needed',
    orHere: true,
  };
  return runSteps(invocation, [order], () =>
    asked === null
      ? `The service stays stopped until you run: ha start ${name}`
      : afterStopOn(asked, view, service),
  );
}

export async function restart(invocation: Invocation): Promise<number> {
  const target = await targetOf(invocation);
  if (typeof target === 'number') return target;
  if (isWholeClone(target)) return runSteps(invocation, cloneSteps(invocation, 'restart', target));
  const {view, service, asked} = target;
  const node = asked ?? service.owner ?? view.node;
  const select = selectionOf(invocation);
  if (select !== null) return actOnPart(invocation, {verb: 'restart', service, node, select});
  // If no node is named, the daemon restarts the standbys first.
  const isAll = service.instances.some(({role}) => role !== undefined) && asked === null;
  const force = invocation.flags['force'] === true ? {force: true} : {};
  return runSteps(invocation, [
    {
      node: isAll ? null : node,
      command: {verb: 'restart', service: service.name, ...force},
      title: `restart ${service.name} on ${isAll ? 'its standbys, then on ' : ''}${node}`,
      duty: 'needed',
      ...claimantsOf(view, service),
    },
  ]);
}

/**
 * Starts, stops or restarts only the selected resources. The service is neither frozen nor
 * unfrozen, because it stays on its node.
 */
function actOnPart(
  invocation: Invocation,
  {
    verb,
    service,
    node,
    select,
  }: {
    readonly verb: 'start' | 'stop' | 'restart';
    readonly service: ServiceView;
    readonly node: NodeName;
    readonly select: Selection;
  },
): Promise<number> {
  const force = invocation.flags['force'] === true ? {force: true} : {};
  const command = {verb, service: service.name, select, ...force};
  const title = `${verb} ${select.rid ?? 'some resources'} of ${service.name} on ${node}`;
  return runSteps(invocation, [{node, command, title, duty: 'needed'}]);
}

/**
 * Moves a service to another node. The node that runs the service stops it, confirms the stop, and
 * then tells the other node to start it.
 */
export async function switchOver(invocation: Invocation): Promise<number> {
  const target = await targetOf(invocation);
  if (typeof target === 'number') return target;
  const {view, service, asked} = target;
  const to = invocation.flags['to'];
  const toNode = typeof to === 'string' && to !== '' ? (to as NodeName) : null;
  const up = isWholeClone(target)
    ? service.nodes.filter((node) => runningNodes(service).includes(node))
    : [];
  if (up.length > 1) {
    const where = `${service.name} runs on ${up.join(', ')},`;
    const text = `${where} so use --node to choose the instance to move`;
    return misuse(invocation.world, invocation.command, text);
  }
  const node = asked ?? up[0] ?? service.owner ?? view.node;
  return runSteps(invocation, [
    {
      node,
      command: {
        verb: 'switch',
        service: service.name,
        to: toNode,
        ...(invocation.flags['force'] === true && {force: true}),
      },
      title: `switch ${service.name} from ${node}${toNode === null ? '' : ` to ${toNode}`}`,
      duty: 'needed',
      ifStuck: fencingSentences(view, service, node),
      ...claimantsOf(view, service),
    },
  ]);
}

export async function takeover(invocation: Invocation): Promise<number> {
  const target = await targetOf(invocation);
  if (typeof target === 'number') return target;
  const {view, service, asked} = target;
  const node = asked ?? view.node;
  const refused = await confirm(invocation, {
    flag: 'yes',
    warning:
      `This starts ${service.name} on ${node}, although the service's old node is ` +
      `unreachable. If the old node is alive, use this instead: ha switch ${service.name}`,
  });
  if (refused !== null) return refused;
  return runSteps(invocation, [
    {
      node,
      command: {verb: 'takeover', service: service.name},
      title: `take over ${service.name} on ${node}`,
      duty: 'needed',
      ...claimantsOf(view, service),
    },
  ]);
}

/**
 * Clears the service's failure state on every node where it has failed. If it has failed nowhere,
 * the request goes to this node.
 */
export async function clear(invocation: Invocation): Promise<number> {
  const target = await targetOf(invocation);
  if (typeof target === 'number') return target;
  const {view, service, asked} = target;
  const confirmStopped = invocation.flags['confirm-stopped'] === true;
  if (confirmStopped) {
    const warning =
      `You confirm that no process, mount or address of ${service.name} is left on the ` +
      `node where the stop failed. Another node may then start ${service.name} at once.`;
    const refused = await confirm(invocation, {flag: 'yes', warning});
    if (refused !== null) return refused;
  }
  const isMarked = ({readiness}: InstanceView): boolean =>
    readiness?.checks.some(({about}) => about === 'failure') === true;
  const failed = service.instances
    .filter((one) => isFailed(one) || isMarked(one))
    .map((instance) => instance.node);
  const nodes = asked === null ? (failed.length > 0 ? failed : [view.node]) : [asked];
  return runSteps(
    invocation,
    nodes.map((node) => ({
      node,
      command: {verb: 'clear', service: service.name, confirmStopped},
      title: `clear ${service.name} on ${node}`,
      duty: 'each',
    })),
  );
}

// The steps of a command for all instances of a clone.

/** The daemon goes from instance to instance. Only a dry run asks each node by itself. */
function cloneSteps(
  invocation: Invocation,
  verb: 'start' | 'stop' | 'restart',
  {view, service}: {readonly view: DaemonView; readonly service: ServiceView},
): readonly Step[] {
  const {name, flex, orders: directives} = service;
  const select = selectionOf(invocation);
  const force = invocation.flags['force'] === true ? {force: true} : {};
  const command: Command = {verb, service: name, ...(select !== null && {select}), ...force};
  const on = (node: NodeName | null): Step => ({
    node,
    command,
    title: node === null ? `${verb} ${name}` : `${verb} ${name} on ${node}`,
    duty: 'needed',
  });
  const isStart = verb === 'start' && select === null;
  const up = service.nodes.filter((node) => runningNodes(service).includes(node));
  const nodes = isStart
    ? [...new Set([...up, ...ableNodes(view, service)])].slice(0, flex!.target)
    : up;
  const steps =
    invocation.flags['dry-run'] === true && nodes.length > 0 ? nodes.map(on) : [on(null)];
  if (!isStart || (directives === undefined && !service.frozen)) return steps;
  const unfreeze: Step = {
    node: view.node,
    command: {verb: 'unfreeze', scope: {kind: 'service', service: name}, on: '*'},
    title: `unfreeze ${name} on all nodes`,
    duty: 'needed',
    toldByStart: true,
  };
  return [unfreeze, ...steps];
}
