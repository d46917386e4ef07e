/**
 * Types and helpers for the managed ("carried") files. These are the service's `settings_file`,
 * `hba_file` and `ident_file`, which `ha apply` distributes to every node.
 */

import {parseAddress} from '../../../../base/common/ip-address.ts';
import {entriesIn} from './loading.ts';

export const carriedKinds = ['settings', 'hba', 'ident'] as const;

/** Either the path or the contents of each managed file that the service has. */
export type Carried = Readonly<Partial<Record<(typeof carriedKinds)[number], string>>>;

/** The result of validating changed files on one node. */
export interface Tried {
  /** The errors, each prefixed with its file and line. */
  readonly faults: readonly string[];
  /**
   * The changed settings that need a restart, or null if no running server will reload the files.
   */
  readonly restart: readonly string[] | null;
}

/** The file names of the server's copies in the runtime directory. */
export const copyNames = {
  /** This file includes `config_file`, and then the copy of `settings_file`. */
  both: 'yours.conf',
  settings: 'settings.conf',
  hba: 'pg_hba.conf',
  ident: 'pg_ident.conf',
} as const;

/** Who must be able to log in for ha's probes and for replication to work, and from where. */
export interface Logins {
  /** The superuser as whom ha probes the local server. `role` is the replication user. */
  readonly user: string;
  readonly role: string;
  /** The nodes' IP addresses. */
  readonly sources: readonly string[];
}

/** Adds ha's rules to the user's pg_hba.conf. They come first, because the first match decides. */
export function withOwnRules(text: string, {user, role, sources}: Logins): string {
  const networks = sources.flatMap((source) => {
    // pg_hba.conf takes an IPv6 address without its zone, such as `%eth0`.
    const address = parseAddress(source.replace(/%.*/, ''));
    return address === null ? [] : `${address.text}/${address.bytes.length * 8}`;
  });
  const lines = [...new Set(networks)].map(
    (network) => `host postgres,replication "${role}" ${network} scram-sha-256\n`,
  );
  return `# Added by ha:\nlocal all "${user}" peer\n${lines.join('')}# From hba_file:\n${text}`;
}

/**
 * Returns the names of the settings whose values differ between two versions of a settings file.
 */
export function changedNames(before: string, after: string): readonly string[] {
  const [old, now] = [before, after].map(
    (text) => new Map(entriesIn('', text).map(({name, value}) => [name, value])),
  ) as [Map<string, string>, Map<string, string>];
  return [...new Set([...old.keys(), ...now.keys()])].filter(
    (name) => old.get(name) !== now.get(name),
  );
}

/**
 * Converts the error output of `postgres` into a message with the user's file name and line.
 * `tried` is the temporary copy of `file` that `postgres` has read, and `text` is its contents.
 */
export function settingsFaultIn(
  output: string,
  {file, tried, text}: Readonly<Record<'file' | 'tried' | 'text', string>>,
): string {
  // The token near a syntax error is omitted, because it may be part of a secret.
  const [, cause = 'it does not load'] =
    /[A-Z]+: {2}(?!skipping)(.*?)(?:, near (?:token|end)|$)/m.exec(output) ?? [];
  const [place, number] = / in file "([^"]*)" line (\d+)/.exec(cause)?.slice(1) ?? [];
  if (place === tried) return `${file}:${number}: ${cause.replace(/ in file ".*/, '')}`;
  // The error gives no line of this file. Blame the setting that it names, or else the `include`
  // that it mentions, or else the first `include`.
  const entries = entriesIn(file, text);
  const named = entries.findLast(({name}) => cause.toLowerCase().includes(`"${name}"`));
  const includes = entries.filter(({name}) => name.startsWith('include'));
  const entry = named ?? includes.find(({value}) => cause.includes(value)) ?? includes[0];
  // A relative `include` was looked up next to the temporary copy, whose directory is left out of
  // the message.
  const folder = tried.slice(0, tried.lastIndexOf('/') + 1);
  const hint = cause.includes(folder) ? '; a file that it includes needs an absolute path' : '';
  return `${file}${entry ? `:${entry.line}` : ''}: ${cause.replaceAll(folder, '')}${hint}`;
}
