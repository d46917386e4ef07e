/**
 * Lets `ha restart` wait for one request to the witness. If a peer's lease has expired, a start
 * needs this node's takeover claim against that peer. The claim is written only on demand, so it is
 * usually missing when the command arrives, and exists a few milliseconds later.
 */

import {TurnEvidence} from '../../ownership/evidence.ts';
import {checkPeersAllowStart} from '../../ownership/instance.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine, Preparation} from '../../state/state.ts';
import {beginPhase, type Move} from './preparations.ts';

/** If the witness has not accepted the claim after this many ms, the restart is refused. */
const waitMsMax = 5_000;

/** Returns true if a start waits for a takeover claim. The check also requests that claim. */
export function awaitsWitness(engine: Engine, service: ServiceRuntime): boolean {
  if (engine.config.witness === null) return false;
  const passed = checkPeersAllowStart({engine, service, reading: new TurnEvidence(engine)});
  if (passed.ok || passed.cause.reason !== 'arbiter-wait' || passed.waitMs != null) return false;
  // The witness accepts no claim against a peer that still holds its lease (`present`).
  return [...engine.peers.values()].some(
    (peer) => !isAlive(peer) && (engine.witness.rows.get(peer.name)?.present ?? null) === null,
  );
}

/** Begins the wait in `engine.preparing`. Returns false if there is nothing to wait for. */
export function beginWaitForWitness(
  engine: Engine,
  service: ServiceRuntime,
  restart: Move,
): boolean {
  if (engine.isDryRun || !awaitsWitness(engine, service)) return false;
  beginPhase(engine, restart, 'witness');
  return true;
}

/** Returns true while a waiting restart can still get its claim in time. */
export function keepsWaitingForWitness(engine: Engine, {command, sinceMs}: Preparation): boolean {
  const service = 'service' in command ? engine.byName.get(command.service) : undefined;
  if (service === undefined || engine.nowMs - sinceMs >= waitMsMax) return false;
  return awaitsWitness(engine, service);
}
