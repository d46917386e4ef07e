/**
 * Checks the local server's client environment, that is, the authentication rules, settings,
 * libraries and certificates on which clients depend. The primary checks its own and publishes it,
 * and a standby compares its own with the published one (see rules/client-environment.ts).
 *
 * `here` is the running local server, and an `offer` is the client environment that a server
 * provides.
 */

import {X509Certificate} from 'node:crypto';
import {readdir, stat} from 'node:fs/promises';
import {networkInterfaces} from 'node:os';
import {basename, resolve} from 'node:path';
import {parseAddress} from '../../../base/common/ip-address.ts';
import {isAcross} from '../../../config/times/sites.ts';
import {needsOfDatabases} from './databases.ts';
import {onDisk} from './files.ts';
import {isUnreachable, listeningFault, serviceAddresses} from './listening.ts';
import {checkedSettings, tlsFiles} from './loading.ts';
import type {Postmaster} from './postmaster.ts';
import {isOn, listIn, valueIn, type Settings} from './config/loading.ts';
import {
  clientAuthFault,
  environmentQuery,
  replicationAuthFault,
  clientEnvironmentFrom,
} from './rules/client-environment.ts';
import {
  publishCommand,
  publicationQuery,
  settingsFault,
  collationFault,
} from './rules/client-environment.ts';
import type {
  EnvironmentQueryResult,
  Database,
  DatabaseWithNeeds,
  ClientEnvironment,
  EnvironmentPair,
  PublicationQueryResult,
} from './rules/client-environment.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';
import {requestProbe} from './watch.ts';

/** The primary reviews its own files at this interval, and after every reload. */
const reviewMs = 30_000;

interface Inspection {
  readonly settings: Settings;
  readonly facts: EnvironmentQueryResult;
  readonly offer: ClientEnvironment;
  /** The directories in which the server looks for libraries. */
  readonly folders: readonly string[];
  /** A fault of this server that does not depend on a comparison with other nodes. */
  readonly fault: string | null;
  /** Set if the server does not listen where it should. `fault` then has this or an earlier one. */
  readonly deafness: string | null;
}

/**
 * Collects the local server's client environment. Returns an error text instead if the server
 * cannot read one of its files.
 */
async function inspectEnvironment(server: Server, here: Postmaster): Promise<Inspection | string> {
  const {settings, fault: loading} = await checkedSettings(server, here);
  const answer = await server.sql(here, [environmentQuery]).catch(asPgFailure);
  if (answer instanceof PgFailure) {
    // These SQLSTATEs mean a system error, a configuration file error, or a denied permission.
    if (/^(?:58|F0|42501)/.test(answer.state ?? '')) return loading ?? answer.message;
    throw answer;
  }
  const facts = JSON.parse(answer) as EnvironmentQueryResult;
  const path = valueIn(settings, 'dynamic_library_path').split(':');
  const folders = [...new Set(['$libdir', ...path])]
    .map((one) => one.replace(/^\$libdir/, facts.libraryFolder))
    .filter((one) => one.startsWith('/'));
  const lists = folders.map((one) => onDisk(`list ${one}`, () => readdir(one)));
  const offer = {
    ...clientEnvironmentFrom(settings, facts),
    libraries: (await Promise.all(lists)).flatMap((names) => names ?? []),
    certified: namesValidFor(facts.certificate, serviceAddresses(server)),
    addresses: addressesOf(server),
  };
  // PostgreSQL shows a line of pg_hba.conf that it cannot parse as a rule without a type.
  const bad = facts.rules.find(({type}) => type === null);
  const deafness = await listeningFault(server, here, settings.inForce['listen_addresses']!.value);
  const fault =
    loading ??
    (bad && `${bad.file}:${bad.line} does not load, so PostgreSQL would not start again`) ??
    deafness ??
    (await missingFile(server, settings, folders));
  return {settings, facts, offer, folders, fault, deafness};
}

/**
 * Returns those `names` for which the certificate is valid, or null if it is missing or expired.
 */
function namesValidFor(text: string | null, names: readonly string[]): readonly string[] | null {
  try {
    const own = new X509Certificate(text ?? '');
    if (own.validToDate < new Date()) return null;
    return names.filter((one) => (parseAddress(one) ? own.checkIP(one) : own.checkHost(one)));
  } catch {
    return null; // There is none, or it is damaged.
  }
}

/** Returns this node's name and addresses, without the addresses that move with the service. */
function addressesOf(server: Server): readonly string[] {
  const found = Object.values(networkInterfaces()).flatMap((list = []) =>
    list.filter(({internal}) => !internal).map(({address}) => address),
  );
  const named = server.resource.addresses.get(server.node) ?? server.node;
  return [...new Set([named, ...found])].filter((one) => !serviceAddresses(server).includes(one));
}

/** Returns true if the file exists and is not empty. */
export async function exists(path: string): Promise<boolean> {
  return ((await onDisk(`stat ${path}`, () => stat(path)))?.size ?? 0) > 0;
}

