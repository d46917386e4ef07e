/** Reads the configuration directory, and collects what the parser must know about this host. */

import {readdir} from 'node:fs/promises';
import {hostname} from 'node:os';
import {checkProgram} from '../../base/host/check-program.ts';
import {holdObstacle} from '../../base/host/packet-filter.ts';
import {isMeantAsLauncher} from '../../base/common/launcher-name.ts';
import type {ConfigFiles} from '../config-files.ts';
import type {Report} from '../findings/findings.ts';
import type {HostFacts, AgentFact, DeviceFact} from '../host-facts.ts';
import {unknownHost} from '../unknown-host.ts';
import {directoryEntriesMax, fileBytesMax, launchersMax} from '../findings/limits.ts';
import {meaningFindings} from '../check/opensvc-meanings.ts';
import {namedPaths, parseConfig, type NamedPaths} from '../parse.ts';
import {serviceOfFile, clusterFile, isConfigFile} from '../service/service-names.ts';
import type {Finding} from '../findings/place.ts';
import type {ConfigOutcome} from '../outcome.ts';
import {aliasFacts} from './aliases.ts';
import {isMissing, mapBounded, readBounded, reasonOf} from '../../base/host/bounded.ts';
import {databaseFacts} from './database-facts.ts';
import {devdRules} from './devd-rules.ts';
import {decodeText} from './decode-text.ts';
import {drbdFact} from './drbd-dump.ts';
import {
  credentialFact,
  deviceFact,
  mountdFact,
  scriptFact,
  secretFact,
  watchdogFact,
  agentFact,
  fenceProgramFact,
  modeOf,
  storedFacts,
  unitFacts,
  writerFacts,
} from './host.ts';
import {folderSum} from './folder-sum.ts';
import {launchFacts} from './launch-facts.ts';
import type {AddressRemover} from '../../base/os/parts/network.ts';
import {system} from '../../base/os/system.ts';
import {interfaceNames} from '../../base/host/interface-state.ts';
import {ownAddresses} from '../../base/host/own-addresses.ts';
import {platform} from '../../base/os/platform.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {collectFindings} from '../findings/collect.ts';

export interface ReadOptions {
  /** Absolute path of the configuration directory. */
  readonly directory: string;
  readonly nodeName: string;
  /** Timeout for examining each file or device, ms. Default 5,000. */
  readonly deadlineMs?: number;
  /** True if the check may run programs to query agents, DRBD and systemd. */
  readonly asksAgents?: boolean;
  /** Reads the directory as it will be after a change that is not installed yet. */
  readonly coming?: Coming;
}

/** All paths are absolute. */
export interface Coming {
  /** Returns the place where the future content of a path is now. */
  locate(path: string): string;
  /** The same, but a link is not followed. */
  locateLink(path: string): string;
  /** True if the path, or something below it, changes. */
  isTouched(path: string): boolean;
  /** Returns the future names in a folder. `list` returns the present ones, or why it can not. */
  namesIn(path: string, list: (path: string) => Promise<Names>): Promise<Names>;
}

type Names = readonly string[] | string;

const asItIs: Coming = {
  locate: (path) => path,
  locateLink: (path) => path,
  isTouched: () => false,
  namesIn: (path, list) => list(path),
};

export interface ConfigReading {
  readonly files: ConfigFiles;
  /** Findings about files that could not be read. */
  readonly findings: readonly Finding[];
}

/** The result of the parser, with the files that it parsed. */
export interface LoadedConfig extends ConfigOutcome {
  readonly files: ConfigFiles;
}

const deadlineMsDefault = 5_000;
/**
 * The maximum number of file reads in progress at once. A much higher limit would only queue the
 * reads: Node.js (libuv) runs them on four threads, and a read that hangs keeps its thread.
 */
const parallelMax = 8;
/** How many agents may be queried in parallel. Each query starts a process. */
const askedMax = 2;
const opensvcFolder = '/etc/opensvc';

/** Reads and parses the configuration directory. Never rejects, whatever the directory contains. */
export async function loadConfig(options: ReadOptions): Promise<LoadedConfig> {
  const {files, findings} = await readConfigDirectory(options);
  const outcome = parseConfig(files);
  const refused = findings.some((finding) => finding.severity === 'error');
  // If a file such as cluster.conf could not be read, the parser got no text and may report
  // `HA_CONF_EMPTY`. Drop that misleading finding, because the read error is already reported.
  const own = outcome.findings.filter(({code}) => !refused || code !== 'HA_CONF_EMPTY');
  const services = outcome.config?.services ?? [];
  const oldFiles =
    (await Deadline.in(deadlineMsDefault).race(readdir(opensvcFolder).catch(() => []))) ?? [];
  const meanings = meaningFindings(files, services, oldFiles);
  const isNew = ({file, line, code}: Finding): boolean =>
    code !== 'HA_CONF_NO_NETWORK' ||
    !own.some((one) => one.code === code && one.file === file && one.line === line);
  const all = [...findings, ...own, ...meanings.filter(isNew)];
  return {...outcome, files, config: refused ? null : outcome.config, findings: all};
}

