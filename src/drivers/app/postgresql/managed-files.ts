/**
 * Installs the managed files, that is, the service's `settings_file`, `hba_file` and `ident_file`.
 * The database user cannot read ha's configuration directory, so the server gets copies in its
 * runtime directory. Only contents that PostgreSQL has validated are installed. The last valid
 * contents are saved across reboots, so a mistake in a file never prevents a server from starting.
 *
 * The contents of the files have the type `Carried`, and `resource.carried` is undefined if the
 * service has no managed files. In `memory.managedFiles`, `good` holds the installed contents,
 * `accepted` those that `ha apply` has already validated, and `work` the latest installation.
 */

import {lookup} from 'node:dns/promises';
import {readFile} from 'node:fs/promises';
import {isDeepStrictEqual} from 'node:util';
import {nodeName} from '../../../base/common/ids.ts';
import {carriedKinds, copyNames, withOwnRules} from './config/carried.ts';
import type {Carried, Tried} from './config/carried.ts';
import {adjustSettings, onDisk, put, textOf} from './files.ts';
import {findPostmaster, reload} from './postmaster.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';
import {faultsOf, needingRestart} from './trial.ts';
import {replaceFile} from '../../../base/host/replace-file.ts';

const workMs = 45_000;
/** The retry delay after a failure that the files' contents did not cause. */
const againMs = 30_000;

/** Returns the contents of the managed files in the active configuration. */
const activeContents = ({host, resource}: Server): Carried | undefined =>
  host.inForce?.().databases?.get(resource.data)?.carried;

/**
 * Returns the hosts from which the nodes connect: each node's addresses on the heartbeat networks,
 * and its `address` setting, which may be a host name. That setting defaults to the node's name,
 * which counts only if it was set explicitly (`byName`).
 */
function hostsOf({host, resource}: Server): readonly string[] {
  return [...resource.addresses].flatMap(([node, address]) => [
    ...(host.addressesOf?.(nodeName(node)) ?? []),
    ...(address !== node || resource.byName?.includes(node) === true ? [address] : []),
  ]);
}

/** Resolves those hosts to IP addresses, for ha's rules in pg_hba.conf. */
async function nodeIpsOf(server: Server): Promise<readonly string[]> {
  const found = hostsOf(server).map((name) =>
    // A failed lookup is ignored, because the standby itself reports it if its login is rejected.
    onDisk(`resolve all of ${name}`, () => lookup(name, {all: true})).catch(() => null),
  );
  return (await Promise.all(found)).flatMap((all) => all?.map(({address}) => address) ?? []);
}

/**
 * Validates and installs the managed files in the background. It does nothing while the
 * configuration and the addresses are unchanged. The returned promise never rejects.
 */
export function installFilesInBackground(server: Server): Promise<void> {
  const {resource, memory, folder} = server;
  const state = memory.managedFiles;
  if (resource.carried === undefined) state.fault = null;
  if (resource.carried === undefined) return state.work;
  const texts = activeContents(server);
  const key = [folder, resource.configFile, resource.replicationUser, ...hostsOf(server)].join(' ');
  if (texts === state.texts && key === state.key && performance.now() < state.dueMs)
    return state.work;
  Object.assign(state, {texts, key, dueMs: Infinity});
  const work = async (): Promise<void> => {
    // A start or a stop must not cancel this work, because the next start needs its result.
    const own = server.forBackground(workMs, new AbortController().signal);
    try {
      state.fault = await installIfValid(own, texts);
    } catch (error) {
      state.fault = `its files could not be checked or copied: ${(error as Error).message}`;
      state.dueMs = performance.now() + againMs;
    }
  };
  return (state.work = state.work.then(work));
}

/** Waits for the installation before a start. Throws if there are no valid files to start with. */
export async function installFilesForStart(server: Server): Promise<void> {
  const state = server.memory.managedFiles;
  if (server.resource.carried === undefined) return;
  // The failed validation is retried at once, because a missing package may have been installed
  // since.
  if (state.fault !== null && state.good === null) state.dueMs = 0;
  await server.context.deadline.race(installFilesInBackground(server), null, server.context.signal);
  server.throwIfCancelled();
  if (state.good === null) throw new PgFailure('mismatch', state.fault ?? 'its files are not read');
}

/**
 * Installs `texts` if they are valid, and otherwise the last valid contents. Returns the reason why
 * `texts` were not used, or null.
 */
