/** Provides the certificate of the HTTP port, from the operator's files or made by this node. */

import {createPrivateKey, X509Certificate} from 'node:crypto';
import {readFile} from 'node:fs/promises';
import {networkInterfaces} from 'node:os';
import type {WebConfig} from '../../../config/options/web.ts';
import type {Certified} from '../../../base/host/certificates.ts';
import {apart} from '../../../base/host/faults.ts';
import {identityOf, type IdentityFiles} from '../../../base/host/tls-identity.ts';
import {readKeyFile} from '../../../heartbeat/io/key-file.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import type {TlsTexts} from '../messages.ts';
import {derivedAuthority, ownIdentity, uncovered} from './own-certificate.ts';

/** The authority of `tls = yes`. All files of this folder are carried to the other nodes. */
export const authorityFile = 'secrets/web-authority.pem';

export interface TlsPlace {
  readonly conf: string;
  readonly cluster: string;
  readonly web: Pick<WebConfig, 'tls' | 'ownNames'>;
}

export interface Authority extends Certified {
  /** False if it is derived from the cluster key. */
  readonly isStored: boolean;
}

/** How often the sources of the certificate are compared. A service's address is one of them. */
const lookMs = 2_000;
/** A certificate is made anew in each such period, also after the clock was set back. */
const periodMs = 86_400_000;

/** A stored authority that can not be used is an error: no client trusts the derived one then. */
export async function readAuthority(
  {conf, cluster}: Omit<TlsPlace, 'web'>,
  names: readonly string[],
): Promise<Result<Authority, string>> {
  const path = `${conf}/${authorityFile}`;
  if ((await contentOf(path)) !== 'ENOENT') {
    const stored = await readIdentity({certificate: path, key: path});
    const remedy = 'Copy the file from another node, or type: ha web certificate new';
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
  if (missing !== '') say?.(`the authority does not cover ${missing}. Type: ha web certificate`);
  return ok(ownIdentity(authority.value, [...ownNames, ...addresses()], Date.now()));
}

/** Calls `renew` when something has changed that the certificate is made of. */
export function watchTls(
  place: TlsPlace,
  first: TlsTexts,
  {renew, say}: {readonly renew: (tls: TlsTexts) => void; readonly say: (text: string) => void},
): NodeJS.Timeout {
  let used = first;
  // Unknown at first, because the files may have changed since `first` was made.
  let usedSources: string | null = null;
  let fault = '';
  let isLooking = false;
  const look = async (): Promise<void> => {
    const sources = await sourcesOf(place);
    if (sources === usedSources) return;
    const next = await tlsTexts(place, say);
    if (!next.ok && next.error !== fault)
      say(`the previous certificate stays in use: ${next.error}`);
    fault = next.ok ? '' : next.error;
    if (!next.ok) return;
    if (next.value !== null && next.value.cert !== used.cert) {
      used = next.value;
      renew(used);
      if (usedSources !== null) say('the certificate was renewed');
    }
    usedSources = sources;
  };
  return setInterval(() => {
    if (isLooking) return;
    isLooking = true;
    apart('checking for a new certificate', () => look().finally(() => (isLooking = false)));
  }, lookMs);
}

async function sourcesOf({conf, web: {tls}}: TlsPlace): Promise<string> {
  const paths =
    tls === 'own' || tls === null
      ? [`${conf}/${authorityFile}`, `${conf}/secret.key`]
      : [tls.certificate, tls.key];
  const contents = await Promise.all(paths.map(contentOf));
  return JSON.stringify([contents, addresses(), Math.floor(Date.now() / periodMs)]);
}

/** The text of a file, or the code of the error. */
const contentOf = (path: string): Promise<string> =>
  readFile(path, 'utf8').catch((error: unknown) => (error as NodeJS.ErrnoException).code ?? '');

const addresses = (): readonly string[] =>
  Object.values(networkInterfaces()).flatMap((list = []) => list.map(({address}) => address));

async function readIdentity(files: Omit<IdentityFiles, 'user'>): Promise<Result<TlsTexts, string>> {
  const read = await identityOf({...files, user: null});
  return read.ok ? ok({cert: read.value.cert.toString(), key: read.value.key.toString()}) : read;
}
