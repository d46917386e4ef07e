/** Writes and reads the extension `held`: the services whose things the sender has for another. */

import * as layout from './layout.ts';
import type {Frame, HeldWord} from './types.ts';

export function bytesOfHeld({held}: Frame): number {
  if (held === undefined) return 0;
  return layout.extensionHeadBytes + 1 + held.words.length * layout.heldWordBytes;
}

/** Returns the position after the extension. */
export function writeHeld(view: DataView, start: number, frame: Frame): number {
  if (frame.held === undefined) return start;
  view.setUint16(start, layout.extensionHeld);
  view.setUint16(start + 2, bytesOfHeld(frame) - layout.extensionHeadBytes);
  view.setUint8(start + layout.extensionHeadBytes, frame.held.isWhole ? 1 : 0);
  let at = start + layout.extensionHeadBytes + 1;
  for (const {heir, holder} of frame.held.words) {
    view.setUint32(at, heir);
    view.setUint32(at + 4, holder);
    at += layout.heldWordBytes;
  }
  return at;
}

/** Reads the value of the extension. An incomplete entry is ignored. */
export function readHeld(view: DataView, start: number, bytes: number): HeldWord {
  const words = Array.from({length: Math.floor((bytes - 1) / layout.heldWordBytes)}, (_, index) => {
    const at = start + 1 + index * layout.heldWordBytes;
    return {heir: view.getUint32(at), holder: view.getUint32(at + 4)};
  });
  return {isWhole: view.getUint8(start) === 1, words};
}
