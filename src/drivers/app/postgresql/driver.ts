/**
 * The driver for PostgreSQL with synchronous streaming replication. Each configured database
 * becomes two resources (*parts*). The "instance" is the server itself, which runs on every node
 * and starts as a standby. The "primary" runs on one node, and starting it promotes the instance.
 *
 * The decisions are pure functions in `rules/`, and the other files in this directory perform the
 * I/O. This file dispatches the engine's calls, and implements the instance's probe.
 *
 * A `Server` gives access to one database for the duration of one call, and its `Memory` lasts from
 * call to call. `memory.run` is the part that is discarded at each start, stop or change of
 * primary. The *managed files* are the PostgreSQL configuration files that `ha apply` distributes.
 */

import {actOf, answer, defineDriver, done, formatDuration, notReady, refusal} from '../../kit.ts';
import {refused, unknown, unmeasured} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Readiness} from '../../kit.ts';
import type {ServiceConfig, Untimed} from '../../kit.ts';
import {requireRestartable} from './admit.ts';
import {mustNotStopForeignServer, reportDataDirectory} from './adopt.ts';
import {installFilesInBackground, validateManagedFiles} from './managed-files.ts';
import type {Carried, Tried} from './config/carried.ts';
import {isUnusedServer} from './unused.ts';
import {handBack} from './hand-back.ts';
import {readOrigin, whyManagedElsewhere, whySettingsWouldChange, whyUnmanaged} from './handover.ts';
import {unqueryableStandbyStatus, localReplicaStatus, staysShutDown} from './disk.ts';
import {unavailabilityOf, localPgStatus, trackUnresponsiveness} from './health.ts';
import {checkNewClients, expectNotStopped} from './new-clients.ts';
import {keptCopies} from './kept.ts';
import {Memory} from './memory.ts';
import {PoolerKeepers} from './poolers/keeper.ts';
import type {PauseResult} from '../../../base/common/pause.ts';
import {probePrimary} from './primary.ts';
import {demote, promote, stopInstance} from './promote.ts';
import {asPgFailure, Server, PgFailure} from './server.ts';
import {continueHandover, runHandoverStep} from './retire-patroni.ts';
import {readiness} from './standby-readiness.ts';
import {followInBackground} from './standby.ts';
import {startInstance, foreignText, restingText} from './start.ts';
import type {PostgresqlResource} from './type.ts';
import type {HandedBack} from '../../../base/common/hand-back.ts';
import type {HandoverState, HandoverStep} from '../../../base/common/handover.ts';
import {seemsStandby} from './files.ts';
import {whyLimitsNeedRestart} from './limits.ts';
import {findPostmaster, isOutdated, survivorsOf, type Postmaster} from './postmaster.ts';
import {isQueriedStatus} from './rules/following.ts';
import {standbyOf, type PgStatus} from './rules/status.ts';
import {isOnProbation, isStandbyStuck, probationLengthMs} from './rules/pace.ts';
import {lacksStrictStandby} from './rules/sync-standbys.ts';
import {isRefusal, states} from './rules/sqlstates.ts';
import {probeOrReuse} from './watch.ts';

const parts = {
  instance: {probe: probeInstance, start: startInstance, stop: stopInstance},
  primary: {probe: probePrimary, start: promote, stop: demote},
};

const partOf = ({part = 'instance'}: PostgresqlResource) => parts[part];

type ResourceAndService = [resource: PostgresqlResource, service: ServiceConfig];

interface PostgresqlDriver extends DefinedDriver<PostgresqlResource> {
  /**
   * Reports the state of the local data directory to other nodes. Returns null if it is unreadable.
   */
  stored(...asked: ResourceAndService): Promise<unknown>;
  /** Prepares the data of a stopped service for running without ha (see hand-back.ts). */
  handBack(isDry: boolean, ...asked: ResourceAndService): Promise<HandedBack>;
  /** Runs one step of the handover from Patroni (see retire-patroni.ts). */
  handOver(step: HandoverStep, ...asked: ResourceAndService): Promise<HandoverState>;
  /**
   * Has PostgreSQL validate new contents of the managed files, before `ha apply` activates them.
   */
  tryFiles(texts: Carried | undefined, ...asked: ResourceAndService): Promise<Tried>;
  /** Installs the managed files of the active configuration, in the background. */
  useFiles(...asked: ResourceAndService): void;
  /** Tries a new start and pauses the poolers, before a planned stop (see poolers/keeper.ts). */
  pausePoolers(...asked: ResourceAndService): Promise<PauseResult>;
  releasePoolers(...asked: ResourceAndService): void;
  close(): void;
}

