/**
 * The first line of every status, for example `cluster blue: OK - 2/2 nodes, ...`. The word after
 * the cluster name (here `OK`) is the severity level, which tells whether an operator must act.
 * Scripts rely on these words. docs/troubleshooting.md explains each level.
 */

import type {DaemonView} from '../control/daemon-view.ts';
import type {AlarmView, ServiceView} from '../engine/state/view.ts';
import {formatAge} from '../kernel/duration.ts';
import {reasons} from '../kernel/reasons.ts';
import {guardlessNodes} from './guard.ts';
import {
  countLinks,
  formatWait,
  isFailed,
  isFrozenInstance,
  isMoving,
  isPresent,
  isRestingOnPurpose,
  movesByItself,
  runningNodes,
} from './model.ts';
import type {Stale} from './model.ts';
import {unreadyNodes, weakestText} from './readiness.ts';
import {unguarded} from './unguarded.ts';
import {isChosen, mayStillRunOn} from './whereabouts.ts';

/** Ordered from worst to best. The line shows the first level that applies. */
export const levels = [
  'UNKNOWN',
  'DUAL_ACTIVE',
  'DOWN',
  'ALARM',
  'JEOPARDY',
  'CHANGING',
  'JOINING',
  'FROZEN',
  'NOT READY',
  'DEGRADED',
  'UNPROTECTED',
  'OK',
] as const;
export type Level = (typeof levels)[number];

export interface Headline {
  readonly level: Level;
  /** The rest of the line, after the level. */
  readonly text: string;
}

type Rule = (view: DaemonView) => string | null;

const rules: readonly (readonly [Level, Rule])[] = [
  ['DUAL_ACTIVE', dualActive],
  ['DOWN', down],
  ['ALARM', criticalAlarm],
  ['JEOPARDY', jeopardy],
  ['CHANGING', changing],
  [
    'JOINING',
    (view) => (view.joining ? 'this node is waiting for heartbeats from its peers' : null),
  ],
  ['FROZEN', frozen],
  ['NOT READY', notReady],
  ['DEGRADED', degraded],
  ['UNPROTECTED', (view) => (isProtected(view) ? null : '')],
];

