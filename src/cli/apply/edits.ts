/** What the commands have in common that change the files of all nodes. */

import type {Refusal} from '../../config/edit/services.ts';
import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {isPresent} from '../../operator/status/model.ts';
import {printable} from '../../operator/status/text.ts';
import {ask, askView, viewOf} from '../ask-daemon/ask.ts';
import {needDaemon} from '../ask-daemon/need-daemon.ts';
import type {Invocation} from '../command-line/invocation.ts';
import type {Flags} from '../command-line/parse.ts';
import {printJson} from '../terminal/print.ts';
import type {Answer} from './apply-change.ts';
import {outcomeText, previewText} from './report-text.ts';

export function refuse(
  {world, flags}: Invocation,
  {message, hint}: Refusal,
  exit: number = exitCodes.configuration,
): number {
  if (flags['json'] === true) printJson(world, {exit, text: message, hint});
  else world.stderr.write(`ha: ${printable(message)}\n${printable(hint)}\n`);
  return exit;
}

/** Prints a line for people. With `--json` it goes to stderr. */
export function say({world, flags}: Invocation, text: string): void {
  (flags['json'] === true ? world.stderr : world.stdout).write(`${printable(text)}\n`);
}

export function withFlags(invocation: Invocation, flags: Flags): Invocation {
  return {...invocation, flags: {...invocation.flags, ...flags}};
}

/** Prints the result of `tryChange`, and returns its exit code. */
export function tellTrial({world, flags}: Invocation, {exit, report}: Answer): number {
  if (flags['json'] === true) printJson(world, report);
  else {
    world.stdout.write(previewText(report));
    (exit === exitCodes.done ? world.stdout : world.stderr).write(outcomeText(report));
  }
  return exit;
}

/** Runs one step of a command, and prints its output only if it fails. */
export async function quietly(
  invocation: Invocation,
  step: (quiet: Invocation) => Promise<number>,
): Promise<number> {
  const {world} = invocation;
  const held: string[] = [];
  const {columns, rows} = world.stdout;
  const stdout = {columns, rows, isTerminal: false, write: (text: string) => void held.push(text)};
  const exit = await step({...invocation, world: {...world, stdout}});
  if (exit !== exitCodes.done) world.stdout.write(held.join(''));
  return exit;
}

export async function liveView(invocation: Invocation): Promise<DaemonView | number> {
  return await needDaemon(invocation, () => askView(invocation, null));
}

/**
 * True if a daemon runs here, and hears all other nodes. `ha invite`
 * and `ha witness use` also work otherwise, and then change only the files of this node.
 */
export async function reachesAll(invocation: Invocation): Promise<boolean> {
  const answer = await ask(invocation, {op: 'view', node: null});
  const view = answer.ok ? viewOf(answer.value) : null;
  return view?.nodes.every((node) => node.local || isPresent(node)) ?? false;
}

/** The new texts in the form that `applyChange` takes. */
export function writesOf(texts: ReadonlyMap<string, string>): Map<string, {text: string} | null> {
  return new Map([...texts].map(([file, text]) => [file, {text}]));
}
