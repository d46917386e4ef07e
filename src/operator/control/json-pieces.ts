/**
 * Returns the result of JSON.stringify in pieces. The caller can pause between the pieces, so that
 * a large answer does not delay the heartbeats.
 */

/**
 * How many nesting levels are split into pieces. The three levels are the response object, its
 * `data`, and the lists in `data`. So each list element becomes one piece.
 */
const levels = 3;

/** Joins pieces into groups of at least `chars` characters. The last group may be shorter. */
export function* inGroups(pieces: Iterable<string>, chars: number): Generator<string, void> {
  let group = '';
  for (const piece of pieces) {
    group += piece;
    if (group.length < chars) continue;
    yield group;
    group = '';
  }
  if (group !== '') yield group;
}

/**
 * Returns the JSON text of a value in pieces. No object in the value may have a `toJSON` method.
 */
export function* jsonPieces(value: unknown, depth = levels): Generator<string, void> {
  if (depth === 0 || typeof value !== 'object' || value === null) {
    // As in JSON.stringify, `undefined` in a list becomes `null`. In an object, the loop below
    // leaves such a field out.
    yield JSON.stringify(value) ?? 'null';
    return;
  }
  const isList = Array.isArray(value);
  let before = isList ? '[' : '{';
  for (const [key, each] of Object.entries(value)) {
    if (!isList && each === undefined) continue;
    yield isList ? before : `${before}${JSON.stringify(key)}:`;
    yield* jsonPieces(each, depth - 1);
    before = ',';
  }
  const isEmpty = before !== ',';
  yield `${isEmpty ? before : ''}${isList ? ']' : '}'}`;
}
