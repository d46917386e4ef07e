/**
 * Creates the initial state of a service, when the daemon starts or a reload adds the service.
 *
 * The service's `facts` are what the previous daemon saved about it, such as its freeze and whether
 * this node was its owner. They do not say whether it runs now, so every service begins in the
 * state UNKNOWN, until a *probe* has checked its resources.
 */

import {fromText} from '../config/as-text.ts';
import type {ServiceConfig} from '../config/types.ts';
import {hashName} from '../base/common/hash.ts';
import type {ServiceName} from '../base/common/ids.ts';
import {cause} from '../state/emit.ts';
import {createRetry} from './service/failed-start.ts';
import {interruptedPlan} from './service/leftovers.ts';
import {createServiceActor} from './service/machine.ts';
import {createTracking} from '../state/tracking.ts';
import {createReach} from './placement/client-reach.ts';
import type {Engine} from '../state/state.ts';
import type {ServiceFacts} from '../state/saved-state.ts';
import {factsOf, noFacts} from '../state/facts.ts';
import type {ServiceRuntime, StartedAs} from '../state/service.ts';
import {createFailback} from '../state/failback.ts';
import {createReady} from '../state/readiness.ts';
import {savedReplication} from './replication/create.ts';
import {updateReplicaReport} from './replication/replica-reports.ts';
import {LeaseHold} from '../state/lease-hold.ts';
import {Announcement} from '../state/announcement.ts';
import {Holders} from '../state/holders.ts';
import {PendingStart} from '../state/pending-start.ts';
import {ProbeSchedule} from '../state/probe-schedule.ts';
import {Reprobe} from '../state/reprobe.ts';
import {emptyInventory} from './inventory/items.ts';

/** Initial values for the fields of a service that track a switchover or a wait in progress. */
const nothingPending = {
  takenOverAtMs: null,
  announceLeft: 0,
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
const nothingExceptional = {
  stopAll: false,
  replicaBackoff: null,
  replicaDisconnectedMs: null,
  isStartedByHand: false,
  isSplitBrain: false,
  dirty: false,
} as const;

/**
 * Returns a service's saved state, or undefined if the service is new on this node. The entry that
 * a rename leaves under the old name does not count.
 */
export function savedFacts({storedFacts}: Engine, name: ServiceName): ServiceFacts | undefined {
  const facts = storedFacts.get(name);
  return facts?.renamedTo === undefined ? facts : undefined;
}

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
    ...savedReplication(engine, entry.service, facts),
    holders: new Holders(facts),
    isUnseen: entry.facts === undefined || facts.unseen === true,
    stoppedByOperator: new Set(facts.held),
    planCount: 0,
    startGrounds: {},
    startTimes: {ownMs: facts.startsMs ?? [], peersMs: new Map()},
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
    persisted: '',
    lastReport: null,
    dueMs: engine.nowMs,
    autostarted: false,
    ...nothingExceptional,
    ...nothingSeen,
    ...nothingPending,
  };
  registerService(engine, service);
  updateReplicaReport(engine, service);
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

/**
 * Restores a service's lease state. A suspension, in which the service's processes are paused
 * because the lease has expired, survives a daemon restart, but not a reboot. `isSpared` means that
 * the service may run without a lease, because the other nodes know that this node is frozen.
 */
function savedLease({bootId, nowMs}: Engine, facts: ServiceFacts): LeaseHold {
  const isSuspended = facts.suspended === true && facts.bootId === bootId;
  const suspension = isSuspended ? {endMs: nowMs, endedBy: null} : null;
  return new LeaseHold({isSpared: facts.spared === true, suspension});
}
