import {mkdtempSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {call} from '../../../src/operator/control/io/client.ts';
import {listenUnix} from '../../../src/operator/control/io/unix-server.ts';
import {EventFeed} from '../../../src/daemon/requests/follow-events.ts';
import {ReaderTurns} from '../../../src/daemon/requests/reader-turns.ts';
import {openJournal} from '../../../src/journal/io/journal-file.ts';
import {serviceName} from '../../../src/base/common/ids.ts';
import type {Exchange} from '../../../src/operator/control/io/session.ts';
import type {JournalFile} from '../../../src/journal/io/journal-file.ts';
import type {JournalRecord} from '../../../src/journal/types.ts';
import type {EventRecord} from '../../../src/operator/status/events.ts';
import {eventually} from '../../eventually.ts';

let directory = '';
let journal: JournalFile;
let feed: EventFeed;
/** Steps that begin; `tell` is what the runner says. */
const followers = new Set<(record: EventRecord) => void>();
const news = {
  follow: (listener: (record: EventRecord) => void) => {
    followers.add(listener);
    return () => followers.delete(listener);
  },
};
beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'ha-feed-'));
  const opened = await openJournal({directory, incarnation: 1, wallMs: () => 0});
  if (!opened.ok) throw new Error(opened.error.message);
  ({journal} = opened.value);
  feed = new EventFeed(journal, news, new ReaderTurns());
});
afterEach(async () => {
  feed.close();
  await journal.close();
  rmSync(directory, {recursive: true, force: true});
});

const append = (from: number, to: number, service = 'web') =>
  journal.append(
    Array.from({length: to - from + 1}, (_, index) => ({
      kind: 'transition',
      service,
      node: 'n',
      atMs: 0,
      cause: {reason: 'adopted' as const, detail: `n${from + index}`},
      data: {},
    })),
  );

function client() {
  const seen: string[] = [];
  const gone: (() => void)[] = [];
  const exchange: Exchange = {
    reply: (line) => {
      if (line.kind === 'event') seen.push(String((line.record as JournalRecord).seq));
      else if (line.kind === 'end') seen.push(`end ${line.exit}`);
    },
    onGone: (listener) => void gone.push(listener),
  };
  return {seen, exchange, leave: () => gone.forEach((listener) => listener())};
}

const request = {
  v: 1,
  id: 1,
  node: null,
  actor: '',
  op: 'events',
  service: null,
  sinceSeq: 0,
  limit: 100,
  follow: false,
} as const;

describe('the feed of events', () => {
  test('gives what is kept and ends', async () => {
    await append(1, 3);
    const {seen, exchange} = client();
    await feed.answer(request, exchange);
    expect(seen).toEqual(['1', '2', '3', 'end 0']);
  });

  test('goes on with live records without a gap and without a double', async () => {
    await append(1, 3);
    const {seen, exchange, leave} = client();
    const answered = feed.answer({...request, follow: true}, exchange);
    const during = append(4, 6);
    await Promise.all([answered, during]);
    await append(7, 8);
    expect(seen).toEqual(['1', '2', '3', '4', '5', '6', '7', '8']);
    leave();
    await append(9, 9);
    expect(seen).not.toContain('9');
  });

  test('follows one service', async () => {
    const {seen, exchange, leave} = client();
    const service = serviceName('db');
    await feed.answer({...request, follow: true, service}, exchange);
    await append(1, 2);
    await append(3, 3, 'db');
    expect(seen).toEqual(['3']);
    leave();
  });

  test('tells steps that begin to those who follow, or follow that service', async () => {
    const [web, all] = [client(), client()];
    const service = serviceName('web');
    await feed.answer({...request, follow: true, service}, web.exchange);
    await feed.answer({...request, follow: true}, all.exchange);
    for (const [name, seq] of [
      ['web', 'begun'],
      ['db', 'other'],
    ] as const) {
      const cause = {reason: 'step-begun', detail: ''};
      const record = {at: '', node: 'n', kind: 'step', service: name, cause, data: {}, seq};
      for (const tell of followers) tell(record);
    }
    expect([web.seen, all.seen]).toEqual([['begun'], ['begun', 'other']]);
    web.leave();
    all.leave();
    expect(followers.size).toBe(0);
  });

  test('gives all of a long story to a client that reads as fast as it can', async () => {
    const detail = 'a long sentence '.repeat(60);
    const cause = {reason: 'adopted', detail} as const;
    const entry = {kind: 'step', service: 'web', node: 'n', atMs: 0, cause, data: {}};
    await journal.append(Array.from({length: 10_000}, () => entry));
    const socketPath = join(directory, 'ha.sock');
    const server = await listenUnix(socketPath, (asked, exchange) => {
      if (asked.op === 'events') void feed.answer(asked, exchange);
    });
    if (!server.ok) throw new Error(server.error.message);
    let count = 0;
    const whole = {...request, limit: 10_000};
    const onEvent = (): void => void (count += 1);
    const end = await call({socketPath, request: whole, onEvent, silenceMs: 30_000});
    await server.value.close();
    expect(end).toMatchObject({ok: true, value: {exit: 0}});
    expect(count).toBe(10_000);
  });

  test('sends one piece in a turn of the loop, however many clients read', async () => {
    await append(1, 2_000);
    const many = Array.from({length: 20}, client);
    const sent = (): number => many.reduce((sum, {seen}) => sum + seen.length, 0);
    const all = Promise.all(
      many.map(({exchange}) => feed.answer({...request, limit: 2_000}, exchange)),
    );
    let most = 0;
    while (many.some(({seen}) => seen.at(-1)?.startsWith('end') !== true)) {
      const before = sent();
      await new Promise(setImmediate);
      most = Math.max(most, sent() - before);
    }
    await all;
    // A piece has 96 KiB, and each of these records has over 150 bytes.
    expect(most).toBeLessThan(1_000);
    const whole = [...Array.from({length: 2_000}, (_, at) => String(at + 1)), 'end 0'];
    for (const {seen} of many) expect(seen).toEqual(whole);
  });

  test('frees the places of clients that leave, whether they read or wait', async () => {
    await append(1, 2_000);
    const many = Array.from({length: 20}, client);
    const all = many.map(({exchange}) => feed.answer({...request, limit: 2_000}, exchange));
    for (const {leave} of many) leave();
    await Promise.all(all);
    for (const {seen} of many) expect(seen.length).toBeLessThan(1_000);
    const late = client();
    await feed.answer({...request, limit: 1}, late.exchange);
    expect(late.seen).toEqual(['2000', 'end 0']);
  });

  test('fails a read whose process has ended, and starts another for the next', async () => {
    await append(1, 2_000);
    const [first, second] = [client(), client()];
    const room = async (): Promise<void> => feed.close();
    await feed.answer({...request, limit: 2_000}, {...first.exchange, room});
    expect(first.seen.at(-1)).toBe('end 1');
    await feed.answer({...request, limit: 1}, second.exchange);
    expect(second.seen).toEqual(['2000', 'end 0']);
  });

  test('has a limit of followers, and room again when one goes', async () => {
    const many = Array.from({length: 33}, client);
    for (const {exchange} of many) await feed.answer({...request, follow: true}, exchange);
    expect(many[32]!.seen).toEqual(['end 109']);
    many[0]!.leave();
    const late = client();
    await feed.answer({...request, follow: true}, late.exchange);
    await append(1, 1);
    await eventually(() => expect(late.seen).toEqual(['1']));
    for (const {leave} of [...many, late]) leave();
  });
});
