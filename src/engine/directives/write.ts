/**
 * Issues and lifts directives, which are the operator's instructions that all nodes store: freezes,
 * stops, drains and confirmations such as `ha confirm-dead`. Each node keeps them in its *record*
 * (`engine.standing.record`), with one *row* for each directive, and the nodes merge each other's
 * rows. Every change of the record is saved BEFORE anything acts on it.
 *
 * To "lift" a directive is to cancel it. Its row is then replaced by one with only an id and a
 * version, so that the cancellation is replicated too. The record's `mark` is a local counter that
 * increases with every change.
 */

import {hex32, mix32} from '../../base/common/hash.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {activeDirectivesMax} from '../../base/common/limits.ts';
import {remember} from '../../ownership/epoch.ts';
import {
  mergeRows,
  nodeDirectives,
  noteObeyed,
  directivesAbout,
  rowsSince,
  activeDirectives,
  type DirectiveChange,
} from '../../state/directive-record.ts';
import {appliesToNode} from '../../state/directive-row.ts';
import type {DirectiveRow, Directive} from '../../state/saved-state.ts';
import type {Engine} from '../../state/state.ts';

/** What a directive applies to. Without `node`, it applies to all nodes. */
export type Subject = Pick<Directive, 'kind' | 'service' | 'node'>;

/** Issues a directive, which replaces all known directives about the same subject. */
export function giveOrder(engine: Engine, directive: Omit<Directive, 'id' | 'version'>): void {
  const {standing, hash, nonce, incarnation} = engine;
  standing.count += 1;
  // The id is unique in the cluster: it identifies this node, this run of its daemon and the
  // directive.
  const id = `${hex32(mix32(hash, nonce))}.${incarnation.toString(36)}.${standing.count}`;
  const version = standing.record.version + 1;
  const {name, removed} = (directive.service && engine.byName.get(directive.service)?.config) ?? {};
  // A directive about a removed service is tied to that one name (see follow-renames.ts).
  const names = removed === true && {names: [name!]};
  writeRows(engine, [...liftsOf(engine, directive), {id, version, ...directive, ...names}]);
}

/** Lifts all directives about a subject that this node knows of. */
export function liftDirectives(engine: Engine, subject: Subject): void {
  writeRows(engine, liftsOf(engine, subject));
}

/** Returns the row that lifts the directive when it is written to the record. */
export function liftOf({standing}: Engine, {id}: Directive): DirectiveRow {
  return {id, version: standing.record.version + 1};
}

/**
 * Returns the rows that lift all directives about a subject. If the subject is a service on one
 * node, a directive for all nodes is not lifted, but exempts that node.
 */
function liftsOf(engine: Engine, {kind, service, node}: Subject): readonly DirectiveRow[] {
  const {record} = engine.standing;
  const lift = (directive: Directive): DirectiveRow => liftOf(engine, directive);
  if (service === undefined) return nodeDirectives(record, kind, node).map(lift);
  if (node === undefined) return directivesAbout(record, service).map(lift);
  return directivesAbout(record, service)
    .filter((directive) => appliesToNode(directive, node))
    .map((directive) =>
      directive.node === node ? lift(directive) : exemptNode(engine, directive, node),
    );
}

/**
 * Exempts one node from a directive that applies to all nodes. Once every node is exempt, the
 * directive is lifted.
 */
function exemptNode(engine: Engine, directive: Directive, node: NodeName): DirectiveRow {
  const except = [...(directive.except ?? []), node];
  const nodes = engine.byName.get(directive.service!)?.config.nodes ?? engine.config.nodes;
  return nodes.every((one) => except.includes(one))
    ? liftOf(engine, directive)
    : {...directive, except};
}

/** Merges rows into the record, saves it, and announces the change to the other nodes. */
export function writeRows(
  engine: Engine,
  rows: readonly DirectiveRow[],
): readonly DirectiveChange[] {
  const {standing} = engine;
  const {mark} = standing.record;
  const changes = mergeRows(standing.record, rows);
  if (standing.record.mark === mark) return changes;
  save(engine);
  standing.dueMs = engine.nowMs;
  engine.announce = true;
  return changes;
}

/** Saves that this node has carried out a stop or a confirmation, so that it does so only once. */
export function markDirectiveCarriedOut(engine: Engine, directive: Directive): void {
  noteObeyed(engine.standing.record, directive);
  save(engine);
}

function save(engine: Engine): void {
  remember(engine, {orders: rowsSince(engine.standing.record, 0)});
}

/**
 * Returns true if the record has room for another directive. If it is full, the directives about
 * services that no longer exist are lifted first.
 */
export function makeRoom(engine: Engine): boolean {
  const {record} = engine.standing;
  if (record.rows.size < activeDirectivesMax) return true;
  const all = activeDirectives(record);
  if (all.length < activeDirectivesMax) return true;
  const idle = all.filter(({service}) => service !== undefined && !engine.byName.has(service));
  const lifts = idle.map((directive) => liftOf(engine, directive));
  writeRows(engine, lifts);
  return all.length - idle.length < activeDirectivesMax;
}
