/**
 * The first line of every status, for example `cluster blue: OK - 2/2 nodes, ...`. The word after
 * the cluster name (here `OK`) is the severity level, which tells whether an operator must act.
 * Scripts rely on these words. docs/status.md explains each level.
 */

import {someOf} from '../../base/common/plural.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import type {ServiceView} from '../../state/view-services.ts';
import {formatAge} from '../../base/common/duration.ts';
import {sourceWords} from '../../base/common/proof.ts';
import {diskWord} from './medium-words.ts';
import {overdueText} from './abnormal-nodes.ts';
import {fencingText, waitText} from './fencing.ts';
import {countText} from './instances.ts';
import {worstLevel, type Level} from '../../base/common/levels.ts';
import {
  countLinks,
  formatWait,
  isFailed,
  isMoving,
  isPresent,
  isStoppedEverywhere,
  isSuspended,
  runningNodes,
} from './model.ts';
import type {Stale} from './model.ts';
import {alarmItem, problemsOf, type Problem} from './problems.ts';
import {firstClauses, unreadyNodes, weakestText} from './readiness.ts';
import {servingOf, watchingItem} from './serving.ts';
import {
  slowestText,
  stopsWritingWithout,
  isProtected,
  needsNoTakeover,
  unguarded,
} from './unguarded.ts';

export {levels, type Level} from '../../base/common/levels.ts';

export interface Headline {
  readonly level: Level;
  /** The rest of the line, after the level. */
  readonly text: string;
}

/** Words the problems of one level. Null leaves it to the counts of nodes and links. */
type Wording = (view: DaemonView, problems: readonly Problem[]) => string | null;

const rules: Readonly<Partial<Record<Level, Wording>>> = {
  'DUAL_ACTIVE': dualActive,
  'DOWN': down,
  'ALARM': criticalAlarm,
  'JEOPARDY': jeopardy,
  'CHANGING': changing,
  'JOINING': () => 'this node is waiting for heartbeats from its peers',
  'FROZEN': frozen,
  'NOT READY': (view) => `${weakestText(unreadyNodes(view))}; ${presence(view)}`,
  'DEGRADED': degraded,
};

export function headline(view: DaemonView, stale: Stale | null): Headline {
  if (stale !== null) {
    const age = formatAge(stale.ageMs);
    const text = `no answer from the daemon on ${view.node}; the last status is from ${age} ago`;
    return {level: 'UNKNOWN', text};
  }
  const problems = problemsOf(view);
  const level = worstLevel([...problems.map((one) => one.level), levelOfCounts(view)]);
  const worst = problems.filter((one) => one.level === level);
  const text = rules[level]?.(view, worst) ?? counts(view);
  return {level, text: [text, ...filesFault(view)].join('; ')};
}

/** The line never says OK beside counts in which a node, a link or the takeover is missing. */
function levelOfCounts(view: DaemonView): Level {
  const {up, total} = countLinks(view);
  if (up < total || view.nodes.some(({state, leaving}) => state !== 'alive' || leaving))
    return 'DEGRADED';
  return isProtected(view) ? 'OK' : 'UNPROTECTED';
}

function servicesOf({services}: DaemonView, problems: readonly Problem[]): readonly ServiceView[] {
  const names = new Set(problems.map(({service}) => service));
  return services.filter(({name}) => names.has(name));
}

/**
 * Returns the alarms about configuration files that the daemon does not use, typically because it
 * has rejected them. These alarms are appended to the headline even if the headline reports a worse
 * fault. Otherwise a rejected file often goes unnoticed until the next start fails.
 */
function filesFault({alarms}: DaemonView): readonly string[] {
  const codes = ['CONFIG_REFUSED', 'CONFIG_FORMER', 'CONFIG_PENDING'];
  return alarms.filter(({code}) => codes.includes(code)).map(({text}) => text);
}

/**
 * Returns the whole line, for example `cluster blue: OK - 2/2 nodes, ...`. It is the same for
 * `ha status` with and without `--check`.
 */
export function headlineText(view: DaemonView, line: Headline): string {
  return `cluster ${view.cluster}: ${line.level} - ${line.text}`;
}

/**
 * Returns the text for a cluster without a specific fault, for example:
 * `2/2 nodes, 3/3 links, takeover possible (by disk lease, worst case 19 s)`
 */
function counts(view: DaemonView): string {
  return `${presence(view)}, ${takeoverText(view)}`;
}

function presence(view: DaemonView): string {
  const present = view.nodes.filter(isPresent).length;
  const links = countLinks(view);
  return `${present}/${view.nodes.length} nodes, ${links.up}/${links.total} links`;
}

