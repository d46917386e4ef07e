/**
 * Reads a file backwards in chunks, from the last line to the first. This finds the newest records
 * quickly and does not block the event loop.
 */

import {open} from 'node:fs/promises';
import {lineCharsMax} from '../chain.ts';

const pieceBytes = 128 * 1_024;
/**
 * Maximum size of a line in bytes, at up to three bytes per character. The journal never writes a
 * longer line.
 */
const lineBytesMax = 3 * lineCharsMax + 1_024;

export interface Piece {
  /** Complete lines only, the newest first. */
  readonly lines: readonly string[];
  /**
   * The number of bytes after the last line feed of the file. They belong to an incomplete line.
   */
  readonly unfinishedBytes: number;
}

/** Reads the file from its end to its beginning. Throws the errors of open and read. */
export async function* readBackward(path: string): AsyncGenerator<Piece, void, void> {
  const handle = await open(path, 'r');
  try {
    const {size} = await handle.stat();
    let carry: Buffer = Buffer.alloc(0);
    let unfinishedBytes = 0;
    let fed = false;
    for (let end = size; end > 0;) {
      const start = Math.max(0, end - pieceBytes);
      const piece = Buffer.alloc(end - start);
      const {bytesRead} = await handle.read(piece, 0, piece.length, start);
      if (bytesRead < piece.length) return; // The file was shortened meanwhile.
      end = start;
      let bytes: Buffer = Buffer.concat([piece, carry]);
      if (!fed) {
        const lastFeed = bytes.lastIndexOf(10);
        unfinishedBytes += bytes.length - 1 - lastFeed;
        bytes = bytes.subarray(0, lastFeed + 1);
        fed = lastFeed >= 0;
      }
      const firstFeed = start === 0 ? -1 : bytes.indexOf(10);
      carry = Buffer.from(bytes.subarray(0, firstFeed + 1));
      if (carry.length > lineBytesMax) carry = Buffer.from('\n');
      yield {lines: linesOf(bytes, firstFeed + 1), unfinishedBytes};
    }
  } finally {
    await handle.close();
  }
}

/**
 * Returns the complete lines in `bytes` from the position `start` on, newest first. `bytes` must be
 * empty or end with a line feed.
 */
function linesOf(bytes: Buffer, start: number): readonly string[] {
  if (bytes.length <= start) return [];
  return bytes
    .toString('utf8', start, bytes.length - 1)
    .split('\n')
    .toReversed();
}
