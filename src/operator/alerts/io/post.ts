/** One POST request with JSON, directly or through a proxy. */

import * as http from 'node:http';
import * as https from 'node:https';
import {addAbortSignal} from 'node:stream';
import {setDefaultCACertificates} from 'node:tls';
import {authorities} from './authorities.ts';

export interface Route {
  readonly url: URL;
  /** `https_proxy` and its relatives. Null: no proxy. */
  readonly proxyEnv: NodeJS.ProcessEnv | null;
  readonly caFile: string | null;
  readonly signal: AbortSignal;
}

export interface Reply {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  /** The beginning of the body. */
  readonly text: string;
}

const replyCharsMax = 2_000;

/** Redirects are not followed, because the new URL may belong to somebody else. */
export async function post({url, proxyEnv, caFile, signal}: Route, body: string): Promise<Reply> {
  const protocol = url.protocol === 'https:' ? https : http;
  const ca = protocol === https || proxyEnv !== null ? await authorities(caFile) : [];
  // Node.js checks the certificate of the proxy itself only against its defaults. It connects
  // before anything else can run, and all other connections name their own authorities.
  if (proxyEnv !== null) setDefaultCACertificates([...ca, ...(await authorities(null))]);
  signal.throwIfAborted();
  const agent = new protocol.Agent({ca, ...(proxyEnv !== null && {proxyEnv})});
  const over = new AbortController();
  closeAt(over.signal, agent);
  const headers = {
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(body),
    'user-agent': 'understudy',
  };
  try {
    return await replyTo(protocol.request(url, {method: 'POST', headers, agent}).end(body), signal);
  } finally {
    over.abort();
  }
}

/** Until a tunnel stands, neither the request nor the agent would close its connection. */
function closeAt(signal: AbortSignal, agent: http.Agent): void {
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (...given) =>
    addAbortSignal(signal, connect(...given)!).on('error', () => undefined);
}

function replyTo(request: http.ClientRequest, signal: AbortSignal): Promise<Reply> {
  return new Promise((resolve, reject) => {
    let end: (error: Error) => void = reject;
    signal.addEventListener('abort', () => end(new Error('the request timed out')));
    request.on('error', (error) => end(error));
    request.on('response', (response) => {
      let text = '';
      const {statusCode: status = 0, headers} = response;
      const finish = (): void => resolve({status, headers, text});
      // The status decides, even if the body never ends.
      end = finish;
      response.setEncoding('utf8').on('data', (more: string) => {
        text += more;
        if (text.length > replyCharsMax) finish();
      });
      response.on('end', finish).on('error', finish);
    });
  });
}
