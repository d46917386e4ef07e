/**
 * Exit codes of DRBD's `fence-peer` handler (drbd.conf(5)). DRBD calls the handler when it loses
 * its peer, and the exit code tells DRBD the state of the peer's replica. After an unknown exit
 * code, DRBD keeps writes blocked. Code 5 ("assumed dead") is left out on purpose: DRBD would
 * resume writing without proof that the peer is down.
 */

export const copyFates = {inconsistent: 3, outdated: 4, primary: 6, off: 7} as const;
export type CopyFate = keyof typeof copyFates;

export function isCopyFate(value: unknown): value is CopyFate {
  return typeof value === 'string' && Object.hasOwn(copyFates, value);
}

/** Maximum lengths of a DRBD resource name and of a host name. */
export const diskCharsMax = 128;
export const hostCharsMax = 255;
