/** Words for a service that does not run on the node that it prefers. */

import type {ServiceView} from '../../state/view-services.ts';
import type {Item} from './item.ts';
import {formatWait} from './model.ts';
import {remediesFor} from './remedies.ts';

/** Only the node that runs the service knows whether and when it returns. */
export function failbackItems({name, owner, failback}: ServiceView): readonly Item[] {
  if (failback === undefined || owner === null) return [];
  const {to, cause, leftMs} = failback;
  const isGivenUp = cause?.reason === 'failback-given-up';
  const when = leftMs === null ? '' : leftMs === 0 ? 'now' : `in ${formatWait(leftMs)}`;
  return [
    {
      code: isGivenUp ? 'FAILBACK_GIVEN_UP' : 'FAILBACK',
      variant: cause?.reason ?? '',
      subject: name,
      where: owner,
      node: owner,
      title: `${name} runs on ${owner}, but prefers ${to}${when && `; failback ${when}`}`,
      ageMs: null,
      sentences: [cause === null ? `${owner} decides when it returns.` : `${cause.detail}.`],
      commands:
        cause === null
          ? [`ha explain ${name}`]
          : remediesFor(cause.reason, {service: name, node: owner, peer: to}),
    },
  ];
}
