/**
 * Reads sizes. `4K`, `4Ki` and `4KiB` mean 4096 bytes. `4KB` is refused, because it means 4096
 * bytes in OpenSVC 2.x and 4000 bytes in OpenSVC 3. `4Ki` is accepted, although OpenSVC 2.x reads
 * it as 4000 bytes: all standards and OpenSVC 3 say 4096.
 */

const units = 'kmgtpe';

/**
 * Converts a size such as `4k` to bytes. Returns null if the text is not a size, is ambiguous (such
 * as `4kb`), or means 2^53 bytes or more.
 */
export function parseSize(text: string): number | null {
  const match = /^(\d{1,16}(?:[.,]\d{1,9})?)(?:([kmgtpe])(?:i|ib)?)?$/i.exec(text.trim());
  if (match === null) return null;
  const power = match[2] === undefined ? 0 : units.indexOf(match[2].toLowerCase()) + 1;
  const bytes = Math.round(Number(match[1]!.replace(',', '.')) * 1_024 ** power);
  return Number.isSafeInteger(bytes) ? bytes : null;
}
