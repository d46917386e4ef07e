/** Lists the files in which this node differs from another node, or from the applied version. */

import type {NodeName} from '../../base/common/ids.ts';
import {changesBetween, pathsOf, type Marks} from './marks.ts';

/** What would happen to one file elsewhere if this node's files were applied. */
export interface Difference {
  readonly path: string;
  readonly change: 'new' | 'changed' | 'removed';
}

export interface FilesComparison {
  /** The differences from each other node. Null for a node whose files are not known. */
  readonly byNode: ReadonlyMap<NodeName, readonly Difference[] | null>;
  /** The differences from the last applied version. */
  readonly unapplied: readonly Difference[];
  /** True if the daemon has loaded the files that are on this node's disk now. */
  readonly isLoaded: boolean;
}

export function differencesBetween(theirs: Marks, own: Marks): readonly Difference[] {
  return pathsOf(changesBetween(theirs, own)).map((path) => {
    if (!own.has(path)) return {path, change: 'removed'};
    return {path, change: theirs.has(path) ? 'changed' : 'new'};
  });
}
