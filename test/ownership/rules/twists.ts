/**
 * Ways in which a scene differs from the one in which all is well. They are about node2 or `web`.
 */

import type {ReplicationRecord} from '../../../src/replica/record.ts';
import type {NodeName, ServiceName} from '../../../src/base/common/ids.ts';
import type {ServiceState} from '../../../src/base/common/words.ts';
import type {Claim} from '../../../src/config/service/rivals.ts';
import type {ClusterConfig, ServiceConfig} from '../../../src/config/types.ts';
import type {StoreTrust} from '../../../src/state/store-trust.ts';
import type {PeerReport, PeerRuntime} from '../../../src/state/peer.ts';
import type {NodeFacts} from '../../../src/state/saved-state.ts';
import type {ServiceRuntime} from '../../../src/state/service.ts';
import {mediumOf, type Engine, type MediumRuntime} from '../../../src/state/state.ts';
import {node2, now, web, type Hearing, type Scene, type Twist} from './scene.ts';
import type {ReplicationKind, Feed} from '../../../src/replica/scheme.ts';
import type {HeardReplica} from '../../../src/replica/facts.ts';

/** A case sets only the fields that the rule reads. */
type Some<Value> = {readonly [Field in keyof Value]?: unknown};

const set =
  (part: (scene: Scene) => object, change: object): Twist =>
  (scene) =>
    Object.assign(part(scene), change);

export const ago = (ms: number): number => now - ms;

export const own = (change: Some<Engine>): Twist => set(({engine}) => engine, change);
export const cluster = (change: Some<ClusterConfig>): Twist =>
  set(({engine}) => engine.config, change);
export const guard = (change: Some<Engine['guard']>): Twist =>
  set(({engine}) => engine.guard, change);
export const watchdog = (change: Some<Engine['watchdog']>): Twist =>
  set(({engine}) => engine.watchdog, change);
export const witnessId = 'arbitrator#1';
export const etcd = (change: Some<MediumRuntime>): Twist =>
  set(({engine}) => mediumOf(engine, witnessId), change);
export const link = (change: Some<MediumRuntime>, index = 0): Twist =>
  set(({engine}) => engine.media[index]!, change);
export const disk = (change: Some<MediumRuntime>, index = 0): Twist =>
  set(({engine}) => engine.media.filter(({kind}) => kind === 'disk')[index]!, change);
export const saved =
  (change: Some<NodeFacts>): Twist =>
  ({engine}) =>
    Object.assign(engine, {facts: {...engine.facts, ...change}});

export const here = (change: Some<ServiceRuntime>, name = web): Twist =>
  set(({engine}) => engine.byName.get(name)!, change);
export const file = (change: Some<ServiceConfig>, name = web): Twist =>
  set(({engine}) => engine.byName.get(name)!.config, change);

export const peer = (change: Some<PeerRuntime>, node = node2): Twist =>
  set(({engine}) => engine.peers.get(node)!, change);
export const fence = (change: Some<PeerRuntime['fence']>): Twist =>
  set((scene) => scene.peer.fence, change);
export const report = (change: Some<PeerReport>, node = node2, name: ServiceName = web): Twist =>
  set(({engine}) => engine.peers.get(node)!.reports.get(name)!, change);
export const says = (state: ServiceState, node = node2, name = web): Twist =>
  report({state}, node, name);
export const noClaim: Twist = (scene) => scene.peer.reports.clear();
export const heard = (change: Some<Hearing>, node = node2): Twist =>
  set(({hearings}) => hearings.get(node)!, change);
/** The link is hb#1, and the disks follow. */
export const on = (medium: string, change: object, node = node2): Twist =>
  set(({hearings}) => hearings.get(node)!.media.get(medium)!, change);

/** After the default time each of its leases is over. */
export const silent = (node: NodeName = node2, ms = 60_000): Twist => [
  peer(
    {state: 'silent', stateSinceMs: ago(ms) + 5_000, lastSignOfLifeMs: ago(ms), proven: false},
    node,
  ),
  heard({echoMs: ago(ms)}, node),
  ({hearings}) => hearings.get(node)!.media.forEach((one) => Object.assign(one, {ageMs: ms})),
];
export const left = (node = node2, ms = 60_000): Twist => [
  silent(node, ms),
  peer({state: 'left', left: true, leaving: true}, node),
];
export const confirmed = (node = node2, bootId = 'boot'): Twist => [
  silent(node),
  peer({state: 'dead', confirmedDead: {node, by: 'root', incarnation: 1, bootId}}, node),
];
export const fenced: Twist = [silent(), peer({state: 'dead'}), fence({state: 'confirmed'})];
export const three = {nodes: 3} as const;
export const diskless = {disks: 0} as const;
export const witness = {disks: 0, etcd: true} as const;
export const majority: Twist = [
  {nodes: 3, disks: 0, quorum: 'stop'},
  cluster({quorum: {leaseMs: 10_000, waitMs: 12_000}}),
];
export const broken = (index = 0): Twist =>
  disk({fault: 'EIO', readMs: ago(60_000), writeMs: ago(60_000)}, index);
