/** Provides the certificate of the HTTP port, either from files or derived from the cluster key. */

import {networkInterfaces} from 'node:os';
import type {WebConfig} from '../../config/web.ts';
import {apart} from '../../drivers/host/faults.ts';
import {identityOf} from '../../drivers/host/tls-identity.ts';
import {readKeyFile} from '../../heartbeat/io/key-file.ts';
import {err, ok, type Result} from '../../kernel/result.ts';
import type {TlsTexts} from '../messages.ts';
import {authorityCertificate, ownIdentity, type OwnNames} from './own-certificate.ts';

export interface TlsPlace {
  readonly conf: string;
  readonly cluster: string;
  readonly web: Pick<WebConfig, 'tls' | 'names'>;
}

function ownNames({cluster, web}: TlsPlace): OwnNames {
  const addresses = Object.values(networkInterfaces()).flatMap((list = []) =>
    list.map(({address}) => address),
  );
  return {cluster, names: [...new Set([...web.names, 'localhost'])], addresses};
}

async function secretIn(conf: string): Promise<Result<Uint8Array, string>> {
  const keys = await readKeyFile(`${conf}/secret.key`);
  return keys.ok ? ok(keys.value[0]!.secret) : err(keys.error.message);
}

/** Returns the certificate and its key. Null if the port does not use TLS. */
export async function tlsTexts(place: TlsPlace): Promise<Result<TlsTexts | null, string>> {
  const {tls} = place.web;
  if (tls === null) return ok(null);
  if (tls !== 'own') {
    const identity = await identityOf({...tls, user: null});
    return identity.ok ? ok(textsOf(identity.value)) : identity;
  }
  const secret = await secretIn(place.conf);
  if (!secret.ok) return secret;
  return ok(textsOf(ownIdentity(secret.value, ownNames(place), Date.now())));
}

function textsOf({cert, key}: {readonly cert: Buffer; readonly key: Buffer}): TlsTexts {
  return {cert: cert.toString(), key: key.toString()};
}

const lookMs = 3_600_000;
/**
 * A certificate derived from the cluster key is renewed after this many ms. This is a little less
 * than half of the certificate's validity period.
 */
const ownMsMax = 180 * 86_400_000;

/** Calls `renew` if the files have changed, or if the derived certificate is old. */
export function watchTls(
  place: TlsPlace,
  first: TlsTexts,
  {renew, say}: {readonly renew: (tls: TlsTexts) => void; readonly say: (text: string) => void},
): NodeJS.Timeout {
  let used = first;
  // The system time at which the certificate in use was loaded or created. A certificate derived
  // from the cluster key is renewed once its age reaches `ownMsMax`. It is also renewed if its age
  // is negative: the clock was then set back, so the certificate might not be valid yet.
  let sinceMs = Date.now();
  const look = async (): Promise<void> => {
    const ageMs = Date.now() - sinceMs;
    if (place.web.tls === 'own' && ageMs >= 0 && ageMs < ownMsMax) return;
    const next = await tlsTexts(place);
    if (!next.ok) say(`${next.error}; the previous certificate stays in use`);
    else if (next.value !== null && next.value.cert !== used.cert) {
      used = next.value;
      sinceMs = Date.now();
      renew(used);
      say('the certificate was renewed');
    }
  };
  return setInterval(() => apart('checking for a new certificate', look), lookMs);
}

/**
 * Returns the CA certificate that clients must trust when the nodes derive their certificates from
 * the cluster key.
 */
export async function authorityText(place: TlsPlace): Promise<Result<string, string>> {
  const secret = await secretIn(place.conf);
  return secret.ok ? ok(authorityCertificate(secret.value, ownNames(place))) : secret;
}
