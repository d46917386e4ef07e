/**
 * PostgreSQL with synchronous replication. The instance is the server, which runs on each node. The
 * primary is its promotion. `rules/` has the decisions, and the files beside this one the calls.
 */

import {actOf, answer, defineDriver, done, formatDuration, notReady, refusal} from '../../kit.ts';
import {refused, unknown, unmeasured} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Readiness} from '../../kit.ts';
import type {ServiceConfig, Untimed} from '../../kit.ts';
import {isLeftAlone, tellStored} from './adopt.ts';
import {carryApart, tryCarried} from './carry.ts';
import type {Carried, Tried} from './config/carried.ts';
import {isUnusedServer} from './unused.ts';
import {handBack} from './hand-back.ts';
import {closedCopy, ownCopy, rests} from './disk.ts';
import {checkEntry, closureOf, ownLook, silenceOf} from './health.ts';
import {Memory} from './memory.ts';
import {probePrimary} from './primary.ts';
import {demote, promote, stopInstance} from './promote.ts';
import {asTrouble, Server, Trouble} from './server.ts';
import {readiness, followApart} from './standby.ts';
import {startInstance, foreignText, restingText} from './start.ts';
import type {PostgresqlResource} from './type.ts';
import type {HandedBack} from '../../../base/common/hand-back.ts';
import {readControl, seemsStandby} from './files.ts';
import {findPostmaster, isOutdated, survivorsOf, type Postmaster} from './postmaster.ts';
import {isOpen} from './rules/following.ts';
import {standbyOf, type Look} from './rules/look.ts';
import {isOnTrial, trialMs} from './rules/pace.ts';
import {isRefusal, states} from './rules/states.ts';
import {unlessCalm} from './watch.ts';

const parts = {
  instance: {probe: probeInstance, start: startInstance, stop: stopInstance},
  primary: {probe: probePrimary, start: promote, stop: demote},
};

const partOf = ({part = 'instance'}: PostgresqlResource) => parts[part];

type Asked = [resource: PostgresqlResource, service: ServiceConfig];

interface PostgresqlDriver extends DefinedDriver<PostgresqlResource> {
  /** Null if the files can not be read. */
  stored(...asked: Asked): Promise<unknown>;
  handBack(isDry: boolean, ...asked: Asked): Promise<HandedBack>;
  /** Lets PostgreSQL check the texts that a change brings. */
  tryFiles(texts: Carried | undefined, ...asked: Asked): Promise<Tried>;
  /** Gives the server those of the configuration in force. */
  useFiles(...asked: Asked): void;
  close(): void;
}

/** The limits of those calls. A stop may take half of the second one. */
const askedMs = {stored: 5_000, handBack: 100_000, files: 45_000};

export function createPostgresqlDriver(host: DriverHost): PostgresqlDriver {
  const memories = new Map<string, Memory>();
  const serverOf = (act: Act<PostgresqlResource>): Server => {
    const {resource, context} = act;
    const key = `${resource.user} ${resource.data}`;
    if (!memories.has(key)) memories.set(key, new Memory());
    const server = new Server(act, memories.get(key)!);
    if (context.roles !== undefined) server.memory.noteLeader(server.leader);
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
    probe: (act) => probePart(serverOf(act)),
    async ready(act) {
      if (act.resource.part === 'primary') return unmeasured('the check of the standby covers it');
      const server = serverOf(act);
      const found = await readiness(server).catch(asTrouble);
      if (!(found instanceof Trouble)) return withRefusal(server, found);
      return {...(found.code === 'cancelled' ? unknown : refusal)(found.message), bars: true};
    },
    async start(act) {
      const server = serverOf(act);
      const outcome = await change(server, partOf(act.resource).start);
      const failure = outcome.kind === 'done' ? null : outcome.detail;
      if (act.resource.part === 'instance') server.memory.failure = failure;
      return outcome;
    },
    stop: (act) => change(serverOf(act), partOf(act.resource).stop),
  });
  const close = (): void => {
    for (const memory of memories.values()) memory.close();
  };
  const serverFor = (deadlineMs: number, ...[resource, service]: Asked): Server => {
    const {signal} = new AbortController();
    const context = {service, epoch: 0, deadlineMs, signal, log: () => undefined};
    return serverOf(actOf(host, resource, context));
  };
  return {
    ...driver,
    close,
    async stored(...asked) {
      const told = await tellStored(serverFor(askedMs.stored, ...asked)).catch(asTrouble);
      return told instanceof Trouble ? null : told;
    },
    tryFiles: (texts, ...asked) => tryCarried(serverFor(askedMs.files, ...asked), texts),
    useFiles: (...asked) => void carryApart(serverFor(askedMs.files, ...asked)),
    async handBack(isDry, ...asked) {
      const end = await handBack(serverFor(askedMs.handBack, ...asked), isDry).catch(asTrouble);
      return end instanceof Trouble ? {role: 'refused', text: end.message} : end;
    },
  };
}

