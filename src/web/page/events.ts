/**
 * Reads the event stream from `/v1/events`. It does not use the browser's EventSource, which can
 * not send an authorization token.
 */

import {isEventRecord, type EventRecord} from '../../status/events.ts';
import {headers} from './ask.ts';

export type NumberedRecord = EventRecord & {readonly seq?: number};

/** The number of past records to load initially. This covers a few hours even on a busy cluster. */
const storedMax = 2_000;
const pauseMs = 2_000;

/**
 * Passes the records to `tell` as they arrive. Connects again when the connection has ended, and
 * never returns.
 */
export async function follow(tell: (records: readonly NumberedRecord[]) => void): Promise<never> {
  let last = 0;
  for (;;) {
    const path = `/v1/events?limit=${storedMax}&since=${last}`;
    try {
      const accept = 'text/event-stream';
      const response = await fetch(path, {headers: {...headers(), accept}});
      if (response.ok && response.body !== null) {
        await read(response.body, (records) => {
          last = Math.max(last, ...records.map(({seq}) => seq ?? 0));
          tell(records);
        });
      }
    } catch {
      // The connection was lost. Just reconnect: if the node is down, the regular status request
      // will report that.
    }
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

async function read(
  body: ReadableStream<Uint8Array>,
  tell: (records: readonly NumberedRecord[]) => void,
): Promise<void> {
  const reader = body
    .pipeThrough(new TextDecoderStream() as ReadableWritablePair<string, Uint8Array>)
    .getReader();
  let rest = '';
  for (;;) {
    const {done, value} = await reader.read();
    if (done) return;
    const blocks = `${rest}${value}`.split('\n\n');
    rest = blocks.pop()!;
    const records = blocks.flatMap(recordIn);
    if (records.length > 0) tell(records);
  }
}

/** Parses one event of the stream. Returns nothing for comments, errors and unknown records. */
function recordIn(block: string): readonly NumberedRecord[] {
  const data = /^data: (.*)$/m.exec(block)?.[1];
  if (data === undefined) return [];
  const record: unknown = JSON.parse(data);
  return isEventRecord(record) ? [record] : [];
}
