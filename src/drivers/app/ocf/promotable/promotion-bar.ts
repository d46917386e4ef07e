/**
 * Decides whether the local server may be promoted while there is no primary.
 *
 * A server that has every write which the last primary is known to have confirmed may be promoted.
 * A server that lacks such a write, whether it is a standby that was disconnected or a primary
 * that has come back with older data, is promoted only if no other node may have more.
 */

import type {NodeName} from '../../../../base/common/ids.ts';
import type {Replication, Written} from './replication.ts';
import {contains, positionText} from './servers/position.ts';
import {isApplying, isState, type OcfAct, type ServerState} from './servers/server.ts';

/** Returns why the server must not be promoted without `--force`, or null if it may. */
export async function promotionBar(
  replication: Replication,
  act: OcfAct,
  own: ServerState,
): Promise<string | null> {
  if (isApplying(own)) return 'it is still applying the writes that it has received';
  if (!contains(own.applied, own.received))
    return 'it has received writes that it has not applied, and its replication has stopped';
  const [last] = replication.written(act);
  const others = act.context.service.nodes.filter((node) => node !== replication.node);
  const lacks = lacksKnownWrites(replication, act, {own, last});
  const reasons = await Promise.all(
    others.map((node) =>
      lacks
        ? whyMayHaveMore(replication, act, {node, own, last})
        : whyIsAhead(replication, act, {node, own, last}),
    ),
  );
  const index = reasons.findIndex((one) => one !== null);
  if (index === -1) return null;
  const what = last?.node === replication.node ? 'has gone back in time' : 'lacks confirmed writes';
  return (
    `its data ${what}. It ends at ${positionText(own.end)}, and ${reasons[index]}. ` +
    `To start without those writes, run: ha start ${act.context.service.name} ` +
    `--node ${replication.node} --force`
  );
}

interface Known {
  readonly own: ServerState;
  readonly last: Written | undefined;
}

function lacksKnownWrites(replication: Replication, act: OcfAct, {own, last}: Known): boolean {
  const {node, server, agent} = replication;
  const [{record}, confirmed] = [agent.cluster(act), act.context.roles?.confirmed];
  // The position that the engine has saved also survives the loss of the shared values.
  const isOwn = record?.writer === node && record.epoch === confirmed?.epoch;
  if (isOwn && (server.durable?.(own.applied).offset ?? Infinity) < confirmed.offset) return true;
  if (last?.node === node) return !contains(own.applied, last.end);
  if (last?.isFinal === true) return !contains(own.applied, last.confirmed);
  return !contains(own.applied, last?.confirmed ?? {}) || !contains(own.applied, replication.lacks);
}

/** For a server that lacks known writes. Every node counts unless it is proved to have no more. */
async function whyMayHaveMore(
  replication: Replication,
  act: OcfAct,
  {node, own, last}: Known & {readonly node: NodeName},
): Promise<string | null> {
  const {living, record} = replication.agent.cluster(act);
  const theirs = living.includes(node) ? await replication.on(act, node) : null;
  if (isState(theirs)) return contains(own.applied, theirs.end) ? null : endText(node, theirs);
  if (node === last?.node) return `${node} had reached ${positionText(last.end)}`;
  // A server that loses writes in every crash does not wait for a standby that had dropped out
  // before. The data of that standby is kept when it returns, if it has more.
  const isListed = node === record?.writer || record?.copies.includes(node) === true;
  const counts = isListed || replication.server.durable !== undefined;
  return counts ? `${node}, which has not stated its position, may have more` : null;
}

/**
 * For a server that has all known writes. Another server can still be ahead in two cases: a standby
 * of a primary that has crashed, and a demoted primary to which a privileged user has written.
 */
async function whyIsAhead(
  replication: Replication,
  act: OcfAct,
  {node, own, last}: Known & {readonly node: NodeName},
): Promise<string | null> {
  const {living, record} = replication.agent.cluster(act);
  const mayBeAhead =
    last?.isFinal === true
      ? node === last.node && replication.server.detach === undefined
      : last?.node === replication.node && record?.copies.includes(node) === true;
  const theirs = mayBeAhead && living.includes(node) ? await replication.on(act, node) : null;
  if (!isState(theirs) || !contains(theirs.received, own.end)) return null;
  return contains(own.applied, theirs.end) ? null : endText(node, theirs);
}

function endText(node: NodeName, {end}: ServerState): string {
  return `that of ${node} at ${positionText(end)}`;
}
