/** Nodes that have made generations without each other have two histories. This joins them. */

import {filesOf, withGeneration, type History} from '../files/history.ts';

/** Returns the id of the last generation that both have. Empty if there is none. */
export function lastCommon({generations}: History, other: History): string {
  const known = new Set(other.generations.map(({id}) => id));
  return generations.findLast(({id}) => known.has(id))?.id ?? '';
}

/** Appends the generations that only `fork` has, so that a rollback can still reach them. */
export function withFork(history: History, fork: History): History {
  const {generations, contents} = fork;
  const common = lastCommon(fork, history);
  const digests = new Set(history.generations.map(({digest}) => digest));
  return generations
    .slice(generations.findIndex(({id}) => id === common) + 1)
    .filter(({digest}) => !digests.has(digest))
    .reduce(
      (joined, {id, number, author, node, at, what, spared}) =>
        withGeneration(
          joined,
          {marks: filesOf(generations, id), contents},
          {kind: 'replaced', author, node, at, spared, what: `${what} (was ${number} on ${node})`},
        ),
      history,
    );
}
