/** Feeds a `TakeoverLookout` from the other nodes' daemons and from the stores. */

import {setTimeout as sleep} from 'node:timers/promises';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {saveAddressesIn} from '../../base/host/remote-host.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {machineMs as nowMs} from '../../guard/io/wire.ts';
import {TakeoverLookout, type LookoutInstructions} from '../../guard/takeover-lookout.ts';
import {HmacAuthenticator} from '../../heartbeat/io/hmac-auth.ts';
import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {PeerClient} from '../../operator/control/io/peer-client.ts';
import {askPeer, dataOf} from '../peers/ask-peer.ts';
import {unpack, type WithKeys} from './parcel.ts';
import {openStore} from './open-store.ts';
import {storesOf} from '../../lease/groups.ts';

type Order = WithKeys<LookoutInstructions>;

/** The pause between two questions to a peer, and the time for an answer, ms. */
const pauseMs = 1_000;
const answerMs = 5_000;

/** Looks out for as long as this process lives. */
export async function lookOut(
  packed: string,
  services: readonly ServiceName[],
  taken: (service: ServiceName) => void,
): Promise<void> {
  const order = unpack(packed) as Order;
  const {config, keys, peers} = order;
  const auth = new HmacAuthenticator(config.name, keys);
  const lookout = new TakeoverLookout(order, services, {auth, nowMs, taken});
  saveAddressesIn(order.state);
  await Promise.allSettled([
    ...[...peers.keys()].map((peer) => watchPeer(order, peer, lookout)),
    ...storesOf(config).map((disk) => {
      const onSlot = (peer: NodeName, slot: Uint8Array): void => lookout.hearSlot(disk, peer, slot);
      return openStore(order, {disk, isWatcher: true, onSlot, onState: () => undefined});
    }),
  ]);
}

async function watchPeer(order: Order, peer: NodeName, lookout: TakeoverLookout): Promise<void> {
  const {node, config, keys, peers} = order;
  const client = new PeerClient({
    node: peer,
    identity: {cluster: config.name, node, keys: () => keys},
    addresses: () => peers.get(peer)!,
    presence: () => 'sought',
    onConnected: () => undefined,
  });
  const ports = {node, peer: () => client};
  for (; ; await sleep(pauseMs)) {
    const asking = {deadline: Deadline.in(answerMs), withdraws: true, actor: `guard of ${node}`};
    const answer = await askPeer(ports, peer, {op: 'view', about: null}, asking);
    const view = dataOf(answer) as DaemonView | null;
    if (view === null) continue;
    const instances = new Map(view.services.map((one) => [one.name, one.instances]));
    lookout.hearPeer(peer, (name) => instances.get(name)?.find((one) => one.node === peer)?.state);
  }
}
