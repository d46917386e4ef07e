/**
 * A disk that DRBD replicates to another node. It is primary on the node that runs the service, and
 * secondary on the others. A start first waits until the replicas are connected. Otherwise each
 * node could write to its own replica, and the replicas would diverge.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {isVolume, type DrbdDisk} from './type.ts';
import {isSameHost} from '../../../base/common/ids.ts';
import {proofNeeded, proofRank} from '../../../base/common/proof.ts';
import {actOf, answer, call, defineDriver, done, failed, formatDuration} from '../../kit.ts';
import {notReady, refused, sentence, unknown} from '../../kit.ts';
import type {Act, DefinedDriver, DriverContext, DriverHost, ProbeOutcome} from '../../kit.ts';
import type {Readiness, ServiceConfig, Untimed} from '../../kit.ts';
import {lastRunOf} from '../../kit/last-run.ts';
import {untilFree} from '../../kit/until-free.ts';
import {SyncProgress} from '../sync-progress.ts';
import {command, lookAt as lookAtAll, refusedByPeer, setUp} from './drbdadm.ts';
import {isAlone, judgeDrbd} from './judge.ts';
import {decidePromotion, type PromotionFacts} from './promotion.ts';
import {withReplicas, type DrbdPeer, type DrbdReading, type PeerPart} from './reading.ts';
import {refusedTakeover, withTakeoverLoss} from './takeover-loss.ts';
import {drbdReadiness} from './readiness.ts';
import {ownReport, stageOf} from './volume/backing-device.ts';
import {asVolumeFault, VolumeFault, type VolumeAct} from './volume/commands.ts';
import {formatIfNew, initialize, isUninitialized} from './volume/create.ts';
import {VolumeKeeper} from './volume/keeper.ts';
import type {CopyFate} from '../../../base/common/copy-fate.ts';

/** Pause between two checks of the state of DRBD, ms. */
const pauseMs = 500;

/** What the daemon needs when DRBD asks it to fence a peer. */
export interface ReplicaFencing {
  /**
   * Marks this node's DRBD replica as outdated, because another node keeps writing and this replica
   * does not get the changes.
   */
  readonly outdateCopy: (resource: DrbdDisk, context: DriverContext) => Promise<CopyMark>;
  /**
   * Returns what kind of DRBD peer a host is: a node that can run the service, a host that only
   * keeps a replica, or a diskless client. Null if this is unknown.
   */
  readonly copyPart: (
    resource: DrbdDisk,
    about: {readonly name: string; readonly context: DriverContext},
  ) => Promise<PeerPart | null>;
  /** Returns whether the disk is primary on this node, according to DRBD. */
  readonly isCopyWritten: (resource: DrbdDisk, context: DriverContext) => Promise<boolean>;
}

interface DrbdDriver extends DefinedDriver<DrbdDisk>, ReplicaFencing {
  /** Reports a volume's backing device to the other node. Returns null if it is unreadable. */
  stored(resource: DrbdDisk, service: ServiceConfig): Promise<unknown>;
}

/** What the driver remembers between its calls. */
interface Memory {
  readonly progress: SyncProgress;
  /** The resources for which DRBD has reported a split brain. Its status does not show one. */
  readonly splits: Set<string>;
  readonly volumes: VolumeKeeper;
}

const reportMs = 5_000;

const isVolumeAct = (act: Act<DrbdDisk>): act is VolumeAct => isVolume(act.resource);

