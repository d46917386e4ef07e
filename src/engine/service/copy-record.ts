/**
 * The writer's part in the record of a service's copies (base/common/copy-record.ts): it turns the
 * reports of the drivers into records, and finds out when the drivers may confirm by one.
 */

import {allOf, implies, isComplete, isCoveredBy, isRival} from '../../base/common/copy-record.ts';
import {
  isSameQuorum,
  type Copied,
  type CopyRecord,
  type Quorum,
} from '../../base/common/copy-record.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isLeasedByMajority} from '../../config/times/inequalities.ts';
import {isAcross} from '../../config/times/sites.ts';
import type {Grounds} from '../../failover/grounds.ts';
import type {PlanOutcome, PlanProgress, ServiceProbe} from '../../failover/types.ts';
import {hasPromisedToRead, settleDoubts} from '../../ownership/doubts.ts';
import {NodeLease} from '../../ownership/node-lease.ts';
import {announceService, hasHeard, isDown} from '../../state/claims.ts';
import type {Copying, Feed} from '../../state/copies.ts';
import {persistChanged} from '../../state/emit.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {claimOf, markDirty, type Engine} from '../../state/state.ts';
import {
  eachAlone,
  noteStored,
  otherNodes,
  readStore,
  runs,
  sendCopies,
} from '../proof/copy-reports.ts';

const nobody = allOf([]);

const copyingOf = ({replica, config}: ServiceRuntime): Copying | null => replica.copyingOf(config);

/** True if the writer never waits for that node. A start there compares the positions. */
export function isUnawaited(service: ServiceRuntime, node: NodeName): boolean {
  const {writer = node} = service.replica.record ?? {};
  const staysOnSite = copyingOf(service)?.feeds.every((feed) => feed.staysOnSite) === true;
  return staysOnSite && isAcross(service.config, writer, node);
}

/**
 * True if no other node could take the service over without losing data, as far as this knows. `to`
 * is the target of a planned move.
 */
export function lacksCopy(service: ServiceRuntime, to: NodeName | null = null): boolean {
  const {replica, copies, state} = service;
  if (copyingOf(service)?.isWhole !== true || (to !== null && isUnawaited(service, to)))
    return false;
  return copies.isCut || (runs(state) ? replica.record?.acks === 0 : replica.ahead !== null);
}

/** True if the service runs here, and a copy that should have each write is not in the record. */
export function awaitsCopy(engine: Engine, service: ServiceRuntime): boolean {
  if (!runs(service.state) || copyingOf(service)?.isWhole !== true) return false;
  const isBack = (node: NodeName): boolean =>
    isLiving(engine, node) && service.replica.record?.copies.includes(node) !== true;
  return otherNodes(engine, service).some(
    (node) => !isUnawaited(service, node) && (lacksCopy(service) || isBack(node)),
  );
}

/** What the drivers of the writer may confirm by. Nothing while an older record may count. */
export function recordToSend(
  engine: Engine,
  service: ServiceRuntime,
): Pick<Grounds, 'record' | 'alone'> {
  const {record} = service.replica;
  const isOwn = runs(service.state) && record?.writer === engine.node;
  if (!isOwn || copyingOf(service)?.kind !== 'awaited' || service.copies.open.length > 0) return {};
  return {record, ...(record.acks === 0 && {alone: true})};
}

/** The first record of a start, if its driver confirms writes that must not be lost. */
export function firstRecord(engine: Engine, service: ServiceRuntime): Pick<Grounds, 'record'> {
  if (copyingOf(service)?.isWhole !== true) return {};
  return {record: firstOf(engine, service)};
}

function firstOf(engine: Engine, service: ServiceRuntime): CopyRecord {
  const first = {epoch: service.epoch, version: nextVersion(service), writer: engine.node};
  return {...first, ...allOf(successorsOf(engine, service))};
}

/** It goes on across starts, so that a node can tell how many records it has missed. */
const nextVersion = ({replica}: ServiceRuntime): number => (replica.record?.version ?? 0) + 1;