function takeoverText(view: DaemonView): string {
  const {takeover, nodes} = view;
  if (needsNoTakeover(view)) {
    return someOf(view.services.map(({name, flex}) => `${name} has ${countText(flex!)}`));
  }
  if (nodes.length > 1 && !nodes.some((node) => !node.local && isPresent(node))) {
    return 'no other node left to take over';
  }
  const {names, isAll} = unguarded(view);
  if (takeover.possible && isAll && unreadyNodes(view).some(({isDecisive}) => isDecisive)) {
    return 'no other node is known to be ready';
  }
  const isNoneOurs = view.services.length > 0 && view.services.every((one) => watchingItem(one));
  if (!takeover.possible || isAll || isNoneOurs) return 'no automatic takeover';
  const times = slowestText(view);
  const worst = times === null ? '' : `, ${times}`;
  const except = names.length === 0 ? '' : `, except for ${someOf(names)}`;
  const by = sourceWords(takeover.source, diskWord(view.media)).replace(' lease', '');
  const strict = view.services
    .filter((one) => stopsWritingWithout(view, one))
    .map(({name}) => name);
  const noWrites =
    strict.length === 0 ? '' : `, but ${someOf(strict)} would then confirm no commits`;
  return `takeover possible (by ${by}${worst})${except}${noWrites}${dampingText(view)}`;
}

function dampingText({takeover: {damping}}: DaemonView): string {
  if (damping === undefined) return '';
  const {delays, of, leftMs} = damping;
  return `; damping delays the ${delays} of ${of} for ${formatWait(leftMs)}`;
}

function dualActive(view: DaemonView, problems: readonly Problem[]): string {
  const both = servicesOf(view, problems).find((one) => runningNodes(one).length > 1);
  return both === undefined
    ? problems[0]!.alarm!.text
    : `${both.name} runs on ${runningNodes(both).join(' and ')} (split brain); an operator must ` +
        `stop it ` +
        'on one of them';
}

function down(view: DaemonView, problems: readonly Problem[]): string | null {
  const services = servicesOf(view, problems);
  const [first] = services;
  if (first === undefined) return null;
  // A service that is started but has a failed resource is described by its alarm.
  const isBroken = problems.every(({code}) => code === 'RESOURCE_BROKEN');
  if (services.length === 1 && isBroken) return criticalAlarm(view, problems);
  const names = someOf(services.map((service) => service.name));
  const which =
    services.length === 1
      ? `${names}${whyAbsent(view, first, ', because')}`
      : `${services.length} services: ${names}`;
  return `${which}; ${presence(view)}`;
}

/**
 * Says why the service does not start and how much longer the daemon will wait, so that the on-call
 * operator can decide whether to act. Empty if this node can not tell.
 */
function whyAbsent(view: DaemonView, service: ServiceView, joint: string): string {
  const suspended = service.instances.find(isSuspended);
  if (suspended !== undefined)
    return `${joint} it is suspended on ${suspended.node} until ${whenItResumes(suspended)}`;
  const failed = service.instances.find(isFailed);
  if (failed !== undefined)
    return (
      `${joint} it failed to ${failed.state === 'STOP_FAILED' ? 'stop' : 'start'} on ` + failed.node
    );
  const own = service.instances.find((instance) => instance.local !== null)?.local ?? null;
  if (own === null || own.waiting === null) return '';
  const damped = own.waiting.reason === 'fenced-recently' ? dampingText(view) : '';
  const until = own.waitMs === null ? '' : ` (next check in ${formatWait(own.waitMs)})`;
  return `${joint} ${waitText(view, own, own.waiting)}${damped || until}`;
}

function notKnown(view: DaemonView, services: readonly ServiceView[]): string {
  const where = services.flatMap((one) => {
    const serving = servingOf(view, one);
    return serving.word === 'unknown' ? serving.where.map(({node}) => node) : [];
  });
  const names = someOf(services.map(({name}) => name));
  const nodes = [...new Set(where)];
  const isLost = view.nodes.every(({name, state}) => !nodes.includes(name) || state === 'silent');
  const which = isLost ? `, which ${nodes.length === 1 ? 'is' : 'are'} unreachable` : '';
  const run = services.length === 1 ? 'runs' : 'run';
  return `not known whether ${names} ${run} on ${nodes.join(' or ')}${which}`;
}

const isNotKnown = ({code}: Problem): boolean => code === 'NOT_KNOWN';

/** Returns the words that introduce why a service has not been started on another node. */
function failoverJoint({instances}: ServiceView): string {
  if (instances.some(isSuspended)) return ';';
  const isComing = instances.some(
    ({local}) => local?.waitMs != null || local?.waiting?.reason === 'fencing',
  );
  return `; no failover${isComing ? ' yet' : ''}, because`;
}