export async function readConfigDirectory(options: ReadOptions): Promise<ConfigReading> {
  const {directory, nodeName, coming = asItIs} = options;
  const deadlineMs = options.deadlineMs ?? deadlineMsDefault;
  const {report, list} = collectFindings();
  const names = await entriesOf({directory, deadlineMs, report, coming});
  const reader = {directory, deadlineMs, names, report, coming};
  const texts = await readTexts(reader);
  const folders = await readFolders(reader, texts);
  for (const [name, text] of folders.texts) texts.set(name, text);
  const early = {texts, directory, facts: earlyFacts(nodeName)};
  const asksAgents = options.asksAgents ?? false;
  const facts = await readFacts(early, folders.lost, {deadlineMs, asksAgents, coming});
  return {files: {texts, directory, facts}, findings: list()};
}

/**
 * Checks the configuration as it would be with the file contents in `changed`. The facts about this
 * host are collected again.
 */
export async function reparse(
  {texts: old, directory, facts: {nodeName}}: ConfigFiles,
  changed: ReadonlyMap<string, string>,
): Promise<ConfigOutcome> {
  const texts = new Map([...old, ...changed]);
  const early = {texts, directory, facts: earlyFacts(nodeName)};
  const facts = await readFacts(early, [], {deadlineMs: deadlineMsDefault, asksAgents: false});
  return parseConfig({texts, directory, facts});
}

interface Reader {
  readonly directory: string;
  readonly deadlineMs: number;
  /** The names of all files and folders in the directory. */
  readonly names: readonly string[];
  readonly report: Report;
  readonly coming: Coming;
}

function unreadable(failure: string): string {
  return `cannot be read: ${failure}`;
}

/**
 * Returns the names of the files and folders in the directory. If the directory does not exist,
 * returns an empty list. The parser then reports that the configuration is missing.
 */
async function entriesOf({
  directory,
  deadlineMs,
  report,
  coming,
}: Omit<Reader, 'names'>): Promise<readonly string[]> {
  const names = await coming.namesIn(directory, (path) => listNames(path, deadlineMs));
  const place = {file: directory, line: 0};
  if (typeof names === 'string') {
    if (names !== 'missing') report('HA_CONF_FILE_UNREADABLE', place, unreadable(names));
    return [];
  }
  if (names.length <= directoryEntriesMax) return names;
  const message = `the directory has ${names.length} entries; the limit is ${directoryEntriesMax}`;
  const hint = `Keep only configuration files in ${directory}.`;
  report('HA_CONF_TOO_MANY', place, message, hint);
  // The directory has too many entries, but still return its configuration files, up to the limit.
  // An empty list would cause a second, false error that the configuration is missing.
  return names.filter(isConfigFile).slice(0, directoryEntriesMax);
}

async function readTexts(reader: Reader): Promise<Map<string, string>> {
  const {directory, deadlineMs, report} = reader;
  const texts = new Map<string, string>();
  const wanted = reader.names.filter(isConfigFile).sort();
  const reads = await mapBounded(wanted, parallelMax, (name) =>
    Deadline.in(deadlineMs).race(
      readBounded(reader.coming.locate(`${directory}/${name}`), fileBytesMax),
    ),
  );
  for (const [index, name] of wanted.entries()) {
    const read = reads[index] ?? {failure: `no answer within ${deadlineMs} ms`};
    const place = {file: name, line: 0};
    if ('bytes' in read) texts.set(name, decodeText(read.bytes));
    else if (read.failure === 'too-large') {
      const message = `the file is larger than the limit of ${fileBytesMax} bytes`;
      report('HA_CONF_FILE_TOO_LARGE', place, message);
    } else report('HA_CONF_FILE_UNREADABLE', place, unreadable(read.failure));
  }
  return texts;
}

/** Returns the names in a folder, or the reason why they can not be read. */
async function listNames(path: string, deadlineMs: number): Promise<readonly string[] | string> {
  try {
    return (
      (await Deadline.in(deadlineMs).race(readdir(path))) ?? `no answer within ${deadlineMs} ms`
    );
  } catch (error) {
    return isMissing(error) ? 'missing' : reasonOf(error);
  }
}

interface Folders {
  /**
   * Has one key for each launcher folder (`NAME.d/`) and one for each launcher in it
   * (`NAME.d/LAUNCHER`). The value of a folder is its `folderSum`. The others are empty.
   */
  readonly texts: ReadonlyMap<string, string>;
  /**
   * The launcher folders that are listed in the configuration directory, but can not be read. For
   * example, `NAME.d` can be a link to a file system that is not mounted on this node.
   */
  readonly lost: readonly string[];
}

