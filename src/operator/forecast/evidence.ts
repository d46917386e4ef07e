/**
 * Computes what the takeover node knows about the failed node at a given time after a fault. The
 * timing varies, so two extremes are computed:
 * - `early`: the fault is noticed as early as possible. The last heartbeat arrived long before the
 *   fault, and disk reads take no time.
 * - `late`: the fault is noticed as late as possible. The last heartbeat arrived just before the
 *   fault, and each disk read takes the maximum time.
 */

import type {
  ArbiterEvidence,
  DiskEvidence,
  JudgeQuestion,
  LinkEvidence,
  QuorumEvidence,
} from '../../judge/types.ts';
import {holdOf} from '../../config/times/guard-hold.ts';
import {
  contenderWaitMs,
  markEveryMs,
  ownerEndsMs,
  watchedWaitMs,
} from '../../config/times/inequalities.ts';
import type {OwnersNumbers} from '../../config/times/inequalities.ts';
import type {ArbiterConfig, ClusterConfig, DiskConfig} from '../../config/types.ts';
import {expiryMs, rereadMs} from '../../config/times/takeover.ts';
import type {Ground, Signs} from './types.ts';

export type Phase = 'early' | 'late';

/**
 * The forecast assumes that the cluster was healthy for this many ms before the fault. One day is
 * longer than any timeout, so nothing that happened earlier affects the result.
 */
const healthyMs = 86_400_000;

/** When the last heartbeat from the failed node was received, relative to the fault. */
export function heardMs({timing}: ClusterConfig, phase: Phase): number {
  return phase === 'late' ? timing.delayMs : -(timing.beatMs + timing.delayMs);
}

/**
 * Returns the time at which the takeover node saw the failed node's last write to the shared disk,
 * in ms after the fault. A negative value means before the fault.
 */
export function seenMs({renewMs, ioMs}: DiskConfig, phase: Phase): number {
  return phase === 'late' ? renewMs + ioMs : -(renewMs + ioMs);
}

/**
 * Returns the delay in ms between the expiry of a disk timeout and the moment at which the takeover
 * node notices it. The node only notices the expiry at its next read of the disk. In the `late`
 * case that read takes as long as possible to come and finish. In the `early` case there is no
 * delay.
 */
export function againMs(disk: DiskConfig, phase: Phase): number {
  return phase === 'late' ? rereadMs(disk) : 0;
}

function isUnguarded({config, service, owner, weak}: Ground): boolean {
  return holdOf(config, service, owner, weak).way === 'unguarded';
}

/**
 * Returns the lease time and the watchdog timeout that the failed node announced in its heartbeats.
 * A node announces a watchdog timeout of 0 unless its watchdog is armed.
 */
export function ownersNumbers(ground: Ground, phase: Phase): OwnersNumbers {
  const {config, service, owner, weak} = ground;
  const timeoutMs = weak.has(owner) ? 0 : (config.watchdogs.get(owner)?.timeoutMs ?? 0);
  // A service of class `data` always arms the watchdog. If this service has another class, a
  // different service on the same node may have armed it. The takeover must then also wait for the
  // watchdog timeout. The `late` case is the slowest takeover, so it always assumes an armed
  // watchdog, except for an unguarded service, which is not taken over at all without one.
  const isArmed = service.serviceClass === 'data' || (phase === 'late' && !isUnguarded(ground));
  return {
    leaseMs: config.disks.reduce((most, disk) => Math.max(most, disk.leaseMs), 0),
    watchdogMs: isArmed ? timeoutMs : 0,
    clockErrorRatio: config.timing.clockErrorRatio,
  };
}

/**
 * Returns how many ms after the fault another node can mark the failed node as dead in the arbiter.
 * The failed node's lease must expire first. `early` gives the shortest time: the last renewal of
 * the lease was as long before the fault as possible. `late` gives the longest time: the renewal
 * was just before the fault.
 */
export function markedMs({ttlMs, renewMs, timeoutMs}: ArbiterConfig, phase: Phase): number {
  if (phase === 'early') return ttlMs - renewMs - timeoutMs;
  return ttlMs + expiryMs + markEveryMs(ttlMs) + 2 * timeoutMs;
}

