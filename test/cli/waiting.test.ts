/** How long a person or a script waits for an order, and what becomes of the order then. */

import {describe, expect, test} from 'vitest';
import {silenceOf} from '../../src/cli/ask-daemon/ask.ts';
import {limitOf} from '../../src/cli/ask-daemon/wait-options.ts';
import type {Exchange} from '../../src/operator/control/io/session.ts';
import {eventually} from '../eventually.ts';
import {healthy, other, own, service} from '../status/views.ts';
import {answerDone, orders, Place, serve} from './cli.ts';
import type {Handler} from './cli.ts';

const takeWhile =
  (...texts: readonly string[]): Handler =>
  (_request, exchange: Exchange) => {
    for (const text of texts) exchange.reply({kind: 'progress', text});
  };

/** `ha start` has two steps on the first, and `ha clear` on the second. */
const [stopped, failed] = (['FROZEN_STOP', 'START_FAILED'] as const).map((state) =>
  healthy({services: [service('web', {owner: null, instances: [own(state), other(state)]})]}),
);

describe('waiting', () => {
  test('prints a line per step where there is no terminal', async () => {
    const place = new Place();
    await serve(place, healthy(), (request, exchange) => {
      exchange.reply({kind: 'progress', text: 'stop app#1 (1/1) begin'});
      answerDone(request, exchange);
    });
    const {stderr} = await place.ha(['restart', 'web']);
    expect(stderr).toBe('restart web on node1: stop app#1 (1/1) begin\n');
  });

  test('draws one line again and again at a terminal, and takes it away', async () => {
    const place = new Place();
    await serve(place, healthy(), (request, exchange) => {
      exchange.reply({kind: 'progress', text: 'stop app#1 (1/2) begin'});
      exchange.reply({kind: 'progress', text: 'start app#1 (2/2) begin'});
      answerDone(request, exchange);
    });
    const {stderr} = await place.ha(['restart', 'web'], {terminal: true});
    expect(stderr.split('\r\u001b[K')).toMatchSnapshot();
  });

  test('ends with 75 when --wait has run out; the order goes on', async () => {
    const place = new Place();
    await serve(place, healthy(), takeWhile('stop app#1 (1/1) begin'));
    const {exit, stdout} = await place.ha(['restart', 'web', '--wait=50ms']);
    expect(exit).toBe(75);
    expect(stdout).toMatchSnapshot();
  });

  test('ends with 75 at Ctrl-C; the order goes on', async () => {
    const place = new Place();
    await serve(place, healthy(), takeWhile('stop app#1 (1/1) begin'));
    const {exit, stdout} = await place.ha(['restart', 'web'], {
      onStderr: (_text, hands) => hands.interrupt(),
    });
    expect(exit).toBe(75);
    expect(stdout).toContain('still in progress');
  });

  test('is left out with --no-wait', async () => {
    const place = new Place();
    const daemon = await serve(place, healthy(), (_request, exchange) => {
      exchange.reply({kind: 'end', exit: 75, text: 'accepted', data: null});
    });
    const {exit, stdout} = await place.ha(['restart', 'web', '--no-wait']);
    expect({exit, stdout}).toEqual({exit: 75, stdout: 'accepted\n'});
    expect(daemon.requests.at(-1)).toMatchObject({wait: false});
  });

  test('--wait=0 leaves the order with the daemon, and not on the way to it', async () => {
    const place = new Place();
    const daemon = await serve(place, healthy(), (_request, exchange) => {
      exchange.reply({kind: 'end', exit: 75, text: 'accepted', data: null});
    });
    const {exit, stdout} = await place.ha(['restart', 'web', '--wait=0']);
    expect({exit, stdout}).toEqual({exit: 75, stdout: 'accepted\n'});
    expect(daemon.requests.at(-1)).toMatchObject({wait: false});
  });

  test('for a reload goes on while the daemon waits for a device that hangs', () => {
    const hangMs = 5_000;
    expect(silenceOf({op: 'reload', node: null})).toBeGreaterThan(2 * hangMs);
  });

  test('--wait takes months', () => {
    const {signal} = new AbortController();
    expect(limitOf({wait: true, waitMs: 60 * 86_400_000}, signal).aborted).toBe(false);
  });

  test('is left out with --no-wait for each part of an order', async () => {
    const place = new Place();
    const daemon = await serve(place, stopped!, (_request, exchange) => {
      exchange.reply({kind: 'end', exit: 75, text: 'accepted', data: null});
    });
    expect((await place.ha(['start', 'web', '--no-wait'])).exit).toBe(75);
    expect(orders(daemon)).toEqual(['node1: unfreeze', 'node1: start']);
  });

  test('that ends before all is ordered says what was not, and is no 75', async () => {
    const place = new Place();
    const daemon = await serve(place, stopped!, takeWhile());
    const {exit, stderr} = await place.ha(['start', 'web', '--wait=50ms']);
    expect(exit).toBe(1);
    expect(stderr).toMatchSnapshot();
    await eventually(() => expect(orders(daemon)).toEqual(['node1: unfreeze']));
  });

  test('can be ended by Ctrl-C though more is ordered after it', async () => {
    const place = new Place();
    const daemon = await serve(place, failed!, takeWhile('clearing'));
    const {exit} = await place.ha(['clear', 'web'], {
      onStderr: (_text, hands) => hands.interrupt(),
    });
    expect(exit).toBe(75);
    await eventually(() => expect(orders(daemon)).toEqual(['node1: clear', 'node2: clear']));
  });

  test.each([
    [
      ['restart', 'web', '--wait=soon'],
      '--wait must be a duration such as 30s or 2m, but is "soon"',
    ],
    [['restart', 'web', '--wait=2s', '--no-wait'], '--wait and --no-wait cannot be combined'],
    [['freeze', 'web', '--for', '0'], '--for must be a duration such as 30m or 2h, but is "0"'],
  ])('%j is refused with what to write', async (line, expected) => {
    const place = new Place();
    await serve(place, healthy());
    const {exit, stderr} = await place.ha(line);
    expect(exit).toBe(2);
    expect(stderr).toContain(expected);
  });
});
