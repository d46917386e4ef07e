/**
 * Protects the data of a server that overwrites it when it turns to a primary, as Redis does. The
 * agent is not shown a primary until the local data is proved to be contained in that primary's,
 * or has been set aside.
 */

import type {NodeName} from '../../../../base/common/ids.ts';
import {verdictOnCopy, type Surplus} from '../../../../base/common/overwrite.ts';
import {formatBytes} from '../../../../base/common/size.ts';
import {poll, type Replication} from './replication.ts';
import {contains, wholeStreams, type Position} from './servers/position.ts';
import {isState, type OcfAct, type ServerState} from './servers/server.ts';

/** A primary that does not state its position within this time is assumed to lack writes. */
const answerMs = 5_000;

/** Returns what data that ends at `end` holds beyond that of the primary. */
export async function surplusOver(
  replication: Replication,
  act: OcfAct,
  {
    primary,
    end,
    earlierEnd = end,
  }: {readonly primary: NodeName} & Pick<ServerState, 'end' | 'earlierEnd'>,
): Promise<Surplus> {
  if (contains({}, end)) return 'none';
  const source = await poll(act, answerMs, () => replication.on(act, primary), isState);
  if (!isState(source)) return 'unknown';
  // The primary has all of the stream that it writes, and all of a stream whose final position it
  // has. Whatever follows that position is no write.
  const ended = replication
    .written(act)
    .filter((one) => one.isFinal === true && contains(source.applied, one.end));
  const whole = [...ended.map((one) => one.end), source.writesTo ?? {}];
  const has = Object.assign({}, source.applied, ...whole.map(wholeStreams)) as Position;
  return contains(has, end) || contains(has, earlierEnd) ? 'none' : 'unknown';
}

/** Keeps the running server's data if necessary. Returns why it must not be overwritten, or null. */
export async function clearForOverwrite(
  replication: Replication,
  act: OcfAct,
  primary: NodeName,
): Promise<string | null> {
  const {storage} = replication.server;
  if (storage === undefined) return null;
  const own = await replication.own(act);
  if (!isState(own)) return own.fault;
  const surplus = await surplusOver(replication, act, {...own, primary});
  const room = surplus === 'none' ? null : await storage.room(act);
  const verdict = verdictOnCopy(surplus, room);
  if (verdict === 'overwrite') return null;
  const noRoom =
    room === null
      ? 'the free space is not known'
      : `that needs ${formatBytes(room.neededBytes)}, and ${formatBytes(room.freeBytes)} are free`;
  const fault = verdict === 'keep' ? await storage.keep(act) : noRoom;
  if (fault === null) return null;
  return (
    `it does not follow ${primary}, because its data may hold writes that ${primary} lacks, ` +
    `and cannot be set aside: ${fault}`
  );
}
