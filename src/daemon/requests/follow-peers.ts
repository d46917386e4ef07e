/**
 * Fetches a service's log from the other nodes while a local client waits for the service to move.
 * The nodes are polled for new lines. Nodes that do not respond are skipped.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {Reply} from '../../operator/control/io/session.ts';
import {protocolVersion, type Request} from '../../operator/control/types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {isLogRecord, type LogRecord} from '../../operator/status/log-line.ts';

export interface PeerLogs {
  readonly service: ServiceName;
  readonly nodes: readonly NodeName[];
  readonly ask: (node: NodeName, request: Request) => Promise<End>;
  readonly tell: (record: LogRecord) => void;
}

export type End = Extract<Reply, {readonly kind: 'end'}>;

/**
 * How many ms a request for new log lines may wait (long poll). After the command has finished, the
 * client waits at most this long for the final lines.
 */
const lineWaitMs = 1_000;

/**
 * Starts polling the peers' logs. Returns a function that fetches the final lines and stops
 * polling.
 */
export function followPeers(logs: PeerLogs): () => Promise<void> {
  const end = new AbortController();
  const {signal} = end;
  const followed = logs.nodes.map((node) => {
    const seen: {last: number | null} = {last: null};
    const read = async (waitMs: number): Promise<void> => {
      const found = await part(logs, node, {after: seen.last, waitMs});
      // The command finished during this long poll. Drop the response: the final request fetches
      // the same lines, and they must not be shown twice.
      if (signal.aborted && waitMs > 0) return;
      for (const record of found?.records ?? []) logs.tell(record);
      seen.last = found?.last ?? null;
    };
    // The first request only returns the number of the last line, so that older lines are skipped.
    void read(0).then(async () => {
      while (!signal.aborted && seen.last !== null) await read(lineWaitMs);
    });
    return async () => {
      if (seen.last !== null) await read(0);
    };
  });
  return async () => {
    end.abort();
    const rest = Promise.all(followed.map((readRest) => readRest()));
    await Promise.race([rest, sleep(lineWaitMs)]);
  };
}

async function part(
  {service, ask}: PeerLogs,
  node: NodeName,
  {after, waitMs}: {readonly after: number | null; readonly waitMs: number},
): Promise<{readonly last: number; readonly records: readonly LogRecord[]} | null> {
  const base = {v: protocolVersion, id: 1, node: null, actor: ''} as const;
  const end = await ask(node, {...base, op: 'log-part', service, after, waitMs});
  const data = end.data as {last?: unknown; records?: unknown} | null;
  if (end.exit !== exitCodes.done || typeof data?.last !== 'number') return null;
  const records = Array.isArray(data.records) ? data.records : [];
  return {last: data.last, records: records.filter((one) => isLogRecord(one))};
}
