/**
 * The driver for HAST, the disk replication of FreeBSD.
 *
 * A start first waits for hastd's secondary worker processes to exit, because only then is all
 * received data on the local disk. It then runs `hastctl role primary`. That command returns too
 * early, so the start also waits until every HAST resource is primary and has its device.
 *
 * A stop lets asynchronous writes reach the peer, and makes all HAST resources secondary. The stop is refused while a file system or a ZFS pool
 * still uses one of them.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {HastDisk} from './type.ts';
import {listBytesMax} from '../../../base/common/limits.ts';
import {Places} from '../../../base/common/places.ts';
import {answer, call, defineDriver, done, failed, formatDuration, notReady} from '../../kit.ts';
import {refused, sentence, stepOf, succeeded, unknown, unsure} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Readiness, Untimed} from '../../kit.ts';
import {isDueToFollow, lastRunOf} from '../../kit/last-run.ts';
import {withWritesInFlight} from '../in-flight.ts';
import {SyncProgress} from '../sync-progress.ts';
import {FailedWrites} from './failed-writes.ts';
import {hastctlArgv, lookAt, setRole, workersOf, type HastAct} from './hastctl.ts';
import {damageOf, isAtRest, judgeSights, type HastSight} from './judge.ts';
import {SplitBrains} from './split-brain.ts';
import {usersOf} from './device-users.ts';
import {CaughtUp} from './caught-up.ts';
import {copyReadiness, type LastRun} from '../../../base/common/copy-readiness.ts';

/**
 * The pauses between two queries, ms. The first ones are short, because hastd usually changes a
 * role within a few ms.
 */
const pauseMsMin = 10;
const pauseMsMax = 200;
/** hastd queues only 8 connections (sbin/hastd/proto_uds.c), and an operator needs some too. */
const callsMax = 4;
/** A stop waits this many ms for asynchronous writes. hastd itself gives its peer up after 20 s. */
const drainMsMax = 25_000;

/** What the daemon remembers about the replicas, because hastd does not report it. */
interface Memory {
  readonly splits: SplitBrains;
  readonly caughtUp: CaughtUp;
  readonly progress: SyncProgress;
}

export function createHastDriver(host: DriverHost): DefinedDriver<HastDisk> {
  const splits = new SplitBrains();
  const caughtUp = new CaughtUp();
  const memory: Memory = {splits, caughtUp, progress: new SyncProgress()};
  const calls = new Places(callsMax);
  const failedWrites = new FailedWrites(host.environment?.['HA_STATE']);
  const withMemory = (act: Act<HastDisk>): HastAct => ({...act, calls, failedWrites});
  return defineDriver(host, {
    type: 'disk.hast',
    label: ({names}) => names.join(' '),
    describe,
    probe: (act) => probe(withMemory(act), memory),
    ready: async (act) => {
      const sights = await lookAt(withMemory(act));
      if (typeof sights === 'string') return unknown(sights);
      return hastReadiness(sights, {
        run: lastRunOf(host, act.context),
        split: splits.judge(sights),
      });
    },
    heed: ({names}, hint) => {
      caughtUp.heed(hint);
      return splits.heed(names, hint);
    },
    start: (act) => start(withMemory(act), splits),
    stop: (act) => stop(withMemory(act)),
  });
}

function describe(resource: HastDisk, action: 'start' | 'stop'): readonly string[] {
  const role = action === 'start' ? 'primary' : 'secondary';
  const orders = resource.names.map((name) =>
    hastctlArgv({resource}, ['role', role, name]).join(' '),
  );
  const waits = {
    start: [
      '# wait for the secondary processes of hastd to exit: at most ' +
        formatDuration(resource.workerMs),
    ],
    stop: [
      '# the stop is refused while a mounted file system or a ZFS pool uses one of the devices',
    ],
  };
  return [...waits[action], ...orders];
}

