/** A proxy before a real bucket or etcd, which shows each client the fault that is set for it. */

import {createHash} from 'node:crypto';
import {createServer, type Server} from 'node:http';
import {buffer} from 'node:stream/consumers';
import {setTimeout as delay} from 'node:timers/promises';
import type {Answer, Asked, Backend} from '../../emulators/bucket/front.ts';

export type MediumKind = 'bucket' | 'etcd';

/** Each fault, and its description in the log. */
export const mediumFaults = {
  hold: 'holds writes and delivers them later',
  duplicate: 'delivers each write a second time',
  swallow: 'acknowledges writes without storing them',
  apologize: 'answers everything with status 200 and a web page',
  unavailable: 'answers 503',
  throttle: 'answers 429',
} as const;
export type MediumFault = keyof typeof mediumFaults;

export interface ProxyOptions {
  readonly kind: MediumKind;
  readonly backend: Backend;
  /** Receives the client's address. */
  readonly faultFor: (client: string) => MediumFault | null;
  /** How long a held write waits after the end of its fault, and a duplicate after the original. */
  readonly lateMs: () => number;
  /** Called for each request that a fault has affected. */
  readonly onFault: (fault: MediumFault) => void;
}

const page = (status: number, body: string): Answer => ({status, headers: {}, body});
const error = (code: string): string => `<Error><Code>${code}</Code></Error>`;

const fixedAnswers: Partial<Record<MediumFault, Answer>> = {
  apologize: page(200, '<html>Back soon.</html>'),
  unavailable: page(503, error('ServiceUnavailable')),
  throttle: page(429, error('SlowDown')),
};

const etcdWrites = /^\/v3\/(kv\/(txn|put|deleterange)|lease\/(grant|keepalive|revoke))$/;

/** Returns an etcd transaction that always succeeds, and performs only the reads of this one. */
function withoutWrites(asked: Asked): Asked {
  const {success = []} = JSON.parse(asked.body.toString()) as {success?: readonly object[]};
  const body = Buffer.from(
    JSON.stringify({success: success.filter((op) => 'request_range' in op)}),
  );
  return {...asked, body, headers: {...asked.headers, 'content-length': String(body.length)}};
}

export function createProxy({kind, backend, faultFor, lateMs, onFault}: ProxyOptions): Server {
  /** The last real response to each kind of write by each client. */
  const lastAnswers = new Map<string, Answer>();

  const pretend = (asked: Asked, key: string): Answer | Promise<Answer> => {
    if (kind === 'bucket') {
      const etag = `"${createHash('md5').update(asked.body).digest('hex')}"`;
      return {status: 200, headers: {etag}, body: ''};
    }
    if (asked.path === '/v3/kv/txn') return backend(withoutWrites(asked));
    return lastAnswers.get(key) ?? page(200, '{}');
  };

  const repeat = async (asked: Asked): Promise<unknown> => {
    await delay(lateMs());
    return backend(asked);
  };

  const answer = async (asked: Asked, client: string): Promise<Answer> => {
    const fault = faultFor(client);
    const fixed = fault === null ? undefined : fixedAnswers[fault];
    const isWrite = kind === 'bucket' ? asked.method !== 'GET' : etcdWrites.test(asked.path);
    if (fault !== null && (isWrite || fixed !== undefined)) onFault(fault);
    if (fixed !== undefined || !isWrite) return fixed ?? backend(asked);
    const key = `${client} ${asked.path}`;
    if (fault === 'swallow') return pretend(asked, key);
    if (fault === 'hold') {
      while (faultFor(client) === 'hold') await delay(20);
      await delay(lateMs());
    }
    // The store may be restarting by then, in which case the duplicate is lost.
    if (fault === 'duplicate') repeat(asked).catch(() => null);
    const real = await backend(asked);
    lastAnswers.set(key, real);
    return real;
  };

  return createServer((incoming, outgoing) => {
    const {method = '', url: path = '', headers, socket} = incoming;
    const client = socket.remoteAddress ?? '';
    buffer(incoming)
      .then((body) => answer({method, path, headers, body}, client))
      .then(({status, headers: given, body}) => outgoing.writeHead(status, given).end(body))
      .catch(() => socket.destroy());
  });
}
