/** Arithmetic on WAL positions, and the names of WAL segment files. */

/** The sizes of the WAL page headers, from PostgreSQL's access/xlog_internal.h. */
const headBytes = {firstPage: 40, page: 24} as const;
const addressOffset = 8;

/** Formats a position in bytes as an LSN, such as `16/b374d848`. */
export const lsnOf = (position: number): string =>
  `${Math.floor(position / 2 ** 32).toString(16)}/${(position % 2 ** 32).toString(16)}`;

/** Returns the name of the segment file that holds `position` on the given timeline. */
export function segmentName(timeline: number, position: number, segmentBytes: number): string {
  const place = [Math.floor(position / 2 ** 32), Math.floor((position % 2 ** 32) / segmentBytes)];
  const parts = [timeline, ...place].map((one) => one.toString(16).padStart(8, '0'));
  return parts.join('').toUpperCase();
}

/** Returns the name of the file that lists the ancestors of a timeline. */
export const historyName = (timeline: number): string =>
  `${timeline.toString(16).padStart(8, '0').toUpperCase()}.history`;

/**
 * Returns the WAL address in the header of the page at `offset`, or null if the data ends before
 * it. The field is in this machine's byte order.
 */
export function pageAddressAt(bytes: Uint8Array, offset: number): number | null {
  const field = bytes.subarray(offset + addressOffset, offset + addressOffset + 8);
  return field.length < 8 ? null : Number(new BigUint64Array(Uint8Array.from(field).buffer)[0]);
}

/**
 * Returns the position at which a WAL record ends. A record that spans pages continues after each
 * page header, and a switch record takes up the rest of its segment.
 */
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

/** The smallest page size with which PostgreSQL can be built. */
const pageBytesMin = 1_024;

/**
 * Returns true if a position up to which WAL was flushed is certain to be the end of a record.
 * PostgreSQL flushes and streams either whole records or whole pages. At the end of a page, the
 * primary's insert position shows whether a record continues on the next page.
 */
export function isRecordEnd(
  flushed: number,
  {inserted, segmentBytes}: {readonly inserted: number; readonly segmentBytes: number},
): boolean {
  if (flushed % pageBytesMin !== 0) return true;
  return (
    inserted === flushed + (flushed % segmentBytes === 0 ? headBytes.firstPage : headBytes.page)
  );
}
