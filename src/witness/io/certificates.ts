/**
 * Issues the certificates of a witness: its CA certificate, the server certificate for its TCP
 * port, and a client certificate for each cluster.
 */

import {issue, newKey, selfSigned, type Certified} from '../../base/host/certificates.ts';

/** Certificates are backdated by one day, in case a node's clock is behind. */
const dayMs = 86_400_000;
const portDays = 397;
/**
 * The expiry date of the CA certificate and of all cluster certificates. The certificate of a
 * removed cluster stays valid until then, so the witness needs a revocation list to lock that
 * cluster out.
 */
const authorityUntilMs = Date.UTC(2049, 11, 31);

export function newAuthority(nowMs: number): Certified {
  const validMs = [nowMs - dayMs, authorityUntilMs] as const;
  return selfSigned({name: 'understudy witness', validMs}, newKey());
}

/**
 * Issues the witness's server certificate. `address` is the name or address to which the clusters
 * connect.
 */
export function portIdentity(authority: Certified, address: string, nowMs: number): Certified {
  const validMs = [nowMs - dayMs, nowMs + portDays * dayMs] as const;
  return issue(authority, {name: 'witness', validMs}, [address]);
}

/**
 * Issues the client certificate that all nodes of one cluster share. `pass` is its common name.
 * Adding that name to `WitnessRecord.ended` revokes the certificate.
 */
export function clusterIdentity(authority: Certified, pass: string, nowMs: number): Certified {
  return issue(authority, {name: pass, validMs: [nowMs - dayMs, authorityUntilMs]}, 'client');
}
