/**
 * Parses the output of `zfs send -v -P`, and computes the progress from the bytes sent and the
 * estimated total.
 */

import {formatAge} from '../../../../base/common/duration.ts';
import type {Progress} from '../../../../base/common/progress.ts';
import {formatBytes} from '../../../../base/common/size.ts';

/**
 * `zfs send -v -P` first prints header lines (`full`, `incremental`, and `size` with the estimated
 * total). Then it prints progress lines of the form `HH:MM:SS BYTES SNAPSHOT`.
 */
const estimate = /^size\t(\d+)$/;
const row = /^(\d\d):(\d\d):(\d\d)\t(\d+)\t(.+)$/;
/**
 * Matches output lines that are not errors: progress lines, details of a resumed transfer, and
 * warnings about properties that do not apply or that the account may not set. The snapshot is
 * transferred despite such warnings.
 */
const noise = new RegExp(
  [
    String.raw`^(?:full|incremental|size|TIME)\b.*\t`,
    String.raw`^TIME\s`,
    String.raw`^\d\d:\d\d:\d\d\t`,
    '^resume token contents:$',
    '^nvlist version: ',
    String.raw`^\t\w+ = `,
    String.raw`^Warning: .* does not apply to datasets of this type$`,
    String.raw`^cannot receive \S+ property on `,
  ].join('|'),
);

const lineCharsMax = 2_000;
const dayS = 86_400;
/** The speed is computed only after this many seconds of transfer. */
const paceS = 5;

/**
 * Creates a parser that takes the output in chunks. For each chunk it returns the new progress, or
 * null if there is none.
 */
export function sendProgress(): (text: string) => Progress | null {
  let rest = '';
  let total: number | null = null;
  const sent = new Map<string, number>();
  const paceOf = pace();
  return (text) => {
    const lines = (rest + text).split('\n');
    rest = lines.pop()!.slice(-lineCharsMax);
    let atS: number | null = null;
    for (const line of lines) {
      const [, size] = estimate.exec(line) ?? [];
      if (size !== undefined) total = Number(size);
      const [, hours, minutes, seconds, bytes, snapshot] = row.exec(line) ?? [];
      if (snapshot === undefined) continue;
      sent.set(snapshot, Number(bytes));
      atS = Number(hours) * 3_600 + Number(minutes) * 60 + Number(seconds);
    }
    if (atS === null) return null;
    const all = [...sent.values()].reduce((sum, one) => sum + one, 0);
    const bytesPerS = paceOf(atS, all);
    const speed = bytesPerS === null ? '' : `, ${formatBytes(bytesPerS)}/s`;
    if (total === null || total === 0) return {text: `${formatBytes(all)}${speed}`, share: null};
    // Cap the progress at 99%, because the stream may be larger than the estimated total.
    const share = Math.min(0.99, all / total);
    const leftMs = bytesPerS === null ? 0 : (1_000 * Math.max(0, total - all)) / bytesPerS;
    const left = leftMs > 0 ? `, ${formatAge(leftMs)} left` : '';
    return {text: `${Math.floor(100 * share)} % of ${formatBytes(total)}${speed}${left}`, share};
  };
}

/**
 * Returns a function that computes the transfer speed in bytes per second from the progress lines,
 * or null during the first few seconds. The lines have only a time of day, so the function handles
 * the wrap-around at midnight.
 */
function pace(): (atS: number, bytes: number) => number | null {
  let first: {readonly atS: number; readonly bytes: number} | null = null;
  return (atS, bytes) => {
    first ??= {atS, bytes};
    const goneS = (atS - first.atS + dayS) % dayS;
    return goneS < paceS || bytes <= first.bytes ? null : (bytes - first.bytes) / goneS;
  };
}

/** Returns only the error messages in the output, by removing the progress lines. */
export function complaintsOf(text: string): string {
  return text
    .split('\n')
    .filter((line) => !noise.test(line))
    .join('\n');
}
