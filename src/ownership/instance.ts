/**
 * Who may start an instance of a clone. It has no rivals, so only `flex_max` limits it: each node
 * that would hold a failover service back counts as one instance.
 */

import {hasHeard} from '../state/claims.ts';
import {cause} from '../state/emit.ts';
import {isAlive, isOff, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {claimOf, type Engine} from '../state/state.ts';
import type {Reading} from './evidence.ts';
import {unlearnedOrders} from './orders-rule.ts';
import {passPeer, passPeers, wayIfOff} from './pass-peers.ts';
import {no, ours, type Over, type Refusal} from './refusal.ts';
import {hasOtherConfig} from './skew.ts';

interface Question {
  readonly engine: Engine;
  readonly service: ServiceRuntime;
  readonly reading: Reading;
}

interface Census {
  /** The peers that may have an instance, each with the reason. */
  readonly holders: ReadonlyMap<PeerRuntime, Refusal>;
  /** The other peers that have announced a start. */
  readonly ready: readonly PeerRuntime[];
  readonly over: readonly Over[];
}

export function censusOf({engine, service, reading}: Question): Census {
  const holders = new Map<PeerRuntime, Refusal>();
  const ready: PeerRuntime[] = [];
  const over: Over[] = [];
  for (const peer of peersOf(engine, service)) {
    const passed = mayOutlast(service, peer) ?? passPeer({engine, service, peer, reading});
    if (!passed.ok) holders.set(peer, passed);
    else if (passed.judged !== null) over.push({peer, ...passed.judged});
    else if (claimOf(service, peer)?.state === 'START_READY') ready.push(peer);
  }
  return {holders, ready, over};
}

export function peersOf({peers}: Engine, {config}: ServiceRuntime): readonly PeerRuntime[] {
  return config.nodes.flatMap((node) => peers.get(node) ?? []);
}

/** What the other nodes have against a start here, for either topology. */
export function passOthers(question: Question): ReturnType<typeof passPeers> {
  const {engine, service, reading} = question;
  const {flex, nodes} = service.config;
  if (flex === undefined) return passPeers(engine, service, reading);
  const unlearned = unlearnedOrders(engine);
  if (unlearned !== null) return unlearned;
  const {holders, ready, over} = censusOf(question);
  for (const [peer, refusal] of holders) {
    // With other files it may be no clone there, and two machines may have two instances.
    const isOdd = ['config-skew', 'duplicate-node'].includes(refusal.cause.reason);
    if (isOdd || (!isAlive(peer) && hasOtherConfig(engine, peer))) return refusal;
  }
  // Of the nodes that announce a start at once, the later ones in `nodes` give way.
  const ahead = ready.filter(({name}) => nodes.indexOf(name) < nodes.indexOf(engine.node));
  if (holders.size + ahead.length < flex.max) return {ok: true, over};
  const full = `flex_max = ${flex.max} allows no further instance`;
  const [doubt] = [...holders.values()]
    .filter((one) => one.cause.reason !== 'peer-runs-it')
    .toSorted((one, other) => urgency(one) - urgency(other));
  if (doubt === undefined) return no('enough-instances', full);
  return {...doubt, cause: cause(doubt.cause.reason, `${full}: ${doubt.cause.detail}`)};
}

/** The doubt that ends first is the one to wait for, and next one that fencing can end. */
function urgency({waitMs, cause: {reason}}: Refusal): number {
  return waitMs ?? 2 ** (reason === 'fencing' || reason === 'peer-stop-failed' ? 40 : 41);
}

/**
 * The last check before a start. Here EVERY announced start counts: the node that announces last
 * learns of all others with their acknowledgements, so it can not exceed `flex_max`. A node that
 * does not hear us is not waited for, because it counts as an instance.
 */
export function instanceAcknowledged(question: Question): Refusal | null {
  const {engine, service} = question;
  const {holders, ready} = censusOf(question);
  const isFull = holders.size + ready.length >= service.config.flex!.max;
  const late = peersOf(engine, service).filter(
    (peer) =>
      isAlive(peer) && peer.proven && !hasHeard(engine, peer, service.announcement.sequence),
  );
  if (!isFull && late.length === 0) return null;
  const who = (isFull ? ready : late).map(({name}) => name).join(', ');
  return no('unacknowledged', `this node will start an instance when it has the consent of ${who}`);
}

function mayOutlast(service: ServiceRuntime, peer: PeerRuntime): Refusal | null {
  const isSent = peer.heardThisLife && (claimOf(service, peer)?.state ?? 'UNKNOWN') !== 'UNKNOWN';
  if (isSent || isAlive(peer) || isOff(peer) || !service.holders.outlasting.includes(peer.name))
    return null;
  const what = `the instance on ${peer.name} was frozen or unguarded, or failed to stop`;
  return ours(no('peer-state-unknown', `${what}; ${wayIfOff(peer)}`));
}
