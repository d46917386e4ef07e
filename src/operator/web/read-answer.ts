/** Turns the daemon's reply into the answer. The HTTP process does this, to spare the daemon. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import {statusJson} from '../status/json.ts';
import {metricsText} from '../status/metrics.ts';
import {fault, json, nodeAnswer, replicaAnswer, serviceAnswer, word} from './answers.ts';
import {isCheck, type Answer, type Read, type Reply} from './messages.ts';

/** `records` are the events that came before the reply, as JSON. */
export function readAnswer(read: Read, reply: Reply, records: readonly string[]): Answer {
  if (!reply.ok) {
    const {code, message} = reply.error;
    return refusal(read, message, code === 'HA_DAEMON_SILENT' ? 'STALLED' : 'DOWN');
  }
  const {exit, text, data} = reply.value;
  if (exit !== exitCodes.done) return refusal(read, text, 'UNKNOWN');
  const view = data as DaemonView;
  switch (read.kind) {
    case 'service':
      return serviceAnswer(view, read.service, read.standby);
    case 'replica':
      return replicaAnswer(view, read);
    case 'node':
      return nodeAnswer(view);
    case 'daemon':
      return view.hasStalled === true ? word(503, 'STALLED') : word(200, 'ALIVE');
    case 'status':
      return json(200, statusJson(view, null));
    case 'metrics':
      return metricsAnswer(view);
    case 'copies':
      return json(200, data);
    case 'events':
      return {status: 200, type: 'application/json', body: `[${records.join(',')}]\n`};
  }
}

export function metricsAnswer(view: DaemonView | null): Answer {
  return {status: 200, type: 'text/plain', body: metricsText(view)};
}

/** The answer to a token or a command while no daemon answers. */
export const unheard = fault(503, 'the daemon does not answer');

function refusal(read: Read, sentence: string, state: string): Answer {
  if (read.kind === 'metrics') return metricsAnswer(null);
  return isCheck(read) ? word(503, state) : fault(503, sentence);
}
