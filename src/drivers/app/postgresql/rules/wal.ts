/** Positions in the WAL, and the names of its files. */

/** As in PostgreSQL's access/xlog_internal.h. */
const headBytes = {firstPage: 40, page: 24} as const;
const addressOffset = 8;

export const lsnOf = (position: number): string =>
  `${Math.floor(position / 2 ** 32).toString(16)}/${(position % 2 ** 32).toString(16)}`;

export function segmentName(timeline: number, position: number, segmentBytes: number): string {
  const place = [Math.floor(position / 2 ** 32), Math.floor((position % 2 ** 32) / segmentBytes)];
  const parts = [timeline, ...place].map((one) => one.toString(16).padStart(8, '0'));
  return parts.join('').toUpperCase();
}

/** The position that the page at `offset` gives as its own, in the byte order of this machine. */
export function pageAddressAt(bytes: Uint8Array, offset: number): number | null {
  const field = bytes.subarray(offset + addressOffset, offset + addressOffset + 8);
  return field.length < 8 ? null : Number(new BigUint64Array(Uint8Array.from(field).buffer)[0]);
}

/** A record goes on after the head of each page. A switch takes the rest of its segment. */
export function endOfRecord(
  {start, bytes, isSwitch}: {start: number; bytes: number; isSwitch: boolean},
  {pageBytes, segmentBytes}: {readonly pageBytes: number; readonly segmentBytes: number},
): number {
  let end = start + bytes;
  for (let page = start - (start % pageBytes) + pageBytes; page < end; page += pageBytes)
    end += page % segmentBytes === 0 ? headBytes.firstPage : headBytes.page;
  const unit = isSwitch ? segmentBytes : 8;
  return Math.ceil(end / unit) * unit;
}