export const etcdDown = etcd({fault: 'unreachable', readMs: ago(60_000), writeMs: ago(60_000)});
/** The peer has never written to the witness. */
export const noSlot = on(witnessId, {watchedMs: 0, ageMs: null});
/** The peer's heartbeats show release 0.6. */
export const oldRelease = peer({usesWitnessSlots: false});
/** The witness has an entry of release 0.6 in place of the peer's slot. */
export const oldEntry = (holdsLease = false): Twist => peer({oldWitnessEntry: {holdsLease}});
export const stillSlot: Twist = (scene) =>
  scene.peer.slots.set(scene.engine.config.disks[0]!.id, {
    isStill: true,
    hasSeenWrite: false,
    expectedChange: null,
  });
/** Changes what this node has found out about each of its disks and about its witness. */
export const trusted =
  (change: Some<StoreTrust>): Twist =>
  ({engine}) =>
    engine.trust.forEach((trust) => Object.assign(trust, change));
/** This node first heard the peer's present daemon so many ms ago. */
export const restarted = (ms: number): Twist =>
  saved({peers: [{node: node2, incarnation: 1, since: new Date(ago(ms)).toISOString()}]});
export const stalled: Twist = ({engine}) =>
  engine.stall.noteDrained({graceEndsMs: now + 700, sequence: 1});
export const ordered =
  (kind: 'start' | 'takeover' | 'restart' = 'start', isForced = false): Twist =>
  ({service}) =>
    service.pendingStart.give(kind, {isForced, part: null});
export const found: Twist = ({service}) => service.announcement.noteFound(true);
/** This node has asked the others for a probe, and has made its own. */
export const asked =
  (ms = 1_000): Twist =>
  ({service: {reprobe}}) => {
    reprobe.ask(ago(ms), {isLift: false});
    reprobe.noteProbed();
  };
export const owesProbe =
  (name = web): Twist =>
  ({engine}) =>
    engine.byName.get(name)!.reprobe.ask(now, {isLift: true});
/** The peer has orders that have not arrived. */
export const newOrders: Twist = ({engine}) =>
  engine.standing.peers.set(node2, {digest: 5, merged: 0} as never);
export const freeze = {by: 'root', why: '', since: '', untilMs: null, until: null};

/** `web` and `db` claim one thing. */
export const sharing = (change: Partial<Claim> = {}): Twist => [
  {db: {}},
  ({engine}) => {
    const thing = {id: 'a', text: 'address 192.0.2.1', scope: 'cluster'} as const;
    const all = engine.config.services.map((service): Claim => {
      const {resources, nodes} = service;
      return {
        service,
        resource: resources[0]!,
        thing,
        nodes,
        isUnique: true,
        isPart: false,
        ...change,
      };
    });
    Object.assign(engine, {
      contests: new Map(all.map((one) => [one.service.name, [{own: one, all}]])),
    });
  },
];

/** The data of `web` has a copy on each node. */
export const copying = (kind: ReplicationKind, reaches: Feed['reaches'] = () => true): Twist => {
  const feeds = [
    {kind, reaches: () => false},
    {kind, reaches},
  ];
  const isSynchronous = kind === 'awaited' || kind === 'mirror';
  return set(({service}) => service.replication, {schemeOf: () => ({kind, isSynchronous, feeds})});
};
export const recordOf = (
  writer: NodeName,
  copies: readonly NodeName[],
  change = {},
): ReplicationRecord => ({epoch: 1, version: 1, writer, copies, acks: copies.length, ...change});
export const recorded =
  (...of: Parameters<typeof recordOf>): Twist =>
  ({service}) =>
    service.replica.believe({record: recordOf(...of), isUnsure: false});
/** What a peer says of the copies. */
export const reports =
  (change: Partial<HeardReplica> = {}, node = node2): Twist =>
  ({service}) =>
    service.replication.heard.set(node, {
      record: service.replica.record,
      isUnsure: false,
      follows: false,
      ...change,
    });
