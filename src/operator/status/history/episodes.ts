/**
 * Groups the records of journals by what caused them, and measures how long each service was away.
 * The journal of any node may be missing. Then a time is unknown, and is never guessed.
 */

import {isOfAbsence, isOutage, mayBeOutage} from '../../../base/common/outage.ts';
import {isDaemonStart, word, type EventRecord} from '../events.ts';
import {Clones} from './clones.ts';
import {Coverage} from './coverage.ts';
import {isHeard, isRunning, lastHeardMs, renameIn, SignsOfLife} from './signs.ts';
import {arrive, dateBack, end, forget, isBackUntold, open, reopen, timeOf} from './track.ts';
import {isInPlace, isSuspended} from './track.ts';
import type {Absence, Episode, Track} from './track.ts';

export const plannedReasons: ReadonlySet<string> = new Set([
  'operator-order',
  'frozen-by-operator',
  'declared',
  'failback',
  'node-drained',
  'node-leaving',
  'shutdown',
  'service-removed',
  'not-a-member',
  'surplus-instance',
]);
/** The reasons of the plans that bring a resource back while its service stays STARTED. */
export const repairs: ReadonlySet<string> = new Set(['restarting-resource', 'address-removed']);
const foundDown = new Set(['found-stopped', 'unverified-reboot']);
const leaseEnds = ['lease-lost', 'guard-suspended'];
/** These stop all services of a node, which is one incident. */
const nodeWide = new Set(['node-drained', 'node-leaving', 'shutdown', ...leaseEnds]);
/** The service was in order until such a stop began. */
const healthyStops = new Set([...plannedReasons, ...leaseEnds, 'affinity', 'parent-down']);
/** Records that are further apart do not have one cause. */
const togetherMs = 60_000;
const ordersMax = 20;
/** The guard of a machine that was paused reports within this many ms after the daemon's stall. */
const wakeMs = 1_000;

/** `records` must be sorted by time. */
export function episodesOf(records: readonly EventRecord[]): readonly Episode[] {
  const reader = new Reader(new Coverage(records));
  for (const record of records) reader.take(record);
  return reader.close();
}

class Reader {
  readonly #episodes: Episode[] = [];
  readonly #tracks = new Map<string, Track>();
  /** By the name of the silent node. */
  readonly #silences = new Map<string, Episode>();
  /** The last episode of each "NODE REASON" of `nodeWide`, and of each command. */
  readonly #shared = new Map<string | EventRecord, Episode>();
  /** The last commands of each node. */
  readonly #orders = new Map<string, readonly EventRecord[]>();
  /** Nodes whose daemon has left its services running. */
  readonly #kept = new Set<string>();
  /** Silent nodes that have a new daemon. */
  readonly #reborn = new Set<string>();
  /** Readings of "off" that came just before the silence of their node. */
  readonly #early = new Map<string, EventRecord>();
  readonly #clones = new Clones();
  readonly #signs = new SignsOfLife();
  /** The last stall of each node's daemon. */
  readonly #stalls = new Map<string, EventRecord>();
  /** When a guard last showed that its machine had been paused. */
  #pausedMs = -Infinity;
  readonly #coverage: Coverage;

  constructor(coverage: Coverage) {
    this.#coverage = coverage;
  }

  take(record: EventRecord): void {
    const {kind, node, service, data} = record;
    this.#signs.take(record);
    const [old, name] = renameIn(record) ?? [];
    if (old !== undefined && this.#tracks.has(old)) {
      this.#tracks.set(name!, this.#track(old));
      this.#tracks.delete(old);
    }
    const {verb} = (data['command'] ?? {}) as EventRecord['data'];
    if (kind === 'command' && verb !== 'probe') {
      this.#orders.set(node, [...(this.#orders.get(node) ?? []).slice(-ordersMax), record]);
    }
    if (kind === 'stall') {
      this.#stalls.set(node, record);
      this.#ofPause(this.#pausedMs);
    }
    if (service !== null) this.#ofService(record, this.#track(service));
    else if (kind === 'peer') {
      this.#ofPeer(record, word(data['peer']));
      this.#addEarly(record, word(data['peer']));
    } else if (kind === 'fence' || kind === 'judged') this.#ofProof(record, word(data['over']));
    else if (kind === 'daemon' || kind === 'stall') {
      if (data['keep'] === true) this.#kept.add(node);
      if (isDaemonStart(record)) this.#kept.delete(node);
      this.#silences.get(node)?.records.push(record);
    }
  }

