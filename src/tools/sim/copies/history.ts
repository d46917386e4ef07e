/** The writes in a copy of the data. Each promotion begins a line, which forks off an older one. */

import type {DataPosition} from '../../../replica/position.ts';
import type {NodeName} from '../../../base/common/ids.ts';

interface Line {
  /** Later lines have higher numbers. */
  readonly number: number;
  readonly writer: NodeName | null;
  readonly fork: Point | null;
  /** Set if an operator has forced the promotion. */
  readonly isForced?: true;
}

/** The first `at` writes of a line, those before its fork included. */
export interface Point {
  readonly line: Line;
  readonly at: number;
}

export const origin: Point = {line: {number: 0, writer: null, fork: null}, at: 0};

/** The writes that both have. */
export function commonOf(one: Point, other: Point): Point {
  if (one.line === other.line) return one.at <= other.at ? one : other;
  const [later, earlier] = one.line.number > other.line.number ? [one, other] : [other, one];
  return commonOf(upTo(later.line.fork!, later.at), earlier);
}

export function isLater(one: Point, other: Point): boolean {
  return (one.line.number - other.line.number || one.at - other.at) > 0;
}

/** How many writes of `wanted` are not in `copy`. */
export function lackOf(copy: Point, wanted: Point): number {
  return wanted.at - commonOf(copy, wanted).at;
}

/** The first `at` writes, or all if there are fewer. */
export function upTo(point: Point, at: number): Point {
  if (at >= point.at) return point;
  const {fork} = point.line;
  return fork !== null && at <= fork.at ? upTo(fork, at) : {line: point.line, at};
}

/** Returns the lines of the writes in `point` that come after the first `at`, the latest first. */
export function linesAfter(point: Point, at: number): readonly Line[] {
  const {line} = point;
  if (point.at <= at) return [];
  return [line, ...(line.fork === null ? [] : linesAfter(line.fork, at))];
}

/** Returns the position of write number `at`, as a database would state it. */
export function positionAt(point: Point, at: number): DataPosition {
  const {fork, number} = point.line;
  if (fork !== null && at <= fork.at) return positionAt(fork, at);
  return {database: 1, era: number, offset: at};
}

/** Returns true if the data has all writes up to the position. */
export function hasPosition(data: Point, {era, offset}: DataPosition): boolean {
  return data.at >= offset && positionAt(data, offset).era === era;
}
