/**
 * Describes, for the status, whether each passive node is ready to take a service over.
 *
 * Readiness has two aspects, each rated as `ready`, `unknown`, `behind` or `not-ready`. `startWord`
 * says whether the node could start the service, as in a switchover. `word` also considers whether
 * it could do so after a failure of the active node. Such a takeover requires a *proof* that the
 * failed node has stopped the service, which a working fence device or lease can provide.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {canBlockSwitchover, weakestOf, type AgedCheck} from '../../base/common/readiness.ts';
import {readyOn} from '../placement/ready-nodes.ts';
import {readinessChecksOf} from '../readiness/checks.ts';
import {lacksProof, meansAgainst, proofChecks} from '../readiness/proofs.ts';
import {isActiveHere, isOnlyTakeoverHindered} from '../readiness/report.ts';
import {isAlive} from '../../state/peer.ts';
import {heardChecks} from '../../state/readiness.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import type {InstanceView} from '../../state/view-services.ts';
import {isRoleCheck} from './role-view.ts';

/**
 * Returns the readiness of `node`, or `{}` if the node is not a reachable passive node that has
 * reported one. If all its checks have passed, they are listed only with `inFull`, to keep the
 * status of a large cluster small.
 */
export function readinessView(
  engine: Engine,
  service: ServiceRuntime,
  {node, inFull}: {readonly node: NodeName; readonly inFull: boolean},
): Pick<InstanceView, 'readiness'> {
  const peer = engine.peers.get(node);
  // `peer` is undefined for this node itself.
  const state = peer === undefined ? service.state : reportOf(service, peer)?.state;
  const reported = readyOn(engine, service, node);
  if (reported === null || state === undefined || isActiveHere({state})) return {};
  if (service.config.nodes.length < 2 || (peer !== undefined && !isAlive(peer))) return {};
  // The other nodes have forgotten a removed service, so their last reports on it are stale.
  if (service.config.removed === true) return {};
  // Find out whether something would hinder a takeover but not a switchover: a missing proof, or a
  // replica that is behind. This node computes that for itself, while a peer reports either cause
  // with the one flag `isUnproved`.
  const startWord = reported.word;
  const lacksProofHere =
    peer === undefined && lacksProof(engine, service, (one) => meansAgainst(engine, one));
  const isTakeoverHindered =
    peer === undefined
      ? lacksProofHere || isOnlyTakeoverHindered(engine, service)
      : reported.isUnproved;
  const {beganMs} = service.ready;
  const age = peer === undefined && beganMs > -Infinity && {ageMs: engine.nowMs - beganMs};
  if (startWord === 'ready' && !isTakeoverHindered && !inFull) {
    const checks = peer === undefined ? ownCopies(engine, service) : [];
    return {readiness: {word: startWord, startWord, ...age, why: null, checks}};
  }
  // There is no received report for this node itself, so its checks are computed.
  const heard = service.ready.heard.get(node);
  const checks =
    heard === undefined
      ? [...readinessChecksOf(engine, service), ...proofChecks(engine, service)]
      : heardChecks(heard, engine.nowMs).filter((one) => !isRoleCheck(one));
  // A failed check of one proof does not count if another proof can replace it. Only the node
  // itself knows that for sure. A peer is assumed to lack a proof if its takeover is hindered, and
  // no fault of its replica that a switchover would fix (`isMendedByMove`) explains that.
  const isReplicaAtFault = checks.some(({isMendedByMove}) => isMendedByMove === true);
  const proofsCount = peer === undefined ? lacksProofHere : isTakeoverHindered && !isReplicaAtFault;
  const counted = checks.filter(({isProof}) => proofsCount || isProof !== true);
  const why = weakestOf(counted);
  // The overall result is the worse of `startWord` and the checks on which only a takeover depends.
  const hindrance =
    weakestOf(counted.filter((one) => !canBlockSwitchover(one)))?.word ?? 'not-ready';
  const word =
    weakestOf([{word: startWord}, {word: isTakeoverHindered ? hindrance : 'ready'}])?.word ??
    'ready';
  return {readiness: {word, startWord, ...age, why, checks}};
}

/**
 * Returns this node's checks of its replicas. They are always included, because a replica that is
 * ready may still lag, and the metrics show that lag.
 */
function ownCopies({nowMs}: Engine, {ready}: ServiceRuntime): readonly AgedCheck[] {
  return [...ready.answers.values()]
    .filter(({check}) => check.copy !== undefined)
    .map(({check, atMs}) => ({...check, ageMs: nowMs - atMs}));
}