async function probePart(server: Server): Promise<ProbeOutcome> {
  void carryApart(server);
  const seen = await unlessCalm(server, partOf(server.resource).probe).catch(asTrouble);
  if (seen instanceof Trouble) return answer('unknown', seen.message, seen.code);
  const isUnused = seen.detail === foreignText && (await isUnusedServer(server).catch(asTrouble));
  return isUnused === true ? answer('down', 'only the empty database of a package runs') : seen;
}

/** The kept connections would still serve a takeover, but not the next start of the server. */
function withRefusal({memory, leader, context}: Server, found: Readiness): Readiness {
  const isWorse = found.word === 'not-ready' || found.word === 'behind';
  if (memory.refusal === null || leader === null || isWorse) return found;
  const warns = context.isForMove !== true && {isMendedByMove: true as const};
  return {...found, ...notReady(memory.refusal), ...warns};
}

async function change(server: Server, work: (server: Server) => Promise<string>): Promise<Untimed> {
  const {memory} = server;

  memory.interrupt();
  memory.actions += 1;
  const end = await work(server)
    .catch(asTrouble)
    .finally(() => {
      memory.actions -= 1;
      memory.interrupt();
    });
  memory.isUseless &&= end instanceof Trouble;
  if (!(end instanceof Trouble)) return done(end);
  const {code, message: detail} = end;
  if (!server.isTouched) return refused(detail, code);
  return {
    kind: ['timed-out', 'cancelled', 'signalled'].includes(code) ? 'unknown' : 'failed',
    code,
    detail,
  };
}

// The probe of the server, in either role.

const stuckText = 'its recovery makes no progress';

const broken = (detail: string): ProbeOutcome => ({
  ...answer('unknown', detail, 'degraded'),
  broken: true,
});

const impaired = (detail: string): ProbeOutcome => ({
  ...answer('up', detail, 'degraded'),
  impaired: true,
});

async function probeInstance(server: Server): Promise<ProbeOutcome> {
  const beganMs = performance.now();
  const seen = await probe(server).catch(asTrouble);
  const silence = await silenceOf(server, seen instanceof Trouble ? seen : null, beganMs);
  if (!(seen instanceof Trouble)) {
    const {refusal: why} = server.memory;
    return why === null || seen.state !== 'up' ? seen : {...seen, ...impaired(why)};
  }
  if (isRefusal(seen.state)) return impaired(seen.message);
  if (seen.state === states.notNow && closureOf(server) === 'stuck') return broken(stuckText);
  if (silence === 'hangs')
    return {...broken(seen.message), ...(seen.code === 'timed-out' && {late: true})};
  return {
    ...answer('unknown', seen.message, seen.code),
    ...(silence === 'silent' && {silent: true}),
  };
}

