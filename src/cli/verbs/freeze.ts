/**
 * Freezes a service, a node or the cluster. A service can also be frozen on one node only.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import type {FreezeInfo} from '../../state/saved-state.ts';
import type {Command, Scope} from '../../state/commands.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {askView, nodeFlag} from '../ask-daemon/ask.ts';
import {confirm} from '../ask-daemon/confirm.ts';
import {findService} from '../config/find-service.ts';
import {freezeInfo} from '../ask-daemon/freeze-info.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {needDaemon} from '../ask-daemon/need-daemon.ts';
import {runSteps, type Step} from '../ask-daemon/run-orders.ts';
import {downWhileFrozen, untilSettled} from '../ask-daemon/settled-freeze.ts';
import {misuse} from '../command-line/usage.ts';

/** The service, node or cluster to freeze or unfreeze, and the nodes that this concerns. */
interface Reach {
  readonly scope: Scope;
  readonly nodes: readonly NodeName[];
  /** The name for messages: `web`, `node node2`, `the cluster`. */
  readonly what: string;
  readonly view: DaemonView;
}

export async function freeze(invocation: Invocation): Promise<number> {
  const info = freezeInfo(invocation, await invocation.world.actor());
  if (typeof info === 'number') return info;
  const reach = await reachOf(invocation);
  if (typeof reach === 'number') return reach;
  if (reach.scope.kind === 'cluster') {
    const warning =
      'This freezes the whole cluster: until you unfreeze it, no service is started, stopped ' +
      'or taken over automatically.';
    const refused = await confirm(invocation, {flag: 'yes', warning});
    if (refused !== null) return refused;
  }
  const isSettled = invocation.flags['settled'] === true;
  const view = isSettled ? await untilSettled(invocation, reach) : reach.view;
  if (typeof view === 'number') return view;
  const until = info.until === null ? 'without a time limit' : `until ${info.until}`;
  const command = {verb: 'freeze', scope: reach.scope, freeze: info} as const;
  return carryOut(invocation, {...reach, view}, command, until);
}

export async function unfreeze(invocation: Invocation): Promise<number> {
  const reach = await reachOf(invocation);
  if (typeof reach === 'number') return reach;
  return carryOut(invocation, reach, {verb: 'unfreeze', scope: reach.scope}, '');
}

function carryOut(
  invocation: Invocation,
  reach: Reach,
  command: Command & {readonly verb: 'freeze' | 'unfreeze'},
  note: string,
): Promise<number> {
  const {what, view, scope} = reach;
  const on = nodeFlag(invocation) ?? '*';
  const where = scope.kind === 'service' && on !== '*' ? ` on ${on}` : '';
  const title = `${command.verb} ${what}${where}`;
  const steps: Step[] = [{node: view.node, command: {...command, on}, title, duty: 'each'}];
  const back = wordsFor(invocation, reach);
  if (command.verb !== 'freeze') return runSteps(invocation, steps);
  const lift = `Frozen ${note}. To end the freeze, run: ha unfreeze ${back}`;
  const down = downWhileFrozen(reach.view, reach, back);
  return runSteps(invocation, steps, () => (down === '' ? lift : `${lift}\n${down}`));
}

/**
 * Returns the command-line arguments that name what was frozen or unfrozen, such as
 * `web --node node2`. The output uses them to suggest the next command, such as
 * `ha unfreeze web --node node2`.
 */
function wordsFor(invocation: Invocation, {scope}: Reach): string {
  if (scope.kind === 'cluster') return '--all';
  const node = nodeFlag(invocation);
  const service = scope.kind === 'service' ? [scope.service] : [];
  return [...service, ...(node === null ? [] : ['--node', node])].join(' ');
}

async function reachOf(invocation: Invocation): Promise<Reach | number> {
  const {flags, operands, command, world} = invocation;
  const [name] = operands;
  const node = nodeFlag(invocation);
  const all = flags['all'] === true;
  if (all && (name !== undefined || node !== null)) {
    return misuse(world, command, '--all cannot be combined with a service or with --node');
  }
  if (!all && name === undefined && node === null) {
    return misuse(world, command, 'name a service, or give --node NODE or --all');
  }
  const local = {...invocation, flags: {...flags, node: undefined}};
  const view = await needDaemon(invocation, () => askView(local, name ?? null));
  if (typeof view === 'number') return view;
  const nodes = view.nodes.map((each) => each.name);
  if (all) return {scope: {kind: 'cluster'}, nodes, what: 'the cluster', view};
  if (node !== null && !nodes.includes(node)) return noSuchNode(invocation, node, nodes);
  if (name === undefined) {
    return {scope: {kind: 'node'}, nodes: [node!], what: `node ${node!}`, view};
  }
  const service = findService(world, view, name);
  if (typeof service === 'number') return service;
  const where = node === null ? service.nodes : [node];
  const scope = {kind: 'service', service: service.name} as const;
  return {scope, nodes: where, what: service.name, view};
}

function noSuchNode({world}: Invocation, node: string, nodes: readonly string[]): number {
  world.stderr.write(`ha: no node is called "${node}". Known: ${nodes.join(', ')}\n`);
  return exitCodes.noSuch;
}

export async function freezeStop(invocation: Invocation): Promise<number> {
  return onOneNode(invocation, 'freeze-stop');
}

export async function freezeStart(invocation: Invocation): Promise<number> {
  return onOneNode(invocation, 'freeze-start');
}

async function onOneNode(
  invocation: Invocation,
  verb: 'freeze-stop' | 'freeze-start',
): Promise<number> {
  const info: FreezeInfo | number = freezeInfo(invocation, await invocation.world.actor());
  if (typeof info === 'number') return info;
  const node = nodeFlag(invocation);
  const service = invocation.operands[0]! as ServiceName;
  const where = node === null ? 'here' : `on ${node}`;
  const step = {
    node,
    command: {verb, service, freeze: info},
    title: `${verb} ${service} ${where}`,
    duty: 'needed',
  } as const;
  const lift = `ha unfreeze ${service}${node === null ? '' : ` --node ${node}`}`;
  return runSteps(invocation, [step], () => `To end the freeze, run: ${lift}`);
}
