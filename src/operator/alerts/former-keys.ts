/** Release 0.2 had other keys for some faults. Its open alerts go on under the keys of today. */

import type {Cause} from './causes.ts';

/** Drops the reason from a key such as `DOWN disk-wait web`. */
export function currentKey(key: string): string {
  return key.replace(/^(DOWN|FROZEN|MOVING) .* /, '$1 ');
}

export function currentCause(cause: Cause): Cause {
  const key = currentKey(cause.key);
  return {...cause, key, kind: key.split(' ', 1)[0]!};
}

/** The key of a node's alarm had the nodes that its text happened to name. */
export function isHeir(former: Cause, cause: Cause): boolean {
  if (former.kind !== cause.kind || cause.service !== null || cause.kind === 'LINK') return false;
  return former.node === null || cause.node === null || former.node === cause.node;
}
