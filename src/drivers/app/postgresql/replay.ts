/** A promotion must first replay all WAL that has arrived. Finds out whether that would be soon. */

import {formatAge} from '../../../base/common/duration.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {formatBytes} from '../../../base/common/size.ts';
import {isAcross} from '../../../config/times/sites.ts';
import type {Postmaster} from './postmaster.ts';
import type {Server} from './server.ts';

/** By so much the replay may delay a takeover. */
const replayMsMax = 10_000;
/** How long its rate is measured, unless it catches up. */
const watchMs = 3_000;
/** A promotion ends the readers. So much is then replayed in time, even on a slow disk. */
const heldBytesMax = 16 * 2 ** 20;
/** A promotion skips a delay. That holds WAL all the time, so only a large amount counts. */
const delayedBytesMax = 256 * 2 ** 20;

const heldBy = {
  reader: 'a query there holds that up: end it, or lower max_standby_streaming_delay',
  delay: 'recovery_min_apply_delay holds that up: lower it, or list the node in drpnodes',
};

interface Replay {
  readonly received: number;
  readonly replayed: number;
  /** It may wait for WAL although some has arrived: the last record is not whole yet. */
  readonly awaits: 'wal' | 'delay' | 'reader' | null;
}

const command = `select jsonb_build_object(
  'received', coalesce(pg_last_wal_receive_lsn() - '0/0', 0),
  'replayed', coalesce(pg_last_wal_replay_lsn() - '0/0', 0),
  'awaits', (select case when wait_event ~ '^Recovery(Wal|Retrieve)' then 'wal'
    when wait_event = 'RecoveryApplyDelay' then 'delay'
    when wait_event ~ '^RecoveryConflict' or wait_event_type in ('Lock', 'BufferPin') then 'reader'
    end from pg_stat_activity where backend_type = 'startup'))`;

/** Null if it would. */
export async function slowReplay(server: Server, here: Postmaster): Promise<Readiness | null> {
  const ask = async (): Promise<Replay> => JSON.parse(await server.sql(here, [command])) as Replay;
  const first = await ask();
  const sinceMs = performance.now();
  // A standby at the other site may be delayed on purpose.
  const isFar = isAcross(server.context.service, server.node, server.leader!);
  let last = first;
  const isSoon = ({received, replayed, awaits}: Replay): boolean =>
    replayed >= first.received ||
    awaits === 'wal' ||
    (awaits === 'delay' && (isFar || received - replayed <= delayedBytesMax)) ||
    (awaits === 'reader' && received - replayed <= heldBytesMax);
  if (isSoon(first) || (await server.until(watchMs, async () => isSoon((last = await ask())))))
    return null;
  const bytes = last.received - last.replayed;
  const needsMs = (bytes / (last.replayed - first.replayed)) * (performance.now() - sinceMs);
  if (needsMs <= replayMsMax) return null;
  const why =
    last.awaits === 'reader' || last.awaits === 'delay'
      ? heldBy[last.awaits]
      : Number.isFinite(needsMs)
        ? `a takeover would wait ${formatAge(needsMs)} for that`
        : 'that makes no progress';
  return {word: 'behind', detail: `it has ${formatBytes(bytes, 1_000)} to replay, and ${why}`};
}
