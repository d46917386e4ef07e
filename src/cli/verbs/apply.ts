/** `ha apply` puts the configuration files of this node in force on every node. */

import {applyChange} from '../apply/apply-change.ts';
import type {Invocation} from '../command-line/invocation.ts';

export function apply(invocation: Invocation): Promise<number> {
  const {why} = invocation.flags;
  return applyChange(invocation, {what: typeof why === 'string' ? why : ''});
}
