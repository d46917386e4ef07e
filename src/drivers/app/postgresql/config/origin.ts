/**
 * Reads PostgreSQL's configuration files, and finds out which of them a server used before ha
 * adopted it. Both `ha check` and the driver use this module, so that they agree.
 */

import {object, optional, parseJson, readOrNull, text} from '../../../../base/common/fields.ts';
import {
  commandLineOf,
  formerCommandLine,
  isStartByHa,
  patroniFile,
  primaryMarkerFile,
  settingChanges,
  slotsFile,
  type ConfigLayout,
  type SettingChange,
} from './former-start.ts';
import {entriesIn, type Entry} from './loading.ts';
import type {DatabasePaths} from '../../../../config/declare/kind.ts';

/**
 * The file in the data directory that records the layout of an adopted server, if that is not the
 * configured one. A clone gets this file together with the data.
 */
export const layoutFile = 'ha-layout';
const layoutField = object({configFile: text(4_096), authDirectory: optional(text(4_096))});

/** Includes may form a circle. */
const filesMax = 200;

/** Read access to the file system. A file or directory that cannot be read counts as absent. */
interface Files {
  textOf(path: string): Promise<string | null>;
  namesIn(folder: string): Promise<readonly string[]>;
  realPath(path: string): Promise<string>;
  resolve(...paths: string[]): string;
}

const dirname = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';

/** Returns the settings in a file and in the files that it includes, which are added to `seen`. */
export async function entriesFrom(
  files: Files,
  file: string,
  seen = new Set<string>(),
): Promise<readonly Entry[]> {
  const content = seen.size < filesMax && !seen.has(file) ? await files.textOf(file) : null;
  if (content === null) return [];
  seen.add(file);
  const entries: Entry[] = [];
  for (const entry of entriesIn(file, content)) {
    const path = files.resolve(dirname(file), entry.value);
    if (entry.name === 'include_dir') {
      const names = (await files.namesIn(path)).filter((name) => /^[^.].*\.conf$/.test(name));
      for (const name of names.sort())
        entries.push(...(await entriesFrom(files, `${path}/${name}`, seen)));
    } else if (/^include(?:_if_exists)?$/.test(entry.name)) {
      entries.push(...(await entriesFrom(files, path, seen)));
    } else entries.push(entry);
  }
  return entries;
}

/** How another tool last started the server. */
export interface FormerStart {
  readonly configFile: string;
  /** The default location of pg_hba.conf and pg_ident.conf. */
  readonly authDirectory: string;
  /** The settings in `configFile`, or null if that file no longer exists. */
  readonly entries: readonly Entry[] | null;
  /** The settings on its command line. */
  readonly settings: ReadonlyMap<string, string>;
}

export interface Origin {
  /** True if ha has already taken control of the data directory. */
  readonly isManaged: boolean;
  /** Null if the data is managed, or if nothing is known about its last start. */
  readonly former: FormerStart | null;
  /** The layout with which ha runs the server, or null if that is the configured one. */
  readonly layout: ConfigLayout | null;
}

/** Finds out who has run a data directory, and with which configuration files ha has to run it. */
export async function originOf(files: Files, paths: DatabasePaths): Promise<Origin> {
  const {data} = paths;
  const [{opts, isManaged}, recorded] = await Promise.all([
    lastStart(files, data),
    files.textOf(`${data}/${layoutFile}`),
  ]);
  const former = isManaged || !opts ? null : await formerStart(files, data, opts);
  const found = former === null ? await recordedLayout(files, data, recorded) : layoutOf(former);
  const isConfigured = found?.configFile === paths.configFile;
  // The key `config_file` takes precedence over what was found.
  const applies = isConfigured ? found.authDirectory !== undefined : !paths.isConfigFileSet;
  return {isManaged, former, layout: applies ? found : null};
}

async function lastStart(files: Files, data: string) {
  // A managed server may have been started by hand, so ha's own files count as evidence too.
  const names = ['postmaster.opts', primaryMarkerFile, slotsFile];
  const [opts, marker, slots] = await Promise.all(
    names.map((name) => files.textOf(`${data}/${name}`)),
  );
  return {opts, isManaged: isStartByHa(opts ?? '') || marker !== null || slots !== null};
}

/** Returns true if Patroni has run this data directory, and ha has not adopted it yet. */
export async function belongsToPatroni(files: Files, data: string): Promise<boolean> {
  if ((await files.textOf(`${data}/${patroniFile}`)) === null) return false;
  return !(await lastStart(files, data)).isManaged;
}

