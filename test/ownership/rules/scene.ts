/**
 * The state of node1 at one moment, set by hand, for the tests of single rules. At first all is
 * well: each peer is heard on one link and one disk, and nobody runs `web`. A case twists that.
 *
 * The dead time is 5 s. A disk's lease is 8 s, one on the witness 10 s, and a stop may take 3 s.
 */

import {describe, expect, it} from 'vitest';
import {nodeName, serviceName, type NodeName} from '../../../src/base/common/ids.ts';
import type {Cause} from '../../../src/base/common/words.ts';
import {buildEngine} from '../../../src/engine/create.ts';
import {keyedChecksum} from '../../../src/heartbeat/keyed-checksum.ts';
import type {PeerView} from '../../../src/heartbeat/peer-view.ts';
import {TurnEvidence} from '../../../src/ownership/evidence.ts';
import type {Refusal} from '../../../src/ownership/refusal.ts';
import {configOf, defaultService, defaultShape} from '../../../src/tools/sim/shape.ts';
import type {ClusterShape, ServiceShape} from '../../../src/tools/sim/shape.ts';
import type {PeerRuntime} from '../../../src/state/peer.ts';
import {noNodeFacts} from '../../../src/state/saved-state.ts';
import type {ServiceRuntime} from '../../../src/state/service.ts';
import type {Engine} from '../../../src/state/state.ts';
import {storesOf} from '../../../src/lease/groups.ts';
import {Grants} from '../../../src/lease/grants.ts';
import {termsOf} from '../../../src/config/times/terms.ts';

export const now = 100_000;
export const [node1, node2, node3, node4] = [
  nodeName('node1'),
  nodeName('node2'),
  nodeName('node3'),
  nodeName('node4'),
];
export const [web, db] = [serviceName('web'), serviceName('db')];

/** What the files say. `db` exists only if it is given. */
interface Setting extends Partial<Omit<ClusterShape, 'services'>> {
  readonly web?: Partial<ServiceShape>;
  readonly db?: Partial<ServiceShape>;
  readonly self?: NodeName;
}

/** What the heartbeats of a peer have shown. */
export interface Hearing {
  echoMs: number | null;
  hasStranger: boolean;
  hadStranger: boolean;
  twinMs: number;
  youngMs: number;
  readonly media: Map<string, Partial<ReturnType<PeerView['health']>>>;
}

export interface Scene {
  readonly engine: Engine;
  readonly service: ServiceRuntime;
  /** The first peer. */
  readonly peer: PeerRuntime;
  readonly reading: TurnEvidence;
  readonly hearings: ReadonlyMap<NodeName, Hearing>;
  /** This node's lease, and the peers and stores that have confirmed only the short one. */
  readonly lease: {isShort: boolean; isExtended: boolean; unaware: readonly string[]};
}

export type Twist = Setting | ((scene: Scene) => unknown) | readonly Twist[];

export function sceneOf(...twists: readonly Twist[]): Scene {
  const all = (twists as readonly unknown[]).flat(Infinity) as readonly Twist[];
  const settings = all.filter((one) => typeof one === 'object') as readonly Setting[];
  const engine = engineOf(settings);
  const hearings = new Map([...engine.peers.keys()].map((name) => [name, hearingOn(engine)]));
  Object.assign(engine, {nowMs: now, sequence: 100, nextBeatMs: now + 500, announce: false});
  Object.assign(engine, {peerView: viewOf(hearings), dirty: [], out: []});
  for (const medium of engine.media.filter(({kind}) => kind === 'disk'))
    Object.assign(medium, {readMs: now - 100, writeMs: now - 100, readSequence: 100});
  for (const peer of engine.peers.values()) meet(engine, peer);
  for (const service of engine.services) {
    Object.assign(service, {state: 'STOPPED', epoch: 1, dirty: false});
    service.announcement.noteSent(100);
    service.replica.hearPrimary();
  }
  const [service, peer] = [engine.services[0]!, [...engine.peers.values()][0]!];
  const lease = {isShort: false, isExtended: false, unaware: []};
  const scene = {engine, service, peer, reading: new TurnEvidence(engine), hearings, lease};
  for (const twist of all) if (typeof twist === 'function') twist(scene);
  Object.assign(engine, {grants: grantsIn(scene)});
  return scene;
}

