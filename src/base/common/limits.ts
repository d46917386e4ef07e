/**
 * Limits that several modules need. Anything beyond a limit is dropped or refused, and is counted
 * and reported.
 */

import {limits} from './limit-table.ts';

/**
 * Maximum number of nodes in one cluster. More nodes would not fit into a heartbeat, which contains
 * what its sender has heard from every node on every link.
 */
export const nodesMax = limits.cluster.nodes.most;
/**
 * Maximum number of services. With this many, a node needs up to ten heartbeats to send the states
 * of all services.
 */
export const servicesMax = limits.cluster.services.most;
/** Maximum number of heartbeat links and disks together. */
export const mediaMax = limits.cluster.heartbeats.most;
/**
 * Maximum size of a heartbeat on the network. It fits into an Ethernet packet, and leaves room for
 * the headers of tunnels.
 */
export const frameBytesMax = limits.running.frameBytes.most;
/**
 * Maximum number of changed services that the engine processes in one pass. The rest wait for the
 * next pass.
 */
export const servicesPerTurnMax = 64;
/**
 * Maximum number of commands (start, switch and others) that can be in progress at once. Further
 * ones are refused with exit code 109.
 */
export const ordersMax = limits.running.orders.most;

export const activeDirectivesMax = limits.running.activeDirectives.most;
export const liftedDirectivesMax = limits.running.liftedDirectives.most;

/** The largest parcel of orders that is accepted from another node. */
export const directiveParcelBytesMax = 16 * 2 ** 20;
/**
 * Maximum number of starts and stops at the same time on a node. More would not be faster, because
 * all scripts share the processors.
 */
export const plansParallelMax = limits.running.plans.most;
/**
 * Journal records about takeover decisions are rate-limited with a token bucket, one for each peer
 * and service class. This is the size of the bucket: the number of decision changes that can be
 * recorded in quick succession. Once the bucket is empty, one change is recorded per
 * `judgedEveryMs`.
 */
export const judgedBurst = 12;
/**
 * Part of the rate limit for journal records about takeover decisions (see `judgedBurst`). The
 * token bucket gains one token at this interval, ms. Each token allows one more record.
 */
export const judgedEveryMs = 60_000;
/**
 * Maximum number of service names in the journal record of a takeover decision. It keeps the record
 * within the journal's line length.
 */
export const judgedNamesMax = 64;
/**
 * Maximum size of the output that is kept from a child process. If the output is longer, its middle
 * is removed.
 */
export const outputBytesMax = limits.running.outputBytes.most;
/**
 * Maximum output that is kept from a command that lists this host's mounts, disks or targets. Such
 * a list must be complete: if an entry were cut off, ha would conclude that it does not exist. So
 * this limit is much higher than `outputBytesMax`.
 */
export const listBytesMax = 4 * 1_024 * 1_024;
