/**
 * Has PostgreSQL validate the managed files (`settings_file`, `hba_file` and `ident_file`). Only a
 * server can parse pg_hba.conf, so this creates an empty scratch cluster. That server runs in
 * single-user mode, so no client can connect. It never gets the user's settings, because they could
 * make it write to the real archive.
 *
 * `resource.carried` holds the paths of the managed files, and `texts` their contents. The scratch
 * directory has one file for each, named `settings`, `hba` and `ident`. This file also finds the
 * changed settings that need a restart (`needingRestart`).
 */

import {printable} from '../../../base/host/output.ts';
import {lockOuts, wordsIn, type Rule} from './config/admission.ts';
import {carriedKinds, changedNames, settingsFaultIn, type Carried} from './config/carried.ts';
import {unfitSettings} from './config/check-host.ts';
import {entriesIn, isOn, listIn, trialWords, type Entry} from './config/loading.ts';
import {tlsFiles} from './loading.ts';
import {exists, hasLibrary} from './client-environment.ts';
import type {Postmaster} from './postmaster.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';

/**
 * Returns the errors in the files, each prefixed with its file and line. `sources` are the nodes'
 * IP addresses, whose logins pg_hba.conf must not reject. Throws if PostgreSQL cannot perform the
 * validation.
 */
export async function faultsOf(
  server: Server,
  texts: Carried,
  sources: readonly string[],
): Promise<readonly string[]> {
  const {carried = {}, user, replicationUser: role} = server.resource;
  const missing = carriedKinds.filter((kind) => carried[kind] && texts[kind] === undefined);
  if (missing.length > 0) {
    const remedy = 'ha apply copies it if it is in the configuration directory and is not empty';
    return missing.map((kind) => `${carried[kind]} cannot be read; ${remedy}`);
  }
  const faults = await inScratch(server, texts, async (folder) => {
    const [loading, read] = [
      await loadingFaults(server, folder, texts),
      await parseInScratchCluster(server, folder),
    ];
    const entries = entriesIn(carried.settings ?? '', texts.settings ?? '');
    const rules = read.rules.map((rule) => ({...rule, file: carried.hba ?? ''}));
    // The text after a colon is dropped, because it may contain a password.
    const describe = (file: string | undefined, {line, error}: Failure): string =>
      `${file}:${line}: ${error.replace(/: .*/, '').replaceAll(`${folder}/`, '')}`;
    return [
      ...loading,
      ...unfitSettings(server.resource, entries),
      ...(await missingFiles(entries, read.libraryFolder)),
      ...read.hba.map((one) => describe(carried.hba, one)),
      ...lockOuts(rules, {user, role, sources}),
      ...(read.ident ?? shortLines(texts.ident ?? '')).map((one) => describe(carried.ident, one)),
    ];
  });
  return faults.map((one) => printable(one, 400));
}

/** Writes the contents to a temporary directory, runs `work`, and removes the directory. */
async function inScratch<Value>(
  server: Server,
  texts: Carried,
  work: (folder: string) => Promise<Value>,
): Promise<Value> {
  const folder = (await server.run(['mktemp', '-d', '/tmp/ha-postgresql.XXXXXXXX'])).trim();
  try {
    for (const kind of carriedKinds)
      await server.run(['sh', '-c', 'cat >"$1"', 'sh', `${folder}/${kind}`], {
        input: texts[kind] ?? '',
      });
    return await work(folder);
  } finally {
    // The cleanup has its own time limit and signal, so that it also runs after a cancellation.
    const lasting = server.forBackground(10_000, new AbortController().signal);
    await lasting.run(['rm', '-rf', folder]).catch(asPgFailure);
  }
}

/** Returns the error, if any, that `postgres` reports when it loads the settings file. */
async function loadingFaults(server: Server, folder: string, {settings: text}: Carried) {
  if (text === undefined) return [];
  const {programs, carried} = server.resource;
  const tried = `${folder}/settings`;
  const words = [...trialWords(tried), '-c', 'lc_messages=C', '-c', 'log_min_messages=warning'];
  // The script prints only the error output, adds the line `loads` on success, and never fails.
  const script = '"$@" 2>&1 >/dev/null && echo loads; :';
  const output = await server.run(['sh', '-c', script, 'sh', `${programs}/postgres`, ...words]);
  if (/^loads$/m.test(output)) return [];
  return [settingsFaultIn(output, {file: carried!.settings!, tried, text})];
}

interface Failure {
  readonly line: number;
  readonly error: string;
}

/**
 * The scratch server's report. `rules` are the valid lines of pg_hba.conf, and `hba` its errors.
 */
interface Read {
  readonly rules: readonly Rule[];
  readonly hba: readonly Failure[];
  /** The errors in pg_ident.conf. It is null before version 15, which has no view for that file. */
  readonly ident: readonly Failure[] | null;
  readonly libraryFolder: string;
}

