/**
 * Exchanges and saves the promise to store the replication record before continuing without a peer.
 * ownership/store-promise.ts explains the promise and numbers its steps.
 */

import {usesStorePromise} from '../../ownership/store-promise.ts';
import {persistChanged} from '../../state/emit.ts';
import type {Input} from '../../state/inputs.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {announceService, hasReceivedStates} from '../../state/reports.ts';
import {otherNodes, updateReplicaReport} from './replica-reports.ts';
import type {HeardReplica} from '../../replica/facts.ts';
import {namesNode} from '../../replica/record.ts';

interface Arrived {
  readonly peer: PeerRuntime;
  readonly report: HeardReplica | undefined;
  /** True if the report was certainly sent after this daemon started. */
  readonly isCurrent: boolean;
}

/**
 * Handles the promise and the reliance that a peer announces. Call this for each of its reports,
 * after the record in that report has been adopted.
 */
export function hearStorePromise(engine: Engine, service: ServiceRuntime, arrived: Arrived): void {
  const {peer, report, isCurrent} = arrived;
  const {storePromise: promise, sent} = service.replication;
  if (!usesStorePromise(engine, service) || !service.config.nodes.includes(peer.name)) return;
  if (report?.storesFirst !== true) promise.promisedBy.delete(peer.name);
  else if (isCurrent) promise.promisedBy.add(peer.name);
  // Our saved record must be the newest one from the moment at which we begin to rely on the peers.
  const mayRely =
    otherNodes(engine, service).every((node) => promise.promisedBy.has(node)) &&
    !service.replica.mayHaveMissed();
  if (mayRely || report?.storesFirst !== true) setReliance(engine, service, mayRely);
  // The peer's report releases this node only if the peer had received our withdrawal by then.
  const knowsWithdrawal =
    sent !== null &&
    sent.word.storesFirst !== true &&
    hasReceivedStates(engine, peer, sent.sequence);
  if (!isCurrent || !knowsWithdrawal || report?.reliesOnStore === true) return;
  if (!promise.releasedBy.has(peer.name)) markDirty(engine, service);
  promise.releasedBy.add(peer.name);
}

/**
 * Saves whether this node relies on its peers' promises. A new reliance is announced at once,
 * because the next heartbeat acknowledges the report that contained the promise.
 */
function setReliance(engine: Engine, service: ServiceRuntime, isRelied: boolean): void {
  const promise = service.replication.storePromise;
  if (promise.isRelied === isRelied) return;
  promise.isRelied = isRelied;
  promise.mayBeSaved = true;
  promise.awaitedWrite = null;
  persistChanged(engine, service);
  if (updateReplicaReport(engine, service)) announceService(engine, service);
  markDirty(engine, service);
}

/**
 * Asks to be told when the end of a reliance has reached this node's disk. Call this whenever the
 * service is evaluated. After a failure of the state directory, the write is requested again.
 */
export function saveEndOfReliance(engine: Engine, service: ServiceRuntime): void {
  const promise = service.replication.storePromise;
  if (!usesStorePromise(engine, service)) return setReliance(engine, service, false);
  if (engine.storageFault !== null) promise.awaitedWrite = null;
  const isDue = promise.mayBeSaved && !promise.isRelied && promise.awaitedWrite === null;
  if (!isDue || engine.storageFault !== null) return;
  promise.awaitedWrite = promise.writeCount += 1;
  // Write the state again, so that the confirmation depends on a write in this very step.
  service.persisted = '';
  persistChanged(engine, service);
  engine.out.push({type: 'confirm-saved', service: service.config.name, id: promise.awaitedWrite});
}

/** Stops announcing a reliance whose end is now on this node's disk. */
export function onSaved(engine: Engine, saved: Input & {readonly type: 'saved'}): void {
  const promise = engine.byName.get(saved.service)?.replication.storePromise;
  if (promise?.awaitedWrite !== saved.id) return;
  promise.awaitedWrite = null;
  promise.mayBeSaved = false;
}

/**
 * Notes which peers the store already shows to be out of date. They cannot start on its evidence,
 * so later records need not be stored for their sake. A peer stays excluded only through
 * consecutive records, because a record that this node has missed may have named it.
 */
export function noteExcludedPeers(engine: Engine, service: ServiceRuntime): void {
  const {sent, storePromise} = service.replication;
  const {record} = service.replica;
  if (record === null) return;
  const {nodes: before, version} = storePromise.excluded;
  const stays = record.version <= version + 1 ? before : [];
  const candidates = sent?.stored === 'yes' ? otherNodes(engine, service) : stays;
  const nodes = candidates.filter((node) => !namesNode(record, node));
  storePromise.excluded = {nodes, version: record.version};
}
