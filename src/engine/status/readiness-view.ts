/** The readiness of each node for a service, as the status shows it. */

import type {NodeName} from '../../kernel/ids.ts';
import {weakestOf, type AgedCheck} from '../../kernel/readiness.ts';
import {readyOn} from '../placement/ready-nodes.ts';
import {startChecks} from '../readiness/checks.ts';
import {isAlive} from '../state/peer.ts';
import {heardChecks} from '../state/readiness.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {claimOf, type Engine} from '../state/state.ts';
import type {InstanceView} from '../state/view.ts';

const active = new Set(['STARTING', 'STARTED', 'FROZEN_START', 'STOPPING']);

/** Checks that have all passed are only listed `inFull`, to keep a large status small. */
export function readinessView(
  engine: Engine,
  service: ServiceRuntime,
  {node, inFull}: {readonly node: NodeName; readonly inFull: boolean},
): Pick<InstanceView, 'readiness'> {
  const peer = engine.peers.get(node);
  const state = peer === undefined ? service.state : claimOf(service, peer)?.state;
  const claim = readyOn(engine, service, node);
  if (claim === null || state === undefined || active.has(state)) return {};
  if (service.config.nodes.length < 2 || (peer !== undefined && !isAlive(peer))) return {};
  const word = claim.isUnproved ? 'not-ready' : claim.word;
  const {beganMs} = service.ready;
  const age = peer === undefined && beganMs > -Infinity && {ageMs: engine.nowMs - beganMs};
  const found = {word, startWord: claim.word, ...age};
  if (word === 'ready' && !inFull) {
    const checks = peer === undefined ? ownCopies(engine, service) : [];
    return {readiness: {...found, why: null, checks}};
  }
  const heard = service.ready.heard.get(node);
  const checks =
    heard === undefined ? startChecks(engine, service) : heardChecks(heard, engine.nowMs);
  return {readiness: {...found, why: weakestOf(checks), checks}};
}

/** A copy that is ready may still lack something, which the metrics show. */
function ownCopies({nowMs}: Engine, {ready}: ServiceRuntime): readonly AgedCheck[] {
  return [...ready.answers.values()]
    .filter(({check}) => check.copy !== undefined)
    .map(({check, atMs}) => ({...check, ageMs: nowMs - atMs}));
}