/** Creates the scratch cluster, and has it parse the two authentication files. */
async function parseInScratchCluster(server: Server, folder: string): Promise<Read> {
  const data = `${folder}/data`;
  const plain = ['--no-sync', '--no-locale', '-E', 'SQL_ASCII', '--wal-segsize=1'];
  await server.program('initdb', [...plain, '-D', data]);
  const failures = (view: string, where: string): string =>
    `array(select jsonb_build_object('line', line_number,
      'error', coalesce(error, 'it does not load')) from ${view} where ${where})`;
  const hasMaps = Number(await server.run(['cat', `${data}/PG_VERSION`])) >= 15;
  const facts = `jsonb_build_object('hba', ${failures('pg_hba_file_rules', 'type is null')},
    'ident', ${hasMaps ? failures('pg_ident_file_mappings', 'map_name is null') : 'null'},
    'rules', array(select jsonb_build_object('line', line_number, 'type', type,
      'databases', database, 'users', user_name, 'address', address, 'mask', netmask,
      'method', auth_method) from pg_hba_file_rules where type is not null),
    'libraryFolder', (select setting from pg_config where name = 'PKGLIBDIR'))`;
  // The result is hex-encoded, so that it is easy to find in the output of single-user mode.
  const query = `select encode(convert_to(${facts}::text, 'SQL_ASCII'), 'hex') answer`;
  const files = ['-c', `hba_file=${folder}/hba`, '-c', `ident_file=${folder}/ident`];
  const words = ['--single', '-F', '-D', data, ...files, '-c', 'exit_on_error=on', 'template1'];
  const output = await server.program('postgres', words, {
    input: `${query.replaceAll('\n', ' ')}\n`,
  });
  const [, hex] = /answer = "([0-9a-f]+)"/.exec(output) ?? [];
  if (hex === undefined) throw new PgFailure('unreadable', "PostgreSQL's response is empty");
  return JSON.parse(Buffer.from(hex, 'hex').toString()) as Read;
}

/** Finds the pg_ident.conf lines with too few fields, for versions that cannot report them. */
function shortLines(text: string): readonly Failure[] {
  return text.split('\n').flatMap((line, at, all) => {
    const isContinued = [line, all[at - 1] ?? ''].some((one) => /\\\r?$/.test(one));
    const isShort = !isContinued && wordsIn(line).some((words) => words.length < 3);
    return isShort ? [{line: at + 1, error: 'missing entry at end of line'}] : [];
  });
}

/**
 * Reports missing libraries and TLS files. A reload accepts such settings, but the next start
 * fails.
 */
async function missingFiles(entries: readonly Entry[], libraryFolder: string) {
  const last = new Map(entries.map((entry) => [entry.name, entry]));
  const path = last.get('dynamic_library_path')?.value.split(':') ?? [];
  const folders = ['$libdir', ...path].map((one) => one.replace(/^\$libdir/, libraryFolder));
  const faults: string[] = [];
  for (const {name, value, file, line} of last.values()) {
    const isPreloadList = /^(?:shared|session)_preload_libraries$/.test(name);
    for (const library of isPreloadList ? listIn(value) : []) {
      if (!(await hasLibrary(library, folders)))
        faults.push(`${file}:${line}: the library ${library} is missing: install its package`);
    }
    const isNeeded = tlsFiles.includes(name) && isOn(last.get('ssl')?.value ?? 'on');
    if (isNeeded && value.startsWith('/') && !(await exists(value)))
      faults.push(`${file}:${line}: ${value} is missing`);
  }
  return faults;
}

/** Returns the changed settings that the running server would apply only after a restart. */
export async function needingRestart(
  server: Server,
  here: Postmaster,
  [before, after]: readonly [Carried, Carried],
): Promise<readonly string[]> {
  const {configFile, data} = server.resource;
  const changed = changedNames(before.settings ?? '', after.settings ?? '');
  const query = `select jsonb_object_agg(lower(name), setting) from pg_settings
    where context = 'postmaster'`;
  const running = JSON.parse(await server.sql(here, [query])) as Record<string, string>;
  const settings = `include_if_exists '${configFile}'\n${after.settings ?? ''}`;
  const names = await inScratch(server, {settings}, async (folder) => {
    const found: string[] = [];
    for (const name of changed.filter((one) => Object.hasOwn(running, one))) {
      const words = ['-C', name, '-D', data, '-c', `config_file=${folder}/settings`];
      const value = await server.program('postgres', words).catch(asPgFailure);
      if (value !== `${running[name]}\n`) found.push(name);
    }
    return found;
  });
  // Adding or removing `hba_file` or `ident_file` changes the file's path, which needs a restart.
  // The server uses a managed file if that path is in ha's runtime directory (`server.folder`).
  const moved = (['hba', 'ident'] as const).filter(
    (kind) => (after[kind] !== undefined) !== running[`${kind}_file`]!.startsWith(server.folder),
  );
  return [...names.filter((name) => !ownSettings.has(name)), ...moved.map((one) => `${one}_file`)];
}

/** ha overrides these settings, so a change to them in `settings_file` needs no restart. */
const ownSettings = new Set(['port', 'data_directory', 'wal_log_hints', 'hba_file', 'ident_file']);
