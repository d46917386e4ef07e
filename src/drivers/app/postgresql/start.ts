/**
 * Starts the server, always as a standby, and gives it data with which it can follow the primary.
 * Unfinished data never has the name of the data directory, so a power cut leaves no half copy.
 */

import {dirname} from 'node:path';
import {allOf} from '../../../base/common/copy-record.ts';
import {admit, askLeader} from './admit.ts';
import {dropFormerSettings} from './adopt.ts';
import {
  hasFile,
  passPassword,
  removeMark,
  signalStandby,
  writeMark,
  writeSettings,
} from './files.ts';
import {findPostmaster, halt, launch, running} from './postmaster.ts';
import {renewSlots} from './replication.ts';
import {mendingFor, type Mending} from './rules/following.ts';
import {newcomer} from './rules/mark.ts';
import {connectionTo} from './rules/settings.ts';
import {asTrouble, Trouble, type Server} from './server.ts';

const logged = {action: 'start'} as const;

export async function startInstance(server: Server): Promise<string> {
  const found = await findPostmaster(server);
  if (found?.isOurs === true) return 'PostgreSQL runs already';
  if (found !== null) throw new Trouble('busy', foreignText);
  await passPassword(server);
  const {data, leader} = await admit(server, true);
  server.isTouched = true;
  if (data === 'none') return fetchCopy(server, leader!, 'old');
  await dropFormerSettings(server);
  if (data === 'newcomer') await writeMark(server, newcomer);
  await signalStandby(server);
  // It follows nobody before its history has been compared with that of the primary.
  writeSettings(server, {awaited: allOf(server.others)});
  await launch(server);
  const known = server.memory.mending;
  server.memory.mending = null;
  const mending = leader === null ? null : await compare(server).catch(asTrouble);
  const needed = mending instanceof Trouble || leader === null ? null : (mending ?? known);
  return needed === null ? 'PostgreSQL runs as a standby' : mend(server, leader!, needed);
}

export const foreignText =
  'PostgreSQL runs, but ha has not started it: stop it, and disable its unit';

async function compare(server: Server): Promise<Mending | null> {
  return mendingFor(await server.look(await running(server)), await askLeader(server));
}

async function mend(server: Server, leader: string, {way, why}: Mending): Promise<string> {
  server.context.log(why);
  if (way === 'rewind') {
    await awaitCheckpoint(server);
    const left = await rewind(server, leader).catch(asTrouble);
    if (left === null) return `this copy was rewound, and follows ${leader}`;
    server.context.log(
      `the rewind has not helped: ${left instanceof Trouble ? left.message : left.why}`,
    );
  }
  const date = new Date().toISOString().replaceAll(/:|\..*/g, '');
  return fetchCopy(server, leader, way === 'keep' ? `kept-${date}` : 'old');
}

/** pg_rewind takes the timeline of the primary from its last checkpoint. */
async function awaitCheckpoint(server: Server): Promise<void> {
  const isMade = await server.until(Infinity, async () => {
    const {timeline, checkpointTimeline} = await askLeader(server);
    return timeline === checkpointTimeline;
  });
  if (!isMade) throw new Trouble('timed-out', 'the primary has made no checkpoint yet');
}

/** Returns what the copy still needs. */
async function rewind(server: Server, leader: string): Promise<Mending | null> {
  const {data} = server.resource;
  const old = `${data}.old`;
  await server.sql(leader, renewSlots([server.node]));
  await halt(server);
  await server.run(['rm', '-rf', old], logged);
  await move(server, data, old);
  const source = `--source-server=${connectionTo(server, leader)}`;
  await server.program('pg_rewind', ['-D', old, source, '--no-ensure-shutdown'], logged);
  await takeIntoUse(server, old, leader);
  return compare(server);
}

/** The present data gets the ending `aside`, but only when the new copy is whole. */
async function fetchCopy(server: Server, leader: string, aside: string): Promise<string> {
  const {data} = server.resource;
  const fresh = `${data}.new`;
  server.memory.mending = null;
  await halt(server);
  await server.run(['rm', '-rf', fresh], logged);
  await server.sql(leader, renewSlots([server.node]));
  const words = ['-D', fresh, '-d', connectionTo(server, leader), '-w', '-c', 'fast'];
  await server.program('pg_basebackup', [...words, '--no-manifest'], logged);
  const hasOld = await hasFile(server, 'PG_VERSION');
  if (hasOld) {
    if (aside === 'old') await server.run(['rm', '-rf', `${data}.old`], logged);
    await move(server, data, `${data}.${aside}`);
  } else if (await hasFile(server, '.')) await server.run(['rmdir', data], logged);
  await takeIntoUse(server, fresh, leader);
  const former = hasOld ? `; the former one is in ${data}.${aside}` : '';
  return `a copy was fetched from ${leader}${former}`;
}

async function takeIntoUse(server: Server, copy: string, leader: string): Promise<void> {
  // The mark of the primary has come with its data.
  await removeMark(server, copy);
  await move(server, copy, server.resource.data);
  writeSettings(server, {awaited: allOf(server.others), follows: leader});
  await launch(server);
}

async function move(server: Server, from: string, to: string): Promise<void> {
  await server.run(['mv', from, to], logged);
  await server.run(['sync', dirname(to)]);
}
