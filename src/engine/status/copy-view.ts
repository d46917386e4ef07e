/**
 * Collects what this node knows about the replicas (*copies*) of a service, so that
 * compare-copies.ts can rate them for the status. The replication `record` names the last primary
 * (the `writer`) and the replicas that have its writes.
 */

import {isRival} from '../../base/common/copy-record.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {AgedCheck} from '../../base/common/readiness.ts';
import {refuseIfNewerDataMayExist, type Question} from '../../ownership/doubts.ts';
import {lastOwner} from '../../ownership/epoch.ts';
import {isAlive, isOff, type PeerRuntime} from '../../state/peer.ts';
import {heardChecks} from '../../state/readiness.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {CopyState} from '../../state/view.ts';
import {compareCopies} from './compare-copies.ts';
import {isRoleCheck} from './role-view.ts';

const none: ReadonlyMap<NodeName, CopyState> = new Map();

/** Returns the state of each node's replica. `active` is the node that runs the service, if any. */
export function copyStates(
  engine: Engine,
  service: ServiceRuntime,
  active: NodeName | null,
): ReadonlyMap<NodeName, CopyState> {
  const {config, replica, copies, ready} = service;
  const {record} = replica;
  const copying = replica.copyingOf(config);
  if (copying === null || (record === null && service.epoch === 0)) return none;
  const peers = config.nodes.flatMap((node) => engine.peers.get(node) ?? []);
  const gone = peers.filter((peer) => !isAlive(peer));
  const living = config.nodes.filter((node) => !gone.some(({name}) => name === node));
  const checks = new Map(living.map((node) => [node, checksOn(engine, service, node)]));
  const [rival] = [...copies.heard].find(([, one]) => record && isRival(record, one.record)) ?? [];
  const unheard = active === null ? newerRecord({engine, service, copying}, gone) : null;
  const bids = [...(ready.election?.bids ?? [])].filter(
    ([node, {isFinal, score}]) => checks.has(node) && isFinal && score > 0,
  );
  const receivers = config.nodes.filter(
    (node) => record === null || copying.feeds.some((feed) => feed.reaches(record.writer, node)),
  );
  const hasCopy = (node: NodeName): boolean =>
    node === record?.writer ||
    receivers.includes(node) ||
    checks.get(node)?.some(({copy}) => copy !== undefined) === true;
  return compareCopies({
    record,
    kind: copying.kind,
    doubt:
      rival === undefined
        ? unheard
        : `the records of ${engine.node} and ${rival} disagree on who wrote last`,
    isDisputed: rival !== undefined,
    unsure: living.filter(
      (node) => (node === engine.node ? replica : copies.heard.get(node))?.isUnsure,
    ),
    owner: lastOwner(engine, service),
    active,
    nodes: config.nodes.filter(hasCopy),
    receivers,
    checks,
    positions: new Map(bids.map(([node, {score}]) => [node, score])),
  });
}

/**
 * Returns why one of the unreachable nodes `gone` may have created a newer record, or may yet
 * create one. Returns null if none can.
 */
function newerRecord(question: Question, gone: readonly PeerRuntime[]): string | null {
  const {replica, verdicts} = question.service;
  const writer = gone.find(({name}) => name === replica.record?.writer);
  if (writer && !isOff(writer) && verdicts.get(writer.name)?.verdict.decision !== 'take') {
    return `${writer.name} is silent, and may still write`;
  }
  // Keep only the reason, and cut off the advice that follows the colon.
  return refuseIfNewerDataMayExist(question, gone)?.cause.detail.split(': ')[0] ?? null;
}

function checksOn(engine: Engine, {ready}: ServiceRuntime, node: NodeName): readonly AgedCheck[] {
  const {nowMs} = engine;
  if (node === engine.node) {
    return [...ready.answers.values()].map(({check, atMs}) => ({...check, ageMs: nowMs - atMs}));
  }
  const heard = ready.heard.get(node);
  return heard === undefined ? [] : heardChecks(heard, nowMs).filter((one) => !isRoleCheck(one));
}
