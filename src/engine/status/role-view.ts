/**
 * Determines, for the status, whether each node is the primary or a standby of a service with a
 * promotable resource. A node reads its own role from its last probe, and sends it to the others as
 * an additional entry among its readiness checks.
 *
 * The field `word` has two meanings here. In a `RoleView` it is the role: `primary`, `standby`,
 * `changing`, `down` or `unknown`. In a readiness check or report it is the result, such as
 * `ready`, `behind` or `n/a`.
 *
 * A promotable resource is configured as two *parts*: `instance` is up while the program runs in
 * either role, and `primary` is up while it is promoted.
 */

import type {AgedCheck} from '../../base/common/readiness.ts';
import {hasRoles, type Part} from '../../replica/roles.ts';
import {isUpState} from '../placement/relations.ts';
import {isDead} from '../resources/dead-resources.ts';
import {isAlive, isOff, type PeerRuntime} from '../../state/peer.ts';
import {heardChecks} from '../../state/readiness.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {InstanceView, RoleView} from '../../state/view-services.ts';

/** The subject under which the role appears among the readiness checks. */
const about = 'role';
/** The age at which a peer's reported role is stale. Its checks are fetched every few seconds. */
const reportAgeMsMax = 15_000;

/** Returns true for the entry that carries a role rather than the result of a real check. */
export const isRoleCheck = (check: AgedCheck): boolean => check.about === about;

/**
 * Returns the readiness entry that carries this node's role in `detail`, and a standby's lag in
 * `copy.lacks`. The entry's result is `n/a`, so it influences no decision.
 */
export function roleChecks(service: ServiceRuntime): readonly AgedCheck[] {
  if (!hasRoles(service.config)) return [];
  const {word, lag} = ownRole(service);
  const copy = lag !== undefined && {copy: {writer: null, isWhole: null, lacks: lag}};
  return [{about, word: 'n/a', detail: word, ageMs: 0, ...copy}];
}

/** Returns the role of the service's instance on one node, or `{}` if the service has no roles. */
export function roleView(
  engine: Engine,
  service: ServiceRuntime,
  instance: InstanceView,
): Pick<InstanceView, 'role'> {
  if (!hasRoles(service.config)) return {};
  const {node, state} = instance;
  if (state === 'STARTING' || state === 'STOPPING') return {role: {word: 'changing'}};
  const peer = engine.peers.get(node);
  if (peer !== undefined) return {role: peerRole(engine, service, peer, instance)};
  return {role: ownRole(service)};
}

/**
 * Returns this node's role. If it has several standby instances, the one that lags most is shown.
 */
function ownRole(service: ServiceRuntime): RoleView {
  const word = probedRole(service);
  const {archive} = service.probe?.resources.find((one) => one.replica?.archive)?.replica ?? {};
  if (word === 'primary' && archive !== undefined) return {word, archive};
  // Collect the lag of each replicating resource. Null stands for an unknown lag, which counts as
  // the largest.
  const lags = (service.probe?.resources ?? []).flatMap(({replica}) => {
    if (replica === undefined) return [];
    const {lagBytes: bytes, lagMs: ms} = replica;
    if ((bytes ?? ms) === undefined) return [null];
    return [{...(bytes !== undefined && {bytes}), ...(ms !== undefined && {ms})}];
  });
  if (word !== 'standby' || lags.length === 0) return {word};
  const size = (lag: RoleView['lag']): number => (lag ? (lag.bytes ?? lag.ms ?? 0) : Infinity);
  return {word, lag: lags.reduce((worst, one) => (size(one) > size(worst) ? one : worst))};
}

/** Returns the name of this node's role, as its last probe shows it. */
function probedRole({state, sinceMs, probe, probeAtMs, config}: ServiceRuntime): RoleView['word'] {
  const probesOf = (part: Part) =>
    config.resources
      .filter((one) => one.part === part && !one.disabled)
      .map(({rid}) => probe?.resources.find((one) => one.rid === rid));
  const areAll = (part: Part, wanted: 'up' | 'down'): boolean =>
    probesOf(part).every((one) => one?.state === wanted);
  // A probe is current if it is not older than the service's last change of state.
  const isCurrent = (probeAtMs ?? -Infinity) >= sinceMs;
  // There has been no probe since the start, but the start itself has verified each resource.
  if (isUpState(state) && !isCurrent) return 'primary';
  if (probesOf('instance').some((one) => one !== undefined && isDead(one))) return 'down';
  if (!areAll('instance', 'up')) return 'unknown';
  if (areAll('primary', 'down')) return 'standby';
  return isCurrent && areAll('primary', 'up') ? 'primary' : 'unknown';
}

/** Returns a peer's role from its recent report, or else infers the role from its heartbeats. */
function peerRole(
  {nowMs}: Engine,
  {ready}: ServiceRuntime,
  peer: PeerRuntime,
  {state, stateAgeMs}: InstanceView,
): RoleView {
  if (!isAlive(peer)) return {word: isOff(peer) ? 'down' : 'unknown'};
  // Use the peer's checks only if they are recent, and arrived after its last change of state.
  const heard = ready.heard.get(peer.name);
  const isCurrent =
    heard !== undefined && nowMs - heard.atMs <= Math.min(reportAgeMsMax, stateAgeMs);
  const checks = isCurrent ? heardChecks(heard, nowMs) : [];
  const {detail: role, copy} = checks.find(isRoleCheck) ?? {};
  if (role === 'standby') return {word: role, ...(copy && {lag: copy.lacks})};
  if (role === 'primary' || role === 'down') return {word: role};
  if (role !== undefined) return {word: 'unknown'};
  // The peer has reported no role recently, so infer it.
  if (isUpState(state)) return {word: 'primary'};
  // A peer that reports `ready` or `behind` must have a running standby, because a node whose
  // instance is down reports neither.
  const isUp = heard?.report.word === 'ready' || heard?.report.word === 'behind';
  return isUp ? {word: 'standby', lag: null} : {word: 'unknown'};
}
