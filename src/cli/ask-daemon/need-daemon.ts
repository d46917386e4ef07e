/**
 * Guards commands that need a running daemon. If only a saved status could be read, prints an error
 * and how to start the daemon.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import type {SeenView} from '../terminal/seen-view.ts';
import type {Invocation} from '../command-line/invocation.ts';

export function needDaemon(
  {world}: Pick<Invocation, 'world'>,
  seen: SeenView | number,
): DaemonView | number {
  if (typeof seen === 'number') return seen;
  if (seen.stale === null) return seen.view;
  world.stderr.write(`ha: ${printable(seen.stale.why)} Nothing was done.\n`);
  for (const command of seen.stale.commands) world.stderr.write(`   -> ${command}\n`);
  return exitCodes.unreachable;
}
