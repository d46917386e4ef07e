/** Runs a pipeline whose processes may be on different nodes, such as a sender and its receiver. */

import {joint, type Joint, type JointEnd} from '../../base/host/pipeline.ts';
import {callAt, type Place, type PlaceJob} from './place.ts';
import type {Ran} from '../kit.ts';

export interface Stage {
  readonly name: string;
  readonly place: Place;
  readonly argv: readonly string[];
}

/**
 * Returns the pipeline stage that limits a transfer to `bandwidth` KB/s. Returns no stage for 0,
 * which means no limit.
 */
export function slowStage(bandwidth: number): readonly Stage[] {
  const argv = ['mbuffer', '-q', '-m', '16M', '-R', `${bandwidth}k`];
  return bandwidth > 0 ? [{name: 'mbuffer', place: null, argv}] : [];
}

/**
 * Starts the processes in the order of `stages`: the receiver first, the sender last. Waits until
 * all of them have ended. If one can not be started, those after it are not started either.
 * `onComplaint` gets the standard error output of the sender.
 */
export async function runJoined(
  job: PlaceJob,
  stages: readonly Stage[],
  onComplaint: (text: string) => void,
): Promise<readonly Ran[]> {
  const running: Promise<Ran>[] = [];
  let to: (Joint & JointEnd) | undefined;
  for (const [index, {place, argv}] of stages.entries()) {
    const reads = index < stages.length - 1;
    const own = joint({reads, ...(to === undefined ? {} : {to}), ...(reads ? {} : {onComplaint})});
    const result = callAt(job, place, {argv, startChild: own.startChild});
    running.push(result);
    const early = await Promise.race([own.ready, result]);
    // Close the daemon's own write end of the pipe. Otherwise the process that reads from the pipe
    // would never see the end of its input if the writing process failed to start.
    to?.close();
    if (early !== undefined) break;
    to = own;
  }
  return Promise.all(running);
}
