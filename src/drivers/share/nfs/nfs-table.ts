/**
 * Finds one folder in the export table of exportfs(8). exportfs resolves symbolic links in paths,
 * and replaces host names by their canonical names. So if the table does not contain the configured
 * path or name, the resolved one is looked up.
 */

import {readFile} from 'node:fs/promises';
import type {NfsShare} from './type.ts';
import {call, stepOf, type Act, type DriverHost} from '../../kit.ts';
import {identify} from '../../kit/device-identity.ts';
import {isHostName, isSameClient} from './nfs-client.ts';
import {hostLookup} from '../../../base/os/linux/network-files.ts';
import {unescaped} from '../../../base/os/linux/file-text.ts';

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
    return code === 'ENOENT' ? [] : `${etab} cannot be read: ${code ?? String(error)}`;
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

// Parses the list of exports that exportfs(8) keeps. It has one line for each folder and client.

interface Export {
  readonly path: string;
  readonly client: string;
  /** All options that apply, including the defaults. */
  readonly options: readonly string[];
}

/**
 * Parses /var/lib/nfs/etab, whose lines have the form `PATH<TAB>CLIENT(OPTION,...)`. Special
 * characters are octal escapes, such as `\040` for a space.
 */
export function parseEtab(text: string): readonly Export[] {
  return text.split('\n').flatMap((line) => {
    const [, path, client, options = ''] = /^(\S+)\t([^\s(]+)\((.*)\)$/.exec(line.trim()) ?? [];
    if (path === undefined || client === undefined) return [];
    return [{path: unescaped(path), client: unescaped(client), options: options.split(',')}];
  });
}

interface ShareVerdict {
  /** The clients to which the folder is exported as configured. */
  readonly given: readonly string[];
  readonly missing: readonly string[];
  /**
   * The clients to which the folder is exported with a wrong option. Each entry names the client
   * and that option: `10.0.0.5 with ro`, if `rw` is configured.
   */
  readonly otherwise: readonly string[];
}

/** The opposite of each export option. Only options that affect clients are listed. */
const opposites: Readonly<Record<string, string>> = {
  ro: 'rw',
  rw: 'ro',
  sync: 'async',
  async: 'sync',
  root_squash: 'no_root_squash',
  no_root_squash: 'root_squash',
  all_squash: 'no_all_squash',
  no_all_squash: 'all_squash',
};

export function judgeShare(
  {path, clients}: Pick<NfsShare, 'path' | 'clients'>,
  exports: readonly Export[],
): ShareVerdict {
  const given: string[] = [];
  const missing: string[] = [];
  const otherwise: string[] = [];
  for (const {client, options} of clients) {
    const found = exports.find((one) => one.path === path && isSameClient(one.client, client));
    // Look for an option in the export table that contradicts the configuration, such as `ro` where
    // `rw` is configured. There is no contradiction if the configuration has both options, for
    // different security types: `sec=krb5,rw,sec=sys,ro`.
    const wrong = options
      .map((word) => opposites[word] ?? '')
      .find((word) => !options.includes(word) && found?.options.includes(word) === true);
    if (found === undefined) missing.push(client);
    else if (wrong === undefined) given.push(client);
    else otherwise.push(`${client} with ${wrong}`);
  }
  return {given, missing, otherwise};
}
