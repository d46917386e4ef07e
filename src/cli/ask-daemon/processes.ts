/** Asks for the processes of a service, on the node where it runs. */

import type {ServiceView} from '../../state/view-services.ts';
import type {ServiceProcesses} from '../../base/common/process-view.ts';
import type {Invocation} from '../command-line/invocation.ts';
import type {SeenView} from '../terminal/seen-view.ts';
import {ask, nodeFlag} from './ask.ts';

/** The status matters more than this list, so it does not wait long for it, ms. */
const silenceMs = 1_500;

/** Null if there is no answer, for example because the node is unreachable. */
export async function askProcesses(
  invocation: Invocation,
  {view, stale}: SeenView,
  {name, owner}: ServiceView,
): Promise<ServiceProcesses | null> {
  // `ha report` shows every service, and must not ask the daemon once for each.
  if (stale !== null || invocation.world.heard !== undefined) return null;
  const state = view.nodes.find((one) => one.name === owner)?.state;
  const isThere = owner !== view.node && (state === 'alive' || state === 'degraded');
  const node = nodeFlag(invocation) ?? (isThere ? owner : null);
  const answer = await ask(invocation, {op: 'processes', node, service: name}, {silenceMs});
  const data = answer.ok ? (answer.value.data as Partial<ServiceProcesses> | null) : null;
  return Array.isArray(data?.list) ? (data as ServiceProcesses) : null;
}
