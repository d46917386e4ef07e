/** `ha alert test` with receivers on the loopback interface, and `ha alert list`. */

import {once} from 'node:events';
import {appendFileSync, mkdirSync, writeFileSync} from 'node:fs';
import {createServer} from 'node:http';
import type {AddressInfo} from 'node:net';
import {json, text} from 'node:stream/consumers';
import {SMTPServer} from 'smtp-server';
import {describe, expect, onTestFinished, test} from 'vitest';
import {untold, type Entry} from '../../src/operator/alerts/book.ts';
import {bookPath, writeBook} from '../../src/operator/alerts/io/book-file.ts';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {causeOf} from '../alerts/support.ts';
import {naming} from '../naming.ts';
import {nowMs, Place} from './cli.ts';
import {initialised} from './initialised.ts';

interface Receivers {
  readonly place: Place;
  readonly mails: readonly string[];
  readonly posts: readonly unknown[];
}

/** `alert#1` is a mail server, and `alert#2` a webhook that answers with this status. */
async function withReceivers(status: number): Promise<Receivers> {
  const mails: string[] = [];
  const posts: unknown[] = [];
  const smtp = new SMTPServer({
    disabledCommands: ['STARTTLS', 'AUTH'],
    disableReverseLookup: true,
    onData: (stream, _session, done) =>
      void text(stream)
        .then((mail) => mails.push(mail))
        .then(() => done()),
  });
  const http = createServer((request, response) => {
    void json(request)
      .then((body) => posts.push(body))
      .then(() => response.writeHead(status).end());
  });
  onTestFinished(async () => {
    http.close();
    await new Promise<void>((resolve) => smtp.close(resolve));
  });
  const [mail, hook] = await Promise.all(
    [smtp.listen(0, '127.0.0.1'), http.listen(0, '127.0.0.1')].map(async (server) => {
      await once(server, 'listening');
      return `127.0.0.1:${(server.address() as AddressInfo).port}`;
    }),
  );
  const place = await initialised();
  appendFileSync(
    `${place.env['HA_CONF']!}/cluster.conf`,
    `[alert#1]\nmail = ops@example.com\nsmtp = smtp://${mail!}\n` +
      `[alert#2]\nwebhook = http://${hook!}/geheim\n`,
  );
  return {place, mails, posts};
}

