/** The readiness of each node for a service, as the status shows it. */

import type {NodeName} from '../../base/common/ids.ts';
import {holdsMove, weakestOf, type AgedCheck} from '../../base/common/readiness.ts';
import {readyOn} from '../placement/ready-nodes.ts';
import {startChecks} from '../readiness/checks.ts';
import {lacksProof, meansAgainst, proofChecks} from '../readiness/proofs.ts';
import {isActiveHere, needsMove} from '../readiness/report.ts';
import {isAlive} from '../../state/peer.ts';
import {heardChecks} from '../../state/readiness.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {claimOf, type Engine} from '../../state/state.ts';
import type {InstanceView} from '../../state/view.ts';
import {isRoleCheck} from './role-view.ts';

/** Checks that have all passed are only listed `inFull`, to keep a large status small. */
export function readinessView(
  engine: Engine,
  service: ServiceRuntime,
  {node, inFull}: {readonly node: NodeName; readonly inFull: boolean},
): Pick<InstanceView, 'readiness'> {
  const peer = engine.peers.get(node);
  const state = peer === undefined ? service.state : claimOf(service, peer)?.state;
  const claim = readyOn(engine, service, node);
  if (claim === null || state === undefined || isActiveHere({state})) return {};
  if (service.config.nodes.length < 2 || (peer !== undefined && !isAlive(peer))) return {};
  // The other nodes have forgotten a removed service, so their last word about it is stale.
  if (service.config.removed === true) return {};
  const startWord = claim.word;
  const isUnproven =
    peer === undefined && lacksProof(engine, service, (one) => meansAgainst(engine, one));
  const isHindered =
    peer === undefined ? isUnproven || needsMove(engine, service) : claim.isUnproved;
  const {beganMs} = service.ready;
  const age = peer === undefined && beganMs > -Infinity && {ageMs: engine.nowMs - beganMs};
  if (startWord === 'ready' && !isHindered && !inFull) {
    const checks = peer === undefined ? ownCopies(engine, service) : [];
    return {readiness: {word: startWord, startWord, ...age, why: null, checks}};
  }
  const heard = service.ready.heard.get(node);
  const checks =
    heard === undefined
      ? [...startChecks(engine, service), ...proofChecks(engine, service)]
      : heardChecks(heard, engine.nowMs).filter((one) => !isRoleCheck(one));
  // A proof that fails does not count if another one replaces it. Only that node knows for sure.
  const isCopy = checks.some(({isMendedByMove}) => isMendedByMove === true);
  const proofsCount = peer === undefined ? isUnproven : isHindered && !isCopy;
  const counted = checks.filter(({isProof}) => proofsCount || isProof !== true);
  const why = weakestOf(counted);
  const hindrance = weakestOf(counted.filter((one) => !holdsMove(one)))?.word ?? 'not-ready';
  const word =
    weakestOf([{word: startWord}, {word: isHindered ? hindrance : 'ready'}])?.word ?? 'ready';
  return {readiness: {word, startWord, ...age, why, checks}};
}

/** A copy that is ready may still lack something, which the metrics show. */
function ownCopies({nowMs}: Engine, {ready}: ServiceRuntime): readonly AgedCheck[] {
  return [...ready.answers.values()]
    .filter(({check}) => check.copy !== undefined)
    .map(({check, atMs}) => ({...check, ageMs: nowMs - atMs}));
}
