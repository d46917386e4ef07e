/** Why the daemon does not start or does not accept a configuration. */

import type {HaError} from '../../base/common/result.ts';

export interface StartFailure {
  readonly exit: number;
  /** The lines for the person who started the daemon or ordered the reload. */
  readonly lines: readonly string[];
}

/** What to do if a file of this daemon's code is missing. */
export const upgradeRemedy = [
  'If understudy was upgraded while this daemon ran, run "ha daemon stop --keep" and start ' +
    'it again. The services keep running.',
  'Otherwise, reinstall understudy.',
];

/** Builds the lines from the message, the code and the hint. */
export function failure(exit: number, error: HaError): StartFailure {
  const first = `${error.message} (${error.code})`;
  return {exit, lines: error.hint === undefined ? [first] : [first, error.hint]};
}
