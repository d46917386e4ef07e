/**
 * Determines whether a server's configuration files load, and whether ha's settings are active.
 *
 * The server reads a file that ha generates (`own`), which includes the user's `config_file`. If
 * the user's file does not load, ha can include a fallback instead (the *stand-in*), which has only
 * the settings that do load.
 */

/** One setting in a configuration file. Its value may be a secret. */
export interface Entry {
  readonly name: string;
  readonly value: string;
  readonly file: string;
  readonly line: number;
}

/** A row of `pg_file_settings`. A line with a syntax error has an empty name. */
interface Row extends Entry {
  readonly isBad: boolean;
  readonly isApplied: boolean;
  readonly isKnown: boolean;
}

interface Setting {
  readonly value: string;
  /** PostgreSQL's built-in default. */
  readonly standard: string;
  /** The file that the active value came from. */
  readonly file: string | null;
  /** True if `value` may differ from what a client would get after the next start. */
  readonly isMasked: boolean;
  /** True if a change of the setting is waiting for a restart. */
  readonly isPending: boolean;
}

export interface Settings {
  /** The current contents of the files. `inForce` holds the values that the server is using. */
  readonly rows: readonly Row[];
  readonly inForce: Readonly<Record<string, Setting>>;
}

/** The settings whose activation ha verifies, because commits and replication depend on them. */
const readBack = ['synchronous_standby_names', 'primary_conninfo', 'primary_slot_name'];

/**
 * Returns the two queries for `Settings`. Their order matters, because reading `pg_file_settings`
 * sets the `pending_restart` flags that the second query returns.
 */
export function settingsCommands(names: readonly string[]): readonly string[] {
  return [
    `select coalesce(jsonb_agg(jsonb_build_object('name', coalesce(lower(name), ''),
      'value', coalesce(setting, ''), 'file', sourcefile, 'line', sourceline,
      'isBad', error is not null, 'isApplied', applied,
      'isKnown', strpos(name, '.') > 0 or current_setting(name, true) is not null)
      order by seqno), '[]') from pg_file_settings where sourcefile is not null`,
    `select jsonb_object_agg(lower(name), jsonb_build_object('value', coalesce(reset_val, ''),
      'standard', coalesce(boot_val, ''), 'file', sourcefile, 'isPending', pending_restart,
      'isMasked', context = 'postmaster'
        or source not in ('default', 'configuration file', 'environment variable')))
      from pg_settings where sourcefile is not null or pending_restart
        or lower(name) = any('{${[...names, ...readBack].join(',')}}')`,
  ];
}

/**
 * Returns the value that the files give to clients, ignoring overrides of a role or this session.
 */
export function valueIn({rows, inForce}: Settings, name: string): string {
  const setting = inForce[name];
  if (setting?.isMasked === false) return setting.value;
  return rows.findLast((row) => row.name === name)?.value ?? setting?.standard ?? '';
}

/**
 * Returns true if PostgreSQL ignores every reload, which an unknown name or a syntax error causes.
 */
export const isBlocked = ({rows}: Settings): boolean => !rows.some((row) => row.isApplied);

/** Returns true if the setting was made with `alter system`. */
export const isAltered = ({file}: Entry): boolean => file.endsWith('/postgresql.auto.conf');

/** Returns the first line that has an error, other than a change that only needs a restart. */
export function badRow({rows, inForce}: Settings): Entry | undefined {
  return rows.find(({isBad, name}) => isBad && inForce[name]?.isPending !== true);
}

/**
 * Returns the settings in ha's generated file `own` whose active value in the server is different.
 */
export function unappliedSettings({rows, inForce}: Settings, own: string): readonly string[] {
  return readBack.filter((name) => {
    const row = rows.findLast((one) => one.name === name && one.file === own);
    return row !== undefined && row.value !== inForce[name]?.value;
  });
}

/**
 * Returns an error text if a file does not load, or if `alter system` overrides a setting in ha's
 * generated file `own`. Otherwise it returns null.
 */
export function loadingFault(settings: Settings, own: string): string | null {
  const {rows} = settings;
  const bad = badRow(settings);
  if (bad !== undefined) {
    const harm = isBlocked(settings) ? 'ignores each reload, and would' : 'would';
    const what = bad.name === '' ? 'is not understood' : `has a wrong setting (${bad.name})`;
    const where = bad.file === own ? 'config_file is missing' : `${bad.file}:${bad.line} ${what}`;
    return `${where}, so PostgreSQL ${harm} not start again: correct that, and reload`;
  }
  // Even an equal value is reported, because it would override ha's next change.
  const later = rows.find((row) => readBack.includes(row.name) && isAltered(row));
  if (later === undefined) return null;
  const {file, line, name} = later;
  return (
    `${file}:${line} overrides ha's value of ${name}. Run "alter system reset ${name}", and ` +
    'reload'
  );
}

/**
 * Returns the user's settings without the lines that do not load. A setting whose line is faulty
 * keeps its active value.
 */
export function loadablePart({rows, inForce}: Settings, own: string): string {
  const isUsers = (one: Entry): boolean => one.file !== own && !isAltered(one);
  // The active values are written first, so that each valid line of the files overrides them.
  const former = Object.entries(inForce).flatMap(([name, {value, file}]) =>
    file === null ? [] : [{name, value, file, line: 0}],
  );
  const quoted = (value: string): string =>
    value.replaceAll(/['\\]/g, '$&$&').replaceAll('\n', String.raw`\n`);
  return [...former, ...rows.filter((row) => row.isKnown && !row.isBad)]
    .filter(isUsers)
    .map(({name, value}) => `${name} = '${quoted(value)}'\n`)
    .join('');
}

/**
 * Rewrites ha's generated file to include the fallback `standIn` instead of the user's file. If
 * `standIn` is null, the user's file is included again.
 */
export function withStandIn(text: string, standIn: string | null): string {
  // The user's `include` stays on the same line as a comment, so that it can be restored.
  const before = standIn === null ? '' : `include = '${standIn}' # `;
  return text.replace(/^(?:include = '[^']*' # )?(?=include = )/m, () => before);
}

/**
 * Returns the arguments with which `postgres` only reads the file, and fails if it does not load.
 */
export function trialWords(configFile: string): readonly string[] {
  return ['-C', 'port', '-D', '/', '-c', `config_file=${configFile}`];
}

/** Parses a configuration file without a server. Lines that are not settings are skipped. */
export function entriesIn(file: string, text: string): readonly Entry[] {
  return text.split('\n').flatMap((line, at) => {
    const found = /^\s*([\w.]+)\s*=?\s*(?:'((?:[^'\\]|''|\\.)*)'|([^\s#']+))/.exec(line);
    if (found === null) return [];
    const value = found[3] ?? found[2]!.replaceAll(/['\\](.)/g, '$1');
    return [{name: found[1]!.toLowerCase(), value, file, line: at + 1}];
  });
}

export const isOn = (value: string): boolean => /^(?:on|t|y|1)/i.test(value);

/** Splits a comma-separated setting into its items, and removes the quotes. */
export function listIn(value: string): readonly string[] {
  return value.split(',').flatMap((one) => one.trim().replaceAll('"', '') || []);
}