async function probe(act: HastAct, memory: Memory): Promise<ProbeOutcome> {
  const sights = await lookAt(act);
  if (typeof sights === 'string') return answer('unknown', sights);
  const {state, code, detail, impaired, adrift} = judgeSights(sights);
  const lacking = memory.caughtUp.lacking(sights);
  const split = memory.splits.judge(sights);
  const seen = [detail, ...syncLines(sights, lacking, memory.progress)].join('; ');
  const text = split === null ? seen : `${split} (${seen})`;
  return {
    ...answer(state, text, split === null ? code : 'diverged'),
    ...(state === 'up' && lacking.length > 0 ? {behind: true} : {}),
    ...(impaired || split !== null ? {impaired: true} : {}),
    // `adrift` makes the daemon set the HAST role back to `secondary`. Do not report it during a
    // split brain: that would undo the role `init`, which the operator must set for the repair.
    ...(adrift && split === null ? {adrift: true} : {}),
  };
}

/** The progress of each replica that is being synchronized. */
function syncLines(
  sights: readonly HastSight[],
  lacking: readonly HastSight[],
  progress: SyncProgress,
): readonly string[] {
  return sights.flatMap((sight) => {
    const {name, reading} = sight;
    const left = reading?.dirtyBytes ?? 0;
    if (lacking.includes(sight) && reading?.status === 'complete' && left > 0) {
      return [`${name} ${progress.describe(name, left)}`];
    }
    progress.forget(name);
    return [];
  });
}

async function start(act: HastAct, splits: SplitBrains): Promise<Untimed> {
  const sights = await lookAt(act);
  if (typeof sights === 'string') return refused(sights);
  const before = judgeSights(sights);
  if (before.state === 'up') return done(before.detail);
  if (sights.some(({reading}) => (reading?.role ?? null) === null)) return refused(before.detail);
  const split = splits.judge(sights);
  if (split !== null) return refused(split, 'diverged');
  const damage = act.context.forced === true ? null : damageOf(sights);
  if (damage !== null) return refused(damage, 'outdated');
  const follower = await untilFollowersEnd(act);
  if (follower !== null) return refused(follower);
  const names = sights.filter(({reading}) => reading?.role !== 'primary').map(({name}) => name);
  const faults = await setRoles(act, 'primary', names);
  if (faults !== null) return failed(faults);
  const {behind = false, forced = false} = act.context;
  // If the peer has newer data, the start must also wait until the peer is connected. A full resync
  // is not needed: hastd fetches outdated blocks from the connected peer when they are read.
  const needsOther = behind && !forced;
  const isJoined = (now: readonly HastSight[]): boolean =>
    now.every(({reading}) => reading?.status === 'complete');
  return untilAll(act, {
    isDone: (now) => judgeSights(now).state === 'up' && (!needsOther || isJoined(now)),
    // Stop waiting if the role is back at `init`. hastd does this when the primary's worker process
    // has exited.
    isLost: (now) => now.some(({reading}) => reading?.role === 'init'),
    lost: 'hastd reset the role from primary to init (its log says why)',
    ...(needsOther ? {late: 'the other node has newer data, but its hastd has not connected'} : {}),
  });
}

/**
 * Waits for hastd's secondary processes to exit, and then returns null. Returns an error message if
 * one still runs after `workerMs`. This node must then not become primary, because another node may
 * still be primary and writing.
 */
async function untilFollowersEnd(act: HastAct): Promise<string | null> {
  const {resource, context} = act;
  const sinceMs = performance.now();
  for (let pauseMs = pauseMsMin; ; pauseMs = Math.min(pauseMsMax, 2 * pauseMs)) {
    const workers = await workersOf(act, 'secondary');
    if (typeof workers === 'string') return workers;
    if (workers.length === 0) return null;
    const waitedMs = performance.now() - sinceMs;
    if (context.signal.aborted)
      return 'cancelled while waiting for the secondary processes of hastd to exit';
    if (waitedMs >= resource.workerMs || act.context.deadline.leftMs <= pauseMs) {
      const which = workers.join(' ');
      const why = 'Another node might still be primary and writing';
      return (
        `the secondary process of hastd for ${which} is still running after ` +
        `${formatDuration(waitedMs)}, so this node does not become primary. ${why}`
      );
    }
    await sleep(pauseMs);
  }
}

