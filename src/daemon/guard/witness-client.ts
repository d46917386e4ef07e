/** The access of the guard's helper processes to the witness (etcd). */

import type {WitnessAnswer, WitnessQuestion} from '../../arbitration/witness.ts';
import {machineMs as nowMs} from '../../guard/io/wire.ts';
import type {HelperInstructions, WithKeys} from './parcel.ts';

/**
 * Returns null if this node cannot use a witness. `members` says how the members of etcd are asked.
 * The code for etcd loads only if it is needed, because a request for the long lease has little
 * time.
 */
export async function witnessClient(
  {node, config, keys}: WithKeys<HelperInstructions>,
  members: 'in-turn' | 'at-once',
): Promise<((question: WitnessQuestion) => Promise<WitnessAnswer>) | null> {
  const {witness, name: cluster, nodes} = config;
  const files = witness?.files.get(node);
  if (witness === null || files === undefined) return null;
  const [{EtcdWitness}, {createSeal}] = await Promise.all([
    import('../../arbitration/io/etcd.ts'),
    import('../../arbitration/io/seal.ts'),
  ]);
  const seal = createSeal(() => keys);
  const groups =
    members === 'in-turn' ? [witness.endpoints] : witness.endpoints.map((one) => [one]);
  const common = {cluster, self: node, nodes, files, seal, nowMs};
  const clients = groups.map(
    (endpoints) => new EtcdWitness({...common, config: {...witness, endpoints}}),
  );
  return (question) => firstGood(clients.map((etcd) => etcd.ask(0, question)));
}

function firstGood(asked: readonly Promise<WitnessAnswer>[]): Promise<WitnessAnswer> {
  const all = Promise.all(asked);
  const each = asked.map(async (one) =>
    (await one).outcome.ok ? one : ((await all).find(({outcome}) => outcome.ok) ?? one),
  );
  return Promise.race(each);
}
