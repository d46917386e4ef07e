/**
 * Predicts how a service is taken over from a node that has died without notice: which proof is
 * used, and how long the takeover can take. Whether a proof counts is asked of the real judge.
 */

import {serviceName, type NodeName} from '../../base/common/ids.ts';
import {proofNeeded as needs, proofRank, type ProofClass} from '../../base/common/proof.ts';
import {searchMsMax} from './address-search.ts';
import {fenceMsMax, turnSpan} from './fence-time.ts';
import {isLeasedByMajority} from './inequalities.ts';
import {hasShortLease} from './short-lease.ts';
import type {ClusterConfig, DiskConfig, ServiceClass} from '../types.ts';
import {healthyMs, questionAt, rereadMs} from './silence.ts';
import {usualCallMs, usualFencingMs, usualLeaseMs, usualReadingMs} from './usual-time.ts';
import {usualLinkSilenceMs, usualSilenceMs, type UsualFencing} from './usual-time.ts';
import {judge} from '../../judge/judge.ts';
import type {JudgeInput, PeerEvidence} from '../../judge/types.ts';
import {storesOf} from '../../lease/groups.ts';
import {watchedWaitMs} from '../../lease/margins.ts';
import type {DiskEvidence} from '../../lease/evidence.ts';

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
   * The longest time from the death of the node until its resources may start. Null if there is no
   * takeover.
   */
  readonly worstMs: number | null;
  readonly parts: readonly TakeoverPart[];
  /** The usual time (usual-time.ts) if the node hangs with its power on, and if it loses it. */
  readonly usualMs?: number;
  readonly usualOffMs?: number;
}

/** What a daemon has measured of the fence devices, and whose turn it is. */
export type FenceTimes = Partial<UsualFencing>;

/** Which of the configured means of proof pass their tests on the node that would take over. */
export interface Means {
  /** False while the ping targets do not answer. */
  readonly isConnected: boolean;
  readonly badDiskCount: number;
  readonly hasWitness: boolean;
  /** False if the other node has no slot on the witness. */
  readonly isMember: boolean;
  readonly hasFence: boolean;
}

export const allMeans: Means = {
  isConnected: true,
  badDiskCount: 0,
  hasWitness: true,
  isMember: true,
  hasFence: true,
};

/** Options for a forecast. By default it is about all nodes, and all devices work. */
export interface Among {
  /** The nodes that can run the service. */
  readonly nodes?: readonly NodeName[];
  /**
   * Nodes whose watchdog can not be relied on to reset them. For example, the watchdog of a virtual
   * machine stops while the machine is paused.
   */
  readonly weak?: ReadonlySet<NodeName>;
  readonly means?: Means;
  /** True if the service may outlive its lease. Only a watchdog then makes the lease a proof. */
  readonly unguarded?: boolean;
  /** True if the service has an address, for which the node searches before it adds it. */
  readonly searches?: boolean;
  readonly fencing?: FenceTimes;
  /** False if the node has the long lease, whatever the files say. Only the usual time differs. */
  readonly isShort?: boolean;
}

interface Question extends Required<Among> {
  readonly config: ClusterConfig;
}

/** A way to a proof that a silent node no longer runs services. */
interface ProofSource {
  readonly name: string;
  readonly proof: ProofClass;
  /** What the judge then knows. */
  readonly evidence: JudgeInput;
  /**
   * Returns the waits that are needed to obtain this proof. The steps in an inner list run one
   * after the other. The inner lists run in parallel, so the longest one gives the total time.
   */
  readonly waits: (question: Question) => readonly (readonly TakeoverPart[])[];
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
  const present = sourcesOf(question);
  const {takeover} = config;
  const enough = present
    .filter(({evidence}) => judge({...evidence, serviceClass, takeover}).decision === 'take')
    .map((source) => ({source, parts: partsOf(question, source)}));
  // Pick the fastest source. On a tie, pick the later one, which has the stronger proof.
  const first = enough.reduce<(typeof enough)[number] | null>(
    (best, one) => (best === null || sumOf(one.parts) <= sumOf(best.parts) ? one : best),
    null,
  );
  const base = {serviceClass, proofNeeded: needs[serviceClass], proof: present.at(-1)!.proof};
  if (first === null || question.nodes.length < 2) {
    return {...base, source: 'none', possible: false, worstMs: null, parts: []};
  }
  const {source, parts} = first;
  // A service of class `data` arms the watchdog, or can not be suspended for a majority.
  const isHeld =
    serviceClass === 'data' && (config.watchdogs.size > 0 || isLeasedByMajority(config));
  const usual = usualOf(
    {...question, isShort: question.isShort && (among.isShort ?? !isHeld)},
    enough.map((one) => one.source),
  );
  return {...base, source: source.name, possible: true, worstMs: sumOf(parts), parts, ...usual};
}

