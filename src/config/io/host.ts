/**
 * Collects the facts about this host that the configuration check needs. A fact that can not be
 * determined is left out, and the check that needs it is skipped.
 */

import {constants, type Stats} from 'node:fs';
import {access, lstat, realpath, stat} from 'node:fs/promises';
import {isKeyText, isSampleKey, keyFileBytesMax} from '../cluster/key-text.ts';
import {executionFault, checkProgram} from '../../base/host/check-program.ts';
import {ask, query} from '../../base/host/query.ts';
import {mountAround} from '../../base/os/parts/storage.ts';
import {system} from '../../base/os/system.ts';
import type {
  DeviceFact,
  HostFacts,
  AgentFact,
  FenceProgramFact,
  StoredFact,
  UnitFact,
} from '../host-facts.ts';
import {codeOf, isMissing, readBounded, mapBounded} from '../../base/host/bounded.ts';
import {lastLine} from '../../base/host/output.ts';
import {run} from '../../base/host/run.ts';
import {readOcfMetadata} from '../read/ocf-metadata.ts';
import {fenceMetadata} from '../../base/host/fence-metadata.ts';
import {whyNoPower} from '../../base/common/fence-agent.ts';
import {readStoredFiles} from '../../base/host/stored-files.ts';
import type {StoredValue} from '../../base/common/stored-values.ts';
import {storedKey} from '../check/stored.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {readUnitFacts, unitProperties} from '../../drivers/app/systemd/config/check-host.ts';
import {pacemakerCallsIn} from '../../drivers/app/ocf/config/pacemaker-calls.ts';
import {foreignWriter} from '../../base/host/foreign-writer.ts';
import type {ForeignWriter} from '../../base/common/foreign-writer.ts';

const sectorBytes = 512;
const agentBytesMax = 1_024 * 1_024;

export async function secretFact(path: string): Promise<HostFacts['secret']> {
  try {
    const own = await lstat(path);
    const {mode, size: bytes} = own.isSymbolicLink() ? await stat(path) : own;
    const isLink = !own.isFile();
    const found = {mode: mode & 0o777, bytes, isLink};
    if (isLink) return found;
    const read = await readBounded(path, keyFileBytesMax);
    if ('bytes' in read) {
      const text = read.bytes.toString('latin1');
      return {...found, isSample: isSampleKey(text), isMalformed: !isKeyText(text)};
    }
    if (read.failure === 'too-large') return {...found, isMalformed: true};
    // Normally only root can read the cluster key. So "permission denied" is not a fault if we are
    // running as another user.
    const isForbidden = ['EACCES', 'EPERM'].includes(read.failure) && process.geteuid?.() !== 0;
    return isForbidden ? found : {...found, fault: read.failure};
  } catch {
    // The file is missing or can not be accessed. In both cases this daemon has no key.
    return null;
  }
}

/**
 * Returns the mode bits of a file with a key, a certificate or a password. Null if the file is
 * missing, is not a regular file, or may not be read by this process. Undefined after any other
 * error.
 */
export async function credentialFact(path: string): Promise<{mode: number} | null | undefined> {
  try {
    await access(path, constants.R_OK);
    const found = await stat(path);
    return found.isFile() ? {mode: found.mode & 0o777} : null;
  } catch (error) {
    return isMissing(error) || ['EACCES', 'EPERM'].includes(codeOf(error)) ? null : undefined;
  }
}

/**
 * Returns the block size and the total size of a device. Null if the device is missing, or if this
 * process may not read and write it. Undefined if the sizes are not known.
 */
export async function deviceFact(path: string): Promise<DeviceFact | undefined> {
  try {
    const found = await stat(path, {bigint: true});
    await access(path, constants.R_OK | constants.W_OK);
    if (found.isFile()) {
      const size = {blockBytes: sectorBytes, bytes: Number(found.size)};
      return (await isCachedShare(path)) ? {...size, isCached: true} : size;
    }
    const {storage} = system;
    const isRaw = storage.directFlag === null ? found.isCharacterDevice() : found.isBlockDevice();
    return isRaw ? await storage.diskSize(path, found.rdev, query) : undefined;
  } catch (error) {
    if (isMissing(error)) return null;
    return ['EACCES', 'EPERM'].includes(codeOf(error)) ? null : undefined;
  }
}

