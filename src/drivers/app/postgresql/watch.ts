/**
 * Polls the primary between *probes*, the full health checks that run at the service's `monitor`
 * interval. As soon as commits are waiting for a lost standby, the polling requests a probe, so the
 * length of that stall does not depend on `monitor` (see rules/pace.ts). Conversely, while the
 * polling sees no change, a regular probe can reuse its previous result.
 *
 * `memory.run` holds the state that lasts until the server's next start or stop. In it, `watch`
 * describes the polling loop, `look` is the latest status query, and `paces` holds the replication
 * progress of each standby.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {resourceId} from '../../../base/common/ids.ts';
import {promotedBy} from '../../../replica/roles.ts';
import {system} from '../../../base/os/system.ts';
import type {ProbeOutcome} from '../../../failover/types.ts';
import {isThere} from '../../kit/held-processes.ts';
import {localPgStatus} from './health.ts';
import type {Postmaster} from './postmaster.ts';
import {standbyOf, type PgStatus} from './rules/status.ts';
import {isStandbyStuck, paceOf, pauseMs, watchMs} from './rules/pace.ts';
import {answerMs, type Server} from './server.ts';

/** The polling stops if the next probe is overdue by this long. */
const overdueMsMax = 60_000;
/**
 * A full probe runs at least this often, to check what the status query does not show: the disk,
 * the files, and whether new connections are accepted.
 */
const fullProbeMs = 5_000;
/**
 * While WAL is being written, a probe reports the confirmed position at the first poll after this
 * time. A restore to a moment since the last report cannot be recognised by that position.
 */
const reportMs = 1_500;

/**
 * Starts or extends the polling, and must be called by every probe of the primary. The polling ends
 * at the next start or stop, or when the server does not respond.
 */
export function watchPrimary(server: Server, here: Postmaster): void {
  const {memory} = server;
  const {run} = memory;
  const isPolling = run.watch !== undefined;
  const untilMs = performance.now() + server.context.service.monitorMs + overdueMsMax;
  run.watch = {untilMs, pid: here.pid, look: () => pollOnce(server.forBackground(answerMs), here)};
  if (isPolling) return;
  const isWanted = (): boolean => run === memory.run && performance.now() < run.watch!.untilMs;
  const watch = async (): Promise<void> => {
    do await sleep(pauseMs(run.paces?.values() ?? [], performance.now()), null, {ref: false});
    while (isWanted() && (await run.watch!.look()));
  };
  void watch()
    // The probe itself reports a server that does not respond.
    .catch(() => undefined)
    .finally(() => delete run.watch);
}

/**
 * Polls once, and updates the progress of each standby. Returns false if the server is no primary.
 */
async function pollOnce(server: Server, here: Postmaster): Promise<boolean> {
  const {run} = server.memory;
  const own = await localPgStatus(server, here);
  if (!own.writes) return false;
  const isFull = own.isFull === true;
  if (isFull !== (run.wasFull ?? false)) requestProbe(server);
  run.wasFull = isFull;
  for (const node of server.others) {
    const pace = paceOf(run.paces?.get(node), [own, node], performance.now());
    if (pace !== undefined) (run.paces ??= new Map()).set(node, pace);
  }
  const isHeldUp = server.others.some((node) => blocksCommits(server, own, node));
  // A probe is also requested when a wait that was reported has ended.
  const concernsWait = own.waits ? isHeldUp : Boolean(run.waiting);
  const {position = own.position, atMs = 0} = run.reported ?? {};
  const isReportDue = position !== own.position && performance.now() - atMs >= reportMs;
  if (concernsWait || isReportDue) requestProbe(server);
  return true;
}

/** Returns true if `node` is a synchronous standby that is disconnected or stuck. */
function blocksCommits(
  {memory: {run, lastSettingsInputs}}: Server,
  own: PgStatus,
  node: string,
): boolean {
  // `awaited.copies` lists the standbys for which the current settings make commits wait.
  if (lastSettingsInputs?.awaited.copies.some((one) => one === node) !== true) return false;
  return standbyOf(own, node)?.streams !== true || isStandbyStuck(run.paces?.get(node), own, node);
}

/**
 * Requests an immediate probe of the two resources that represent the server: its primary role
 * (`app#1.primary`) and its instance (`app#1`). The instance is included because its probe is the
 * one that reports waiting commits.
 */
export function requestProbe({host, resource, context, memory}: Server): void {
  memory.run.healthyOutcomes?.clear();
  for (const rid of [resource.rid, resourceId(promotedBy(resource.rid)!)])
    host.held?.checkNow({resource: {rid}, context});
}

/**
 * Returns false if the postmaster has exited or a signal has stopped it, because the open
 * connection shows neither. Only the instance's probe pays for reading the state of the process.
 */
async function isRunnable({resource}: Server, pid: number): Promise<boolean> {
  if (!isThere(pid)) return false;
  return resource.part === 'primary' || (await system.processes.factsOf(pid))?.state !== 'T';
}

/**
 * Runs `probe`, or reuses its last outcome if that was healthy and the polling has just seen the
 * same status.
 */
export async function probeOrReuse(
  server: Server,
  probe: (server: Server) => Promise<ProbeOutcome>,
): Promise<ProbeOutcome> {
  const {memory, context, resource} = server;
  const {run} = memory;
  const outcomes = (run.healthyOutcomes ??= new Map());
  const [last, nowMs] = [outcomes.get(resource.rid), performance.now()];
  const grounds = JSON.stringify([context.roles, context.record, server.strictFallback]);
  // An outcome is reused only by a scheduled probe, and only if the roles and the replication
  // record (`grounds`) are the same as when it was produced.
  if (context.regular === true && last?.grounds === grounds && nowMs - last.atMs < fullProbeMs) {
    const isFresh = run.look && nowMs - run.look.sinceMs < 1.5 * watchMs;
    // A query that is still pending may be hanging, so do not wait for it: the race then yields
    // null, and the probe runs and measures that time.
    const none = Promise.resolve(null);
    const seen = isFresh ? await Promise.race([run.look!.seen, none]).catch(() => null) : null;
    const isSame = seen === last.look && run.watch && (await isRunnable(server, run.watch.pid));
    if (isSame) return last.outcome;
  }
  outcomes.delete(resource.rid);
  // The empty key stands for the local server. The cache returns the same object for as long as the
  // status is unchanged.
  const look = memory.statusCache.get('')?.look;
  const outcome = await probe(server);
  // The new outcome is cached only if the status did not change during the probe, and neither a
  // test write nor a change of synchronous standbys is in progress.
  const isStable = look === memory.statusCache.get('')?.look && !run.testWrite && !run.proposedMs;
  const hasFault = outcome.impaired === true || outcome.unserved !== undefined;
  const isHealthy = outcome.state === 'up' && !hasFault && look?.waits === false;
  if (isStable && isHealthy) outcomes.set(resource.rid, {grounds, look, outcome, atMs: nowMs});
  return outcome;
}