/** The living nodes that have all that this node starts on. */
function successorsOf(engine: Engine, service: ServiceRuntime): readonly NodeName[] {
  const {record} = service.replica;
  const {kind} = copyingOf(service)!;
  const living = otherNodes(engine, service).filter(
    (node) => isLiving(engine, node) && service.copies.heard.get(node)?.isUnsure !== true,
  );
  if (record === null || record.isBlank === true) return kind === 'mirror' ? living : [];
  const isOwn = record.writer === engine.node;
  if (service.ordered.isForced && !isComplete(record, engine.node)) return [];
  // After a planned move the last transfer has gone to all. A standby of an agent must turn first.
  const isHandedOver = kind === 'scheduled' && living.includes(record.writer);
  if (!isOwn && !isHandedOver && !copyingOf(service)!.isWhole) return [];
  return living.filter((node) => isComplete(record, node));
}

/** Call this BEFORE the plan of a start is saved and run. */
export function beginRecord(engine: Engine, service: ServiceRuntime): void {
  const {copies, replica} = service;
  if (copyingOf(service) === null) return;
  // An agent can confirm writes before the start has ended, although it is sent no record.
  const isAgent = copyingOf(service)!.kind === 'agent';
  const record = isAgent ? firstOf(engine, service) : firstRecord(engine, service).record;
  copies.start = {
    before: replica.record,
    successors: successorsOf(engine, service),
    mayHaveWritten: false,
  };
  copies.reports.clear();
  if (record !== undefined) publish(engine, service, record, []);
}

export function noteCopyStep(service: ServiceRuntime, {rid, action, phase}: PlanProgress): void {
  const {start} = service.copies;
  const feed = copyingOf(service)?.feeds.find((one) => one.rid === rid);
  if (start === null || feed === undefined || action !== 'start') return;
  // Nothing writes to a mirror before its start has ended.
  start.mayHaveWritten ||= feed.kind !== 'mirror' || phase === 'done';
}

/** A start that has failed before it could write leaves the copies as they were. */
export function endStart(engine: Engine, service: ServiceRuntime, outcome: PlanOutcome): void {
  const {start} = service.copies;
  const copying = copyingOf(service);
  if (start === null || copying === null || outcome.kind === 'done') return;
  if (!copying.isWhole && copying.kind !== 'agent') return;
  const isRefused = copying.feeds.every(({rid}) => outcome.refusedBy?.includes(rid));
  if (!outcome.clean || (start.mayHaveWritten && outcome.untouched !== true && !isRefused)) return;
  const before = start.before ?? {
    writer: engine.node,
    isBlank: true,
    ...allOf(otherNodes(engine, service)),
  };
  publish(engine, service, {...before, epoch: service.epoch + 1, version: 0}, []);
}

/** Keeps what a probe says about the other copies. A resource that says nothing keeps its word. */
export function noteReports(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): void {
  for (const {rid, kind} of copyingOf(service)?.feeds ?? []) {
    const {state, shared, behind, quorum} = probe.resources.find((one) => one.rid === rid) ?? {};
    const isShared = shared === true || (kind === 'mirror' && state === 'up');
    // Such a word names nobody, so it adds no node that is silent.
    const others = otherNodes(engine, service).filter(
      (node) => isLiving(engine, node) || service.replica.record?.copies.includes(node) === true,
    );
    const report = quorum ?? (behind === true ? nobody : isShared ? allOf(others) : undefined);
    if (report !== undefined) service.copies.reports.set(rid, report);
  }
}

/** Writes that wait for a lost replica make a mirror unknown. Such a probe shows no effect yet. */
export function endCut(service: ServiceRuntime, {resources}: ServiceProbe): void {
  const isUnclear = ({rid, kind}: Feed): boolean =>
    kind === 'mirror' && resources.some((one) => one.rid === rid && one.state === 'unknown');
  service.copies.isCut &&= copyingOf(service)?.feeds.some(isUnclear) === true;
}

/** A scheduled transfer from this node has ended well. */
export function onCopied(engine: Engine, copied: Copied): void {
  const service = engine.byName.get(copied.service);
  if (service === undefined || service.replica.record?.writer !== engine.node) return;
  const {reports, start} = service.copies;
  const {copies} = reports.get(copied.rid) ?? service.replica.record;
  reports.set(copied.rid, allOf([...new Set([...copies, copied.to])]));
  if (start !== null) start.successors = start.successors.filter((node) => node !== copied.to);
  markDirty(engine, service);
}

