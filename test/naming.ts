/** What a message must name, whatever its wording: paths, nodes, numbers, commands to type. */

import {expect} from 'vitest';

/** Equals a text that has each of the values as a whole, in any order. */
export function naming(...values: readonly (string | number | RegExp)[]): string {
  const parts = values.map((value) => `(?=[^]*(?:${patternOf(value)}))`);
  return expect.stringMatching(new RegExp(`^${parts.join('')}`)) as string;
}

function patternOf(value: string | number | RegExp): string {
  if (value instanceof RegExp) return value.source;
  const text = String(value);
  const before = /^\w/.test(text) ? '(?<!\\w)' : '';
  const after = /\w$/.test(text) ? '(?!\\w)' : '';
  return before + text.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&') + after;
}