export function createDrbdDriver(host: DriverHost): DrbdDriver {
  const splits = new Set<string>();
  const memory = {progress: new SyncProgress(), splits, volumes: new VolumeKeeper()};
  const driver = defineDriver<DrbdDisk>(host, {
    type: 'disk.drbd',
    label: ({name}) => `drbd ${name}`,
    describe,
    probe: (act) => probe(act, memory),
    ready: (act) => ready(act, memory),
    heed: ({name}, {source, words}) => {
      if (source !== 'drbd' || !words.includes(name)) return false;
      if (words[0] === 'split-brain') splits.add(name);
      return true;
    },
    start: (act) => start(act, memory),
    stop: (act) => stop(act, memory),
  });
  return {
    ...driver,
    outdateCopy: (...asked) => outdate(actOf(host, ...asked)),
    copyPart: (resource, {name, context}) => partOf(actOf(host, resource, context), name),
    isCopyWritten: (...asked) => isWritten(actOf(host, ...asked)),
    async stored(resource, service) {
      const {signal} = new AbortController();
      const context = {service, epoch: 0, deadlineMs: reportMs, signal, log: () => undefined};
      const act = actOf(host, resource, context);
      const report = isVolumeAct(act) ? await ownReport(act).catch(asVolumeFault) : null;
      return report instanceof VolumeFault ? null : report;
    },
  };
}

function describe({name, connectMs}: DrbdDisk, action: 'start' | 'stop'): readonly string[] {
  if (action === 'stop') return [`drbdadm secondary ${name}`];
  return [
    `# if the DRBD resource is not up yet: drbdadm up ${name}`,
    '# then wait until the replicas are connected and up to date: at most ' +
      formatDuration(connectMs),
    `drbdadm primary ${name}`,
  ];
}

async function ready(act: Act<DrbdDisk>, {splits, volumes}: Memory): Promise<Readiness> {
  const {name} = act.resource;
  const reading = await lookAt(act);
  if (typeof reading === 'string') return unknown(reading);
  if (reading !== null && !isAlone(reading.peers)) splits.delete(name);
  if (isVolumeAct(act)) {
    volumes.tend(act, reading);
    const fault = volumes.faultOf(act);
    if (reading === null)
      return fault === null ? unknown('its volume is being set up') : notReady(fault);
    if (isUninitialized(reading) && (await isNew(act)))
      return unknown('its volume is being created');
  }
  const run = lastRunOf(act.host, act.context);
  return withTakeoverLoss(act, drbdReadiness(reading, {name, run, isSplit: splits.has(name)}));
}

/** Returns true if this node has never had the volume's data. */
async function isNew(act: VolumeAct): Promise<boolean> {
  return (await stageOf(act).catch(asVolumeFault)) === 'new';
}

async function probe(
  act: Act<DrbdDisk>,
  {progress, splits, volumes}: Memory,
): Promise<ProbeOutcome> {
  const {name} = act.resource;
  const reading = await lookAt(act);
  if (typeof reading === 'string') return answer('unknown', reading);
  if (reading !== null && !isAlone(reading.peers)) splits.delete(name);
  const {state, detail, impaired, adrift, severed, behind} = judgeDrbd(name, reading);
  const fault = isVolumeAct(act) ? volumes.faultOf(act) : null;
  if (isVolumeAct(act)) {
    volumes.tend(act, reading);
    // The keeper sets a new volume up. The engine does so later, because it respects a freeze.
    if (reading === null && (await isNew(act))) return answer('down', fault ?? detail);
  }
  return {
    ...answer(
      state,
      `${detail}${syncText(name, reading, progress)}${fault === null ? '' : `; ${fault}`}`,
    ),
    ...(impaired || fault !== null ? {impaired: true} : {}),
    ...(adrift ? {adrift: true} : {}),
    ...(severed ? {severed: true} : {}),
    ...(behind ? {behind: true} : {}),
  };
}

async function lookAt(act: Act<DrbdDisk>): Promise<DrbdReading | null | string> {
  const reading = await lookAtAll(act);
  const others = act.context.service.nodes.filter((node) => node !== act.host.node);
  return reading === null || typeof reading === 'string' ? reading : withReplicas(reading, others);
}

/**
 * Returns what kind of peer the host `name` is: a node on which the service can run, a host that
 * only has a replica, or a host without a disk. Null if the status of DRBD does not name the host.
 */
async function partOf(act: Act<DrbdDisk>, name: string): Promise<PeerPart | null> {
  const reading = await lookAt(act);
  if (reading === null || typeof reading === 'string') return null;
  return reading.peers.find((peer) => isSameHost(peer.name, name))?.part ?? null;
}

