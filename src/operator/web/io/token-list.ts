/**
 * Finds the owner of a token. The file is read again for each check, so that a removed token stops
 * working without a restart.
 */

import {createHash} from 'node:crypto';
import {access} from 'node:fs/promises';
import {readPrivateKey} from '../../../base/host/secret-file.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {fault} from '../answers.ts';
import type {Answer} from '../messages.ts';
import {mayAct, readTokens, type Holder, type Role} from '../tokens.ts';

export function sumOf(token: string): string {
  return createHash('sha256').update(token).digest('hex');
}

/** Calls `answer` only if the token has the role. */
export async function withToken(
  path: string,
  {token, role}: {readonly token: string; readonly role: Role},
  answer: (holder: Holder) => Promise<Answer> | Answer,
): Promise<Answer> {
  const holders = await holdersIn(path);
  if (!holders.ok) return fault(503, holders.error);
  const sum = sumOf(token);
  const holder = holders.value.find((one) => one.sum === sum);
  if (holder === undefined) return fault(401, 'this token is not valid');
  if (mayAct(holder, role)) return answer(holder);
  return fault(
    403,
    `this request needs the role ${role}, but the token ${holder.name} has the role ${holder.role}`,
  );
}

/** Returns the owners of all tokens. Empty if the file does not exist yet. */
export async function holdersIn(path: string): Promise<Result<readonly Holder[], string>> {
  const isThere = await access(path).then(
    () => true,
    (error: NodeJS.ErrnoException) => error.code !== 'ENOENT',
  );
  if (!isThere) return ok([]);
  // Use `readPrivateKey`, because it refuses a file that other users can read or change.
  const file = await readPrivateKey(path);
  return file.ok ? readTokens(file.text) : err(file.fault);
}
