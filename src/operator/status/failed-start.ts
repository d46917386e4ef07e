/** Says why a start has failed, and what follows: a retry, or a wait for the operator. */

import type {DaemonView} from '../control/daemon-view.ts';
import type {InstanceView} from '../../state/view-services.ts';
import type {LocalInstanceView} from '../../state/view-local-instance.ts';
import {asSentence, causeText, failureText} from './sentences.ts';
import type {Cause} from '../../base/common/words.ts';
import {timeOfDay} from './log-line.ts';
import {instantBefore} from './model.ts';
import {toldFailure} from './readiness.ts';

/**
 * Returns the time of the next automatic start as RFC 3339, or null if there is none or its time is
 * unknown.
 */
export function nextTryAt(view: Pick<DaemonView, 'at'>, local: LocalInstanceView): string | null {
  const {waiting, waitMs} = local;
  if (waiting?.reason !== 'start-paused' || waitMs === null) return null;
  return instantBefore(view, -waitMs);
}

/**
 * True if a temporary obstacle blocks the start, so that it was refused before anything was
 * changed. The service starts automatically once the obstacle is gone.
 */
export function isInTheWay(local: LocalInstanceView | null): boolean {
  return local?.waiting?.reason === 'not-possible-now';
}

/**
 * Says when the node retries the start. Returns an empty list if no retry is planned, or if its
 * time is unknown.
 */
export function whatFollows(
  view: Pick<DaemonView, 'at'>,
  name: string,
  local: LocalInstanceView | null,
): readonly string[] {
  if (local === null) return [];
  if (isInTheWay(local)) return ['The service starts automatically as soon as this is resolved.'];
  const at = nextTryAt(view, local);
  if (at === null) return [];
  const {tries = 1} = local;
  const times = tries === 1 ? 'once' : `${tries} times`;
  return [
    `The start has failed ${times} on this node, and will be retried at ${timeOfDay(at)}.`,
    `Fix the cause. To retry ${name} sooner, clear the failure.`,
  ];
}

/** The cause on each node. Nodes with the same cause share a sentence. */
export function failureSentences(failed: readonly InstanceView[]): readonly string[] {
  const causeOf = (one: InstanceView): string => {
    const {local} = one;
    if (local !== null)
      return causeSentence(isInTheWay(local) ? local.waiting : local.cause).join();
    const told = toldFailure(one);
    return told ? asSentence(failureText(told)) : '';
  };
  const alike = Map.groupBy(failed, causeOf);
  return [...alike].flatMap(([text, group]) => {
    const where = alike.size === 1 ? '' : `On ${group.map(({node}) => node).join(' and ')}: `;
    return text === '' ? [] : [where + text];
  });
}

/** Returns the details of a cause as a sentence, or its general meaning if it has no details. */
export function causeSentence(cause: Cause | null): readonly string[] {
  if (cause === null) return [];
  return [asSentence(causeText(cause))];
}