/**
 * True if the local replica can be written to, that is, if this node is the DRBD primary. False if
 * it is not primary, or if DRBD does not report its role.
 */
async function isWritten(act: Act<DrbdDisk>): Promise<boolean> {
  const reading = await lookAt(act);
  return typeof reading === 'object' && reading?.role === 'Primary';
}

/** Describes the progress of the resynchronization that is furthest from completion. */
function syncText(name: string, reading: DrbdReading | null, progress: SyncProgress): string {
  const copies = reading?.peers.flatMap((peer) => peer.copies) ?? [];
  const left = copies.flatMap(({donePercent}) =>
    donePercent === null ? [] : [100 - Number(donePercent)],
  );
  if (left.length > 0) return ` ${progress.describe(name, Math.max(...left), 100)}`;
  progress.forget(name);
  return '';
}

/**
 * Brings the resource up, waits for the other replicas, and promotes this node to primary. If the
 * start fails before the promotion, nothing has to be undone, because up and secondary is the
 * normal state on a passive node.
 */
async function start(act: Act<DrbdDisk>, {volumes}: Memory): Promise<Untimed> {
  const facts = factsOf(act);
  if (!isVolumeAct(act)) {
    const before = await lookAt(act);
    if (typeof before === 'string') return refused(before);
    const made = before === null ? await setUp(act, 'start') : null;
    if (made !== null && made.kind !== 'done') return made;
    return untilFinal(act, () => tryOnce(act, facts));
  }
  const promoted = await untilFinal(act, () => tryVolume(act, facts, volumes));
  if (promoted.kind !== 'done') return promoted;
  const fault = await formatIfNew(act).catch(asVolumeFault);
  return fault === undefined ? promoted : failed(fault.message, fault.code);
}

/** Repeats an attempt to promote until its result is final, or the start must stop waiting. */
async function untilFinal(act: Act<DrbdDisk>, attempt: () => Promise<Tried>): Promise<Untimed> {
  for (;;) {
    const tried = await attempt();
    if (tried.isFinal) return tried.outcome;
    const late = hindrance(act);
    if (late !== null) return {...tried.outcome, detail: `${late}: ${tried.outcome.detail}`};
    await sleep(pauseMs);
  }
}

/** Like `tryOnce`, but first creates the volume if it does not exist yet. */
async function tryVolume(
  act: VolumeAct,
  facts: PromotionFacts,
  volumes: VolumeKeeper,
): Promise<Tried> {
  const prepare = async (): Promise<VolumeFault | null> => {
    const fault = await volumes.bringUp(act);
    const reading = fault === null ? await lookAt(act) : null;
    if (typeof reading === 'object' && reading !== null && isUninitialized(reading))
      await initialize(act, reading);
    return fault;
  };
  const fault = await prepare().catch(asVolumeFault);
  if (fault === null) return tryOnce(act, facts);
  // The other node may be about to set its side up.
  return {outcome: refused(fault.message, fault.code), isFinal: fault.code !== 'unreachable'};
}

function factsOf({resource, context, host}: Act<DrbdDisk>): PromotionFacts {
  const {proof, gone = [], forced = false, behind = false, service} = context;
  const others = service.nodes.filter((node) => node !== host.node);
  // A volume's former primary writes nothing without its peer, so an expired lease is enough.
  const isByLease = isVolume(resource) && service.serviceClass === 'exclusive';
  const needed = isByLease ? proofNeeded.exclusive : proofNeeded.data;
  return {
    name: resource.name,
    isProved: proof !== undefined && proofRank(proof) >= proofRank(needed),
    isGone({name}: DrbdPeer) {
      const meant = others.filter((node) => isSameHost(node, name));
      // If the peer's name matches no node (DRBD 8.4 does not report host names), the peer could be
      // any of them. So all other nodes of the service must be proven to have stopped writing.
      return (meant.length > 0 ? meant : others).every((node) => gone.includes(node));
    },
    isBehind: behind,
    forced,
  };
}