/** The time limits of those calls. A hand-back may spend half of its limit waiting for the stop. */
const callLimitMs = {stored: 5_000, handBack: 100_000, handOver: 150_000, files: 45_000};

/** Creates the driver. Both resources of a database share one `Memory`. */
export function createPostgresqlDriver(host: DriverHost): PostgresqlDriver {
  const memories = new Map<string, Memory>();
  const poolers = new PoolerKeepers();
  const serverOf = (act: Act<PostgresqlResource>): Server => {
    const {resource, context} = act;
    const key = `${resource.user} ${resource.data}`;
    if (!memories.has(key)) memories.set(key, new Memory());
    const server = new Server(act, memories.get(key)!);
    if (context.roles !== undefined) server.memory.noteLeader(server.remotePrimary);
    return server;
  };
  const driver = defineDriver<PostgresqlResource>(host, {
    type: 'app.postgresql',
    startsAgain: true,
    label: ({part, data}) => (part === 'primary' ? 'postgresql primary' : `postgresql ${data}`),
    describe: ({part, programs, data}, action) => [
      part === 'primary' && action === 'start'
        ? `${programs}/pg_ctl promote -D ${data}`
        : `${programs}/pg_ctl ${action} -D ${data}`,
    ],
    probe: (act) => poolers.probe(serverOf(act), probeWithKeptData),
    async ready(act) {
      if (act.resource.part === 'primary') return unmeasured("the standby's check covers it");
      const server = serverOf(act);
      const found = await withOrigin(server, readiness).catch(asPgFailure);
      if (!(found instanceof PgFailure)) return withLoginRejection(server, found);
      // The check itself has failed, so `bars` forbids the promotion of this instance.
      return {...(found.code === 'cancelled' ? unknown : refusal)(found.message), bars: true};
    },
    start: (act) => startPart(serverOf(act), poolers),
    stop: (act) => runAction(serverOf(act), partOf(act.resource).stop),
  });
  const close = (): void => {
    poolers.close();
    for (const memory of memories.values()) memory.close();
  };
  const serverFor = (deadlineMs: number, ...[resource, service]: ResourceAndService): Server => {
    const {signal} = new AbortController();
    const context = {service, epoch: 0, deadlineMs, signal, log: () => undefined};
    return serverOf(actOf(host, resource, context));
  };
  return {
    ...driver,
    close,
    async pausePoolers(...asked) {
      const trial = await tryRestart(serverFor(callLimitMs.stored, ...asked));
      return {...(await poolers.pause(serverFor(callLimitMs.stored, ...asked))), ...trial};
    },
    releasePoolers: (...asked) => poolers.of(serverFor(callLimitMs.stored, ...asked))?.release(),
    async stored(...asked) {
      const server = serverFor(callLimitMs.stored, ...asked);
      const told = await withOrigin(server, reportDataDirectory).catch(asPgFailure);
      return told instanceof PgFailure ? null : told;
    },
    tryFiles: (texts, ...asked) =>
      withOrigin(serverFor(callLimitMs.files, ...asked), (one) => validateManagedFiles(one, texts)),
    useFiles: (...asked) =>
      void withOrigin(serverFor(callLimitMs.files, ...asked), installFilesInBackground),
    handOver: (step, ...asked) => runHandoverStep(serverFor(callLimitMs.handOver, ...asked), step),
    async handBack(isDry, ...asked) {
      const server = serverFor(callLimitMs.handBack, ...asked);
      const end = await withOrigin(server, (one) => handBack(one, isDry)).catch(asPgFailure);
      server.memory.originKey = '';
      return end instanceof PgFailure ? {role: 'refused', text: end.message} : end;
    },
  };
}

/**
 * Runs `work` once it is known which configuration files the server uses. If the disk does not
 * respond, the last result stays in use, and `work` runs into that fault itself.
 */
async function withOrigin<Value>(
  server: Server,
  work: (server: Server) => Promise<Value>,
): Promise<Value> {
  await readOrigin(server).catch(asPgFailure);
  return work(server);
}

/** A trial that runs out of time has found nothing, and leaves the decision to the operator. */
async function tryRestart(server: Server): Promise<Pick<PauseResult, 'unstartable'>> {
  const failure = await withOrigin(server, requireRestartable).catch(asPgFailure);
  const hasFailed = failure instanceof PgFailure && failure.code !== 'timed-out';
  return hasFailed ? {unstartable: failure.message} : {};
}

/**
 * Returns why ha only watches data that it has not adopted yet, or null. A probe reports this as
 * "unknown", so that the engine waits instead of using up its attempts to start the server.
 */
