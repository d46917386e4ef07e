/** docs/evidence.json: the last run of each slice. Earlier runs are in the history of that file. */

import {spawnSync} from 'node:child_process';
import {existsSync, readFileSync, renameSync, writeFileSync} from 'node:fs';
import {availableParallelism, machine, release} from 'node:os';
import {join} from 'node:path';
import {projectRoot} from '../tidy/files.ts';

export interface Run {
  readonly outcome: 'passed' | 'failed' | 'timed out';
  readonly commit: string;
  /** Of its end, as `2026-12-30T14:05Z`. */
  readonly date: string;
  readonly minutes: number;
  /** The first and the last, if the slice plays new ones each time. */
  readonly seeds?: readonly [number, number];
  readonly system: string;
}

/** By the name of the slice. */
export type Evidence = Readonly<Record<string, Run>>;

const evidenceFile = 'docs/evidence.json';

export function readEvidence(root = projectRoot): Evidence {
  return JSON.parse(readFileSync(join(root, evidenceFile), 'utf8')) as Evidence;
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
  // A run itself changes these two.
  const changed = git(root, 'status', '--porcelain', '--', '.', `:!${evidenceFile}`, ':!README.md');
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