async function probe(server: Server): Promise<ProbeOutcome> {
  const {memory, leader} = server;
  const {run} = memory;
  const here = await findPostmaster(server);
  const left = here === null ? await survivorsOf(server) : null;
  if (left !== null) return broken(left);
  if (here === null) memory.refusal = memory.entry = null;
  if (here === null && rests(server)) return {...answer('up', restingText), role: 'standby'};
  if (here === null) return answer('down', memory.failure ?? 'PostgreSQL does not run');
  if (!here.isOurs)
    return (await isLeftAlone(server))
      ? answer('unknown', foreignText, 'busy')
      : broken(foreignText);
  // Clients wait, and the promotion that comes next asks the server itself.
  const isNext = server.context.roles?.promoting === server.node && run.silence === null;
  if (isNext) return answer('up', 'PostgreSQL runs');
  const own = await ownCopy(server, here, ownLook).catch(asTrouble);
  if (own instanceof Trouble) return followUnasked(server, here, own);
  if (isOpen(own)) await checkEntry(server, here, own);
  else if (closureOf(server) === 'stuck') return broken(stuckText);
  const restart = isOpen(own) && pendingRestart(here, own);
  const pending = {
    ...(run.warning && {warning: run.warning}),
    ...(run.archive && {archive: run.archive}),
    ...(memory.carrying.fault && {warning: memory.carrying.fault}),
  };
  const title = `PostgreSQL ${own.major}, timeline ${own.timeline}`;
  if (isOpen(own) && own.writes) {
    return {
      ...answer('up', `${title}, primary`),
      ...restart,
      role: 'primary',
      replica: {...onTrial(server), ...pending, ...commitsWait(server, own)},
    };
  }
  if (leader !== null && memory.mending !== null) return broken(memory.mending.why);
  if (isOpen(own) && own.isPaused) {
    const [low] =
      (await readControl(server)).limits.find(([name, least]) => own.limits[name]! < least) ?? [];
    if (low !== undefined) return broken(`${low} is lower than on the primary`);
  }
  // An action or another primary since the look has made it old.
  if (run === memory.run) followApart(server, here, own);
  const lag = typeof run.lagBytes === 'number' && {lagBytes: run.lagBytes};
  const detail = `${title}, standby${isOpen(own) ? '' : ', not yet open for queries'}`;
  return {...answer('up', detail), ...restart, role: 'standby', replica: {...pending, ...lag}};
}

/** What refuses ha may be in the data, and is then mended by the WAL of the primary. */
async function followUnasked(
  server: Server,
  here: Postmaster,
  why: Trouble,
): Promise<ProbeOutcome> {
  const {leader, memory} = server;
  if (leader === null || !isRefusal(why.state) || !(await seemsStandby(server))) throw why;
  if (memory.mending !== null) return broken(memory.mending.why);
  followApart(server, here, await closedCopy(server, here));
  throw why;
}

function pendingRestart(here: Postmaster, own: Look): {pendingRestart: string} | null {
  const changed = [...(isOutdated(here) ? ['the program'] : []), ...own.pending];
  return changed.length === 0 ? null : {pendingRestart: `changed: ${changed.join(', ')}`};
}

/**
 * Within these times a new record frees the commits: from its proposal, and from the first wait.
 */
const freedMs = {proposed: 600, seen: 2_500};

/** Each commit waits for a moment. It counts if nothing has freed it in time. */
function commitsWait({memory: {run}, others}: Server, own: Look): {commitsWait: string} | null {
  const [since, nowMs] = [own.waitsSince, performance.now()];
  if (since !== run.waiting?.since) run.waiting = since === null ? null : {since, seenMs: nowMs};
  if (!run.waiting) return null;
  const proposedMs = (run.proposedMs ?? Infinity) + freedMs.proposed;
  if (nowMs < Math.min(proposedMs, run.waiting.seenMs + freedMs.seen)) return null;
  const slow = others.filter(
    (node) =>
      own.names.includes(`"${node}"`) && (standbyOf(own, node)?.position ?? 0) < own.position,
  );
  return {commitsWait: `no confirmation comes from ${slow.join(', ') || 'a standby'}`};
}

function onTrial({memory: {run}, others}: Server): {warning: string} | null {
  const nowMs = performance.now();
  for (const node of others) {
    const pace = run.paces?.get(node);
    if (pace?.wellSinceMs == null || !isOnTrial(pace, nowMs)) continue;
    const when = `when it has kept up for ${formatDuration(trialMs(pace, nowMs))}`;
    return {warning: `the standby on ${node} comes and goes, so commits wait for it again ${when}`};
  }
  return null;
}
