/** Builds the alarm for configuration files that have errors, or that the daemon does not use. */

import {alarmOf} from '../../base/common/problem-codes.ts';
import type {AlarmView} from '../../state/view.ts';

export interface FilesState {
  /** The first error in the files on disk, with its line. Null if they have no errors. */
  readonly refusal: string | null;
  /**
   * Normally null. If the daemon had to start with the last accepted configuration, because the
   * files on disk had errors, this is the time when that configuration was accepted.
   */
  readonly formerAt: string | null;
  /** True if the current configuration is stored for the next start. */
  readonly isKept: boolean;
}

export type FilesAlarm = Omit<AlarmView, 'ageMs'>;

/** Maximum length of the error text, because it is shown in the first line of the status. */
const refusalCharsMax = 160;

export function filesAlarm({refusal, formerAt, isKept}: FilesState): FilesAlarm | null {
  const short =
    refusal === null || refusal.length <= refusalCharsMax
      ? refusal
      : `${refusal.slice(0, refusalCharsMax - 3)}...`;
  if (formerAt !== null) {
    const text = `this daemon uses the configuration files accepted on ${dateOf(formerAt)}`;
    const why =
      short === null
        ? ', although the files on disk are correct now'
        : `, because the files on disk have an error: ${short}`;
    return alarmOf('CONFIG_FORMER', `${text}${why}`, remedies.slice(short === null ? 1 : 0));
  }
  if (short === null) return null;
  const text = isKept
    ? 'the configuration files on disk have an error, so after a restart this daemon would ' +
      `use the files that it last accepted. The error: ${short}`
    : `the next start of this daemon would fail: ${short}`;
  return alarmOf('CONFIG_REFUSED', text, remedies);
}

const remedies = ['ha check', 'ha daemon reload'];

/** Formats a time as `2026-12-22 04:10 UTC`. */
export function dateOf(at: string): string {
  return `${at.slice(0, 16).replace('T', ' ')} UTC`;
}
