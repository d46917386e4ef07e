/**
 * Runs the configured commands before and after a snapshot, for example to pause and resume a
 * database's writes. The second command always runs, even if the snapshot failed or the sync was
 * cancelled.
 */

import {call, commandLine, Deadline, failed, refused, sentence, succeeded} from '../kit.ts';
import type {Untimed} from '../kit.ts';
import type {PlaceJob} from './place.ts';

interface FreezeJob extends PlaceJob {
  readonly resource: PlaceJob['resource'] & {
    readonly before: readonly string[] | null;
    readonly after: readonly string[] | null;
  };
}

/**
 * Time limit in ms for each of the commands `presnap_trigger` and `postsnap_trigger`, which run
 * before and after a snapshot. The application might be unable to write for as long as such a
 * command runs.
 */
const triggerMsMax = 60_000;

/**
 * Takes a snapshot by calling `take`, and runs the configured commands before and after it. Returns
 * null if the snapshot and both commands succeeded, otherwise the failure.
 *
 * The callback `take` must return an error message, or null on success.
 */
export async function betweenTriggers(
  job: FreezeJob,
  take: () => Promise<string | null>,
): Promise<Untimed | null> {
  const {before, after} = job.resource;
  const stopped = before === null ? null : await trigger(job, 'presnap_trigger', before);
  const fault = stopped ?? (await take());
  const thaw = {...job, context: {...job.context, signal: new AbortController().signal}};
  const late = after === null ? null : await trigger(thaw, 'postsnap_trigger', after);
  if (fault !== null) return refused(late === null ? fault : `${fault}; ${late}`);
  return late === null ? null : failed(late);
}

/** Runs one of the configured commands. Returns null if the command exited with 0. */
async function trigger(
  {host, resource, context}: PlaceJob,
  key: string,
  argv: readonly string[],
): Promise<string | null> {
  const within = {...context, deadline: Deadline.in(triggerMsMax)};
  const result = await call({host, resource, context: within, action: 'run', name: 'snap', argv});
  if (succeeded(result)) return null;
  const program = `${key} ${commandLine(argv.slice(0, 1))}`;
  return sentence(program, result);
}
