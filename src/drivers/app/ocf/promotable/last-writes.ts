/**
 * Hands the last writes of a primary to its standby, before the agent demotes the primary.
 *
 * Every demotion does this, whether it is part of a switchover, a drain, a failback or a shutdown.
 * It cannot be refused, because the stop may be needed for safety. But it notes the final position,
 * and a standby that lacks it is not promoted (promotion-bar.ts). The switchover then fails, and
 * the former primary is promoted again.
 */

import type {NodeName} from '../../../../base/common/ids.ts';
import {stepOf} from '../../../kit.ts';
import {poll, type Replication} from './replication.ts';
import {contains, type Position} from './servers/position.ts';
import {isState, type OcfAct} from './servers/server.ts';

/** Writes stay blocked for at most this long while a standby catches up. */
const waitMsMax = 10_000;
/** The wait for a node whose daemon does not answer ends earlier. */
const silenceMsMax = 2_000;

/** Blocks writes, and waits until the target of the switchover, or else any standby, has them. */
export async function sendLastWrites(replication: Replication, act: OcfAct): Promise<void> {
  const {server, agent, node: own} = replication;
  const wait = stepOf(act, waitMsMax);
  await server.blockWrites(wait);
  const state = await replication.own(wait);
  if (!isState(state)) return;
  const heir = act.context.roles?.heir;
  const standbys = [...agent.roles(act)]
    .filter(([node, role]) => node !== own && role === 'Unpromoted' && (heir ?? node) === node)
    .map(([node]) => node);
  const done = new AbortController();
  const signal = AbortSignal.any([act.context.signal, done.signal]);
  const during = {...wait, context: {...wait.context, signal}};
  await Promise.all(
    standbys.map(async (node) => {
      if (await waitFor(replication, during, {node, end: state.end})) done.abort();
    }),
  );
  if (standbys.length > 0 && !done.signal.aborted)
    act.context.log(`${standbys.join(' and ')} did not apply the last writes in time`);
}

/** Makes the server reject writes for good, and notes its final position. */
export async function noteLastWrites(replication: Replication, act: OcfAct): Promise<boolean> {
  await replication.server.detach?.(act);
  const state = await replication.own(act);
  if (!isState(state) || state.isPrimary) return false;
  replication.noteWritten(act, {confirmed: state.end, end: state.end, isFinal: true});
  return true;
}

async function waitFor(
  replication: Replication,
  act: OcfAct,
  {node, end}: {readonly node: NodeName; readonly end: Position},
): Promise<boolean> {
  const look = async (): Promise<boolean | null> => {
    const theirs = await replication.on(act, node);
    if (!isState(theirs)) return act.context.deadline.spentMs > silenceMsMax ? false : null;
    if (contains(theirs.applied, end)) return true;
    return theirs.link === 'up' || contains(theirs.received, end) ? null : false;
  };
  return (await poll(act, waitMsMax, look, (result) => result !== null)) === true;
}