/** Returns true if the shared library `name` exists in one of `folders`. */
export async function hasLibrary(name: string, folders: readonly string[]): Promise<boolean> {
  const paths = folders.map((folder) => resolve(folder, name.replace(/^\$libdir\//, '')));
  for (const path of paths) if ((await exists(`${path}.so`)) || (await exists(path))) return true;
  return false;
}

/**
 * Reports a missing preloaded library or TLS file. The server keeps running without such a file,
 * but would not start again.
 */
async function missingFile(
  server: Server,
  settings: Settings,
  folders: readonly string[],
): Promise<string | null> {
  for (const setting of ['shared_preload_libraries', 'session_preload_libraries']) {
    for (const name of listIn(valueIn(settings, setting))) {
      if (!(await hasLibrary(name, folders)))
        return `the library ${name} of ${setting} is missing: install its package`;
    }
  }
  for (const setting of isOn(valueIn(settings, 'ssl')) ? tlsFiles : []) {
    const name = valueIn(settings, setting);
    const path = resolve(server.resource.data, name);
    if (name !== '' && !(await exists(path))) return `${path} is missing, which ${setting} names`;
  }
  return null;
}

/**
 * Starts the primary's review of its own files in the background if one is due, and publishes the
 * result for the standbys. Returns the fault that the previous review found, so the probe (the
 * periodic health check) never waits. `isUrgent` means that one of ha's settings is not active, and
 * `loaded` is the time of the last reload.
 */
export function reviewInBackground(
  server: Server,
  here: Postmaster,
  isUrgent: boolean,
  loaded?: number,
) {
  const review = (server.memory.run.review ??= {dueMs: 0, fault: null, published: ''});
  const isOld = review.loaded !== loaded || performance.now() >= review.dueMs;
  const isDue = isUrgent || review.fault !== null || Boolean(review.unserved) || isOld;
  // `dueMs` is infinite while a review is running.
  if (!isDue || review.dueMs === Infinity) return review.fault;
  Object.assign(review, {dueMs: Infinity, loaded});
  const work = async (own: Server): Promise<void> => {
    const found = await inspectEnvironment(own, here);
    const {fault, deafness} = typeof found === 'string' ? {fault: found, deafness: null} : found;
    // A primary that no client can reach is an outage, which the probe of the instance reports.
    const unserved = deafness !== null && (await isUnreachable(own, here)) ? deafness : null;
    const hasChanged = unserved !== (review.unserved ?? null);
    Object.assign(review, {unserved, fault: fault === unserved ? null : fault});
    if (hasChanged) requestProbe(own);
    if (typeof found === 'string' || own.others.length === 0) return;
    const text = Buffer.from(JSON.stringify(found.offer)).toString('base64');
    if (text !== review.published) await own.sql(here, [publishCommand(own.resource.data, text)]);
    review.published = text;
  };
  void work(server.forBackground(server.resource.probeMs))
    // The probe itself reports a server that does not respond.
    .catch(() => undefined)
    .finally(() => (review.dueMs = performance.now() + reviewMs));
  return review.fault;
}

/** Returns the reason why this standby would not serve all of the primary's clients, or null. */
export async function whyClientsWouldFail(
  server: Server,
  here: Postmaster,
): Promise<string | null> {
  const {resource, context, node} = server;
  const leader = server.remotePrimary!;
  const found = await inspectEnvironment(server, here);
  if (typeof found === 'string') return found;
  if (found.fault !== null) return found.fault;
  const {base64, inserts} = JSON.parse(
    await server.sql(leader, [publicationQuery]),
  ) as PublicationQueryResult;
  const primary = decodeEnvironment(base64);
  if (primary === null) return null;
  const pair: EnvironmentPair = {own: found.offer, primary, primaryNode: leader};
  const role = resource.replicationUser;
  const hosts = [...resource.addresses].flat().concat(pair.own.addresses, primary.addresses);
  // pg_hba.conf is compared only within a site, because the other site has different clients.
  const isSameSite = !isAcross(context.service, node, leader);
  // With `hba_file` all nodes have the same file, which differs only while they are loading it.
  const mayDiffer = resource.carried?.hba === undefined;
  const fault =
    (isSameSite && mayDiffer ? clientAuthFault(pair, {role, hosts}) : null) ??
    replicationAuthFault(pair, role) ??
    settingsFault(pair, (name) => found.settings.rows.some((row) => row.name === name));
  if (fault !== null) return fault;
  const missingLibraries = primary.libraries.filter((name) => !pair.own.libraries.includes(name));
  // Inspecting a database costs a connection, so inserts trigger it only if a library is missing
  // here. An inserted row might define the first function that uses that library.
  const isThorough = missingLibraries.length > 0;
  // Check what each database needs from this host. `changeKey` changes when a database must be
  // inspected again.
  const databases = found.facts.databases.map(({oid, name, stamp}): Database => ({
    name,
    changeKey: `${oid} ${stamp} ${missingLibraries.length}`,
    inserts: inserts[oid] ?? 0,
  }));
  for (const one of await needsOfDatabases(server, here, databases, isThorough)) {
    const why = await unmetNeed(one, pair, found.folders);
    if (why !== null) return `the database ${one.name} ${why}`;
  }
  return null;
}

/**
 * Decodes the primary's published client environment. Returns null if there is none, or if the file
 * is half written.
 */
function decodeEnvironment(base64: string | null): ClientEnvironment | null {
  try {
    return JSON.parse(Buffer.from(base64 ?? '', 'base64').toString()) as ClientEnvironment;
  } catch {
    return null; // The comparison is skipped, which is not a fault.
  }
}

/**
 * Returns what this host lacks for one database (a locale, library or collation version), or null.
 */
async function unmetNeed(
  {needs}: DatabaseWithNeeds,
  pair: EnvironmentPair,
  folders: readonly string[],
) {
  if (typeof needs === 'string')
    return `does not open there: install its locale, and restart PostgreSQL (${needs})`;
  const {libraries} = pair.primary;
  // A function whose library is missing on the primary too cannot have any clients.
  const isUsed = (name: string): boolean =>
    name.startsWith('/') || libraries.includes(`${basename(name, '.so')}.so`);
  for (const name of needs.libraries.filter(isUsed)) {
    if (!(await hasLibrary(name, folders)))
      return `needs the library ${name}, which is missing there: install its package`;
  }
  return collationFault(pair, needs);
}
