/**
 * Verifies that the server has applied ha's settings. A single misspelt line makes PostgreSQL
 * ignore every reload, so commits could wait for a dead standby forever. If ha must change a
 * setting in that state, its generated file includes a fallback (the "stand-in") instead of the
 * user's files. The fallback is a copy of the user's settings without the bad line, and stays until
 * their files load again.
 */

import {existsSync, rmSync} from 'node:fs';
import {put, readSettings, settingsFile, standInFile, usersFile} from './files.ts';
import {reload, type Postmaster} from './postmaster.ts';
import {badRow, isAltered, isBlocked, loadablePart, loadingFault} from './config/loading.ts';
import {
  settingsCommands,
  trialWords,
  unappliedSettings,
  withStandIn,
  type Settings,
} from './config/loading.ts';
import {comparedNames} from './rules/client-environment.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';

/** The settings that name the files which the server needs for TLS. */
export const tlsFiles = ['ssl_cert_file', 'ssl_key_file', 'ssl_ca_file', 'ssl_crl_file'];
const commands = settingsCommands([
  ...comparedNames,
  ...tlsFiles,
  'listen_addresses',
  'dynamic_library_path',
]);
/** A reload reaches an open session within this time. */
const reloadMs = 2_000;

async function querySettings(server: Server, here: Postmaster): Promise<Settings> {
  const [rows, inForce] = (await server.sql(here, commands)).split('\n');
  return JSON.parse(`{"rows": ${rows}, "inForce": ${inForce}}`) as Settings;
}

/**
 * Makes sure that ha's settings are active on the local server (`here`), and returns the server's
 * settings. To that end it may reload the server, and install or remove the fallback. `fault` is
 * null if all files load and ha's settings are active.
 */
export async function checkedSettings(
  server: Server,
  here: Postmaster,
): Promise<{readonly settings: Settings; readonly fault: string | null}> {
  const own = settingsFile(server);
  if (await endStandIn(server)) reload(here);
  let settings = await querySettings(server, here);
  const isApplied = (): boolean => unappliedSettings(settings, own).length === 0;
  let fault = loadingFault(settings, own);
  // A reload can help only if the files load, or once the fallback has replaced them.
  if (!isApplied() && (fault === null || (await beginStandIn(server, settings)))) {
    server.throwIfCancelled();
    reload(here);
    await server.until(reloadMs, async () => {
      settings = await querySettings(server, here);
      return isApplied();
    });
  }
  if (existsSync(standInFile(server)))
    fault ??=
      `${server.resource.configFile}, or a file that it includes, does not load, so PostgreSQL ` +
      `runs with the settings in ${standInFile(server)}: correct the line that its log names`;
  if (!isApplied())
    fault ??= `a reload has not changed ${unappliedSettings(settings, own).join(', ')}`;
  return {settings, fault};
}

/**
 * Installs the fallback settings. Returns false if they would not help, or are already installed.
 */
async function beginStandIn(server: Server, settings: Settings): Promise<boolean> {
  const bad = badRow(settings);
  // The fallback helps only if a bad line blocks every reload (`isBlocked`). It cannot hide a line
  // that `alter system` has written (`isAltered`), because PostgreSQL always reads that file.
  if (!isBlocked(settings) || bad === undefined || isAltered(bad)) return false;
  if (existsSync(standInFile(server))) return false;
  const owner = Number(await server.run(['id', '-u']));
  server.throwIfCancelled();
  put(standInFile(server), loadablePart(settings, settingsFile(server)), owner);
  put(settingsFile(server), withStandIn(readSettings(server), standInFile(server)), null);
  return true;
}

/** Removes the fallback settings if the user's files load again. Returns true if it has done so. */
export async function endStandIn(server: Server): Promise<boolean> {
  if (!existsSync(standInFile(server))) return false;
  const tried = server.program('postgres', trialWords(usersFile(server)));
  if ((await tried.catch(asPgFailure)) instanceof PgFailure) return false;
  server.throwIfCancelled();
  put(settingsFile(server), withStandIn(readSettings(server), null), null);
  rmSync(standInFile(server), {force: true});
  return true;
}
