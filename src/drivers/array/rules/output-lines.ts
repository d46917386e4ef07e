/**
 * Cleans up an array's output. It removes the array's command prompt, and ssh's warning that there
 * is no terminal. All other text is kept, even if it contains the prompt character `%`.
 */

import {err, ok, type Result} from '../../../base/common/result.ts';

const prompt = /^(?:[\w.-]+ )?cli% ?/;
const noise = 'Pseudo-terminal will not be allocated because stdin is not a terminal.';

/** Returns the lines without their line ends, or an error if the text is empty or was cut. */
export function linesOf(text: string): Result<readonly string[], string> {
  const bare = text.replaceAll(noise, '');
  if (bare.trim() === '') return err('the array printed nothing');
  if (!bare.endsWith('\n')) return err("the array's output ends in the middle of a line");
  const all = bare.split('\n').slice(0, -1);
  const lines = bare.includes('\r') || bare.includes('cli%') ? all.map(cleaned) : all;
  // Fast path: one search of the whole text for control characters, instead of one search for each
  // of thousands of lines.
  if (!control.test(bare)) return ok(lines);
  const odd = lines.findIndex((line) => control.test(line));
  return odd === -1 ? ok(lines) : err(`line ${odd + 1} of the output is not text`);
}

/**
 * Matches what is not text: a control character other than a tab or line end, or the replacement
 * character for invalid UTF-8.
 */
const control = /[^\P{Cc}\t\r\n]|\ufffd/u;

function cleaned(line: string): string {
  return line.replace(/\r$/, '').replace(prompt, '');
}