interface Tried {
  readonly outcome: Untimed;
  /** True if another try would have the same result. */
  readonly isFinal: boolean;
}

async function tryOnce(act: Act<DrbdDisk>, facts: PromotionFacts): Promise<Tried> {
  const {name} = facts;
  const reading = await lookAt(act);
  if (typeof reading === 'string') return {outcome: refused(reading), isFinal: true};
  if (reading === null) {
    const why = `the DRBD resource ${name} disappeared during the start`;
    return {outcome: refused(why, 'absent'), isFinal: true};
  }
  if (reading.role === 'Primary') {
    const {state, detail} = judgeDrbd(name, reading);
    return {outcome: state === 'up' ? done(detail) : refused(detail), isFinal: true};
  }
  const decision = decidePromotion(reading, facts);
  if (decision.kind !== 'promote') {
    return {outcome: refused(decision.why, decision.code), isFinal: decision.kind === 'refuse'};
  }
  const unaccepted = await refusedTakeover(act, reading);
  if (unaccepted !== null) return {outcome: unaccepted, isFinal: true};
  const plain = ['primary', name];
  const forced = ['primary', '--force', name];
  const outcome = await command(act, 'start', decision.force ? forced : plain);
  if (outcome.kind !== 'failed') return {outcome, isFinal: true};
  if (outcome.fault === 'not-outdated' && facts.isProved && isAlone(reading.peers)) {
    const why =
      "the peer's replica could not be marked as outdated, but the peer has stopped writing";
    act.context.log(`${name}: ${why}. The local replica is promoted by force`);
    return {outcome: await command(act, 'start', forced), isFinal: true};
  }
  return {outcome, isFinal: outcome.fault !== refusedByPeer};
}

/**
 * Returns why the start must stop waiting (cancelled or timed out), or null if it can keep waiting.
 */
function hindrance({resource, context}: Act<DrbdDisk>): string | null {
  const waitedMs = context.deadline.spentMs;
  if (context.signal.aborted) return 'cancelled';
  const mostMs = Math.min(resource.connectMs, context.deadline.limitMs - 2 * pauseMs);
  return waitedMs < mostMs ? null : `gave up after ${formatDuration(waitedMs)}`;
}

async function stop(act: Act<DrbdDisk>, {volumes}: Memory): Promise<Untimed> {
  const {name} = act.resource;
  const reading = await lookAt(act);
  if (typeof reading === 'string') return failed(reading);
  if (reading === null && isVolumeAct(act)) {
    const fault = await volumes.bringUp(act);
    return fault === null ? done(`${name} is set up`) : failed(fault.message, fault.code);
  }
  if (reading === null) return setUp(act, 'stop');
  if (reading.role !== 'Secondary') {
    return untilFree(act.context, () => command(act, 'stop', ['secondary', name]));
  }
  if (act.context.stale === true) return command(act, 'stop', ['outdate', name]);
  return done(judgeDrbd(name, reading).detail);
}

// Marks this node's replica as outdated, because another node continues to write without it. DRBD
// refuses this if the local replica is primary or has reconnected.

/**
 * The state of the local replica for each exit code of `drbdadm outdate`. With any other exit code,
 * the state is unknown.
 */
const fates: Readonly<Record<number, CopyFate>> = {0: 'outdated', 5: 'inconsistent', 17: 'primary'};

interface CopyMark {
  /**
   * The state of the local replica after the command. Null if it is unknown. In that case the other
   * node is not allowed to continue writing alone.
   */
  readonly fate: CopyFate | null;
  readonly detail: string;
}

export async function outdate(act: Act<DrbdDisk>): Promise<CopyMark> {
  const argv = ['drbdadm', 'outdate', act.resource.name];
  const result = await call({...act, action: 'stop', argv});
  const fate = result.kind === 'exited' ? (fates[result.code ?? -1] ?? null) : null;
  const detail = sentence(argv.join(' '), result);
  return {fate, detail};
}
