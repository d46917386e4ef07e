/**
 * TLS between the nodes, with a pre-shared key (RFC 5489). No certificate can expire, and recorded
 * traffic can not be decrypted later.
 *
 * The pre-shared key is derived from the cluster key, the client's name and the server's name. So
 * A-to-B and B-to-A use different keys, and an attacker can not reflect a node's messages back to
 * it.
 *
 * A client identifies itself as `NODE#KEYID`. KEYID selects the cluster key, because there are two
 * during a key rotation.
 */

import {hkdfSync} from 'node:crypto';
import {isName, type NodeName} from '../../../base/common/ids.ts';

/** One version of the cluster key. There are two while the key is being replaced. */
export interface ClusterKey {
  readonly id: number;
  readonly secret: Uint8Array;
}

/** The identity of this node. */
export interface PeerIdentity {
  readonly cluster: string;
  readonly node: NodeName;
  /**
   * The cluster keys. This node uses the first one for the connections that it opens. The keys are
   * read at each handshake, so a new key needs no restart.
   */
  keys(): readonly ClusterKey[];
}

/**
 * The cipher is the only pre-shared-key cipher of TLS 1.2 with both authenticated encryption (AEAD)
 * and forward secrecy (ECDHE). No handshake with it can succeed without the key.
 *
 * Node.js also has pre-shared keys with TLS 1.3, but there the cipher does not demand the key: a
 * server may ignore it and show a certificate instead, whose name our client does not check.
 */
export const tlsOptions = {
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
  ciphers: 'ECDHE-PSK-CHACHA20-POLY1305',
} as const;

/** Derives the key of 32 bytes for connections from `client` to `server`. */
export function derivePeerKey(
  key: ClusterKey,
  names: {readonly cluster: string; readonly client: string; readonly server: string},
): Buffer {
  const info = `understudy peer channel 1\0${names.client}\0${names.server}`;
  return Buffer.from(hkdfSync('sha256', key.secret, names.cluster, info, 32));
}

export function formatIdentity(node: NodeName, keyId: number): string {
  return `${node}#${keyId}`;
}

/** Reads an identity that `formatIdentity` has written. Null if the text has another format. */
export function parseIdentity(
  text: string,
): {readonly node: string; readonly keyId: number} | null {
  const match = /^([^#]{1,64})#(\d{1,10})$/.exec(text);
  if (match === null || !isName(match[1]!)) return null;
  return {node: match[1]!, keyId: Number(match[2])};
}
