/**
 * Determines what a simulated PostgreSQL replica would lose if it followed a primary whose history
 * differs from its own. Like a real driver, it uses only the two sets of data and `Roles.held`.
 */

import type {Surplus} from '../../../base/common/overwrite.ts';
import type {Copy} from './copy.ts';
import {commonOf, hasPosition, linesAfter} from './history.ts';

/** Rates the writes of `copy` that `source` lacks. There must be at least one. */
export function surplusOf(copy: Copy, source: Copy): Surplus {
  const {head, held} = copy;
  if (held && hasPosition(head, held) && !hasPosition(source.head, held)) return 'confirmed';
  const {at} = commonOf(head, source.head);
  const theirs = linesAfter(source.head, at);
  // A primary continues from a point before its own last writes only if its data was restored.
  const isLost = linesAfter(head, at).some(({writer}) => writer === theirs.at(-1)?.writer);
  const isSourceForced = theirs.some(({isForced}) => isForced);
  // A standby has no marker, so it cannot rate the writes of a promotion that the source has missed.
  const isOfMissedLine =
    head.line.writer !== copy.node && !linesAfter(source.head, -1).includes(head.line);
  return copy.isAlone || isSourceForced || isLost || isOfMissedLine ? 'unknown' : 'unconfirmed';
}
