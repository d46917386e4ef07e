/** The access of the guard's helper processes to the witness (etcd). */

import type {ArbiterAnswer, ArbiterQuestion} from '../../arbitration/arbiter.ts';
import {machineMs as nowMs} from '../../guard/io/wire.ts';
import type {HelperOrder, WithKeys} from './parcel.ts';

/**
 * Returns null if this node cannot use a witness. `members` says how the members of etcd are asked.
 * The code for etcd loads only if it is needed, because a request for the long lease has little
 * time.
 */
export async function witnessClient(
  {node, config, keys}: WithKeys<HelperOrder>,
  members: 'in-turn' | 'at-once',
): Promise<((question: ArbiterQuestion) => Promise<ArbiterAnswer>) | null> {
  const {arbiter, name: cluster, nodes} = config;
  const files = arbiter?.files.get(node);
  if (arbiter === null || files === undefined) return null;
  const [{EtcdArbiter}, {createSeal}] = await Promise.all([
    import('../../arbitration/io/etcd.ts'),
    import('../../arbitration/io/seal.ts'),
  ]);
  const seal = createSeal(() => keys);
  const groups =
    members === 'in-turn' ? [arbiter.endpoints] : arbiter.endpoints.map((one) => [one]);
  const common = {cluster, self: node, nodes, files, seal, nowMs};
  const clients = groups.map(
    (endpoints) => new EtcdArbiter({...common, config: {...arbiter, endpoints}}),
  );
  return (question) => firstGood(clients.map((etcd) => etcd.ask(0, question)));
}

function firstGood(asked: readonly Promise<ArbiterAnswer>[]): Promise<ArbiterAnswer> {
  const all = Promise.all(asked);
  const each = asked.map(async (one) =>
    (await one).outcome.ok ? one : ((await all).find(({outcome}) => outcome.ok) ?? one),
  );
  return Promise.race(each);
}