async function whyOnlyWatching(server: Server): Promise<ProbeOutcome | null> {
  const {origin, runningActions} = server.memory;
  if (origin === null || origin.isManaged || runningActions > 0) return null;
  const manager = await whyManagedElsewhere(server);
  if (manager?.isAbandoned) await continueHandover(server);
  const unmanaged = manager && (await whyUnmanaged(server, manager));
  const hasSettings =
    server.resource.part !== 'primary' && (manager !== null || !(await isUnusedServer(server)));
  const why = [
    unmanaged ?? manager?.text,
    hasSettings && (await whySettingsWouldChange(server)),
  ].filter(Boolean);
  if (why.length === 0) return null;
  const watched = manager !== null && ({watched: unmanaged ? 'unmanaged' : 'managed'} as const);
  return {...answer('unknown', why.join(' '), 'busy'), ...watched};
}

/**
 * Probes either resource, and also installs the managed files in the background. A server that ha
 * has not started (`foreignText`) counts as down if it is only a package's unused default server.
 */
async function probePart(server: Server): Promise<ProbeOutcome> {
  const why = await withOrigin(server, whyOnlyWatching).catch(asPgFailure);
  void installFilesInBackground(server);
  if (why instanceof PgFailure) return answer('unknown', why.message, why.code);
  if (why !== null) return why;
  const seen = await probeOrReuse(server, partOf(server.resource).probe).catch(asPgFailure);
  if (seen instanceof PgFailure) return answer('unknown', seen.message, seen.code);
  const isUnused = seen.detail === foreignText && (await isUnusedServer(server).catch(asPgFailure));
  return isUnused === true
    ? answer('down', "only the package's empty default database is running")
    : seen;
}

/** Probes either resource. The instance also reports the data that it has set aside. */
async function probeWithKeptData(server: Server): Promise<ProbeOutcome> {
  if (server.resource.part === 'primary') return probePart(server);
  const [seen, kept] = await Promise.all([
    probePart(server),
    keptCopies(server).catch(asPgFailure),
  ]);
  // The probe itself reports a disk that does not respond.
  return kept instanceof PgFailure || kept.length === 0 ? seen : {...seen, kept};
}

/** Starts either resource. After a promotion, the poolers are resumed in the background. */
async function startPart(server: Server, poolers: PoolerKeepers): Promise<Untimed> {
  const {resource, memory} = server;
  const start = runAction(server, partOf(resource).start);
  if (resource.part === 'primary') poolers.follow(server, start);
  const outcome = await start;
  if (resource.part === 'instance')
    memory.failure = outcome.kind === 'done' ? null : outcome.detail;
  return outcome;
}

/**
 * Reports the node as not ready if PostgreSQL rejects new logins from ha. The connections that are
 * already open would be enough for a takeover, but they do not survive a restart of the server.
 */
function withLoginRejection({memory, remotePrimary, context}: Server, found: Readiness): Readiness {
  const isWorse = found.word === 'not-ready' || found.word === 'behind';
  if (memory.loginRejection === null || remotePrimary === null || isWorse) return found;
  // A routine result must not block a switchover, which runs a check of its own (`isForMove`).
  const onlyForTakeover = context.isForMove !== true && {isMendedByMove: true as const};
  return {...found, ...notReady(memory.loginRejection), ...onlyForTakeover};
}

/**
 * Runs a start or a stop, and converts its result to an outcome. The background work of the probes
 * is cancelled before and after it. A failure counts as a refusal if nothing was changed yet.
 */
async function runAction(
  server: Server,
  work: (server: Server) => Promise<string>,
): Promise<Untimed> {
  const {memory} = server;

  memory.interrupt();
  memory.runningActions += 1;
  const end = await withOrigin(server, work)
    .catch(asPgFailure)
    .finally(() => {
      memory.runningActions -= 1;
      memory.interrupt();
    });
  // A successful start or stop ends the state in which the primary was unable to commit.
  memory.cannotCommit &&= end instanceof PgFailure;
  if (!(end instanceof PgFailure)) return done(end);
  const {code, message: detail} = end;
  if (!server.isTouched) return refused(detail, code);
  return {
    kind: ['timed-out', 'cancelled', 'signalled'].includes(code) ? 'unknown' : 'failed',
    code,
    detail,
  };
}

// The rest of this file probes the instance, whether it is a primary or a standby.

const stuckText = 'its recovery makes no progress';

/** The outcome for a server that must be restarted or repaired. */
const broken = (detail: string): ProbeOutcome => ({
  ...answer('unknown', detail, 'degraded'),
  broken: true,
});

