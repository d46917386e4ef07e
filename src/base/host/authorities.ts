/** The certificate authorities that alerts, buckets and the client of etcd trust. */

import {readFile} from 'node:fs/promises';
import {getCACertificates} from 'node:tls';

/**
 * Where Debian, RHEL, SUSE and FreeBSD collect theirs. Node.js reads the system's store only once,
 * so it would miss an authority that was installed while the daemon runs.
 */
const bundles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];

/** Only those of `caFile`. Without it, those of Node.js and of the system. */
export async function authorities(caFile: string | null): Promise<string[]> {
  if (caFile !== null) {
    const found = certificatesIn(await readFile(caFile, 'utf8'));
    if (found.length > 0) return found;
    throw new Error(`${caFile}: ca_file must contain certificates in PEM format, but has none`);
  }
  const texts = await Promise.all(bundles.map((path) => readFile(path, 'utf8').catch(() => '')));
  const known = (['bundled', 'extra', 'system'] as const).flatMap((one) => getCACertificates(one));
  // The sources wrap their lines differently, and parsing a certificate twice costs time.
  const all = [...known, ...texts].flatMap(certificatesIn);
  return [...new Map(all.map((pem) => [pem.replaceAll(/\s/g, ''), pem])).values()];
}

const certificatesIn = (text: string): string[] =>
  text.match(/-----BEGIN (?:\w+ )?CERTIFICATE-----[^-]+-----END [\w ]+-----/g) ?? [];

/** The message of a failed connection, with the remedy if the authority is unknown. */
export function connectionFault(error: Error): string {
  // A name with several addresses fails with one error for each, and without a message.
  const first = error instanceof AggregateError ? (error.errors[0] as Error) : error;
  // Node.js advises one of its own options, which an operator can not set.
  const text = first.message.replace(/; if the root CA.*/s, '').trim();
  return /self-signed|unable to (?:verify|get).* certificate/.test(text)
    ? `${text}. Install its authority on this node, or name it in ca_file`
    : text;
}
