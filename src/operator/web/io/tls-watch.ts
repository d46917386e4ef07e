/** Notices when the certificate of the HTTP port must be made anew, without the code to make it. */

import {readFile} from 'node:fs/promises';
import {networkInterfaces} from 'node:os';
import type {WebConfig} from '../../../config/options/web.ts';
import {apart} from '../../../base/host/faults.ts';
import type {Result} from '../../../base/common/result.ts';
import type {TlsTexts} from '../messages.ts';

/** The authority of `tls = yes`. All files of this folder are carried to the other nodes. */
export const authorityFile = 'secrets/web-authority.pem';

export interface TlsPlace {
  readonly conf: string;
  readonly cluster: string;
  readonly web: Pick<WebConfig, 'tls' | 'ownNames'>;
}

export interface TlsPorts {
  readonly make: () => Promise<Result<TlsTexts | null, string>>;
  readonly renew: (tls: TlsTexts) => void;
  /** Without a level the line is a warning. */
  readonly say: (text: string, level?: 'info') => void;
}

/** How often the sources of the certificate are compared. A service's address is one of them. */
const lookMs = 2_000;
/** A certificate is made anew in each such period, also after the clock was set back. */
const periodMs = 86_400_000;

/** Calls `renew` when something has changed that the certificate is made of. */
export function watchTls(
  place: TlsPlace,
  first: TlsTexts,
  {make, renew, say}: TlsPorts,
): NodeJS.Timeout {
  let used = first;
  // Unknown at first, because the files may have changed since `first` was made.
  let usedSources: string | null = null;
  let fault = '';
  let isLooking = false;
  const look = async (): Promise<void> => {
    const sources = await sourcesOf(place);
    if (sources === usedSources) return;
    const next = await make();
    if (!next.ok && next.error !== fault)
      say(`the previous certificate stays in use: ${next.error}`);
    fault = next.ok ? '' : next.error;
    if (!next.ok) return;
    if (next.value !== null && next.value.cert !== used.cert) {
      used = next.value;
      renew(used);
      if (usedSources !== null) say('the certificate was renewed', 'info');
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
  return JSON.stringify([
    contents,
    tls === 'own' && addresses(),
    Math.floor(Date.now() / periodMs),
  ]);
}

/** The text of a file, or the code of the error. */
export const contentOf = (path: string): Promise<string> =>
  readFile(path, 'utf8').catch((error: unknown) => (error as NodeJS.ErrnoException).code ?? '');

export const addresses = (): readonly string[] =>
  Object.values(networkInterfaces()).flatMap((list = []) => list.map(({address}) => address));
