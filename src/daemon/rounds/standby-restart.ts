/**
 * `ha restart` for a service with a promotable resource: one standby after the other, and the
 * primary last. So a binary or a setting that does not work is found while the primary still runs.
 * A primary without persistence is switched over first, and then restarted as a standby.
 * A standby can lower a limit such as `max_connections` only after its primary, so it goes again.
 */

import {setTimeout as delay} from 'node:timers/promises';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ResourceId} from '../../base/common/ids.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {hasRoles} from '../../replica/roles.ts';
import {readyOn} from '../../engine/placement/ready-nodes.ts';
import {moveBudgetMs} from '../../engine/service/commands-in-progress.ts';
import {rolesOf} from '../../state/roles.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import type {Command} from '../../state/commands.ts';
import {frozenBy} from '../../ownership/own-conditions.ts';
import {until, type Outcome, type Round} from './clone-requests.ts';
import {mergeAnswers, type NodeAnswer} from './fan-out.ts';

/** Null for any other command, and without a primary: the engine then says what is wrong. */
export function restartedWithStandbys(
  command: Command,
  engine: () => Engine,
): ServiceRuntime | null {
  if (command.verb !== 'restart' || command.select !== undefined) return null;
  const service = engine().byName.get(command.service);
  if (service === undefined || !hasRoles(service.config)) return null;
  return rolesOf(engine(), service).primary === null ? null : service;
}

/** Why no instance is touched. */
export function standbysRefusal({engine, service}: Round): Outcome | null {
  const frozen = rolesOf(engine, service).living.find((node) => {
    const peer = engine.peers.get(node);
    if (peer === undefined) return frozenBy(engine, service) !== null;
    return peer.frozen || reportOf(service, peer)?.state.startsWith('FROZEN') === true;
  });
  if (frozen === undefined) return null;
  const {name} = service.config;
  return {
    exit: exitCodes.frozen,
    text: `${name} is frozen on ${frozen}. To see why, run: ha explain ${name}`,
  };
}

/** What the driver of a resource on that node tells of its data. */
type Stored = (node: NodeName, rid: ResourceId) => Promise<unknown>;

export async function restartStandbysFirst(round: Round, stored: Stored): Promise<Outcome> {
  const {engine, service, ask} = round;
  const {primary, living} = rolesOf(engine, service);
  const left = [...living.filter((node) => node !== primary), primary!];
  const answers: NodeAnswer[] = [];
  while (left.length > 0 && answers.every(({exit}) => exit === exitCodes.done)) {
    const node = left.shift()!;
    if (node !== primary) answers.push(await restartStandby(round, node));
    else if (living.length > 1 && (await isVolatile(round, node, stored)))
      answers.push(await restartAfterSwitchover(round, node));
    else answers.push(await ask(node));
  }
  for (const node of living.filter((one) => one !== primary)) {
    if (answers.some(({exit}) => exit !== exitCodes.done)) break;
    if (!(await mayLower(round, node, stored))) continue;
    // The answer of the primary can overtake its heartbeat.
    await until(engine, () => rolesOf(engine, service).primary === primary);
    answers[answers.findIndex((one) => one.node === node)] = await restartStandby(round, node);
  }
  const {exit, text} = mergeAnswers(answers, []);
  const spared = [...left, ...service.config.nodes.filter((node) => !living.includes(node))];
  return {exit, text: spared.length === 0 ? text : `${text}\nnot touched: ${spared.join(', ')}`};
}

async function isVolatile({service}: Round, node: NodeName, stored: Stored): Promise<boolean> {
  const instances = service.config.resources.filter(({part}) => part === 'instance');
  const told = await Promise.all(instances.map(({rid}) => stored(node, rid)));
  return told.some((one) => (one as {isVolatile?: boolean} | null)?.isVolatile === true);
}

async function restartAfterSwitchover(round: Round, node: NodeName): Promise<NodeAnswer> {
  const {engine, service, ask} = round;
  const moved = await ask(node, {verb: 'switch', service: service.config.name, to: null});
  if (moved.exit !== exitCodes.done) {
    const why = 'the primary has no persistence, so it is only restarted after a switchover';
    return {...moved, text: `${why}, which has failed: ${moved.text}`};
  }
  // The answer of the former primary can overtake the heartbeat of the new one.
  await until(engine, () => ![null, node].includes(rolesOf(engine, service).primary));
  const answer = await restartStandby(round, node);
  return {...answer, text: `${moved.text}; ${answer.text}`};
}

/** How long a standby may take to replay the start of its primary. */
const replayMs = 30_000;

async function mayLower({service}: Round, node: NodeName, stored: Stored): Promise<boolean> {
  const rids = service.config.resources.flatMap((one) =>
    one.part === 'instance' && 'carried' in one ? [one.rid] : [],
  );
  for (const deadline = Deadline.in(replayMs); ; await delay(250)) {
    const told = await Promise.all(rids.map((rid) => stored(node, rid)));
    const words = new Set(told.map((one) => (one as {raised?: string} | null)?.raised));
    if (!words.has('needed') || deadline.leftMs === 0) return words.has('needless');
  }
}

async function restartStandby({engine, service, ask}: Round, node: NodeName): Promise<NodeAnswer> {
  const {name, resources} = service.config;
  const {primary} = rolesOf(engine, service);
  const rid = resources
    .flatMap((one) => (one.part === 'instance' && !one.disabled ? [one.rid] : []))
    .join(',');
  const select = {rid, tags: null, subset: null, upto: null, downto: null};
  const answer = await ask(node, {verb: 'restart', service: name, select, force: true});
  if (answer.exit !== exitCodes.done) return answer;
  // The answer can overtake the heartbeat that takes the old "ready" back.
  await delay(engine.config.timing.beatMs);
  const isUpset = (): boolean => {
    const now = rolesOf(engine, service);
    return now.primary !== primary || !now.living.includes(node);
  };
  const isReady = (): boolean => readyOn(engine, service, node)?.word === 'ready';
  await until(engine, () => isUpset() || isReady(), moveBudgetMs(service));
  if (!isUpset() && isReady())
    return {...answer, text: `the standby on ${node} was restarted, and is ready`};
  const what = isUpset() ? 'it is gone, or the primary has changed' : 'it has not become ready';
  const text = `${node} was restarted, but ${what}. To see why, run: ha status ${name}`;
  return {node, exit: exitCodes.failed, text};
}
