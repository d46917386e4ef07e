/**
 * Decides when ha may take control of a data directory that another tool has run (the *handover*).
 * Until then ha only watches. It waits while a cluster manager such as Patroni runs on any node,
 * and for as long as its own start would change a setting that the operator has not accepted.
 *
 * The adopted server keeps the configuration files that it has used before (its *layout*).
 */

import {stat} from 'node:fs/promises';
import {isObject, parseJson, readOrNull} from '../../../base/common/fields.ts';
import {resourceId} from '../../../base/common/ids.ts';
import {promotedBy} from '../../../replica/roles.ts';
import {localFiles, namesIn, realPath, textOf} from '../../../base/host/local-files.ts';
import {printable} from '../../../base/host/output.ts';
import {system} from '../../../base/os/system.ts';
import {adoptionChanges, layoutFile, layoutText, originOf} from './config/origin.ts';
import {changeRemedy, changeText, patroniFile, type ConfigLayout} from './config/former-start.ts';
import {dataFile, hasFile, onDisk, readControl} from './files.ts';
import {findPostmaster, type Postmaster} from './postmaster.ts';
import {dropSlots} from './replication.ts';
import {dataDirectoryIn, managerCommand, memberNameIn} from './rules/former-manager.ts';
import {memberSlots, type ManagerCommand} from './rules/former-manager.ts';
import {dataDirectoryReportField, type DataDirectoryReport} from './rules/original.ts';
import {foreignDataRemedy, identityMismatch} from './rules/status.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';
import {knock} from './session.ts';
import {isUnusedData} from './unused.ts';

/** This file lists Patroni's member slots from the handover until they have been dropped. */
const memberSlotsFile = 'ha-member-slots';
/** A message names at most this many settings. `ha check` lists all of them. */
const changesMax = 3;

/**
 * Reads who has run the data directory, and with which files. `server.resource` reflects the
 * result. Unless `isFresh` is set, the result for managed data is reused.
 */
export async function readOrigin({configured, memory}: Server, isFresh = false): Promise<void> {
  const key = `${configured.configFile} ${configured.isConfigFileSet}`;
  // A start may move the data directory away for a while, so it keeps the result that it has read.
  const isSettled = memory.origin?.isManaged === true || memory.runningActions > 0;
  if (!isFresh && isSettled && memory.originKey === key) return;
  memory.origin = await onDisk(`origin of ${configured.data}`, () =>
    originOf(localFiles, configured),
  );
  memory.originKey = key;
}

const isManaged = ({memory}: Server): boolean => memory.origin?.isManaged === true;

/** Returns the name of a cluster manager that runs here for data that ha has not adopted. */
export async function localManager(server: Server): Promise<string | null> {
  return isManaged(server) ? null : ((await managerProcesses(server))[0]?.name ?? null);
}

/** Returns the processes of other cluster managers that run on this data directory. */
export async function managerProcesses(
  server: Server,
): Promise<readonly {readonly name: string; readonly pid: number}[]> {
  const found = [];
  for (const {pid, commandLine} of await system.processes.commandLines()) {
    const command = managerCommand(commandLine);
    if (command === null) continue;
    const listed = (await system.processes.list('ready')).find((one) => one.pid === pid);
    if (await isForThisData(server, command, [commandLine, ...(listed?.variables ?? [])]))
      found.push({name: command.name, pid});
  }
  return found;
}

/**
 * Returns true if a manager's command is for this data directory, and remembers Patroni's member
 * name. `overrides` are its command line and variables, which take precedence over its files.
 */
