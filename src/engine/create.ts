/**
 * Creates a new engine, with the initial state of its peers and services. At first the engine knows
 * only what the previous daemon saved (the `facts`), and it probes all services. reload.ts uses the
 * same functions to add peers and services later.
 */

import {contestsIn} from '../config/service/claims.ts';
import {fromText} from '../config/as-text.ts';
import {renamesBetween} from '../config/service/renames.ts';
import type {ServiceConfig} from '../config/types.ts';
import {PeerView, type PeerViewOptions} from '../heartbeat/peer-view.ts';
import {hashName} from '../base/common/hash.ts';
import type {NodeName, ServiceName} from '../base/common/ids.ts';
import {createArbiter} from './proof/arbiter.ts';
import {cause, persistChanged, record} from '../state/emit.ts';
import {createRetry} from './service/failed-start.ts';
import {planTests} from './proof/fence-test.ts';
import {createFence} from './proof/fence-state.ts';
import {enterLeftovers, interruptedPlan} from './service/leftovers.ts';
import {savedRemoved} from './service/removed.ts';
import {avoidTakenName, followFolders, renameService} from './service/renamed.ts';
import {currentNameOf, reportWithNames} from '../state/renamed-services.ts';
import {createNews} from './turn/frames.ts';
import {createServiceActor} from './service/machine.ts';
import {keptUntilMs, knownIncarnations} from './turn/peer-memory.ts';
import type {EngineOptions} from '../state/ports.ts';
import {createTracking} from '../state/tracking.ts';
import {createReach} from './placement/client-reach.ts';
import {markAllDirty, type Engine, type MediumRuntime} from '../state/state.ts';
import type {ServiceFacts} from '../state/saved-state.ts';
import {createWatchdog} from './proof/watchdog.ts';
import {onGuard} from './proof/guard-reports.ts';
import {createGuard} from '../state/guard.ts';
import {factsOf, noFacts} from '../state/facts.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime, StartedAs} from '../state/service.ts';
import {savedEnding} from '../ownership/endings.ts';
import {savedSlots} from '../ownership/slot-trust.ts';
import {chooseNames, renameOrders} from './orders/follow-renames.ts';
import {addOrdersForSavedFreezes} from './orders/obey-node.ts';
import {createStanding} from '../state/standing.ts';
import {createFailback} from '../state/failback.ts';
import {createReady} from '../state/readiness.ts';
import {savedCopies} from './create-copies.ts';
import {adoptMedia} from './media/saved-trust.ts';
import {createOwnLease} from './proof/own-lease.ts';
import {updateCopyReport} from './proof/copy-reports.ts';
import {LeaseHold} from '../state/lease-hold.ts';
import {Announcement} from '../state/announcement.ts';
import {Holders} from '../state/holders.ts';
import {PendingStart} from '../state/pending-start.ts';
import {Stall} from '../state/stall.ts';
import {ProbeSchedule} from '../state/probe-schedule.ts';
import {savedStanding} from '../ownership/left-out.ts';
import {Reprobe} from '../state/reprobe.ts';
import {refreshHolds} from './inventory/holds.ts';
import {emptyInventory} from './inventory/items.ts';
import {markOutdatedItems, restoreInventory, presumeHoldsOnPeers} from './inventory/on-reload.ts';

/** Returns a new engine with all configured peers and services, each marked for evaluation. */
export function buildEngine(options: EngineOptions): Engine {
  const engine = emptyEngine(options);
  for (const name of options.config.nodes) if (name !== options.node) addPeer(engine, name);
  adoptMedia(engine);
  recordStart(engine);
  addFirstServices(engine, options);
  markAllDirty(engine);
  return engine;
}

