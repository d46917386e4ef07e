/** Finds which of the daemon's files other users can change. */

import type {Stats} from 'node:fs';
import {lstat} from 'node:fs/promises';
import {foreignWriter} from '../../base/host/foreign-writer.ts';
import type {ForeignWriter} from '../../base/common/foreign-writer.ts';
import {mapBounded} from './bounded.ts';
import {Deadline} from '../../base/host/deadline.ts';

/**
 * Returns the files that another user can change. A file on a hung file system is skipped. That is
 * safe: the daemon can not read that file either, and scripts are checked again before each run.
 */
export async function writerFacts(
  paths: readonly string[],
  {
    deadlineMs,
    parallelMax,
    locate,
  }: {
    readonly deadlineMs: number;
    readonly parallelMax: number;
    /** Returns the place where the file is examined. */
    readonly locate: (path: string) => string;
  },
): Promise<ReadonlyMap<string, ForeignWriter>> {
  // The folders above each file are checked, too. Many files have the same folders, so each folder
  // is read only once.
  const seen = new Map<string, Promise<Stats>>();
  const look = (path: string): Promise<Stats> => {
    const known = seen.get(path) ?? lstat(path);
    seen.set(path, known);
    return known;
  };
  const writers = new Map<string, ForeignWriter>();
  await mapBounded(paths, parallelMax, async (path) => {
    const writer = await Deadline.in(deadlineMs).race(foreignWriter(locate(path), {look}));
    if (writer !== undefined && writer !== null) writers.set(path, writer);
  });
  return writers;
}
