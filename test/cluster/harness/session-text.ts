/** Formats the parts of a session (session.ts) as plain text, which can also go into a pipe. */

import {stripVTControlCharacters} from 'node:util';

const columns = 100;
/** `ha` writes this before each redraw of a progress line, and also to remove that line. */
const eraseLine = '\r\u001b[K';

/** Wraps a text. The lines after the first are indented as far as `prefix` is long. */
export function paragraph(text: string, prefix = ''): string {
  const line = new RegExp(String.raw`\S.{0,${columns - prefix.length - 1}}(?= |$)|\S+`, 'g');
  return prefix + (text.match(line) ?? []).join(`\n${' '.repeat(prefix.length)}`);
}

interface Typed {
  readonly host: string;
  readonly line: string;
  /** The output, possibly as it was written to a terminal. */
  readonly screen: string;
  readonly code: number | null;
  /** Why the command is meant to fail or to report a failure, if it is. */
  readonly intention: string | undefined;
}

/** Shows a command with the output that remains on a terminal after the command has ended. */
export function typedText({host, line, screen, code, intention}: Typed): string {
  const remaining = screen.split('\n').map((one) => one.split(eraseLine).at(-1));
  const output = stripVTControlCharacters(remaining.join('\n')).replaceAll('\r', '').trimEnd();
  const typed = `${host}# ${line.trim().replaceAll('\n', '\n> ')}`;
  const shown = output === '' ? `${typed}\n` : `${typed}\n${output}\n`;
  const exit = (remark: string): string => (code === 0 ? '' : `(exit code ${code}${remark})\n`);
  if (intention === undefined) return shown + exit('');
  const announced = paragraph(`Intended failure: ${intention}`, '---- ');
  return `\n${announced}\n${shown}${exit(', as intended')}\n`;
}
