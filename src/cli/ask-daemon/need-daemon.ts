/**
 * Guards commands that need a running daemon. If only a saved status could be read, prints an error
 * and how to start the daemon.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import type {SeenView} from '../terminal/seen-view.ts';
import type {Invocation} from '../command-line/invocation.ts';

/** How long after `ha daemon stop --keep` a command waits for the next daemon. */
const restartMs = 5_000;
const pollMs = 100;

/**
 * Returns the status that `look` gets from the running daemon, or an exit code. A package upgrade
 * replaces the daemon within seconds, so a command that arrives in that gap waits for the new one.
 */
export async function needDaemon(
  {world}: Pick<Invocation, 'world'>,
  look: () => Promise<SeenView | number>,
): Promise<DaemonView | number> {
  let seen = await look();
  for (let waitedMs = 0; waitedMs < restartMs && isRestarting(seen); waitedMs += pollMs) {
    await new Promise((resolve) => setTimeout(resolve, pollMs));
    seen = await look();
  }
  if (typeof seen === 'number') return seen;
  if (seen.stale === null) return seen.view;
  world.stderr.write(`ha: ${printable(seen.stale.why)} Nothing was done.\n`);
  for (const command of seen.stale.commands) world.stderr.write(`   -> ${command}\n`);
  return exitCodes.unreachable;
}

function isRestarting(seen: SeenView | number): boolean {
  if (typeof seen === 'number' || seen.stale === null || seen.stale.ageMs > restartMs) return false;
  return seen.view.nodes.some(({name, keeping}) => name === seen.view.node && keeping);
}
