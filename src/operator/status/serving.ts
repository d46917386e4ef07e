/**
 * Whether a service serves its clients: yes, no, or not known. Only "no" is DOWN. The problems
 * follow from this, and with them the first line, the page and the alerts.
 */

import {isOutage} from '../../base/common/outage.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import type {InstanceView, ServiceView} from '../../state/view-services.ts';
import type {Item} from './item.ts';
import {isFailed, isLost, isMoving, isPresent, isRestingOnPurpose} from './model.ts';
import {isRunning, isSuspended} from './model.ts';

export const servingWords = ['yes', 'no', 'unknown'] as const;

/**
 * Why it is not known whether an instance serves. The first that applies is told.
 * - `silent`: its node is not heard. It may be off, cut off, or only without its daemon.
 * - `stop-failed`: the stop may have left all of it running.
 * - `unprobed`: its daemon is new, or the probe gives no clear answer.
 * - `kept`: the daemon has left it running on purpose, and is not overdue.
 * - `check`: it is STARTED, but a resource is stopped or fails a check.
 * - `late`: it served at its node's last heartbeat, but that heartbeat may be outdated. Either the
 *   next one is overdue, or nothing shows that it was sent recently (`mayBeOutdated`).
 */
const doubts = ['silent', 'stop-failed', 'unprobed', 'kept', 'late', 'check'] as const;
type Doubt = (typeof doubts)[number];

export type Serving =
  | {readonly word: 'yes' | 'no'; readonly doubt?: undefined}
  | {readonly word: 'unknown'; readonly doubt: Doubt; readonly where: readonly InstanceView[]};

/** A new daemon has found the services and the problems of its node after so many ms. */
export const settleMs = 60_000;

export function servingOf(view: DaemonView, service: ServiceView): Serving {
  const {instances} = service;
  const answers = instances.map((one) => answerOf(view, service, one));
  if (answers.includes('yes')) return {word: 'yes'};
  // Beside an instance that is heard to run, no silent one does, unless it is a clone.
  const counts = (one: Doubt): boolean =>
    one === 'check' || one === 'late' || service.flex !== undefined || !instances.some(isRunning);
  const doubt = doubts.find((one) => answers.includes(one) && counts(one));
  if (doubt === undefined) return {word: 'no'};
  const all = instances.filter((_, at) => answers[at] === doubt);
  const owners = all.filter(({owner}) => owner);
  return {word: 'unknown', doubt, where: owners.length > 0 ? owners : all};
}

/** Reduces the answer to yes or no. A single late heartbeat must not page anybody. */
export function isUp({word, doubt}: Serving): boolean {
  return word === 'yes' || doubt === 'late';
}

function answerOf(view: DaemonView, service: ServiceView, one: InstanceView): 'yes' | 'no' | Doubt {
  const {state, isUnwell = isSuspended(one)} = one;
  const node = view.nodes.find(({name}) => name === one.node);
  if (isRunning(one)) {
    const codes = outagesOn(view, service, one);
    if (codes.some((code) => code !== 'RESOURCE_UNKNOWN')) return 'no';
    if (codes.length > 0 || isUnwell) return 'check';
    return node?.isOverdue || mayBeOutdated(view, one) ? 'late' : 'yes';
  }
  if (one.mayHaveReturned) return 'silent';
  // A node whose heartbeats are overdue may have taken over what this node had to suspend.
  if (node?.isOverdue && state === 'STOPPED' && service.instances.some(isSuspended))
    return 'silent';
  // A node whose heartbeats are overdue may also have resumed its own suspended instance.
  if (node?.isOverdue && state === 'UNKNOWN' && isUnwell) return 'silent';
  if (isUnwell || (state !== 'UNKNOWN' && state !== 'STOP_FAILED')) return 'no';
  if (state === 'STOP_FAILED') return 'stop-failed';
  if (node === undefined || one.isOut || node.state === 'dead' || node.state === 'left')
    return 'no';
  if (isPresent(node)) {
    const isAnothers = !service.flex && !one.owner && service.instances.some(({owner}) => owner);
    return isAnothers ? 'no' : 'unprobed';
  }
  const isOverdue = view.alarms.some(({code}) => code === 'PEER_SILENT');
  return node.keeping && !isOverdue ? 'kept' : 'silent';
}

/**
 * Returns true if the instance's node is a peer whose heartbeats may be old when they arrive. That
 * is so if they arrive only through a disk or bucket, which takes seconds. It is also so if they
 * acknowledge no recent heartbeat of this node, because they may then have been delayed for any
 * length of time.
 */
function mayBeOutdated({media}: DaemonView, {node}: InstanceView): boolean {
  const paths = media.flatMap(({kind, peers}) =>
    peers.filter((one) => one.node === node).map(({rx, tx}) => ({kind, rx, tx})),
  );
  const links = paths.filter(({kind}) => kind !== 'disk');
  if (links.length === 0) return false;
  return links.every(({rx}) => rx === 'down') || paths.every(({tx}) => tx !== 'up');
}

