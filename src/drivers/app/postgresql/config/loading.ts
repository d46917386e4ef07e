/** Whether the files of a server load, and whether what ha has written there is in force. */

/** A line of a configuration file. Its value may be a secret. */
export interface Entry {
  readonly name: string;
  readonly value: string;
  readonly file: string;
  readonly line: number;
}

/** A row of `pg_file_settings`. A line that is not understood has no name. */
interface Row extends Entry {
  readonly isBad: boolean;
  readonly isApplied: boolean;
  readonly isKnown: boolean;
}

interface Setting {
  readonly value: string;
  readonly standard: string;
  /** The file from which it has come. */
  readonly file: string | null;
  /** True if `value` may not be what a client gets after the next start. */
  readonly isMasked: boolean;
  readonly isPending: boolean;
}

export interface Settings {
  /** The files as they are now. */
  readonly rows: readonly Row[];
  readonly inForce: Readonly<Record<string, Setting>>;
}

/** Commits and copies depend on these. */
const readBack = ['synchronous_standby_names', 'primary_conninfo', 'primary_slot_name'];

/** The first one marks the changes that only wait for a restart, which the second one shows. */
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

/** What the files give to clients, without what a role or this session has set. */
export function valueIn({rows, inForce}: Settings, name: string): string {
  const setting = inForce[name];
  if (setting?.isMasked === false) return setting.value;
  return rows.findLast((row) => row.name === name)?.value ?? setting?.standard ?? '';
}

/** An unknown name, or a line that is not understood, makes PostgreSQL ignore each reload. */
export const isBlocked = ({rows}: Settings): boolean => !rows.some((row) => row.isApplied);

export const isAltered = ({file}: Entry): boolean => file.endsWith('/postgresql.auto.conf');

export function badRow({rows, inForce}: Settings): Entry | undefined {
  return rows.find(({isBad, name}) => isBad && inForce[name]?.isPending !== true);
}

/** The settings in the file `own` that have another value in the server. */
export function unheeded({rows, inForce}: Settings, own: string): readonly string[] {
  return readBack.filter((name) => {
    const row = rows.findLast((one) => one.name === name && one.file === own);
    return row !== undefined && row.value !== inForce[name]?.value;
  });
}

/** Null if the files load, and no later line undoes a setting in the file `own`. */
export function loadingFault(settings: Settings, own: string): string | null {
  const {rows} = settings;
  const bad = badRow(settings);
  if (bad !== undefined) {
    const harm = isBlocked(settings) ? 'ignores each reload, and would' : 'would';
    const what = bad.name === '' ? 'is not understood' : `has a wrong setting (${bad.name})`;
    const where = bad.file === own ? 'config_file is missing' : `${bad.file}:${bad.line} ${what}`;
    return `${where}, so PostgreSQL ${harm} not start again: correct that, and reload`;
  }
  // Even an equal value would undo the next change.
  const later = rows.find((row) => readBack.includes(row.name) && isAltered(row));
  if (later === undefined) return null;
  const {file, line, name} = later;
  return `${file}:${line} overrides ${name} of ha: type "alter system reset ${name}", and reload`;
}

/** The user's settings without the lines that do not load. What those had set stays in force. */
export function loadablePart({rows, inForce}: Settings, own: string): string {
  const isUsers = (one: Entry): boolean => one.file !== own && !isAltered(one);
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

/** The file of ha with `standIn` in the place of the user's file, or with that file again. */
export function withStandIn(text: string, standIn: string | null): string {
  const before = standIn === null ? '' : `include = '${standIn}' # `;
  return text.replace(/^(?:include = '[^']*' # )?(?=include = )/m, () => before);
}

/** With these words `postgres` only reads the file, and fails if it does not load. */
export function trialWords(configFile: string): readonly string[] {
  return ['-C', 'port', '-D', '/', '-c', `config_file=${configFile}`];
}

/** The settings of a file that is read without a server. A line that is no setting is left out. */
export function entriesIn(file: string, text: string): readonly Entry[] {
  return text.split('\n').flatMap((line, at) => {
    const found = /^\s*([\w.]+)\s*=?\s*(?:'((?:[^'\\]|''|\\.)*)'|([^\s#']+))/.exec(line);
    if (found === null) return [];
    const value = found[3] ?? found[2]!.replaceAll(/['\\](.)/g, '$1');
    return [{name: found[1]!.toLowerCase(), value, file, line: at + 1}];
  });
}

export const isOn = (value: string): boolean => /^(?:on|t|y|1)/i.test(value);

export function listIn(value: string): readonly string[] {
  return value.split(',').flatMap((one) => one.trim().replaceAll('"', '') || []);
}
