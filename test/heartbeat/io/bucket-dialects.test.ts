/** The preconditions and refusals of each kind of store, over HTTP. */

import {once} from 'node:events';
import type {AddressInfo} from 'node:net';
import {expect, onTestFinished, test} from 'vitest';
import {promised} from '../../../src/base/common/work.ts';
import {signedForGoogle} from '../../../src/heartbeat/io/bucket/dialects.ts';
import {portOf} from '../../../src/heartbeat/io/bucket/port.ts';
import {Store} from '../../../src/heartbeat/io/bucket/store.ts';
import {tryStore} from '../../../src/heartbeat/store/bucket-trial.ts';
import {account, createFront, inMemory, type Backend} from '../../emulators/bucket/front.ts';

async function storeOf(backend: Backend): Promise<Store> {
  const front = createFront(backend, () => null);
  await once(front.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => front.close().closeAllConnections());
  const credentialsCommand = ['echo', `${account.accessKeyId}:${account.secretAccessKey}`];
  const url = `http://127.0.0.1:${(front.address() as AddressInfo).port}/leases`;
  return new Store(url, {region: 'auto', credentialsFile: null, credentialsCommand, caFile: null});
}

const refusal = (status: number, code: string) => ({
  status,
  headers: {},
  body: `<Error><Code>${code}</Code></Error>`,
});

/** Like Google Cloud Storage, it ignores If-Match and refuses a mixture of both kinds of header. */
function google(acceptsSignature: boolean): Backend {
  const memory = inMemory('ignored');
  const generations = new Map<string, number>();
  return async (asked) => {
    const {headers, method, path} = asked;
    const match = headers['x-goog-if-generation-match'];
    const generation = generations.get(path) ?? 0;
    if (match !== undefined) {
      if (Object.keys(headers).some((name) => name.startsWith('x-amz-')))
        return refusal(400, 'ExcessHeaderValues');
      if (!acceptsSignature) return refusal(403, 'SignatureDoesNotMatch');
      if (match !== String(generation)) return refusal(412, 'PreconditionFailed');
    }
    if (method === 'PUT') generations.set(path, generation + 1);
    const answer = await memory(asked);
    return {
      ...answer,
      headers: {...answer.headers, 'x-goog-generation': `${generations.get(path)}`},
    };
  };
}

test.each([
  [true, 'generation'],
  [false, 'none'],
])(
  "a store with generation numbers that accepts Google's signature (%s) uses %s",
  async (accepts, found) => {
    const port = portOf(await storeOf(google(accepts)));
    expect(await promised(port.timers, tryStore(port, 'a', 5_000))).toBe(found);
  },
);

test("Google's signature equals that of curl --aws-sigv4 goog:goog:auto:storage", () => {
  const request = {
    region: 'auto',
    method: 'PUT',
    host: 'storage.googleapis.com',
    path: '/leases/a.slot',
    body: 'slot',
    headers: {'Content-Type': 'text/plain', 'x-goog-if-generation-match': '17'},
  };
  const key = {accessKeyId: 'GOOGKEY', secretAccessKey: 'secret'};
  expect(signedForGoogle(request, key, new Date('2027-01-03T03:23:03.5Z'))['authorization']).toBe(
    'GOOG4-HMAC-SHA256 Credential=GOOGKEY/20270103/auto/storage/goog4_request, ' +
      'SignedHeaders=content-type;host;x-goog-content-sha256;x-goog-date;' +
      'x-goog-if-generation-match, ' +
      'Signature=657fd58cc535389852a970a5213b43aee848ae8380282dcdf56aa37aa05f0c26',
  );
});

test.each([
  [refusal(429, 'TooManyRequests'), {isThrottled: true, isOpen: false}],
  [refusal(503, 'SlowDown'), {isThrottled: true, isOpen: false}],
  [refusal(503, 'ServiceUnavailable'), {isThrottled: false, isOpen: false}],
  [
    {status: 503, headers: {}, body: 'upstream reset'},
    {isThrottled: false, isOpen: true},
  ],
])('the answer %j asks for another attempt', async (answer, fault) => {
  const store = await storeOf(() => answer);
  await expect(store.put('a', 'text', {withinMs: 5_000})).rejects.toMatchObject(fault);
});
