/**
 * Handles `ha confirm-dead`. An operator confirms that a node is off. This counts as the proof for
 * a takeover (rule D23 in docs/safety.md). The command is refused if the node shows a sign of life.
 */

import type {Asked} from '../state/types.ts';
import type {Engine} from '../state/state.ts';
import type {NodeName} from '../../kernel/ids.ts';
import type {PeerRuntime} from '../state/peer.ts';
import {Rights} from '../../ownership/rights.ts';
import {answer, reply} from '../state/emit.ts';
import {confirm} from '../../ownership/endings.ts';
import {exitCodes} from '../../kernel/exit-codes.ts';
import {isAlive} from '../state/peer.ts';
import {peerEvidence} from '../../ownership/evidence.ts';
import {signOfLife} from '../../ownership/signs-of-life.ts';

export function confirmDead(engine: Engine, node: NodeName, asked: Asked): void {
  const peer = engine.peers.get(node);
  if (peer === undefined) {
    reply(engine, asked.id, answer(exitCodes.noSuch, `${node} is not one of the other nodes`));
    return;
  }
  const refused = refusalOf(engine, peer, asked.actor);
  if (refused !== null) {
    reply(engine, asked.id, answer(exitCodes.unsafe, refused));
    return;
  }
  const rights = new Rights(engine);
  const lacksLease = engine.services.some((service) => rights.isOver(service));
  confirm(engine, peer, asked.actor);
  // The operator has explained the lost contact, so no start waits for it to be stable.
  for (const service of engine.services) service.rightlessMs = null;
  const caution = lacksLease
    ? `. This node has no lease, so do not start ${node} again before its heartbeat links work`
    : '';
  const text = `${node} counts as dead until it is heard again${caution}`;
  reply(engine, asked.id, answer(exitCodes.done, text));
}

function refusalOf(engine: Engine, peer: PeerRuntime, by: string): string | null {
  if (isAlive(peer)) {
    return (
      `${peer.name} has sent a heartbeat recently. ` +
      'If it is off, wait until ha status shows it as silent, then repeat this command'
    );
  }
  const sign = signOfLife({...peerEvidence(engine, peer), confirmedDead: {by}});
  if (sign === null) return null;
  return `${sign.detail}, so it may be alive. If it is off, wait a moment and repeat this command`;
}
