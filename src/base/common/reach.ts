/**
 * Whether clients can reach a service on a node. In a heartbeat, the value is encoded as an index
 * into `reachWords`.
 */

/** A node notices the change of a network interface within this time, ms. */
export const interfaceLookMs = 1_000;

export const reachWords = ['unknown', 'reachable', 'unreachable', 'left'] as const;
/**
 * `left`: clients can not reach the service on this node, so this node is handing the service over
 * to another one.
 */
export type Reach = (typeof reachWords)[number];
