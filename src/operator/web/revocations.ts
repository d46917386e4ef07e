/**
 * The file `web-tokens.revoked`, which the daemons keep equal on all nodes by merging their lists.
 * `ha apply` cannot distribute it, because that command replaces files and can roll them back,
 * whereas a revocation must never be undone.
 *
 * A revocation has a name and a time rather than a token's hash, because a node that is down may
 * have a different token under the same name.
 */

import {isName, nodeName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import type {Revocation} from '../control/parse-tokens.ts';
import {timeIn, timeText, tokenFile, type Holder} from './tokens.ts';

export const revocationFile = `${tokenFile}.revoked`;

export function revocationOf(
  {name, createdMs = 0}: Pick<Holder, 'name' | 'createdMs'>,
  revoked: readonly Revocation[],
): Revocation | undefined {
  return revoked.find((one) => one.name === name && createdMs <= one.atMs);
}

/** Keeps the latest revocation of each name. The result does not depend on the order of `all`. */
export function merged(all: readonly Revocation[]): readonly Revocation[] {
  const label = ({name, by}: Revocation): string => `${name} ${by}`;
  const newestFirst = all.toSorted(
    (one, other) => other.atMs - one.atMs || (label(one) < label(other) ? -1 : 1),
  );
  const latest = new Map<string, Revocation>();
  for (const one of newestFirst) if (!latest.has(one.name)) latest.set(one.name, one);
  return [...latest.values()].slice(0, limits.running.webRevocations.most);
}

export function readRevocations(text: string): Result<readonly Revocation[], string> {
  const revoked: Revocation[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    const [name = '', time = '', by = ''] = line.replace(/#.*/, '').trim().split(/\s+/);
    if (name === '') continue;
    const atMs = timeIn(time);
    if (!isName(name) || Number.isNaN(atMs) || !isName(by)) {
      return err(`${revocationFile}:${index + 1}: expected NAME TIME NODE`);
    }
    revoked.push({name, atMs, by: nodeName(by)});
  }
  return ok(merged(revoked));
}

export function revocationsText(revoked: readonly Revocation[]): string {
  const lines = revoked.map(({name, atMs, by}) => `${name} ${timeText(atMs)} ${by}\n`);
  const head = '# The HTTP tokens that "ha web token remove" has revoked. Do not edit.\n';
  return head + lines.join('');
}
