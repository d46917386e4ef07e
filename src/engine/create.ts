/**
 * Creates a new engine when the daemon starts.
 *
 * At first the engine knows only what the previous daemon saved (the `facts`). `buildEngine` takes
 * these steps:
 * 1. It creates an engine without peers or services.
 * 2. It adds the other nodes (the *peers*), and restores what is known about the heartbeat disks
 *    and the witness.
 * 3. It writes the daemon's start to the journal.
 * 4. It adds the services, each in the state UNKNOWN, and catches up with the changes that were
 *    made to the configuration while no daemon was running.
 * 5. It queues every service for evaluation.
 *
 * For example, the daemon on node1 is restarted while `web` runs there. The new engine knows that
 * node1 was the owner, but `web` stays UNKNOWN until a check has found its resources up.
 *
 * The *guard* is the process that stops services when this node's lease expires.
 */

import {contestsIn} from '../config/service/claims.ts';
import {renamesBetween} from '../config/service/renames.ts';
import type {ServiceConfig} from '../config/types.ts';
import {hashName} from '../base/common/hash.ts';
import type {ServiceName} from '../base/common/ids.ts';
import {cause, persistChanged, record} from '../state/emit.ts';
import {enterLeftovers} from './service/leftovers.ts';
import {savedRemoved} from './service/removed.ts';
import {avoidTakenName, followFolders, renameService} from './service/renamed.ts';
import {currentNameOf, reportWithNames} from '../state/renamed-services.ts';
import {createNews} from './turn/frames.ts';
import {knownIncarnations} from './turn/peer-memory.ts';
import type {EngineOptions} from '../state/ports.ts';
import type {Engine} from '../state/state.ts';
import {createWatchdog} from './guard/watchdog.ts';
import {onGuard} from './guard/guard-reports.ts';
import {createGuard} from '../state/guard.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {chooseNames, renameDirectives} from './directives/follow-renames.ts';
import {createStanding} from '../state/standing.ts';
import {adoptStores} from './stores/saved-trust.ts';
import {createOwnLease} from './lease/own-lease.ts';
import {Stall} from '../state/stall.ts';
import {refreshHolds} from './inventory/holds.ts';
import {markOutdatedItems, restoreInventory, presumeHoldsOnPeers} from './inventory/on-reload.ts';
import {addPeer, createPeerView, createMedia} from './create-peers.ts';
import {savedFacts, addService} from './create-service.ts';
import {Grants} from '../lease/grants.ts';
import {termsOf} from '../config/times/terms.ts';
import {enrolGrantors} from './lease/grants.ts';

/** Returns a new engine with all configured peers and services, each marked for evaluation. */
export function buildEngine(options: EngineOptions): Engine {
  const engine = emptyEngine(options);
  for (const name of options.config.nodes) if (name !== options.node) addPeer(engine, name);
  enrolGrantors(engine);
  adoptStores(engine);
  recordStart(engine, options);
  addFirstServices(engine, options);
  return engine;
}

function createMarking(nowMs: number): Engine['marking'] {
  return {
    nodeFacts: [],
    verdicts: [],
    verdictReaders: new Set(),
    unsavedPositions: [],
    evaluating: null,
    acknowledged: new Map(),
    effectCount: 0,
    sweepIndex: 0,
    sweepDueMs: nowMs,
  };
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
    grants: new Grants(termsOf(config, {isShort: false, isExtended: false})),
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
    marking: createMarking(nowMs),
    commandsInProgress: new Map(),
    moves: [],
    isDryRun: false,
    facts: options.facts.node,
    storedFacts: new Map(options.facts.services),
    standing: createStanding(options.facts.node.orders),
    watchdog: createWatchdog(),
    guard: createGuard(),
    interfaces: new Map(),
    ping: {askedMs: new Map(), fault: null},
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
    ...noPlannedMoves,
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
  for (const {from, to} of renames) renameDirectives(engine, from, to);
  chooseNames(engine);
  if (proposed !== undefined) followFolders(engine, proposed);
  // Take over the actions that the previous daemon left running (`leftovers`) and the reports of
  // the guard process. Both may still use a service's old name.
  const names = (name: ServiceName): ServiceName => currentNameOf(engine, name);
  enterLeftovers(
    engine,
    new Map([...(options.leftovers ?? [])].map(([name, kind]) => [names(name), kind])),
  );
  for (const report of guard) onGuard(engine, reportWithNames(report, names));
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
  reportsDigest: null,
  readyNewsCount: 0,
} as const;

/** Initial values for the fields that record a fault of this node or its recovery. */
const noPlannedMoves = {drains: [], preparing: [], pauses: []} as const;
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
  drill: {untilMs: -Infinity, exempted: new Set<string>()},
  forecasts: {madeMs: -Infinity, round: 0, fields: {}},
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

/** Writes the daemon's start to the journal. */
function recordStart(engine: Engine, {lastAliveAgoMs}: EngineOptions): void {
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
      ...(lastAliveAgoMs !== undefined && {lastAliveAgoMs}),
    },
  });
}
