/** Writes and reads the extension `starts`: how long services take to start on the sender. */

import * as layout from './layout.ts';
import type {Frame, StartReport} from './types.ts';

const msMax = 0xffff_ffff;

export function bytesOfStarts({starts = []}: Frame): number {
  return starts.length === 0 ? 0 : layout.extensionHeadBytes + starts.length * layout.startBytes;
}

/** Returns the position after the extension. */
export function writeStarts(view: DataView, start: number, {starts = []}: Frame): number {
  if (starts.length === 0) return start;
  view.setUint16(start, layout.extensionStarts);
  view.setUint16(start + 2, starts.length * layout.startBytes);
  let at = start + layout.extensionHeadBytes;
  for (const {service, medianMs} of starts) {
    view.setUint32(at, service);
    view.setUint32(at + 4, Math.min(medianMs, msMax));
    at += layout.startBytes;
  }
  return at;
}

export function readStarts(view: DataView, start: number, bytes: number): StartReport[] {
  const length = Math.min(layout.startsMax, Math.floor(bytes / layout.startBytes));
  return Array.from({length}, (_, index) => start + index * layout.startBytes).map((at) => ({
    service: view.getUint32(at),
    medianMs: view.getUint32(at + 4),
  }));
}
