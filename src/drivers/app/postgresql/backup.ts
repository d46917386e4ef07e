/** Takes a new copy from the user's backup. The primary is the fallback. */

import {askLeader} from './admit.ts';
import {readControl} from './files.ts';
import {asTrouble, Trouble, type Server} from './server.ts';
import {likeServer} from './surroundings.ts';

/** True if `folder` has a copy now. Otherwise it does not exist. */
export async function restoreBackup(server: Server, folder: string): Promise<boolean> {
  const {resource, memory, context} = server;
  // If the last copy from the backup has never reached the primary, the next one would not either.
  if (!resource.fetchCommand || memory.doubtsBackup) return false;
  memory.doubtsBackup = true;
  const fault = await restore(server, resource.fetchCommand, folder).catch(asTrouble);
  if (!(fault instanceof Trouble)) return true;
  context.log(`the copy comes from the primary, because fetch_command gave none: ${fault.message}`);
  await server.run(['rm', '-rf', folder], {action: 'start'});
  return false;
}

async function restore(server: Server, command: readonly string[], folder: string): Promise<void> {
  await server.run(['mkdir', '-m', '700', folder]);
  const words = command.map((word) => word.replaceAll('%p', folder));
  // The other half of the time is for the fallback.
  const how = {...(await likeServer(server)), withinMs: server.restMs / 2};
  await server.run(words, {...how, action: 'start'});
  const own = await readControl(server, folder);
  const {system, history, timeline, position} = await askLeader(server);
  const ends = [...history, {timeline, end: position}];
  const {end = 0} = ends.find((one) => one.timeline === own.timeline) ?? {};
  if (own.system !== system || own.checkpoint >= end)
    throw new Trouble('mismatch', 'the backup is no earlier state of the primary');
  await server.run(['rm', '-f', `${folder}/recovery.signal`]);
}
