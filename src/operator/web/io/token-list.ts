/**
 * Finds the owner of a token. The files are read again for each check, so that a revoked token
 * stops working without a restart.
 */

import {createHash} from 'node:crypto';
import {fault} from '../answers.ts';
import type {Answer} from '../messages.ts';
import {hasExpired, mayAct, timeText, type Holder, type Role} from '../tokens.ts';
import {tokenFilesIn, unrevoked} from './token-files.ts';

export function sumOf(token: string): string {
  return createHash('sha256').update(token).digest('hex');
}

/** Calls `answer` only if the token has the role. `conf` is the configuration directory. */
export async function withToken(
  conf: string,
  {token, role}: {readonly token: string; readonly role: Role},
  answer: (holder: Holder) => Promise<Answer> | Answer,
): Promise<Answer> {
  const files = await tokenFilesIn(conf);
  if (!files.ok) return fault(503, files.error);
  const sum = sumOf(token);
  const holder = unrevoked(files.value).find((one) => one.sum === sum);
  if (holder === undefined) return fault(401, 'this token is not valid');
  if (hasExpired(holder, Date.now())) {
    const expired = `the token ${holder.name} expired at ${timeText(holder.expiresMs!)}`;
    return fault(401, `${expired}; create a new one with: ha web token add ${holder.name}`);
  }
  if (mayAct(holder, role)) return answer(holder);
  return fault(
    403,
    `this request needs the role ${role}, but the token ${holder.name} has the role ${holder.role}`,
  );
}