async function stop(act: HastAct): Promise<Untimed> {
  const sights = await lookAt(act);
  if (typeof sights === 'string') return refused(sights);
  const used = await usersNow(act, sights);
  if (used !== null) return refused(used, 'busy');
  await untilSent(act, sights);
  const names = sights.filter((sight) => !isAtRest(sight)).map(({name}) => name);
  const faults = await setRoles(act, 'secondary', names);
  if (faults !== null) return stoppedAnyway(act, faults);
  return untilAll(act, {
    isDone: (now) => now.every(isAtRest),
    isLost: () => false,
    lost: '',
  });
}

/**
 * Waits until the peer has the writes that hastd has confirmed with `replication async`. A change
 * of role drops those that are still queued. Both replicas would then count as current, so the next
 * primary would overwrite them (sbin/hastd/secondary.c). If the connection breaks instead, hastd
 * records that the peer is behind.
 */
async function untilSent(act: HastAct, before: readonly HastSight[]): Promise<void> {
  const isSending = ({reading}: HastSight): boolean =>
    reading?.role === 'primary' &&
    reading.replication === 'async' &&
    reading.status === 'complete' &&
    reading.dirtyBytes !== 0;
  if (!before.some(isSending)) return;
  const {kind, detail} = await untilAll(
    stepOf(act, Math.min(drainMsMax, act.context.deadline.leftMs / 2)),
    {isDone: (now) => !now.some(isSending), isLost: () => false, lost: ''},
  );
  if (kind !== 'done') act.context.log(`the other node may lack the last writes: ${detail}`);
}

/**
 * Decides the result of a stop after hastd has rejected the role `secondary`. The stop still
 * succeeds if no resource is primary and no device is left. The result then warns that this node
 * receives no data from the other node.
 */
async function stoppedAnyway(act: HastAct, faults: string): Promise<Untimed> {
  const sights = await lookAt(act);
  const isDown = typeof sights !== 'string' && judgeSights(sights).state === 'down';
  if (!isDown) return failed(faults);
  return done(
    'this node is no longer primary. It receives no data from the other node, ' +
      `because the change to secondary failed: ${faults}`,
  );
}

/** Returns an error message if a device is in use or the check fails. Otherwise null. */
async function usersNow(act: HastAct, sights: readonly HastSight[]): Promise<string | null> {
  const devices = sights
    .filter(({hasDevice}) => hasDevice)
    .map(({name, reading}) => reading?.device ?? name);
  if (devices.length === 0) return null;
  const [mounts, pools, labels] = await Promise.all([
    textOf(act, ['mount']),
    textOf(act, ['zpool', 'status']),
    textOf(act, ['glabel', 'status', '-s']),
  ]);
  const unread = `could not check whether anything still uses ${devices.join(' ')}`;
  if (typeof mounts === 'string') return `${unread}: ${mounts}`;
  if (typeof pools === 'string') return `${unread}: ${pools}`;
  if (typeof labels === 'string') return `${unread}: ${labels}`;
  const users = usersOf(devices, {mounts: mounts.text, pools: pools.text, labels: labels.text});
  return users.length === 0 ? null : `still in use: ${users.join(', ')}`;
}

/** Returns the output of a program. Empty if there is no such program on this host. */
async function textOf(
  act: HastAct,
  words: readonly string[],
): Promise<{readonly text: string} | string> {
  const asked = {argv: words, action: 'status', outputBytesMax: listBytesMax} as const;
  const result = await call({...act, ...asked});
  if (/: no such (?:program|file)\b/.test(result.fault)) return {text: ''};
  // glabel(8) prints this if the kernel has no support for labels.
  if (/Command 'status' not available/.test(result.stderr)) return {text: ''};
  return succeeded(result) ? {text: result.stdout} : sentence(words.join(' '), result);
}

