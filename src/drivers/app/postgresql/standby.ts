/** Lets a standby follow the primary, and finds out whether it could take its place. */

import {copyReadiness} from '../../../base/common/copy-readiness.ts';
import {nodeName} from '../../../base/common/ids.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {notReady, ready, unknown} from '../../kit/ready/answers.ts';
import {admit, askLeader} from './admit.ts';
import {fullDisk, passPassword, removeMark, writeSettings} from './files.ts';
import {findPostmaster, reload, type Postmaster} from './postmaster.ts';
import {candidateOf, noteProof} from './promote.ts';
import {dropIdleSlots, prepareSlots, renewSlots} from './replication.ts';
import {mendingFor, type Mending} from './rules/following.ts';
import {isInStep, standbyOf, strangeness, type Look} from './rules/look.ts';
import {doubtAbout} from './rules/promotion.ts';
import {slotOf} from './rules/settings.ts';
import {asTrouble, Trouble, type Server} from './server.ts';
import {foreignText} from './start.ts';

/** How long a check waits for a promotion, a connection or the last bytes. */
const soonMs = 1_000;
/** A copy that reaches the primary, and gets nothing for so long, is damaged. */
const stuckMs = 60_000;

/** The probe does not wait for this, because the primary may have lost its power. */
export function followApart(server: Server, here: Postmaster, own: Look): void {
  const {run, actions} = server.memory;
  if (server.leader === null || actions > 0) return;
  run.following ??= follow(server.apart(server.resource.probeMs), here, own)
    // The check of readiness asks the same, and reports what fails.
    .catch(() => (run.lagBytes = null))
    .finally(() => (run.following = null));
}

async function follow(server: Server, here: Postmaster, own: Look): Promise<void> {
  const {memory, node} = server;
  const leader = server.leader!;
  // The file that was passed before may still work.
  await passPassword(server).catch(asTrouble);
  const primary = await lookUntil(server, ({writes}) => writes);
  if (!primary.writes || strangeness(own, primary, leader) !== null) return;
  server.heedCancel();
  memory.mending = mendingFor(own, primary) ?? whenStuck(server, own, primary);
  if (memory.mending !== null) return;
  if (own.mark !== null) await removeMark(server);
  const hasSlot = typeof primary.slots[slotOf(node)] === 'number';
  if (!hasSlot) await server.sql(leader, renewSlots([node]));
  const isNew = writeSettings(server, {awaited: server.others, follows: leader});
  if (isNew || !own.receives) reload(here);
  await measure(
    server,
    own,
    isNew ? await lookUntil(server, (one) => standbyOf(one, node)?.streams === true) : primary,
  );
  await prepareSlots(server, here, own, primary);
  await dropIdleSlots(server, here, own);
}

/** Returns the last look at the primary, whether it is as wanted or not. */
async function lookUntil(server: Server, isWanted: (look: Look) => boolean): Promise<Look> {
  let look: Look | undefined;
  await server.until(soonMs, async () => isWanted((look = await server.look(server.leader!))));
  return look!;
}

function whenStuck({memory: {run}}: Server, own: Look, primary: Look): Mending | null {
  const {position} = own;
  if (own.isPaused || !own.hasAsked || position >= primary.position) run.stuck = null;
  else if (run.stuck?.position !== position) run.stuck = {position, sinceMs: performance.now()};
  if (!run.stuck || performance.now() - run.stuck.sinceMs < stuckMs) return null;
  return {way: 'fetch', why: 'this copy reaches the primary, but does not catch up'};
}

/** Notes the lag. Returns true, and notes the proof, if this copy has all commits. */
async function measure(server: Server, own: Look, primary: Look): Promise<boolean> {
  const {memory, node} = server;
  // The primary goes on writing, so a later look must show what it had at this one.
  const hasAll = (look: Look): boolean => look.writes && isInStep(look, node, primary.position);
  const isWhole =
    hasAll(primary) || (isInStep(primary, node) && hasAll(await lookUntil(server, hasAll)));
  server.heedCancel();
  const position = standbyOf(primary, node)?.position ?? own.position;
  memory.run.lagBytes = isWhole ? 0 : Math.max(0, primary.position - position);
  if (isWhole) noteProof(server, own, primary.mark?.epoch ?? 0);
  else if (!primary.names.includes(`"${node}"`)) memory.proof = null;
  return isWhole;
}

export async function readiness(server: Server): Promise<Readiness> {
  const here = await findPostmaster(server);
  if (here === null) {
    await admit(server);
    return {...unknown('PostgreSQL does not run there yet'), bars: true};
  }
  if (!here.isOurs) return {...notReady(foreignText), bars: true};
  if (server.leader !== null) return besidePrimary(server.apart(server.restMs), here);
  const candidate = await candidateOf(server, here);
  const doubt = candidate.own.writes ? null : doubtAbout(candidate);
  if (doubt !== null) return {...notReady(doubt.detail), bars: true};
  return (await unfitness(server, candidate.own)) ?? ready('its copy has all commits');
}

async function unfitness(server: Server, own: Look): Promise<Readiness | null> {
  const full = await fullDisk(server, own.segmentBytes);
  if (full !== null) return notReady(full);
  if (!own.isPaused) return null;
  return notReady(
    'its replay is paused',
    `runuser -u ${server.resource.user} -- psql -c 'select pg_wal_replay_resume()'`,
  );
}

async function besidePrimary(server: Server, here: Postmaster): Promise<Readiness> {
  const leader = server.leader!;
  await server.memory.run.following;
  const own = await server.look(here);
  const primary = await askLeader(server).catch(asTrouble);
  if (primary instanceof Trouble) {
    // If this copy misses commits by that, the primary says so.
    return unknown(`its copy can not be compared with that of ${leader}: ${primary.message}`);
  }
  const strange = strangeness(own, primary, leader);
  if (strange !== null) return notReady(`its copy ${strange}`);
  const mending = mendingFor(own, primary);
  if (mending !== null) return notReady(mending.why);
  const isWhole = await measure(server, own, primary);
  const unfit = await unfitness(server, own);
  if (unfit !== null) return unfit;
  const bytes = isWhole ? 0 : (server.memory.run.lagBytes ?? 0);
  const copy = {writer: nodeName(leader), isWhole: true, lacks: {bytes}};
  if (standbyOf(primary, server.node) === undefined) {
    return copyReadiness(copy, 'cut', {why: 'see the log of PostgreSQL'});
  }
  if (isWhole || bytes > 0) return copyReadiness(copy, 'flowing');
  return {word: 'behind', detail: `commits on ${leader} do not wait for its copy yet`, copy};
}