async function isCachedShare(path: string): Promise<boolean> {
  if (system.storage.directFlag !== null) return false;
  const [real, mounts] = await Promise.all([realpath(path), system.storage.mounts(query)]);
  return typeof mounts !== 'string' && mountAround(mounts, real)?.fsType === 'nfs';
}

export async function mountdFact(): Promise<HostFacts['mountd']> {
  return system.storage.mountd?.obstacle(query);
}

/** Null if this is unknown. */
export function isVirtualMachine(): Promise<boolean | null> {
  return system.watchdog.isVirtual(ask);
}

/** Inspects the watchdog without opening it, because opening would arm it. */
export async function watchdogFact(path: string): Promise<HostFacts['watchdog']> {
  const {watchdog} = system;
  const isVirtual = await isVirtualMachine();
  if (watchdog.lack !== null) return {kind: 'missing', isVirtual, lack: watchdog.lack};
  try {
    const found = await stat(watchdog.pathOf(path));
    if (!found.isCharacterDevice()) return {kind: 'other', isVirtual};
    const {identity, ...driver} = await watchdog.facts(found.rdev, ask);
    return {kind: 'device', isVirtual, driver, ...(identity === null ? {} : {identity})};
  } catch (error) {
    return isMissing(error) ? {kind: 'missing', isVirtual} : undefined;
  }
}

/**
 * Returns what is wrong with a script or a folder of scripts, such as `missing`. Returns '' if
 * nothing is wrong, and undefined if the check itself failed. The daemon checks a script again each
 * time it runs it. Whether other users can change the script is checked by `writerFacts`.
 */
export async function scriptFact(
  path: string,
  kind: 'file' | 'folder',
): Promise<string | undefined> {
  try {
    const found = await stat(path);
    if (kind === 'folder') return found.isDirectory() ? '' : 'missing';
    if (found.isFile() && (found.mode & 0o111) === 0) return 'not executable';
    return (await executionFault(path, found)) ?? '';
  } catch (error) {
    return isMissing(error) ? 'missing' : undefined;
  }
}

/** Size limit for the output of an agent, bytes. */
const outputBytesMax = 512 * 1_024;

/** `name` is PROVIDER/NAME. With `mayRun`, the agent is started to get its metadata. */
export async function agentFact(
  name: string,
  {mayRun, deadlineMs, root = system.ocfRoot}: {mayRun: boolean; deadlineMs: number; root?: string},
): Promise<AgentFact> {
  const path = `${root}/resource.d/${name}`;
  const checked = await checkProgram(path);
  const none = {metadata: null, metadataFault: ''};
  if (!checked.ok) return {fault: checked.fault, ...none};
  if (!mayRun) return {fault: '', ...none};
  const environment = {
    OCF_ROOT: root,
    OCF_RA_VERSION_MAJOR: '1',
    OCF_RA_VERSION_MINOR: '1',
    OCF_RESOURCE_INSTANCE: 'check',
    OCF_RESOURCE_PROVIDER: name.split('/')[0] ?? '',
    OCF_RESOURCE_TYPE: name.split('/')[1] ?? '',
  };
  const result = await run({argv: [path, 'meta-data'], deadlineMs, environment, outputBytesMax});
  if (result.kind !== 'exited' || result.code !== 0) {
    const how = result.kind === 'exited' ? `exit code ${result.code}` : result.kind;
    const said = lastLine(result.stderr);
    const metadataFault = `"meta-data" ended with ${how}${said === '' ? '' : ` ("${said}")`}`;
    return {fault: '', metadata: null, metadataFault};
  }
  const read = readOcfMetadata(result.stdout);
  if (!read.ok) return {fault: '', metadata: null, metadataFault: read.error};
  const file = await readBounded(checked.path, agentBytesMax);
  const pacemakerCalls = 'bytes' in file ? pacemakerCallsIn(file.bytes.toString('latin1')) : [];
  return {fault: '', metadata: read.value, metadataFault: '', pacemakerCalls};
}

