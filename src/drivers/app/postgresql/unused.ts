/**
 * Debian's package makes an empty database, runs it, and starts it at each boot. A service that
 * names its files takes that off the operator. Nothing is deleted.
 */

import {existsSync} from 'node:fs';
import {dirname} from 'node:path';
import {unitsOf} from './config/check-host.ts';
import {dataBytes, hasFile, isNewcomer, list, readControl, type Control} from './files.ts';
import {exists} from './offer.ts';
import {findPostmaster, halt, type Postmaster} from './postmaster.ts';
import {asTrouble, type Server} from './server.ts';

/**
 * What is made after initdb gets a number from here on, and its files are named by that number.
 * The counter itself tells nothing: autovacuum draws from it within a minute.
 */
const firstNormalOid = 16_384;
const databasesOfInitdb = 3;
const largeObjectsFile = 2_613;

/** True if the files hold no database, table, tablespace or large object of a user. */
async function isFresh(server: Server, {timeline}: Control): Promise<boolean> {
  const numbersIn = async (folder: string): Promise<readonly number[]> =>
    (await list(`${server.resource.data}/${folder}`))
      .map((name) => Number.parseInt(name, 10))
      .filter(Number.isInteger);
  const databases = await numbersIn('base');
  if (timeline !== 1 || databases.length !== databasesOfInitdb) return false;
  for (const folder of ['base', 'pg_tblspc', ...databases.map((one) => `base/${one}`)]) {
    if ((await numbersIn(folder)).some((one) => one >= firstNormalOid)) return false;
  }
  for (const one of databases) {
    const begin = await dataBytes(server, `base/${one}/${largeObjectsFile}`, 0, 1);
    if (begin?.length !== 0) return false;
  }
  return true;
}

async function mayBeUnused(server: Server): Promise<boolean> {
  if (server.resource.carried === undefined || !(await isNewcomer(server))) return false;
  return !(await hasFile(server, 'recovery.signal')) && !(await hasFile(server, 'backup_label'));
}

/** True if nothing is stored in this data. After a crash its WAL may have more than its files. */
export async function isUnusedData(server: Server, control: Control): Promise<boolean> {
  return control.state === 'shut down' && (await mayBeUnused(server)) && isFresh(server, control);
}

/** Counts the other clients, and the objects that have no file. */
const usesCommand = `select count(*) from (
  select from pg_stat_activity
  where backend_type in ('client backend', 'walsender') and application_name <> 'ha check'
  ${['pg_roles', 'pg_namespace', 'pg_type', 'pg_proc']
    .map((catalog) => `union all select from ${catalog} where oid >= ${firstNormalOid}`)
    .join(' ')}) as uses`;

/** True if a server runs on such data without ha, and has no client, role or other object. */
export async function isUnusedServer(server: Server): Promise<boolean> {
  const {memory} = server;
  const here = (await mayBeUnused(server)) ? await findPostmaster(server) : null;
  if (here?.isOurs !== false || memory.usedPid === here.pid) return false;
  const hasNothing = async (): Promise<boolean> => {
    if (!(await isFresh(server, await readControl(server)))) memory.usedPid = here.pid;
    return memory.usedPid !== here.pid;
  };
  // A client may have made something and left between the first two questions.
  const asked = async (): Promise<boolean> =>
    (await hasNothing()) && (await server.sql(here, [usesCommand])).trim() === '0' && hasNothing();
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