/** Call this whenever the service is reviewed. Returns true if its driver may now relax. */
export function tendRecord(engine: Engine, service: ServiceRuntime): boolean {
  const copying = copyingOf(service);
  const {copies} = service;
  if (copying !== null) settleDoubts(engine, service);
  const wasOpen = copies.open.length > 0;
  const before = service.replica.record;
  if (isDown(service.state)) copies.start = null;
  // The last transfer of a stop counts too.
  const sends =
    service.state === 'STOPPING' &&
    copying?.kind === 'scheduled' &&
    before?.writer === engine.node &&
    before.epoch === service.epoch;
  const isWriter =
    copying !== null && (runs(service.state) || sends) && write(engine, service, copying);
  sendRecord(engine, service);
  noteStored(engine, service);
  if (!isWriter) return false;
  settle(engine, service);
  const isWeaker = before !== null && !implies(service.replica.record!, before);
  return copying.kind === 'awaited' && copies.open.length === 0 && (wasOpen || isWeaker);
}

function sendRecord(engine: Engine, service: ServiceRuntime): void {
  if (!sendCopies(engine, service)) return;
  announceService(engine, service);
  const isAwaited =
    service.state === 'START_READY' || service.replica.record?.writer === engine.node;
  if (isAwaited) readStore(engine);
}

function publish(
  engine: Engine,
  service: ServiceRuntime,
  record: CopyRecord,
  open: readonly Quorum[],
): void {
  service.replica.believe({record, isUnsure: false});
  service.copies.open = copyingOf(service)?.kind === 'mirror' ? [] : open;
  persistChanged(engine, service);
  sendRecord(engine, service);
}

/** Makes the next record of a service that runs here. Returns false if it is not ours to make. */
function write(engine: Engine, service: ServiceRuntime, copying: Copying): boolean {
  const {replica, copies, owner} = service;
  const run = runOf(engine, service);
  if (run === null) return false;
  const {record} = replica;
  const others = otherNodes(engine, service);
  const isNewRun = record?.epoch !== run.epoch || record.writer !== engine.node;
  // A service of 0.3 has no record. Its next transfer may be hours away.
  const found = record === null && copying.kind === 'scheduled' ? others : [];
  const base = isNewRun ? allOf(copies.start?.successors ?? found) : record;
  const feeds = copying.feeds.filter(({kind}) => kind === copying.kind || kind === 'mirror');
  const quorum = common(feeds.map((feed) => reportOf(engine, service, {feed, base})));
  if (isNewRun || record.version === 0 || !isSameQuorum(quorum, record)) {
    const known = isNewRun || record.version === 0 ? eachAlone(others) : [record];
    const open = [...copies.open.filter((one) => !isSameQuorum(one, known[0] ?? one)), ...known];
    const version = nextVersion(service);
    publish(engine, service, {...run, version, copies: quorum.copies, acks: quorum.acks}, open);
  }
  const isSure = owner && !service.announcement.isFound && service.lease.suspension === null;
  if (isSure && replica.mayHaveMissed() && !new NodeLease(engine).isOver(service))
    replica.hearWriter();
  return true;
}

/** Null if the service runs here, but the record of another writer is the newer one. */
function runOf(
  engine: Engine,
  service: ServiceRuntime,
): Pick<CopyRecord, 'epoch' | 'writer'> | null {
  const {record} = service.replica;
  const {node: writer} = engine;
  if (record === null || (service.owner && service.epoch > record.epoch)) {
    return {epoch: service.epoch, writer};
  }
  const isContested = [...service.copies.heard.values()].some((one) => isRival(record, one.record));
  // If all other nodes are back and leave the service to this one, its copy is the one that counts.
  const yields = (node: NodeName): boolean =>
    isLiving(engine, node) && isDown(claimOf(service, engine.peers.get(node)!)?.state);
  const isLeft = service.state === 'STARTED' && otherNodes(engine, service).every(yields);
  if (record.writer === writer && !(isContested && isLeft)) return {epoch: record.epoch, writer};
  if (!isLeft || mayBeOvertaken(engine, service)) return null;
  service.copies.start = null;
  service.copies.reports.clear();
  return {epoch: record.epoch + 1, writer};
}

/**
 * True if the other writer may have started after the lease of this run had ended. Its writes are
 * then the later ones, also if it has stopped since, and has renewed that lease by acknowledging a
 * heartbeat. After a stall it takes a moment until the run counts as ended.
 */
function mayBeOvertaken(engine: Engine, service: ServiceRuntime): boolean {
  const {guard, config, nowMs} = engine;
  const nodeLease = new NodeLease(engine);
  const isEnded = service.lease.suspension !== null || guard.doomed.has(service.config.name);
  const hasWoken = nowMs < guard.trustedMs + config.timing.deadMs;
  return nodeLease.isOver(service) || (nodeLease.bind(service) && (isEnded || hasWoken));
}

