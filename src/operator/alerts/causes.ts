/** The problems of the status, as alerts tell them. */

import type {DaemonView} from '../control/daemon-view.ts';
import type {FreezeInfo} from '../../state/saved-state.ts';
import type {InstanceView} from '../../state/view-services.ts';
import type {ReasonCode} from '../../base/common/reasons.ts';
import {isHeard} from '../status/history/signs.ts';
import type {Severity} from '../../base/common/problem-codes.ts';
import {bySeverity} from '../status/item.ts';
import {isFailed, isFrozenInstance, isLost, isPresent, isRunning} from '../status/model.ts';
import {problemsOf, type Problem} from '../status/problems.ts';
import {ableNodes} from '../status/readiness.ts';
import {planOf, settleMs} from '../status/serving.ts';

export interface Cause {
  /** The id of the problem, which is the same on all nodes. */
  readonly key: string;
  /**
   * The kind of the fault, such as `DOWN`. Programs that receive alerts rely on these names, so
   * they never change.
   */
  readonly kind: string;
  readonly severity: Severity;
  readonly node: string | null;
  readonly service: string | null;
  /** The fault as one sentence, without a full stop. */
  readonly sentence: string;
  readonly proof: readonly string[];
  /** Commands that are safe to type, best first. */
  readonly commands: readonly string[];
  /**
   * The alert is delayed by this many ms, to give the cluster time to correct the fault. The value
   * is negative for an outage that may have begun before its first record.
   */
  readonly graceMs: number;
  /** Set if it only follows from an order, such as a drain, a shutdown, a stop or a freeze. */
  readonly isPlanned?: true | undefined;
}

/** The worst-case takeover time in ms that is assumed if the daemon reports none. */
const takeoverMsDefault = 60_000;

/** Planned work is expected to be over within so many ms. */
export const plannedMs = 900_000;

/** After a boot or a move a node needs time to check itself, and its copy to catch up. */
const graceMs: Readonly<Record<string, number>> = {
  'NOT_KNOWN unprobed': settleMs,
  'NOT_READY not-ready': 30_000,
  'NO_STANDBY': 30_000,
  'NOT_READY behind': 120_000,
  'NOT_READY unknown': 120_000,
};

/**
 * Returns the current faults. Returns null just after the daemon has started, while it does not
 * know yet which other nodes are alive. The caller then leaves its list of faults unchanged.
 */
export function causesOf(view: DaemonView): readonly Cause[] | null {
  if (view.joining) return null;
  // A service that waits for the end of damping is down, and people must hear of it.
  const {worstMs, damping} = view.takeover;
  const undampedMs = (worstMs ?? takeoverMsDefault) - (damping?.leftMs ?? 0);
  const takeover = view.nodes.some(isLost) ? undampedMs : 0;
  const takeable = takeableServices(view);
  const causes = new Map<string, Cause>();
  // A link that is held down works again.
  for (const problem of problemsOf(view).filter(({variant}) => variant !== 'held-down')) {
    const found = causeOf(problem, takeable.has(problem.service) ? takeover : 0);
    const cause: Cause = isPlanned(view, problem)
      ? {...found, graceMs: plannedMs, isPlanned: true}
      : found;
    const known = causes.get(cause.key);
    causes.set(cause.key, known === undefined ? cause : joined(known, cause));
  }
  return withJeopardy([...causes.values()]);
}

/**
 * Avoids two alerts for one link failure. If the failure leaves only one working link, the daemon
 * reports both a LINK fault (the link is down) and a JEOPARDY fault (no redundancy is left). This
 * function merges them: it drops the JEOPARDY fault, adds its text to each LINK fault, and makes
 * each LINK fault critical.
 */
function withJeopardy(causes: readonly Cause[]): readonly Cause[] {
  const jeopardy = causes.filter(({kind}) => kind === 'JEOPARDY');
  if (jeopardy.length === 0 || causes.every(({kind}) => kind !== 'LINK')) return causes;
  const more = jeopardy.map(({sentence}) => `${sentence}.`);
  return causes
    .filter((cause) => !jeopardy.includes(cause))
    .map((cause) =>
      cause.kind === 'LINK'
        ? {...cause, severity: 'critical', proof: [...more, ...cause.proof]}
        : cause,
    );
}

/** The services that some living node may start. The others have no takeover to wait for. */
function takeableServices(view: DaemonView): ReadonlySet<string | null> {
  const able = ableNodes(view);
  const takeable = view.services.filter(({instances}) =>
    instances.some(
      (one) => able.has(one.node) && !isRunning(one) && !isFrozenInstance(one) && mayStart(one),
    ),
  );
  const names = new Set(takeable.map(({name}) => name));
  // A service that waits for a parent or for an affinity comes with the takeover of another one.
  const followers = view.services.filter(({instances}) =>
    instances.some(({local}) => /^(?:parent-down|affinity)$/.test(local?.waiting?.reason ?? '')),
  );
  const isAnyComing = takeable.some(({instances}) => !instances.some(isRunning));
  return new Set([...names, ...(isAnyComing ? followers.map(({name}) => name) : [])]);
}

