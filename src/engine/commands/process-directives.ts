/**
 * Maintains the record of directives, which are the operator's instructions that all nodes store:
 * freezes, stops, drains, `ha confirm-dead NODE`, and the maintenance that `ha daemon stop --keep`
 * announces. It merges the directives received from other nodes, lets temporary directives expire,
 * and applies the changes.
 *
 * `engine.standing` holds the record and the state of its replication. Peers send changed rows of
 * the record in "parcels" (directives/exchange.ts). To "lift" a directive is to cancel it. A change
 * is a pair `{before, now}`, where `before` is null for a new directive and `now` is null for a
 * lifted one.
 */

import type {Cause} from '../../base/common/words.ts';
import {sendAwaitedReplies} from '../directives/awaited.ts';
import {peersLackingDirectives, updateAgreedVersion, acceptParcel} from '../directives/exchange.ts';
import {applyKeepDirectives, obeyNodeDirectives} from '../directives/obey-node.ts';
import {obeyDirectives, updateUnreachablePeersAfterUnfreeze} from '../directives/obey-service.ts';
import {liftOf, writeRows} from '../directives/write.ts';
import {cause, notice, persistChanged, record} from '../../state/emit.ts';
import {
  directivesAbout,
  activeDirectives,
  type DirectiveChange,
} from '../../state/directive-record.ts';
import {appliesToNode} from '../../state/directive-row.ts';
import type {Directive} from '../../state/saved-state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {dateOf, markDirty, type Engine} from '../../state/state.ts';
import type {Command} from '../../state/commands.ts';
import {obeyConfirmations, onConfirmationLifted} from './confirm-dead.ts';
import {runPostponedLifts} from './command-freeze.ts';
import {beginDrain} from './drain.ts';
import {isAlive} from '../../state/peer.ts';

/**
 * Does all pending work on the directives: it merges, expires and applies them, and replies to the
 * commands that were waiting for them. Called once per turn. After a stall of the daemon, it is
 * called only once all services have been checked.
 */
export function processDirectives(engine: Engine): void {
  const {standing, nowMs} = engine;
  // `dueMs` is reached when a parcel is complete, the record has changed, or a directive expires.
  if (nowMs >= standing.dueMs) {
    mergeParcels(engine);
    liftExpiredDirectives(engine);
    // Update how much of our record each peer is known to have.
    for (const peer of standing.peers.values()) updateAgreedVersion(engine, peer);
  }
  // Run the postponed `unfreeze` and `undrain` commands, and apply the `--keep` and `confirm-dead`
  // directives.
  runPostponedLifts(engine);
  applyKeepDirectives(engine);
  obeyConfirmations(engine);
  // The services in `stopsMs` delay their stop until all reachable peers have the stop directive,
  // or until a time limit. Re-evaluate those whose wait is over. `peersLackingDirectives` returns
  // the peers that do not have the current version (`mark`) of our record yet.
  for (const [name, untilMs] of standing.stopsMs) {
    const service = engine.byName.get(name);
    const isDue =
      nowMs >= untilMs || peersLackingDirectives(engine, standing.record.mark).length === 0;
    if (service === undefined) standing.stopsMs.delete(name);
    else if (isDue) markDirty(engine, service);
  }
  // Reply to the commands whose directive has reached all reachable nodes.
  sendAwaitedReplies(engine);
}

/** Merges each completely received parcel into the record, and applies the resulting changes. */
function mergeParcels(engine: Engine): void {
  const {standing, nowMs} = engine;
  for (const [node, peer] of standing.peers) {
    const delivery = acceptParcel(engine, peer);
    if (delivery === null) continue;
    const changes = writeRows(engine, delivery.rows);
    for (const change of changes) {
      journalPeerDirective(engine, change, node);
      const {before, now} = change;
      if (before !== null || now?.kind !== 'confirm-dead') continue;
      // Remember when a new `confirm-dead` directive arrived, for confirm-dead.ts. `isVouched`
      // means that the sender has not rebooted since it applied that directive, so it would have
      // noticed the return of the node that was declared dead.
      standing.learned.set(now.id, {atMs: nowMs, isVouched: delivery.vouched.includes(now.id)});
    }
    applyChanges(
      engine,
      changes,
      cause('unfrozen', `unfrozen on another node, as ${node} reports`),
    );
  }
}

/**
 * Lifts the temporary directives that have expired. The first node on whose clock a directive
 * expires lifts it for all nodes. A `--keep` directive never expires, and only becomes overdue.
 */