/** Enters the scene's acknowledgements and writes into a table of grants. */
function grantsIn({engine, hearings, lease}: Scene): Grants {
  const {config, media, startedMs} = engine;
  const grants = new Grants(termsOf(config, {...lease, isShort: true}));
  const stores = storesOf(config).map(({id}) => id);
  grants.enrol([...hearings.keys(), ...stores], startedMs);
  for (const [name, {echoMs}] of hearings) if (echoMs !== null) grants.acknowledge(name, echoMs);
  for (const {id, writeMs} of media.filter(({kind}) => kind === 'disk'))
    if (writeMs !== null) grants.store(id, {sequence: 1, atMs: writeMs}, writeMs);
  grants.announce(termsOf(config, lease), {sequence: 100, atMs: now});
  for (const one of [...hearings.keys(), ...stores])
    if (!lease.unaware.includes(one)) grants.waive(one);
  return grants;
}

function engineOf(settings: readonly Setting[]): Engine {
  const {self = node1, ...cluster} = Object.assign({}, ...settings) as Setting;
  const services = (['web', 'db'] as const)
    .filter((name) => name === 'web' || name in cluster)
    .map((name) => Object.assign({...defaultService, name}, ...settings.map((one) => one[name])));
  return buildEngine({
    // The digest is the same in all scenes, so that a case can name it.
    config: {...configOf({...defaultShape, links: 1, ...cluster, services}), digest: 'ours'},
    node: self,
    incarnation: 1,
    nonce: 1,
    bootId: 'boot',
    facts: {services: new Map(), node: noNodeFacts},
    auth: keyedChecksum('scene', [{id: 1, seed: 1}]),
    wallOffsetMs: 0,
    nowMs: 0,
  });
}

function hearingOn({config}: Engine): Hearing {
  const fine = {ageMs: 100, proven: true, authFailing: false, watchedMs: now, fault: null};
  const media = [...config.links, ...storesOf(config)];
  return {
    echoMs: now - 200,
    hasStranger: false,
    hadStranger: false,
    twinMs: 0,
    youngMs: 0,
    media: new Map(media.map(({id, deadMs}) => [id, {...fine, deadMs}])),
  };
}

function viewOf(hearings: Scene['hearings']): object {
  return {
    drops: {'unknown-sender': 0},
    health: (node: NodeName, medium: string) => hearings.get(node)!.media.get(medium),
    echoSentMs: (node: NodeName) => hearings.get(node)!.echoMs,
    hasStranger: (node: NodeName) => hearings.get(node)!.hasStranger,
    hadStranger: (node: NodeName) => hearings.get(node)!.hadStranger,
    twinMs: (node: NodeName) => hearings.get(node)!.twinMs,
    youngMs: (node: NodeName) => hearings.get(node)!.youngMs,
  };
}

function meet({config, services, trust}: Engine, peer: PeerRuntime): void {
  Object.assign(peer, {
    state: 'alive',
    incarnation: 1,
    latestIncarnation: 1,
    configDigest: 'ours',
    configReport: {digest: 'ours', hasDecided: false},
    leaseMs: Math.max(0, ...storesOf(config).map(({leaseMs}) => leaseMs)),
    ackSequence: 100,
    appliedSequence: 100,
    lacksReports: false,
    lastSignOfLifeMs: now - 100,
    proven: true,
    wasEverConnected: true,
    complete: true,
  });
  for (const {verified} of trust.values()) verified.add(peer.name);
  const stopped = {state: 'STOPPED', epoch: 1, owner: false, handTo: 0, unable: false} as const;
  for (const service of services) peer.reports.set(service.config.name, {...stopped, sinceMs: 0});
}

/**
 * A test for each case. It is the expected answer, and what differs from `usual`. For a refusal
 * that answer is its reason, and the rest of it is pinned.
 */
export function cases(
  title: string,
  ask: (scene: Scene) => unknown,
  usual: Twist,
  table: Readonly<Record<string, readonly [unknown, ...Twist[]]>>,
): void {
  describe(title, () => {
    for (const [name, [expected, ...twists]] of Object.entries(table)) {
      it(name, () => {
        const answer = ask(sceneOf(usual, twists)) as (Partial<Refusal> & Partial<Cause>) | null;
        const {reason, detail} = (answer?.ok === false ? answer.cause : answer) ?? {};
        expect(reason ?? answer).toEqual(expected);
        if (reason === undefined) return;
        const {exit, waitMs, isOurs} = answer!;
        const marks = [exit && `exit ${exit}`, waitMs != null && `${waitMs} ms`, isOurs && 'ours'];
        expect(`${marks.filter(Boolean).join(', ')}: ${detail}`).toMatchSnapshot();
      });
    }
  });
}

/** True if the act throws. */
export function fails(act: () => unknown): boolean {
  try {
    act();
    return false;
  } catch {
    return true;
  }
}

export const having = (fields: Record<string, unknown>): unknown => expect.objectContaining(fields);
