/**
 * Handles the empty database that Debian's package creates, runs, and starts at every boot. If the
 * service has *managed files* (`carried`), which are PostgreSQL configuration files that `ha apply`
 * distributes, ha stops and disables that server so that the operator does not have to. It also
 * sets up a node that has no database or configuration yet. No data is ever deleted.
 */

import {existsSync} from 'node:fs';
import {dirname} from 'node:path';
import {unitsOf} from './config/check-host.ts';
import {dataBytes, hasFile, isUnmanagedPrimary, list, readControl, type Control} from './files.ts';
import {exists} from './client-environment.ts';
import {findPostmaster, halt, type Postmaster} from './postmaster.ts';
import {asPgFailure, type Server} from './server.ts';

/**
 * Objects that are created after initdb get OIDs from this value on, and their files are named
 * after the OID. The OID counter itself proves nothing, because autovacuum advances it within a
 * minute.
 */
const firstNormalOid = 16_384;
/** initdb creates `template0`, `template1` and `postgres`. */
const databasesOfInitdb = 3;
/** The OID, and so the file name, of the catalog `pg_largeobject`. */
const largeObjectsFile = 2_613;

/** Returns true if the files contain no user database, table, tablespace or large object. */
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

/**
 * Returns true if the service has managed files, and the data is that of a primary which ha has
 * never managed and which is not being restored from a backup.
 */
async function mayBeUnused(server: Server): Promise<boolean> {
  if (server.resource.carried === undefined || !(await isUnmanagedPrimary(server))) return false;
  return !(await hasFile(server, 'recovery.signal')) && !(await hasFile(server, 'backup_label'));
}

/**
 * Returns true if nothing has been stored in this data directory. It must have been shut down
 * cleanly, because after a crash the WAL may contain more than the files show.
 */
export async function isUnusedData(server: Server, control: Control): Promise<boolean> {
  return control.state === 'shut down' && (await mayBeUnused(server)) && isFresh(server, control);
}

/** Counts the other clients, and the user objects that have no file of their own. */
const usesCommand = `select count(*) from (
  select from pg_stat_activity
  where backend_type in ('client backend', 'walsender') and application_name <> 'ha check'
  ${['pg_roles', 'pg_namespace', 'pg_type', 'pg_proc']
    .map((catalog) => `union all select from ${catalog} where oid >= ${firstNormalOid}`)
    .join(' ')}) as uses`;

/**
 * Returns true if a server that ha has not started runs on unused data, and has no clients, user
 * roles or other user objects.
 */
export async function isUnusedServer(server: Server): Promise<boolean> {
  const {memory} = server;
  const here = (await mayBeUnused(server)) ? await findPostmaster(server) : null;
  // `usedPid` remembers a server whose files were found in use, so that it is not checked again.
  if (here?.isOurs !== false || memory.usedPid === here.pid) return false;
  const areFilesUnused = async (): Promise<boolean> => {
    if (!(await isFresh(server, await readControl(server)))) memory.usedPid = here.pid;
    return memory.usedPid !== here.pid;
  };
  // The files are checked twice, because a client may create a table and disconnect before the
  // query.
  const check = async (): Promise<boolean> =>
    (await areFilesUnused()) &&
    (await server.sql(here, [usesCommand])).trim() === '0' &&
    areFilesUnused();
  const isUnused = (await check().catch(asPgFailure)) === true;
  server.hangUp(here);
  return isUnused;
}

/** Stops the package's unused server, through its systemd unit if there is one. */
export async function endUnusedServer(server: Server, {pid}: Postmaster): Promise<void> {
  const {host, resource, context} = server;
  context.log(`PostgreSQL (process ${pid}) runs without ha, and has never been used: stopping it`);
  const unit = unitsOf(resource.data).at(-1);
  // If only the process were stopped, the unit would later stop ha's own server on this data.
  if (unit !== undefined && existsSync('/run/systemd/system')) {
    const argv = [host.systemctl ?? 'systemctl', 'stop', unit];
    await server.run(argv, {before: [], action: 'start', withinMs: 60_000}).catch(asPgFailure);
  }
  await halt(server);
  // ha has not started anything yet, so a start that fails at this point leaves nothing to stop.
  server.isTouched = false;
}

/**
 * Creates the configuration and directories on a node that only has PostgreSQL's programs, and
 * keeps Debian from starting the server at boot. Returns true if this has created an empty
 * database.
 */
export async function prepareNode(server: Server, hasData: boolean): Promise<boolean> {
  // The package's files are prepared even if an adopted server keeps files of its own, so that the
  // package's unit does not start that server at boot.
  const {carried, data, configFile, port, user} = server.configured;
  if (carried === undefined) return false;
  const note = (error: unknown): void => server.context.log(asPgFailure(error).message);
  const [, version, name] = /^\/var\/lib\/postgresql\/(\d+)\/([^/]+)$/.exec(data) ?? [];
  const isDebian = configFile === `/etc/postgresql/${version}/${name}/postgresql.conf`;
  const makes = isDebian && !hasData && !(await exists(configFile));
  if (makes) {
    // pg_createcluster configures the same time zone and certificate as the package did on other
    // nodes.
    const argv = ['pg_createcluster', '-u', user, '-p', `${port}`, '--start-conf=manual'];
    await server.run([...argv, version!, name!], {before: [], action: 'start'}).catch(note);
  }
  if (!configFile.startsWith(`${data}/`)) await beginConfig(server).catch(note);
  // Create the parent of the data directory. On Debian, also write `manual` to `start.conf`, unless
  // that already keeps the server from starting at boot.
  const script = `mkdir -p "$1" && { [ -z "$2" ] ||
    grep -Eqs '^[[:space:]]*(manual|disabled)' "$2" || echo manual >"$2"; }`;
  const start = isDebian && (await exists(configFile)) ? `${dirname(configFile)}/start.conf` : '';
  await server.run(['sh', '-c', script, 'sh', dirname(data), start]).catch(note);
  return makes;
}

/** Creates a minimal `config_file` with which the system's own start works, unless one exists. */
export async function beginConfig(server: Server): Promise<void> {
  const {data, configFile} = server.resource;
  if (await exists(configFile)) return;
  const beside = dirname(configFile);
  const input = `data_directory = '${data}'
hba_file = '${beside}/pg_hba.conf'
ident_file = '${beside}/pg_ident.conf'\n`;
  await server.run(['sh', '-c', 'mkdir -p "$1" && cat >>"$2"', 'sh', beside, configFile], {input});
}
