/**
 * Parses the list of exports that exportfs(8) keeps. It has one line for each folder and client.
 */

import {unescaped} from '../../../base/os/linux/file-text.ts';
import type {NfsShare} from './type.ts';
import {isSameClient} from './nfs-client.ts';

export interface Export {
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
    const [, path, client, options = ''] = /^(\S+)\t(\S+?)\((.*)\)$/.exec(line.trim()) ?? [];
    if (path === undefined || client === undefined) return [];
    return [{path: unescaped(path), client: unescaped(client), options: options.split(',')}];
  });
}

export interface ShareVerdict {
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
