/** Finds out whether the instances on this node can serve readers: see placement/standbys.ts. */

import {standbysOf} from '../../config/options/placement.ts';
import {weakestOf} from '../../base/common/readiness.ts';
import type {Part} from '../../base/common/roles.ts';
import {plainStates} from '../../base/common/words.ts';
import {countsAtAll} from '../../failover/merge-probes.ts';
import {wakeRelated} from '../placement/relations.ts';
import {isDead} from '../resources/dead-resources.ts';
import {probesOfPart} from '../resources/stray-primary.ts';
import {isDown} from '../../state/claims.ts';
import type {Election} from '../../state/readiness.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

/** A standby misses its primary before the heartbeats do. So a fault counts after so many. */
const deadTimes = 2;

/** Returns true if readers may come here. Only a service that another one names is checked. */
export function tendStandby(engine: Engine, service: ServiceRuntime, election: Election): boolean {
  const {config, ready, state} = service;
  const isNamed = engine.services.some((one) =>
    standbysOf(one.config.placement).includes(config.name),
  );
  if (!isNamed) return false;
  const probesOf = (part: Part) => probesOfPart(service, part).filter(countsAtAll);
  const instances = probesOf('instance');
  const checks = instances.flatMap(({rid}) => ready.answers.get(rid)?.check ?? []);
  // Without a primary there is nothing to keep up with.
  const forReaders = checks.filter(({isMendedByMove}) => isMendedByMove !== true);
  const weakest = election.roles.primary === null ? null : weakestOf(forReaders);
  const fault = weakest?.word === 'behind' ? null : weakest;
  const before = election.standby;
  const faultSinceMs = fault === null ? null : (before.faultSinceMs ?? engine.nowMs);
  const countsMs = (faultSinceMs ?? Infinity) + deadTimes * engine.config.timing.deadMs;
  const lasting = ready.beganMs >= countsMs ? fault : null;
  if (lasting === null && ready.asked === null) ready.dueMs = Math.min(ready.dueMs, countsMs);
  const dead = instances.find(isDead);
  const end =
    (isDown(state) || state === 'UNKNOWN' || state === 'START_READY'
      ? null
      : `it is ${plainStates(state)}`) ??
    (dead && `${dead.rid} does not run`) ??
    (lasting && `${lasting.about}: ${lasting.detail}`);
  election.standby = {faultSinceMs, end};
  if ((end === null) !== (before.end === null)) wakeRelated(engine, config.name);
  const isUp =
    instances.every((one) => one.state === 'up') &&
    probesOf('primary').every((one) => one.state === 'down');
  const isMeasured = checks.length > 0 && checks.length === instances.length;
  return isDown(state) && end === null && isUp && isMeasured && weakest === null;
}