async function readFolders(reader: Reader, files: ReadonlyMap<string, string>): Promise<Folders> {
  const texts = new Map<string, string>();
  const lost: string[] = [];
  const services = [...files.keys()].map(serviceOfFile).filter((name) => name !== null);
  const present = new Set(reader.names);
  const wanted = [...new Set(services)].map((name) => `${name}.d`);
  const folders = wanted.filter((name) => present.has(name));
  const {directory, coming, deadlineMs} = reader;
  const list = (path: string) => coming.namesIn(path, (at) => listNames(at, deadlineMs));
  const ports = {list, locate: (path: string) => coming.locateLink(path)};
  const lists = await mapBounded(folders, parallelMax, (folder) => {
    const path = `${directory}/${folder}`;
    return Promise.all([list(path), Deadline.in(deadlineMs).race(folderSum(path, ports))]);
  });
  for (const [index, folder] of folders.entries()) {
    const [names, sum = ''] = lists[index]!;
    texts.set(`${folder}/`, sum);
    if (typeof names === 'string') lost.push(`${reader.directory}/${folder}`);
    else for (const name of launchersOf(names)) texts.set(`${folder}/${name}`, '');
  }
  return {texts, lost};
}

/**
 * Returns the sorted names of the launchers (a service's start and stop scripts). If there are more
 * than `launchersMax`, the list is cut to `launchersMax + 1`, so that the parser can still report
 * that there are too many.
 */
function launchersOf(names: readonly string[]): readonly string[] {
  const launchers = names.filter(isMeantAsLauncher);
  return launchers.sort().slice(0, launchersMax + 1);
}

/** What is known before the host is asked. The platform decides which programs to look for. */
function earlyFacts(nodeName: string): HostFacts {
  return {...unknownHost(nodeName), platform};
}

interface FactOptions {
  readonly deadlineMs: number;
  readonly asksAgents: boolean;
  readonly coming?: Coming;
}

async function readFacts(
  files: ConfigFiles,
  lost: readonly string[],
  {deadlineMs, coming = asItIs, ...wanted}: FactOptions,
): Promise<HostFacts> {
  const paths = namedPaths(files);
  const locate = (path: string): string => coming.locate(path);
  const writers = await writerFacts(paths.deciding, {deadlineMs, parallelMax, locate});
  // Do not query the agents if another user can change the configuration: that user could make us
  // run any program.
  const asksAgents = wanted.asksAgents && writers.size === 0;
  const devices = new Map<string, DeviceFact>();
  const scripts = new Map<string, string>();
  await mapBounded(paths.devices, parallelMax, async (path) => {
    const fact = await Deadline.in(deadlineMs).race(deviceFact(path));
    if (fact !== undefined) devices.set(path, fact);
  });
  await mapBounded(paths.scripts, parallelMax, async (path) => {
    const relative = path.startsWith(files.directory) ? path.slice(files.directory.length + 1) : '';
    const kind = files.texts.has(`${relative}/`) ? 'folder' : 'file';
    const problem = await Deadline.in(deadlineMs).race(scriptFact(locate(path), kind));
    if (problem !== undefined) scripts.set(path, problem);
  });
  const programs = new Map<string, string>();
  await mapBounded(paths.programs, parallelMax, async (name) => {
    const check = await Deadline.in(deadlineMs).race(checkProgram(name));
    if (check !== undefined) programs.set(name, check.ok ? '' : check.fault);
  });
  const credentials = new Map<string, {mode: number} | null>();
  await mapBounded(paths.credentials, parallelMax, async (path) => {
    const fact = await Deadline.in(deadlineMs).race(credentialFact(locate(path)));
    if (fact !== undefined) credentials.set(path, fact);
  });
  for (const folder of lost) scripts.set(folder, 'missing');
  const secret = await Deadline.in(deadlineMs).race(
    secretFact(locate(`${files.directory}/secret.key`)),
  );
  const watchdog =
    paths.watchdog === null
      ? undefined
      : await Deadline.in(deadlineMs).race(watchdogFact(paths.watchdog));
  // These facts cause only warnings. For files that change, the reload will give them.
  const stored = paths.stored.filter(({folder}) => !coming.isTouched(folder));
  return {
    nodeName: files.facts.nodeName,
    hostName: hostname(),
    platform,
    system: {title: system.title, lacks: system.lacks},
    secret: secret ?? null,
    writers,
    ...(watchdog === undefined ? {} : {watchdog}),
    credentials,
    devices,
    interfaces: (await Deadline.in(deadlineMs).race(interfaceNames())) ?? null,
    addresses: ownAddresses(),
    scripts,
    programs,
    aliases: await aliasFacts(paths.things, deadlineMs),
    ...(await readDevdFacts(paths, deadlineMs)),
    ...(await readForeignFacts(paths, {deadlineMs, asksAgents, coming})),
    stored: await storedFacts(stored, {deadlineMs, parallelMax}),
    ...(await readAgentFacts(paths, {deadlineMs, asksAgents})),
    ...(await readFenceFacts(files, paths, {deadlineMs, asksAgents, coming})),
  };
}