/** Checks whether a fence agent can run. With `mayRun`, also runs it to get its metadata. */
export async function fenceProgramFact(
  program: string,
  {mayRun, deadlineMs}: {readonly mayRun: boolean; readonly deadlineMs: number},
): Promise<FenceProgramFact> {
  const checked = await checkProgram(program);
  if (!checked.ok) return {fault: checked.fault, parameters: null};
  if (!mayRun) return {fault: '', parameters: null};
  const metadata = await fenceMetadata(checked.path, {deadlineMs});
  if (!metadata.ok) return {fault: '', parameters: null, unfit: metadata.error};
  const {parameters, seconds} = metadata.value;
  const lacksIpmitool =
    parameters.includes('ipmitool_path') && !(await checkProgram('ipmitool')).ok;
  const unfit = whyNoPower(program, metadata.value) ?? '';
  return {fault: '', parameters, seconds, unfit, ...(lacksIpmitool && {lacksIpmitool})};
}

/**
 * Returns the mode bits of a file. Null if the file does not exist, or is not a regular file.
 * Undefined after any other error.
 */
export async function modeOf(path: string): Promise<number | null | undefined> {
  try {
    const found = await stat(path);
    return found.isFile() ? found.mode & 0o777 : null;
  } catch (error) {
    return isMissing(error) ? null : undefined;
  }
}

/** Returns the problems that would make a start fail. The files' contents are not kept. */
export async function storedFacts(
  values: readonly StoredValue[],
  {deadlineMs, parallelMax}: {readonly deadlineMs: number; readonly parallelMax: number},
): Promise<ReadonlyMap<string, StoredFact>> {
  const facts = new Map<string, StoredFact>();
  const distinct = new Map(values.map((value) => [storedKey(value), value]));
  await mapBounded([...distinct], parallelMax, async ([key, value]) => {
    const read = await Deadline.in(deadlineMs).race(readStoredFiles(value));
    if (read === undefined || read.ok) return;
    const {kind, text} = read.error;
    // Do not report "permission denied". Secrets are readable only by root, so this error is
    // expected if another user runs the check.
    if (kind !== 'forbidden') facts.set(key, {isMissing: kind === 'missing', text});
  });
  return facts;
}

/**
 * Returns what systemd reports about the units. Returns undefined if systemd does not run here or
 * does not answer. The units are then not checked.
 */
export async function unitFacts(
  units: readonly string[],
  {deadlineMs, systemctl = 'systemctl'}: {deadlineMs: number; systemctl?: string},
): Promise<ReadonlyMap<string, UnitFact> | undefined> {
  const property = `--property=${unitProperties.join(',')}`;
  const argv = [systemctl, 'show', '--no-pager', property, '--', ...units];
  const environment = {SYSTEMD_PAGER: '', SYSTEMD_COLORS: '0'};
  const result = await run({argv, deadlineMs, environment});
  if (result.kind !== 'exited' || result.code !== 0) return undefined;
  return readUnitFacts(units, result.stdout);
}

/**
 * Returns the files that another user can change. A file on a hung file system is skipped. That is
 * safe: the daemon can not read that file either, and scripts are checked again before each run.
 */
export async function writerFacts(
  paths: readonly string[],
  {
    deadlineMs,
    parallelMax,
    locate,
  }: {
    readonly deadlineMs: number;
    readonly parallelMax: number;
    /** Returns the place where the file is examined. */
    readonly locate: (path: string) => string;
  },
): Promise<ReadonlyMap<string, ForeignWriter>> {
  // The folders above each file are checked, too. Many files have the same folders, so each folder
  // is read only once.
  const seen = new Map<string, Promise<Stats>>();
  const look = (path: string): Promise<Stats> => {
    const known = seen.get(path) ?? lstat(path);
    seen.set(path, known);
    return known;
  };
  const writers = new Map<string, ForeignWriter>();
  await mapBounded(paths, parallelMax, async (path) => {
    const writer = await Deadline.in(deadlineMs).race(foreignWriter(locate(path), {look}));
    if (writer !== undefined && writer !== null) writers.set(path, writer);
  });
  return writers;
}
