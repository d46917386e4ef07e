/**
 * Encodes the edited text of a configuration file as UTF-8. A comment may contain bytes of another
 * encoding, which `decodeText` has replaced with U+FFFD. They are written back unchanged.
 */

import {readFile} from 'node:fs/promises';
import {err, ok, type Result} from '../../base/common/result.ts';

/** A run of bytes outside ASCII, in a string that has one character for each byte. */
const nonAscii = /[\x80-\xff]+/g;
const isUnreadable = (run: string): boolean =>
  Buffer.from(run, 'latin1').toString().includes('\uFFFD');

/** Fails if the edit has changed some of the unreadable text, so that the rest cannot be placed. */
export function encodeEdit(text: string, stored: Buffer): Result<Buffer, string> {
  if (!text.includes('\uFFFD')) return ok(Buffer.from(text));
  const originals = (stored.toString('latin1').match(nonAscii) ?? []).filter(isUnreadable);
  const restored = Buffer.from(text)
    .toString('latin1')
    .replaceAll(nonAscii, (run) => (isUnreadable(run) ? (originals.shift() ?? run) : run));
  const bytes = Buffer.from(restored, 'latin1');
  if (originals.length === 0 && bytes.toString() === text) return ok(bytes);
  return err(
    'the file has comments that are not UTF-8, and this change would damage them. ' +
      'Convert the file first, for example with "iconv -f latin1 -t utf8"',
  );
}

/** Does the same with the bytes of the file at `path`, and names that file in an error. */
export async function encodeEditOf(path: string, text: string): Promise<Result<Buffer, string>> {
  const bytes = encodeEdit(text, text.includes('\uFFFD') ? await readFile(path) : Buffer.alloc(0));
  return bytes.ok ? bytes : err(`${path}: ${bytes.error}`);
}
