/** Finds the known name that a misspelt name probably means. */

/**
 * Returns the most similar candidate, or null. At most a third of the letters may differ. Ignores
 * case.
 */
export function nearest(word: string, candidates: Iterable<string>): string | null {
  const limit = Math.max(1, Math.floor(word.length / 3));
  if (word.length > 64) return null;
  let best: string | null = null;
  let bestDistance = limit + 1;
  for (const candidate of candidates) {
    if (Math.abs(candidate.length - word.length) > limit) continue;
    const distance = editDistance(word.toLowerCase(), candidate.toLowerCase());
    if (distance >= bestDistance) continue;
    best = candidate;
    bestDistance = distance;
  }
  return best;
}

/** Returns `Did you mean "x"?` if a candidate is similar, else the sentence in `fallback`. */
export function didYouMean(word: string, candidates: Iterable<string>, fallback: string): string {
  const found = nearest(word, candidates);
  return found === null ? fallback : `Did you mean "${found}"?`;
}

/** True if the hint of a finding names a similar known word, as `didYouMean` writes it. */
export function hasSuggestion(hint: string): boolean {
  return hint.startsWith('Did you mean "');
}

/** The number of wrong, missing and additional letters. Two swapped letters count as one. */
function editDistance(left: string, right: string): number {
  let before: readonly number[] = [];
  let last: readonly number[] = Array.from({length: right.length + 1}, (_, index) => index);
  for (let i = 1; i <= left.length; i += 1) {
    const row = [i];
    for (let j = 1; j <= right.length; j += 1) {
      const isSame = left[i - 1] === right[j - 1];
      const change = last[j - 1]! + (isSame ? 0 : 1);
      const isSwap = i > 1 && j > 1 && left[i - 1] === right[j - 2] && left[i - 2] === right[j - 1];
      const swap = isSwap ? before[j - 2]! + 1 : Infinity;
      row.push(Math.min(last[j]! + 1, row[j - 1]! + 1, change, swap));
    }
    [before, last] = [last, row];
  }
  return last[right.length]!;
}
