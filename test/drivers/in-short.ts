/** The outcome of a driver as one line, for tests that compare a whole story. */

/** `failed busy: DETAIL`, or `failed: DETAIL` without a code. */
export function inShort(outcome: {
  readonly kind?: string;
  readonly state?: string;
  readonly code?: string;
  readonly detail: string;
}): string {
  const {kind, state, code, detail} = outcome;
  return `${kind ?? state}${code === undefined ? '' : ` ${code}`}: ${detail}`;
}
