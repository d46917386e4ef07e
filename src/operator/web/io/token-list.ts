/**
 * Finds the owner of a token. The file is read again for each check, so that a removed token stops
 * working without a restart.
 */

import {createHash} from 'node:crypto';
import {access} from 'node:fs/promises';
import {readPrivateKey} from '../../../base/host/secret-file.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {readTokens, type Holder} from '../tokens.ts';

export function sumOf(token: string): string {
  return createHash('sha256').update(token).digest('hex');
}

/**
 * Returns the owner of the token. Null if no entry has this token, and an error if the file can not
 * be used.
 */
export async function holderOf(
  path: string,
  token: string,
): Promise<Result<Holder | null, string>> {
  const holders = await holdersIn(path);
  if (!holders.ok) return holders;
  const sum = sumOf(token);
  return ok(holders.value.find((one) => one.sum === sum) ?? null);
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
