/** Reads the certificate of a server and its private key from their files. */

import {X509Certificate} from 'node:crypto';
import {readFile} from 'node:fs/promises';
import {createSecureContext} from 'node:tls';
import {writerSentence} from '../common/foreign-writer.ts';
import {err, ok, type Result} from '../common/result.ts';
import {numberOf} from './user-numbers.ts';
import {foreignWriter} from './foreign-writer.ts';
import {readPrivateKey} from './secret-file.ts';

export interface IdentityFiles {
  readonly certificate: string;
  readonly key: string;
  /**
   * The user to which the server drops its privileges after reading the files as root. This user is
   * allowed to own the certificate and the key file.
   */
  readonly user: string | null;
}

/** The certificate and its private key, as PEM texts. */
export interface Identity {
  readonly cert: Buffer;
  readonly key: Buffer;
}

/**
 * Reads the certificate and the key. Fails if other users can modify the files, or if the key does
 * not match the certificate, as can happen halfway through a renewal.
 */
export async function identityOf({
  certificate,
  key,
  user,
}: IdentityFiles): Promise<Result<Identity, string>> {
  const owner = user === null ? null : await numberOf(user);
  const secret = await readPrivateKey(key, owner);
  if (!secret.ok) return err(secret.fault);
  const writer = await foreignWriter(certificate, {owner});
  if (writer !== null) return err(writerSentence(writer));
  try {
    const identity = {cert: await readFile(certificate), key: Buffer.from(secret.text)};
    createSecureContext(identity);
    return ok(identity);
  } catch (error) {
    const {code = '', message} = error as NodeJS.ErrnoException;
    const isPair = code === 'ERR_OSSL_X509_KEY_VALUES_MISMATCH';
    return err(
      `${certificate}: ${isPair ? `${key} does not belong to this certificate` : message}`,
    );
  }
}

/** Returns an error message if the certificate is not valid now, else null. */
export function datesFault({cert}: Identity, nowMs: number): string | null {
  const {validFrom, validTo} = new X509Certificate(cert);
  if (nowMs < Date.parse(validFrom)) return `the certificate is not valid before ${validFrom}`;
  return nowMs > Date.parse(validTo) ? `the certificate expired on ${validTo}` : null;
}
