/** The code that only `--dry-run` or `ha events` needs. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {lazy} from '../../base/common/lazy.ts';
import {loadForCommand} from '../process/optional-code.ts';
import type {EventFeed} from './follow-events.ts';

export const dryRunCode = lazy('the code for --dry-run', async () => ({
  ...(await import('../../engine/rehearse.ts')),
  ...(await import('./plan-answer.ts')),
}));

export type Feed = Pick<EventFeed, 'answer' | 'close'>;

const feedCode = lazy('the code for events', () => import('./follow-events.ts'));

/** Creates the feed for the first request. */
export function feedOnDemand(...parts: ConstructorParameters<typeof EventFeed>): Feed {
  let feed: EventFeed | undefined;
  return {
    async answer(request, exchange) {
      const text = await loadForCommand(feedCode);
      if (text !== null)
        return exchange.reply({kind: 'end', exit: exitCodes.failed, text, data: null});
      feed ??= new (feedCode.get().EventFeed)(...parts);
      return feed.answer(request, exchange);
    },
    close: () => feed?.close(),
  };
}
