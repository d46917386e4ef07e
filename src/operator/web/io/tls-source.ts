/** Provides the certificate of the HTTP port, from the operator's files or made by this node. */

import {createPrivateKey, X509Certificate} from 'node:crypto';
import type {Certified} from '../../../base/host/certificates.ts';
import {identityOf, type IdentityFiles} from '../../../base/host/tls-identity.ts';
import {readKeyFile} from '../../../base/host/key-file.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import type {TlsTexts} from '../messages.ts';
import {derivedAuthority, ownIdentity, uncovered} from './own-certificate.ts';
import {addresses, authorityFile, contentOf, type TlsPlace} from './tls-watch.ts';

export interface Authority extends Certified {
  /** False if it is derived from the cluster key. */
  readonly isStored: boolean;
}

/** A stored authority that can not be used is an error: no client trusts the derived one then. */
export async function readAuthority(
  {conf, cluster}: Omit<TlsPlace, 'web'>,
  names: readonly string[],
): Promise<Result<Authority, string>> {
  const path = `${conf}/${authorityFile}`;
  if ((await contentOf(path)) !== 'ENOENT') {
    const stored = await readIdentity({certificate: path, key: path});
    const remedy = 'Copy the file from another node, or run: ha web certificate new';
    return stored.ok
      ? ok({...partsOf(stored.value), isStored: true})
      : err(`${stored.error}. ${remedy}`);
  }
  const keys = await readKeyFile(`${conf}/secret.key`);
  if (!keys.ok) return err(keys.error.message);
  return ok({...derivedAuthority(keys.value[0]!.secret, cluster, names), isStored: false});
}

/** The file has both, and the certificate is handed out. */
const partsOf = ({cert, key}: Certified): Certified => ({
  cert: new X509Certificate(cert).toString(),
  key: createPrivateKey(key).export({type: 'pkcs8', format: 'pem'}).toString(),
});

/** Returns the certificate and its key. Null if the port does not use TLS. */
export async function tlsTexts(
  place: TlsPlace,
  say?: (text: string) => void,
): Promise<Result<TlsTexts | null, string>> {
  const {tls, ownNames} = place.web;
  if (tls === null) return ok(null);
  if (tls !== 'own') return readIdentity(tls);
  const authority = await readAuthority(place, ownNames);
  if (!authority.ok) return authority;
  const missing = uncovered(authority.value, ownNames).join(', ');
  if (missing !== '') say?.(`the authority does not cover ${missing}. Run: ha web certificate`);
  return ok(ownIdentity(authority.value, [...ownNames, ...addresses()], Date.now()));
}

async function readIdentity(files: Omit<IdentityFiles, 'user'>): Promise<Result<TlsTexts, string>> {
  const read = await identityOf({...files, user: null});
  return read.ok ? ok({cert: read.value.cert.toString(), key: read.value.key.toString()}) : read;
}
