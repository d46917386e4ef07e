/**
 * Holds a promotion back until the instances have been measured without a primary. Placement then
 * prefers the highest score (placement/ready-nodes.ts). This permits nothing.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {livingPeers} from '../../ownership/start-request.ts';
import {no, ours, type Refusal} from '../../ownership/refusal.ts';
import {handedBy, lastOwner} from '../../ownership/epoch.ts';
import {isCandidate} from '../placement/candidates.ts';
import type {Election} from '../../state/readiness.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {claimOf, type Engine} from '../../state/state.ts';

export function electionRefusal(engine: Engine, service: ServiceRuntime): Refusal | null {
  const {ready, ordered, state, handTo} = service;
  const {election} = ready;
  if (election === undefined || handTo !== 0 || ordered.isForced) return null;
  if (election.bids.get(engine.node)?.isFinal !== true) {
    return no('waiting-for-probe', 'the instance on this node is being started or checked');
  }
  if (election.bar !== null) return ours(no('not-promotable', election.bar));
  const isChosen =
    ordered.kind !== null || state === 'START_READY' || handedBy(engine, service) !== null;
  return isChosen ? null : awaitOthers(engine, service, election);
}

function awaitOthers(engine: Engine, service: ServiceRuntime, election: Election): Refusal | null {
  election.waitsSinceMs ??= engine.nowMs;
  for (const peer of livingPeers(engine, service)) {
    if (!isCandidate(engine, service, peer)) continue;
    if (claimOf(service, peer)?.state === 'START_READY') {
      return no('better-placed-peer', `${peer.name} is about to be promoted`);
    }
    const waitMs = election.waitsSinceMs + patienceMs(engine, service, peer.name) - engine.nowMs;
    if (election.bids.get(peer.name)?.isFinal === true || waitMs <= 0) continue;
    const detail = `the instance on ${peer.name} is being started or checked, and may be better`;
    return {...no('waiting-for-probe', detail), waitMs};
  }
  return null;
}

/** The last primary has the newest data, so its whole start is awaited. At first any node may. */
function patienceMs(engine: Engine, service: ServiceRuntime, node: NodeName): number {
  const mayLead = service.epoch === 0 || lastOwner(engine, service) === node;
  return service.config.resources
    .filter(({part}) => part === 'instance')
    .reduce((sumMs, {startMs, probeMs}) => sumMs + probeMs + (mayLead ? startMs : 0), 0);
}
