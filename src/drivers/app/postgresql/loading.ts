/**
 * Reads back what ha has set. One misspelt line makes PostgreSQL ignore each reload, so commits
 * would wait for a dead standby for ever. If ha has to change a setting then, its file includes a
 * copy of the user's settings without that line, until the user's files load again.
 */

import {existsSync, rmSync} from 'node:fs';
import {put, readSettings, settingsFile, standInFile, usersFile} from './files.ts';
import {reload, type Postmaster} from './postmaster.ts';
import {badRow, isAltered, isBlocked, loadablePart, loadingFault} from './config/loading.ts';
import {
  settingsCommands,
  trialWords,
  unheeded,
  withStandIn,
  type Settings,
} from './config/loading.ts';
import {comparedNames} from './rules/offer.ts';
import {asTrouble, Trouble, type Server} from './server.ts';

/** The files that the server needs for TLS. */
export const tlsFiles = ['ssl_cert_file', 'ssl_key_file', 'ssl_ca_file', 'ssl_crl_file'];
const commands = settingsCommands([
  ...comparedNames,
  ...tlsFiles,
  'listen_addresses',
  'dynamic_library_path',
]);
/** A reload reaches a session within this time. */
const reloadMs = 2_000;

async function ask(server: Server, here: Postmaster): Promise<Settings> {
  const [rows, inForce] = (await server.sql(here, commands)).split('\n');
  return JSON.parse(`{"rows": ${rows}, "inForce": ${inForce}}`) as Settings;
}

/** `fault` is null if the files load, and the settings of ha are in force. */
export async function checkedSettings(
  server: Server,
  here: Postmaster,
): Promise<{readonly settings: Settings; readonly fault: string | null}> {
  const own = settingsFile(server);
  if (await endStandIn(server)) reload(here);
  let settings = await ask(server, here);
  const isHeeded = (): boolean => unheeded(settings, own).length === 0;
  let fault = loadingFault(settings, own);
  if (!isHeeded() && (fault === null || (await beginStandIn(server, settings)))) {
    server.heedCancel();
    reload(here);
    await server.until(reloadMs, async () => {
      settings = await ask(server, here);
      return isHeeded();
    });
  }
  if (existsSync(standInFile(server)))
    fault ??=
      `${server.resource.configFile}, or a file that it includes, does not load, so PostgreSQL ` +
      `runs with the settings in ${standInFile(server)}: correct the line that its log names`;
  if (!isHeeded()) fault ??= `a reload has not changed ${unheeded(settings, own).join(', ')}`;
  return {settings, fault};
}

/** False if it would not help. */
async function beginStandIn(server: Server, settings: Settings): Promise<boolean> {
  const bad = badRow(settings);
  if (!isBlocked(settings) || bad === undefined || isAltered(bad)) return false;
  if (existsSync(standInFile(server))) return false;
  const owner = Number(await server.run(['id', '-u']));
  server.heedCancel();
  put(standInFile(server), loadablePart(settings, settingsFile(server)), owner);
  put(settingsFile(server), withStandIn(readSettings(server), standInFile(server)), null);
  return true;
}

/** True if the user's files have their place again. */
export async function endStandIn(server: Server): Promise<boolean> {
  if (!existsSync(standInFile(server))) return false;
  const tried = server.program('postgres', trialWords(usersFile(server)));
  if ((await tried.catch(asTrouble)) instanceof Trouble) return false;
  server.heedCancel();
  put(settingsFile(server), withStandIn(readSettings(server), null), null);
  rmSync(standInFile(server), {force: true});
  return true;
}
