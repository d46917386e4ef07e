/**
 * Handles a `stop`, `freeze` or `unfreeze` that names no node. A stop goes to each node of the
 * service. A freeze is an order of the cluster, which this node gives.
 */

import type {Command} from '../../state/commands.ts';
import type {EngineView} from '../../state/view.ts';
import type {ServiceView} from '../../state/view-services.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {activeStates, type NodeState} from '../../base/common/words.ts';

export interface FanOut {
  /**
   * The nodes to ask, in groups. One group is asked after the other. The nodes of a group are asked
   * at the same time.
   */
  readonly groups: readonly (readonly NodeName[])[];
  /** Nodes that the command concerns, but that do not answer. */
  readonly missed: readonly {readonly node: NodeName; readonly state: NodeState}[];
}

/** Finds the nodes that a command concerns. Returns null if the command is only for this node. */
export function fanOutOf(command: Command, view: EngineView): FanOut | null {
  if ('on' in command) return null;
  const service = serviceOf(command, view);
  const nodes = service?.nodes ?? (isClusterWide(command) ? view.nodes.map((one) => one.name) : []);
  if (nodes.every((node) => node === view.node)) return null;
  if (command.verb !== 'stop' || service === undefined) return {groups: [[view.node]], missed: []};
  const present: NodeName[] = [];
  const missed: {node: NodeName; state: NodeState}[] = [];
  for (const node of nodes) {
    const {state = 'joining'} = view.nodes.find((one) => one.name === node) ?? {};
    if (node === view.node || state === 'alive' || state === 'degraded') present.push(node);
    else missed.push({node, state});
  }
  // Send the command to the passive nodes first. Otherwise one of them could take over the service
  // as soon as the active node stops it.
  const running = present.filter((node) => runsOn(service, node));
  const others = present.filter((node) => !runsOn(service, node));
  return {groups: [others, running].filter((group) => group.length > 0), missed};
}

/** Returns the service that the command names. Undefined if it names none. */
export function serviceMeant(command: Command): ServiceName | undefined {
  if ('service' in command) return command.service;
  return 'scope' in command && command.scope.kind === 'service' ? command.scope.service : undefined;
}

function serviceOf(command: Command, view: EngineView): ServiceView | undefined {
  const named =
    command.verb === 'stop' && command.select === undefined
      ? command.service
      : (command.verb === 'freeze' || command.verb === 'unfreeze') &&
          command.scope.kind === 'service'
        ? command.scope.service
        : null;
  return view.services.find((one) => one.name === named);
}

function isClusterWide(command: Command): boolean {
  const scoped = command.verb === 'freeze' || command.verb === 'unfreeze';
  return scoped && command.scope.kind === 'cluster';
}

function runsOn(service: ServiceView, node: NodeName): boolean {
  const state = service.instances.find((one) => one.node === node)?.state;
  return state !== undefined && activeStates.includes(state);
}

/**
 * True if the service is frozen or has failed on each of these nodes, so that none of them will
 * take it over.
 */
export function othersKeepOff(service: ServiceView, nodes: readonly NodeName[]): boolean {
  return nodes.every((node) => {
    const state = service.instances.find((one) => one.node === node)?.state;
    return state === 'FROZEN_STOP' || state === 'STOP_FAILED' || state === 'START_FAILED';
  });
}

export interface NodeAnswer {
  readonly node: NodeName;
  readonly exit: number;
  readonly text: string;
}

/**
 * Combines the nodes' responses into one. It reports success only if the command succeeded on every
 * node that was asked. The text also lists the nodes that could not be reached.
 */
export function mergeAnswers(
  answers: readonly NodeAnswer[],
  missed: FanOut['missed'],
): {readonly exit: number; readonly text: string} {
  const failed = answers.find((one) => one.exit !== 0 && one.exit !== exitCodes.running);
  const running = answers.find((one) => one.exit === exitCodes.running);
  const lines = answers.map((one) =>
    one.text.includes(one.node) ? one.text : `${one.node}: ${one.text}`,
  );
  for (const {node, state} of missed)
    lines.push(`${node} is ${state} and did not receive the command`);
  return {exit: (failed ?? running)?.exit ?? exitCodes.done, text: lines.join('\n')};
}
