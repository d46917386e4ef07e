/**
 * Keeps a standby out of a new replication record until its daemon has received the current one.
 *
 * A new daemon that learns of a record which lists its node, but which does not directly follow its
 * saved record, assumes that its state directory was restored from a backup. The standby may then
 * have been promoted and have forgotten that, so no node starts the service without `--force`. The
 * primary must therefore never create such a gap itself.
 *
 * For example, the daemon on node2 is down and has saved version 2. Its database disconnects, so
 * version 3 drops node2. When the database has caught up again, version 4 would list node2, whose
 * next daemon would then look restored. So the primary keeps version 3 until node2 repeats it. This
 * is safe, because a record that lists fewer replicas permits fewer promotions.
 */

import {
  allOf,
  isSameSyncSet,
  type ReplicationRecord,
  type SyncSet,
  isSameRecord,
} from '../../replica/record.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {schemeOf} from '../../state/service.ts';

/**
 * Returns the synchronous set for the successor of `record`, which the primary on this node has
 * written. `reported` is the synchronous set that the drivers guarantee.
 */
export function syncSetWithoutGaps(
  service: ServiceRuntime,
  {record, reported}: {readonly record: ReplicationRecord; readonly reported: SyncSet},
): SyncSet {
  if (schemeOf(service)!.kind !== 'awaited' || isSameSyncSet(reported, record)) return reported;
  const informed = reported.copies.filter((node) =>
    isSameRecord(record, service.replication.heard.get(node)?.record),
  );
  if (informed.length === reported.copies.length) return reported;
  // Each replica that is left out may be one of those that have acknowledged a write.
  const acks = reported.acks - (reported.copies.length - informed.length);
  const reduced = acks > 0 ? {copies: informed, acks} : allOf([]);
  // If the drivers only want to add replicas, the current record stays. It remains true, because a
  // driver never waits for less than the record says.
  const isAddition =
    reported.acks >= record.acks && record.copies.every((node) => reported.copies.includes(node));
  const syncSet = isAddition ? {copies: record.copies, acks: record.acks} : reduced;
  // Only a new report may add the other replicas. A driver that is given this set may stop waiting
  // for them, so the present report may no longer be true when they repeat the record.
  const {reports} = service.replication;
  for (const rid of reports.keys()) reports.set(rid, syncSet);
  return syncSet;
}
