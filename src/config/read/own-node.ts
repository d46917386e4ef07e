/**
 * In a list of instances, OpenSVC's `db@{nodename}` is the one on the node that reads the file. All
 * nodes must agree on the list, so this reference stays as it is written.
 */

import type {CheckedValue} from './value.ts';

export const ownNodeSuffix = '@{nodename}';

export function withoutOwnNode(word: string): string {
  return word.endsWith(ownNodeSuffix) ? word.slice(0, -ownNodeSuffix.length) : word;
}

/** A valid name that no host has (RFC 2606). It holds the place while the rest is checked. */
const standIn = '@nodename.invalid';

/** `read` evaluates and checks the list. */
export function readInstances(
  raw: string,
  read: (raw: string) => CheckedValue | null,
): CheckedValue | null {
  const words = read(raw.replaceAll(/@\{nodename\}(?![^\s"'])/g, standIn)) as
    readonly string[] | null;
  return words?.map((word) => word.replace(standIn, ownNodeSuffix)) ?? null;
}