function liftExpiredDirectives(engine: Engine): void {
  const {standing, nowMs} = engine;
  const endMs = ({kind, info}: Directive): number =>
    kind === 'keep' ? Infinity : (info.untilMs ?? Infinity);
  const all = activeDirectives(standing.record);
  const ended = all.filter((directive) => endMs(directive) <= nowMs);
  const lifts = ended.map((directive) => liftOf(engine, directive));
  const why = cause('unfrozen', `the freeze expired at ${dateOf(engine, nowMs)}`);
  if (ended.length > 0) applyChanges(engine, writeRows(engine, lifts), why);
  if (ended.some(({service}) => service === undefined)) {
    notice(engine, 'info', null, cause('unfrozen', 'a temporary freeze or drain has expired'));
  }
  const laterMs = all.map(endMs).filter((ms) => ms > nowMs);
  standing.dueMs = laterMs.reduce((least, ms) => Math.min(least, ms), Infinity);
}

/**
 * Makes changes of the record take effect on this node. It updates the node's own freeze and drain
 * state, begins a new drain, and freezes, stops or unfreezes the affected services. `liftCause` is
 * the reason that is logged if a service is unfrozen.
 */
function applyChanges(engine: Engine, changes: readonly DirectiveChange[], liftCause: Cause): void {
  const wasDrained = engine.facts.drained !== null;
  obeyNodeDirectives(engine);
  for (const {before, now} of changes) {
    const {service: name, kind, node} = (now ?? before)!;
    if (kind === 'confirm-dead' && now === null) onConfirmationLifted(engine, before!);
    const isDrain = kind === 'drain' && node === engine.node && now !== null;
    if (isDrain && !wasDrained) beginDrain(engine, {id: null, actor: now.info.by});
    const service = name === undefined ? undefined : engine.byName.get(name);
    if (name === undefined || service === undefined) continue;
    // `obeyDirectives` unfreezes a service only if `applied` shows that a directive froze it. That
    // entry may be missing if the service has not been probed since this daemon started, so add it.
    // `appliesToNode` returns true if a directive applies to the given node.
    const {applied} = engine.standing;
    if (before !== null && appliesToNode(before, engine.node) && !applied.has(name))
      applied.set(name, before.id);
    obeyDirectives(engine, service, liftCause);
    if (before !== null) updateUnreachableNodeAfterUnfreeze(engine, service, before);
  }
}

/**
 * Handles the lifting of the directive `before`, if it was the last one that froze the service on
 * an unreachable node. That node cannot report its new state, so this node updates the state that
 * it assumes for it. This applies even if the service was never frozen on this node.
 */
function updateUnreachableNodeAfterUnfreeze(
  engine: Engine,
  service: ServiceRuntime,
  before: Directive,
): void {
  // For a failover service, `latch` names the peer that has reported the service as frozen while
  // running, or as failed to stop. For a clone (`flex`), the directive itself names the node.
  const node = service.config.flex === undefined ? service.holders.latch?.node : before.node;
  if (node === undefined || !appliesToNode(before, node)) return;
  const peer = engine.peers.get(node);
  if (peer !== undefined && isAlive(peer)) return;
  const remaining = directivesAbout(engine.standing.record, service.config.name);
  if (remaining.some((directive) => appliesToNode(directive, node))) return;
  updateUnreachablePeersAfterUnfreeze(engine, service);
  persistChanged(engine, service);
}

/**
 * Writes a directive that was learned from another node to the journal, so that every node's
 * journal has all directives.
 */
function journalPeerDirective(engine: Engine, {before, now}: DirectiveChange, from: string): void {
  const directive = (now ?? before)!;
  const {kind, service = null, node, info, version} = directive;
  const what = [kind, service, node === undefined ? null : `on ${node}`].filter(Boolean).join(' ');
  const isNew = before === null;
  const fate = isNew
    ? ''
    : now === null
      ? ' was lifted'
      : ` was lifted on ${now.except?.join(', ')}`;
  const why = cause('operator-order', `${what} requested by ${info.by}${fate}, as ${from} reports`);
  // A new directive is recorded like the command that issued it, and anything else as news from a
  // peer.
  const command = isNew ? commandOf(directive) : null;
  const data = {order: {kind, node: node ?? null, ...info, version}, from, isLifted: !isNew};
  if (command === null) record(engine, {kind: 'peer', service, cause: why, data});
  else
    record(engine, {kind: 'command', service, cause: why, data: {command, actor: info.by, from}});
}

/**
 * Returns the command that would issue this directive, or null for a `--keep`, which only the node
 * itself can issue.
 */
function commandOf({kind, service, node, info: freeze}: Directive): Command | null {
  const on = node ?? '*';
  if (kind === 'keep') return null;
  if (kind === 'confirm-dead') return {verb: kind, node: node!};
  if (kind === 'drain') return {verb: kind, freeze, on};
  if (service === undefined) {
    return {verb: 'freeze', scope: {kind: node === undefined ? 'cluster' : 'node'}, freeze, on};
  }
  if (kind === 'stop') return {verb: 'freeze-stop', service, freeze, on};
  return {verb: kind, scope: {kind: 'service', service}, freeze, on};
}
