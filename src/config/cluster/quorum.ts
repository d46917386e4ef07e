/**
 * Reads the key `no_quorum` of `[cluster]`, for clusters of three or more nodes.
 *
 * A node without a majority never takes over a service. The key says what happens to the services
 * that the node already runs:
 * - `stop`, `self-fence`: the node must stop its services of class `exclusive` and `data`. After a
 *   long enough silence, the majority can therefore assume that these services have stopped.
 * - `freeze`: the services keep running. The silence of a node then proves nothing.
 */

import type {Report} from '../findings/findings.ts';
import {mainNodes} from '../times/sites.ts';
import type {Place} from '../findings/place.ts';
import type {ClusterConfig, QuorumConfig} from '../types.ts';
import type {clusterKeys} from '../options/cluster-keys.ts';
import type {KeyValue} from '../read/key-spec.ts';
import {majorityOf} from '../../lease/majority.ts';
import {leaseWaitMs} from '../../lease/margins.ts';

/**
 * The duration of the majority lease, in dead times. A node may keep running services of class
 * `exclusive` and `data` for this long after it last heard from a majority of the nodes.
 */
const deadTimesPerLease = 2;

export interface QuorumSource {
  /** Null if the key is not written. */
  readonly policy: KeyValue<typeof clusterKeys.no_quorum> | null;
  readonly config: Omit<ClusterConfig, 'digest' | 'quorum'>;
  readonly place: Place;
}

/** Returns the quorum settings, or null if services do not need quorum. */
export function readQuorum(
  {policy, config, place}: QuorumSource,
  report: Report,
): QuorumConfig | null {
  if (policy === null)
    return needsQuorum(config) ? {...quorumOf('stop', config), isDefault: true} : null;
  if (policy === 'ignore') return null;
  const {nodes, disks, witness} = config;
  if (nodes.length < 3) {
    const rule = 'needs at least three nodes';
    const message = `no_quorum = ${policy} ${rule}, but the cluster has ${nodes.length}`;
    report('HA_CONF_QUORUM', place, message);
    return null;
  }
  if (policy !== 'freeze' && (disks.length > 0 || witness !== null)) {
    const found = witness === null ? 'a disk heartbeat' : `[${witness.id}]`;
    const message = `no_quorum = ${policy} cannot be used together with ${found}`;
    report('HA_CONF_QUORUM', place, message, 'Write no_quorum = freeze, or remove the key.');
    return null;
  }
  return quorumOf(policy, config);
}

/**
 * Returns true if a service can fail over only with quorum as its lease. Any other cluster is
 * better off without quorum, because it can then keep running on its last node.
 */
function needsQuorum(config: QuorumSource['config']): boolean {
  const {nodes, disks, witness, fences, services, takeover} = config;
  const hasOtherProof = disks.length > 0 || witness !== null || fences.length > 0;
  if (nodes.length < 3 || hasOtherProof || takeover === 'manual') return false;
  return services.some(
    (one) =>
      one.serviceClass === 'exclusive' && one.orchestrate === 'ha' && mainNodes(one).length > 1,
  );
}

export function quorumOf(
  policy: QuorumConfig['policy'],
  {nodes, links, timing}: Pick<ClusterConfig, 'nodes' | 'links' | 'timing'>,
): QuorumConfig {
  const deadMs = Math.max(timing.deadMs, ...links.map((link) => link.deadMs));
  const leaseMs = deadTimesPerLease * deadMs;
  return {
    policy,
    needed: majorityOf(nodes.length),
    leaseMs: policy === 'freeze' ? null : leaseMs,
    // How long the majority waits before it takes over from a silent node: the lease plus one dead
    // time. The extra time is needed because the nodes of the majority may have lost contact with
    // the silent node at different moments.
    waitMs: leaseWaitMs(leaseMs + deadMs, timing.clockErrorRatio),
  };
}