/** The alarms by which the history, too, counts a running service as away. */
function outagesOn(view: DaemonView, {name}: ServiceView, {node}: InstanceView): readonly string[] {
  return view.alarms
    .filter((one) => one.service === name && (one.node ?? view.node) === node && isOutage(one))
    .map(({code}) => code);
}

export const notServed = 'Clients are not served.';

/**
 * For example `web may be down, because node1 is unreachable`. Null if no unreachable node may be
 * running the service.
 */
export function whereaboutsText(view: DaemonView, service: ServiceView): string | null {
  const serving = servingOf(view, service);
  if (serving.doubt !== 'silent') return null;
  const are = serving.where.length === 1 ? 'is' : 'are';
  return `${service.name} may be down, because ${namesOf(serving.where, 'and')} ${are} unreachable`;
}

function namesOf(instances: readonly InstanceView[], word: string): string {
  return instances.map(({node}) => node).join(` ${word} `);
}

/** Set if it only waits for a move that is under way, or for a service that is stopped by order. */
export function planOf(
  view: DaemonView,
  {name, needs = [], instances}: ServiceView,
  passed: readonly string[] = [],
): 'move' | 'stop' | null {
  if (instances.some(isFailed) || passed.includes(name)) return null;
  // Between its stop and its promotion, an instance is started as a standby.
  const isElecting = instances.some(
    ({role, local}) => role !== undefined && local?.waiting?.reason === 'waiting-for-probe',
  );
  if (isElecting && !view.nodes.some(isLost)) return 'move';
  const plans = view.services
    .filter((one) => needs.includes(one.name) && !one.instances.some(isRunning))
    .map((one) => {
      if (one.instances.some(isFailed)) return null;
      if (one.instances.some(isMoving)) return view.nodes.some(isLost) ? null : 'move';
      return isRestingOnPurpose(one) ? 'stop' : planOf(view, one, [...passed, name]);
    });
  return plans.includes(null) ? null : (plans.find((one) => one === 'stop') ?? plans[0] ?? null);
}

/**
 * The problem of a service that no node is heard to run. `down` is what is told if it is known not
 * to serve.
 */
export function asKnown(view: DaemonView, service: ServiceView, down: Item): readonly Item[] {
  const serving = servingOf(view, service);
  if (serving.word !== 'unknown') {
    const isSaid = down.sentences.includes(notServed) || service.instances.some(isSuspended);
    const sentences = isSaid ? down.sentences : [notServed, ...down.sentences];
    if (planOf(view, service) !== 'move') return [{...down, sentences}];
    const title = `${service.name} is about to start`;
    return [{...down, code: 'MOVING', level: 'CHANGING', severity: 'note', title, commands: []}];
  }
  const {doubt, where} = serving;
  if (doubt === 'kept') return [];
  const title =
    whereaboutsText(view, service) ??
    `it is not known whether ${service.name} runs on ${namesOf(where, 'or')}`;
  const item = {...down, code: 'NOT_KNOWN', level: 'ALARM', title} as const;
  if (doubt !== 'unprobed') {
    const suspension = service.instances.some(isSuspended) ? [down.title] : [];
    const served =
      `Clients are served only if ${service.name} is running on ` +
      `${namesOf(where, 'or')}, which cannot be checked from here.`;
    const clients = doubt === 'silent' ? [served] : [];
    return [{...item, sentences: [...clients, ...suspension, ...down.sentences]}];
  }
  const ageMs = Math.max(...where.map(({stateAgeMs}) => stateAgeMs));
  const unprobed = {...item, variant: doubt, ageMs};
  if (ageMs >= settleMs) return [unprobed];
  const sentences = ['The checks on that node have not given a clear result yet.'];
  const commands = [`ha explain ${service.name}`];
  return [{...unprobed, level: 'CHANGING', severity: 'note', sentences, commands}];
}

/** Returns the note that another cluster manager still runs the service, or null if none does. */
export function watchingItem({name, instances}: ServiceView): readonly Item[] | null {
  const waiting = instances.find(({local}) => local !== null)?.local?.waiting;
  if (waiting?.reason !== 'only-watching' && waiting?.reason !== 'unmanaged') return null;
  const unmanaged = {
    level: 'ALARM',
    severity: 'critical',
    title: `${name} has no primary or no cluster manager, and ha only watches it`,
  } as const;
  return [
    {
      code: 'WATCHING',
      node: null,
      subject: name,
      title: `${name} has not been handed over to ha yet`,
      ageMs: null,
      sentences: [waiting.detail],
      commands: [],
      ...(waiting.reason === 'unmanaged' && unmanaged),
    },
  ];
}

/** Another node tells only that a check has not passed. For this node there is a fuller item. */
export function unwellItems(view: DaemonView, service: ServiceView): readonly Item[] {
  const {name, instances} = service;
  return instances
    .filter((one) => isRunning(one) && one.isUnwell && one.local === null)
    .filter((one) => outagesOn(view, service, one).length === 0)
    .map(({node}) => ({
      code: 'NO_ANSWER',
      level: 'DEGRADED',
      node,
      subject: name,
      title: `a resource of ${name} on ${node} is stopped, or has not passed its last check`,
      ageMs: null,
      sentences: [],
      commands: [`ha explain ${name} --node ${node}`],
    }));
}
