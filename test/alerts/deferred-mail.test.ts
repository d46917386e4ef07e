import {afterEach, beforeEach, expect, test, vi} from 'vitest';
import type {Answer} from '../../src/operator/alerts/answer.ts';
import {retryingDeferred} from '../../src/operator/alerts/io/deferred-mail.ts';
import type {Message} from '../../src/operator/alerts/message.ts';
import type {MailWay} from '../../src/config/options/alert.ts';
import {alertOf, messageOf} from './support.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** The server puts b off at the first mail, and gives the answer `then` to all others. */
async function attempts(whats: readonly Message['what'][], then: Answer): Promise<string[]> {
  const made: string[] = [];
  const send = retryingDeferred(
    ({way}, {what}) => {
      made.push(`${what} ${(way as MailWay).to.join()}`);
      return Promise.resolve(made.length === 1 ? {ok: true, text: '', deferred: ['b']} : then);
    },
    () => undefined,
  );
  const alert = alertOf({way: {kind: 'mail', to: ['a', 'b'], from: null, smtp: null}});
  for (const what of whats) await send(alert, messageOf({what}), 1);
  await vi.runAllTimersAsync();
  return made;
}

test.each([
  [{ok: true}, 1],
  [{ok: false, isPermanent: true}, 1],
  [{ok: false}, 4],
] as const)('only the deferred address is tried again: after %j, %i times', async (end, count) => {
  const again = Array.from({length: count}, () => 'problem b');
  expect(await attempts(['problem'], {...end, text: ''})).toEqual(['problem a,b', ...again]);
});

test('no alert follows its all-clear', async () => {
  const made = await attempts(['problem', 'clear'], {ok: true, text: ''});
  expect(made).toEqual(['problem a,b', 'clear a,b']);
});
