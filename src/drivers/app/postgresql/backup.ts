/**
 * Clones a standby from the user's backup with `fetch_command`. If that fails, the caller clones it
 * from the primary.
 */

import {remotePrimaryStatus} from './admit.ts';
import {readControl} from './files.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';
import {serverEnvironment} from './surroundings.ts';
import {directoryObserver, runTransfer} from './transfer.ts';

/** Restores the backup into `folder`. Returns false, and leaves no such directory, if it cannot. */
export async function restoreBackup(server: Server, folder: string): Promise<boolean> {
  const {resource, memory, context} = server;
  // If the last restored standby never managed to stream from the primary, the next one would not
  // either.
  if (!resource.fetchCommand || memory.isBackupUnproven) return false;
  memory.isBackupUnproven = true;
  const fault = await restore(server, resource.fetchCommand, folder).catch(asPgFailure);
  if (!(fault instanceof PgFailure)) return true;
  context.log(
    'the standby is cloned from the primary, because fetch_command did not provide a backup: ' +
      fault.message,
  );
  await server.run(['rm', '-rf', folder], {action: 'start'});
  return false;
}

/** Runs the command, and checks that the result is an earlier state of the primary. */
async function restore(server: Server, command: readonly string[], folder: string): Promise<void> {
  await server.run(['mkdir', '-m', '700', folder]);
  const words = command.map((word) => word.replaceAll('%p', folder));
  // The other half of the time is reserved for cloning from the primary.
  const how = {...(await serverEnvironment(server)), withinMs: server.remainingMs / 2};
  const outside = directoryObserver(server, folder);
  await runTransfer(server, words, {...how, title: 'restoring with fetch_command', outside});
  const own = await readControl(server, folder);
  const {system, history, timeline, position} = await remotePrimaryStatus(server);
  // The backup must be of the same database, and its checkpoint must lie before the point at which
  // the primary's history leaves the backup's timeline. `end` is 0 if that history lacks it.
  const ends = [...history, {timeline, end: position}];
  const {end = 0} = ends.find((one) => one.timeline === own.timeline) ?? {};
  if (own.system !== system || own.checkpoint >= end)
    throw new PgFailure('mismatch', 'the backup is not an earlier state of the primary');
  await server.run(['rm', '-f', `${folder}/recovery.signal`]);
}