async function formerStart(files: Files, data: string, opts: string): Promise<FormerStart | null> {
  const line = formerCommandLine(opts);
  if (line === null) return null;
  const isData = async (path: string): Promise<boolean> => {
    const [one, other] = await Promise.all([path, data].map((it) => files.realPath(it)));
    return one === other;
  };
  // The working directory of that start is unknown, so a relative `-D` is taken to mean the data.
  const named = line.directory?.startsWith('/') === true ? files.resolve(line.directory) : data;
  const directory = (await isData(named)) ? data : named;
  const configFile = files.resolve(
    directory,
    line.settings.get('config_file') ?? 'postgresql.conf',
  );
  const entries =
    (await files.textOf(configFile)) !== null ? await entriesFrom(files, configFile) : null;
  const ranOn =
    line.settings.get('data_directory') ??
    entries?.findLast(({name}) => name === 'data_directory')?.value;
  // If the data was copied or moved here, the command line describes another server.
  if (directory !== data && !(await isData(ranOn ?? directory))) return null;
  return {configFile, authDirectory: directory, entries, settings: line.settings};
}

function layoutOf({configFile, authDirectory, entries}: FormerStart): ConfigLayout | null {
  if (entries === null) return null;
  const namesBoth = ['hba_file', 'ident_file'].every((one) =>
    entries.some(({name}) => name === one),
  );
  return {configFile, ...(!namesBoth && authDirectory !== dirname(configFile) && {authDirectory})};
}

/** Formats the contents of `layoutFile`. Paths in the data directory are relative to it. */
export function layoutText(data: string, layout: ConfigLayout): string {
  const relative = (_key: string, path: unknown): unknown =>
    typeof path === 'string' && `${path}/`.startsWith(`${data}/`)
      ? `.${path.slice(data.length)}`
      : path;
  return `${JSON.stringify(layout, relative)}\n`;
}

async function recordedLayout(
  files: Files,
  data: string,
  json?: string | null,
): Promise<ConfigLayout | null> {
  const found = json ? readOrNull(layoutField, parseJson(json)) : null;
  if (found === null) return null;
  const configFile = files.resolve(data, found.configFile);
  // The record may have been cloned from a node that keeps its files elsewhere.
  if (found.configFile.startsWith('/') && (await files.textOf(configFile)) === null) return null;
  const {authDirectory} = found;
  return {configFile, ...(authDirectory && {authDirectory: files.resolve(data, authDirectory)})};
}

/**
 * Returns the settings that an adoption would change. `managed` is the contents of `settings_file`,
 * and `running` has the active values of the settings whose change is waiting for a restart.
 */
export async function adoptionChanges(
  files: Files,
  paths: DatabasePaths,
  {former, layout}: Origin,
  {
    managed = '',
    running = new Map(),
  }: {managed?: string | undefined; running?: ReadonlyMap<string, string> | undefined},
): Promise<readonly SettingChange[]> {
  if (former === null) return [];
  const {data, carried = {}} = paths;
  const {configFile, authDirectory = dirname(configFile)} = layout ?? {
    configFile: paths.configFile,
  };
  const [own, altered, control] = await Promise.all([
    entriesFrom(files, configFile),
    entriesFrom(files, `${data}/postgresql.auto.conf`),
    entriesFrom(files, `${dirname(configFile)}/pg_ctl.conf`),
  ]);
  const chosen = entriesIn(carried.settings ?? '', managed);
  const listed = (settings: Iterable<readonly [string, string]>, file = configFile) =>
    [...settings].map(([name, value]) => ({name, value, file}));
  const authFiles = (folder: string) =>
    listed(['hba', 'ident'].map((kind) => [`${kind}_file`, `${folder}/pg_${kind}.conf`]));
  // ha passes on the options in Debian's pg_ctl.conf, in which `-o` precedes those for the server.
  const options = control.findLast(({name}) => name === 'pg_ctl_options')?.value.split(/\s+/) ?? [];
  const passed = commandLineOf(options.filter((_, at) => options[at - 1] === '-o')).settings;
  const changes = settingChanges({
    before: [
      ...authFiles(former.authDirectory),
      ...(former.entries ?? own),
      ...altered,
      ...listed(former.settings),
      ...listed(running),
    ],
    after: [...authFiles(authDirectory), ...own, ...chosen, ...altered, ...listed(passed)],
    chosen,
  });
  const isLost = former.entries === null && former.configFile !== configFile;
  if (isLost && !paths.isConfigFileSet) {
    const [before, after] = [former.configFile, configFile];
    return [{name: 'config_file', before, after, file: null, isAccepted: false}];
  }
  // The keys `hba_file` and `ident_file` replace these files on purpose.
  const isReplaced = (name: string): boolean =>
    (name === 'hba_file' && 'hba' in carried) || (name === 'ident_file' && 'ident' in carried);
  return changes.filter(({name}) => !isReplaced(name));
}
