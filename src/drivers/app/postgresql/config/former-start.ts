/**
 * Compares how a server ran before its adoption with how ha would run it. PostgreSQL records the
 * command line of its last start in `postmaster.opts`, and keeps that file after it has stopped.
 */

import {isSecretName} from '../../../../base/common/secret-names.ts';
import type {Entry} from './loading.ts';

/** The file that ha writes into the data directory of a primary (see rules/primary-marker.ts). */
export const primaryMarkerFile = 'ha-wrote';
/**
 * This file lists the slots that ha has created for nodes, so it can drop them after `nodes`
 * changes. Every data directory that ha runs has it.
 */
export const slotsFile = 'ha-slots';

/** The file in which Patroni keeps a copy of its dynamic configuration, in the data directory. */
export const patroniFile = 'patroni.dynamic.json';

/** Where a server's configuration files are. */
export interface ConfigLayout {
  readonly configFile: string;
  /** The default location of pg_hba.conf and pg_ident.conf, if that is not next to `configFile`. */
  readonly authDirectory?: string;
}

/** The command line of a server. */
export interface CommandLine {
  /** The argument of `-D`, which is either the data directory or a configuration directory. */
  readonly directory: string | null;
  readonly settings: ReadonlyMap<string, string>;
}

/** A setting that would have another value under ha. A null value is PostgreSQL's default. */
export interface SettingChange {
  readonly name: string;
  readonly before: string | null;
  readonly after: string | null;
  /** The file that `after` comes from. */
  readonly file: string | null;
  /** True if `settings_file` asks for the new value. */
  readonly isAccepted: boolean;
}

/** The options of `postgres` that take an argument, and the setting for which each one stands. */
const valueOptions: Readonly<Record<string, string>> = {
  B: 'shared_buffers',
  h: 'listen_addresses',
  k: 'unix_socket_directories',
  N: 'max_connections',
  p: 'port',
  S: 'work_mem',
};
const flagOptions: Readonly<Record<string, string>> = {'-F': 'fsync=off', '-l': 'ssl=on'};

/** Parses the arguments of `postgres`. */
export function commandLineOf(words: readonly string[]): CommandLine {
  let directory: string | null = null;
  const settings = new Map<string, string>();
  for (let at = 0; at < words.length; at += 1) {
    const word = words[at]!;
    const [, letter = '', attached] = /^-([-cDBhkNpS])(.*)/s.exec(word) ?? [];
    const value = letter === '' ? (flagOptions[word] ?? '') : attached || (words[++at] ?? '');
    if (letter === 'D') directory = value;
    else if (letter in valueOptions) settings.set(valueOptions[letter]!, value);
    else {
      const [, name, text] = /^([\w.-]+)=(.*)/s.exec(value) ?? [];
      if (name !== undefined) settings.set(name.toLowerCase().replaceAll('-', '_'), text!);
    }
  }
  return {directory, settings};
}

export const isStartByHa = (opts: string): boolean => opts.includes('/ha-postgresql/');

/**
 * Parses `postmaster.opts`. Returns null for a start by pg_upgrade (`-b`), whose settings are not
 * meant to last.
 */
export function formerCommandLine(opts: string): CommandLine | null {
  // PostgreSQL puts each argument in double quotes, but does not escape anything inside them.
  const words = /^.*? "(.*)"\s*$/s.exec(opts)?.[1]!.split('" "') ?? [];
  return words.includes('-b') ? null : commandLineOf(words);
}

/** Matches the settings that ha must control, or that only serve the tool that starts a server. */
const ownedByHa = new RegExp(
  `^(?:${[
    'config_file|data_directory|external_pid_file|port|hot_standby|wal_log_hints',
    'primary_conninfo|primary_slot_name|synchronous_standby_names|wal_retrieve_retry_interval',
    'promote_trigger_file|recovery_target(?:_lsn|_name|_time|_xid|_timeline)?',
  ].join('|')})$`,
);
/** Replication needs these settings, so ha supplies a value if the files have none. */
const suppliedByHa = new Set(['listen_addresses', 'max_wal_senders', 'max_replication_slots']);

const units: Readonly<Record<string, readonly [factor: number, base: string]>> = {
  kB: [2 ** 10, 'B'],
  MB: [2 ** 20, 'B'],
  GB: [2 ** 30, 'B'],
  TB: [2 ** 40, 'B'],
  s: [1_000, 'ms'],
  min: [60_000, 'ms'],
  h: [3_600_000, 'ms'],
  d: [86_400_000, 'ms'],
};

/** Gives equal values the same spelling, for example `1GB` and `1024MB`, or `on` and `true`. */
function normalized(value: string | null): string | null {
  if (value === null) return null;
  if (/^(?:on|true|yes)$/i.test(value)) return '1';
  if (/^(?:off|false|no)$/i.test(value)) return '0';
  const [, amount, unit = ''] = /^(\d+) *([A-Za-z]+)$/.exec(value) ?? [];
  return Object.hasOwn(units, unit)
    ? `${Number(amount) * units[unit]![0]}${units[unit]![1]}`
    : value;
}

type Setting = Pick<Entry, 'name' | 'value'>;

/** The settings to compare. In each list, the last entry with a given name counts. */
export interface Comparison {
  readonly before: readonly Setting[];
  readonly after: readonly (Setting & Pick<Entry, 'file'>)[];
  /** The entries of `settings_file`, which are the operator's own choice. */
  readonly chosen: readonly Setting[];
}

/** Returns the settings that would change, apart from those that ha must control. */
export function settingChanges(comparison: Comparison): readonly SettingChange[] {
  const byName = <One extends Setting>(all: readonly One[]) =>
    new Map(all.map((one) => [one.name, one]));
  const [old, now] = [byName(comparison.before), byName(comparison.after)];
  const chosen = byName(comparison.chosen);
  return [...new Set([...old.keys(), ...now.keys()])].sort().flatMap((name) => {
    const [before, after] = [old.get(name)?.value ?? null, now.get(name)?.value ?? null];
    if (ownedByHa.test(name) || normalized(before) === normalized(after)) return [];
    if (after === null && suppliedByHa.has(name)) return [];
    // pg_ctlcluster passes Debian's built-in default on the command line.
    if (after === null && name === 'unix_socket_directories' && before === '/var/run/postgresql')
      return [];
    const isAccepted =
      after !== null && normalized(chosen.get(name)?.value ?? null) === normalized(after);
    return [{name, before, after, file: now.get(name)?.file ?? null, isAccepted}];
  });
}

/** Describes a change. A value is omitted if it might contain a secret, as a command might. */
export function changeText({name, before, after, file}: SettingChange): string {
  const isPlain = [before, after].every((one) => /^[\w./,*+-]{0,100}$/.test(one ?? ''));
  const shown = (value: string | null): string => (value === null ? 'the default' : `'${value}'`);
  const values = isPlain && !isSecretName(name) ? ` from ${shown(before)} to ${shown(after)}` : '';
  return `${name}${values}${file === null ? '' : ` (set in ${file})`}`;
}

/** Says how to remove or accept a change. */
export function changeRemedy({name}: Pick<SettingChange, 'name'>): string {
  if (/^(?:config|hba|ident)_file$/.test(name))
    return `Set the key ${name} of the section to the file that PostgreSQL should use.`;
  return (
    'To keep a value, set it in the configuration files of PostgreSQL. To accept a new value, ' +
    'write it into settings_file and run ha apply.'
  );
}
