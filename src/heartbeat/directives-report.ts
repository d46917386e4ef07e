/** Writes and reads what a heartbeat says about the directives of its sender: two extensions. */

import * as layout from './layout.ts';
import type {DirectivesReport} from './types.ts';

/** A piece gets this many bytes before the states of the services get theirs. */
const pieceBytesMin = 160;

const digestBytes = layout.extensionHeadBytes + layout.directivesDigestBytes;
const pieceBytes = layout.extensionHeadBytes + layout.pieceHeadBytes;

/** The room that the word needs at least. */
export function bytesOfDirectives(word: DirectivesReport | undefined): number {
  if (word === undefined || word.digest === 0) return 0;
  const {piece} = word;
  return digestBytes + (piece ? pieceBytes + Math.min(piece.bytes.length, pieceBytesMin) : 0);
}

/** Returns the position after the word, and how many bytes of its piece had room before `end`. */
export function writeDirectives(
  view: DataView,
  word: DirectivesReport | undefined,
  {start, end}: {readonly start: number; readonly end: number},
): {readonly position: number; readonly pieceWritten: number} {
  if (word === undefined || word.digest === 0) return {position: start, pieceWritten: 0};
  view.setUint16(start, layout.extensionDirectives);
  view.setUint16(start + 2, layout.directivesDigestBytes);
  view.setUint32(start + layout.extensionHeadBytes, word.digest);
  const at = start + digestBytes;
  const {piece} = word;
  if (piece === undefined) return {position: at, pieceWritten: 0};
  const bytes = piece.bytes.subarray(0, end - at - pieceBytes);
  view.setUint16(at, layout.extensionParcel);
  view.setUint16(at + 2, layout.pieceHeadBytes + bytes.length);
  [piece.id, piece.total, piece.from].forEach((number, index) => {
    view.setUint32(at + layout.extensionHeadBytes + 4 * index, number);
  });
  new Uint8Array(view.buffer, view.byteOffset).set(bytes, at + pieceBytes);
  return {position: at + pieceBytes + bytes.length, pieceWritten: bytes.length};
}

const empty: DirectivesReport = {digest: 0};

/** Reads the word from the extensions, whose lengths were checked. */
export function readDirectives(view: DataView, start: number, end: number): DirectivesReport {
  let word = empty;
  for (let at = start; at < end; at += layout.extensionHeadBytes + view.getUint16(at + 2)) {
    const [type, length] = [view.getUint16(at), view.getUint16(at + 2)];
    const number = (index: number): number =>
      view.getUint32(at + layout.extensionHeadBytes + 4 * index);
    if (type === layout.extensionDirectives && length >= layout.directivesDigestBytes) {
      word = {digest: number(0)};
    } else if (type === layout.extensionParcel && length >= layout.pieceHeadBytes) {
      const from = view.byteOffset + at + pieceBytes;
      const bytes = new Uint8Array(view.buffer, from, length - layout.pieceHeadBytes);
      if (word !== empty)
        word = {...word, piece: {id: number(0), total: number(1), from: number(2), bytes}};
    }
  }
  return word;
}
