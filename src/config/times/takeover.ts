/**
 * Predicts how a service is taken over from a node that has died without notice: which proof is
 * used, and how long the takeover can take. The table `sources` lists the ways to get a proof.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {proofNeeded as needs, proofRank} from '../../base/common/proof.ts';
import type {ProofClass} from '../../base/common/proof.ts';
import {fenceMsMax, turnSpan} from './fence-time.ts';
import {markEveryMs, watchedWaitMs} from './inequalities.ts';
import type {ArbiterConfig, ClusterConfig, DiskConfig, ServiceClass} from '../types.ts';

/**
 * How well a configuration protects data, judged by what it can prove about a silent node:
 * - A: fencing proves that the node is off (P4), and a watchdog proves that it was reset (P3).
 * - B: only one of these two proofs is available.
 * - C: there is only proof that the node must have stopped its services (P2).
 * - D: none of these proofs is available.
 */
export type Grade = 'A' | 'B' | 'C' | 'D';

/**
 * One step of a takeover, with its longest duration. The sum of all steps is the longest duration
 * of the takeover.
 */
interface TakeoverPart {
  readonly what: string;
  readonly durationMs: number;
}

/** The predicted takeover for one service class, after a node has died without notice. */
export interface Takeover {
  readonly serviceClass: ServiceClass;
  readonly proofNeeded: ProofClass;
  /** The best proof that this configuration can give about a silent node. */
  readonly proof: ProofClass;
  /**
   * The source of the proof, such as `disk lease` or `fencing`. `none` if there is no automatic
   * takeover.
   */
  readonly source: string;
  /** True if the takeover is automatic, without an operator. */
  readonly possible: boolean;
  /**
   * The longest time from the death of the node to the start command. Null if there is no takeover.
   */
  readonly worstMs: number | null;
  readonly parts: readonly TakeoverPart[];
}

/**
 * Options for a forecast: the nodes to consider, and the watchdogs and fence devices that can not
 * be relied on. By default, all nodes are considered and all configured devices count as working.
 */
export interface Among {
  /** The nodes that can run the service. */
  readonly nodes?: readonly NodeName[];
  /**
   * Nodes whose watchdog can not be relied on to reset them. For example, the watchdog of a virtual
   * machine stops while the machine is paused.
   */
  readonly weak?: ReadonlySet<NodeName>;
  /** Nodes that can not be fenced now, although a fence device is configured. */
  readonly unfenced?: ReadonlySet<NodeName>;
  /** True if the service may outlive its lease. Only a watchdog then makes the lease a proof. */
  readonly unguarded?: boolean;
}

interface Question extends Required<Among> {
  readonly config: ClusterConfig;
}

/** A source that can prove that a silent node no longer runs services. */
interface ProofSource {
  readonly name: string;
  readonly proof: ProofClass;
  readonly isThere: (question: Question) => boolean;
  /**
   * Returns the waits that are needed to obtain this proof. The steps in an inner list run one
   * after the other. The inner lists run in parallel, so the longest one gives the total time.
   */
  readonly waits: (question: Question) => readonly (readonly TakeoverPart[])[];
}

/**
 * How long etcd may take to remove an expired lease, ms. It checks for expired leases twice a
 * second, and removes them one by one.
 */
export const expiryMs = 1_000;

const nothing = (): readonly (readonly TakeoverPart[])[] => [];

/** The sources of a proof, the weakest first. */
const sources: readonly ProofSource[] = [
  {name: 'silence', proof: 'P0', isThere: () => true, waits: nothing},
  {
    name: 'carrier on our links',
    proof: 'P1',
    isThere: ({config}) => config.links.length > 0,
    waits: nothing,
  },
  ...leaseSources('disk lease', ({disks, arbiter}) => disks.length > 0 && arbiter === null),
  ...leaseSources('etcd lease', ({disks, arbiter}) => disks.length === 0 && arbiter !== null),
  // If a disk and an arbiter are configured, a node may run services while either lease is valid.
  // So the other node waits until both leases have expired.
  ...leaseSources(
    'disk and etcd lease',
    ({disks, arbiter}) => disks.length > 0 && arbiter !== null,
  ),
  {
    name: 'node majority',
    proof: 'P2',
    isThere: ({config, unguarded}) => config.quorum?.leaseMs != null && !unguarded,
    waits: quorumWaits,
  },
  {name: 'fencing', proof: 'P4', isThere: isFenced, waits: fenceWaits},
];