async function installIfValid(server: Server, texts: Carried | undefined): Promise<string | null> {
  const state = server.memory.managedFiles;
  const nodeIps = await nodeIpsOf(server);
  const former = await lastValidContents(server);
  // There is nothing new to validate, but the copies may be missing or have old node addresses.
  if (texts === undefined || isDeepStrictEqual(texts, former)) {
    if (former !== null) await install(server, former, nodeIps);
    return null;
  }
  const faults = isDeepStrictEqual(texts, state.accepted)
    ? []
    : await faultsOf(server, texts, nodeIps).catch(asPgFailure);
  if (faults instanceof PgFailure || faults.length > 0) {
    if (former !== null) await install(server, former, nodeIps);
    if (faults instanceof PgFailure) throw faults;
    return `${faults[0]}${former === null ? '' : '; PostgreSQL keeps the former files'}`;
  }
  await install(server, texts, nodeIps);
  await saveValidContents(server, texts);
  return null;
}

/** Writes the server's copies of the files, and reloads the server if anything has changed. */
async function install(server: Server, texts: Carried, nodeIps: readonly string[]): Promise<void> {
  const {resource, folder, memory} = server;
  const {user, replicationUser: role, configFile} = resource;
  const path = (name: keyof typeof copyNames): string => `${folder}/${copyNames[name]}`;
  const copies = {
    ...texts,
    settings: texts.settings ?? '',
    ...(texts.hba !== undefined && {hba: withOwnRules(texts.hba, {user, role, sources: nodeIps})}),
    // This file includes the server's own `config_file`, and then the copy of `settings_file`.
    both: `include_if_exists '${configFile}'\ninclude '${path('settings')}'\n`,
  };
  const changed = ([...carriedKinds, 'both'] as const).filter(
    (name) => copies[name] !== undefined && copies[name] !== textOf(path(name), null),
  );
  const owner = changed.length === 0 ? 0 : Number(await server.run(['id', '-u']));
  for (const name of changed) put(path(name), copies[name]!, owner);
  memory.managedFiles.good = texts;
  if (!adjustSettings(server) && changed.length === 0) return;
  const here = await findPostmaster(server);
  if (here?.isOurs === true) reload(here);
}

/** Returns the path in the state directory at which the last valid contents are saved. */
function savedContentsPath({host, resource}: Server): string | null {
  const folder = host.environment?.['HA_STATE'];
  return folder === undefined ? null : `${folder}/postgresql${resource.data.replaceAll('/', '-')}`;
}

/**
 * Returns the last contents that PostgreSQL has accepted, from memory or from the state directory.
 */
async function lastValidContents(server: Server): Promise<Carried | null> {
  const [{good}, path] = [server.memory.managedFiles, savedContentsPath(server)];
  if (good !== null || path === null) return good;
  const read = onDisk(path, async () => JSON.parse(await readFile(path, 'utf8')) as Carried);
  return read.catch(() => null); // The files are then checked again.
}

/** Saves valid contents in the state directory. A failure is only logged. */
async function saveValidContents(server: Server, texts: Carried): Promise<void> {
  const path = savedContentsPath(server);
  if (path === null) return;
  const write = () => replaceFile(path, JSON.stringify(texts), {sync: 'content'});
  await onDisk(`write ${path}`, write).catch((error: unknown) =>
    server.context.log(asPgFailure(error).message),
  );
}

/**
 * Validates new contents for `ha apply` before any node changes, and finds the settings that will
 * need a restart.
 */
export async function validateManagedFiles(server: Server, texts: Carried = {}): Promise<Tried> {
  const state = server.memory.managedFiles;
  await state.work;
  const former = await lastValidContents(server);
  if (isDeepStrictEqual(texts, former)) return {faults: [], restart: null};
  const faults = await faultsOf(server, texts, await nodeIpsOf(server)).catch((error: unknown) => [
    `PostgreSQL could not check the files of ${server.resource.rid}: ${asPgFailure(error).message}`,
  ]);
  if (faults.length > 0) return {faults, restart: null};
  state.accepted = texts;
  const here = await findPostmaster(server).catch(() => null);
  if (here?.isOurs !== true) return {faults, restart: null};
  const restart = await needingRestart(server, here, [former ?? {}, texts]).catch(asPgFailure);
  // If those settings cannot be determined, `ha status` reports the pending restart later.
  return {faults, restart: restart instanceof PgFailure ? null : restart};
}
