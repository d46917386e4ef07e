/**
 * `ha hb` shows the heartbeat links. (`ha hb -s`, `-a` and `-r` are OpenHA's command of the same
 * name, which is in ../openha/hb.ts.)
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {blank, faded} from '../../operator/status/lines.ts';
import {links} from '../../operator/status/links.ts';
import {aged} from '../../operator/status/model.ts';
import {staleLines} from '../../operator/status/overview.ts';
import {askView} from '../ask-daemon/ask.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {printJson, printLines} from '../terminal/print.ts';

export async function hb(invocation: Invocation): Promise<number> {
  const medium = invocation.flags['reset'];
  if (typeof medium === 'string')
    return (await import('./node.ts')).resetMedium(invocation, medium);
  const seen = await askView(invocation, null);
  if (typeof seen === 'number') return seen;
  const {view, stale} = seen;
  if (invocation.flags['json'] === true) {
    const {cluster, node, at} = view;
    printJson(invocation.world, {cluster, node, at, stale, links: view.media});
  } else if (stale === null) printLines(invocation.world, links(view));
  else {
    const known = links(aged(view, stale.ageMs));
    printLines(invocation.world, [...staleLines(stale), blank, ...faded(known)]);
  }
  return stale === null ? exitCodes.done : exitCodes.unreachable;
}
