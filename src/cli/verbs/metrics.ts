/**
 * `ha metrics` prints the status in the Prometheus text format. If the daemon does not answer, the
 * only metric is `ha_up 0`. If the user has no permission to ask, the daemon may well be up, so the
 * command prints an error and no metrics.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {metricsText} from '../../operator/status/metrics.ts';
import {askPart, explainFailure, nodeFlag, viewOf} from '../ask-daemon/ask.ts';
import type {Invocation} from '../command-line/invocation.ts';

export async function metrics(invocation: Invocation): Promise<number> {
  const answer = await askPart(invocation, {node: nodeFlag(invocation)});
  if (!answer.ok && answer.error.code === 'HA_DAEMON_DENIED') {
    return explainFailure(invocation, answer.error);
  }
  const view = answer.ok ? viewOf(answer.value) : null;
  invocation.world.stdout.write(metricsText(view));
  return view === null ? exitCodes.unreachable : exitCodes.done;
}
