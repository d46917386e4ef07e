/**
 * Creates the initial state of the other nodes (the *peers*), and of the links and stores (the
 * *media*) that carry their heartbeats. This happens when the daemon starts, and again at a reload
 * that changes them. `engine.facts` holds what the previous daemon saved.
 */

import {PeerView, type PeerViewOptions} from '../heartbeat/peer-view.ts';
import {hashName} from '../base/common/hash.ts';
import type {NodeName} from '../base/common/ids.ts';
import {planTests} from './fencing/fence-test.ts';
import {createFence} from './fencing/fence-state.ts';
import {keptUntilMs} from './turn/peer-memory.ts';
import type {EngineOptions} from '../state/ports.ts';
import type {Engine, MediumRuntime} from '../state/state.ts';
import type {PeerRuntime} from '../state/peer.ts';
import {savedEnding} from '../ownership/endings.ts';
import {savedSlots} from '../ownership/slot-trust.ts';
import {savedStanding} from '../ownership/left-out.ts';
import {storesOf} from '../lease/groups.ts';
import {mediumHash} from '../heartbeat/medium-hash.ts';

/** Adds another node to the engine, with whatever the previous daemon saved about it. */
export function addPeer(engine: Engine, name: NodeName): void {
  const peer: PeerRuntime = {
    name,
    hash: hashName(name),
    stateSinceMs: engine.nowMs,
    incarnation: 0,
    left: false,
    keepingUntilMs: keptUntilMs(engine, name, 0),
    graceAfterReturn: null,
    usesWitnessSlots: true,
    oldWitnessEntry: null,
    slots: savedSlots(engine, name),
    fence: createFence(
      engine.facts.fences.find(({node}) => node === name),
      engine.nowMs,
    ),
    frozen: false,
    drained: false,
    unfit: false,
    leaving: false,
    decisionAgeMs: 0,
    configDigest: '',
    configReport: null,
    ...savedStanding(engine, name),
    isSkewed: engine.facts.skewed?.includes(name) ?? false,
    leaseMs: 0,
    watchdogMs: 0,
    guard: null,
    forecasts: [],
    passedMs: -Infinity,
    lease: null,
    askedOn: new Set(),
    checkedMs: -Infinity,
    reportedMs: -Infinity,
    guarded: new Set(),
    peerPort: 0,
    load: null,
    addresses: new Map(),
    ackSequence: 0,
    lacksReports: true,
    appliedSequence: 0,
    lastSignOfLifeMs: engine.nowMs,
    proven: false,
    wasEverConnected: false,
    reportsTotal: 0,
    reportsDigest: 0,
    thirdNodeReports: new Map(),
    daemonSinceMs: engine.nowMs,
    isYoung: false,
    isOverdue: false,
    reports: new Map(),
    judged: new Map(),
    knownDigest: 0,
    complete: false,
    ...savedEnding(engine, name),
  };
  engine.peers.set(name, peer);
  planTests(engine, peer);
  engine.peersByHash.set(peer.hash, peer);
}

/** Creates the object that verifies heartbeats and tracks when each peer last sent one. */
export function createPeerView(
  options: Pick<EngineOptions, 'config' | 'node' | 'incarnation' | 'nonce' | 'auth' | 'nowMs'> &
    Pick<PeerViewOptions, 'known'>,
): PeerView {
  const {config} = options;
  return new PeerView({
    self: options.node,
    incarnation: options.incarnation,
    nonce: options.nonce,
    nodes: config.nodes,
    media: [
      ...config.links.map((link) => ({
        id: link.id,
        kind: 'link' as const,
        deadMs: link.deadMs,
        beatMs: config.timing.beatMs,
      })),
      ...storesOf(config).map((disk) => ({
        id: disk.id,
        kind: 'disk' as const,
        deadMs: disk.deadMs,
        beatMs: disk.renewMs,
      })),
    ],
    holdDownMsMax: config.timing.holdDownMsMax,
    auth: options.auth,
    known: options.known ?? new Map(),
    nowMs: options.nowMs,
  });
}

/** Creates the initial state of each network link and store. */
export function createMedia(config: EngineOptions['config'], nowMs: number): MediumRuntime[] {
  const medium = (id: MediumRuntime['id'], kind: 'link' | 'disk'): MediumRuntime => ({
    id,
    kind,
    hash: mediumHash(id),
    fault: null,
    faults: {write: null, read: null},
    sentMs: null,
    bornMs: nowMs,
    writeMs: null,
    readMs: null,
    watchedSinceMs: nowMs,
    nextWriteMs: nowMs,
  });
  return [
    ...config.links.map((link) => medium(link.id, 'link')),
    ...storesOf(config).map((disk) => medium(disk.id, 'disk')),
  ];
}
