/**
 * Parses `showrcopy links`, which shows whether the arrays can reach each other. An unreadable line
 * might describe a working link to any array. So if there is such a line, no array is reported as
 * unreachable.
 */

import {err, ok, type Result} from '../../../base/common/result.ts';
import {parseCsvLine} from './csv.ts';
import {linesOf} from './output-lines.ts';
import type {LinkState} from './remote-copy.ts';

export interface CopyLink {
  /** The name of the other array. Empty if the line cannot be read. */
  readonly target: string;
  readonly status: string;
}

const humanHeading = /^\s*Target\s+Node\s+Address\s+Status\b/;

export function readLinks(text: string): Result<readonly CopyLink[], string> {
  const lines = linesOf(text);
  if (!lines.ok) return lines;
  const heading = lines.value.findIndex((line) => humanHeading.test(line));
  const links: CopyLink[] = [];
  let fault: string | null = null;
  for (const [index, line] of lines.value.entries()) {
    if (index <= heading || line.trim() === '') continue;
    const fields = heading === -1 ? parseCsvLine(line) : line.trim().split(/\s+/);
    const [target = '', , , status = ''] = fields?.map((field) => field.trim()) ?? [];
    const size = fields?.length ?? 0;
    if (size < 4 || size > 5 || !/^\S+$/.test(target)) {
      fault ??= `line ${index + 1} of the array's output does not describe a link`;
      links.push({target: '', status: ''});
    } else if (target !== 'Target') links.push({target, status});
  }
  return fault === null || links.some(({target}) => target !== '') ? ok(links) : err(fault);
}

/**
 * Returns `joined` if at least one link to the target is up, and `split` if all of them are down.
 * Otherwise the state is `unknown`.
 */
export function linkStateOf(links: readonly CopyLink[], target: string): LinkState {
  const own = links.filter((link) => link.target === target);
  if (own.some(({status}) => status === 'Up')) return 'joined';
  const mayBe = [...own, ...links.filter((link) => link.target === '')];
  return own.length > 0 && mayBe.every(({status}) => status === 'Down') ? 'split' : 'unknown';
}