/** The files of other programs. */
async function readForeignFacts(
  paths: NamedPaths,
  {deadlineMs, asksAgents: mayRun, coming}: Required<FactOptions>,
): Promise<Pick<HostFacts, 'texts' | 'databases'>> {
  const locate = (path: string): string => coming.locate(path);
  const texts = new Map<string, string | {failure: string}>();
  await mapBounded(paths.texts, parallelMax, async (path) => {
    const read = await Deadline.in(deadlineMs).race(readBounded(locate(path), fileBytesMax));
    if (read !== undefined) texts.set(path, 'bytes' in read ? read.bytes.toString('utf8') : read);
  });
  return {texts, databases: await databaseFacts(paths.databases, {deadlineMs, mayRun, locate})};
}

async function readDevdFacts(
  {programs}: NamedPaths,
  deadlineMs: number,
): Promise<Pick<HostFacts, 'devdRules'>> {
  const rules = programs.includes('hastctl')
    ? await Deadline.in(deadlineMs).race(devdRules())
    : undefined;
  return rules === undefined ? {} : {devdRules: rules};
}

/** Asks agents, DRBD and systemd only if `asksAgents` is set, because this starts programs. */
async function readAgentFacts(
  paths: NamedPaths,
  {deadlineMs, asksAgents}: {readonly deadlineMs: number; readonly asksAgents: boolean},
): Promise<Partial<HostFacts>> {
  const agents = new Map<string, AgentFact>();
  await mapBounded(paths.agents, askedMax, async (name) => {
    const fact = await Deadline.in(2 * deadlineMs).race(
      agentFact(name, {mayRun: asksAgents, deadlineMs}),
    );
    if (fact !== undefined) agents.set(name, fact);
  });
  if (!asksAgents) return {agents};
  const launches = await launchFacts(paths.commands, deadlineMs);
  const drbd = new Map<string, string>();
  await mapBounded(paths.drbd, askedMax, async (name) => {
    const text = await Deadline.in(2 * deadlineMs).race(drbdFact(name, deadlineMs));
    if (text !== undefined) drbd.set(name, text);
  });
  const hasShares = paths.programs.includes('showmount');
  const mountd = hasShares ? await Deadline.in(2 * deadlineMs).race(mountdFact()) : undefined;
  const hold = paths.hasHolds ? await Deadline.in(2 * deadlineMs).race(holdObstacle()) : null;
  const ofShares = {...(mountd && {mountd}), ...(hold && {holdObstacle: hold})};
  const addressRemovers = new Map<string, AddressRemover>();
  for (const device of new Set(paths.addressed)) {
    const remover = await system.network.files?.addressRemover(device);
    if (remover != null) addressRemovers.set(device, remover);
  }
  const found = {agents, drbd, launches, addressRemovers, ...ofShares};
  if (paths.units.length === 0) return found;
  const units = await Deadline.in(2 * deadlineMs).race(unitFacts(paths.units, {deadlineMs}));
  return {...found, ...(units === undefined ? {} : {units})};
}

async function readFenceFacts(
  files: ConfigFiles,
  paths: NamedPaths,
  {deadlineMs, asksAgents: ask, coming}: Required<FactOptions>,
): Promise<Pick<HostFacts, 'fencePrograms' | 'passwordFiles' | 'clusterFileMode'>> {
  if (paths.fencePrograms.length === 0) return {};
  const fencePrograms = new Map<string, {fault: string; parameters: readonly string[] | null}>();
  await mapBounded(paths.fencePrograms, parallelMax, async (program) => {
    const isAgent = !program.includes('/') || /\/fence_\w+$/.test(program);
    const options = {mayRun: ask && isAgent, deadlineMs};
    const fact = await Deadline.in(2 * deadlineMs).race(
      fenceProgramFact(coming.locate(program), options),
    );
    if (fact !== undefined) fencePrograms.set(program, fact);
  });
  const passwordFiles = new Map<string, number | null>();
  await mapBounded(paths.passwordFiles, parallelMax, async (path) => {
    const mode = await Deadline.in(deadlineMs).race(modeOf(coming.locate(path)));
    if (mode !== undefined) passwordFiles.set(path, mode);
  });
  const mode = await Deadline.in(deadlineMs).race(
    modeOf(coming.locate(`${files.directory}/${clusterFile}`)),
  );
  const own = mode === undefined || mode === null ? {} : {clusterFileMode: mode};
  return {fencePrograms, passwordFiles, ...own};
}
