/**
 * How long a takeover usually takes: the fault comes midway between two heartbeats, nothing stalls,
 * and disks, etcd and fence devices answer as they did before.
 */

import {isWatchedDuringOff, powerWaitMs} from '../../base/common/fence-seconds.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {ProofClass} from '../../base/common/proof.ts';
import type {ClusterConfig, FenceConfig} from '../types.ts';
import {probeCount, searchTimes} from './address-search.ts';
import {biasMs, lateBeats, powerDeviceOf, promptMs, secondLookMs} from './fence-time.ts';
import {leasesOf} from './inequalities.ts';
import {storesOf} from '../../lease/groups.ts';
import {ownerEndsMs, watchedWaitMs} from '../../lease/margins.ts';

/** What is known of the fencing of `node` by `by`. */
export interface UsualFencing {
  readonly node: NodeName;
  readonly by: NodeName;
  /** One `status` of a device. */
  readonly callMs: number;
  /** False if the delay can not follow from the devices as measured. */
  readonly isTimed: boolean;

  /** True if `node` has the short lease. */
  readonly isShort?: boolean;
  /** For how many fencings `by` waits. */
  readonly turns: number;
}

/** A call of an agent that nobody has timed: the start of Python, and one answer. */
export const usualCallMs = 250;

export function usualLinkSilenceMs({links, timing}: ClusterConfig): number {
  return Math.max(...links.map(({deadMs}) => deadMs - timing.beatMs / 2));
}

export function usualSilenceMs(config: ClusterConfig): number {
  return Math.max(usualLinkSilenceMs(config), ...storesOf(config).map(({deadMs}) => deadMs));
}

/** The other nodes report a silence this much later. */
const reportMs = ({timing}: ClusterConfig): number => 1.5 * timing.beatMs;

export function usualLeaseMs(config: ClusterConfig, proof: ProofClass): number {
  const {quorum, watchdogs, timing} = config;
  const stores = storesOf(config);
  if (quorum?.leaseMs != null) return quorum.waitMs + reportMs(config);
  const watchdogMs = Math.max(0, ...[...watchdogs.values()].map((one) => one.timeoutMs));
  const watchedMs = (leaseMs: number): number =>
    proof === 'P3' ? watchedWaitMs(leaseMs, watchdogMs, timing.clockErrorRatio) : 0;
  // After the dead time of the links, the silent node still gets the time to stop its services.
  const linksMs = usualLinkSilenceMs(config);
  const {clockErrorRatio} = timing;
  const owner = {leaseMs: 0, watchdogMs: proof === 'P3' ? watchdogMs : 0, clockErrorRatio};
  return Math.max(
    ...stores.map(({leaseMs}) => linksMs + ownerEndsMs(owner, leaseMs)),
    ...stores.map(({waitMs, leaseMs}) => Math.max(waitMs, watchedMs(leaseMs))),
    0,
  );
}

/** A machine usually loses its power this many ms after its controller has received `off`. */
const usualSupplyMs = 1_000;

/** Returns the time from the `off` command until the query that confirms it. */
function usualOffWaitMs({method}: FenceConfig): number {
  if (method.kind !== 'agent') return 0;
  const {agent, parameters} = method;
  return isWatchedDuringOff(agent, parameters) ? usualSupplyMs : powerWaitMs(agent, parameters);
}

/** From a panic until the device has confirmed the `off`. */
export function usualFencingMs(config: ClusterConfig, fencing: UsualFencing): number {
  const {node, by, callMs, isTimed, turns} = fencing;
  const device = config.fences.find((one) => one.node === node)!;
  const timedMs = isTimed ? callMs : Infinity;
  const delayMs =
    (turns > 0 ? biasMs(config, node, timedMs) : 0) + (turns > 1 ? biasMs(config, by, timedMs) : 0);
  const left = fencing.isShort === true ? {...config, disks: [], witness: null} : config;
  const silentMs = usualSilenceMs(left);
  const leaseMs = Math.max(
    ...storesOf(left).map((disk) => (turns > 0 ? disk.leaseMs : 0)),
    config.quorum?.leaseMs == null ? 0 : silentMs + reportMs(config),
  );
  const hasLease = leasesOf(config).length > 0;
  const isByLease = hasLease && (turns === 0 || device.delayMs === null);
  const lookMs = callMs > promptMs ? secondLookMs(config.timing) : 0;
  // A fencing takes a status, the off with the agent's own two, and a status. With a lease, a
  // prompt reading usually replaces the first status.
  const calls = hasLease && callMs <= promptMs ? 2.5 : 3.5;
  const agentMs = calls * callMs + lookMs + usualOffWaitMs(device);
  return (isByLease ? Math.max(silentMs, leaseMs) : silentMs + delayMs) + agentMs;
}

/** From a power cut until the device has said so, and addresses were searched for. */
export function usualReadingMs(
  config: ClusterConfig,
  {node, callMs}: UsualFencing,
  {searches}: {readonly searches: boolean},
): number {
  if (powerDeviceOf(config, node) === null || config.links.length === 0) return Infinity;
  const searchMs = searches ? probeCount * searchTimes(config).gapMs : 0;
  const linksMs = (lateBeats - 0.5) * config.timing.beatMs;
  // A slot is seen to change about when the fault comes.
  const missedMs = Math.max(linksMs, ...storesOf(config).map(({renewMs}) => lateBeats * renewMs));
  return Math.max(missedMs + callMs, linksMs + searchMs);
}
