/**
 * Exit codes of DRBD's `fence-peer` handler (drbd.conf(5)). They tell DRBD the state of the
 * disconnected peer's replica. If the handler returns an unknown code, DRBD keeps writes blocked.
 * ha never returns 5 ("assumed dead"), because DRBD would then resume writing without proof that
 * the peer is down.
 */

export const copyFates = {inconsistent: 3, outdated: 4, primary: 6, off: 7} as const;
export type CopyFate = keyof typeof copyFates;

export function isCopyFate(value: unknown): value is CopyFate {
  return typeof value === 'string' && Object.hasOwn(copyFates, value);
}

/** Maximum length of the name of a DRBD resource, and of a host. */
export const diskCharsMax = 128;
export const hostCharsMax = 255;
