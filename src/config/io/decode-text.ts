/**
 * Decodes the text of a file. Files are usually UTF-8. But old service files may have Latin-1
 * characters in their comments, and some editors write UTF-16 with a byte order mark.
 */

import {isUtf8} from 'node:buffer';

const marks = [
  {mark: Buffer.from([0xff, 0xfe]), encoding: 'utf-16le'},
  {mark: Buffer.from([0xfe, 0xff]), encoding: 'utf-16be'},
];

export interface DecodedText {
  readonly text: string;
  /**
   * The number of the first line that is not UTF-8, counted from 1. 0 if all lines are UTF-8. If
   * one line is not UTF-8, the whole file is read as Latin-1.
   */
  readonly foreignLine: number;
}

export function decodeText(bytes: Buffer): DecodedText {
  const marked = marks.find(({mark}) => bytes.subarray(0, mark.length).equals(mark));
  if (marked !== undefined) {
    return {text: new TextDecoder(marked.encoding).decode(bytes), foreignLine: 0};
  }
  if (isUtf8(bytes)) return {text: bytes.toString('utf8'), foreignLine: 0};
  // The file is not UTF-8, so fall back to Windows-1252, which can decode any bytes and leaves line
  // ends intact. It is Latin-1 with typographic quotes and the euro sign added.
  const text = new TextDecoder('windows-1252').decode(bytes);
  const lines = bytes.toString('latin1').split('\n');
  const foreign = lines.findIndex((line) => !isUtf8(Buffer.from(line, 'latin1')));
  return {text, foreignLine: foreign + 1};
}