export async function isForThisData(
  server: Server,
  command: ManagerCommand,
  overrides: readonly string[],
): Promise<boolean> {
  const real = async (path: string): Promise<string> =>
    (await onDisk(`resolve ${path}`, () => realPath(path)).catch(() => null)) ?? path;
  const texts = [...overrides, ...(await Promise.all(command.words.map(configTexts))).flat()];
  const directory = dataDirectoryIn(texts);
  // A manager whose configuration is unknown counts if the data could be its own.
  const isOwn =
    directory === null
      ? await hasFile(server, command.name === 'patroni' ? patroniFile : 'PG_VERSION')
      : (await real(directory)) === (await real(server.resource.data));
  if (isOwn && command.name === 'patroni')
    server.memory.member = memberNameIn(texts) ?? server.memory.member;
  return isOwn;
}

/** Reads a manager's argument as a configuration file, or as a directory of YAML files. */
async function configTexts(word: string): Promise<readonly string[]> {
  if (!word.startsWith('/')) return [];
  const texts = await onDisk(`read ${word}`, async () => {
    const names = (await namesIn(word)).filter((name) => /\.ya?ml$/.test(name));
    // Patroni lets the last file in a directory override the others.
    const paths = names.sort().map((name) => `${word}/${name}`);
    return Promise.all([word, ...paths.toReversed()].map(textOf));
  });
  return texts?.flatMap((one) => one ?? []) ?? [];
}

/** Asks the other nodes for their reports. A node that does not answer has the value null. */
export async function askOtherNodes(
  server: Server,
): Promise<ReadonlyMap<string, DataDirectoryReport | null>> {
  const {host, context, resource, others, memory} = server;
  const {name} = context.service.current ?? context.service;
  const instance = resourceId(promotedBy(resource.rid) ?? resource.rid);
  const asked = others.map(async (other) => {
    const answer = await host.dataOn?.(other, name, instance);
    const report = readOrNull(dataDirectoryReportField, answer);
    if (report?.member !== undefined) memory.otherMembers.set(other, report.member);
    return [other, report] as const;
  });
  return new Map(await Promise.all(asked));
}

/** Why ha only watches a database. */
interface Watching {
  readonly text: string;
  /** Set if the manager that has started the server no longer runs. */
  readonly isAbandoned?: true;
}

const managedBy = (manager: string, node: string): Watching => ({
  text:
    `ha only watches, because ${manager} still manages PostgreSQL on ${node}. ` +
    (manager === 'patroni'
      ? 'To hand the database over, run ha import patroni --handover.'
      : `To hand the database over, stop ${manager} on all nodes.`),
});

const abandonedOn = (node: string): Watching => ({
  text: `ha only watches, because PostgreSQL on ${node} was started by Patroni, which has stopped.`,
  isAbandoned: true,
});

/** Patroni saves its dynamic configuration in the data directory when it has acted on a change. */
export async function isPatroniPaused(server: Server): Promise<boolean> {
  const dynamic = parseJson((await dataFile(server, patroniFile)) ?? '');
  return isObject(dynamic) && Boolean(dynamic['pause']);
}

/** Returns true if a node is unreachable, and no server is left that could be the primary. */
async function hasLostPrimary(server: Server): Promise<boolean> {
  const {context, others, resource} = server;
  const missing = others.filter((node) => context.roles?.living.includes(node) === false);
  if (missing.length === 0 || !(await hasFile(server, 'standby.signal'))) return false;
  const reports = [...(await askOtherNodes(server)).values()];
  if (reports.some((one) => one?.stored?.kind === 'primary' && one.stored.isForeign)) return false;
  // The server of a node whose daemon is not running may still work.
  const knocks = missing.map((node) =>
    knock({host: server.hostOf(node), port: resource.port}, context.signal),
  );
  return (await Promise.all(knocks)).every((answer) => answer === 'silent');
}

/**
 * Given the reason for which ha only watches, returns why the database is not safe in the hands of
 * its former manager either, or null if it is.
 */