function usualOf(
  {config, nodes, searches, fencing: known, means, isShort}: Question,
  sources: readonly ProofSource[],
): Pick<Takeover, 'usualMs' | 'usualOffMs'> {
  const usual = {node: nodes[0]!, by: nodes[1]!, callMs: usualCallMs, isTimed: true, turns: 1};
  const fencing = {...usual, ...known, isShort};
  const timeOf = ({proof}: ProofSource): number => {
    if (proof === 'P4') return usualFencingMs(config, fencing);
    if (isShort) return usualLinkSilenceMs(config);
    const leaseMs = proofRank(proof) < proofRank('P2') ? 0 : usualLeaseMs(config, proof);
    return Math.max(usualSilenceMs(config), leaseMs);
  };
  const usualMs = Math.min(...sources.map(timeOf));
  const readMs = means.hasFence ? usualReadingMs(config, fencing, {searches}) : Infinity;
  return {usualMs: Math.round(usualMs), usualOffMs: Math.round(Math.min(usualMs, readMs))};
}

/** The proofs that the configuration can give about a silent one of these nodes. */
export function proofsOf(config: ClusterConfig, among: Among = {}): ReadonlySet<ProofClass> {
  return new Set(sourcesOf(questionOf(config, among)).map(({proof}) => proof));
}

/** The grade of the configuration for these nodes, regardless of the class of a service. */
export function gradeOf(config: ClusterConfig, among: Among = {}): Grade {
  const proofs = proofsOf(config, among);
  if (proofs.has('P3')) return proofs.has('P4') ? 'A' : 'B';
  if (proofs.has('P4')) return 'B';
  return proofs.has('P2') ? 'C' : 'D';
}

function questionOf(config: ClusterConfig, among: Among): Question {
  const {nodes = config.nodes, weak = new Set(), means = allMeans} = among;
  const {unguarded = false, searches = false, fencing = {}} = among;
  const isShort = among.isShort !== false && hasShortLease(config);
  return {config, nodes, weak, means, unguarded, searches, fencing, isShort};
}

/** The sources for which the judge finds a proof, the weakest first. Silence is always one. */
function sourcesOf(question: Question): readonly ProofSource[] {
  const {config, nodes, weak, means} = question;
  const isWatched = nodes.every((node) => config.watchdogs.has(node) && !weak.has(node));
  const unwatched = longSilence(question, 0);
  const withPeer = (change: Partial<PeerEvidence>): JudgeInput => ({
    ...unwatched,
    peer: {...unwatched.peer, ...change},
  });
  const judged = (evidence: JudgeInput) => ({evidence, proof: judge(evidence).proof});
  const silence = judged(withPeer({disks: [], quorum: null}));
  const name = silence.proof === 'P1' ? 'carrier on our links' : 'silence';
  const sources: ProofSource[] = [{...silence, name, waits: () => []}];
  const lease = judged(isWatched ? longSilence(question, watchdogMsMax(config)) : unwatched);
  if (proofRank(lease.proof) >= proofRank('P2'))
    sources.push({...lease, ...leaseOf(config, lease.proof)});
  // Without a watchdog no lease is enough, so the judge says whether it would fence.
  const hasDevices =
    means.hasFence && nodes.every((node) => config.fences.some((one) => one.node === node));
  if (hasDevices && judge(withPeer({fence: 'none'})).decision === 'fence') {
    sources.push({...judged(withPeer({fence: 'confirmed'})), name: 'fencing', waits: fenceWaits});
  }
  return sources;
}

