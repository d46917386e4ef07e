/**
 * Reads the reason and the duration of a freeze from the flags, and adds the name of the operator.
 */

import type {FreezeInfo} from '../../state/saved-state.ts';
import {parseDuration} from '../../base/common/duration.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {limits} from '../../base/common/limit-table.ts';

/** Maximum length of the reason for a freeze. */
const whyCharsMax = limits.running.whyChars.most;

/**
 * Builds the freeze request from `--for` and `--why`. Returns an exit code if `--for` is invalid.
 * Despite its name, the request's `untilMs` is a duration. Each daemon adds it to its own clock to
 * get the end of the freeze.
 */
export function freezeInfo(invocation: Invocation, by: string): FreezeInfo | number {
  const {flags, command, world} = invocation;
  const span = flags['for'];
  const why = flags['why'];
  const forMs = typeof span === 'string' ? parseDuration(span) : null;
  if (typeof span === 'string' && (forMs === null || forMs === 0)) {
    return misuse(world, command, `--for must be a duration such as 30m or 2h, but is "${span}"`);
  }
  if (typeof why === 'string' && why.length > whyCharsMax) {
    world.stderr.write(
      `ha: --why is too long: only the first ${whyCharsMax} characters are kept\n`,
    );
  }
  const nowMs = world.wallMs();
  return {
    by,
    why: typeof why === 'string' ? why.slice(0, whyCharsMax) : '',
    since: new Date(nowMs).toISOString(),
    untilMs: forMs,
    until: forMs === null ? null : new Date(nowMs + forMs).toISOString(),
  };
}
