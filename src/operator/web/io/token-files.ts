/** Reads and changes the files with a node's HTTP tokens and with the revocations. */

import {access} from 'node:fs/promises';
import {limits} from '../../../base/common/limit-table.ts';
import {err, messageOf, ok, type Result} from '../../../base/common/result.ts';
import {replaceManagedFile} from '../../../base/host/replace-file.ts';
import {readValue} from '../../../base/host/secret-file.ts';
import type {Grant, Revocation} from '../../control/parse-tokens.ts';
import {merged, readRevocations, revocationFile, revocationOf} from '../revocations.ts';
import {revocationsText} from '../revocations.ts';
import {readTokens, tokenFile, tokensText, type Holder} from '../tokens.ts';

export interface TokenFiles {
  /** All tokens in the file. An old copy of the file may contain revoked ones. */
  readonly holders: readonly Holder[];
  readonly revoked: readonly Revocation[];
}

/** Enough for the longest lists that the limits allow. */
const bytesMax = 192 * 1_024;

/** A file that does not exist counts as empty. Never rejects. */
export async function tokenFilesIn(conf: string): Promise<Result<TokenFiles, string>> {
  const holders = await listIn(`${conf}/${tokenFile}`, readTokens);
  if (!holders.ok) return holders;
  const revoked = await listIn(`${conf}/${revocationFile}`, readRevocations);
  return revoked.ok ? ok({holders: holders.value, revoked: revoked.value}) : revoked;
}

export function unrevoked({holders, revoked}: TokenFiles): readonly Holder[] {
  return holders.filter((one) => revocationOf(one, revoked) === undefined);
}

/** Tokens and revocations that a node has learned of. */
export interface TokenNews {
  readonly grants?: readonly Grant[] | undefined;
  readonly revoked?: readonly Revocation[];
}

/**
 * Merges the news into the files. It also deletes the revoked tokens from `web-tokens`, so that they
 * stay invalid after a downgrade. Writes only what has changed, and never rejects.
 */
export async function mergeTokens(
  conf: string,
  {grants = [], revoked: more = []}: TokenNews,
): Promise<Result<TokenFiles, string>> {
  const before = await tokenFilesIn(conf);
  if (!before.ok) return before;
  const revoked = merged([...before.value.revoked, ...more]);
  const known = before.value.holders;
  const added = grants.filter(({sum}) => known.every((one) => one.sum !== sum));
  const valid = unrevoked({holders: [...known, ...added], revoked});
  const holders = valid.slice(0, limits.running.webTokens.most);
  try {
    if (revocationsText(revoked) !== revocationsText(before.value.revoked)) {
      await replaceManagedFile(`${conf}/${revocationFile}`, revocationsText(revoked), 0o600);
    }
    if (tokensText(holders) !== tokensText(known)) {
      await replaceManagedFile(`${conf}/${tokenFile}`, tokensText(holders), 0o600);
    }
  } catch (error) {
    return err(messageOf(error));
  }
  return ok({holders, revoked});
}

async function listIn<One>(
  path: string,
  read: (text: string) => Result<readonly One[], string>,
): Promise<Result<readonly One[], string>> {
  const isThere = await access(path).then(
    () => true,
    (error: NodeJS.ErrnoException) => error.code !== 'ENOENT',
  );
  if (!isThere) return ok([]);
  // `isSecret` refuses a file that other users can read or change.
  const file = await readValue(path, {bytesMax, isSecret: true});
  return file.ok ? read(file.text) : err(file.fault);
}
