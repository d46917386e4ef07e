/**
 * Does for the server what pg_ctlcluster and the units of the packages would have done. The files
 * that say how belong to the user of the database, so root neither reads nor obeys them.
 */

import * as fs from 'node:fs';
import {chmod, chown, lstat, mkdir, open, readFile, readlink, stat} from 'node:fs/promises';
import {basename, dirname, resolve} from 'node:path';
import {system} from '../../../base/os/system.ts';
import {adjustSettings, onDisk, settingOf} from './files.ts';
import {assignmentsIn, exportsOf, foldersOf, socketsIn} from './rules/packages.ts';
import {asTrouble, type Server} from './server.ts';

/** For `server.run`. */
interface Manner {
  readonly before: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

export interface Surroundings {
  readonly logFile: string;
  /** The user's options for `pg_ctl start`. Ours come after them, and so count. */
  readonly options: readonly string[];
  readonly how: Manner;
}

const {scoreFile = '/dev/null'} = system.runningAs;
/** If the kernel killed the postmaster, all sessions would end, and nothing would restart them. */
const spared = ['sh', '-c', `{ echo -900 >${scoreFile}; } 2>/dev/null; exec "$@"`, 'sh'];
/** With these the postmaster gives each of its children the ordinary score back. */
const unspared = {PG_OOM_ADJUST_FILE: scoreFile, PG_OOM_ADJUST_VALUE: '0'};

/** ha needs a socket. If the user wants none, it is where only the user of the database comes. */
const inData = '.';

/** The settings must be written. What can not be prepared is left to the server to complain of. */
export async function surround(server: Server): Promise<Surroundings> {
  const named = settingOf(server, 'unix_socket_directories').catch(asTrouble);
  const sockets = named.then((text) =>
    typeof text === 'string' ? socketsIn(text || inData, server.resource.data) : [],
  );
  const [logFile, own, control, language, timeout] = await Promise.all([
    prepareLog(server),
    debianFile(server, 'environment'),
    debianFile(server, 'pg_ctl.conf'),
    setting(server, 'lc_messages'),
    setting(server, 'wal_sender_timeout'),
    makeFolders(server, sockets).catch((error) => server.context.log(asTrouble(error).message)),
  ]);
  // Otherwise the first probe would change the connection to the primary.
  if (timeout !== '') server.memory.senderTimeoutMs = Number(timeout);
  adjustSettings(server);
  const how = await withVariables(server, {...unspared, LANG: language || 'C', ...own});
  return {
    logFile,
    options: [
      ...((await named) === '' ? ['-o', `-k ${inData}`] : []),
      ...(control['pg_ctl_options']?.match(/\S+/g) ?? []),
    ],
    how: {...how, before: [...spared, ...how.before]},
  };
}

/** For a command of the user that needs what the server has, such as the keys to an archive. */
export async function likeServer(server: Server): Promise<Manner> {
  return withVariables(server, await debianFile(server, 'environment'));
}

/** They are set AFTER the change of user: one of them could be LD_PRELOAD. */
async function withVariables(server: Server, variables: Manner['environment']): Promise<Manner> {
  const script = 'eval "unset HA_EXPORTS LC_ALL; $HA_EXPORTS"; exec "$@"';
  return {
    before: [...(await server.asUser()), 'sh', '-c', script, 'sh'],
    environment: {HA_EXPORTS: exportsOf(server.resource.user, variables)},
  };
}

async function debianFile(server: Server, name: string): Promise<Manner['environment']> {
  const path = `${dirname(server.resource.configFile)}/${name}`;
  if ((await onDisk(`stat ${path}`, () => stat(path))) === null) return {};
  return assignmentsIn(await server.run(['cat', path]));
}

/** Empty if this version has no such setting, or if the files do not load. */
async function setting(server: Server, name: string): Promise<string> {
  const value = await settingOf(server, name).catch(asTrouble);
  return typeof value === 'string' ? value.trim() : '';
}

async function ownerOf(server: Server): Promise<[uid: number, gid: number]> {
  return [Number(await server.run(['id', '-u'])), Number(await server.run(['id', '-g']))];
}

/** A reboot empties /run. */
async function makeFolders(server: Server, places: Promise<readonly string[]>): Promise<void> {
  const [sockets, statistics, pidFile] = await Promise.all([
    places,
    setting(server, 'stats_temp_directory'),
    setting(server, 'external_pid_file'),
  ]);
  // A fetch or a rewind brings the lock of the primary's socket along.
  const {data, port} = server.resource;
  const locks = sockets
    .map((folder) => resolve('/', folder, `.s.PGSQL.${port}.lock`))
    .filter((path) => path.startsWith(`${data}/`));
  if (locks.length > 0) await server.run(['rm', '-f', ...locks]);
  const common = `${server.host.root ?? ''}/run/postgresql`;
  for (const [path, mode] of foldersOf({common, statistics, pidFile}, sockets)) {
    if ((await onDisk(`stat ${path}`, () => stat(path))) !== null) continue;
    if (path === common || dirname(path) === common) {
      // Several users may have their folders there. It is in memory, so no call blocks.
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

/** Debian's link `log` names another file. */
export async function logOf({resource: {configFile, logFile}}: Server): Promise<string> {
  if (dirname(logFile) !== debianLogs) return logFile;
  const link = `${dirname(configFile)}/log`;
  const target = await onDisk(link, () => readlink(link)).catch(() => null);
  return target === null ? logFile : resolve(dirname(link), target);
}

/** Debian's usual log can be read by the group `adm`. */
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
  }).catch(asTrouble);
  return logFile;
}
