/**
 * The certificates of `tls = yes`. All nodes have the same authority, and each issues itself a
 * certificate. A client that trusts the authority can therefore connect to any node.
 */

import {createECDH, createPrivateKey, hkdfSync, randomBytes, type KeyObject} from 'node:crypto';
import {BlockList, isIP, isIPv6} from 'node:net';
import {
  issue,
  newKey,
  scopeOf,
  selfSigned,
  type Certified,
} from '../../../base/host/certificates.ts';

const dayMs = 86_400_000;
/** The validity period of a node's certificate. Browsers reject longer periods. */
const leafMs = 397 * dayMs;
/** The authority's dates are fixed, so that a wrong clock can not spoil it. */
const validMs = [Date.UTC(2020, 0, 1), Date.UTC(2049, 11, 31)] as const;
/** An authority covers no public address, so its key can not imitate a public site. */
const privateIpv4 = ['127.0.0.0/8', '10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'];
const privateIpv6 = ['::1/128', 'fc00::/7'];
/** The longest common name that RFC 5280 allows. */
const nameCharsMax = 64;

const hostNames = (names: readonly string[]): readonly string[] =>
  [...new Set([...names, 'localhost'])].filter((name) => isIP(name) === 0);

/** Each has another name, so that a client can trust the old and the new one together. */
export function newAuthority(cluster: string, names: readonly string[]): Certified {
  const name = `understudy ${randomBytes(4).toString('hex')} ${cluster}`.slice(0, nameCharsMax);
  const networks = [...privateIpv4, ...privateIpv6];
  return selfSigned({name, validMs}, newKey(), {names: hostNames(names), networks});
}

/** The authority of a cluster that has stored none. Clients of 0.2 trust its name and its key. */
export function derivedAuthority(
  secret: Uint8Array,
  cluster: string,
  names: readonly string[],
): Certified {
  const subject = {name: `understudy cluster ${cluster}`, validMs};
  const scope = {names: hostNames(names), networks: privateIpv4};
  return selfSigned(subject, derivedKey(secret, cluster), scope);
}

export function uncovered(authority: Certified, names: readonly string[]): readonly string[] {
  const covered = scopeOf(authority).names;
  return hostNames(names).filter((name) => !covered.includes(name));
}

/** The same authority for more names. It also vouches for all that was issued before. */
export function extended(authority: Certified, names: readonly string[]): Certified {
  const more = uncovered(authority, names);
  if (more.length === 0) return authority;
  const {name, networks, names: covered} = scopeOf(authority);
  const scope = {names: [...covered, ...more], networks};
  return selfSigned({name, validMs}, createPrivateKey(authority.key), scope);
}

/**
 * Certifies those of a node's names and addresses that the authority covers. A single other one
 * would make clients refuse the whole certificate.
 */
export function ownIdentity(
  authority: Certified,
  hosts: readonly string[],
  nowMs: number,
): Certified {
  const scope = scopeOf(authority);
  const networks = new BlockList();
  for (const [address = '', bits] of scope.networks.map((one) => one.split('/'))) {
    networks.addSubnet(address, Number(bits), familyOf(address));
  }
  const names = hostNames(hosts).filter((name) => scope.names.includes(name));
  const addresses = hosts.filter((host) => networks.check(host, familyOf(host)));
  const name = names.find(({length}) => length <= nameCharsMax) ?? 'localhost';
  // Backdated, in case a client's clock is behind.
  const fromMs = nowMs - dayMs;
  return issue(authority, {name, validMs: [fromMs, fromMs + leafMs]}, [
    ...names,
    ...new Set(addresses),
  ]);
}

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIPv6(address) ? 'ipv6' : 'ipv4');

function derivedKey(secret: Uint8Array, cluster: string): KeyObject {
  const ecdh = createECDH('prime256v1');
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
