/** The hardware addresses of a node, by which its answers differ from those of other hosts. */

import type {PeerClient} from '../../operator/control/io/peer-client.ts';
import {protocolVersion} from '../../operator/control/types.ts';
import {readInterfaces} from '../../drivers/ip/read-interfaces.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';

type Hardware = readonly string[] | null;

const answerMs = 1_000;

/** Null if the interfaces can not be listed. */
export async function ownHardware(): Promise<Hardware> {
  const all = await readInterfaces();
  return typeof all === 'string' ? null : [...new Set(all.flatMap((one) => one.hardware ?? []))];
}

/** Null if the node gives no usable answer in time, as one of an older release does. */
export function askHardware(peer: PeerClient | null, actor: NodeName): Promise<Hardware> {
  if (peer === null) return Promise.resolve(null);
  const {promise, resolve} = Promise.withResolvers<Hardware>();
  const timer = setTimeout(() => resolve(null), answerMs).unref();
  peer.request({v: protocolVersion, id: 0, node: null, actor, op: 'hardware'}, (reply) => {
    if (reply.kind === 'end') resolve(reply.exit === exitCodes.done ? listIn(reply.data) : null);
  });
  return promise.finally(() => clearTimeout(timer));
}

function listIn(data: unknown): Hardware {
  const isList = Array.isArray(data) && data.every((one) => typeof one === 'string');
  return isList && data.length > 0 ? data : null;
}
