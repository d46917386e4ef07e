/** What the status says about the return of a service to a node that it prefers. */

import type {NodeName} from '../../base/common/ids.ts';
import {preferredTo} from '../placement/preferred.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {ServiceView} from '../../state/view.ts';

/** `runner` is the node that runs the service. */
export function failbackView(
  {node, nowMs}: Engine,
  service: ServiceRuntime,
  runner: NodeName | undefined,
): Pick<ServiceView, 'failback'> {
  if (runner === undefined) return {};
  if (runner !== node) {
    const [to] = preferredTo(service, runner);
    return to === undefined ? {} : {failback: {to, cause: null, leftMs: null}};
  }
  const {word} = service.failback;
  if (word === null) return {};
  const {to, cause, dueMs} = word;
  return {failback: {to, cause, leftMs: dueMs === null ? null : Math.max(0, dueMs - nowMs)}};
}
