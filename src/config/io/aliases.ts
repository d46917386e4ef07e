/**
 * Resolves the names of things on this host, so that one device is known under all its names. What
 * is missing now, such as a volume of a group that is not active, gets no alias.
 */

import {readFile, realpath, stat} from 'node:fs/promises';
import {basename} from 'node:path';
import {addressInHosts} from '../../base/common/ip-address.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {fileOfLoop} from '../../base/os/linux/disk-facts.ts';
import {mapBounded} from '../../base/host/bounded.ts';

const parallelMax = 8;

/** All names share one deadline. No name server is asked: a check must work without a network. */
export async function aliasFacts(
  names: readonly string[],
  deadlineMs: number,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const aliases = new Map<string, readonly string[]>();
  const isOfHosts = names.some((name) => !name.startsWith('/'));
  const resolveAll = async (): Promise<void> => {
    // Without that file no host name gets an alias.
    const hosts = isOfHosts ? await readFile('/etc/hosts', 'utf8').catch(() => '') : '';
    await mapBounded(names, parallelMax, async (name) => {
      const found = name.startsWith('/') ? await identityOf(name) : addressOf(hosts, name);
      if (found !== null) aliases.set(name, [found]);
    });
  };
  await Deadline.in(deadlineMs).race(resolveAll());
  return new Map(aliases);
}

/** The id of the thing with that address. */
function addressOf(hosts: string, name: string): string | null {
  const address = addressInHosts(hosts, name);
  return address && `address ${address.text}`;
}

/** A loop device counts as its file. */
async function identityOf(path: string): Promise<string | null> {
  try {
    const found = await stat(path, {bigint: true});
    if (found.isFile() || found.isDirectory()) return `inode ${found.dev}:${found.ino}`;
    const file = found.isBlockDevice() ? await fileOfLoop(basename(await realpath(path))) : null;
    const ofFile = file === null ? null : await identityOf(file);
    return ofFile ?? `${found.isBlockDevice() ? 'block' : 'character'} device ${found.rdev}`;
  } catch {
    // It is missing, or this user may not look at it.
    return null;
  }
}
