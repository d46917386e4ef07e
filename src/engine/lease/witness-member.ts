/**
 * Builds `member`, the record that this node keeps about itself in the witness. Other nodes read
 * this record before they take over from this node, so it reaches even nodes that have never
 * received one of our heartbeats.
 */

import type {MemberEntry} from '../../arbitration/witness.ts';
import type {WitnessConfig} from '../../config/types.ts';
import {isDown} from '../../state/reports.ts';
import type {Engine} from '../../state/state.ts';
import {witnessExtraMs} from './last-node.ts';
import {announcedWatchdogMs} from '../guard/watchdog.ts';
import {isPositionWriteDue, storedPositions} from '../replication/stored-positions.ts';
import {storedReplication} from '../replication/stored-records.ts';

/**
 * Maximum length of the list `held` in the record. `held` names the services that would keep
 * running if this node's lease expired, such as frozen ones. If they do not fit into the list, the
 * record instead tells the peers to assume that all services of this node keep running.
 */
const heldMax = 64;

/**
 * Returns this node's current `member` record. Its field `life` is the incarnation, the number of
 * this run of the daemon.
 */
export function memberOf(engine: Engine, {ttlMs}: WitnessConfig): MemberEntry {
  // List the services that could fail over but would outlive our lease: those that are frozen
  // (alone, or with this node or the cluster), have failed to stop, or cannot be ended by the
  // guard, the process that enforces the lease.
  const held = engine.services
    .filter(({state, config}) => {
      const isNodeFrozen = engine.guard.announcedFreezeOrKeep?.isKeep === false;
      const isFrozen = state === 'FROZEN_START' || (isNodeFrozen && !isDown(state));
      const stays = isFrozen || state === 'STOP_FAILED' || engine.guard.unguarded.has(config.name);
      return stays && config.nodes.length > 1;
    })
    .map(({config}) => config.name)
    .sort();
  // If all other nodes have shut down, our services may run for `extraMs` beyond the lease.
  const extraMs = witnessExtraMs(engine);
  // `copies` holds the replication records, which say which replicas are up to date. An etcd that
  // is out of space still renews a lease, but refuses a renewal that also writes a changed
  // `member`. In that case, keep the replication records that it already has.
  const {write, rows} = engine.witness;
  const isFull = write.fault?.isRefused === true;
  const {copies = {}, confirmed = {}} = isFull
    ? (rows.get(engine.node)?.member ?? {})
    : {copies: storedReplication(engine), confirmed: storedPositions(engine)};
  return {
    life: engine.incarnation,
    ttlMs,
    watchdogMs: announcedWatchdogMs(engine),
    // `keeping` says that all our services may outlive the lease, as after `ha daemon stop --keep`.
    keeping: engine.leaving === 'keeping' || held.length > heldMax,
    held: held.length > heldMax ? [] : held,
    // The digest is empty while this node is switching to another configuration.
    config: engine.change.proposal?.decidedMs == null ? engine.config.digest : '',
    ...(extraMs > 0 && {extraMs}),
    ...(Object.keys(copies).length > 0 && {copies}),
    ...(Object.keys(confirmed).length > 0 && {confirmed}),
  };
}

/**
 * Returns true if the two records have the same content, so that no new write is needed. The
 * confirmed positions are ignored, because nothing waits for them to be stored.
 */
function isSameMember(left: MemberEntry, right: MemberEntry): boolean {
  return (
    left.life === right.life &&
    left.ttlMs === right.ttlMs &&
    left.watchdogMs === right.watchdogMs &&
    left.keeping === right.keeping &&
    left.config === right.config &&
    left.extraMs === right.extraMs &&
    JSON.stringify(left.copies) === JSON.stringify(right.copies) &&
    left.held.length === right.held.length &&
    left.held.every((name, index) => name === right.held[index])
  );
}

/** Returns true if the witness has everything that other nodes must know about this node. */
export function isMemberWritten(engine: Engine): boolean {
  const {config, witness} = engine;
  if (config.witness === null) return true;
  return (
    witness.written !== null && isSameMember(memberOf(engine, config.witness), witness.written)
  );
}

/** Returns this node's `member` record if it must be written now, and otherwise null. */
export function memberToWrite(engine: Engine): MemberEntry | null {
  const isDue = !isMemberWritten(engine) || isPositionWriteDue(engine);
  return isDue ? memberOf(engine, engine.config.witness!) : null;
}