function leaseSources(
  name: string,
  has: (config: ClusterConfig) => boolean,
): readonly ProofSource[] {
  return [
    {
      name,
      proof: 'P2',
      isThere: ({config, unguarded}) => has(config) && !unguarded,
      waits: leaseWaits,
    },
    {
      name: `${name} and watchdog`,
      proof: 'P3',
      isThere: (question) => has(question.config) && isWatched(question),
      waits: leaseWaits,
    },
  ];
}

export function takeoverOf(
  config: ClusterConfig,
  serviceClass: ServiceClass,
  among: Among = {},
): Takeover {
  // Only class `data` arms the watchdog, so another service can not count on it alone.
  const isUnwatched = among.unguarded === true && serviceClass !== 'data';
  const question = questionOf(
    config,
    isUnwatched ? {...among, weak: new Set(config.nodes)} : among,
  );
  const present = sources.filter((source) => source.isThere(question));
  const proof = strongest(present);
  const proofNeeded = needs[serviceClass];
  const enough = present
    .filter((source) => proofRank(source.proof) >= proofRank(proofNeeded))
    .map((source) => ({source, parts: partsOf(question, source)}));
  const isAllowed = config.takeover === 'proven' && question.nodes.length > 1;
  // Pick the fastest source among those whose proof is strong enough. On a tie, pick the later one
  // in the list, which has the stronger proof.
  const first = enough.reduce<(typeof enough)[number] | null>(
    (best, one) => (best === null || sumOf(one.parts) <= sumOf(best.parts) ? one : best),
    null,
  );
  const base = {serviceClass, proofNeeded, proof};
  if (!isAllowed || first === null) {
    return {...base, source: 'none', possible: false, worstMs: null, parts: []};
  }
  const {source, parts} = first;
  return {...base, source: source.name, possible: true, worstMs: sumOf(parts), parts};
}

/** The grade of the configuration for these nodes, regardless of the class of a service. */
export function gradeOf(config: ClusterConfig, among: Among = {}): Grade {
  const question = questionOf(config, among);
  const present = sources.filter((source) => source.isThere(question));
  const proofs = new Set(present.map(({proof}) => proof));
  if (proofs.has('P4') && proofs.has('P3')) return 'A';
  const rank = proofRank(strongest(present));
  if (rank >= proofRank('P3')) return 'B';
  return rank === proofRank('P2') ? 'C' : 'D';
}

function questionOf(config: ClusterConfig, among: Among): Question {
  const {nodes = config.nodes, weak = new Set(), unfenced = new Set()} = among;
  return {config, nodes, weak, unfenced, unguarded: among.unguarded === true};
}

function strongest(present: readonly ProofSource[]): ProofClass {
  return present.reduce<ProofClass>(
    (best, {proof}) => (proofRank(proof) > proofRank(best) ? proof : best),
    'P0',
  );
}

/**
 * True if every node has a reliable watchdog, which resets the node if the node can not renew its
 * lease.
 */
function isWatched({config, nodes, weak}: Question): boolean {
  return nodes.every((node) => config.watchdogs.has(node) && !weak.has(node));
}

function watchdogMsMax({watchdogs}: ClusterConfig): number {
  return Math.max(0, ...[...watchdogs.values()].map((one) => one.timeoutMs));
}

/**
 * Returns the waits for a takeover that relies on a majority. First the silent node gets time to
 * stop its services. Then the remaining nodes must confirm, in their heartbeats, that they have
 * lost contact with that node too.
 */
function quorumWaits({config}: Question): readonly (readonly TakeoverPart[])[] {
  const {beatMs, delayMs} = config.timing;
  return [
    [
      {
        what: 'give the silent node time to stop its services',
        durationMs: config.quorum!.waitMs,
      },
      {
        what: 'wait until the other nodes also report the node as silent',
        durationMs: 3 * beatMs + 4 * delayMs,
      },
    ],
  ];
}

/** True if every node of the service can be switched off. */
function isFenced({config, nodes, unfenced}: Question): boolean {
  return nodes.every(
    (node) => !unfenced.has(node) && config.fences.some((fence) => fence.node === node),
  );
}

/**
 * For each node that could fail, lists the waits that add up to the time from its failure until it
 * has been fenced. The first wait is there because fencing only begins once the node is silent on
 * all network and disk links.
 */
