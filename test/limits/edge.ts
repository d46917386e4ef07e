/** How a limit is tried: with so many, and what the user is told of it. */

import {mkdtempSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {parse, type Texts} from '../config/support.ts';
import type {Finding} from '../../src/config/findings/place.ts';
import type {HostFacts} from '../../src/config/host-facts.ts';

/** '' where all of it works; else all that is said. */
export type Edge = (count: number) => string | Promise<string>;

/** Findings that refuse something, as `ha check` prints them. */
export function errorsIn(findings: readonly Finding[]): string {
  return findings
    .filter(({severity, code}) => severity === 'error' || code === 'HA_CONF_MORE_FINDINGS')
    .map(({file, line, code, message, hint}) => `${file}:${line}: ${message}. ${hint} (${code})`)
    .join('\n');
}

export const check = (texts: Texts, facts: Partial<HostFacts> = {}): string =>
  errorsIn(parse(texts, facts).findings);

/** `one(1)` to `one(count)`. */
export const repeat = (count: number, one: (number: number) => string, between = ''): string =>
  Array.from({length: count}, (_, index) => one(index + 1)).join(between);

/** A directory of its own, gone afterwards. */
export async function inFolder<Value>(use: (path: string) => Promise<Value>): Promise<Value> {
  const path = mkdtempSync(join(tmpdir(), 'ha-limits-'));
  try {
    return await use(path);
  } finally {
    rmSync(path, {recursive: true, force: true});
  }
}
