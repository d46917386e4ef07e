/**
 * Collects the facts about this host that the configuration check needs. A fact that can not be
 * determined is left out, and the check that needs it is skipped.
 */

import {constants} from 'node:fs';
import {access, lstat, realpath, stat} from 'node:fs/promises';
import {isKeyText, isSampleKey, keyFileBytesMax} from '../cluster/key-text.ts';
import {executionFault} from '../../base/host/check-program.ts';
import {ask, query} from '../../base/host/query.ts';
import {mountAround} from '../../base/os/parts/storage.ts';
import {system} from '../../base/os/system.ts';
import type {DeviceFact, HostFacts} from '../check/host-facts.ts';
import {codeOf, isMissing, readBounded} from './bounded.ts';

const sectorBytes = 512;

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

/** Inspects the watchdog without opening it, because opening would arm it. */
export async function watchdogFact(path: string): Promise<HostFacts['watchdog']> {
  const {watchdog} = system;
  const isVirtual = await watchdog.isVirtual(ask);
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