/** The reasons to wait that are steps of a normal takeover. Any other needs a repair. */
const takeoverSteps: ReadonlySet<ReasonCode> = new Set([
  'peer-alive',
  'peer-runs-it',
  'peer-silent-briefly',
  'peer-state-unknown',
  'fencing',
  'disk-wait',
  'arbiter-wait',
  'quorum-wait',
  'unacknowledged',
  'listening',
  'stalled',
  'damping',
  'watchdog-arming',
  'waiting-for-probe',
  'waiting-for-command',
  'better-placed-peer',
  'hand-over-pending',
  'parent-first',
] as const);

/** False if the instance has failed, or waits for something that time alone does not bring. */
function mayStart(instance: InstanceView): boolean {
  const {local, readiness} = instance;
  if (isFailed(instance)) return false;
  // Another node does not report why it waits, but it reports whether it is ready.
  if (local === null) return readiness?.word !== 'not-ready' && readiness?.word !== 'behind';
  return local.waiting === null || takeoverSteps.has(local.waiting.reason);
}

/** The daemon also freezes by itself, after a fault. */
function isByPerson(freezes: readonly (FreezeInfo | null | undefined)[]): boolean {
  const authors = freezes.flatMap((one) => one?.by ?? []);
  return (
    authors.length > 0 && authors.every((by) => by !== 'understudy' && by !== 'monitor_action')
  );
}

function isOrdered(view: DaemonView, {code, node, service: name}: Problem): boolean {
  const service = view.services.find((one) => one.name === name);
  if (code === 'CLUSTER_FROZEN') return isByPerson([view.clusterFrozen]);
  if (code === 'NODE_FROZEN') {
    const directives = (view.orders ?? []).filter(
      (one) => one.kind === 'freeze' && one.node === node,
    );
    return isByPerson([...directives, node === view.node ? view.nodeFrozen : null]);
  }
  if (service === undefined) return code === 'NODE_DRAINED';
  if (code === 'DOWN') return planOf(view, service) !== null;
  const own = service.instances.map(({local}) => local?.freeze);
  return code === 'FROZEN' && isByPerson([...(service.orders ?? []), ...own]);
}

/** True for what an operator has ordered, and for the redundancy that is missing because of it. */
function isPlanned(view: DaemonView, problem: Problem): boolean {
  const {nodes, services} = view;
  const {code, node, alarm} = problem;
  const away = nodes.filter(
    ({state, drained, leaving, keeping}) =>
      state === 'left' || (isHeard(state) && (drained || leaving || keeping)),
  );
  if (isOrdered(view, problem)) return true;
  // The alarm comes when the announced time of a maintenance is over.
  const isKept = alarm === undefined && nodes.some(({name, keeping}) => name === node && keeping);
  if (code === 'NODE_LOST')
    return isKept || nodes.some((one) => one.name === node && one.state === 'left');
  const service = services.find(({name}) => name === problem.service);
  const missing = (service?.instances ?? []).filter(
    (one) => !isRunning(one) && away.some(({name}) => name === one.node),
  );
  if (code === 'BELOW_TARGET') return service!.flex!.up + missing.length >= service!.flex!.target;
  // A replicated resource is impaired while the node of its other copy is down.
  const isDown = (name: string) => away.some((one) => one.name === name && !isPresent(one));
  return code === 'IMPAIRED' && missing.some((one) => one.copy !== undefined && isDown(one.node));
}

function causeOf(problem: Problem, takeoverMs: number): Cause {
  const {id, code, variant, severity, node, service, title, sentences, commands} = problem;
  return {
    key: id,
    kind: code,
    severity,
    node,
    service,
    sentence: title,
    proof: sentences,
    commands,
    // When a node is lost, its services are down until the takeover. The node has an alert of its
    // own, so the alert for a service is sent only if the takeover does not happen in time.
    graceMs:
      graceMs[`${code} ${variant}`.trimEnd()] ??
      (/^(?:DOWN$|NOT_KNOWN$|BELOW_)/.test(code) ? takeoverMs : 0),
  };
}

/** Combines two faults with the same key, such as one link that is down towards two nodes. */
function joined(known: Cause, other: Cause): Cause {
  return {...known, proof: [...new Set([...known.proof, other.sentence, ...other.proof])]};
}

export function isAtLeast(severity: Severity, least: Severity): boolean {
  return bySeverity({severity}, {severity: least}) <= 0;
}
