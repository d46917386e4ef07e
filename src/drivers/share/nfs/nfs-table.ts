/**
 * Finds one folder in the export table of exportfs(8). exportfs resolves symbolic links in paths,
 * and replaces host names by their canonical names. So if the table does not contain the configured
 * path or name, the resolved one is looked up.
 */

import {readFile} from 'node:fs/promises';
import type {NfsShare} from './type.ts';
import {call, type DriverHost} from '../../kit/call.ts';
import {identify} from '../../kit/device-identity.ts';
import {judgeShare, parseEtab, type Export, type ShareVerdict} from './etab.ts';
import {isHostName, isSameClient} from './nfs-client.ts';
import {hostLookup} from '../../../base/os/linux/network-files.ts';
import type {Act} from '../../kit/act.ts';
import {stepOf} from '../../kit/context.ts';

const etab = '/var/lib/nfs/etab';
/**
 * Time limit for `stat` on the folder, ms. After this time, the file system of the folder counts as
 * hung.
 */
export const statMs = 5_000;
/** Timeout for a DNS lookup, ms. After it, the configured name is used. */
const resolveMs = 2_000;

/**
 * Finds out to which clients the folder is exported. Returns an error message if the export table
 * can not be read. A missing table means that nothing is exported.
 */
export async function readExports(act: Act<NfsShare>): Promise<ShareVerdict | string> {
  const exports = await readTable(act.host);
  if (typeof exports === 'string') return exports;
  const path = await entryPath(act.resource, exports);
  if (path === null) return `${act.resource.path} is not responding to stat`;
  const verdict = judgeShare({...act.resource, path}, exports);
  const odd = verdict.missing.filter(isHostName);
  const isAnyoneElse = exports.some(
    (one) => one.path === path && !act.resource.clients.some(isEnteredAs(one)),
  );
  if (odd.length === 0 || !isAnyoneElse) return verdict;
  const names = new Map(await Promise.all(odd.map((name) => entryName(act, name))));
  const clients = act.resource.clients.map((one) => ({
    ...one,
    client: names.get(one.client) ?? one.client,
  }));
  return judgeShare({path, clients}, exports);
}

const isEnteredAs =
  ({client: entered}: Export) =>
  ({client}: {readonly client: string}): boolean =>
    isSameClient(entered, client);

async function readTable(host: DriverHost): Promise<readonly Export[] | string> {
  try {
    return parseEtab(await readFile(`${host.root ?? ''}${etab}`, 'utf8'));
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException;
    return code === 'ENOENT' ? [] : `${etab} can not be read: ${code ?? String(error)}`;
  }
}

/**
 * Returns the folder's path as the export table spells it. If the configured path is not in the
 * table, its symbolic links are resolved. Null if the file system does not respond.
 */
async function entryPath({path}: NfsShare, exports: readonly Export[]): Promise<string | null> {
  if (exports.length === 0 || exports.some((one) => one.path === path)) return path;
  const found = await identify(path, statMs);
  if (found === 'hung') return null;
  return found === 'missing' ? path : found.path;
}

async function entryName(act: Act<NfsShare>, name: string): Promise<readonly [string, string]> {
  const argv = hostLookup(name);
  const {stdout} = await call({...stepOf(act, resolveMs), action: 'status', argv});
  return [name, /^\S+\s+STREAM\s+(\S+)$/m.exec(stdout)?.[1] ?? name];
}
