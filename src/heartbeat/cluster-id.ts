import {digestText} from '../base/common/hash.ts';

/**
 * Eight bytes that identify the cluster, as two 32-bit numbers. They are derived from the name of
 * the cluster, and every heartbeat contains them. So a receiver can tell a heartbeat of another
 * cluster from a heartbeat with a wrong key.
 */
export function clusterId(clusterName: string): readonly [number, number] {
  const digest = digestText(`cluster ${clusterName}`);
  return [Number.parseInt(digest.slice(0, 8), 16), Number.parseInt(digest.slice(8), 16)];
}
