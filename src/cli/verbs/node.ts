/** The commands for nodes: drain, undrain, fence, confirm-dead and the reset of a medium. */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isPresent} from '../../operator/status/model.ts';
import {printable} from '../../operator/status/text.ts';
import {stopsWritingWithout} from '../../operator/status/unguarded.ts';
import {noWritesText} from '../../config/times/strict-mode.ts';
import {askView, nodeFlag} from '../ask-daemon/ask.ts';
import {confirm} from '../ask-daemon/confirm.ts';
import {freezeInfo} from '../ask-daemon/freeze-info.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {needDaemon} from '../ask-daemon/need-daemon.ts';
import {runSteps, type Step} from '../ask-daemon/run-orders.ts';
import {misuse} from '../command-line/usage.ts';
import type {Command} from '../../state/commands.ts';

interface NodeTarget {
  readonly view: DaemonView;
  readonly node: NodeName;
}

/** Returns the node to act on: the operand, or else the value of `--node`, or else this node. */
async function nodeTarget(invocation: Invocation): Promise<NodeTarget | number> {
  const [operand] = invocation.operands;
  const flag = nodeFlag(invocation);
  if (operand !== undefined && flag !== null && operand !== flag) {
    const text = `two different nodes were given: ${operand} and --node ${flag}`;
    return misuse(invocation.world, invocation.command, text);
  }
  const local = {...invocation, flags: {...invocation.flags, node: undefined}};
  const view = await needDaemon(invocation, () => askView(local, null));
  if (typeof view === 'number') return view;
  const node = (operand ?? flag ?? view.node) as NodeName;
  if (view.nodes.some((each) => each.name === node)) return {view, node};
  const known = view.nodes.map((each) => each.name).join(', ');
  invocation.world.stderr.write(`ha: no node is called "${printable(node)}". Known: ${known}\n`);
  return exitCodes.noSuch;
}

export async function drain(invocation: Invocation): Promise<number> {
  const freeze = freezeInfo(invocation, await invocation.world.actor());
  if (typeof freeze === 'number') return freeze;
  const target = await nodeTarget(invocation);
  if (typeof target === 'number') return target;
  const {view, node} = target;
  const warnings = view.services
    .filter((service) => stopsWritingWithout(view, service, node))
    .map(({name}) => `The standby keeps running. ${noWritesText(name, node)}.\n`);
  return runSteps(
    invocation,
    drainSteps(target, {verb: 'drain', freeze}),
    () => `${warnings.join('')}To let ${node} run services again, run: ha undrain ${node}`,
  );
}

export async function undrain(invocation: Invocation): Promise<number> {
  const target = await nodeTarget(invocation);
  if (typeof target === 'number') return target;
  return runSteps(invocation, drainSteps(target, {verb: 'undrain'}));
}

function drainSteps(
  {view, node}: NodeTarget,
  command: Command & {readonly verb: 'drain' | 'undrain'},
): readonly Step[] {
  const title = `${command.verb} ${node}`;
  const order = {command: {...command, on: node}, title, duty: 'needed'} as const;
  const isThere = view.nodes.some((one) => one.name === node && isPresent(one));
  if (command.verb === 'drain' && isThere) return [{...order, node, orHere: true}];
  return [{...order, node: view.node}];
}

/** The confirmation is an order of the cluster. Each node still looks for signs of life. */
export async function confirmDead(invocation: Invocation): Promise<number> {
  const name = invocation.operands[0]! as NodeName;
  const local = {...invocation, flags: {...invocation.flags, node: undefined}};
  const target = await nodeTarget(local);
  if (typeof target === 'number') return target;
  const {view} = target;
  const refused = await confirm(invocation, {
    flag: 'i-have-checked',
    warning:
      `You confirm that ${name} has no power, or is disconnected from its disks and the ` +
      'network. If it still runs a service, that service will run on two nodes (split ' +
      'brain).',
  });
  if (refused !== null) return refused;
  const node = nodeFlag(invocation) ?? view.node;
  const command = {verb: 'confirm-dead', node: name, on: '*'} as const;
  const title = `tell ${node} that ${name} is dead`;
  return runSteps(invocation, [{node, command, title, duty: 'needed'}]);
}

/**
 * `ha fence NODE`. The request goes to only one daemon, because two daemons that fence at once
 * would interfere with each other. That is the local daemon, unless `--node` names another.
 */
export async function fence(invocation: Invocation): Promise<number> {
  const name = invocation.operands[0]! as NodeName;
  const local = {...invocation, flags: {...invocation.flags, node: undefined}};
  const target = await nodeTarget(local);
  if (typeof target === 'number') return target;
  const node = nodeFlag(invocation) ?? target.view.node;
  if (node === name) {
    const text = `${name} cannot fence itself: run this command on another node`;
    return misuse(invocation.world, invocation.command, text);
  }
  const refused = await confirm(invocation, {
    flag: 'yes',
    warning: `This powers off ${name} immediately, without stopping its services first.`,
  });
  if (refused !== null) return refused;
  const command = {verb: 'fence', node: name} as const;
  return runSteps(invocation, [{node, command, title: `fence ${name}`, duty: 'needed'}]);
}

/**
 * `ha hb --reset MEDIUM`. Each node keeps its own findings about a medium, so the request goes to
 * every reachable node, unless `--node` names one.
 */
export async function resetMedium(invocation: Invocation, medium: string): Promise<number> {
  const target = await nodeTarget(invocation);
  if (typeof target === 'number') return target;
  const {view, node: named} = target;
  const meant = view.nodes.filter(({name}) => nodeFlag(invocation) === null || name === named);
  const reached = meant.filter((one) => one.name === named || isPresent(one));
  const missed = meant.filter((one) => !reached.includes(one)).map(({name}) => name);
  const command = {verb: 'reset-medium', medium} as const;
  const steps = reached.map(({name: node}): Step => {
    return {node, command, title: `reset ${printable(medium)} on ${node}`, duty: 'each'};
  });
  const rest =
    `The command did not reach ${missed.join(', ')}. Run it again when all nodes are reachable. ` +
    'If a service waits for a node that is off, "ha explain SVC" shows how to start it.';
  return missed.length === 0
    ? runSteps(invocation, steps)
    : runSteps(invocation, steps, () => rest);
}
