/** docs/evidence.json: the last run of each slice. Earlier runs are in the history of that file. */

import {spawnSync} from 'node:child_process';
import {existsSync, readFileSync, renameSync, writeFileSync} from 'node:fs';
import {availableParallelism, machine, release} from 'node:os';
import {join} from 'node:path';
import {z} from 'zod';
import {projectRoot} from '../tidy/files.ts';

const runShape = z.object({
  outcome: z.enum(['passed', 'failed', 'timed out']),
  commit: z.string(),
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

export function readEvidence(root = projectRoot): Evidence {
  try {
    const text = readFileSync(join(root, evidenceFile), 'utf8');
    return z.record(z.string(), runShape).parse(JSON.parse(text));
  } catch (cause) {
    const why = cause instanceof z.ZodError ? z.prettifyError(cause) : (cause as Error).message;
    const remedy = 'After a merge keep the later line of each slice, and type: npm run docs';
    throw new Error(`${evidenceFile}: ${why.replaceAll(/\s+/g, ' ')}. ${remedy}`, {cause});
  }
}

/** One line for each slice, so that git merges the runs of several machines. */
export function record(name: string, run: Run, root = projectRoot): void {
  const lines = Object.entries({...readEvidence(root), [name]: run})
    .map(([slice, last]) => ` ${JSON.stringify(slice)}: ${JSON.stringify(last)}`)
    .toSorted();
  const path = join(root, evidenceFile);
  writeFileSync(`${path}.tmp`, `{\n${lines.join(',\n')}\n}\n`);
  renameSync(`${path}.tmp`, path);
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

/** Whether the run has passed, and what users get has not changed since. */
export function stillHolds(run: Run | undefined, root = projectRoot): boolean {
  const product = ['src', 'bin', 'conf', 'package-lock.json'];
  return (
    run?.outcome === 'passed' && git(root, 'diff', '--quiet', run.commit, '--', ...product) === ''
  );
}

export function thisSystem(): string {
  const text = existsSync('/etc/os-release') ? readFileSync('/etc/os-release', 'utf8') : '';
  const field = (name: string): string =>
    new RegExp(`^${name}="?([^"\\n]*)`, 'm').exec(text)?.[1] ?? 'unknown';
  // What follows the number of the kernel may name the machine.
  const kernel = /^[\d.]*/.exec(release())![0];
  const cores = availableParallelism();
  return `${field('ID')} ${field('VERSION_ID')}, kernel ${kernel}, ${cores} x ${machine()}`;
}