export function headline(view: DaemonView, stale: Stale | null): Headline {
  if (stale !== null) {
    const age = formatAge(stale.ageMs);
    const text = `no answer from the daemon on ${view.node}; the last status is from ${age} ago`;
    return {level: 'UNKNOWN', text};
  }
  for (const [level, rule] of rules) {
    const found = rule(view);
    if (found === null) continue;
    const text = found === '' ? counts(view) : found;
    return {level, text: [text, ...filesFault(view)].join('; ')};
  }
  return {level: 'OK', text: counts(view)};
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
 * `2/2 nodes, 3/3 links, takeover possible (proof: disk lease, worst case 19 s)`
 */
function counts(view: DaemonView): string {
  const bare = guardlessNodes(view).map(({name}) => name);
  const warning = bare.length === 0 ? '' : `; no guard on ${someOf(bare)}`;
  return `${presence(view)}, ${takeoverText(view)}${warning}`;
}

function presence(view: DaemonView): string {
  const present = view.nodes.filter(isPresent).length;
  const links = countLinks(view);
  return `${present}/${view.nodes.length} nodes, ${links.up}/${links.total} links`;
}

function takeoverText(view: DaemonView): string {
  const {takeover, nodes} = view;
  if (nodes.length > 1 && !nodes.some((node) => !node.local && isPresent(node))) {
    return 'no other node left to take over';
  }
  const {names, isAll} = unguarded(view);
  if (takeover.possible && isAll && unreadyNodes(view).some(({isDecisive}) => isDecisive)) {
    return 'no other node is known to be ready';
  }
  if (!takeover.possible || isAll) return 'no automatic takeover';
  const worst = takeover.worstMs === null ? '' : `, worst case ${formatWait(takeover.worstMs)}`;
  const except = names.length === 0 ? '' : `, except for ${someOf(names)}`;
  return `takeover possible (proof: ${takeover.source}${worst})${except}${dampingText(view)}`;
}

function dampingText({takeover: {damping}}: DaemonView): string {
  if (damping === undefined) return '';
  const {delays, of, leftMs} = damping;
  return `; damping delays the ${delays} of ${of} for ${formatWait(leftMs)}`;
}

function dualActive(view: DaemonView): string | null {
  const both = view.services.find((service) => runningNodes(service).length > 1);
  if (both !== undefined) {
    return (
      `${both.name} runs on ${runningNodes(both).join(' and ')}; an operator must stop it ` +
      'on one of them'
    );
  }
  const isOpen = (alarm: AlarmView): boolean =>
    alarm.code === 'DUAL_ACTIVE' && !isChosen(view, alarm);
  return view.alarms.find(isOpen)?.text ?? null;
}

/**
 * True if the service should run, but no node runs it or is about to start it. A service does not
 * count as down if its node is in maintenance: that node's daemon has exited, but has left the
 * service running.
 */
export function isDown(service: ServiceView): boolean {
  if (runningNodes(service).length > 0) return false;
  if (service.instances.some(isFailed)) return true;
  const kept = service.instances.some(({local}) => local?.waiting?.reason === 'peer-maintenance');
  if (kept) return false;
  return !isRestingOnPurpose(service) && !service.instances.some(isMoving);
}

function down(view: DaemonView): string | null {
  if (view.joining) return null;
  const services = view.services.filter(isDown);
  const [first] = services;
  if (first === undefined) return null;
  const names = someOf(services.map((service) => service.name));
  const which =
    services.length === 1
      ? `${names}${downReason(view, first)}`
      : `${services.length} services: ${names}`;
  return `${which}; ${presence(view)}`;
}

/**
 * Says why the service is down and how much longer the daemon will wait, so that the on-call
 * operator can decide whether to act.
 */
function downReason(view: DaemonView, service: ServiceView): string {
  const failed = service.instances.find(isFailed);
  const nodes = mayStillRunOn(view, service);
  const doubt = nodes.length === 0 ? '' : `, which may still run on ${nodes.join(' or ')}`;
  if (failed !== undefined) return `${doubt}, ${failed.state} on ${failed.node}`;
  const own = service.instances.find((instance) => instance.local !== null)?.local ?? null;
  if (own === null || own.waiting === null) return doubt;
  const damped = own.waiting.reason === 'fenced-recently' ? dampingText(view) : '';
  const until = own.waitMs === null ? '' : `, next check in ${formatWait(own.waitMs)}`;
  return `${doubt}${doubt === '' ? ',' : ':'} ${reasons[own.waiting.reason]}${damped || until}`;
}

/**
 * Alarm codes for which other functions in this file write the headline. `criticalAlarm` skips
 * them.
 */
const worded = new Set(['DOWN', 'DUAL_ACTIVE', 'STOP_FAILED', 'JEOPARDY']);

function criticalAlarm(view: DaemonView): string | null {
  const twice = secondCopy(view);
  if (twice !== null) return `${twice}; ${presence(view)}`;
  const first = view.alarms.find(
    (candidate) => candidate.severity === 'critical' && !worded.has(candidate.code),
  );
  return first === undefined ? null : `${first.code}: ${first.text}; ${presence(view)}`;
}

/**
 * Reports a possible split brain: a service runs on one node, and may still run on a second node
 * because its stop failed there. Returns null if the second node is no longer heard, because its
 * reported state is then stale. If the service runs on no node, the function `down` reports the
 * failed stop instead.
 */
function secondCopy({nodes, services}: DaemonView): string | null {
  const present = new Set(nodes.filter(isPresent).map(({name}) => name));
  for (const service of services) {
    const failed = service.instances.find(
      ({node, state}) => state === 'STOP_FAILED' && present.has(node),
    );
    if (failed !== undefined && runningNodes(service).length > 0) {
      return `${service.name} is STOP_FAILED on ${failed.node}`;
    }
  }
  return null;
}

function jeopardy(view: DaemonView): string | null {
  if (!view.alarms.some((alarm) => alarm.code === 'JEOPARDY')) return null;
  const links = countLinks(view);
  const left = links.left ?? links.up;
  return `${left} of ${links.total} links left, ${takeoverText(view)}`;
}

function changing(view: DaemonView): string | null {
  const moving = view.services.flatMap((service) =>
    service.instances
      .filter(isMoving)
      .map((instance) => `${service.name} ${instance.state} on ${instance.node}`),
  );
  return moving.length === 0 ? null : `${someOf(moving)}; ${presence(view)}`;
}

function frozen(view: DaemonView): string | null {
  if (view.clusterFrozen !== null) return `the whole cluster; ${presence(view)}`;
  const nodes = view.nodes.filter((node) => node.frozen).map((node) => `node ${node.name}`);
  const services = view.services
    .filter((service) => service.frozen || service.instances.some(isFrozenInstance))
    .map((service) => service.name);
  const what = [...nodes, ...services];
  if (what.length === 0) return null;
  const others = nodes.length === 0 && services.length < view.services.length;
  const rest = others ? `; other services: ${takeoverText(view)}` : '';
  return `${someOf(what)}; ${presence(view)}${rest}`;
}

/** A service that should fail over has no node that is ready for it. */
function notReady(view: DaemonView): string | null {
  const unready = unreadyNodes(view);
  return unready[0]?.isDecisive === true ? `${weakestText(unready)}; ${presence(view)}` : null;
}

/**
 * Names the first alarm that concerns a service, a node that is not ready, or files that differ.
 * Otherwise the text is empty, and the caller shows the counts of working nodes and links.
 */
function degraded(view: DaemonView): string | null {
  const first = view.alarms.find(({service}) => service !== undefined);
  if (first !== undefined) return `${first.code}: ${first.text}; ${presence(view)}`;
  const weakest = weakestText(unreadyNodes(view));
  if (weakest !== null) return `${weakest}; ${counts(view)}`;
  const files = view.alarms.find(({code}) => ['FILES_DIFFER', 'SCRIPTS_DIFFER'].includes(code));
  if (files !== undefined) return `${files.code}: ${files.text}; ${counts(view)}`;
  return isDegraded(view) ? '' : null;
}

function isDegraded(view: DaemonView): boolean {
  const links = countLinks(view);
  const nodesWell = view.nodes.every((node) => node.state === 'alive' && !node.drained);
  const failed = view.services.some((service) => service.instances.some(isFailed));
  return !nodesWell || links.up < links.total || view.alarms.length > 0 || failed;
}

/**
 * True if the cluster has no problems to list, that is, if `abnormal` would return no items. `ha
 * status` uses this shortcut to run faster: it need not load the modules that describe faults.
 */
export function isQuiet(view: DaemonView): boolean {
  if (view.patch !== undefined) return false;
  if (headline(view, null).level !== 'OK' || guardlessNodes(view).length > 0) return false;
  const nodesQuiet = view.nodes.every((node) => !node.configSkew && !node.keeping);
  const linksQuiet = view.media.every((medium) => medium.peers.every(({state}) => state === 'up'));
  return nodesQuiet && linksQuiet && view.services.every(isQuietService);
}

function isQuietService(service: ServiceView): boolean {
  if (service.failback !== undefined) return false;
  return service.instances.every(({local, state}) => {
    if (local === null) return true;
    const isWhole =
      state !== 'STARTED' ||
      (local.probe?.resources.every(({impaired}) => impaired !== true) ?? true);
    const isClear = local.faults === undefined && (local.held ?? []).length === 0;
    return local.progress === null && local.probe?.partial !== true && isWhole && isClear;
  });
}

/**
 * True if every service would be taken over if its node failed now. Also true if the cluster has
 * only one node, or has no services that fail over automatically.
 */
export function isProtected(view: DaemonView): boolean {
  if (view.nodes.length < 2 || !view.services.some(movesByItself)) return true;
  return view.takeover.possible && unguarded(view).names.length === 0;
}

/** A line shows at most this many names. */
const namesShownMax = 3;

function someOf(names: readonly string[]): string {
  const shown = names.slice(0, namesShownMax).join(', ');
  const rest = names.length - namesShownMax;
  return rest > 0 ? `${shown} and ${rest} more` : shown;
}
