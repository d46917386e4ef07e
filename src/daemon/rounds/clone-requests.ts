/**
 * Carries out a command for a clone that names no node, one instance after the other. The daemon
 * leads it, so that it goes on if the client has left.
 */

import {setTimeout as delay} from 'node:timers/promises';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {placedNodes} from '../../engine/placement/relations.ts';
import {countInstances, instanceOn} from '../../state/instances.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {Command} from '../../state/commands.ts';
import {mergeAnswers, type NodeAnswer} from './fan-out.ts';
import {dependentsOn} from '../../engine/clones/instance-count.ts';

export interface Round {
  readonly engine: Engine;
  readonly service: ServiceRuntime;
  /** Gives the command, or another, to one node, and waits for its end. */
  readonly ask: (node: NodeName, other?: Command) => Promise<NodeAnswer>;
}

export type Outcome = Omit<NodeAnswer, 'node'>;

const pollMs = 20;

/** The clone whose instances all get this command. Null for any other command. */
export function cloneOf(command: Command, engine: () => Engine): ServiceRuntime | null {
  const isPartStop = command.verb === 'stop' && command.select !== undefined;
  if (command.verb !== 'start' && command.verb !== 'restart' && !isPartStop) return null;
  const service = engine().byName.get(command.service);
  return service?.config.flex === undefined ? null : service;
}

function isWholeStart(command: Command): boolean {
  return command.verb === 'start' && command.select === undefined;
}

/** Why no instance is touched. */
export function roundRefusal(command: Command, {engine, service}: Round): Outcome | null {
  if (isWholeStart(command)) return null;
  const {name, nodes} = service.config;
  for (const node of nodes) {
    const state = instanceOn(engine, service, node);
    const text = `${name} is ${state} on ${node}`;
    if (state === 'STARTING' || state === 'STOPPING') {
      return {exit: exitCodes.busy, text: `${text}. Try again when that has finished`};
    }
    if (state === 'FROZEN_START' && !('select' in command)) {
      return {exit: exitCodes.frozen, text: `${text}. To end the freeze, run: ha unfreeze ${name}`};
    }
  }
  if (countInstances(engine, service).up.length > 0) return null;
  return {
    exit: exitCodes.failed,
    text: `no instance of ${name} is running. To start one, run: ha start ${name}`,
  };
}

export function leadRound(command: Command, round: Round): Promise<Outcome> {
  return isWholeStart(command) ? startEnough(round) : inTurn(round);
}

/** Ends at the first instance that fails, or that does not stay up. */
async function inTurn(round: Round): Promise<Outcome> {
  const {engine, service, ask} = round;
  const {up, unknown} = countInstances(engine, service);
  const answers: NodeAnswer[] = [];
  // A service that needs its instance leaves that node. It moves only once if that one is last.
  const load = (node: NodeName): number => dependentsOn(engine, service, node).length;
  const left = up.toSorted((one, other) => load(one) - load(other));
  while (left.length > 0 && answers.every(isDone)) {
    answers.push(await ask(left.shift()!));
    for (const node of await notSeenUp(round, answers)) {
      answers.push({node, exit: exitCodes.failed, text: 'the instance did not stay up'});
    }
  }
  const {exit, text} = mergeAnswers(answers, []);
  const spared = [...left, ...unknown];
  return {exit, text: spared.length === 0 ? text : `${text}\nnot touched: ${spared.join(', ')}`};
}

/** Tries one node after the other, until `flex_target` instances run. */
async function startEnough(round: Round): Promise<Outcome> {
  const {engine, service, ask} = round;
  const {name, flex} = service.config;
  const {min, target} = flex!;
  const count = () => countInstances(engine, service);
  const isHeard = (node: NodeName): boolean => {
    const peer = engine.peers.get(node);
    return peer === undefined || isAlive(peer);
  };
  // After an unfreeze each node probes first.
  await until(engine, () => !count().unknown.some(isHeard));
  const answers: NodeAnswer[] = [];
  while (count().up.length < target) {
    const {up, starting} = count();
    const next = [...starting, ...placedNodes(engine, service)].find(
      (node) => isHeard(node) && !up.includes(node) && answers.every((one) => one.node !== node),
    );
    if (next === undefined) break;
    answers.push(await ask(next));
    await notSeenUp(round, answers);
  }
  await until(engine, () => count().starting.length === 0);
  const {up} = count();
  const text = `${name} runs on ${up.join(', ') || 'no node'} (${up.length} of ${target})`;
  if (up.length >= target) return {exit: exitCodes.done, text};
  // A node that is absent, frozen or drained is no failure while enough others run.
  const isEnough = up.length >= Math.max(min, 1);
  const failures = answers.filter(
    (one) => !isDone(one) && !(isEnough && one.exit === exitCodes.frozen),
  );
  if (failures.length === 0) return {exit: isEnough ? exitCodes.done : exitCodes.failed, text};
  const merged = mergeAnswers(failures, []);
  return {exit: merged.exit, text: `${text}\n${merged.text}`};
}

function isDone({exit}: NodeAnswer): boolean {
  return exit === exitCodes.done;
}

/** The nodes that have answered "done", and whose heartbeats do not show a running instance. */
async function notSeenUp(
  {engine, service}: Round,
  answers: readonly NodeAnswer[],
): Promise<readonly NodeName[]> {
  const nodes = answers.filter(isDone).map(({node}) => node);
  const missing = () => nodes.filter((node) => !countInstances(engine, service).up.includes(node));
  await until(engine, () => missing().length === 0);
  return missing();
}

/** An answer can overtake the heartbeat that says the same. By default this waits a dead time. */
export async function until(
  {config}: Engine,
  holds: () => boolean,
  mostMs = config.timing.deadMs,
): Promise<void> {
  for (let ms = 0; ms < mostMs && !holds(); ms += pollMs) await delay(pollMs);
}
