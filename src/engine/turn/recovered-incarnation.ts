/**
 * Raises this daemon's incarnation number if the peers remember a higher one for this node. The
 * incarnation identifies one run of a daemon and must grow with each start, or the peers discard
 * our heartbeats as old.
 *
 * It can be too low after the state directory was lost, because it is then derived from the date,
 * and the clock may be behind.
 */

import {cause, notice, record} from '../../state/emit.ts';
import type {Engine} from '../../state/state.ts';
import {remember} from '../../ownership/epoch.ts';

/**
 * Raises our incarnation if the peers remember a higher one for this node. It does so only after
 * the daemon with the higher incarnation has exited. Called at each heartbeat.
 */
export function raiseIncarnationIfBehind(engine: Engine): void {
  const raised = engine.peerView.incarnationToTake();
  if (raised === null) return;
  const before = engine.incarnation;
  const detail =
    `this daemon raises its start number from ${before} to ${raised}. Otherwise the ` +
    'other nodes would ignore this daemon, because they have already seen start number ' +
    `${raised - 1} from ${engine.node}. This node's clock may be behind. To check it, type: date`;
  const why = cause('duplicate-node', detail);
  record(engine, {kind: 'daemon', service: null, cause: why, data: {incarnation: raised, before}});
  notice(engine, 'warning', null, why);
  engine.incarnation = raised;
  engine.peerView.takeIncarnation(raised);
  // The peers' acknowledgements refer to our old incarnation, so they are discarded.
  for (const peer of engine.peers.values()) peer.ackSequence = 0;
  remember(engine, {life: raised});
  engine.announce = true;
}