/** `base` counts until the feed has reported. */
function reportOf(
  engine: Engine,
  service: ServiceRuntime,
  {feed, base}: {readonly feed: Feed; readonly base: Quorum},
): Quorum {
  const {reports, start, heard} = service.copies;
  const report = reports.get(feed.rid) ?? (feed.isDoubted === true ? nobody : base);
  const others = otherNodes(engine, service);
  const isNamed = (node: NodeName): boolean => report.copies.includes(node);
  switch (feed.kind) {
    case 'agent':
      return allOf(
        others.filter((node) => {
          const peer = engine.peers.get(node)!;
          if (peer.state === 'joining') return isNamed(node);
          // peer 0.4: it may be 0.3, which does not say whether it follows.
          const follows = heard.get(node)?.follows ?? claimOf(service, peer) !== undefined;
          return isAlive(peer) && !peer.leaving && (follows || isNamed(node));
        }),
      );
    case 'scheduled': {
      // A copy that has got a transfer counts again when its node is back.
      const isLost = (node: NodeName): boolean =>
        isOut(engine, node) && !!start?.successors.includes(node);
      const kept = others.filter((node) => isNamed(node) && !isLost(node));
      reports.set(feed.rid, allOf(kept));
      const has = (node: NodeName): boolean =>
        kept.includes(node) || !feed.reaches(engine.node, node);
      return allOf(others.filter((node) => has(node) && !isOut(engine, node)));
    }
    case 'awaited':
    case 'mirror': {
      // A node that is out misses writes. It counts again only by a new report.
      const isGone = (node: NodeName): boolean => !others.includes(node) || isOut(engine, node);
      if (report.acks < report.copies.length || !report.copies.some(isGone)) return report;
      const rest = allOf(report.copies.filter((node) => !isGone(node)));
      reports.set(feed.rid, rest);
      return rest;
    }
  }
}

/** Positions can not be compared across resources, so several of them need whole copies. */
function common(reports: readonly Quorum[]): Quorum {
  if (reports.length === 1) return reports[0]!;
  const has = (node: NodeName): boolean =>
    reports.every(({copies, acks}) => acks === copies.length && copies.includes(node));
  return allOf(reports[0]!.copies.filter(has));
}

/** Forgets the earlier records by which no node can be promoted any more. */
function settle(engine: Engine, service: ServiceRuntime): void {
  const {copies, replica} = service;
  if (copies.open.length === 0) return;
  const record = replica.record!;
  const peers = [...engine.peers.values()];
  const sends = ({name}: PeerRuntime): boolean => {
    const {epoch, version} = copies.heard.get(name)?.record ?? {};
    return epoch === record.epoch && version === record.version;
  };
  const isStored =
    (isLeasedByMajority(engine.config)
      ? 2 * (peers.filter(sends).length + 1) > peers.length + 1
      : copies.sent?.stored === 'yes') &&
    // A write that has hung may have arrived after a takeover.
    !new NodeLease(engine).isOver(service);
  const knows = (peer: PeerRuntime): boolean => {
    // A node that is out comes back with a new daemon, which needs the word of this node.
    if (isOut(engine, peer.name)) return true;
    if (copies.heard.has(peer.name))
      return (isStored && hasPromisedToRead(engine, service, peer)) || sends(peer);
    // peer 0.4: it may be 0.3, which reads nothing but the flag.
    const isSent = copies.isAhead && hasHeard(engine, peer, copies.sent?.sequence ?? 0);
    return isComplete(record, peer.name) || (isAlive(peer) && isSent);
  };
  const unaware = peers.filter((peer) => !knows(peer)).map(({name}) => name);
  // A node that is out may come back, and compare its copy with that of an unaware one.
  const out = peers.map(({name}) => name).filter((name) => isOut(engine, name));
  const mayCount = (one: Quorum): boolean =>
    unaware.some((name) => one.copies.includes(name)) && isCoveredBy(one, [...unaware, ...out]);
  copies.open = copies.open.filter((one) => !implies(record, one) && mayCount(one));
  if (copies.open.length === 0) persistChanged(engine, service);
}

function isLiving({peers}: Engine, node: NodeName): boolean {
  const peer = peers.get(node);
  return peer !== undefined && isAlive(peer);
}

function isOut({peers}: Engine, node: NodeName): boolean {
  const state = peers.get(node)?.state;
  return state === 'dead' || state === 'left';
}
