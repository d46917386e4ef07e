/** Splits text into numbered lines, within the limits. All readers of the configuration use it. */

import type {Report} from '../findings/findings.ts';
import {fileBytesMax, lineCharsMax, linesMax} from '../findings/limits.ts';
import type {Place} from '../findings/place.ts';

export interface Line extends Place {
  readonly text: string;
}

/**
 * Returns the lines of a file. Invalid lines are reported and left out. The other lines keep their
 * numbers.
 */
export function readLines(file: string, text: string, report: Report): readonly Line[] {
  const whole: Place = {file, line: 0};
  if (text.length > fileBytesMax) {
    const found = `found ${text.length}`;
    report('HA_CONF_FILE_TOO_LARGE', whole, `expected at most ${fileBytesMax} bytes, ${found}`);
    return [];
  }
  const raw = text.replace(/^\uFEFF/, '').split(/\r\n|\n|\r/);
  if (raw.length > linesMax + 1) {
    // A final newline leaves an empty string at the end of `raw`. Do not count it as a line.
    const count = raw.at(-1) === '' ? raw.length - 1 : raw.length;
    report('HA_CONF_TOO_MANY', whole, `the file has too many lines: ${count} (limit: ${linesMax})`);
    return [];
  }
  const lines: Line[] = [];
  for (const [index, content] of raw.entries()) {
    const line = {file, line: index + 1, text: content};
    if (usable(line, report)) lines.push(line);
  }
  return lines;
}

/** Reports a line if `content`, its part outside comments, had a byte that is not UTF-8. */
export function checkEncoding(line: Line, content: string, report: Report): void {
  if (!content.includes('\uFFFD')) return;
  report('HA_CONF_NOT_UTF8', line, 'the line has a byte that is not UTF-8 outside a comment');
}

function usable(line: Line, report: Report): boolean {
  if (line.text.length > lineCharsMax) {
    const message = `the line is too long: ${line.text.length} characters (limit: ${lineCharsMax})`;
    report('HA_CONF_LINE_TOO_LONG', line, message);
    return false;
  }
  const control = /[^\t\P{Cc}]/u.exec(line.text);
  if (control === null) return true;
  const code = control[0].charCodeAt(0).toString(16).padStart(2, '0');
  const column = control.index + 1;
  const message = `the line contains the control character 0x${code} in column ${column}`;
  report('HA_CONF_BAD_CHARACTER', line, message);
  return false;
}