/** The outcome for a server that keeps running, but has a fault. */
const impaired = (detail: string): ProbeOutcome => ({
  ...answer('up', detail, 'degraded'),
  impaired: true,
});

/** Probes the instance, and decides whether a failed check means impaired, broken or unknown. */
async function probeInstance(server: Server): Promise<ProbeOutcome> {
  const beganMs = performance.now();
  const seen = await checkServer(server).catch(asPgFailure);
  const silence = await trackUnresponsiveness(
    server,
    seen instanceof PgFailure ? seen : null,
    beganMs,
  );
  if (!(seen instanceof PgFailure)) {
    const {loginRejection: why} = server.memory;
    return why === null || seen.state !== 'up' ? seen : {...seen, ...impaired(why)};
  }
  // The query has failed. A rejected login is only a fault, whereas a stuck recovery or a long time
  // without a response needs a restart.
  if (seen.state === states.tooMany) return {...impaired(seen.message), unserved: seen.message};
  if (isRefusal(seen.state)) return impaired(seen.message);
  if (seen.state === states.notNow && unavailabilityOf(server) === 'stuck')
    return broken(stuckText);
  if (silence === 'hangs')
    return {...broken(seen.message), ...(seen.code === 'timed-out' && {late: true})};
  // It is too early to tell. `silent` means that the server accepts no new connections either.
  return {
    ...answer('unknown', seen.message, seen.code),
    ...(silence === 'silent' && {silent: true}),
  };
}

/**
 * Checks the local server, and throws if it cannot be queried. On a standby, this also starts the
 * background work that keeps it following the primary.
 */
async function checkServer(server: Server): Promise<ProbeOutcome> {
  const {memory, remotePrimary} = server;
  const {run} = memory;
  const here = await findPostmaster(server);
  // Processes of the server may have outlived their postmaster (`here`).
  const survivorsText = here === null ? await survivorsOf(server) : null;
  if (survivorsText !== null) return broken(survivorsText);
  if (here === null) memory.loginRejection = memory.connectionTest = null;
  // A former primary that is left shut down until its next promotion counts as up.
  if (here === null && staysShutDown(server))
    return {...answer('up', restingText), role: 'standby'};
  if (here === null) return answer('down', memory.failure ?? 'PostgreSQL does not run');
  // A server that ha has not started counts as broken, unless ha is not allowed to stop it.
  if (!here.isOurs)
    return (await mustNotStopForeignServer(server))
      ? answer('unknown', foreignText, 'busy')
      : broken(foreignText);
  // The query is skipped just before a promotion, because clients are waiting and the promotion
  // queries the server anyway.
  const isAboutToBePromoted =
    server.context.roles?.promoting === server.node && run.silence === null;
  if (isAboutToBePromoted) return answer('up', 'PostgreSQL runs');
  expectNotStopped(server, here);
  const own = await localReplicaStatus(server, here, localPgStatus).catch(asPgFailure);
  if (own instanceof PgFailure) return followDespiteRejection(server, here, own);
  // `isQueriedStatus` is false if the status had to be read from the files.
  if (!isQueriedStatus(own) && unavailabilityOf(server) === 'stuck') return broken(stuckText);
  const refusalText = isQueriedStatus(own) ? await checkNewClients(server, here, own) : null;
  const unserved = run.review?.unserved ?? refusalText;
  const restart = isQueriedStatus(own) && pendingRestart(here, own);
  const pending = {
    ...(run.warning && {warning: run.warning}),
    ...(run.archive && {archive: run.archive}),
    ...(memory.managedFiles.fault && {warning: memory.managedFiles.fault}),
  };
  const title = `PostgreSQL ${own.major}, timeline ${own.timeline}`;
  if (isQueriedStatus(own) && own.writes) {
    return {
      ...answer('up', `${title}, primary`),
      ...restart,
      ...(unserved !== null && {unserved}),
      role: 'primary',
      replica: {
        ...probationWarning(server),
        ...pending,
        ...commitsWait(server, own),
        ...strictWait(server, own),
      },
    };
  }
  // From here on the server is a standby. If it needs a rewind or a new clone, it is reported as
  // broken, because the next start performs that repair.
  if (remotePrimary !== null && memory.pendingRepair !== null)
    return broken(memory.pendingRepair.why);
  const wrongLimit = isQueriedStatus(own) ? await whyLimitsNeedRestart(server, own) : null;
  if (wrongLimit !== null) return {...broken(wrongLimit), needsRestart: true};
  // If an action has run or the primary has changed since `own` was read, that status is stale.
  if (run === memory.run) followInBackground(server, here, own);
  // Readers see only what has been replayed, so the lag includes the WAL that is merely received.
  const unreplayed = isQueriedStatus(own) ? Math.max(0, own.position - own.applied) : 0;
  const lag = typeof run.lagBytes === 'number' && {lagBytes: run.lagBytes + unreplayed};
  const detail = `${title}, standby${isQueriedStatus(own) ? '' : ', not yet open for queries'}`;
  return {...answer('up', detail), ...restart, role: 'standby', replica: {...pending, ...lag}};
}

