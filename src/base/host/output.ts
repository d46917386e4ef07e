/**
 * Keeps the beginning and the end of a child's output, and the number of bytes between them. This
 * limits the memory used for a verbose script, and still keeps both its first error and its last
 * line.
 */

import {hideInOutput} from '../common/secret-names.ts';

export interface OutputBuffer {
  push(chunk: Buffer): void;
  /** Number of received bytes, including those that were not kept. */
  readonly totalBytes: number;
  /** The output as UTF-8. Invalid bytes become U+FFFD. */
  text(): string;
}

/** Keeps at most `bytesMax` bytes: a quarter from the beginning, the rest from the end. */
export function keepOutput(bytesMax: number): OutputBuffer {
  const headBytesMax = Math.floor(bytesMax / 4);
  const tailBytesMax = bytesMax - headBytesMax;
  const head: Buffer[] = [];
  const tail: Buffer[] = [];
  let headBytes = 0;
  let tailBytes = 0;
  let totalBytes = 0;

  const trimTail = (): void => {
    while (tail.length > 0 && tailBytes - tail[0]!.length >= tailBytesMax) {
      tailBytes -= tail.shift()!.length;
    }
  };

  return {
    get totalBytes() {
      return totalBytes;
    },
    push(chunk) {
      totalBytes += chunk.length;
      const forHead = chunk.subarray(0, headBytesMax - headBytes);
      if (forHead.length > 0) head.push(forHead);
      headBytes += forHead.length;
      if (forHead.length === chunk.length) return;
      tail.push(chunk.subarray(forHead.length));
      tailBytes += chunk.length - forHead.length;
      trimTail();
    },
    text() {
      const headText = Buffer.concat(head).toString('utf8');
      const kept = Buffer.concat(tail).subarray(-tailBytesMax);
      const cutBytes = totalBytes - headBytes - kept.length;
      const marker = cutBytes > 0 ? `\n[... ${cutBytes} bytes cut ...]\n` : '';
      return headText + marker + kept.toString('utf8');
    },
  };
}

/** Returns the last non-empty line, as `quotedOutput` does. */
export function lastLine(text: string, charsMax = 160): string {
  const line = text.trimEnd().split('\n').at(-1) ?? '';
  return quotedOutput(line, charsMax);
}

/** The cause of a failure is looked for in so many of the last lines. */
export const tellingLinesMax = 30;
const faultWords =
  /error\b|exception\b|\b(?:emerg|alert|fatal|panic|failed|denied|can ?not|could not|unable)\b/i;

/**
 * Quotes why a program has failed, as `, last output "LAST" after "CAUSE"`. The last line often
 * only sums up, or ends a stack trace. The cause is then the first of the last errors in a row.
 */
export function failureQuote(text: string): string {
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  const recent = lines.slice(-tellingLinesMax).map((line) => quotedOutput(line, 160));
  const last = recent.at(-1);
  if (last === undefined) return '';
  let at = recent.findLastIndex((line) => faultWords.test(line));
  while (at > 0 && faultWords.test(recent[at - 1]!)) at -= 1;
  const cause = recent[at] ?? last;
  // Lines that differ only in a time or a pid say the same.
  const isSame = cause.replaceAll(/\d+/g, '') === last.replaceAll(/\d+/g, '');
  return `, last output "${last}"${isSame ? '' : ` after "${cause}"`}`;
}

/**
 * A secret, or a line of a secret, is masked in output only if it has at least this many
 * characters. Shorter strings would match by chance almost everywhere.
 */
const hiddenCharsMin = 4;

/** A multi-line secret is masked line by line, because a program may print its lines separately. */
export function withoutSecrets(text: string, secrets: readonly string[]): string {
  return secrets
    .flatMap((value) => value.split('\n').map((line) => line.trim()))
    .filter((part) => part.length >= hiddenCharsMin)
    .toSorted((one, other) => other.length - one.length)
    .reduce((rest, part) => rest.replaceAll(part, '***'), text);
}

/** So much of a line is searched for secrets. A URL shows only at its `@` that it has one. */
const searchedCharsMax = 6_000;

/**
 * Makes a line of a program fit to be recorded. The journal, the status, the HTTP port and the
 * alerts all repeat it, so its secrets are masked here, and before it is shortened.
 */
export function quotedOutput(line: string, charsMax: number): string {
  return printable(hideInOutput(line.trim().slice(0, searchedCharsMax)), charsMax);
}

/**
 * Replaces control characters (including escape sequences of a terminal) with `?`, and shortens a
 * text that is too long.
 */
export function printable(text: string, charsMax: number): string {
  // oxlint-disable-next-line no-control-regex -- control characters are what is looked for
  const safe = text.replaceAll(/[\u0000-\u001F\u007F-\u009F\u2028\u2029\u202A-\u202E]/g, '?');
  return safe.length > charsMax ? `${safe.slice(0, charsMax - 3)}...` : safe;
}
