/**
 * Watches the primary between two probes. It asks for a probe as soon as commits wait for a standby
 * that is lost, so that delay does not depend on `monitor` (rules/pace.ts). And while it sees no
 * change, a probe has nothing to do.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {resourceId} from '../../../base/common/ids.ts';
import {promotedBy} from '../../../base/common/roles.ts';
import type {ProbeOutcome} from '../../../failover/types.ts';
import {isThere} from '../../kit/held-processes.ts';
import {ownLook} from './health.ts';
import type {Postmaster} from './postmaster.ts';
import {standbyOf, type Look} from './rules/look.ts';
import {hangs, paceOf, pauseMs, watchMs} from './rules/pace.ts';
import {answerMs, type Server} from './server.ts';

/** It ends if no probe has come for so much longer than `monitor`. */
const orphanMs = 60_000;
/** So often a probe checks what the server does not tell: its disk, its files, and its door. */
const thoroughMs = 5_000;

/** Call it in each probe. It ends with a start or a stop, or if the server does not answer. */
export function watchPrimary(server: Server, here: Postmaster): void {
  const {memory} = server;
  const {run} = memory;
  const isOn = run.watch !== undefined;
  const untilMs = performance.now() + server.context.service.monitorMs + orphanMs;
  run.watch = {untilMs, pid: here.pid, look: () => lookAt(server.apart(answerMs), here)};
  if (isOn) return;
  const isWanted = (): boolean => run === memory.run && performance.now() < run.watch!.untilMs;
  const watch = async (): Promise<void> => {
    do await sleep(pauseMs(run.paces?.values() ?? [], performance.now()), null, {ref: false});
    while (isWanted() && (await run.watch!.look()));
  };
  void watch()
    // The probe itself reports a server that does not answer.
    .catch(() => undefined)
    .finally(() => delete run.watch);
}

/** False if it is no primary. */
async function lookAt(server: Server, here: Postmaster): Promise<boolean> {
  const {run} = server.memory;
  const own = await ownLook(server, here);
  if (!own.writes) return false;
  for (const node of server.others) {
    const pace = paceOf(run.paces?.get(node), [own, node], performance.now());
    if (pace !== undefined) (run.paces ??= new Map()).set(node, pace);
  }
  const isHeldUp = server.others.some((node) => holdsUp(server, own, node));
  // The end of a wait is news too.
  if (own.waits ? isHeldUp : Boolean(run.waiting)) askProbe(server);
  return true;
}

function holdsUp({memory: {run, course}}: Server, own: Look, node: string): boolean {
  if (course?.awaited.copies.some((one) => one === node) !== true) return false;
  return standbyOf(own, node)?.streams !== true || hangs(run.paces?.get(node), own, node);
}

/** It is the instance that tells that commits wait. */
function askProbe({host, resource, context}: Server): void {
  for (const rid of [resource.rid, resourceId(promotedBy(resource.rid)!)])
    host.held?.checkNow({resource: {rid}, context});
}

/** Repeats the last answer of `probe`, if all was well, and the watch has just seen the same. */
export async function unlessCalm(
  server: Server,
  probe: (server: Server) => Promise<ProbeOutcome>,
): Promise<ProbeOutcome> {
  const {memory, context, resource} = server;
  const {run} = memory;
  const calm = (run.calm ??= new Map());
  const [last, nowMs] = [calm.get(resource.rid), performance.now()];
  const grounds = JSON.stringify([context.roles, context.record]);
  if (context.regular === true && last?.grounds === grounds && nowMs - last.atMs < thoroughMs) {
    const isFresh = run.look && nowMs - run.look.sinceMs < 1.5 * watchMs;
    // A look that has not ended may hang, and the probe is to count that time.
    const none = Promise.resolve(null);
    const seen = isFresh ? await Promise.race([run.look!.seen, none]).catch(() => null) : null;
    if (seen === last.look && run.watch && isThere(run.watch.pid)) return last.outcome;
  }
  calm.delete(resource.rid);
  const look = memory.looks.get('')?.look;
  const outcome = await probe(server);
  const isSettled = look === memory.looks.get('')?.look && !run.trial && !run.proposedMs;
  const isWell = outcome.state === 'up' && outcome.impaired !== true && look?.waits === false;
  if (isSettled && isWell) calm.set(resource.rid, {grounds, look, outcome, atMs: nowMs});
  return outcome;
}
