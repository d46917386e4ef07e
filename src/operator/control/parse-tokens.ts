/** HTTP tokens and their revocations, as the nodes exchange them in the request `revoked-tokens`. */

import {choice, count, list, node, object, only, optional, text} from '../../base/common/fields.ts';
import {isName} from '../../base/common/ids.ts';

const name = only(text(64), 'the name of a token', isName);
const time = count(Date.UTC(2000, 0), Date.UTC(9999, 0));

/** The roles from lowest to highest. Each role also has the rights of the lower ones. */
export const roles = ['look', 'operate', 'admin'] as const;

/** Makes a token valid. `sum` is its SHA-256, because the token itself is stored nowhere. */
export const grant = object({
  name,
  role: choice(roles),
  sum: only(text(64), 'a SHA-256', (sum) => /^[0-9a-f]{64}$/.test(sum)),
  createdMs: time,
  expiresMs: optional(time),
});
export type Grant = ReturnType<typeof grant>;

/** Revokes every token of this name that was created until `atMs`. `by` is where that was done. */
export const revocation = object({
  name,
  atMs: time,
  by: node,
});
export type Revocation = ReturnType<typeof revocation>;

export const tokenReport = object({
  /** The node that answers, and all nodes of its cluster. */
  node,
  nodes: list(node),
  revoked: list(revocation),
  /** The tokens that the node has and that are not revoked. */
  held: list(object({name, createdMs: count()})),
  /** Those of `held` that the node passes on. Release 0.6 passes on none. */
  grants: optional(list(grant)),
});
export type TokenReport = ReturnType<typeof tokenReport>;
