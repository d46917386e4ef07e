/** The problems of the status, as alerts tell them. */

import type {DaemonView} from '../control/daemon-view.ts';
import type {NodeView} from '../../state/view.ts';
import {settleMs} from '../status/hidden.ts';
import {isHeard} from '../status/history/signs.ts';
import type {Severity} from '../../base/common/problem-codes.ts';
import {bySeverity} from '../status/item.ts';
import {isFailed, isFrozenInstance, isPresent, isRunning} from '../status/model.ts';
import {problemsOf, type Problem} from '../status/problems.ts';
import {ableNodes} from '../status/readiness.ts';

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
  /** The alert is delayed by this many ms, to give the cluster time to correct the fault. */
  readonly graceMs: number;
  /** Set if it only follows from a node that was drained or shut down on purpose. */
  readonly isPlanned?: true | undefined;
}

/** The worst-case takeover time in ms that is assumed if the daemon reports none. */
const takeoverMsDefault = 60_000;

/** A node that was drained or shut down on purpose is expected back within so many ms. */
export const plannedMs = 900_000;

/** After a boot or a move a node needs time to check itself, and its copy to catch up. */
const readyGraceMs: Readonly<Record<string, number>> = {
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
  const unprobed = unprobedServices(view);
  const causes = new Map<string, Cause>();
  for (const problem of problemsOf(view)) {
    const waitMs = takeable.has(problem.service) ? takeover : 0;
    const found = causeOf(problem, Math.max(waitMs, unprobed.has(problem.service) ? settleMs : 0));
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
      (one) => able.has(one.node) && !isRunning(one) && !isFrozenInstance(one) && !isFailed(one),
    ),
  );
  return new Set(takeable.map(({name}) => name));
}

/** These may well run: the new daemon of their last node has not probed them yet. */
function unprobedServices({nodes, services}: DaemonView): ReadonlySet<string | null> {
  const living = new Set(nodes.filter(isPresent).map(({name}) => name));
  const unprobed = services.filter(({instances}) =>
    instances.some(({node, state, owner}) => owner && state === 'UNKNOWN' && living.has(node)),
  );
  return new Set(unprobed.map(({name}) => name));
}

/** True for a node that is away on purpose, and for the redundancy that is missing without it. */
function isPlanned({nodes, services}: DaemonView, problem: Problem): boolean {
  const {code, node, alarm} = problem;
  const away = nodes.filter(
    ({state, drained, leaving, keeping}) =>
      state === 'left' || (isHeard(state) && (drained || leaving || keeping)),
  );
  if (code === 'NODE_DRAINED') return true;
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

const isLost = ({state}: NodeView): boolean => state === 'silent' || state === 'dead';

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
    graceMs: /^(?:DOWN$|BELOW_)/.test(code)
      ? takeoverMs
      : (readyGraceMs[`${code} ${variant}`.trimEnd()] ?? 0),
  };
}

/** Combines two faults with the same key, such as one link that is down towards two nodes. */
function joined(known: Cause, other: Cause): Cause {
  return {...known, proof: [...new Set([...known.proof, other.sentence, ...other.proof])]};
}

export function isAtLeast(severity: Severity, least: Severity): boolean {
  return bySeverity({severity}, {severity: least}) <= 0;
}
