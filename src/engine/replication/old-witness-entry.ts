/**
 * Reads the replication records of a peer that runs release 0.6, and so has an entry on the witness
 * in place of a slot (daemon/migration/witness-entries.ts).
 */

import type {OldWitnessEntry} from '../../arbitration/witness.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';
import {adoptIfNewer} from './adopt-records.ts';

/** Adopts the records in the entry, if they are newer than ours. */
export function adoptOldEntry(engine: Engine, peer: PeerRuntime, entry: OldWitnessEntry): void {
  for (const {name, record, isStarting} of entry.services) {
    const service =
      engine.byName.get(name as ServiceName) ?? engine.byOldName.get(name as ServiceName);
    if (service === undefined || service.replication.sent === null) continue;
    if (record !== null) adoptIfNewer(engine, service, record, {});
    // The entry stands in for the report of a peer that has sent no heartbeat yet, unless the peer
    // was starting the service, and so may have a newer record.
    if (peer.incarnation > 0) continue;
    if (isStarting) service.replication.heard.delete(peer.name);
    else service.replication.heard.set(peer.name, {record, isUnsure: false, follows: false});
  }
}
