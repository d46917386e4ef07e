/**
 * Answers the health check of a service. The daemon's answer counts. If it has none, or not soon,
 * its list of healthy services does, which this process reads without the gate.
 */

import type {ServingList} from '../../../base/common/serving.ts';
import {word} from '../answers.ts';
import type {Answer} from '../messages.ts';
import {Deadline} from '../../../base/host/deadline.ts';

/** Well below the interval of a load balancer, which is also its timeout. */
const patienceMs = 100;
const noAnswers = ['DOWN\n', 'STALLED\n', 'UNKNOWN\n'];

export async function checkService(
  name: string,
  asked: Promise<Answer>,
  serving: () => ServingList,
): Promise<Answer> {
  const listed = (): Answer | null => {
    const entry = serving().services.find(({service}) => service === name);
    return entry !== undefined && performance.now() < entry.untilMs ? word(200, entry.word) : null;
  };
  const answer = (await Deadline.in(patienceMs).race(asked)) ?? listed() ?? (await asked);
  return noAnswers.includes(answer.body) ? (listed() ?? answer) : answer;
}