/** Returns an engine that has no peers or services yet. state/state.ts explains the fields. */
function emptyEngine(options: EngineOptions): Engine {
  const {config, node, nowMs} = options;
  return {
    config,
    change: noChange(options),
    node,
    hash: hashName(node),
    incarnation: options.incarnation,
    nonce: options.nonce,
    bootId: options.bootId,
    auth: options.auth,
    wallOffsetMs: options.wallOffsetMs,
    localOffsetMs: options.wallOffsetMs,
    startedMs: nowMs,
    nowMs,
    dueMs: nowMs,
    peerView: createPeerView({...options, known: knownIncarnations(options.facts.node)}),
    viewSinceMs: nowMs,
    leasesLeft: null,
    lastLease: null,
    ownLease: createOwnLease(),
    load: options.load ?? null,
    peers: new Map(),
    peersByHash: new Map(),
    media: createMedia(options.config, nowMs),
    trust: new Map(),
    services: [],
    byName: new Map(),
    byHash: new Map(),
    byOldName: new Map(),
    holds: [],
    areHoldsStale: true,
    holdQuestions: {sequence: 0, heard: new Map()},
    sequence: 0,
    nextBeatMs: nowMs,
    burst: [],
    announce: true,
    news: createNews(nowMs),
    answerFromMs: nowMs,
    serviceDueMs: nowMs,
    peerDueMs: nowMs,
    expectDueMs: nowMs,
    intents: [],
    internal: [],
    dirty: [],
    commandsInProgress: new Map(),
    moves: [],
    drains: [],
    preparing: [],
    facts: options.facts.node,
    storedFacts: new Map(options.facts.services),
    standing: createStanding(options.facts.node.orders),
    watchdog: createWatchdog(),
    guard: createGuard(),
    interfaces: new Map(),
    ping: {askedMs: new Map(), fault: null, reachable: null},
    arbiter: createArbiter(nowMs),
    ownDevice: {attempt: 0, askedMs: null, calls: []},
    deferred: [],
    stall: new Stall(),
    alarms: new Map(),
    contests: contestsIn(config),
    out: [],
    // The spreads come last for speed. V8 adds every field that follows a spread one by one, and
    // then reads it more slowly.
    ...nothingReported,
    ...notLeaving,
    ...noTrouble,
  };
}

/**
 * Adds the configured services to a new engine. It also adds removed services that may still be
 * running, and applies the renames that were made while no daemon was running.
 */
function addFirstServices(engine: Engine, options: EngineOptions): void {
  const {config, before = config, proposed, guard = []} = options;
  const former = new Map(before.services.map((one) => [one.name, one]));
  const add = (service: ServiceConfig): ServiceRuntime => {
    const facts = savedFacts(engine, service.name);
    const added = addService(engine, {service, index: engine.services.length, facts});
    if (facts !== undefined)
      restoreInventory(engine, added, {facts, was: former.get(service.name)});
    return added;
  };
  // `before` is the previous daemon's configuration. Skip the renames that it has already applied.
  const renames = renamesBetween(before, config).filter(
    ({from, to}) => engine.storedFacts.get(from)?.renamedTo !== to,
  );
  for (const service of config.services) {
    const from = renames.find(({to}) => to === service.name)?.from;
    const old = from === undefined ? from : before.services.find(({name}) => name === from);
    if (old === undefined) add(service);
    else renameService(engine, add(old), service);
  }
  for (const service of savedRemoved(engine, before)) persistChanged(engine, add(service));
  // Compare what may still be running with the new configuration. A *hold* is a resource that is
  // still up for one service although the configuration now gives it to another.
  for (const service of engine.services) {
    avoidTakenName(engine, service);
    markOutdatedItems(engine, service, {written: service.inventory.written, before});
  }
  presumeHoldsOnPeers(engine, before);
  refreshHolds(engine);
  // Make the stored directives, such as freezes, refer to the new names.
  for (const {from, to} of renames) renameOrders(engine, from, to);
  chooseNames(engine);
  if (proposed !== undefined) followFolders(engine, proposed);
  // Take over the actions that the previous daemon left running (`leftovers`) and the reports of
  // the guard process. Both may still use a service's old name.
  const names = (name: ServiceName): ServiceName => currentNameOf(engine, name);
  enterLeftovers(
    engine,
    new Map([...(options.leftovers ?? [])].map(([name, kind]) => [names(name), kind])),
  );
  addOrdersForSavedFreezes(engine);
  for (const report of guard) onGuard(engine, reportWithNames(report, names));
}

/**
 * Returns a service's saved state, or undefined if the service is new on this node. The entry that
 * a rename leaves under the old name does not count.
 */
export function savedFacts({storedFacts}: Engine, name: ServiceName): ServiceFacts | undefined {
  const facts = storedFacts.get(name);
  return facts?.renamedTo === undefined ? facts : undefined;
}

/**
 * Initial values for the fields that track what this node has sent to its peers or requested from
 * them.
 */
