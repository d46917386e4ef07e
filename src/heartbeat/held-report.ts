/** Writes and reads the extension `held`: the services whose things the sender has for another. */

import * as layout from './layout.ts';
import type {Frame, HeldReport} from './types.ts';

export function bytesOfHeld({held}: Frame): number {
  if (held === undefined) return 0;
  return (
    layout.extensionHeadBytes + layout.heldHeadBytes + held.words.length * layout.heldReportBytes
  );
}

/** Returns the position after the extension. */
export function writeHeld(view: DataView, start: number, frame: Frame): number {
  if (frame.held === undefined) return start;
  view.setUint16(start, layout.extensionHeld);
  view.setUint16(start + 2, bytesOfHeld(frame) - layout.extensionHeadBytes);
  const {isWhole, asks, words} = frame.held;
  const {heldBit: bit} = layout;
  let at = start + layout.extensionHeadBytes;
  view.setUint8(at, (isWhole ? bit.whole : 0) | (asks === undefined ? 0 : bit.asks));
  view.setUint32(at + 1, asks ?? 0);
  at += layout.heldHeadBytes;
  for (const {successor, holder} of words) {
    view.setUint32(at, successor);
    view.setUint32(at + 4, holder);
    at += layout.heldReportBytes;
  }
  return at;
}

/** Reads the value of the extension. An incomplete entry is ignored. */
export function readHeld(view: DataView, start: number, bytes: number): HeldReport {
  const length = Math.floor((bytes - layout.heldHeadBytes) / layout.heldReportBytes);
  const words = Array.from({length}, (_, index) => {
    const at = start + layout.heldHeadBytes + index * layout.heldReportBytes;
    return {successor: view.getUint32(at), holder: view.getUint32(at + 4)};
  });
  const has = (bit: number): boolean => (view.getUint8(start) & bit) !== 0;
  const asks = has(layout.heldBit.asks) && {asks: view.getUint32(start + 1)};
  return {isWhole: has(layout.heldBit.whole), ...asks, words};
}