describe('ha alert test', () => {
  test('sends one message to each receiver, and keeps the path of a webhook secret', async () => {
    const {place, mails, posts} = await withReceivers(200);
    const {exit, stdout} = await place.ha(['alert', 'test']);
    expect(stdout.replaceAll(/127\.0\.0\.1:\d+/g, 'HOST')).toBe(
      'alert#1 sent mail to ops@example.com (HOST: 250 OK: message queued)\n' +
        'alert#2 sent webhook, form json (HOST: status 200)\n',
    );
    expect(exit).toBe(0);
    expect(mails).toEqual([naming(/(?:^|\n)Subject: .* test: .*test alert/)]);
    expect(posts).toMatchObject([{state: 'test', teller: 'node1'}]);
  });

  test('fails if one receiver refuses, and still sends to the other', async () => {
    const {place, mails} = await withReceivers(500);
    const {exit, stdout} = await place.ha(['alert', 'test']);
    expect(stdout).toMatch(/^alert#1 sent .*\nalert#2 FAILED webhook, .*status 500\)\n$/);
    expect([exit, mails.length]).toEqual([1, 1]);
  });

  test('with a name sends only to that receiver', async () => {
    const {place, mails, posts} = await withReceivers(200);
    const {stdout} = await place.ha(['alert', 'test', 'alert#2', '--json']);
    expect(JSON.parse(stdout)).toEqual([
      {
        alert: 'alert#2',
        to: 'webhook, form json',
        ok: true,
        text: expect.stringMatching(/200$/),
        byDaemon: false,
      },
    ]);
    expect(await place.ha(['alert', 'test', 'alert#3'])).toEqual({
      exit: 5,
      stdout: '',
      stderr: 'ha: cluster.conf has no [alert#3]\n',
    });
    expect([mails.length, posts.length]).toEqual([0, 1]);
  });
});

describe('ha alert list', () => {
  const lasting: Entry = {
    id: 'id-1',
    cause: causeOf(),
    sinceMs: nowMs - 600_000,
    goneMs: null,
    overMs: null,
    returns: 0,
    tellings: {
      'alert#1': {...untold, said: 'problem', by: 'node2', atMs: nowMs - 300_000},
      'alert#2': {...untold, tries: 2, nextMs: nowMs + 20_000, fault: 'status 500'},
    },
  };
  const over = {...lasting, goneMs: nowMs - 570_000, overMs: nowMs - 555_000, tellings: {}};

  async function withBook(...entries: readonly Entry[]): Promise<Place> {
    const place = new Place();
    mkdirSync(place.env['HA_STATE']!);
    await writeBook(place.env['HA_STATE']!, entries);
    return place;
  }

  test('says that there are no faults, also as plain "ha alert"', async () => {
    const none = {exit: 0, stdout: 'no faults in the last hour\n', stderr: ''};
    expect(await new Place().ha(['alert', 'list'])).toEqual(none);
    expect(await new Place().ha(['alert'])).toEqual(none);
  });

  test.each([
    ['is cut short', '{"version":1,"entr', 'the file is damaged'],
    ['has another format', '{"version":2,"entries":[]}', 'the file has an unknown format'],
  ])('does not say "no faults" when the list %s', async (_name, content, why) => {
    const place = await withBook();
    writeFileSync(bookPath(place.env['HA_STATE']!), content);
    const {exit, stdout, stderr} = await place.ha(['alert', 'list']);
    expect([exit, stdout]).toEqual([exitCodes.failed, '']);
    expect(stderr).toEqual(naming('/tmp/ha/state/alerts.json', why));
  });

  test('does not say "no faults" when the list can not be opened', async () => {
    const place = new Place();
    mkdirSync(bookPath(place.env['HA_STATE']!), {recursive: true});
    const {exit, stdout, stderr} = await place.ha(['alert', 'list', '--json']);
    expect([exit, stdout]).toEqual([exitCodes.failed, '']);
    expect(stderr).toEqual(naming('/tmp/ha/state/alerts.json', 'EISDIR'));
  });

  test('shows each fault, who was told, and who could not be told', async () => {
    const place = await withBook(lasting, over);
    const {exit, stdout} = await place.ha(['alert', 'list']);
    expect(exit).toBe(0);
    expect(stdout.split('\n')).toMatchSnapshot();
  });

  test('counts one failed attempt in the singular', async () => {
    const place = await withBook({...lasting, tellings: {'alert#1': {...untold, tries: 1}}});
    expect((await place.ha(['alert', 'list'])).stdout).toContain('; 1 failed attempt, next');
  });

  test('shows a move as sent, with what was refused', async () => {
    const tellings = {
      'alert#1': {...untold, said: 'clear' as const, by: 'node1', atMs: nowMs, fault: '550 a@b'},
      'alert#2': {...untold, tries: 1, refused: {what: 'event', atMs: nowMs}, fault: 'status 400'},
    };
    const cause = causeOf({kind: 'MOVED', sentence: 'web has moved'});
    const place = await withBook({...over, cause, tellings});
    expect((await place.ha(['alert', 'list'])).stdout).toMatchSnapshot();
  });

  test('has the same facts in JSON', async () => {
    const place = await withBook(lasting, over);
    const {stdout} = await place.ha(['alert', 'list', '--json']);
    const fault = {
      id: 'id-1',
      severity: 'critical',
      kind: 'DOWN',
      service: 'web',
      node: null,
      sentence: 'web is down',
      since: '2026-11-20T22:05:29.120Z',
    };
    const at = '2026-11-20T22:10:29.120Z';
    const alerts = [
      {alert: 'alert#1', told: 'problem', by: 'node2', at, failedTries: 0, fault: null},
      {alert: 'alert#2', told: null, by: null, at: null, failedTries: 2, fault: 'status 500'},
    ];
    expect(JSON.parse(stdout)).toEqual([
      {...fault, over: null, alerts},
      {...fault, over: '2026-11-20T22:05:59.120Z', alerts: []},
    ]);
  });
});
