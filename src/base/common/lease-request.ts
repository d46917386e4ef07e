/**
 * The guard asks for the long lease in the last blocks of its node's slot. They are one block of a
 * disk with large sectors, so no write of the daemon can undo the request by chance.
 */

export const requestBlocks = 8;
export const requestBytes = requestBlocks * 512;

/** It is not signed: whatever stands there only makes the other nodes wait. */
const text = 'HA long lease';

/** `id` makes the request unique, so that a read-back cannot mistake an earlier one for it. */
export function requestRecord(id = ''): Uint8Array {
  const bytes = new Uint8Array(requestBytes);
  bytes.set(Array.from(text + id, (letter) => letter.charCodeAt(0)));
  return bytes;
}

export function isRequest(record: Uint8Array): boolean {
  return Array.from(text).every((letter, at) => record[at] === letter.charCodeAt(0));
}

/** True unless the place of a request in this slot is empty. */
export function mayHoldRequest(slot: Uint8Array): boolean {
  return slot.subarray(-requestBytes, text.length - requestBytes).some((byte) => byte !== 0);
}
