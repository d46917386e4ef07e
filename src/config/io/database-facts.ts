/** Reads what `ha check` must know of the files of PostgreSQL. What can not be read is left out. */

import {readlink, stat} from 'node:fs/promises';
import {dirname, resolve} from 'node:path';
import {localFiles, namesIn, textOf} from '../../base/host/local-files.ts';
import {printable} from '../../base/host/output.ts';
import {wordsBefore} from '../../base/host/run-as.ts';
import {run, type RunResult} from '../../base/host/run.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {isStartByHa} from '../../drivers/app/postgresql/config/former-start.ts';
import {entriesIn, trialWords} from '../../drivers/app/postgresql/config/loading.ts';
import {
  adoptionChanges,
  entriesFrom,
  originOf,
} from '../../drivers/app/postgresql/config/origin.ts';
import {passwordFault} from '../../drivers/app/postgresql/config/password.ts';
import {placeFaults} from '../../drivers/app/postgresql/config/places-trial.ts';
import type {DatabasePaths} from '../declare/kind.ts';
import {fileBytesMax} from '../findings/limits.ts';
import type {DatabaseFact} from '../host-facts.ts';
import {decodeText} from './decode-text.ts';
import {mapBounded, readBounded} from '../../base/host/bounded.ts';

interface Options {
  readonly deadlineMs: number;
  /** True if programs of PostgreSQL may be started. */
  readonly mayRun: boolean;
  /** Returns the place where the future content of a path is now. */
  readonly locate: (path: string) => string;
}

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

/** initdb creates `template0`, `template1` and `postgres`. */
const databasesOfInitdb = 3;

async function databaseFact(configured: DatabasePaths, options: Options): Promise<DatabaseFact> {
  const origin = await originOf(localFiles, configured);
  const paths = {...configured, ...origin.layout};
  const {data, configFile, programs} = paths;
  const seen = new Set<string>();
  const carried = await carriedTexts(paths, options);
  const entries = [
    ...(await entriesFrom(localFiles, configFile, seen)),
    ...entriesIn(paths.carried?.settings ?? '', carried?.settings ?? ''),
    ...(await entriesFrom(localFiles, `${data}/postgresql.auto.conf`, seen)),
  ];
  const beside = paths.authDirectory ?? dirname(configFile);
  const file = entries.findLast(({name}) => name === 'hba_file')?.value ?? `${beside}/pg_hba.conf`;
  const text = await textOf(file);
  const asUser = options.mayRun ? await runnerFor(paths, options) : null;
  const [asked, places] = await Promise.all([
    asUser && askPrograms(paths, asUser, seen.has(configFile)),
    asUser && placeFaults(paths, async (argv) => (await asUser(argv)).stdout),
  ]);
  const packaged = /\/(?:postgresql\/|pgsql-)(\d+)\/bin$/.exec(programs)?.[1];
  // On a new installation, `settings_file` is expected to differ from the package's settings.
  const databases = (await namesIn(`${data}/base`)).filter((name) => /^\d+$/.test(name));
  const changes = (
    await adoptionChanges(localFiles, configured, origin, {managed: carried?.settings})
  ).filter(({isAccepted}) => !isAccepted || databases.length > databasesOfInitdb);
  const startConf = await textOf(`${dirname(configured.configFile)}/start.conf`);
  return {
    entries,
    ...(changes.length > 0 && {changes}),
    ...(carried && {carried}),
    ...(places && {places}),
    loading: asked?.loading ?? null,
    admission: text === null ? null : {file, text},
    major: Number.parseInt((await textOf(`${data}/PG_VERSION`)) ?? '', 10) || null,
    programsMajor: Number(asked?.major ?? packaged) || null,
    hasRun: isStartByHa((await textOf(`${data}/postmaster.opts`)) ?? ''),
    isManual: /^\s*(?:manual|disabled)\b/m.test(startConf ?? ''),
    tablespaces: await tablespacesOf(data),
    password: paths.passwordFile === null ? null : await passwordIn(paths.passwordFile, options),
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
    if ('bytes' in read) texts[kind] = decodeText(read.bytes);
  }
  return texts;
}

type Runner = (argv: readonly string[]) => Promise<RunResult>;

/** Returns a function that runs a command as the database user, who may change these files. */
async function runnerFor({user}: DatabasePaths, {deadlineMs}: Options): Promise<Runner | null> {
  const plain = {group: null, cwd: null, umask: null, environment: new Map(), limits: new Map()};
  const limits = {deadline: Deadline.in(deadlineMs), signal: AbortSignal.timeout(deadlineMs)};
  const before = await wordsBefore({...plain, user}, limits);
  return before.ok ? (argv) => run({argv, before: before.value, deadlineMs}) : null;
}

/** Only PostgreSQL knows all its settings. */
async function askPrograms(
  {programs, configFile}: DatabasePaths,
  asUser: Runner,
  hasFile: boolean,
): Promise<{major: string | undefined; loading: string | null}> {
  const ask = (words: readonly string[]) => asUser([`${programs}/postgres`, ...words]);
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