const nothingReported = {
  isResendRequested: false,
  readsAgain: false,
  rotation: 0,
  isPartial: false,
  claimsDigest: null,
  readyNewsCount: 0,
} as const;

/** Initial values for the fields that record a fault of this node or its recovery. */
const noTrouble = {
  selfFenceCause: null,
  storageFault: null,
  reviewLeft: 0,
  duplicateNode: false,
  judgedAny: false,
} as const;

/** Initial values for the fields that track this daemon's shutdown. */
const notLeaving = {
  leaving: 'no',
  keepMs: 0,
  pendingShutdown: null,
  finalHeartbeats: null,
  keepSequence: 0,
  isPatching: false,
} as const;

/**
 * Returns the initial state of the protocol for configuration changes, with no change in progress.
 */
function noChange({config, node, facts, bootId}: EngineOptions): Engine['change'] {
  // `peersSameAtLastExit` lists the peers that had our configuration when the previous daemon
  // exited.
  const inStep = config.nodes.filter((one) => one !== node && !facts.node.skewed?.includes(one));
  const hasBooted = [...facts.services.values()].every((one) => one.bootId !== bootId);
  const none = {proposal: null, former: null, assumesSkewUntilReport: false, askedMs: -Infinity};
  return {...none, peersSameAtLastExit: inStep, isFirstRunSinceBoot: hasBooted, extraLinks: []};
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
      ...config.disks.map((disk) => ({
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

/** Creates the initial state of each network link and heartbeat disk. */
export function createMedia(config: EngineOptions['config'], nowMs: number): MediumRuntime[] {
  const medium = (id: MediumRuntime['id'], kind: 'link' | 'disk'): MediumRuntime => ({
    id,
    kind,
    hash: hashName(id),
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
    ...config.disks.map((disk) => medium(disk.id, 'disk')),
  ];
}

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
    leaseSeenMs: null,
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
    tooOldIncarnation: 0,
    leaseMs: 0,
    watchdogMs: 0,
    guard: null,
    storesClaims: false,
    sendsReceipts: false,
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
    lacksClaims: true,
    appliedSequence: 0,
    lastSignOfLifeMs: engine.nowMs,
    proven: false,
    wasEverConnected: false,
    claimsTotal: 0,
    claimsDigest: 0,
    thirdNodeReports: new Map(),
    daemonSinceMs: engine.nowMs,
    isYoung: false,
    claims: new Map(),
    judged: new Map(),
    knownDigest: 0,
    complete: false,
    ...savedEnding(engine, name),
  };
  engine.peers.set(name, peer);
  planTests(engine, peer);
  engine.peersByHash.set(peer.hash, peer);
}

/** Initial values for the fields of a service that track a switchover or a wait in progress. */
const nothingPending = {
  takenOverAtMs: null,
  handTo: 0,
  handUntilMs: null,
  deferredMs: null,
  unableSinceMs: null,
  fallback: null,
} as const;

/** Initial values for a service that has not been probed yet. */
const nothingSeen = {
  probe: null,
  probeAtMs: null,
  faults: [],
  activePeer: null,
} as const;

/**
 * Initial values for the fields that mark an exceptional condition of a service, such as a split
 * brain.
 */
const nothingAdrift = {
  stopAll: false,
  replicaBackoff: null,
  replicaDisconnectedMs: null,
  isStartedByHand: false,
  isSplitBrain: false,
  dirty: false,
} as const;

/**
 * Adds a service to the engine, in the state UNKNOWN. `facts` is its saved state, if it has one.
 */
export function addService(
  engine: Engine,
  entry: {
    readonly service: ServiceConfig;
    readonly index: number;
    readonly facts: ServiceFacts | undefined;
  },
): ServiceRuntime {
  const known = entry.facts ?? birthFacts(engine, entry.service);
  const facts = frozenSecondary(engine, entry.service, known);
  const service: ServiceRuntime = {
    config: entry.service,
    listed: entry.service.nodes,
    index: entry.index,
    hash: hashName(entry.service.name),
    startedAs: facts.startedAs === undefined ? null : (fromText(facts.startedAs) as StartedAs),
    inventory: emptyInventory(entry.service.resources),
    actor: createServiceActor({frozen: facts.frozen, failed: facts.failed}, engine.intents),
    state: 'UNKNOWN',
    sinceMs: engine.nowMs,
    downSinceMs: null,
    cause: cause('waiting-for-probe', 'the daemon has just started'),
    epoch: facts.epoch,
    owner: facts.owner,
    lease: savedLease(engine, facts),
    waiting: null,
    waitUntilMs: null,
    verdicts: new Map(),
    freeze: facts.freeze,
    failed: facts.failed,
    retry: createRetry(facts, engine.nowMs),
    ready: createReady(),
    lastAction: facts.lastAction,
    bootId: facts.bootId,
    plan: null,
    interrupted: interruptedPlan(engine, entry.service, facts),
    leftover: null,
    sidePlan: null,
    ...savedCopies(engine, entry.service, facts),
    holders: new Holders(facts),
    isUnseen: entry.facts === undefined || facts.unseen === true,
    stoppedByOperator: new Set(facts.held),
    planCount: 0,
    startGrounds: {},
    progress: null,
    probes: new ProbeSchedule(),
    reprobe: new Reprobe(engine, facts.unlooked === true),
    reach: createReach(),
    failback: createFailback(facts.failback),
    tracking: createTracking(),
    checks: new Map(),
    restarts: new Map(),
    ailing: new Map(),
    announcement: new Announcement(),
    pendingStart: new PendingStart(),
    freezeAfterStart: null,
    isOf03: facts.of03 === true,
    persisted: '',
    lastReport: null,
    dueMs: engine.nowMs,
    announceLeft: 0,
    autostarted: false,
    ...nothingAdrift,
    ...nothingSeen,
    ...nothingPending,
  };
  registerService(engine, service);
  updateCopyReport(engine, service);
  return service;
}

/** Registers a new service in the engine's list and indexes. */
function registerService(engine: Engine, service: ServiceRuntime): void {
  // Treat the initial state as already saved, except for a removed service. Its settings must be
  // saved again, because the previous daemon may not have saved them.
  if (service.config.removed !== true)
    service.persisted = JSON.stringify(factsOf(service, engine.bootId));
  engine.services.push(service);
  engine.byName.set(service.config.name, service);
  engine.byHash.set(service.hash, service);
  if (service.startedAs !== null) engine.byOldName.set(service.startedAs.name, service);
}

/**
 * The initial state of a service that the daemon sees for the first time. A service from an OpenHA
 * configuration starts frozen.
 */
function birthFacts(engine: Engine, service: ServiceConfig): ServiceFacts {
  if (service.origin !== 'openha') return noFacts;
  const since = new Date(engine.wallOffsetMs + engine.nowMs).toISOString();
  const why = 'a new service starts frozen; unfreeze it when both nodes are ready';
  const freeze = {by: 'understudy', why, since, untilMs: null, until: null};
  return {...noFacts, frozen: 'stop', freeze};
}

/**
 * Freezes a service on every node except its first one, if the OpenHA setting
 * FREEZE_SERVICE_SECONDARY_INSTANCE_ON_START is on.
 */
function frozenSecondary(
  engine: Engine,
  service: ServiceConfig,
  facts: ServiceFacts,
): ServiceFacts {
  if (!engine.config.freezeSecondaryOnStart || facts.frozen !== null) return facts;
  if (service.nodes[0] === engine.node) return facts;
  const since = new Date(engine.wallOffsetMs + engine.nowMs).toISOString();
  const why = 'FREEZE_SERVICE_SECONDARY_INSTANCE_ON_START is set';
  return {
    ...facts,
    frozen: 'stop',
    freeze: {by: 'understudy', why, since, untilMs: null, until: null},
  };
}

/** Writes the daemon's start to the journal. */
function recordStart(engine: Engine): void {
  const {config} = engine;
  record(engine, {
    kind: 'daemon',
    service: null,
    cause: cause('waiting-for-probe', 'daemon started'),
    data: {
      incarnation: engine.incarnation,
      bootId: engine.bootId,
      cluster: config.name,
      digest: config.digest,
      services: config.services.length,
    },
  });
}

/** Restores a service's lease state. A suspension survives a daemon restart, but not a reboot. */
function savedLease({bootId, nowMs}: Engine, facts: ServiceFacts): LeaseHold {
  const isSuspended = facts.suspended === true && facts.bootId === bootId;
  const suspension = isSuspended ? {endMs: nowMs, endedBy: null} : null;
  return new LeaseHold({isSpared: facts.spared === true, suspension});
}
