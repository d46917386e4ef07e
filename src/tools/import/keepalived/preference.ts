/** Converts priorities and preemption: the order of the nodes, and whether a service returns. */

import {dayMs, secondMs} from '../../../config/read/spans.ts';
import {formatDuration} from '../../../base/common/duration.ts';
import type {Key} from '../plan.ts';
import type {Statement} from './blocks.ts';
import {blockOn, globalsOf, isOn, named, numberOf, ownView, valueOf, within} from './view.ts';
import type {KeepalivedSource, NodeView, Unit} from './view.ts';

const defaultPriority = 100;
const ownerPriority = 255;

const orderRemark =
  'The order of "nodes" was guessed from the VRRP state and priority of this node. Check it.';
const failbackRemark =
  'failback = auto: as in keepalived, the service returns to the first of "nodes". In ha that is ' +
  'a planned switch, which waits until the node is ready. It is given up after three returns ' +
  'that did not last, and a service that an operator has moved stays.';
const unseenRemark =
  'If the nodes had the same priority, or the preferred one had nopreempt, keepalived did not ' +
  'move back. Then remove "failback" and "failback_delay".';
const unseenStayRemark =
  'This node had nopreempt, so the service does not move back. If the preferred node had no ' +
  'nopreempt, write failback = auto.';

const isMaster = ({body}: Statement): boolean => valueOf(body, 'state')?.toUpperCase() === 'MASTER';

export function priorityOf(instance: Statement): number {
  const {body} = instance;
  if (isMaster(instance) && named(body, 'priority').length === 0) return ownerPriority;
  const written = numberOf(body, 'priority') ?? defaultPriority;
  return written >= 1 && written <= ownerPriority ? written : defaultPriority;
}

export const isOwner = (instance: Statement): boolean => priorityOf(instance) === ownerPriority;

/** keepalived ignores `nopreempt` with `state MASTER`, and at priority 255. */
export function preempts(instance: Statement): boolean {
  const last = named(instance.body, 'preempt', 'nopreempt').at(-1);
  return last?.words[0] !== 'nopreempt' || isMaster(instance) || isOwner(instance);
}

export interface Preference {
  readonly nodes: readonly string[];
  readonly keys: readonly Key[];
  readonly remarks: readonly string[];
}

export function preferenceOf(source: KeepalivedSource, {instances}: Unit): Preference {
  const {views, isForAll, ownNode} = source;
  const instanceOn = (view: NodeView, one = instances[0]!): Statement => blockOn(view, one) ?? one;
  const priorityOn = (view: NodeView): number => priorityOf(instanceOn(view));
  const members = isForAll
    ? views.filter((view) => instances.some((one) => blockOn(view, one) !== null))
    : views;
  const ordered = isForAll
    ? members.toSorted((left, right) => priorityOn(right) - priorityOn(left))
    : guessed(source, instances[0]!);
  const nodes = ordered.map(({node}) => node);
  const first = isForAll ? ordered[0]! : ownView(source);
  const preferred = instances.map((one) => instanceOn(first, one));
  for (const one of preferred.filter(preempts)) {
    for (const word of named(one.body, 'nopreempt')) {
      const why = 'keepalived ignores it with state MASTER, at priority 255 and before preempt';
      source.notes.needless(word, 'nopreempt', why);
    }
  }
  const isGuess = !isForAll && nodes.length > 1;
  const guess = isGuess ? [orderRemark] : [];
  if (!preferred.every(preempts)) {
    const isUnseen = isGuess && nodes[0] !== ownNode;
    return {nodes, keys: [], remarks: [...guess, ...(isUnseen ? [unseenStayRemark] : [])]};
  }
  if (!isGuess && new Set(members.map(priorityOn)).size === 1)
    return {nodes, keys: [], remarks: []};
  const delayMs = Math.max(...preferred.map((one) => delayMsOf(first, one)));
  const keys: readonly Key[] = [
    ['placement', 'nodes order'],
    ['failback', 'auto'],
    ['failback_delay', formatDuration(delayMs)],
  ];
  return {nodes, keys, remarks: [...guess, failbackRemark, ...(isGuess ? [unseenRemark] : [])]};
}

/** keepalived ignores `preempt_delay` with `state MASTER`, and in strict mode. */
function delayMsOf(view: NodeView, instance: Statement): number {
  const {body} = instance;
  if (isMaster(instance) || isStrict(view, instance)) return 0;
  return within((numberOf(body, 'preempt_delay') ?? 0) * secondMs, 0, dayMs);
}

export function isStrict(view: NodeView, {body}: Statement): boolean {
  const isOwn = named(body, 'strict_mode').length > 0;
  return isOwn ? isOn(body, 'strict_mode') : isOn(globalsOf(view), 'vrrp_strict');
}

/**
 * The priorities of the other nodes are unknown. This node comes first if it has `state MASTER` or
 * a priority above the default, and otherwise last.
 */
function guessed(source: KeepalivedSource, instance: Statement): readonly NodeView[] {
  const own = ownView(source);
  const others = source.views.filter((view) => view !== own);
  const isFirst = isMaster(instance) || priorityOf(instance) > defaultPriority;
  return isFirst ? [own, ...others] : [...others, own];
}
