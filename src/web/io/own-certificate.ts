/**
 * Issues certificates for the HTTP port without an external certificate authority (CA). All nodes
 * derive the same CA from the cluster key, and each node issues itself a certificate at every
 * start. A client that trusts this CA can therefore connect to any node.
 */

import {
  createECDH,
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  hkdfSync,
  randomBytes,
  type KeyObject,
} from 'node:crypto';
import {isIPv4} from 'node:net';
import type {Identity} from '../../drivers/host/tls-identity.ts';
import * as x509 from '../../drivers/host/der.ts';

const {oids, der, sequence, octets, extension} = x509;

export interface OwnNames {
  readonly cluster: string;
  /**
   * The host names of all nodes, plus any extra names. The list is part of the CA certificate that
   * each node generates for itself, so it must be the same on every node.
   */
  readonly names: readonly string[];
  /** The addresses of this node. Only private IPv4 addresses can be certified. */
  readonly addresses: readonly string[];
}

const dayMs = 86_400_000;
/** The validity period of a node's certificate. Browsers reject longer periods. */
const leafMs = 397 * dayMs;
/**
 * The validity period of the CA certificate. The dates are fixed, so that every node derives the
 * same CA at every start.
 */
const authorityMs = [Date.UTC(2020, 0, 1), Date.UTC(2049, 11, 31)] as const;
const curve = 'prime256v1';
/**
 * The private networks, as address and mask. The CA is restricted to addresses in these networks,
 * so that someone who knows the cluster key can not impersonate public sites.
 */
const privateNetworks = [
  [127, 0, 0, 0, 255, 0, 0, 0],
  [10, 0, 0, 0, 255, 0, 0, 0],
  [172, 16, 0, 0, 255, 240, 0, 0],
  [192, 168, 0, 0, 255, 255, 0, 0],
].map((bytes) => Buffer.from(bytes));

/** Derives the CA's private key, which is the same on every node. */
function authorityKey(secret: Uint8Array, cluster: string): KeyObject {
  const ecdh = createECDH(curve);
  for (let attempt = 0; ; attempt += 1) {
    const d = Buffer.from(hkdfSync('sha256', secret, cluster, `understudy web ${attempt}`, 32));
    try {
      ecdh.setPrivateKey(d);
    } catch {
      // The derived number is too large to be a private key on this curve, which happens about once
      // in four billion tries. Derive another one.
      continue;
    }
    const point = ecdh.getPublicKey();
    const [x, y] = [point.subarray(1, 33), point.subarray(33)].map((n) => n.toString('base64url'));
    const key = {kty: 'EC', crv: 'P-256', d: d.toString('base64url'), x: x!, y: y!};
    return createPrivateKey({key, format: 'jwk'});
  }
}

function keyId(key: KeyObject): Uint8Array {
  const spki = createPublicKey(key).export({type: 'spki', format: 'der'});
  return createHash('sha256').update(spki).digest().subarray(0, 20);
}

const authorityName = (cluster: string): string => `understudy cluster ${cluster}`;

/**
 * Returns the CA certificate. Its name constraints allow only the nodes' names and private IP
 * addresses.
 */
export function authorityCertificate(secret: Uint8Array, {cluster, names}: OwnNames): string {
  const signer = authorityKey(secret, cluster);
  const permitted = [
    ...names.map(x509.dnsName),
    ...privateNetworks.map((network) => x509.addressName(network)),
  ].map((name) => sequence(name));
  return x509.certificate({
    subject: authorityName(cluster),
    issuer: authorityName(cluster),
    publicKey: createPublicKey(signer),
    signer,
    serial: Buffer.from([1]),
    validMs: authorityMs,
    extensions: [
      extension(oids.constraints, true, sequence(Buffer.from('0101ff020100', 'hex'))),
      extension(oids.keyUsage, true, Buffer.from('03020204', 'hex')),
      extension(oids.subjectKey, false, octets(keyId(signer))),
      extension(oids.nameConstraints, true, sequence(der(0xa0, ...permitted))),
    ],
  });
}

/** Creates a key and a certificate for this node. The CA certificate is appended as the chain. */
export function ownIdentity(secret: Uint8Array, own: OwnNames, nowMs: number): Identity {
  const signer = authorityKey(secret, own.cluster);
  const {privateKey, publicKey} = generateKeyPairSync('ec', {namedCurve: curve});
  const serial = randomBytes(16);
  serial[0] = (serial[0]! & 0x7f) | 0x40;
  const addresses = own.addresses.filter(isPrivate).map((address) => bytesOf(address));
  const leaf = x509.certificate({
    subject: own.names[0] ?? own.cluster,
    issuer: authorityName(own.cluster),
    publicKey,
    signer,
    serial,
    // Backdate the certificate by one day, in case a client's clock is behind.
    validMs: [nowMs - dayMs, nowMs - dayMs + leafMs],
    extensions: [
      extension(oids.constraints, true, sequence()),
      extension(oids.keyUsage, true, Buffer.from('03020780', 'hex')),
      extension(oids.extendedUsage, false, sequence(oids.forServers)),
      extension(oids.issuerKey, false, sequence(der(0x80, keyId(signer)))),
      extension(
        oids.otherNames,
        false,
        sequence(...own.names.map(x509.dnsName), ...addresses.map(x509.addressName)),
      ),
    ],
  });
  const key = privateKey.export({type: 'pkcs8', format: 'pem'});
  const cert = `${leaf}${authorityCertificate(secret, own)}`;
  return {cert: Buffer.from(cert), key: Buffer.from(key)};
}

const bytesOf = (address: string): Buffer => Buffer.from(address.split('.').map(Number));

function isPrivate(address: string): boolean {
  if (!isIPv4(address)) return false;
  const bytes = bytesOf(address);
  return privateNetworks.some((network) =>
    bytes.every((byte, index) => (byte & network[4 + index]!) === network[index]),
  );
}
