/**
 * Parts of the pages that are made from the code. A test compares each part with the page. With
 * `UPDATE=1` it writes the part instead: read the difference as the reader of the page.
 */

import {readFileSync, renameSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect} from 'vitest';
import {projectRoot} from '../tidy/files.ts';

interface Part {
  readonly page: string;
  /** The heading below which `after` is searched, if the page has that text more than once. */
  readonly below?: string;
  /** The text right before the part: the head of a table, or the begin of a block. */
  readonly after: string;
  /** What follows the part. Default: an empty line, which ends a table. */
  readonly before?: string;
}

/** Whole at any moment: other tests read the page, and may write another part of it. */
export function writePage(page: string, text: string): void {
  const path = join(projectRoot, page);
  writeFileSync(`${path}.tmp`, text);
  renameSync(`${path}.tmp`, path);
}

/** The part is `made`, which ends with a line break. */
export function expectPart({page, below = '', after, before = '\n'}: Part, made: string): void {
  const path = join(projectRoot, page);
  const text = readFileSync(path, 'utf8');
  const from = text.indexOf(after, text.indexOf(below)) + after.length;
  if (!text.includes(below) || from < after.length) {
    throw new Error(`expected in ${page}: ${below}${after}`);
  }
  const end = text.indexOf(`\n${before}`, from - 1);
  const until = end === -1 ? text.length : end + 1;
  if (process.env['UPDATE'] === '1') {
    writePage(page, text.slice(0, from) + made + text.slice(until));
  } else expect(text.slice(from, until)).toBe(made);
}

type Rows = readonly (readonly string[])[];

const headOf = (head: string): string => `${head}\n${head.replaceAll(/[^|]+/g, '---')}\n`;
const bodyOf = (rows: Rows): string =>
  rows.map((cells) => `| ${cells.join(' | ')} |\n`.replaceAll('|  |', '| |')).join('');

export const tableOf = (head: string, rows: Rows): string => headOf(head) + bodyOf(rows);

/** Rows of a table below its head, `| code | meaning |`. */
export function expectTable(page: string, head: string, rows: Rows, below = ''): void {
  expectPart({page, below, after: `\n${headOf(head)}`}, bodyOf(rows));
}
