/** Writes and reads the extension `off`: the nodes that the sender knows to be off. */

import * as layout from './layout.ts';
import type {Frame, OffReport} from './types.ts';

/** An age of this many ms stands for any higher one. */
const ageMsMax = 0xffff_ffff;

export function bytesOfOff({off}: Frame): number {
  return off === undefined ? 0 : layout.extensionHeadBytes + off.length * layout.offReportBytes;
}

/** Returns the position after the extension. */
export function writeOff(view: DataView, start: number, {off}: Frame): number {
  if (off === undefined) return start;
  view.setUint16(start, layout.extensionOff);
  view.setUint16(start + 2, off.length * layout.offReportBytes);
  let at = start + layout.extensionHeadBytes;
  for (const {node, incarnation, ageMs} of off) {
    view.setUint32(at, node);
    view.setUint16(at + 4, Math.floor(incarnation / 2 ** 32));
    view.setUint32(at + 6, incarnation % 2 ** 32);
    view.setUint32(at + 10, Math.min(Math.ceil(ageMs), ageMsMax));
    at += layout.offReportBytes;
  }
  return at;
}

/** Reads the value of the extension. An incomplete entry is ignored. */
export function readOff(view: DataView, start: number, bytes: number): readonly OffReport[] {
  const length = Math.min(layout.offReportsMax, Math.floor(bytes / layout.offReportBytes));
  return Array.from({length}, (_, index) => {
    const at = start + index * layout.offReportBytes;
    const ageMs = view.getUint32(at + 10);
    return {
      node: view.getUint32(at),
      incarnation: view.getUint16(at + 4) * 2 ** 32 + view.getUint32(at + 6),
      ageMs: ageMs === ageMsMax ? Infinity : ageMs,
    };
  });
}