export async function whyUnmanaged(
  server: Server,
  {text, isAbandoned}: Watching,
): Promise<string | null> {
  if (!isAbandoned && !(await isPatroniPaused(server)))
    return (await hasLostPrimary(server)) ? `No primary answers, and ${text}` : null;
  const cause = isAbandoned ? text : 'ha only watches, and Patroni is paused.';
  return (
    `${cause} Nothing fails over. If the primary works, run ha import patroni --handover. ` +
    'Otherwise, or to keep Patroni, enable and start it on all nodes, and run patronictl resume.'
  );
}

/**
 * Returns why ha only watches because of another cluster manager, or null. With `needsAnswers`,
 * Patroni's data also has to wait for a node that does not say whether Patroni runs there.
 */
export async function whyManagedElsewhere(
  server: Server,
  needsAnswers = false,
): Promise<Watching | null> {
  const local = await localManager(server);
  if (local !== null) return managedBy(local, server.node);
  // If ha runs the primary on another node, the handover has already taken place.
  const isDecided = server.remotePrimary !== null || server.context.forced === true;
  if (isDecided || !server.memory.origin?.former || server.host.dataOn === undefined) return null;
  // A server that still runs keeps ha from starting anyway, so the other nodes need not be asked.
  if ((await findPostmaster(server)) !== null)
    return (await hasFile(server, patroniFile)) ? abandonedOn(server.node) : null;
  const reports = [...(await askOtherNodes(server))];
  for (const [node, report] of reports)
    if (report?.manager !== undefined) return managedBy(report.manager, node);
  const [silent] = reports.find(([, report]) => report === null) ?? [];
  if (!needsAnswers || silent === undefined || !(await hasFile(server, patroniFile))) return null;
  const {name} = server.context.service.current ?? server.context.service;
  const text =
    `ha only watches, because ${silent} does not report whether patroni still runs there. ` +
    `Start its daemon, or if that node is powered off, run ha start ${name} --force.`;
  return {text};
}

const startStamp = async ({resource: {data}}: Server): Promise<number | undefined> =>
  (await onDisk(`stat ${data}/postmaster.opts`, () => stat(`${data}/postmaster.opts`)))?.mtimeMs;

/**
 * Remembers the active values of the settings that have been edited since the foreign server was
 * started. Only the running server knows them, and ha's start would change them.
 */
async function notePendingSettings(server: Server, here: Postmaster): Promise<void> {
  const stamp = await startStamp(server);
  // Reading pg_file_settings sets `pending_restart`, even if the server has not been reloaded.
  const answer = await server
    .sql(here, [
      'select count(*) from pg_file_settings',
      `select coalesce(jsonb_agg(array[lower(name), current_setting(name)]), '[]')
        from pg_settings where pending_restart`,
    ])
    .catch(asPgFailure);
  server.hangUp(here);
  if (answer instanceof PgFailure) return;
  const values = new Map(JSON.parse(answer.split('\n')[1]!) as [string, string][]);
  server.memory.pendingSettings = {stamp, values};
}

/** Returns a text about the unaccepted changes of settings that a start would cause, or null. */
export async function whySettingsWouldChange(server: Server): Promise<string | null> {
  const {configured, memory, host} = server;
  const {origin} = memory;
  if (!origin?.former) return null;
  const here = await findPostmaster(server);
  if (here !== null) await notePendingSettings(server, here);
  const pending = memory.pendingSettings;
  const running = pending?.stamp === (await startStamp(server)) ? pending?.values : undefined;
  const managed = host.inForce?.().databases?.get(configured.data)?.carried?.settings;
  const all = await onDisk(`settings of ${configured.data}`, () =>
    adoptionChanges(localFiles, configured, origin, {managed, running}),
  );
  const changes = all?.filter(({isAccepted}) => !isAccepted) ?? [];
  if (changes.length === 0) return null;
  const control = await readControl(server);
  if (await isUnusedData(server, control)) return null;
  // Accepting the settings would not help with data that can never follow the primary.
  const foreign = await whyForeignToPrimary(server, control.system);
  if (foreign !== null) return foreign;
  const named = changes.slice(0, changesMax).map((one) => printable(changeText(one), 300));
  const more = changes.length > changesMax ? ` and ${changes.length - changesMax} more` : '';
  const what = `ha will not start PostgreSQL, because that would change ${named.join(', ')}${more}`;
  return `${what}. ${changeRemedy(changes[0]!)}`;
}