function arbiterAt(
  ground: Ground,
  signs: Signs,
  {phase, ms}: {readonly phase: Phase; readonly ms: number},
): ArbiterEvidence | null {
  const {arbiter} = ground.config;
  if (arbiter === null) return null;
  const {watchdogMs, clockErrorRatio} = ownersNumbers(ground, phase);
  const owner = {leaseMs: arbiter.ttlMs, watchdogMs, clockErrorRatio};
  const agoMs = ms - markedMs(arbiter, phase);
  const isMarked = !signs.arbiter && agoMs >= 0;
  return {
    medium: arbiter.id,
    fault: null,
    member: {keeping: false},
    present: !isMarked,
    markedMs: isMarked ? agoMs : null,
    stopMs: ownerEndsMs(owner, arbiter.ttlMs),
    resetMs: watchdogMs === 0 ? 0 : watchedWaitMs(0, watchdogMs, clockErrorRatio),
  };
}

/**
 * Returns what the takeover node knows about the majority. It is assumed that all surviving nodes
 * lose contact with the failed node at the same time, and keep hearing each other.
 */
function quorumAt(
  {config}: Ground,
  signs: Signs,
  {phase, ms}: {readonly phase: Phase; readonly ms: number},
): QuorumEvidence | null {
  const {quorum, timing, nodes} = config;
  if (quorum?.leaseMs == null) return null;
  const lateMs = phase === 'late' ? 2 * timing.beatMs + 3 * timing.delayMs : 0;
  const ownMs = signs.links ? 0 : Math.max(0, ms - heardMs(config, phase));
  const theirsMs = Math.max(0, ownMs - lateMs);
  return {
    needed: quorum.needed,
    quietMs: [ownMs, ...nodes.slice(2).map(() => theirsMs)],
    waitMs: quorum.waitMs,
    stopMs: quorum.leaseMs / 2,
    stepMs: timing.beatMs,
  };
}

export function questionAt(
  ground: Ground,
  signs: Signs,
  at: {
    readonly phase: Phase;
    readonly ms: number;
    readonly fence: JudgeQuestion['peer']['fence'];
  },
): JudgeQuestion {
  const {config, service, owner, contender} = ground;
  const numbers = ownersNumbers(ground, at.phase);
  const links = config.links.map(({id, deadMs}): LinkEvidence => {
    const ageMs = signs.links ? 0 : at.ms - heardMs(config, at.phase);
    return {
      medium: id,
      ageMs: Math.max(0, ageMs),
      watchedMs: healthyMs,
      deadMs,
      proven: true,
      localFault: null,
      authFailing: false,
    };
  });
  const disks = config.disks.map((disk): DiskEvidence => {
    const lookMs = againMs(disk, at.phase);
    return {
      medium: disk.id,
      readAgeMs: lookMs,
      writeAgeMs: lookMs,
      changeAgeMs: signs.disk ? lookMs : Math.max(0, at.ms - seenMs(disk, at.phase)),
      watchedMs: healthyMs,
      waitMs: contenderWaitMs(numbers, disk.waitMs),
      deadMs: disk.deadMs,
      stopMs: ownerEndsMs(numbers, disk.leaseMs),
      fault: null,
      watchdogMs: numbers.watchdogMs,
    };
  });
  return {
    service: service.name,
    serviceClass: service.serviceClass,
    takeover: config.takeover,
    peer: {
      node: owner,
      links,
      disks,
      left: false,
      keepingMs: null,
      confirmedDead: null,
      fence: at.fence,
      arbiter: arbiterAt(ground, signs, at),
      quorum: quorumAt(ground, signs, at),
      heardThisLife: true,
      ...(isUnguarded(ground) && {unguarded: 'service'}),
    },
    own: {
      stalled: false,
      isolated: false,
      // In all simulated faults, the takeover node still reaches its ping targets, if it has any.
      pingReachable: config.pings.has(contender) ? true : null,
      quorum: config.quorum === null ? null : signs.links || signs.others === true,
      carrier: config.links.length > 0,
      configSkew: false,
      duplicateNode: false,
    },
  };
}
