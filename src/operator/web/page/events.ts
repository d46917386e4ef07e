/**
 * Listens to the event stream of `/v1/events`. It does not use the browser's EventSource, which can
 * not send an authorization token.
 */

import {headers} from './ask.ts';

const pauseMs = 2_000;

/** Calls `tell` when something has happened. Connects again when the connection has ended. */
export async function follow(tell: () => void): Promise<never> {
  for (;;) {
    try {
      const accept = 'text/event-stream';
      const response = await fetch('/v1/events?limit=1', {headers: {...headers(), accept}});
      if (response.ok && response.body !== null) await read(response.body, tell);
    } catch {
      // The connection was lost. Just reconnect: if the node is down, the regular status request
      // will report that.
    }
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

async function read(body: ReadableStream<Uint8Array>, tell: () => void): Promise<void> {
  const reader = body
    .pipeThrough(new TextDecoderStream() as ReadableWritablePair<string, Uint8Array>)
    .getReader();
  for (;;) {
    const {done, value} = await reader.read();
    if (done) return;
    // Lines that begin with a colon only keep the connection open.
    if (/^[^:\n]/m.test(value)) tell();
  }
}