/** Sets the role of all resources. Returns null if hastd has accepted all of them. */
async function setRoles(
  act: HastAct,
  role: 'primary' | 'secondary',
  names: readonly string[],
): Promise<string | null> {
  const faults = await Promise.all(names.map((name) => setRole(act, role, name)));
  const told = faults.flatMap((fault, index) =>
    fault === null ? [] : [`${names[index]} cannot become ${role}: ${fault}`],
  );
  return told.length === 0 ? null : told.join('; ');
}

interface Waiting {
  readonly isDone: (sights: readonly HastSight[]) => boolean;
  readonly isLost: (sights: readonly HastSight[]) => boolean;
  /** The error to report if `isLost` returns true. */
  readonly lost: string;
  /** The cause to report after a timeout. Absent if the cause is unknown. */
  readonly late?: string;
}

async function untilAll(act: HastAct, waiting: Waiting): Promise<Untimed> {
  for (let pauseMs = pauseMsMin; ; pauseMs = Math.min(pauseMsMax, 2 * pauseMs)) {
    const sights = await lookAt(act);
    const detail = typeof sights === 'string' ? sights : judgeSights(sights).detail;
    if (typeof sights !== 'string' && waiting.isDone(sights)) return done(detail);
    if (typeof sights !== 'string' && waiting.isLost(sights)) {
      return failed(`${waiting.lost}: ${detail}`, 'degraded');
    }
    if (act.context.signal.aborted) return unsure(`cancelled: ${detail}`, 'cancelled');
    if (act.context.deadline.leftMs <= pauseMs) {
      const late = `timed out after ${formatDuration(act.context.deadline.limitMs)}: ${detail}`;
      if (waiting.late === undefined) return unsure(late, 'timed-out');
      return failed(`${waiting.late}: ${late}`, 'outdated');
    }
    await sleep(pauseMs);
  }
}

// Says whether the local HAST replicas could be started on. A secondary does not know what it
// lacks, so that is taken from the report of the active node.

/** `split` is the message about a split brain, or null. */
export function hastReadiness(
  sights: readonly HastSight[],
  {run, split}: {readonly run: LastRun | null; readonly split: string | null},
): Readiness {
  const {detail: why} = judgeSights(sights);
  const readings = sights.flatMap(({reading}) => (reading?.role == null ? [] : [reading]));
  if (readings.length < sights.length) return notReady(why);
  if (readings.some(({local}) => local === null)) {
    return {word: 'not-ready', detail: 'hastd is not running', remedy: 'service hastd onestart'};
  }
  const damage = damageOf(sights);
  if (damage !== null) return notReady(damage);
  const paired = readings.filter(({remote}) => remote !== 'none');
  if (paired.length === 0) return {word: 'n/a', detail: 'hast.conf names no other node'};
  const vague = {writer: run?.node ?? null, isWhole: null, lacks: null};
  if (split !== null) return copyReadiness({...vague, isDiverged: true}, 'cut', {why: split});
  if (run === null || run.upMs === null) {
    return {word: 'n/a', detail: 'hastd compares the replicas only while a node is primary'};
  }
  if (paired.some(({status}) => status !== 'complete')) {
    return copyReadiness(vague, isDueToFollow(run) ? 'cut' : 'flowing', {why});
  }
  const known = run.isAhead ? {isWhole: false} : {isWhole: true, lacks: {}};
  const found = copyReadiness({...vague, ...known}, 'flowing', {why});
  const has = (mode: string): boolean => paired.some(({replication}) => replication === mode);
  if (has('async')) return withWritesInFlight(found, {mode: 'async', confirms: 'before-sending'});
  if (has('memsync'))
    return withWritesInFlight(found, {mode: 'memsync', confirms: 'when-received'});
  return found;
}