  close(): readonly Episode[] {
    for (const track of this.#tracks.values()) if (isBackUntold(track, Infinity)) forget(track);
    return this.#episodes;
  }

  #track(service: string): Track {
    const track = this.#tracks.get(service) ?? {
      runsOn: null,
      epoch: null,
      absences: [],
      troubles: new Set(),
      backMs: -Infinity,
      changedMs: -Infinity,
      displaced: new Set(),
      toldMs: new Map(),
    };
    this.#tracks.set(service, track);
    return track;
  }

  #begin(first: EventRecord, more: Partial<Episode> = {}): Episode {
    const episode: Episode = {
      first,
      why: first.cause.reason,
      node: first.node,
      atMs: timeOf(first),
      records: [],
      absences: [],
      order: null,
      isMutual: false,
      isKept: false,
      backMs: null,
      ...more,
    };
    this.#episodes.push(episode);
    return episode;
  }

  #silence(record: EventRecord, peer: string): Episode {
    const known = this.#silences.get(peer);
    if (known !== undefined) return known;
    const own = this.#silences.get(record.node);
    const atMs = lastHeardMs(record) ?? timeOf(record);
    const isMutual = own?.node === record.node && Math.abs(atMs - own.atMs) < togetherMs;
    const episode = isMutual
      ? Object.assign(own, {isMutual})
      : this.#begin(record, {why: 'silent', node: peer, atMs, isKept: this.#kept.has(peer)});
    this.#silences.set(peer, episode);
    this.#reborn.delete(peer);
    return episode;
  }

  #ofProof(record: EventRecord, peer: string): void {
    const {kind, data} = record;
    if (data['found'] === true && !this.#silences.has(peer))
      return void this.#early.set(peer, record);
    const isBegin = kind === 'fence' && (data['automatic'] === false || data['off'] === true);
    const episode = isBegin ? this.#silence(record, peer) : this.#silences.get(peer);
    episode?.records.push(record);
    // The node is still heard, so no record will say that it is back.
    const isVain = record.data['off'] === false || record.cause.reason === 'fence-lied';
    const isStillHeard = episode?.records.every((one) => one.kind !== 'peer') === true;
    if (isVain && isStillHeard) this.#silences.delete(peer);
  }

  #addEarly({data}: EventRecord, peer: string): void {
    const [reading, episode] = [this.#early.get(peer), this.#silences.get(peer)];
    if (reading === undefined || data['to'] === undefined) return;
    if (episode !== undefined && timeOf(reading) >= episode.atMs) episode.records.push(reading);
    if (episode !== undefined) this.#early.delete(peer);
  }

  #ofPeer(record: EventRecord, peer: string): void {
    const {from, to, incarnation, order, isLifted} = record.data;
    const {kind, node} = (order ?? {}) as EventRecord['data'];
    if (kind === 'keep' && isLifted === false) this.#kept.add(word(node));
    if (incarnation !== undefined) {
      this.#reborn.add(peer);
      this.#kept.delete(peer);
    }
    const heardMs = lastHeardMs(record);
    if (heardMs !== null && to !== 'left') this.#doubt(record, peer, heardMs);
    const episode = this.#silences.get(peer);
    if (episode === undefined) return;
    episode.records.push(record);
    if (to === 'dead') {
      for (const absence of doubtedOn(episode, peer)) absence.state = 'open';
      // A node that is off can not take back that it found the other one silent.
      if (this.#silences.get(record.node) === episode) this.#endSilence(episode, record.node);
    } else if (isHeard(to) && !isHeard(from)) {
      episode.backMs = timeOf(record);
      this.#endSilence(episode, peer);
    }
  }

  #endSilence(episode: Episode, node: string): void {
    this.#silences.delete(node);
    if (this.#reborn.has(node)) return;
    for (const {service} of doubtedOn(episode, node)) forget(this.#track(service));
  }

  /** The services of a silent node may be away from its last heartbeat on. */
  #doubt(record: EventRecord, peer: string, heardMs: number): void {
    const aliveMs = this.#signs.aliveMs(peer, record.node, heardMs);
    const episode = this.#silence(record, peer);
    const {ran, goOn} = record.data;
    this.#clones.lose(peer);
    for (const service of Array.isArray(ran) ? ran : []) {
      const track = this.#track(word(service));
      if (Array.isArray(goOn) && goOn.includes(service)) {
        track.runsOn = null;
        continue;
      }
      if (track.runsOn === peer || track.changedMs > heardMs) continue;
      if (track.absences.at(-1)?.episode === episode) continue;
      forget(track);
      Object.assign(track, {runsOn: peer, epoch: null});
    }
    for (const [service, track] of this.#tracks) {
      if (track.runsOn !== peer) continue;
      if (isBackUntold(track, Infinity)) forget(track);
      if (track.absences.length > 0) continue;
      const fromMs = Math.min(heardMs, Math.max(aliveMs, track.backMs));
      const begin = {fromMs, isBeginEarly: fromMs < heardMs};
      open(track, {service, episode, from: peer, ...begin, state: 'doubted', bound: 'most'});
    }
  }

  #ofService(record: EventRecord, track: Track): void {
    const {kind, node, cause, data} = record;
    if (this.#coverage.mayHaveRunElsewhere(track.absences.at(-1), record)) forget(track);
    const before = track.absences.at(-1);
    if (kind === 'transition') this.#ofTransition(record, track);
    else if (kind === 'verdict') this.#ofVerdict(record, track);
    else if (kind === 'plan' && repairs.has(cause.reason) && data['optional'] !== true) {
      track.troubles.add(`${node} restart`);
      if (this.#clones.goesOn(record)) this.#begin(record, {records: [record]});
      else if (before === undefined) this.#away(record, track);
    } else if (kind === 'plan-end') {
      const isOver = track.troubles.delete(`${node} restart`) && !isTroubled(track, node);
      if (isOver && isInPlace(before, node)) {
        end(track, record, data['kind'] === 'done' ? node : null);
        track.failedRestart = before.to === null ? before : undefined;
      }
    } else if (cause.reason === 'dual-active' && typeof data['keptAs'] === 'number') {
      Object.assign(track, {runsOn: node, epoch: data['keptAs']});
      track.displaced.delete(node);
    } else if (kind === 'alarm' && mayBeOutage(data['code'])) this.#ofAlarm(record, track);
    else if (kind === 'daemon' && cause.reason === 'guard-suspended') this.#ofGuard(record, track);
    else if (isOfAbsence(data['code']) && data['raised'] === true && before !== undefined) {
      if (!waitsForParent(before, record)) this.#fail(record, track);
    }
    if (track.absences.at(-1)?.bound === 'least') dateBack(track, record, data['failingMs']);
    const absence = track.absences.at(-1) ?? before;
    if (absence?.state !== 'untimed') absence?.episode.records.push(record);
  }

  /** A service that runs, but serves no client, is away until the last of the causes has ended. */
  #ofAlarm(record: EventRecord, track: Track): void {
    const {node, data} = record;
    const trouble = `${node} ${word(data['code'])}`;
    track.troubles.delete(trouble);
    if (data['raised'] === true && isOutage(data)) {
      // Its start may be older than the records. Only one of these alarms comes without a start.
      const isFirst = track.changedMs === -Infinity && track.toldMs.size === 0;
      if (isFirst && data['code'] !== 'RESOURCE_UNKNOWN') track.runsOn ??= node;
      if (track.runsOn !== node && !this.#clones.isLast(record)) return;
      track.troubles.add(trouble);
      // Its own word ends the doubt of a node that does not hear it.
      if (track.absences.at(-1)?.state === 'doubted') forget(track);
      if (track.absences.length === 0 && !reopen(track, record)) this.#away(record, track);
    } else if (!isTroubled(track, node) && isInPlace(track.absences.at(-1), node)) {
      if (track.runsOn !== node && !this.#clones.isLast(record)) return;
      track.cleared = track.absences.at(-1);
      end(track, record, node);
    }
  }

  /** The guard has suspended the service while no daemon answered, so no transition says when. */
  #ofGuard(record: EventRecord, track: Track): void {
    if (track.runsOn !== record.node) return;
    if (record.data['ageMs'] === undefined) {
      const stall = this.#stalls.get(record.node);
      if (stall === undefined || timeOf(record) - timeOf(stall) > wakeMs) return;
      this.#pausedMs = timeOf(stall);
      return this.#ofPause(this.#pausedMs);
    }
    if (track.absences.at(-1)?.state === 'doubted') forget(track);
    if (track.absences.length === 0) this.#away(record, track);
    dateBack(track, record, record.data['ageMs']);
  }

  /**
   * A stall of the daemon alone does not affect clients. But if the guard, which is another
   * process, acts only when the stall ends, then the whole machine was paused, with all services.
   * So was any other machine whose stall ended at the same time.
   */
  #ofPause(endMs: number): void {
    for (const stall of this.#stalls.values()) {
      if (Math.abs(timeOf(stall) - endMs) <= wakeMs) this.#pause(stall);
    }
  }

  #pause(stall: EventRecord): void {
    const {node} = stall;
    this.#stalls.delete(node);
    const atMs = timeOf(stall) - Number(stall.data['lateMs']);
    let episode: Episode | undefined;
    for (const [service, track] of this.#tracks) {
      if (track.runsOn !== node || track.absences.length > 0) continue;
      episode ??= this.#begin(stall, {atMs, records: [stall]});
      const fromMs = Math.max(atMs, track.backMs);
      open(track, {service, episode, from: node, fromMs, state: 'open', bound: 'exact'});
      end(track, stall, node);
    }
  }

  /** Finds a takeover that the record of the silence has not announced, as before release 0.3. */
  #ofVerdict(record: EventRecord, track: Track): void {
    const {over, evidence} = record.data;
    const from = word(over);
    const isLost = track.runsOn === from && track.absences.length === 0;
    if (record.cause.reason === 'clean-leave') return;
    const episode = isLost ? this.#silence(record, from) : this.#silences.get(from);
    if (episode === undefined) return;
    const silent = episode.records.find((one) => lastHeardMs(one) !== null);
    if (silent === undefined ? !isLost : Array.isArray(silent.data['ran'])) return;
    if (track.absences.length === 0 && track.changedMs < episode.atMs) {
      const service = record.service!;
      const bound = silent === undefined ? 'least' : 'most';
      const begin = {service, episode, from, fromMs: episode.atMs};
      const opened = open(track, {...begin, state: 'doubted', bound});
      if (bound === 'least') return this.#coverage.dateUnrecorded(opened, track.backMs);
    }
    const absence = track.absences.at(-1);
    if (absence?.bound !== 'most' || absence.from !== from) return;
    const ages = (Array.isArray(evidence) ? evidence : []).flatMap((one: unknown) => {
      const {says, ageMs} = (one ?? {}) as EventRecord['data'];
      return (says === 'silent' || says === 'unchanged') && typeof ageMs === 'number' ? ageMs : [];
    });
    if (ages.length === 0) return;
    absence.fromMs = Math.min(absence.fromMs, timeOf(record) - Math.round(Math.min(...ages)));
  }

  #ofTransition(record: EventRecord, track: Track): void {
    const {node, data, cause} = record;
    const {from, to} = data;
    const atMs = timeOf(record);
    const epoch = typeof data['epoch'] === 'number' ? data['epoch'] : null;
    track.toldMs.set(node, atMs);
    if (isRunning(from) && isRunning(to) && isTroubled(track, node)) return;
    for (const one of track.troubles) if (one.startsWith(`${node} `)) track.troubles.delete(one);
    if (typeof to !== 'string' || (to === 'UNKNOWN' && cause.reason !== 'guard-suspended')) return;
    if (this.#clones.take(record)) return this.#ofInstance(record, track);
    const wasDisplaced = track.displaced.delete(node);
    if (to === 'START_READY') {
      // A higher epoch shows a start on a node whose journal is missing.
      const isUnseen = (epoch ?? 0) > (track.epoch ?? Infinity);
      const graceMs = cause.reason === 'handed-over' ? 0 : togetherMs;
      if (isUnseen || isBackUntold(track, atMs - graceMs)) forget(track);
    } else if (to === 'STARTING' || isRunning(to)) {
      arrive(record, track);
      Object.assign(track, {epoch, changedMs: atMs});
    } else if (cause.reason === 'higher-epoch') {
      if (track.runsOn === node) track.runsOn = null;
      // The stop of a suspended service belongs to the incident of its suspension.
      if (!isSuspended(track.absences.at(-1), node)) this.#begin(record, {records: [record]});
    } else if (!wasDisplaced && (isRunning(from) || track.runsOn === node)) {
      this.#stop(record, track);
      Object.assign(track, {epoch, changedMs: atMs});
    } else if (to.endsWith('_FAILED') && from !== 'UNKNOWN' && track.runsOn === null) {
      this.#fail(record, track);
    }
  }

  /** The failure of one instance of a clone is an episode, but no absence while another is up. */
  #ofInstance(record: EventRecord, track: Track): void {
    const {node, data, cause} = record;
    const known = track.absences.at(-1);
    const goesOn = this.#clones.goesOn(record);
    track.runsOn = null;
    if (goesOn) forget(track);
    if (isRunning(data['to'])) {
      if (known?.state === 'doubted' && known.from === node) forget(track);
      end(track, record, node);
    } else if (isRunning(data['from'])) {
      if (!goesOn) this.#stop(record, track);
      else if (!healthyStops.has(cause.reason)) this.#begin(record, {records: [record]});
    } else if (!goesOn && word(data['to']).endsWith('_FAILED') && data['from'] !== 'UNKNOWN') {
      this.#fail(record, track);
    }
  }

  #stop(record: EventRecord, track: Track): void {
    const {node, data, cause} = record;
    const successor = track.runsOn === node ? null : track.runsOn;
    track.runsOn = successor;
    const wasAlive = isRunning(data['from']);
    if (wasAlive && isInPlace(track.absences.at(-1), node)) {
      // The stop is the repair of that fault, unless it has a cause of its own.
      if (!healthyStops.has(cause.reason)) return;
      end(track, record, node);
    }
    const known = track.absences.at(-1);
    // A daemon that wakes up can learn of a suspension and of the end that followed it at once.
    const wasSuspended = isSuspended(known, node);
    if (known?.from === node && (!wasAlive || wasSuspended || leaseEnds.includes(cause.reason))) {
      known.state = 'open';
      const isStalled = known.episode.records.some(({kind}) => kind === 'stall');
      const isDated = isStalled || wasSuspended || known.bound === 'exact';
      if (wasAlive && !isDated) Object.assign(known, {fromMs: timeOf(record), bound: 'exact'});
      return;
    }
    forget(track);
    const absence = this.#away(record, track);
    const isFound = data['from'] === 'UNKNOWN' && foundDown.has(cause.reason);
    if (isFound) this.#coverage.dateUnrecorded(absence, track.backMs);
    if (successor === null) return this.#joinRestart(absence, track);
    // The start came before the stop, so the clocks of the two nodes differ.
    absence.to = successor;
    absence.episode.records.push(record);
    forget(track);
  }

  #joinRestart(absence: Absence, track: Track): void {
    const restart = track.failedRestart;
    track.failedRestart = undefined;
    if (restart?.from !== absence.from || healthyStops.has(absence.episode.why)) return;
    if (absence.fromMs - restart.toMs! > togetherMs) return;
    this.#episodes.splice(this.#episodes.lastIndexOf(restart.episode), 1);
    absence.fromMs = restart.fromMs;
    absence.episode.records.unshift(...restart.episode.records);
  }

  /** From a failure on, a planned absence is no longer planned. */
  #fail(record: EventRecord, track: Track): void {
    const known = track.absences.at(-1);
    if (known !== undefined) {
      if (!plannedReasons.has(known.episode.why)) return;
      Object.assign(known, {state: 'closed', toMs: timeOf(record)});
    }
    this.#away(record, track).bound = 'exact';
  }

  #away(record: EventRecord, track: Track): Absence {
    const bound = healthyStops.has(record.cause.reason) ? 'exact' : 'least';
    const begin = {service: record.service!, from: record.node, fromMs: timeOf(record)};
    const ofParent = this.#episodeOfParent(record);
    const episode = ofParent ?? this.#episodeOf(record);
    return open(track, {...begin, episode, state: 'open', bound, isChild: episode === ofParent});
  }

  /** The stop of a child names its parent. Both are one incident, planned or not. */
  #episodeOfParent({cause}: EventRecord): Episode | undefined {
    const words = cause.reason === 'parent-down' ? cause.detail.split(/[ ,:@]/) : [];
    return words.flatMap((one) => this.#tracks.get(one)?.absences.at(-1) ?? [])[0]?.episode;
  }

  #episodeOf(record: EventRecord): Episode {
    const {node, service, cause} = record;
    const isRecent = (one: EventRecord): boolean => timeOf(record) - timeOf(one) < togetherMs;
    const orders = (this.#orders.get(node) ?? []).filter(
      (one) => isRecent(one) && isCauseOf(one, record),
    );
    const order = orders.findLast((one) => one.service === service) ?? orders.at(-1) ?? null;
    const key = nodeWide.has(cause.reason) ? `${node} ${cause.reason}` : (order ?? record);
    const shared = this.#shared.get(key);
    const isNew = shared?.absences.every((one) => one.service !== service) === true;
    if (isNew && isRecent(shared.first)) return shared;
    const episode = this.#begin(record, {order, records: order === null ? [] : [order]});
    this.#shared.set(key, episode);
    return episode;
  }
}

function isTroubled({troubles}: Track, node: string): boolean {
  return [...troubles].some((one) => one.startsWith(`${node} `));
}

/** The absence of a child stays planned for as long as that of its parent is. */
function waitsForParent({episode, service, isChild}: Absence, {data}: EventRecord): boolean {
  const isWaiting = isChild === true || data['because'] === 'parent-down';
  return (
    isWaiting && episode.absences.some((one) => one.service !== service && one.state === 'open')
  );
}

function doubtedOn({absences}: Episode, node: string): readonly Absence[] {
  return absences.filter(({state, from}) => state === 'doubted' && from === node);
}

/** A stop names the operator who has ordered it, or the service that it follows. */
function isCauseOf({data, service}: EventRecord, {cause}: EventRecord): boolean {
  if (nodeWide.has(cause.reason) && service !== null) return false;
  const signs = [`by ${word(data['actor'])}`, `same node as ${service},`];
  const isOrdered = plannedReasons.has(cause.reason) && cause.reason !== 'failback';
  return isOrdered && signs.some((sign) => cause.detail.includes(sign));
}
