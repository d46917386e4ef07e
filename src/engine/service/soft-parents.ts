/** Holds a start back, for a limited time, while a service in `soft_parents` is coming up too. */

import {beginWaitMs, startsMs, tiesToParents, withAncestors} from '../../config/service/order.ts';
import type {ServiceConfig} from '../../config/types.ts';
import {no, type Refusal} from '../../ownership/refusal.ts';
import {upNode} from '../placement/relations.ts';
import {isAlive, isShut} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

/** For a service in START_READY that nothing else holds back. A dry run lets no time pass. */
export function awaitSoftParents(engine: Engine, service: ServiceRuntime): Refusal | null {
  if (engine.preparing === null) return null;
  const {nowMs, config} = engine;
  for (const {kind, parent} of tiesToParents(config.services, service.config.name)) {
    if (kind !== 'soft' || upNode(engine, parent.name) !== null) continue;
    const untilMs = expectedUntilMs(engine, parent, service.sinceMs);
    if (nowMs >= untilMs) continue;
    service.relativesDueMs = Math.min(untilMs, nowMs + config.timing.beatMs);
    return no('parent-first', `${parent.name} is in soft_parents, and starts first`);
  }
  return null;
}

/** A parent that could start, but does not, may itself wait for a parent. */
function expectedUntilMs(engine: Engine, parent: ServiceConfig, sinceMs: number): number {
  const mayStart = ({state}: Instance): boolean =>
    parent.orchestrate === 'ha' && (state === 'STOPPED' || state === 'UNKNOWN');
  if (!instancesOf(engine, parent).some((one) => isBusy(one) || mayStart(one))) return -Infinity;
  const line = withAncestors(engine.config.services, parent);
  const instances = line.flatMap((one) => instancesOf(engine, one));
  const changedMs = instances.reduce((latest, one) => Math.max(latest, one.sinceMs), sinceMs);
  const idleMs = instances.some(isBusy) ? Infinity : changedMs + beginWaitMs;
  return Math.min(idleMs, sinceMs + startsMs(line));
}

type Instance = Pick<ServiceRuntime, 'state' | 'sinceMs' | 'handTo'>;

function isBusy({state, handTo}: Instance): boolean {
  return handTo !== 0 || ['STOPPING', 'START_READY', 'STARTING'].includes(state);
}

/** Leaves out the nodes from which nothing is to be expected. */
function instancesOf(engine: Engine, {name, nodes}: ServiceConfig): readonly Instance[] {
  return nodes.flatMap((node): readonly Instance[] => {
    const peer = engine.peers.get(node);
    const one = peer === undefined ? engine.byName.get(name) : peer.claims.get(name);
    if (one === undefined) return [];
    return peer === undefined || (isAlive(peer) && (isBusy(one) || !isShut(peer))) ? [one] : [];
  });
}
