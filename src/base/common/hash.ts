/**
 * Simple, non-cryptographic checksums. Protection against attackers comes from the signatures of
 * heartbeats, not from these functions.
 */

/** The 32-bit FNV-1a checksum of a name, for heartbeats. It is never 0. */
export function hashName(text: string): number {
  let hash = 0x811c9dc5;
  for (let index = 0; index < text.length; index += 1) {
    hash ^= text.charCodeAt(index);
    hash = Math.imul(hash, 0x01000193);
  }
  return hash >>> 0 || 1;
}

/**
 * Two FNV-1a checksums as 16 hexadecimal digits. For example, they show whether the configurations
 * of two nodes differ.
 */
export function digestText(text: string): string {
  let low = 0x811c9dc5;
  let high = 0x1b873593;
  for (let index = 0; index < text.length; index += 1) {
    const code = text.charCodeAt(index);
    low = Math.imul(low ^ code, 0x01000193);
    high = Math.imul(high ^ code, 0x85ebca6b);
    high ^= high >>> 13;
  }
  return hex32(high) + hex32(low);
}

/**
 * Mixes a number into a running 32-bit checksum, and returns the new checksum. Start with 0. The
 * result depends on the order of the numbers.
 */
export function mix32(digest: number, value: number): number {
  let mixed = Math.imul(digest ^ value, 0x9e3779b1);
  mixed ^= mixed >>> 15;
  return mixed >>> 0;
}

/** Eight lower-case hexadecimal digits. */
export function hex32(value: number): string {
  return (value >>> 0).toString(16).padStart(8, '0');
}
