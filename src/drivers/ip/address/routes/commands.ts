/**
 * Sets and removes one route or rule with ip(8), which knows the names of tables and realms. Both
 * can be repeated: the kernel itself says whether exactly this one is there.
 */

import {run, type RunResult} from '../../../../base/host/run.ts';
import {lastLine} from '../../../../base/host/output.ts';
import type {Routing} from '../config/routes.ts';

/** The protocol that marks what ha has set, so that it never removes an equal one of the host. */
const ownMark = '104';
/** What keepalived leaves when it is killed after an import goes with the address, too. */
const keepalivedMark = '18';
const commandMs = 5_000;
/** A removal takes the first rule that has the words, which may be a narrower one. */
const equalRulesMax = 16;
const goneAnswers = /No such (?:process|file|device)|does not exist|Cannot find device/;

export const textOf = ({kind, family, words}: Routing): string =>
  `IPv${family} ${kind} ${words.join(' ')}`;

export function commandOf(
  {kind, family, words}: Routing,
  action: 'start' | 'stop',
  mark = ownMark,
): readonly string[] {
  // `replace` would take the host's own route to that destination away for good.
  const verb = action === 'stop' ? 'del' : kind === 'route' ? 'prepend' : 'add';
  const word = kind === 'route' ? 'proto' : 'protocol';
  const marked = words.includes(word) ? [] : [word, mark];
  const at = words.includes('nexthop') ? words.indexOf('nexthop') : words.length;
  return ['ip', `-${family}`, kind, verb, ...words.toSpliced(at, 0, ...marked)];
}

export type Log = (line: string) => void;

/** Returns why it is not there, or null. */
export async function set(one: Routing, log: Log): Promise<string | null> {
  const result = await change(commandOf(one, 'start'), log);
  return result.code === 0 || result.stderr.includes('File exists') ? null : faultOf(result);
}

/** Returns false if ip(8) gave no answer, so that it may still be there. */
export async function remove(one: Routing, log: Log): Promise<boolean> {
  for (const mark of [ownMark, keepalivedMark]) {
    const argv = commandOf(one, 'stop', mark);
    let result = await change(argv, log);
    for (let count = 1; one.kind === 'rule' && count < equalRulesMax; count += 1) {
      if (result.code !== 0) break;
      result = await change(argv, log);
    }
    if (result.code === 0 || goneAnswers.test(result.stderr)) continue;
    log(`${argv.join(' ')}: ${faultOf(result)}`);
    if (result.kind !== 'exited') return false;
  }
  return true;
}

async function change(argv: readonly string[], log: Log): Promise<RunResult> {
  const result = await run({argv, deadlineMs: commandMs});
  if (result.code === 0) log(argv.join(' '));
  return result;
}

function faultOf({kind, stderr, fault}: RunResult): string {
  return (kind === 'exited' ? lastLine(stderr) : fault) || `ip: ${kind}`;
}
