/**
 * Collects what this node knows about the replicas of a service, so that compare-replicas.ts can
 * rate them for the status. The replication `record` names the last primary (the `writer`) and the
 * replicas that have its writes.
 */

import {isRival} from '../../replica/record.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {AgedCheck} from '../../base/common/readiness.ts';
import {replicaFactsOf} from '../../ownership/promotion.ts';
import {objectIfNewerDataMayExist} from '../../replica/doubts.ts';
import {lastOwner} from '../../ownership/epoch.ts';
import {isAlive, isOff, type PeerRuntime} from '../../state/peer.ts';
import {heardChecks} from '../../state/readiness.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {CopyState} from '../../state/view-services.ts';
import {compareReplicas} from './compare-replicas.ts';
import {isRoleCheck} from './role-view.ts';
import {schemeOf} from '../../state/service.ts';
import {isUnnamedStandby} from '../replication/status.ts';

const none: ReadonlyMap<NodeName, CopyState> = new Map();

/** Returns the state of each node's replica. `active` is the node that runs the service, if any. */
export function copyStates(
  engine: Engine,
  service: ServiceRuntime,
  active: NodeName | null,
): ReadonlyMap<NodeName, CopyState> {
  const {config, replica, replication, ready} = service;
  const {record} = replica;
  const scheme = schemeOf(service);
  if (scheme === null || (record === null && service.epoch === 0)) return none;
  const peers = config.nodes.flatMap((node) => engine.peers.get(node) ?? []);
  const unreachable = peers.filter((peer) => !isAlive(peer));
  const reachable = config.nodes.filter((node) => !unreachable.some(({name}) => name === node));
  const checks = new Map(reachable.map((node) => [node, checksOn(engine, service, node)]));
  // Look for two reasons to doubt our record: a peer (`rival`) whose record contradicts it, and an
  // unreachable node that may have a newer one.
  const [rival] =
    [...replication.heard].find(([, one]) => record && isRival(record, one.record)) ?? [];
  const newerRecordReason = active === null ? newerRecord(engine, service, unreachable) : null;
  // A node's `bid` in the election of a primary has its replication position as the `score`.
  const bids = [...(ready.election?.bids ?? [])].filter(
    ([node, {isFinal}]) => checks.has(node) && isFinal,
  );
  const databases = Object.values(replication.positions.known ?? {});
  // Find the nodes to which a replicating resource (a `feed`) sends the last primary's data.
  const receivers = config.nodes.filter(
    (node) => record === null || scheme.feeds.some((feed) => feed.reaches(record.writer, node)),
  );
  const hasCopy = (node: NodeName): boolean =>
    node === record?.writer ||
    receivers.includes(node) ||
    checks.get(node)?.some(({copy}) => copy !== undefined) === true;
  return compareReplicas({
    record,
    kind: scheme.kind,
    doubt:
      rival === undefined
        ? newerRecordReason
        : `the records of ${engine.node} and ${rival} disagree on who wrote last`,
    isDisputed: rival !== undefined,
    unsure: reachable.filter(
      (node) => (node === engine.node ? replica : replication.heard.get(node))?.isUnsure,
    ),
    owner: lastOwner(engine, service),
    active,
    nodes: config.nodes.filter(hasCopy),
    receivers,
    unnamed: config.nodes.filter((node) => isUnnamedStandby(service, node)),
    checks,
    positions: new Map(bids.flatMap(([node, {score}]) => (score > 0 ? [[node, score]] : []))),
    barred: bids.flatMap(([node, {isBarred}]) => (isBarred ? [node] : [])),
    confirmed: databases.length === 1 ? databases[0]!.confirmed : undefined,
  });
}

/**
 * Returns why one of the `unreachable` nodes may have created a newer record, or may yet create
 * one. Returns null if none can.
 */
function newerRecord(
  engine: Engine,
  service: ServiceRuntime,
  unreachable: readonly PeerRuntime[],
): string | null {
  const {replica, verdicts} = service;
  const writer = unreachable.find(({name}) => name === replica.record?.writer);
  // The last primary may still write, unless it is known to be off or a takeover from it is
  // permitted.
  if (writer && !isOff(writer) && verdicts.get(writer.name)?.verdict.decision !== 'take') {
    return `${writer.name} is unreachable, and may still write`;
  }
  const facts = replicaFactsOf(engine, service);
  const gone = unreachable.map(({name}) => facts.peers.get(name)!);
  // Keep only the reason, and cut off the advice that follows the colon.
  return objectIfNewerDataMayExist(facts, gone)?.detail.split(': ')[0] ?? null;
}

/** Returns the latest readiness check results of a node, which may be this one. */
function checksOn(engine: Engine, {ready}: ServiceRuntime, node: NodeName): readonly AgedCheck[] {
  const {nowMs} = engine;
  if (node === engine.node) {
    return [...ready.answers.values()].map(({check, atMs}) => ({...check, ageMs: nowMs - atMs}));
  }
  const heard = ready.heard.get(node);
  return heard === undefined ? [] : heardChecks(heard, nowMs).filter((one) => !isRoleCheck(one));
}
