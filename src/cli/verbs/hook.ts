/**
 * `ha hook SOURCE EVENT ...` is called by devd, udev or another system program when an event
 * happens. It tells the daemon to check the affected resources again, and returns at once. If the
 * daemon is down, nothing is lost, because the daemon checks all resources when it starts.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {hintCharsMax, hintSources} from '../../base/common/hint.ts';
import {nearest} from '../../config/read/nearest.ts';
import {printable} from '../../operator/status/text.ts';
import {ask, explainFailure} from '../ask-daemon/ask.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';

/**
 * How long to wait for the daemon's answer, ms. The limit is short, because devd and udev wait
 * until this program has exited.
 */
const silenceMs = 1_000;

export async function hook(invocation: Invocation): Promise<number> {
  const {world, operands, command} = invocation;
  const [word = '', ...words] = operands;
  if (word === 'install' || word === 'uninstall') {
    const {installHooks} = await import('../hook/install-hooks.ts');
    return installHooks(invocation, word);
  }
  const source = hintSources.find((one) => one === word);
  if (source === undefined) {
    const known = [...hintSources, 'install', 'uninstall'];
    const near = nearest(word, known);
    const hint = near === null ? '' : `. Did you mean "${near}"?`;
    return misuse(world, command, `expected one of ${known.join(', ')}, found "${word}"${hint}`);
  }
  if (words.length === 0)
    return misuse(world, command, `the name of the event is missing after "${word}"`);
  // DRBD passes the name of the resource to its handlers in the environment.
  const disk = words[1] ?? world.env['DRBD_RESOURCE'];
  if (source === 'drbd' && words[0] === 'fence-peer') {
    const {fencePeer} = await import('../hook/fence-peer.ts');
    return fencePeer(invocation, disk ?? '');
  }
  if (source === 'drbd' && words.length === 1 && disk !== undefined) words.push(disk);
  const hint = {source, words: words.map((one) => printable(one).slice(0, hintCharsMax))};
  const answer = await ask(invocation, {op: 'hint', node: null, hint}, {silenceMs});
  if (!answer.ok) return explainFailure(invocation, answer.error);
  const {exit, text} = answer.value;
  (exit === exitCodes.done ? world.stdout : world.stderr).write(`${printable(text)}\n`);
  return exit;
}
