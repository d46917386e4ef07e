/**
 * Debian's package makes an empty database, runs it, and starts it at each boot. A service that
 * names its files takes that off the operator. Nothing is deleted.
 */

import {existsSync} from 'node:fs';
import {dirname} from 'node:path';
import {unitsOf} from './config/check-host.ts';
import {hasFile, isNewcomer, readControl, type Control} from './files.ts';
import {exists} from './offer.ts';
import {findPostmaster, halt, type Postmaster} from './postmaster.ts';
import {asTrouble, type Server} from './server.ts';

/** Each table, role, function or database that is made after initdb gets a number from here on. */
const firstNormalOid = 16_384;

const isFresh = ({nextOid, timeline}: Control): boolean =>
  nextOid < firstNormalOid && timeline === 1;

async function mayBeUnused(server: Server): Promise<boolean> {
  if (server.resource.carried === undefined || !(await isNewcomer(server))) return false;
  return !(await hasFile(server, 'recovery.signal')) && !(await hasFile(server, 'backup_label'));
}

/** True if nothing was ever made in this data. Only after a clean shutdown do its files tell. */
export async function isUnusedData(server: Server, control: Control): Promise<boolean> {
  return control.state === 'shut down' && isFresh(control) && (await mayBeUnused(server));
}

const othersCommand = `select count(*) from pg_stat_activity
  where backend_type in ('client backend', 'walsender') and application_name <> 'ha check'`;

/** True if a server runs on such data without ha, and has no client. */
export async function isUnusedServer(server: Server): Promise<boolean> {
  const {memory} = server;
  const here = (await mayBeUnused(server)) ? await findPostmaster(server) : null;
  if (here?.isOurs !== false || memory.usedPid === here.pid) return false;
  const hasNothing = async (): Promise<boolean> => {
    if (!isFresh(await readControl(server))) memory.usedPid = here.pid;
    return memory.usedPid !== here.pid;
  };
  const asked = async (): Promise<boolean> =>
    (await hasNothing()) &&
    // The files tell only what was made before the last checkpoint.
    (await server.sql(here, ['checkpoint', othersCommand])).trim() === '0' &&
    hasNothing();
  const isUnused = (await asked().catch(asTrouble)) === true;
  server.hangUp(here);
  return isUnused;
}

export async function endUnusedServer(server: Server, {pid}: Postmaster): Promise<void> {
  const {host, resource, context} = server;
  context.log(`PostgreSQL (process ${pid}) runs without ha, and has never been used: stopping it`);
  const unit = unitsOf(resource.data).at(-1);
  // If its process just ended, the unit would stop the next server on this data.
  if (unit !== undefined && existsSync('/run/systemd/system')) {
    const argv = [host.systemctl ?? 'systemctl', 'stop', unit];
    await server.run(argv, {before: [], action: 'start', withinMs: 60_000}).catch(asTrouble);
  }
  await halt(server);
  // Nothing of ha runs yet, so a start that ends here leaves nothing to stop.
  server.isTouched = false;
}

/**
 * Makes what a node lacks that has only the programs, and keeps Debian from starting the data at
 * boot. True if that has made an empty database.
 */
export async function prepareNode(server: Server, hasData: boolean): Promise<boolean> {
  const {carried, data, configFile, port, user} = server.resource;
  if (carried === undefined) return false;
  const note = (error: unknown): void => server.context.log(asTrouble(error).message);
  const [, version, name] = /^\/var\/lib\/postgresql\/(\d+)\/([^/]+)$/.exec(data) ?? [];
  const isDebian = configFile === `/etc/postgresql/${version}/${name}/postgresql.conf`;
  const makes = isDebian && !hasData && !(await exists(configFile));
  if (makes) {
    // Its files have the time zone and the certificate that the other nodes have got.
    const argv = ['pg_createcluster', '-u', user, '-p', `${port}`, '--start-conf=manual'];
    await server.run([...argv, version!, name!], {before: [], action: 'start'}).catch(note);
  }
  if (!configFile.startsWith(`${data}/`)) await beginConfig(server).catch(note);
  const script = `mkdir -p "$1" && { [ -z "$2" ] ||
    grep -Eqs '^[[:space:]]*(manual|disabled)' "$2" || echo manual >"$2"; }`;
  const start = isDebian ? `${dirname(configFile)}/start.conf` : '';
  await server.run(['sh', '-c', script, 'sh', dirname(data), start]).catch(note);
  return makes;
}

/** Writes the least `config_file` with which the system's own start works, if there is none. */
export async function beginConfig(server: Server): Promise<void> {
  const {data, configFile} = server.resource;
  if (await exists(configFile)) return;
  const beside = dirname(configFile);
  const input = `data_directory = '${data}'
hba_file = '${beside}/pg_hba.conf'
ident_file = '${beside}/pg_ident.conf'\n`;
  await server.run(['sh', '-c', 'mkdir -p "$1" && cat >>"$2"', 'sh', beside, configFile], {input});
}