/** Returns a text if the primary runs another database cluster than the one with `identifier`. */
async function whyForeignToPrimary(server: Server, identifier: string): Promise<string | null> {
  const {remotePrimary, resource} = server;
  if (remotePrimary === null) return null;
  const primary = await server.look(remotePrimary).catch(asPgFailure);
  if (primary instanceof PgFailure) return null;
  const own = {system: identifier, major: primary.major};
  const mismatch = identityMismatch(own, primary, remotePrimary);
  return mismatch && `${resource.data} ${mismatch}; ${foreignDataRemedy}`;
}

/** Throws unless ha may take control of the data directory. */
export async function requireHandover(server: Server): Promise<void> {
  const manager = await whyManagedElsewhere(server, true);
  if (manager !== null) throw new PgFailure('busy', manager.text);
  const changes = await whySettingsWouldChange(server);
  if (changes !== null) throw new PgFailure('mismatch', changes);
}

function writeDurably(server: Server, path: string, input: string): Promise<string> {
  const script = 'cat >"$1.new" && sync "$1.new" && mv "$1.new" "$1" && sync "${1%/*}"';
  return server.run(['sh', '-c', script, 'sh', path], {input});
}

/** Records the layout in `copy`, which is or will become the data directory. */
export async function recordLayout(
  server: Server,
  layout: ConfigLayout | null,
  copy = server.resource.data,
): Promise<void> {
  const path = `${copy}/${layoutFile}`;
  if (layout === null) await server.run(['rm', '-f', path]);
  else await writeDurably(server, path, layoutText(server.resource.data, layout));
}

/**
 * Records what must outlast the handover. Call it BEFORE the first start changes anything in the
 * data directory, because `postmaster.opts` is no longer consulted afterwards.
 */
export async function recordHandover(server: Server): Promise<void> {
  const {memory, resource, context} = server;
  if (!memory.origin?.former) return;
  const {former, layout} = memory.origin;
  if (layout !== null) context.log(`PostgreSQL keeps its configuration file ${layout.configFile}`);
  await recordLayout(server, layout);
  const dynamic = await dataFile(server, patroniFile);
  if (dynamic === null) return;
  await askOtherNodes(server);
  const ownSlot = former.entries?.findLast(({name}) => name === 'primary_slot_name')?.value;
  const members = [...context.service.nodes, ...memory.otherMembers.values()];
  const slots = memberSlots([...members, memory.member ?? '', ownSlot ?? ''], dynamic);
  await writeDurably(server, `${resource.data}/${memberSlotsFile}`, slots.join('\n'));
}

/**
 * Drops the physical slots that Patroni has created on this server for its members. On a primary,
 * call it only once all standbys have caught up, because the slots retain the WAL that they lack.
 */
export async function dropMemberSlots(server: Server, here: Postmaster): Promise<void> {
  const {run} = server.memory;
  if (run.hasNoMemberSlots === true) return;
  const listed = (await dataFile(server, memberSlotsFile))?.split('\n');
  if (listed !== undefined) {
    const query = `select slot_name from pg_replication_slots
      where slot_type = 'physical' and not active`;
    const idle = (await server.sql(here, [query])).split('\n');
    const names = idle.filter((name) => name !== '' && listed.includes(name));
    await dropSlots(server, here, names);
    if (names.length > 0) server.context.log(`dropped Patroni's member slots ${names.join(', ')}`);
    await server.run(['rm', '-f', `${server.resource.data}/${memberSlotsFile}`]);
  }
  run.hasNoMemberSlots = true;
}
