/** Reads what `ha check` must know of the files of PostgreSQL. What can not be read is left out. */

import {readdir, readlink, stat} from 'node:fs/promises';
import {dirname, resolve} from 'node:path';
import {printable} from '../../base/host/output.ts';
import {wordsBefore} from '../../base/host/run-as.ts';
import {run, type RunResult} from '../../base/host/run.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {entriesIn, trialWords, type Entry} from '../../drivers/app/postgresql/config/loading.ts';
import {passwordFault} from '../../drivers/app/postgresql/config/password.ts';
import type {DatabasePaths} from '../declare/kind.ts';
import {fileBytesMax} from '../findings/limits.ts';
import type {DatabaseFact} from '../host-facts.ts';
import {decodeText} from './decode-text.ts';
import {mapBounded, readBounded} from './bounded.ts';

interface Options {
  readonly deadlineMs: number;
  /** True if programs of PostgreSQL may be started. */
  readonly mayRun: boolean;
  /** Returns the place where the future content of a path is now. */
  readonly locate: (path: string) => string;
}

/** Includes may form a circle. */
const filesMax = 200;

async function textOf(path: string): Promise<string | null> {
  const read = await readBounded(path, fileBytesMax);
  return 'bytes' in read ? read.bytes.toString('utf8') : null;
}

const namesIn = (folder: string): Promise<readonly string[]> => readdir(folder).catch(() => []);

export async function databaseFacts(
  all: readonly DatabasePaths[],
  options: Options,
): Promise<ReadonlyMap<string, DatabaseFact>> {
  const facts = new Map<string, DatabaseFact>();
  await mapBounded(all, 2, async (paths) => {
    const fact = await Deadline.in(options.deadlineMs).race(databaseFact(paths, options));
    if (fact !== undefined) facts.set(paths.data, fact);
  });
  return facts;
}

async function databaseFact(paths: DatabasePaths, options: Options): Promise<DatabaseFact> {
  const {data, configFile, programs} = paths;
  const seen = new Set<string>();
  const carried = await carriedTexts(paths, options);
  const entries = [
    ...(await entriesFrom(configFile, seen)),
    ...entriesIn(paths.carried?.settings ?? '', carried?.settings ?? ''),
    ...(await entriesFrom(`${data}/postgresql.auto.conf`, seen)),
  ];
  const beside = dirname(configFile);
  const file = entries.findLast(({name}) => name === 'hba_file')?.value ?? `${beside}/pg_hba.conf`;
  const text = await textOf(file);
  const asked = options.mayRun ? await askPrograms(paths, options, seen.has(configFile)) : null;
  const packaged = /\/(?:postgresql\/|pgsql-)(\d+)\/bin$/.exec(programs)?.[1];
  return {
    entries,
    ...(carried && {carried}),
    loading: asked?.loading ?? null,
    admission: text === null ? null : {file, text},
    major: Number.parseInt((await textOf(`${data}/PG_VERSION`)) ?? '', 10) || null,
    programsMajor: Number(asked?.major ?? packaged) || null,
    hasRun: (await textOf(`${data}/postmaster.opts`))?.includes('/ha-postgresql/') === true,
    isManual: /^\s*(?:manual|disabled)\b/m.test((await textOf(`${beside}/start.conf`)) ?? ''),
    tablespaces: await tablespacesOf(data),
    password: await passwordIn(paths.passwordFile, options),
  };
}

async function carriedTexts(
  {carried}: DatabasePaths,
  {locate}: Options,
): Promise<DatabaseFact['carried']> {
  if (carried === undefined) return undefined;
  const texts: Record<string, string> = {};
  for (const [kind, path] of Object.entries(carried)) {
    const read = await readBounded(locate(path), fileBytesMax);
    if ('bytes' in read) texts[kind] = decodeText(read.bytes).text.replace(/^\uFEFF/, '');
  }
  return texts;
}

async function entriesFrom(file: string, seen: Set<string>): Promise<readonly Entry[]> {
  const text = seen.size < filesMax && !seen.has(file) ? await textOf(file) : null;
  if (text === null) return [];
  seen.add(file);
  const entries: Entry[] = [];
  for (const entry of entriesIn(file, text)) {
    const path = resolve(dirname(file), entry.value);
    if (entry.name === 'include_dir') {
      const names = (await namesIn(path)).filter((name) => /^[^.].*\.conf$/.test(name));
      for (const name of names.sort())
        entries.push(...(await entriesFrom(`${path}/${name}`, seen)));
    } else if (/^include(?:_if_exists)?$/.test(entry.name)) {
      entries.push(...(await entriesFrom(path, seen)));
    } else entries.push(entry);
  }
  return entries;
}

/** Only PostgreSQL knows all its settings. It runs as the user who may change these files. */
async function askPrograms(
  {user, programs, configFile}: DatabasePaths,
  {deadlineMs}: Options,
  hasFile: boolean,
): Promise<{major: string | undefined; loading: string | null} | null> {
  const plain = {group: null, cwd: null, umask: null, environment: new Map(), limits: new Map()};
  const limits = {deadline: Deadline.in(deadlineMs), signal: AbortSignal.timeout(deadlineMs)};
  const before = await wordsBefore({...plain, user}, limits);
  if (!before.ok) return null;
  const ask = (words: readonly string[]): Promise<RunResult> =>
    run({argv: [`${programs}/postgres`, ...words], before: before.value, deadlineMs});
  const version = await ask(['--version']);
  const major = /\) (\d+)/.exec(version.stdout)?.[1];
  const tried = hasFile && major !== undefined ? await ask(trialWords(configFile)) : version;
  if (major === undefined || tried.kind !== 'exited' || tried.code === 0)
    return {major, loading: null};
  // The token at which a line breaks may be part of a secret.
  const [, cause = ''] = /[A-Z]+: {2}(?!skipping)(.*?)(?:, near token|$)/m.exec(tried.stderr) ?? [];
  return {major, loading: `${configFile} does not load: ${printable(cause, 300)}`};
}

async function tablespacesOf(data: string): Promise<DatabaseFact['tablespaces']> {
  const found = (await namesIn(`${data}/pg_tblspc`)).map(async (name) => {
    const link = `${data}/pg_tblspc/${name}`;
    const target = await readlink(link).catch(() => null);
    if (target === null) return [];
    const exists = (await stat(link).catch(() => null)) !== null;
    return [{link, target: resolve(dirname(link), target), exists}];
  });
  return (await Promise.all(found)).flat();
}

async function passwordIn(path: string, {locate}: Options): Promise<DatabaseFact['password']> {
  const read = await readBounded(locate(path), fileBytesMax);
  if ('failure' in read)
    return read.failure === 'missing' ? {text: `${path} is missing`, isMissing: true} : null;
  const mode = (await stat(locate(path)).catch(() => null))?.mode ?? 0;
  const fault =
    passwordFault(read.bytes.toString('utf8').split(/\r?\n/, 1)[0]!) ??
    ((mode & 0o044) === 0 ? null : 'others can read it');
  return fault === null ? null : {text: `${path}: ${fault}`, isMissing: false};
}
