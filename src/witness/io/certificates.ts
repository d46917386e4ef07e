/**
 * Issues the certificates of a witness: its CA certificate, the server certificate for its TCP
 * port, and a client certificate for each cluster.
 */

import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  randomBytes,
  type KeyObject,
} from 'node:crypto';
import {isIPv4, isIPv6} from 'node:net';
import * as x509 from '../../drivers/host/der.ts';
import type {PemPair} from '../record.ts';

const {oids, der, sequence, octets, extension} = x509;

const dayMs = 86_400_000;
const portDays = 397;
/**
 * The expiry date of the CA certificate and of all cluster certificates. The certificate of a
 * removed cluster stays valid until then, so the witness needs a revocation list to lock that
 * cluster out.
 */
const authorityUntilMs = Date.UTC(2049, 11, 31);
const issuer = 'understudy witness';

const newKeys = (): {readonly privateKey: KeyObject; readonly publicKey: KeyObject} =>
  generateKeyPairSync('ec', {namedCurve: 'prime256v1'});

const pemOf = (key: KeyObject): string => key.export({type: 'pkcs8', format: 'pem'}).toString();

function keyId(key: KeyObject): Uint8Array {
  const spki = createPublicKey(key).export({type: 'spki', format: 'der'});
  return createHash('sha256').update(spki).digest().subarray(0, 20);
}

function serial(): Uint8Array {
  const bytes = randomBytes(16);
  bytes[0] = (bytes[0]! & 0x7f) | 0x40;
  return bytes;
}

export function newAuthority(nowMs: number): PemPair {
  const {privateKey, publicKey} = newKeys();
  const cert = x509.certificate({
    subject: issuer,
    issuer,
    publicKey,
    signer: privateKey,
    serial: serial(),
    validMs: [nowMs - dayMs, authorityUntilMs],
    extensions: [
      extension(oids.constraints, true, sequence(Buffer.from('0101ff020100', 'hex'))),
      extension(oids.keyUsage, true, Buffer.from('03020204', 'hex')),
      extension(oids.subjectKey, false, octets(keyId(privateKey))),
    ],
  });
  return {cert, key: pemOf(privateKey)};
}

interface Holder {
  readonly subject: string;
  readonly untilMs: number;
  readonly extensions: readonly Uint8Array[];
}

function issue(authority: PemPair, holder: Holder, nowMs: number): PemPair {
  const signer = createPrivateKey(authority.key);
  const {privateKey, publicKey} = newKeys();
  const cert = x509.certificate({
    subject: holder.subject,
    issuer,
    publicKey,
    signer,
    serial: serial(),
    // Backdate the certificate by one day, in case a node's clock is behind.
    validMs: [nowMs - dayMs, holder.untilMs],
    extensions: [
      extension(oids.constraints, true, sequence()),
      extension(oids.keyUsage, true, Buffer.from('03020780', 'hex')),
      extension(oids.issuerKey, false, sequence(der(0x80, keyId(signer)))),
      ...holder.extensions,
    ],
  });
  return {cert, key: pemOf(privateKey)};
}

/**
 * Issues the witness's server certificate. `address` is the name or address to which the clusters
 * connect.
 */
export function portIdentity(authority: PemPair, address: string, nowMs: number): PemPair {
  const isAddress = isIPv4(address) || isIPv6(address);
  const name = isAddress ? x509.addressName(bytesOf(address)) : x509.dnsName(address);
  const extensions = [
    extension(oids.extendedUsage, false, sequence(oids.forServers)),
    extension(oids.otherNames, false, sequence(name)),
  ];
  const untilMs = nowMs + portDays * dayMs;
  return issue(authority, {subject: 'witness', untilMs, extensions}, nowMs);
}

/**
 * Issues the client certificate that all nodes of one cluster share. `pass` is its common name.
 * Adding that name to `WitnessRecord.ended` revokes the certificate.
 */
export function clusterIdentity(authority: PemPair, pass: string, nowMs: number): PemPair {
  const extensions = [extension(oids.extendedUsage, false, sequence(oids.forClients))];
  return issue(authority, {subject: pass, untilMs: authorityUntilMs, extensions}, nowMs);
}

/** Returns the bytes of an address: 4 for IPv4, and 16 for IPv6. */
function bytesOf(address: string): Uint8Array {
  if (isIPv4(address)) return Buffer.from(address.split('.').map(Number));
  // Let `URL` normalise the IPv6 address. This turns any dotted IPv4 part into hexadecimal groups.
  const short = new URL(`http://[${address}]`).hostname.slice(1, -1);
  const [head = [], tail = []] = short.split('::').map((part) => part.split(':').filter(Boolean));
  const zeros = Array<string>(8 - head.length - tail.length).fill('0');
  const groups = [...head, ...zeros, ...tail];
  return Buffer.from(groups.map((group) => group.padStart(4, '0')).join(''), 'hex');
}
