/**
 * Compresses a response that is too long for one line of the protocol. It is sent as `part` lines,
 * followed by the `end` line. Cluster status data is very repetitive, so even the largest status
 * compresses to a few lines.
 */

import {Readable} from 'node:stream';
import {pipeline} from 'node:stream/promises';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import {inGroups} from '../json-pieces.ts';
import {answerCharsMax, packedCharsMax, partCharsMax} from '../types.ts';

/**
 * The number of characters that are compressed in one step. A larger step would block the event
 * loop for longer.
 */
const groupChars = 64 * 1_024;

/**
 * Maximum number of answers that are compressed at the same time, for all clients together. Each
 * one keeps its uncompressed data in memory until it is done.
 */
export const packingsMax = 8;
let underWay = 0;

export interface Refusal {
  readonly exit: number;
  readonly why: string;
}

/**
 * Compresses the response and splits it into strings, one for each `part` line of the protocol.
 * Returns these strings, or the reason why the response can not be sent.
 */
export async function packAnswer(pieces: Iterable<string>): Promise<readonly string[] | Refusal> {
  if (underWay >= packingsMax) {
    const why = `the daemon is already sending ${packingsMax} large responses: try again soon`;
    return {exit: exitCodes.busy, why};
  }
  underWay += 1;
  try {
    return await pack(pieces);
  } finally {
    underWay -= 1;
  }
}

async function pack(pieces: Iterable<string>): Promise<readonly string[] | Refusal> {
  const {createDeflateRaw} = process.getBuiltinModule('node:zlib');
  const count = {chars: 0};
  const packed: Buffer[] = [];
  await pipeline(
    Readable.from(grouped(pieces, count), {highWaterMark: 1}),
    createDeflateRaw({level: 1}),
    async (source: AsyncIterable<Buffer>) => {
      for await (const part of source) packed.push(part);
    },
  );
  const text = Buffer.concat(packed).toString('base64');
  if (count.chars > answerCharsMax || text.length > packedCharsMax) {
    const why =
      `the response is too large: more than ${answerCharsMax} characters, or more than ` +
      `${packedCharsMax} after compression`;
    return {exit: exitCodes.failed, why};
  }
  const parts: string[] = [];
  for (let at = 0; at < text.length; at += partCharsMax) {
    parts.push(text.slice(at, at + partCharsMax));
  }
  return parts;
}

/** Reads the pieces of an answer, and stops early if the answer is too long. */
function* grouped(pieces: Iterable<string>, count: {chars: number}): Generator<string, void> {
  for (const group of inGroups(pieces, groupChars)) {
    count.chars += group.length;
    yield group;
    if (count.chars > answerCharsMax) return;
  }
}

/**
 * Returns the answer that `packAnswer` has compressed. Throws if the parts are not a complete
 * answer.
 */
export function unpackAnswer(parts: readonly string[]): unknown {
  const {inflateRawSync} = process.getBuiltinModule('node:zlib');
  const packed = Buffer.from(parts.join(''), 'base64');
  // `answerCharsMax` counts characters, but zlib counts bytes: up to three per character in UTF-8.
  const bytes = inflateRawSync(packed, {maxOutputLength: 3 * answerCharsMax});
  return JSON.parse(bytes.toString('utf8'));
}
