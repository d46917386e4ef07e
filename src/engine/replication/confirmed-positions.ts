/**
 * Collects and saves the confirmed positions of replicated databases, by which their drivers
 * recognize restored data (replica/position.ts). The engine compares no data with
 * them. A position travels with the replication record:
 * 1. The primary's driver reports it in a probe, and the primary adds the epoch of its record.
 * 2. Each node sends the newest position that it knows in its regular heartbeats, and so in its
 *    slots on the stores.
 * 3. A node adopts a position from the same heartbeat as the record. It therefore knows the
 *    position as soon as that report has ended its doubts about the record.
 *
 * For example, the whole machine of the primary node1 is restored from a snapshot. Its daemon must
 * hear from node2, or read what node2 has stored, before it may promote anything. That report has a
 * later position than node1's data, so node1's driver bars the promotion.
 *
 * On a busy database the position changes with every probe. A change therefore causes no heartbeat,
 * no journal record and, while there is a primary, no evaluation of the service.
 */

import type {ConfirmedPosition} from '../../replica/position.ts';
import {confirmedPositionField} from '../../replica/record-field.ts';
import {isRival, type ReplicationRecord, namesNode} from '../../replica/record.ts';
import {readOrNull} from '../../base/common/fields.ts';
import {hashName} from '../../base/common/hash.ts';
import {isVacant, primaryRid} from '../../replica/roles.ts';
import type {ResourceProbe} from '../../failover/types.ts';
import type {PositionReport} from '../../heartbeat/types.ts';
import {isDown} from '../../state/reports.ts';
import {persistChanged} from '../../state/emit.ts';
import {trackedInstances} from '../../state/positions.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';

/**
 * Adopts the positions in the results of a probe, or of the check that ends a start or stop. They
 * count only while the service is active here, and the newest record is this node's own.
 */
export function noteOwnPositions(
  engine: Engine,
  service: ServiceRuntime,
  results: readonly ResourceProbe[],
): void {
  const {record} = service.replica;
  const isActive = !isDown(service.state) && !['UNKNOWN', 'START_READY'].includes(service.state);
  // Version 0 marks a record that was not made by a running primary.
  if (!isActive || record?.writer !== engine.node || record.version === 0) return;
  adoptPositions(engine, service, record, (rid) => {
    const {confirmed, state} = results.find((one) => one.rid === primaryRid(rid)) ?? {};
    // Until the promotion has succeeded, a position can only stem from an earlier epoch.
    if (confirmed === undefined || (service.state === 'STARTING' && state !== 'up')) return null;
    return readOrNull(confirmedPositionField, {...confirmed, epoch: record.epoch});
  });
}

/** Adopts the positions in a peer's heartbeat. `record` is the one in the same report. */
export function hearPositions(
  engine: Engine,
  service: ServiceRuntime,
  record: ReplicationRecord,
  reports: readonly PositionReport[],
): void {
  const positionOf = (rid: string): ConfirmedPosition | undefined =>
    reports.find(({instance}) => instance === hashName(rid))?.position;
  adoptPositions(engine, service, record, positionOf);
}

/**
 * Adopts the positions that were reported together with `record`. Call this AFTER that record has
 * been adopted, if it is newer.
 */
function adoptPositions(
  engine: Engine,
  service: ServiceRuntime,
  record: ReplicationRecord,
  positionOf: (rid: ResourceProbe['rid']) => ConfirmedPosition | null | undefined,
): void {
  const {replication, config, replica, ready} = service;
  // Two primaries of one epoch have separate histories, so their offsets cannot be compared.
  if (isRival(record, replica.record)) return;
  const before = replication.positions;
  for (const rid of trackedInstances(config)) {
    const position = positionOf(rid) ?? null;
    if (position === null) continue;
    const isHeld = position.epoch === record.epoch && namesNode(record, engine.node);
    replication.positions = replication.positions.with(config, {rid, position, isHeld});
  }
  if (replication.positions === before) return;
  const {unsavedPositions} = engine.marking;
  if (!unsavedPositions.includes(service)) unsavedPositions.push(service);
  // The evaluation withdraws this node's bid, and has the drivers check their data again.
  if (ready.election !== undefined && isVacant(ready.election.roles)) markDirty(engine, service);
}

/**
 * Saves the positions that have changed in this step. Nothing waits for that write, because a saved
 * position may lag behind. Call this LAST in a step, so that any other change of the service has
 * already been given a write that the step's decisions do wait for.
 */
export function savePositions(engine: Engine): void {
  for (const service of engine.marking.unsavedPositions.splice(0)) {
    if (engine.byName.get(service.config.name) === service)
      persistChanged(engine, service, {isUnawaited: true});
  }
}