/** A service that may be down, or may run twice, is named before any alarm. */
function criticalAlarm(view: DaemonView, problems: readonly Problem[]): string {
  const doubted = servicesOf(view, problems.filter(isNotKnown));
  if (doubted.length > 0) {
    const joint = failoverJoint(doubted[0]!);
    const why = doubted.length === 1 ? whyAbsent(view, doubted[0]!, joint) : '';
    return `${notKnown(view, doubted)}${why}; ${presence(view)}`;
  }
  const twice = problems.find(({code}) => code === 'STOP_FAILED');
  const {alarm, title} = problems[0]!;
  const first = alarm === undefined ? title : alarmItem(alarm).title;
  return `${twice?.title ?? first}; ${presence(view)}`;
}

function jeopardy(view: DaemonView): string {
  const links = countLinks(view);
  const left = links.left ?? links.up;
  return `${left} of ${links.total} links left, ${takeoverText(view)}`;
}

function changing(view: DaemonView, problems: readonly Problem[]): string {
  const moving = servicesOf(view, problems).flatMap(({name, instances}) =>
    instances.filter(isMoving).map(({state, node}) => `${name} ${state} on ${node}`),
  );
  const restarts = problems.filter(({code}) => code === 'RESTARTING').map(({title}) => title);
  const doubted = servicesOf(view, problems.filter(isNotKnown));
  const all = [...moving, ...restarts, ...(doubted.length > 0 ? [notKnown(view, doubted)] : [])];
  const rest = problems.map(({code, node, service, title}) =>
    code === 'NOT_READY' ? `${node} is getting ready for ${service}` : title,
  );
  return `${someOf(all.length > 0 ? all : rest)}; ${presence(view)}`;
}

function frozen(view: DaemonView, problems: readonly Problem[]): string {
  if (view.clusterFrozen !== null) return `the whole cluster; ${presence(view)}`;
  const nodes = view.nodes
    .filter(({name}) => problems.some(({id}) => id === `NODE_FROZEN ${name}`))
    .map(({name}) => `node ${name}`);
  const services = servicesOf(view, problems).map((one) =>
    isStoppedEverywhere(one) ? `${one.name} is stopped by an operator` : one.name,
  );
  const what = [...nodes, ...services];
  const others = nodes.length === 0 && services.length < view.services.length;
  const rest = others ? `; other services: ${takeoverText(view)}` : '';
  return `${someOf(what)}; ${presence(view)}${rest}`;
}

const ofInstances = ['BELOW_TARGET', 'ABOVE_MAX', 'NO_STANDBY'];

/**
 * Names missing heartbeats, a fencing, the first alarm that concerns a service, a missing instance,
 * a node that is not ready, or files that differ.
 */
function degraded(view: DaemonView, problems: readonly Problem[]): string | null {
  const overdue = view.nodes.find(({isOverdue}) => isOverdue);
  if (overdue !== undefined) return `${overdueText(overdue)}; ${presence(view)}`;
  const fencing = view.nodes.flatMap(
    (node) => (node.state === 'silent' && fencingText(node)) || [],
  );
  if (fencing.length > 0) return `${fencing.join(', ')}; ${presence(view)}`;
  const first = view.alarms.find(({service}) => service !== undefined);
  if (first !== undefined) {
    const {title} = alarmItem(first);
    return `${firstClauses(title) || title}; ${presence(view)}`;
  }
  const unwell = problems.find(({code}) => code === 'NO_ANSWER' || code === 'PART_STOPPED');
  if (unwell !== undefined) return `${unwell.title}; ${presence(view)}`;
  const count = problems.find(({code}) => ofInstances.includes(code));
  if (count !== undefined) {
    return `${count.title}; ${needsNoTakeover(view) ? presence(view) : counts(view)}`;
  }
  const weakest = weakestText(unreadyNodes(view));
  if (weakest !== null) return `${weakest}; ${counts(view)}`;
  const files = view.alarms.find(({code}) => ['FILES_DIFFER', 'SCRIPTS_DIFFER'].includes(code));
  if (files !== undefined) return `${files.code}: ${files.text}; ${counts(view)}`;
  return null;
}

/** A node that has a lease again must still rule out that another node has run the service. */
function whenItResumes({local}: ServiceView['instances'][number]): string {
  const {reason = 'no-right'} = local?.waiting ?? {};
  const lacksLease = reason === 'no-right' || reason === 'guard-suspended';
  return lacksLease ? 'it has a lease' : 'a takeover by another node is ruled out';
}
