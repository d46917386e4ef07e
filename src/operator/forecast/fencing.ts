/** Computes which node fences the other one in a forecast, and when. */

import {fenceMsMax, lateBeats, powerDeviceOf, turnSpan} from '../../config/times/fence-time.ts';
import {proofNeeded, proofRank} from '../../base/common/proof.ts';
import {heardMs, type Phase} from '../../config/times/silence.ts';
import type {FaultSpec} from './faults.ts';
import type {Ground, Signs} from './types.ts';

export interface Shot {
  /**
   * The fencing delay: how long the takeover node waits before it calls the fence agent. The delay
   * keeps two nodes from switching each other off at the same moment.
   */
  readonly turnMs: number;
  /**
   * The time from calling the fence agent until its `status` action reports the node as off. This
   * is 0 in the forecast of the earliest takeover. Otherwise it is the longest possible time,
   * including all retries.
   */
  readonly agentMs: number;
}

/**
 * Returns how long the takeover node needs to fence the active node: the fencing delay, and the run
 * time of the fence agent. Null if the active node has no fence device.
 */
export function shotOf({config, owner, contender}: Ground, phase: Phase): Shot | null {
  if (!config.fences.some(({node}) => node === owner)) return null;
  const {fromMs, untilMs} = turnSpan(config, owner, contender);
  if (phase === 'early') return {turnMs: fromMs, agentMs: 0};
  return {turnMs: untilMs, agentMs: fenceMsMax(config, owner)};
}

/** The earliest time at which a fence device shows that the node has no power. Null if none can. */
export function seenOffMs({config, owner}: Ground, {powerless}: Signs): number | null {
  if (powerless !== true || powerDeviceOf(config, owner) === null) return null;
  const missedMs = config.links.length > 0 ? lateBeats * config.timing.beatMs : 0;
  return Math.max(0, heardMs(config, 'early') + missedMs);
}

/**
 * True if the fault makes the active node fence the passive node. When the two nodes lose contact,
 * each tries to fence the other. The active node wins, because the node that runs fewer services
 * must wait for the fencing delay.
 *
 * With a shared disk or a witness, the active node does not fence. Either it still reaches the disk
 * or witness, and sees there that its peer is alive. Or it has lost that access too, and is then
 * not allowed to fence.
 */
export function ownerFires({config, contender, service}: Ground, spec: FaultSpec): boolean {
  const {fences, disks, witness, takeover} = config;
  const isFenced = fences.some(({node}) => node === contender) && takeover !== 'manual';
  const isAlone = disks.length === 0 && witness === null;
  const needsProof = proofRank(proofNeeded[service.serviceClass]) >= proofRank('P2');
  return isFenced && isAlone && needsProof && spec.owner === 'alive' && !spec.signs.links;
}
