/** The revocation of an HTTP token, and the answer to the request `revoked-tokens`. */

import {count, list, node, object, only, text} from '../../base/common/fields.ts';
import {isName} from '../../base/common/ids.ts';

const name = only(text(64), 'the name of a token', isName);

/** Revokes every token of this name that was created until `atMs`. `by` is where that was done. */
export const revocation = object({
  name,
  atMs: count(Date.UTC(2000, 0), Date.UTC(9999, 0)),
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
});
export type TokenReport = ReturnType<typeof tokenReport>;
