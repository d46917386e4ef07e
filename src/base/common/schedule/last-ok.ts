import type {JobRun} from './types.ts';

/** When the last run began that has succeeded. Null if none is known. */
export function lastOkMs(last: JobRun | null | undefined): number | null {
  return last?.ok === true ? last.begunMs : (last?.okMs ?? null);
}
