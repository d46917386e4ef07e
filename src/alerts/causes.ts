/**
 * The faults of the cluster that cause alerts. All nodes use the same key for the same fault, so
 * that only one alert is sent.
 */

import type {DaemonView} from '../control/daemon-view.ts';
import type {NodeView} from '../engine/state/view.ts';
import {conditions} from '../status/abnormal.ts';
import type {Item} from '../status/item.ts';

export interface Cause {
  readonly key: string;
  /**
   * The kind of the fault, such as `DOWN`. Programs that receive alerts rely on these names, so
   * they never change.
   */
  readonly kind: string;
  readonly severity: Item['severity'];
  readonly node: string | null;
  readonly service: string | null;
  /** The fault as one sentence, without a full stop. */
  readonly sentence: string;
  readonly proof: readonly string[];
  /** Commands that are safe to type, best first. */
  readonly commands: readonly string[];
  /** The alert is delayed by this many ms, to give the cluster time to correct the fault. */
  readonly graceMs: number;
}

/** The worst-case takeover time in ms that is assumed if the daemon reports none. */
const takeoverMsDefault = 60_000;

/** After a boot or a move a node needs time to check itself, and its copy to catch up. */
const readyGraceMs: Readonly<Record<string, number>> = {
  'NOT_READY not-ready': 30_000,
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
  const causes = new Map<string, Cause>();
  for (const item of conditions(view)) {
    const cause = causeOf(view, item, takeover);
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

const isLost = ({state}: NodeView): boolean => state === 'silent' || state === 'dead';

function causeOf(view: DaemonView, item: Item, takeoverMs: number): Cause {
  const {subject, severity, title, sentences, commands} = item;
  const isNode = view.nodes.some(({name}) => name === subject);
  const isService = view.services.some(({name}) => name === subject);
  const kind = kindOf(item, isNode);
  return {
    key: `${kind} ${aboutOf(view, item)}`.trimEnd(),
    kind,
    severity,
    node: isNode ? subject : (nodesIn(view, `${title} ${item.where ?? ''}`)[0] ?? null),
    service: isService ? subject : null,
    sentence: title,
    proof: sentences,
    commands,
    // When a node is lost, its services are down until the takeover. The node has an alert of its
    // own, so the alert for a service is sent only if the takeover does not happen in time.
    graceMs: isService && kind.startsWith('DOWN') ? takeoverMs : (readyGraceMs[item.kind] ?? 0),
  };
}

/**
 * Returns the node, service or link that a fault is about, for use in the fault's key. Every node
 * must get the same result.
 */
function aboutOf(view: DaemonView, {kind, subject, title}: Item): string {
  // A CONFIG_SKEW fault lists the peers whose configuration differs from that of the reporting
  // node. Each node thus has a different list. Leave the list out, so that all nodes get the same
  // key.
  if (kind === 'CONFIG_SKEW') return '';
  if (subject !== '') return subject;
  const named = nodesIn(view, title);
  // JEOPARDY and DEGRADED are about the links between two nodes. Each node names only its peer:
  // node1 reports "node2", and node2 reports "node1". With the local node's name added, both nodes
  // get the same key, "node1 node2".
  const isBetween = kind === 'JEOPARDY' || kind === 'DEGRADED';
  return (isBetween ? [...new Set([view.node, ...named])] : named).toSorted().join(' ');
}

/**
 * Two nodes may report the same fault under different names, such as LINK_DOWN and LINK_FAULT.
 * Returns one name for both.
 */
function kindOf({kind}: Item, isNode: boolean): string {
  if (isNode && kind.startsWith('PEER_')) return 'NODE_LOST';
  if (kind.startsWith('NOT_READY ')) return 'NOT_READY';
  return kind === 'LINK_DOWN' || kind === 'LINK_FAULT' ? 'LINK' : kind;
}

function nodesIn({nodes}: DaemonView, text: string): readonly string[] {
  const words = new Set(text.split(/[^\w.-]+/).map((word) => word.replace(/\.$/, '')));
  return nodes.map(({name}) => name).filter((name) => words.has(name));
}

/** Combines two faults with the same key, such as one link that is down towards two nodes. */
function joined(known: Cause, other: Cause): Cause {
  const worse = order.indexOf(other.severity) < order.indexOf(known.severity) ? other : known;
  return {...worse, proof: [...new Set([...known.proof, other.sentence, ...other.proof])]};
}

/** The severities, worst first. */
const order: readonly Item['severity'][] = ['critical', 'warning', 'note'];

export function isAtLeast(severity: Item['severity'], least: Item['severity']): boolean {
  return order.indexOf(severity) <= order.indexOf(least);
}
