/** Writes an X.509 certificate (RFC 5280) in DER, signed with ECDSA. */

import {sign, type KeyObject} from 'node:crypto';

type Bytes = Uint8Array;

const join = (...parts: readonly Bytes[]): Bytes => Buffer.concat(parts);

/** Encodes a value as its tag, length and content. */
export function der(tag: number, ...parts: readonly Bytes[]): Bytes {
  const content = join(...parts);
  const {length} = content;
  if (length < 0x80) return join(Buffer.from([tag, length]), content);
  const digits = Buffer.from(length.toString(16).padStart(length > 0xff ? 4 : 2, '0'), 'hex');
  return join(Buffer.from([tag, 0x80 + digits.length]), digits, content);
}

export const sequence = (...parts: readonly Bytes[]): Bytes => der(0x30, ...parts);
export const octets = (...parts: readonly Bytes[]): Bytes => der(0x04, ...parts);
const bits = (bytes: Bytes): Bytes => der(0x03, Buffer.from([0]), bytes);
const ascii = (tag: number, text: string): Bytes => der(tag, Buffer.from(text, 'ascii'));

/** The object identifiers that a certificate needs, already encoded. */
export const oids = {
  ecdsaSha256: Buffer.from('06082a8648ce3d040302', 'hex'),
  commonName: Buffer.from('0603550403', 'hex'),
  subjectKey: Buffer.from('0603551d0e', 'hex'),
  keyUsage: Buffer.from('0603551d0f', 'hex'),
  otherNames: Buffer.from('0603551d11', 'hex'),
  constraints: Buffer.from('0603551d13', 'hex'),
  nameConstraints: Buffer.from('0603551d1e', 'hex'),
  issuerKey: Buffer.from('0603551d23', 'hex'),
  extendedUsage: Buffer.from('0603551d25', 'hex'),
  forServers: Buffer.from('06082b06010505070301', 'hex'),
  forClients: Buffer.from('06082b06010505070302', 'hex'),
} as const;

/**
 * These two functions encode a name of the server for its certificate. `dnsName` takes a host name,
 * and `addressName` takes an IP address of 4 or 16 bytes.
 */
export const dnsName = (name: string): Bytes => ascii(0x82, name);
export const addressName = (bytes: Bytes): Bytes => der(0x87, bytes);

export function extension(oid: Bytes, isCritical: boolean, value: Bytes): Bytes {
  return sequence(oid, ...(isCritical ? [Buffer.from('0101ff', 'hex')] : []), octets(value));
}

function nameOf(text: string): Bytes {
  const value = der(0x0c, Buffer.from(text, 'utf8'));
  return sequence(der(0x31, sequence(oids.commonName, value)));
}

/** Encodes a time before 2050. Later years have another format, which is not needed here. */
function time(ms: number): Bytes {
  return ascii(0x17, `${new Date(ms).toISOString().slice(2, 19).replaceAll(/[-:T]/g, '')}Z`);
}

export interface CertificateParts {
  readonly subject: string;
  readonly issuer: string;
  readonly publicKey: KeyObject;
  readonly signer: KeyObject;
  /** The serial number, a positive integer. */
  readonly serial: Bytes;
  readonly validMs: readonly [from: number, to: number];
  readonly extensions: readonly Bytes[];
}

/** Creates and signs the certificate, and returns it as PEM. */
export function certificate(parts: CertificateParts): string {
  const {subject, issuer, publicKey, signer, serial, validMs, extensions} = parts;
  const algorithm = sequence(oids.ecdsaSha256);
  const body = sequence(
    der(0xa0, Buffer.from('020102', 'hex')),
    der(0x02, serial),
    algorithm,
    nameOf(issuer),
    sequence(...validMs.map(time)),
    nameOf(subject),
    publicKey.export({type: 'spki', format: 'der'}),
    der(0xa3, sequence(...extensions)),
  );
  const whole = sequence(body, algorithm, bits(sign('sha256', body, signer)));
  const lines = Buffer.from(whole)
    .toString('base64')
    .match(/.{1,64}/g)!;
  return `-----BEGIN CERTIFICATE-----\n${lines.join('\n')}\n-----END CERTIFICATE-----\n`;
}