/**
 * Keeps a standby following the primary even though it rejects ha's login, and then rethrows `why`.
 * The cause of the rejection may be in the replicated data, such as a role's attributes, in which
 * case the primary's WAL will fix it.
 */
async function followDespiteRejection(
  server: Server,
  here: Postmaster,
  why: PgFailure,
): Promise<ProbeOutcome> {
  const {remotePrimary, memory} = server;
  if (remotePrimary === null || !isRefusal(why.state) || !(await seemsStandby(server))) throw why;
  if (memory.pendingRepair !== null) return broken(memory.pendingRepair.why);
  followInBackground(server, here, await unqueryableStandbyStatus(server, here));
  throw why;
}

/** Lists the changes that take effect only after a restart, or returns null if there are none. */
function pendingRestart(here: Postmaster, own: PgStatus): {pendingRestart: string} | null {
  const changed = [...(isOutdated(here) ? ['the program'] : []), ...own.pending];
  return changed.length === 0 ? null : {pendingRestart: `changed: ${changed.join(', ')}`};
}

/**
 * The times within which waiting commits are normally released, because the failed standby is
 * removed from the synchronous ones. They are counted from when that removal was proposed, and from
 * when a probe first saw the wait.
 */
const releaseMs = {proposed: 600, seen: 2_500};

/**
 * Reports that commits are blocked by a standby. Every commit waits briefly, so a wait is reported
 * only if it has outlasted the times above.
 */
function commitsWait({memory: {run}, others}: Server, own: PgStatus): {commitsWait: string} | null {
  const [since, nowMs] = [own.waitsSince, performance.now()];
  if (since !== run.waiting?.since) run.waiting = since === null ? null : {since, seenMs: nowMs};
  if (!run.waiting) return null;
  const proposedMs = (run.proposedMs ?? Infinity) + releaseMs.proposed;
  if (nowMs < Math.min(proposedMs, run.waiting.seenMs + releaseMs.seen)) return null;
  const slow = others.filter(
    (node) =>
      own.names.includes(`"${node}"`) && (standbyOf(own, node)?.position ?? 0) < own.position,
  );
  return {commitsWait: `commits are not being acknowledged by ${slow.join(', ') || 'a standby'}`};
}

/**
 * Reports that strict mode blocks all commits, even if no client is waiting yet. A short absence of
 * the standby, such as its restart after a switchover, is reported only if it holds up a commit.
 */
function strictWait(
  {memory: {run}, strictFallback}: Server,
  own: PgStatus,
): {commitsWait: string; lacksStandby: true} | null {
  const nowMs = performance.now();
  const isStuck = (node: string): boolean => isStandbyStuck(run.paces?.get(node), own, node);
  const isBlocked = lacksStrictStandby(own, strictFallback, isStuck);
  run.noStandbySinceMs = isBlocked ? (run.noStandbySinceMs ?? nowMs) : null;
  if (run.noStandbySinceMs === null) return null;
  if (!run.waiting && nowMs - run.noStandbySinceMs < releaseMs.seen) return null;
  const why = 'synchronous_strict is set and no standby is available';
  return {commitsWait: `clients cannot write, because ${why}`, lacksStandby: true};
}

/** Returns a warning if a flapping standby is on probation (see rules/pace.ts). */
function probationWarning({memory, others}: Server): {warning: string} | null {
  const {run} = memory;
  const nowMs = performance.now();
  // In strict mode, a standby can be synchronous again before its probation has ended.
  const awaited = memory.lastSettingsInputs?.awaited.copies ?? [];
  for (const node of others.filter((one) => !awaited.includes(one))) {
    const pace = run.paces?.get(node);
    if (pace?.wellSinceMs == null || !isOnProbation(pace, nowMs)) continue;
    const when = `when it has kept up for ${formatDuration(probationLengthMs(pace, nowMs))}`;
    return {
      warning:
        `the standby on ${node} keeps disconnecting, so commits will ` +
        `wait for it again only ${when}`,
    };
  }
  return null;
}
