/** docs/evidence.json: the last run of each slice. Earlier runs are in the history of that file. */

import {spawnSync} from 'node:child_process';
import {createHash} from 'node:crypto';
import {existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync} from 'node:fs';
import {availableParallelism, machine, release} from 'node:os';
import {dirname, join} from 'node:path';
import {z} from 'zod';
import {projectRoot} from '../tidy/files.ts';

const runShape = z.object({
  outcome: z.enum(['passed', 'failed', 'timed out']),
  commit: z.string(),
  /** The result of `sourceOf` for that commit. It lets runs be compared without Git's history. */
  source: z.string(),
  /** Of its end, as `2026-12-30T14:05Z`. */
  date: z.string(),
  minutes: z.number().positive(),
  /** The first and the last, if the slice plays new ones each time. */
  seeds: z.tuple([z.int(), z.int()]).readonly().optional(),
  system: z.string(),
});
export type Run = Readonly<z.infer<typeof runShape>>;

/** By the name of the slice. */
export type Evidence = Readonly<Record<string, Run>>;

const evidenceFile = 'docs/evidence.json';
/** Git ignores this file, so a long run has nothing to commit until it has ended. */
const pendingFile = 'node_modules/.cache/pending-evidence.json';
/** The files that users get. */
const product = ['src', 'bin', 'conf', 'package-lock.json'];

export const readEvidence = (root = projectRoot): Evidence => read(evidenceFile, root);

function read(file: string, root: string): Evidence {
  try {
    const text = readFileSync(join(root, file), 'utf8');
    return z.record(z.string(), runShape).parse(JSON.parse(text));
  } catch (cause) {
    const why = cause instanceof z.ZodError ? z.prettifyError(cause) : (cause as Error).message;
    const remedy = 'After a merge keep the later line of each slice, and type: npm run docs';
    throw new Error(`${file}: ${why.replaceAll(/\s+/g, ' ')}. ${remedy}`, {cause});
  }
}

/** One line for each slice, so that git merges the runs of several machines. */
function write(file: string, evidence: Evidence, root: string): void {
  const lines = Object.entries(evidence)
    .map(([slice, last]) => ` ${JSON.stringify(slice)}: ${JSON.stringify(last)}`)
    .toSorted();
  const path = join(root, file);
  mkdirSync(dirname(path), {recursive: true});
  writeFileSync(`${path}.tmp`, `{\n${lines.join(',\n')}\n}\n`);
  renameSync(`${path}.tmp`, path);
}

const pending = (root: string): Evidence =>
  existsSync(join(root, pendingFile)) ? read(pendingFile, root) : {};

/** Saves the result of a slice until the end of the run, or of the next run if this is killed. */
export function record(name: string, run: Run, root = projectRoot): void {
  write(pendingFile, {...pending(root), [name]: run}, root);
}

/** The last run of each slice, whether it is already in docs/evidence.json or still pending. */
export function lastRuns(root = projectRoot): Evidence {
  const filed = readEvidence(root);
  const newer = Object.entries(pending(root)).filter(
    ([name, {date}]) => date >= (filed[name]?.date ?? ''),
  );
  return {...filed, ...Object.fromEntries(newer)};
}

/** Moves the pending results into docs/evidence.json. Returns false if there were none. */
export function filePending(root = projectRoot): boolean {
  if (!existsSync(join(root, pendingFile))) return false;
  write(evidenceFile, lastRuns(root), root);
  rmSync(join(root, pendingFile));
  return true;
}

/** Null if git fails. */
function git(root: string, ...words: readonly string[]): string | null {
  const answer = spawnSync('git', ['-C', root, ...words], {encoding: 'utf8', timeout: 60_000});
  return answer.status === 0 ? answer.stdout.trim() : null;
}

/** The commit that a run would test. Null if there is none, or if the files differ from it. */
export function testedCommit(root = projectRoot): string | null {
  const results = [evidenceFile, 'docs/figures.json', 'docs/testing.md', 'README.md'];
  const butResults = results.map((path) => `:!${path}`);
  const changed = git(root, 'status', '--porcelain', '--', '.', ...butResults);
  return changed === '' ? git(root, 'rev-parse', '--short=9', 'HEAD') : null;
}

/** A digest of the product's files in that commit. Null if Git does not know the commit. */
export function sourceOf(commit: string, root = projectRoot): string | null {
  const trees = git(root, 'ls-tree', commit, '--', ...product);
  return trees === null ? null : createHash('sha256').update(trees).digest('hex').slice(0, 12);
}

/** The digest of the product in the working tree. Null if it has uncommitted changes. */
export function currentSource(root = projectRoot): string | null {
  return git(root, 'status', '--porcelain', '--', ...product) === ''
    ? sourceOf('HEAD', root)
    : null;
}

/** Whether the run has passed on the product that has this digest. */
export const passedOn = (source: string | null, run: Run | undefined): boolean =>
  run?.outcome === 'passed' && run.source === source;

export function thisSystem(): string {
  const text = existsSync('/etc/os-release') ? readFileSync('/etc/os-release', 'utf8') : '';
  const field = (name: string): string =>
    new RegExp(`^${name}="?([^"\\n]*)`, 'm').exec(text)?.[1] ?? 'unknown';
  // What follows the number of the kernel may name the machine.
  const kernel = /^[\d.]*/.exec(release())![0];
  const cores = availableParallelism();
  return `${field('ID')} ${field('VERSION_ID')}, kernel ${kernel}, ${cores} x ${machine()}`;
}