function fenceWaits({config, nodes}: Question): readonly (readonly TakeoverPart[])[] {
  const silenceMs = Math.max(
    ...config.links.map((link) => link.deadMs + config.timing.delayMs),
    ...config.disks.map((disk) => disk.renewMs + disk.ioMs + disk.deadMs),
  );
  const turnMs = (node: NodeName): number =>
    Math.max(
      0,
      ...nodes.filter((own) => own !== node).map((own) => turnSpan(config, node, own).untilMs),
    );
  return nodes.map((node) => [
    {what: `silence of ${node} on every link`, durationMs: silenceMs},
    {what: 'delay, so that the node with more services fences first', durationMs: turnMs(node)},
    {what: `fence ${node}, including all retries`, durationMs: fenceMsMax(config, node)},
  ]);
}

/**
 * How many ms peers wait before they treat a lease on this disk as expired. Timing rule I5 calls
 * this time W. If nodes have watchdogs, the wait also covers the longest watchdog timeout.
 */
export function waitOf(config: ClusterConfig, disk: DiskConfig): number {
  const watchdogMs = watchdogMsMax(config);
  const watchedMs = watchedWaitMs(disk.leaseMs, watchdogMs, config.timing.clockErrorRatio);
  return watchdogMs === 0 ? disk.waitMs : Math.max(disk.waitMs, watchedMs);
}

/**
 * The worst-case time to get a fresh read of a node's slot on the heartbeat disk, ms: the read
 * itself, plus the wait for a disk access that is already in progress.
 */
export function rereadMs({renewMs, ioMs}: DiskConfig): number {
  return ioMs + Math.min(renewMs, ioMs);
}

/**
 * Returns the steps that a takeover must wait for until the silent node's lease has expired: one
 * list per disk, and one for the arbiter, if there is one. The last step for a disk is to read it
 * once more, in case the silent node renewed the lease since the previous read.
 */
function leaseWaits({config}: Question): readonly (readonly TakeoverPart[])[] {
  const onDisks = config.disks.map((disk) => {
    const lookMs = disk.renewMs + disk.ioMs;
    return [
      {what: `see the last heartbeat on ${disk.id}`, durationMs: lookMs},
      {what: 'wait until the lease of the silent node expires', durationMs: waitOf(config, disk)},
      {what: `read ${disk.id} once more`, durationMs: rereadMs(disk)},
    ];
  });
  return config.arbiter === null ? onDisks : [...onDisks, arbiterWaits(config, config.arbiter)];
}

/**
 * Returns the waits until the silent node's etcd lease is known to have expired. etcd may remove an
 * expired lease up to a second late, and a further query is needed to see that it is gone. Two
 * request timeouts are allowed for that query, because it may have to wait for an earlier request.
 */
function arbiterWaits(config: ClusterConfig, arbiter: ArbiterConfig): readonly TakeoverPart[] {
  const {id, ttlMs, timeoutMs} = arbiter;
  const watchdogMs = watchdogMsMax(config);
  const lease = [
    {what: `wait until the silent node's lease in ${id} expires`, durationMs: ttlMs + expiryMs},
    {what: `query ${id} once more`, durationMs: markEveryMs(ttlMs) + 2 * timeoutMs},
  ];
  if (watchdogMs === 0) return lease;
  const resetMs = watchedWaitMs(0, watchdogMs, config.timing.clockErrorRatio);
  return [
    ...lease,
    {what: 'wait until the watchdog has reset the silent node', durationMs: resetMs},
  ];
}

/**
 * Returns the steps of a takeover that uses this proof source. A node waits for two things at the
 * same time: for the dead time of each link to pass, and for the proof. So only the longest of
 * these waits counts. With three or more nodes the grace period is added, which gives a preferred
 * node the chance to start the service first.
 */
function partsOf(question: Question, source: ProofSource): readonly TakeoverPart[] {
  const {config, nodes} = question;
  const {timing} = config;
  const candidates: (readonly TakeoverPart[])[] = [
    ...config.links.map((link) => [
      {what: `silence on ${link.id}`, durationMs: link.deadMs + timing.delayMs},
    ]),
    ...config.disks.map((disk) => [
      {what: `silence on ${disk.id}`, durationMs: disk.renewMs + disk.ioMs + disk.deadMs},
    ]),
    ...source.waits(question),
  ];
  const longest = candidates.reduce(
    (left, right) => (sumOf(right) > sumOf(left) ? right : left),
    [],
  );
  const grace =
    nodes.length < 3
      ? []
      : [{what: 'give a preferred node time to start first', durationMs: timing.graceMs}];
  const turns = {what: 'decide, and save the decision to disk', durationMs: timing.stallMs};
  return [...longest, ...grace, turns];
}

function sumOf(parts: readonly TakeoverPart[]): number {
  return parts.reduce((sumMs, part) => sumMs + part.durationMs, 0);
}
