/**
 * Checks a standby's replay lag, because a promotion must first replay all WAL that has arrived.
 */

import {formatAge} from '../../../base/common/duration.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {formatBytes} from '../../../base/common/size.ts';
import {isAcross} from '../../../config/times/sites.ts';
import type {Postmaster} from './postmaster.ts';
import type {Server} from './server.ts';

/** The longest time by which replay may delay a takeover. */
const replayMsMax = 10_000;
/** How long the replay rate is measured, unless the standby catches up sooner. */
const watchMs = 3_000;
/**
 * The backlog that a query may cause. A promotion terminates such queries, and this much WAL is
 * then replayed in time even on a slow disk.
 */
const heldBytesMax = 16 * 2 ** 20;
/**
 * The backlog that `recovery_min_apply_delay` may cause. A promotion skips the delay. A delayed
 * standby always has some backlog, so only a large one counts.
 */
const delayedBytesMax = 256 * 2 ** 20;

/** The advice for the operator, for each cause that can block replay. */
const heldBy = {
  reader: 'a query there blocks the replay. Cancel it, or lower max_standby_streaming_delay',
  delay: 'recovery_min_apply_delay delays the replay. Lower it, or list the node in drpnodes',
};

interface Replay {
  readonly received: number;
  readonly replayed: number;
  /**
   * What replay is waiting for. It may wait for WAL even though some is not replayed yet, because
   * the last record is incomplete.
   */
  readonly awaits: 'wal' | 'delay' | 'reader' | null;
}

const command = `select jsonb_build_object(
  'received', coalesce(pg_last_wal_receive_lsn() - '0/0', 0),
  'replayed', coalesce(pg_last_wal_replay_lsn() - '0/0', 0),
  'awaits', (select case when wait_event ~ '^Recovery(Wal|Retrieve)' then 'wal'
    when wait_event = 'RecoveryApplyDelay' then 'delay'
    when wait_event ~ '^RecoveryConflict' or wait_event_type in ('Lock', 'BufferPin') then 'reader'
    end from pg_stat_activity where backend_type = 'startup'))`;

/** Returns "behind" if replay would delay a takeover for too long, and otherwise null. */
export async function slowReplay(server: Server, here: Postmaster): Promise<Readiness | null> {
  const ask = async (): Promise<Replay> => JSON.parse(await server.sql(here, [command])) as Replay;
  const first = await ask();
  const sinceMs = performance.now();
  // A standby at the other site may be delayed on purpose.
  const isAtOtherSite = isAcross(server.context.service, server.node, server.remotePrimary!);
  let last = first;
  // Replay is no obstacle if it has reached what had arrived at the first query, if it waits for
  // more WAL, or if a promotion would remove what blocks it and the backlog is tolerable.
  const isTolerable = ({received, replayed, awaits}: Replay): boolean =>
    replayed >= first.received ||
    awaits === 'wal' ||
    (awaits === 'delay' && (isAtOtherSite || received - replayed <= delayedBytesMax)) ||
    (awaits === 'reader' && received - replayed <= heldBytesMax);
  if (isTolerable(first)) return null;
  if (await server.until(watchMs, async () => isTolerable((last = await ask())))) return null;
  // Estimate the time for the backlog from the observed rate. Without progress it is infinite.
  const bytes = last.received - last.replayed;
  const needsMs = (bytes / (last.replayed - first.replayed)) * (performance.now() - sinceMs);
  if (needsMs <= replayMsMax) return null;
  const why =
    last.awaits === 'reader' || last.awaits === 'delay'
      ? heldBy[last.awaits]
      : Number.isFinite(needsMs)
        ? `a takeover would wait ${formatAge(needsMs)} for that`
        : 'the replay makes no progress';
  return {word: 'behind', detail: `it has ${formatBytes(bytes, 1_000)} to replay, and ${why}`};
}
