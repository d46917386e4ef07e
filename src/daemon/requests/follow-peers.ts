/**
 * Fetches a service's log from the other nodes while a local client waits for the service to move.
 * The nodes are polled for new lines. Nodes that do not respond are skipped.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {isLogRecord, type LogRecord} from '../../operator/status/log-line.ts';
import {askPeer, dataOf, type PeerPorts} from '../peers/ask-peer.ts';
import {expecting, fitting, number, object, or, readOrNull} from '../../base/common/fields.ts';
import {Deadline} from '../../base/host/deadline.ts';

export interface PeerLogs {
  readonly service: ServiceName;
  readonly nodes: readonly NodeName[];
  readonly ports: PeerPorts;
  readonly tell: (record: LogRecord) => void;
}

/**
 * How many ms a request for new log lines may wait (long poll). After the command has finished, the
 * client waits at most this long for the final lines.
 */
const lineWaitMs = 1_000;
const answerMs = 10_000;

const logPart = object({
  last: number,
  records: or(fitting(expecting<LogRecord>('a line of the log', isLogRecord)), []),
});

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
  {service, ports}: PeerLogs,
  node: NodeName,
  {after, waitMs}: {readonly after: number | null; readonly waitMs: number},
): Promise<{readonly last: number; readonly records: readonly LogRecord[]} | null> {
  const deadline = Deadline.in(waitMs + answerMs);
  const end = await askPeer(ports, node, {op: 'log-part', service, after, waitMs}, {deadline});
  return readOrNull(logPart, dataOf(end));
}
