/**
 * Applies the directives that concern whole nodes: a freeze, a drain, and the maintenance that
 * `ha daemon stop --keep` announces.
 *
 * The effective state of this node is saved in three fields of `engine.facts`: `frozen`, `drained`
 * and `clusterFrozen`. To "lift" a directive is to cancel it for all nodes.
 */

import {setNodeFreezes, type NodeFreezes} from '../../ownership/epoch.ts';
import {noteFreezeEnded} from '../service/probe-freshness.ts';
import {longestOf, nodeDirectives, directivesAbout} from '../../state/directive-record.ts';
import type {Directive} from '../../state/saved-state.ts';
import type {Engine} from '../../state/state.ts';
import {liftOf, writeRows, type Subject} from './write.ts';

const fields = ['frozen', 'drained', 'clusterFrozen'] as const;

/** Returns the kind and node of the directives that set this field. */
function subjectOf({node}: Engine, field: keyof NodeFreezes): Subject {
  if (field === 'clusterFrozen') return {kind: 'freeze'};
  return {kind: field === 'frozen' ? 'freeze' : 'drain', node};
}

/** Returns the longest-lasting directive that sets this field, or null if there is none. */
function directiveFor(engine: Engine, field: keyof NodeFreezes): Directive | null {
  const {kind, node} = subjectOf(engine, field);
  return longestOf(nodeDirectives(engine.standing.record, kind, node));
}

/**
 * Brings this node's freeze and drain state in line with the record of directives. During a freeze
 * or drain an operator could have moved services by hand, so when one ends, all nodes must probe
 * all services again. `noteFreezeEnded` first saves that these probes are due, so that a restart of
 * the daemon does not lose them.
 */
export function obeyNodeDirectives(engine: Engine): void {
  const {facts} = engine;
  const infoOf = (field: keyof NodeFreezes) => directiveFor(engine, field)?.info ?? null;
  const next = {
    frozen: infoOf('frozen'),
    drained: infoOf('drained'),
    clusterFrozen: infoOf('clusterFrozen'),
  };
  if (fields.every((field) => facts[field] === next[field])) return;
  // A freeze may have exempted the services from being stopped when the lease expires. End that
  // exemption, and have the guard process, which enforces the lease, informed again.
  if (next.frozen === null && next.clusterFrozen === null) {
    for (const service of engine.services) service.lease.spare(false);
    if (engine.guard.announcedFreezeOrKeep?.isKeep === false)
      engine.guard.announcedFreezeOrKeep = null;
  }
  const isLifted = fields.some((field) => facts[field] !== null && next[field] === null);
  if (isLifted) for (const service of engine.services) noteFreezeEnded(engine, service);
  setNodeFreezes(engine, next);
  engine.guard.needsFullUpdate = true;
}

/**
 * Applies the `--keep` directive of a peer whose own announcement did not reach this node. Also
 * lifts any directive that says that this node is dead or in maintenance, because the running
 * daemon disproves it.
 */
export function applyKeepDirectives(engine: Engine): void {
  for (const directive of directivesAbout(engine.standing.record, null)) {
    const {kind, node, incarnation = 0, info} = directive;
    if (node === undefined || (kind !== 'keep' && kind !== 'confirm-dead')) continue;
    const isOurKeep = kind === 'keep' && engine.leaving === 'keeping';
    if (node === engine.node && !isOurKeep) writeRows(engine, [liftOf(engine, directive)]);
    // Ignore the directive if the maintenance is already known, or if the peer has started a newer
    // daemon (a higher incarnation) since.
    const peer = kind === 'keep' ? engine.peers.get(node) : undefined;
    if (peer === undefined || peer.keepingUntilMs !== null || incarnation < peer.latestIncarnation)
      continue;
    peer.keepingUntilMs = info.untilMs;
  }
}