const noSigns = {links: false, disk: false, witness: false, others: true} as const;
const mostDemanding = {name: serviceName('any'), serviceClass: 'data'} as const;

/** The evidence when a node has been silent for longer than any wait. */
function longSilence({config, nodes, unguarded, means}: Question, watchdogMs: number): JudgeInput {
  const names = {service: mostDemanding, owner: nodes[0]!, contender: nodes.at(-1)!};
  const silence = {...names, config, watchdogMs, isUnguarded: unguarded};
  const asked = questionAt(silence, noSigns, {phase: 'early', ms: healthyMs, fence: null});
  const {peer, own} = asked;
  const fault = 'it fails its test';
  const disks = peer.disks.map((disk, at): DiskEvidence => {
    const isBad = disk.isWitness === true ? !means.hasWitness : at < means.badDiskCount;
    if (isBad) return {...disk, fault};
    return disk.isWitness && !means.isMember ? {...disk, watchedMs: 0, lacksSlot: 'unused'} : disk;
  });
  const ping = !means.isConnected && {pingReachable: false};
  return {
    ...asked,
    takeover: 'proven',
    peer: {...peer, disks},
    own: {...own, ...ping},
  };
}

function leaseOf(
  {disks, witness}: ClusterConfig,
  proof: ProofClass,
): Pick<ProofSource, 'name' | 'waits'> {
  const media = [...(disks.length > 0 ? ['disk'] : []), ...(witness === null ? [] : ['etcd'])];
  if (media.length === 0) return {name: 'node majority', waits: quorumWaits};
  const name = `${media.join(' and ')} lease${proof === 'P3' ? ' and watchdog' : ''}`;
  return {name, waits: leaseWaits};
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
        what: 'give the unreachable node time to stop its services',
        durationMs: config.quorum!.waitMs,
      },
      {
        what: 'wait until the other nodes also report the node as unreachable',
        durationMs: 3 * beatMs + 4 * delayMs,
      },
    ],
  ];
}

/**
 * For each node that could fail, lists the waits that add up to the time from its failure until it
 * has been fenced. The first wait is there because fencing only begins once the node is silent on
 * all network and disk links.
 */
function fenceWaits({config, nodes}: Question): readonly (readonly TakeoverPart[])[] {
  const silenceMs = Math.max(
    ...config.links.map((link) => link.deadMs + config.timing.delayMs),
    ...storesOf(config).map((disk) => disk.renewMs + disk.ioMs + disk.deadMs),
  );
  const turnMs = (node: NodeName): number =>
    Math.max(
      0,
      ...nodes.filter((own) => own !== node).map((own) => turnSpan(config, node, own).untilMs),
    );
  return nodes.map((node) => [
    {what: `no heartbeat from ${node} on any link`, durationMs: silenceMs},
    {what: 'delay, so that two nodes do not fence each other', durationMs: turnMs(node)},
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
 * Returns the steps that a takeover must wait for until the silent node's lease has expired: one
 * list per store. The last step is to read the store once more, in case the silent node has renewed
 * the lease since the previous read.
 */
function leaseWaits({config}: Question): readonly (readonly TakeoverPart[])[] {
  return storesOf(config).map((disk) => {
    const name = disk === config.witness ? 'the witness' : disk.id;
    const lookMs = disk.renewMs + disk.ioMs;
    return [
      {what: `see the last heartbeat on ${name}`, durationMs: lookMs},
      {what: "wait until the unreachable node's lease expires", durationMs: waitOf(config, disk)},
      {what: `read ${name} once more`, durationMs: rereadMs(disk)},
    ];
  });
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
    ...storesOf(config).map((disk) => [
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
  const search = {
    what: 'search for another host with the address',
    durationMs: searchMsMax(config),
  };
  return [...longest, ...grace, turns, ...(question.searches ? [search] : [])];
}

function sumOf(parts: readonly TakeoverPart[]): number {
  return parts.reduce((sumMs, part) => sumMs + part.durationMs, 0);
}
