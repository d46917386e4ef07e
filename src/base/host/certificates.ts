/** Issues X.509 certificates (RFC 5280) for the HTTP port and the witness. */

import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  randomBytes,
  sign,
  X509Certificate,
  type KeyObject,
} from 'node:crypto';
import {isIP, isIPv6} from 'node:net';
import {AsnConvert, OctetString} from '@peculiar/asn1-schema';
import * as x509 from '@peculiar/asn1-x509';

/** A certificate and its private key, as PEM. */
export interface Certified {
  readonly cert: string;
  readonly key: string;
}

interface Subject {
  readonly name: string;
  readonly validMs: readonly [from: number, to: number];
}

/** What an authority may vouch for: servers with these host names, or in these networks. */
export interface Scope {
  readonly names: readonly string[];
  readonly networks: readonly string[];
}

const ecdsaWithSha256 = '1.2.840.10045.4.3.2';
const commonName = '2.5.4.3';

export const newKey = (): KeyObject =>
  generateKeyPairSync('ec', {namedCurve: 'prime256v1'}).privateKey;

export function selfSigned(subject: Subject, key: KeyObject, scope?: Scope): Certified {
  const isAuthority = new x509.BasicConstraints({cA: true, pathLenConstraint: 0});
  return certify(subject, key, {name: nameOf(subject), key}, [
    critical(x509.id_ce_basicConstraints, isAuthority),
    critical(x509.id_ce_keyUsage, new x509.KeyUsage(x509.KeyUsageFlags.keyCertSign)),
    extension(x509.id_ce_subjectKeyIdentifier, new x509.SubjectKeyIdentifier(idOf(key))),
    ...(scope === undefined ? [] : [usage(x509.id_kp_serverAuth), constraints(scope)]),
  ]);
}

/** Certifies a new key: of a server with these names and addresses, or of a client. */
export function issue(
  authority: Certified,
  subject: Subject,
  holder: readonly string[] | 'client',
): Certified {
  const issuer = {name: bodyOf(authority).subject, key: createPrivateKey(authority.key)};
  const keyIdentifier = new x509.KeyIdentifier(idOf(issuer.key));
  return certify(subject, newKey(), issuer, [
    critical(x509.id_ce_basicConstraints, new x509.BasicConstraints()),
    critical(x509.id_ce_keyUsage, new x509.KeyUsage(x509.KeyUsageFlags.digitalSignature)),
    extension(x509.id_ce_authorityKeyIdentifier, new x509.AuthorityKeyIdentifier({keyIdentifier})),
    ...(holder === 'client' ? [usage(x509.id_kp_clientAuth)] : forServer(holder)),
  ]);
}

/** Reads back what `selfSigned` was given. */
export function scopeOf(authority: Certified): Scope & Pick<Subject, 'name'> {
  const {extensions, subject} = bodyOf(authority);
  const found = extensions?.find(({extnID}) => extnID === x509.id_ce_nameConstraints);
  const limits = found && AsnConvert.parse(found.extnValue, x509.NameConstraints);
  const permitted = [...(limits?.permittedSubtrees ?? [])];
  return {
    name: subject[0]?.[0]?.value.toString() ?? '',
    names: permitted.flatMap(({base}) => base.dNSName ?? []),
    networks: permitted.flatMap(({base}) => base.iPAddress ?? []),
  };
}

/** A permitted name includes all names below it, unless they are excluded with a leading dot. */
function constraints({names, networks}: Scope): x509.Extension {
  const trees = (all: readonly Partial<x509.GeneralName>[]): x509.GeneralSubtrees =>
    new x509.GeneralSubtrees(
      all.map((one) => new x509.GeneralSubtree({base: new x509.GeneralName(one)})),
    );
  const below = names
    .map((name) => `.${name}`)
    .filter((ending) => !names.some((name) => name.endsWith(ending)));
  const limits = new x509.NameConstraints({
    permittedSubtrees: trees([
      ...names.map((dNSName) => ({dNSName})),
      ...networks.map((iPAddress) => ({iPAddress})),
    ]),
    excludedSubtrees: trees(below.map((dNSName) => ({dNSName}))),
  });
  return critical(x509.id_ce_nameConstraints, limits);
}

function forServer(hosts: readonly string[]): readonly x509.Extension[] {
  const names = hosts
    // `URL` turns a dotted end of an IPv6 address into groups, which is all the library reads.
    .map((host) => (isIPv6(host) ? new URL(`http://[${host}]`).hostname.slice(1, -1) : host))
    .map((host) => new x509.GeneralName(isIP(host) === 0 ? {dNSName: host} : {iPAddress: host}));
  return [
    usage(x509.id_kp_serverAuth),
    extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(names)),
  ];
}

function certify(
  subject: Subject,
  key: KeyObject,
  issuer: {readonly name: x509.Name; readonly key: KeyObject},
  extensions: readonly x509.Extension[],
): Certified {
  const signatureAlgorithm = new x509.AlgorithmIdentifier({algorithm: ecdsaWithSha256});
  const [fromMs, toMs] = subject.validMs;
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    // Firefox refuses two certificates with one number. The first byte keeps it positive.
    serialNumber: Uint8Array.of(1, ...randomBytes(15)).buffer,
    signature: signatureAlgorithm,
    issuer: issuer.name,
    validity: new x509.Validity({notBefore: new Date(fromMs), notAfter: new Date(toMs)}),
    subject: nameOf(subject),
    subjectPublicKeyInfo: AsnConvert.parse(publicPart(key), x509.SubjectPublicKeyInfo),
    extensions: new x509.Extensions([...extensions]),
  });
  const signatureValue = Uint8Array.from(sign('sha256', derOf(tbsCertificate), issuer.key)).buffer;
  const whole = new x509.Certificate({tbsCertificate, signatureAlgorithm, signatureValue});
  return {
    cert: new X509Certificate(derOf(whole)).toString(),
    key: key.export({type: 'pkcs8', format: 'pem'}).toString(),
  };
}

function nameOf({name}: Subject): x509.Name {
  const value = new x509.AttributeValue({utf8String: name});
  const part = new x509.AttributeTypeAndValue({type: commonName, value});
  return new x509.Name([new x509.RelativeDistinguishedName([part])]);
}

const bodyOf = ({cert}: Certified): x509.TBSCertificate =>
  AsnConvert.parse(new X509Certificate(cert).raw, x509.Certificate).tbsCertificate;

const derOf = (value: object): Buffer => Buffer.from(AsnConvert.serialize(value));

const publicPart = (key: KeyObject): Buffer =>
  createPublicKey(key).export({type: 'spki', format: 'der'});

/** Authorities that clients trust already have this id, so it must not change. */
const idOf = (key: KeyObject): Uint8Array =>
  Uint8Array.from(createHash('sha256').update(publicPart(key)).digest().subarray(0, 20));

const extension = (extnID: string, value: object): x509.Extension =>
  new x509.Extension({extnID, extnValue: new OctetString(AsnConvert.serialize(value))});

const critical = (extnID: string, value: object): x509.Extension =>
  Object.assign(extension(extnID, value), {critical: true});

const usage = (purpose: string): x509.Extension =>
  extension(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage([purpose]));
