/** The files for PostgreSQL that a service names, and that `ha apply` brings to each node. */

import {parseAddress} from '../../../../base/common/ip-address.ts';
import {entriesIn} from './loading.ts';

export const carriedKinds = ['settings', 'hba', 'ident'] as const;

/** A path or a text for each file that the service names. */
export type Carried = Readonly<Partial<Record<(typeof carriedKinds)[number], string>>>;

/** What a node says of the files of a change. */
export interface Tried {
  /** Each begins with the file and the line. */
  readonly faults: readonly string[];
  /** The settings that the running server takes only at a start. Null if it reloads nothing. */
  readonly restart: readonly string[] | null;
}

/** The names of the copies in the folder of ha. */
export const copyNames = {
  /** It includes `config_file`, and then the settings. */
  both: 'yours.conf',
  settings: 'settings.conf',
  hba: 'pg_hba.conf',
  ident: 'pg_ident.conf',
} as const;

export interface Logins {
  /** The superuser, as whom ha probes. */
  readonly user: string;
  readonly role: string;
  /** The addresses of the nodes. */
  readonly sources: readonly string[];
}

/** The first rule that fits decides, so those of ha come first. */
export function withOwnRules(text: string, {user, role, sources}: Logins): string {
  const networks = sources.flatMap((source) => {
    const address = parseAddress(source.replace(/%.*/, ''));
    return address === null ? [] : `${address.text}/${address.bytes.length * 8}`;
  });
  const lines = [...new Set(networks)].map(
    (network) => `host postgres,replication "${role}" ${network} scram-sha-256\n`,
  );
  return `# Added by ha:\nlocal all "${user}" peer\n${lines.join('')}# From hba_file:\n${text}`;
}

/** The names of the settings that two texts give different values. */
export function changedNames(before: string, after: string): readonly string[] {
  const [old, now] = [before, after].map(
    (text) => new Map(entriesIn('', text).map(({name, value}) => [name, value])),
  ) as [Map<string, string>, Map<string, string>];
  return [...new Set([...old.keys(), ...now.keys()])].filter(
    (name) => old.get(name) !== now.get(name),
  );
}

/** Finds the line in what `postgres` has said of the file `tried`, which is a copy of `file`. */
export function settingsFaultIn(
  output: string,
  {file, tried, text}: Readonly<Record<'file' | 'tried' | 'text', string>>,
): string {
  // The token at which a line breaks may be part of a secret.
  const [, cause = 'it does not load'] =
    /[A-Z]+: {2}(?!skipping)(.*?)(?:, near (?:token|end)|$)/m.exec(output) ?? [];
  const [place, number] = / in file "([^"]*)" line (\d+)/.exec(cause)?.slice(1) ?? [];
  if (place === tried) return `${file}:${number}: ${cause.replace(/ in file ".*/, '')}`;
  const entries = entriesIn(file, text);
  const named = entries.findLast(({name}) => cause.toLowerCase().includes(`"${name}"`));
  const includes = entries.filter(({name}) => name.startsWith('include'));
  const entry = named ?? includes.find(({value}) => cause.includes(value)) ?? includes[0];
  const folder = tried.slice(0, tried.lastIndexOf('/') + 1);
  const hint = cause.includes(folder) ? '; a file that it includes needs an absolute path' : '';
  return `${file}${entry ? `:${entry.line}` : ''}: ${cause.replaceAll(folder, '')}${hint}`;
}
