/**
 * Decides which confirmed positions (confirmed-positions.ts) this node stores in the witness, and
 * when. Each write creates a revision, which an etcd keeps until it is compacted. The positions
 * therefore accompany the writes that happen anyway, and only the primary's node adds further ones.
 */

import type {MemberEntry} from '../../arbitration/witness.ts';
import {isLaterPosition} from '../../base/common/confirmed-position.ts';
import {isDown} from '../../state/reports.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {entryCharsMax, storedReplication} from './stored-records.ts';

/** While a primary runs, its advancing position is written to the witness once in this many ms. */
export const storePositionEveryMs = 60_000;

type StoredPositions = NonNullable<MemberEntry['confirmed']>;

/** Returns the positions for this node's entry. They get only the room that the records leave. */
export function storedPositions(engine: Engine): StoredPositions {
  const stored: Record<string, StoredPositions[string]> = {};
  const services = engine.services.filter(
    ({replication}) => replication.positions.known !== undefined,
  );
  if (services.length === 0) return stored;
  const records = storedReplication(engine);
  let chars = JSON.stringify(records).length;
  for (const {replication, config} of services) {
    if (records[config.name]?.record === undefined) continue;
    const known = Object.entries(replication.positions.known!);
    const entry = Object.fromEntries(known.map(([rid, {confirmed}]) => [rid, confirmed]));
    chars += config.name.length + JSON.stringify(entry).length;
    if (chars <= entryCharsMax) stored[config.name] = entry;
  }
  return stored;
}

/**
 * Returns true if this node's entry should be written only for the sake of a position. The first
 * position of an epoch and the last one of a stopped primary are written at once.
 */
export function isPositionWriteDue(engine: Engine): boolean {
  const {witness, nowMs} = engine;
  // An etcd that is out of space refuses a renewal that includes a write.
  if (witness.lease.id === null || (witness.fault ?? witness.write.fault) !== null) return false;
  const own = engine.services.filter(
    ({replication, replica}) =>
      replication.positions.known !== undefined && replica.record?.writer === engine.node,
  );
  if (own.length === 0) return false;
  const wanted = storedPositions(engine);
  const {atMs, positions: sent} = witness.positionsSent;
  const isPauseOver = nowMs >= atMs + storePositionEveryMs;
  // A write that has failed is repeated only after the pause.
  const known = isPauseOver ? witness.written?.confirmed : sent;
  const isDue = ({config: {name}, state}: ServiceRuntime): boolean =>
    Object.entries(wanted[name] ?? {}).some(([rid, position]) => {
      const stored = known?.[name]?.[rid];
      if (!isLaterPosition(position, stored)) return false;
      return isPauseOver || isDown(state) || position.epoch !== stored?.epoch;
    });
  return own.some(isDue);
}
