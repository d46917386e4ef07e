/**
 * Computes what the takeover node knows about the failed node at a given time after a fault. The
 * timing varies, so two extremes are computed:
 * - `early`: the fault is noticed as early as possible. The last heartbeat arrived long before the
 *   fault, and disk reads take no time.
 * - `late`: the fault is noticed as late as possible. The last heartbeat arrived just before the
 *   fault, and each disk read takes the maximum time.
 */

import type {JudgeInput, LinkEvidence} from '../../judge/types.ts';
import {promiseMs} from './inequalities.ts';
import type {ClusterConfig, DiskConfig, ServiceConfig} from '../types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {storesOf} from '../../lease/groups.ts';
import {contenderWaitMs, ownerEndsMs} from '../../lease/margins.ts';
import type {DiskEvidence, QuorumEvidence} from '../../lease/evidence.ts';

export type Phase = 'early' | 'late';

/** `owner` runs the service and falls silent, and `contender` would take it over. */
export interface Silence {
  readonly config: ClusterConfig;
  readonly service: Pick<ServiceConfig, 'name' | 'serviceClass'>;
  readonly owner: NodeName;
  readonly contender: NodeName;
  /** The timeout that the owner has announced. 0 unless its watchdog is armed. */
  readonly watchdogMs: number;
  readonly isUnguarded: boolean;
  /** True if the owner has the short lease, and does not ask for the long one. */
  readonly isShort?: boolean;
}

/**
 * For an assumed fault: what the node that would take over can still see. Most fields say whether
 * the service's current node still looks alive.
 */
export interface SignsOfLife {
  readonly links: boolean;
  /** True if the node that runs the service still writes to its slot on the shared disk. */
  readonly disk: boolean;
  /**
   * True if the node that would take over the service can still hear enough other nodes to form a
   * majority with them.
   */
  readonly others?: true;
  /** True if the node that runs the service still writes to its slot on the witness. */
  readonly witness: boolean;
}

/**
 * The worst-case time to get a fresh read of a node's slot on the heartbeat disk, ms: the read
 * itself, plus the wait for a disk access that is already in progress.
 */
export function rereadMs({renewMs, ioMs}: DiskConfig): number {
  return ioMs + Math.min(renewMs, ioMs);
}

/** The cluster has been healthy for this long before the fault: longer than any timeout, ms. */
export const healthyMs = 1e12;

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

/** When the takeover node knows that a short lease has ended. */
function shortEndMs(config: ClusterConfig, phase: Phase): number {
  return heardMs(config, phase) + promiseMs(config);
}

/**
 * Returns what the takeover node knows about the majority. It is assumed that all surviving nodes
 * lose contact with the failed node at the same time, and keep hearing each other.
 */
function quorumAt(
  {config}: Silence,
  signs: SignsOfLife,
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

function linksAt(
  {config}: Silence,
  signs: SignsOfLife,
  at: {readonly phase: Phase; readonly ms: number},
): readonly LinkEvidence[] {
  return config.links.map(({id, deadMs}): LinkEvidence => {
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
}

export function questionAt(
  silence: Silence,
  signs: SignsOfLife,
  at: {
    readonly phase: Phase;
    readonly ms: number;
    readonly fence: JudgeInput['peer']['fence'];
  },
): JudgeInput {
  const {config, service, owner, contender, watchdogMs} = silence;
  const leaseMs = Math.max(0, ...storesOf(config).map((disk) => disk.leaseMs));
  const numbers = {leaseMs, watchdogMs, clockErrorRatio: config.timing.clockErrorRatio};
  const hasEnded = silence.isShort === true && at.ms >= shortEndMs(config, at.phase);
  const disks = storesOf(config).map((disk): DiskEvidence => {
    const isWitness = disk === config.witness;
    const isWritten = isWitness ? signs.witness : signs.disk;
    const lookMs = againMs(disk, at.phase);
    return {
      medium: disk.id,
      readAgeMs: lookMs,
      writeAgeMs: lookMs,
      changeAgeMs: isWritten ? lookMs : Math.max(0, at.ms - seenMs(disk, at.phase)),
      watchedMs: healthyMs,
      waitMs: contenderWaitMs(numbers, disk.waitMs),
      deadMs: disk.deadMs,
      stopMs: ownerEndsMs(numbers, disk.leaseMs),
      fault: null,
      ...(hasEnded && {isSilent: true}),
      ...(isWitness && {isWitness}),
      watchdogMs,
    };
  });
  return {
    service: service.name,
    serviceClass: service.serviceClass,
    takeover: config.takeover,
    peer: {
      node: owner,
      links: linksAt(silence, signs, at),
      disks,
      left: false,
      keepingMs: null,
      confirmedDead: null,
      fence: at.fence,
      quorum: quorumAt(silence, signs, at),
      heardThisLife: true,
      ...(hasEnded && {short: {onDisks: true, byMajority: true}}),
      ...(silence.isUnguarded && {unguarded: 'service'}),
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
