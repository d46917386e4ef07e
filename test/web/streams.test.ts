/** Clients that leave early, read nothing, or come while events happen. */

import {once} from 'node:events';
import {createServer, get, type ServerResponse} from 'node:http';
import type {AddressInfo} from 'node:net';
import {expect, test} from 'vitest';
import type {Answer} from '../../src/operator/web/messages.ts';
import {GateClient} from '../../src/operator/web/io/gate-client.ts';
import {send} from '../../src/operator/web/io/respond.ts';
import {Streams} from '../../src/operator/web/io/streams.ts';

const question = {kind: 'events', service: null, node: null, since: 0, limit: 10} as const;
const record = {
  seq: 1,
  at: '2026-01-01T00:00:00.000Z',
  node: 'node1',
  kind: 'order',
  service: 'web',
  cause: {reason: 'ordered', detail: ''},
  data: {},
};
const stored: Answer = {status: 200, type: 'application/json', body: JSON.stringify([record])};
const sharedAnswer = async (): Promise<Answer> => stored;

interface Talk {
  readonly response: ServerResponse;
  readonly text: Promise<string>;
  readonly leave: () => void;
}

/** A response of a real server, with a client that reads it. */
async function talk(work: (talk: Talk) => Promise<void>): Promise<void> {
  const server = createServer();
  const asked = once(server, 'request');
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const {port} = server.address() as AddressInfo;
  const request = get({host: '127.0.0.1', port, agent: false});
  const text = (async () => {
    const [answer] = (await once(request, 'response')) as [AsyncIterable<Buffer>];
    const parts: Buffer[] = [];
    for await (const part of answer) parts.push(part);
    return Buffer.concat(parts).toString();
  })().catch((error: NodeJS.ErrnoException) => error.code!);
  const [, response] = (await asked) as [unknown, ServerResponse];
  try {
    await work({response, text, leave: () => request.destroy()});
  } finally {
    server.closeAllConnections();
    server.close();
  }
}

test('a client that was sent away gets no stored events afterwards', async () => {
  await talk(async ({response, text}) => {
    const errors: unknown[] = [];
    response.on('error', (error) => errors.push(error));
    const streams = new Streams(() => undefined);
    let give: (answer: Answer) => void = () => undefined;
    const opened = streams.open(response, question, () => new Promise((done) => (give = done)));
    // Both arrive together when the daemon ends.
    streams.lose('the daemon has ended');
    give(stored);
    await opened;
    expect(await text).toMatchSnapshot();
    expect(errors).toEqual([]);
  });
});

test('a client that left before its turn takes no place', async () => {
  await talk(async ({response, leave}) => {
    const closed = once(response, 'close');
    leave();
    await closed;
    const told: boolean[] = [];
    const streams = new Streams((follow) => told.push(follow));
    await streams.open(response, question, sharedAnswer);
    expect(told).toEqual([]);
  });
});

test('no event is missing between a stored answer for others and the new events', async () => {
  await talk(async (first) => {
    await talk(async ({response, text}) => {
      const streams = new Streams(() => undefined);
      const fresh: boolean[] = [];
      const read = async (isFresh: boolean): Promise<Answer> => {
        fresh.push(isFresh);
        return stored;
      };
      await streams.open(first.response, question, read);
      streams.tell({...record, seq: 2});
      // This client gets the answer from before the second event.
      await streams.open(response, question, read);
      streams.tell({...record, seq: 3});
      streams.lose('the end');
      const ids = (await text).match(/^id: \d+$/gm);
      expect(ids).toEqual(['id: 1', 'id: 2', 'id: 3']);
      expect(fresh).toEqual([true, false]);
    });
  });
});

test('an answer that others got is not fresh', async () => {
  const lines: string[] = [];
  const ignore = (): void => undefined;
  const listener = {begin: ignore, renew: ignore, record: ignore, lost: ignore};
  const client = new GateClient((text) => lines.push(text), listener);
  const answers = [client.ask(question), client.ask(question), client.ask(question, true)];
  expect(lines).toHaveLength(2);
  for (const id of [1, 2]) client.hear(Buffer.from(`${JSON.stringify({id, answer: stored})}\n`));
  expect(await Promise.all(answers)).toEqual([stored, stored, stored]);
});

test('reads of the journal wait for each other, and a health check for none of them', async () => {
  const sent: {readonly id: number; readonly question: {readonly kind: string}}[] = [];
  const ignore = (): void => undefined;
  const listener = {begin: ignore, renew: ignore, record: ignore, lost: ignore};
  const client = new GateClient((text) => sent.push(JSON.parse(text) as never), listener);
  const answers = Array.from({length: 60}, (_, since) => client.ask({...question, since}));
  answers.push(client.ask({kind: 'node'}));
  expect(sent.map((one) => one.question.kind)).toEqual(['events', 'events', 'events', 'node']);
  for (const {id} of sent) client.hear(Buffer.from(`${JSON.stringify({id, answer: stored})}\n`));
  expect(await Promise.all(answers)).toEqual(answers.map(() => stored));
});

test('a client that does not take its answer loses its place', async () => {
  await talk(async ({response, text}) => {
    const {socket} = response;
    // More than the buffers of the kernel take.
    const body = 'x'.repeat(1 << 24);
    send(response, {status: 200, type: 'text/plain', body});
    expect(socket!.timeout).toBeGreaterThan(0);
    socket!.emit('timeout');
    expect(socket!.destroyed).toBe(true);
    await text;
  });
});

/** What a client gets that asks for the events after `since`, if the stored ones begin with 5. */
async function resumed(asked: {since: number; service?: string}, count: number): Promise<string> {
  const body = JSON.stringify(Array.from({length: count}, (_, n) => ({...record, seq: 5 + n})));
  let got = '';
  await talk(async ({response, text}) => {
    const streams = new Streams(() => undefined);
    await streams.open(response, {...question, ...asked}, async () => ({...stored, body}));
    streams.lose('the end');
    got = await text;
  });
  return got;
}

test.each([
  [{since: 4}, 10, null],
  [{since: 0}, 10, null],
  [{since: 2}, 3, {after: 2, next: 5}],
  [{since: 2, service: 'web'}, 3, null],
  [{since: 2, service: 'web'}, 10, {after: 2, next: 5}],
])('a stream for %j with %i stored events reports the gap %j', async (asked, count, gap) => {
  const said = /^event: gap\ndata: (.*)$/m.exec(await resumed(asked, count))?.[1];
  expect(JSON.parse(said ?? 'null')).toEqual(gap);
});

test('a history that is too long for one connection arrives up to an orderly end', async () => {
  const got = await resumed({since: 4}, 10_000);
  const ids = [...got.matchAll(/^id: (\d+)$/gm)].map(([, id]) => Number(id));
  expect(ids.length).toBeGreaterThan(1_000);
  expect(ids).toEqual(ids.map((_, index) => 5 + index));
  expect(got).toMatch(/\n\nevent: end\n.*\n\n$/);
});
