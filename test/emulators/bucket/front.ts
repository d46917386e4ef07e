/**
 * The way to an S3 store, with the faults that a real one can not be made to have. Behind it is a
 * real store, or objects in memory. test/documents/cloud-stores.test.ts compares the two.
 */

import {createHash} from 'node:crypto';
import {createServer, request, type IncomingHttpHeaders, type Server} from 'node:http';
import {buffer} from 'node:stream/consumers';
import {setTimeout as delay} from 'node:timers/promises';

/** `late`: the connection of a write breaks, and the write arrives when that fault is over. */
export type Fault = keyof typeof refusals | 'hang' | 'late' | 'stale';

export interface Asked {
  readonly method: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer | string;
}

export type Backend = (asked: Asked) => Answer | Promise<Answer>;

export const account = {accessKeyId: 'understudy', secretAccessKey: 'a-long-secret/of+the-store'};

const refusals = {
  fail: [500, 'InternalError'],
  throttle: [503, 'SlowDown'],
  expired: [400, 'ExpiredToken'],
  skewed: [403, 'RequestTimeTooSkewed'],
} as const;

/** AWS quotes the request in some of its errors. */
function refusal(status: number, code: string, {headers}: Asked): Answer {
  const message = `<Message>${JSON.stringify(headers)}</Message>`;
  return {status, headers: {}, body: `<Error><Code>${code}</Code>${message}</Error>`};
}

/** It has the bucket `leases`. `matching` says what it does with `If-Match`. */
export function inMemory(matching: 'quoted' | 'bare' | 'ignored' | 'refused' = 'quoted'): Backend {
  const objects = new Map<string, Buffer>();
  const tagOf = (body: Buffer): string => createHash('md5').update(body).digest('hex');
  return (asked) => {
    const {method, path, headers} = asked;
    if (headers.authorization?.includes(`=${account.accessKeyId}/`) !== true)
      return refusal(403, 'InvalidAccessKeyId', asked);
    if (!path.startsWith('/leases/')) return refusal(404, 'NoSuchBucket', asked);
    const match = matching === 'ignored' ? undefined : headers['if-match'];
    if (match !== undefined && matching === 'refused') return refusal(501, 'NotImplemented', asked);
    const old = objects.get(path);
    if (old === undefined && (method === 'GET' || match !== undefined))
      return refusal(404, 'NoSuchKey', asked);
    if (match !== undefined && match !== (matching === 'bare' ? tagOf(old!) : `"${tagOf(old!)}"`))
      return refusal(412, 'PreconditionFailed', asked);
    if (method === 'PUT') objects.set(path, asked.body);
    const etag = `"${tagOf(objects.get(path)!)}"`;
    return {status: 200, headers: {etag}, body: method === 'GET' ? old! : ''};
  };
}

/** A real store on the loopback. */
export const atPort =
  (port: number): Backend =>
  ({body, ...rest}) =>
    new Promise((resolve, reject) => {
      const onward = request({host: '127.0.0.1', port, ...rest}, (answer) => {
        const {statusCode: status = 0, headers} = answer;
        buffer(answer).then((whole) => resolve({status, headers, body: whole}), reject);
      });
      onward.on('error', reject).end(body);
    });

/** `faultFor` gets the address of the client. A late write is put off by `lateMs` more. */
export function createFront(
  backend: Backend,
  faultFor: (client: string) => Fault | null,
  lateMs: () => number | Promise<number> = () => 0,
): Server {
  const lastRead = new Map<string, Answer>();
  const answer = async (asked: Asked, client: string, hangUp: () => void): Promise<Answer> => {
    const fault = faultFor(client);
    const isLate = fault === 'late' && asked.method === 'PUT';
    if (fault !== null && fault in refusals)
      return refusal(...(refusals[fault as 'fail'] as readonly [number, string]), asked);
    if (isLate) hangUp();
    if (isLate || fault === 'hang') while (faultFor(client) === fault) await delay(20);
    if (isLate) await delay(await lateMs());
    const key = `${client} ${asked.path}`;
    if (asked.method !== 'GET') return backend(asked);
    if (fault !== 'stale' || !lastRead.has(key)) lastRead.set(key, await backend(asked));
    return lastRead.get(key)!;
  };
  return createServer((incoming, outgoing) => {
    const {method = '', url: path = '', headers, socket} = incoming;
    const client = socket.remoteAddress ?? '';
    buffer(incoming)
      .then((body) => answer({method, path, headers, body}, client, () => socket.destroy()))
      .then(({status, headers: given, body}) => outgoing.writeHead(status, given).end(body))
      .catch(() => socket.destroy());
  });
}
