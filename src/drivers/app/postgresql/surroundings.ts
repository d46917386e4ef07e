/**
 * Prepares the server's environment, directories and log file, as pg_ctlcluster and the packages'
 * units would. The files that configure this belong to the database user, so root neither reads
 * them nor runs with their settings.
 */

import * as fs from 'node:fs';
import {chmod, chown, lstat, mkdir, open, readFile, readlink, stat} from 'node:fs/promises';
import {basename, dirname, resolve} from 'node:path';
import {system} from '../../../base/os/system.ts';
import {adjustSettings, onDisk, settingOf} from './files.ts';
import {assignmentsIn, exportsOf, foldersOf, socketsIn} from './rules/packages.ts';
import {asPgFailure, type Server} from './server.ts';

/**
 * The options for `server.run` that give a command the server's environment. `before` is a prefix
 * for the command line, such as the command that switches to the database user.
 */
interface LaunchOptions {
  readonly before: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

/** What `pg_ctl start` needs in order to start the server. */
export interface Surroundings {
  readonly logFile: string;
  /** The user's options for `pg_ctl start`. ha's own come after them, and so take precedence. */
  readonly options: readonly string[];
  readonly how: LaunchOptions;
}

const {scoreFile = '/dev/null'} = system.runningAs;
/**
 * A command prefix that protects the postmaster from the OOM killer. If the postmaster were killed,
 * all sessions would end, and nothing would restart them.
 */
const oomProtection = ['sh', '-c', `{ echo -900 >${scoreFile}; } 2>/dev/null; exec "$@"`, 'sh'];
/** These variables make the postmaster restore the normal OOM score in each of its children. */
const oomResetVariables = {PG_OOM_ADJUST_FILE: scoreFile, PG_OOM_ADJUST_VALUE: '0'};

/**
 * ha needs a Unix socket. If the user has configured none, it is put in the data directory, which
 * only the database user can access.
 */
const inData = '.';

/**
 * Prepares a start, and returns what pg_ctl needs. The settings file must already be written. A
 * directory or log file that cannot be created is left for the server to complain about.
 */
export async function surround(server: Server): Promise<Surroundings> {
  const named = settingOf(server, 'unix_socket_directories').catch(asPgFailure);
  const sockets = named.then((text) =>
    typeof text === 'string' ? socketsIn(text || inData, server.resource.data) : [],
  );
  const [logFile, own, control, language, timeout] = await Promise.all([
    prepareLog(server),
    debianFile(server, 'environment'),
    debianFile(server, 'pg_ctl.conf'),
    setting(server, 'lc_messages'),
    setting(server, 'wal_sender_timeout'),
    makeFolders(server, sockets).catch((error) => server.context.log(asPgFailure(error).message)),
  ]);
  // Remember `wal_sender_timeout`, and update the settings file. Without this, the first probe
  // would change `primary_conninfo`, and so restart streaming.
  if (timeout !== '') server.memory.senderTimeoutMs = Number(timeout);
  adjustSettings(server);
  const how = await withVariables(server, {...oomResetVariables, LANG: language || 'C', ...own});
  return {
    logFile,
    options: [
      ...((await named) === '' ? ['-o', `-k ${inData}`] : []),
      ...(control['pg_ctl_options']?.match(/\S+/g) ?? []),
    ],
    how: {...how, before: [...oomProtection, ...how.before]},
  };
}

/**
 * Returns the options for a user's command that needs the server's environment, for example for the
 * archive's credentials.
 */
export async function serverEnvironment(server: Server): Promise<LaunchOptions> {
  return withVariables(server, await debianFile(server, 'environment'));
}

/**
 * Returns the options that set the variables AFTER the switch to the database user. One of them
 * could be LD_PRELOAD, which must not affect a root process.
 */
async function withVariables(
  server: Server,
  variables: LaunchOptions['environment'],
): Promise<LaunchOptions> {
  const script = 'eval "unset HA_EXPORTS LC_ALL; $HA_EXPORTS"; exec "$@"';
  return {
    before: [...(await server.asUser()), 'sh', '-c', script, 'sh'],
    environment: {HA_EXPORTS: exportsOf(server.resource.user, variables)},
  };
}

/** Reads the assignments in one of Debian's files next to `config_file`, if that file exists. */
async function debianFile(server: Server, name: string): Promise<LaunchOptions['environment']> {
  const path = `${dirname(server.resource.configFile)}/${name}`;
  if ((await onDisk(`stat ${path}`, () => stat(path))) === null) return {};
  return assignmentsIn(await server.run(['cat', path]));
}

/**
 * Returns a setting's value, or an empty string if this version lacks it or the files do not load.
 */
async function setting(server: Server, name: string): Promise<string> {
  const value = await settingOf(server, name).catch(asPgFailure);
  return typeof value === 'string' ? value.trim() : '';
}

/** Returns the user and group IDs of the database user, as whom `server.run` runs commands. */
async function ownerOf(server: Server): Promise<[uid: number, gid: number]> {
  return [Number(await server.run(['id', '-u'])), Number(await server.run(['id', '-g']))];
}

/**
 * Creates the directories that the server expects, because a reboot empties /run. It also removes a
 * stale socket lock file from the data directory. `places` lists the socket directories.
 */
async function makeFolders(server: Server, places: Promise<readonly string[]>): Promise<void> {
  const [sockets, statistics, pidFile] = await Promise.all([
    places,
    setting(server, 'stats_temp_directory'),
    setting(server, 'external_pid_file'),
  ]);
  // If the socket is in the data directory, a clone or a rewind has copied the primary's lock file.
  const {data, port} = server.resource;
  const locks = sockets
    .map((folder) => resolve('/', folder, `.s.PGSQL.${port}.lock`))
    .filter((path) => path.startsWith(`${data}/`));
  if (locks.length > 0) await server.run(['rm', '-f', ...locks]);
  const common = `${server.host.root ?? ''}/run/postgresql`;
  for (const [path, mode] of foldersOf({common, statistics, pidFile}, sockets)) {
    if ((await onDisk(`stat ${path}`, () => stat(path))) !== null) continue;
    if (path === common || dirname(path) === common) {
      // Root creates these, because several users may have directories there. They are on a memory
      // file system, so the synchronous calls do not block.
      const owner = await ownerOf(server);
      fs.mkdirSync(path, {recursive: path === common});
      const {O_RDONLY, O_DIRECTORY, O_NOFOLLOW} = fs.constants;
      const folder = fs.openSync(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
      fs.fchownSync(folder, ...owner);
      fs.fchmodSync(folder, mode);
      fs.closeSync(folder);
    } else await server.run(['mkdir', '-p', '-m', mode.toString(8), path]);
  }
}

const debianLogs = '/var/log/postgresql';

/**
 * Returns the path of the server's log file. On Debian, the link `log` can point to another file.
 */
export async function logOf({resource: {configFile, logFile}}: Server): Promise<string> {
  if (dirname(logFile) !== debianLogs) return logFile;
  const link = `${dirname(configFile)}/log`;
  const target = await onDisk(link, () => readlink(link)).catch(() => null);
  return target === null ? logFile : resolve(dirname(link), target);
}

/**
 * Returns the path of the log file. Debian's default log is created if it is missing, and as usual
 * is readable by the group `adm`.
 */
async function prepareLog(server: Server): Promise<string> {
  const logFile = await logOf(server);
  const folder = dirname(logFile);
  if (folder !== debianLogs || logFile !== server.resource.logFile) return logFile;
  await onDisk(`create ${basename(logFile)}`, async () => {
    if ((await lstat(logFile).catch(() => null)) !== null) return;
    const [uid, gid] = await ownerOf(server);
    if ((await mkdir(folder, {recursive: true})) !== undefined) {
      await chown(folder, 0, gid);
      await chmod(folder, 0o1775);
    }
    const [, adm = gid] = /^adm:[^:]*:(\d+)/m.exec(await readFile('/etc/group', 'utf8')) ?? [];
    const file = await open(logFile, 'wx');
    try {
      await file.chown(uid, Number(adm));
      await file.chmod(0o640);
    } finally {
      await file.close();
    }
  }).catch(asPgFailure);
  return logFile;
}
