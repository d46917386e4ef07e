/** Asks another node for the UUIDs of a service's storage (drivers/layers/own-storage.ts). */

import type {PeerClient} from '../../operator/control/io/peer-client.ts';
import {protocolVersion} from '../../operator/control/types.ts';
import type {StorageIds} from '../../base/common/disk-source.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';

const answerMs = 8_000;
const idPattern = /^[\w:-]{1,80}$/;

/** Null if the node gives no usable answer in time. */
export function askStorage(
  peer: PeerClient | null,
  service: ServiceName,
  actor: NodeName,
): Promise<StorageIds | null> {
  if (peer === null) return Promise.resolve(null);
  const {promise, resolve} = Promise.withResolvers<StorageIds | null>();
  const timer = setTimeout(() => resolve(null), answerMs).unref();
  const base = {v: protocolVersion, id: 0, node: null, actor} as const;
  peer.request({...base, op: 'storage-ids', service}, (reply) => {
    if (reply.kind === 'end') resolve(reply.exit === exitCodes.done ? idsIn(reply.data) : null);
  });
  return promise.finally(() => clearTimeout(timer));
}

function idsIn(data: unknown): StorageIds | null {
  if (typeof data !== 'object' || data === null) return null;
  const isId = (id: unknown): boolean => typeof id === 'string' && idPattern.test(id);
  return Object.values(data).every(isId) ? (data as StorageIds) : null;
}
