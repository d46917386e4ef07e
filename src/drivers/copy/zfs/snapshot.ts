/** Takes the snapshot for one sync. Configured commands can run before and after it. */

import {snapshotName} from './rules/copy-names.ts';
import {done, type Untimed} from '../../kit.ts';
import {betweenTriggers} from '../freeze.ts';
import {lookAt, order} from './ask.ts';
import {below, copyNameOf, type CopyJob} from './job.ts';

export async function takeSnapshot(job: CopyJob): Promise<Untimed> {
  const {src} = job.resource;
  const name = snapshotName(copyNameOf(job), Date.now());
  const argv = ['zfs', 'snapshot', ...below(job.resource), `${src}@${name}`];
  const fault = await betweenTriggers(job, () => order(job, null, argv));
  if (fault === null || fault.untouched !== true) await dropExcluded(job, name);
  return fault ?? done(name);
}

/**
 * Deletes the new snapshot from the excluded datasets. To capture all datasets atomically, the
 * snapshot is taken recursively, and a recursive snapshot can not leave any dataset out.
 */
async function dropExcluded(job: CopyJob, name: string): Promise<void> {
  const {src, exclude} = job.resource;
  if (exclude.length === 0) return;
  const tree = await lookAt(job, null, src);
  if (tree === null || typeof tree === 'string') return;
  for (const {path} of tree.datasets.filter((one) => isExcluded(one.path, exclude))) {
    await order(job, null, ['zfs', 'destroy', `${src}${path}@${name}`]);
  }
}

/**
 * True if a pattern matches the dataset or one of its parents. Patterns are relative to the
 * replicated dataset.
 */
export function isExcluded(path: string, patterns: readonly string[]): boolean {
  const parts = path.split('/').slice(1);
  return patterns.some((pattern) => {
    const wanted = pattern.split('/');
    return (
      wanted.length <= parts.length && wanted.every((part, index) => fits(part, parts[index]!))
    );
  });
}

function fits(pattern: string, name: string): boolean {
  const escaped = pattern.replaceAll(/[.+?^${}()|[\]\\]/g, String.raw`\$&`).replaceAll('*', '.*');
  return new RegExp(`^${escaped}$`).test(name);
}
