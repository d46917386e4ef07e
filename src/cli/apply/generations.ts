/** `ha config history`, `ha config diff [N [M]]` and `ha config rollback [N]`. */

import type {Comparison, GenerationView} from '../../operator/control/apply-types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {printJson} from '../terminal/print.ts';
import {applyChange, askFor} from './apply-change.ts';
import {fileLines, toText} from './report-text.ts';

/** How many numbers each action takes at most. */
const numbersMax: Readonly<Record<string, number>> = {history: 0, rollback: 1, diff: 2};

export async function generations(invocation: Invocation): Promise<number> {
  const {world, command, operands, flags} = invocation;
  const [action = '', ...words] = operands;
  const extra = words[numbersMax[action]!];
  if (extra !== undefined) return misuse(world, command, `extra operand "${extra}"`);
  const wrong = words.find((word) => !/^[1-9]\d{0,14}$/.test(word));
  if (wrong !== undefined) {
    return misuse(world, command, `expected a version number, found "${wrong}"`);
  }
  const numbers = words.map(Number);
  if (action === 'rollback') {
    const what = typeof flags['why'] === 'string' ? flags['why'] : '';
    return applyChange(invocation, {what, back: numbers[0] ?? 0});
  }
  const between = {from: numbers.at(-2) ?? null, to: numbers.at(-1) ?? null};
  const answer = await askFor(
    invocation,
    action === 'history'
      ? {op: 'config-history', node: null}
      : {op: 'config-diff', node: null, ...between},
  );
  if (typeof answer === 'number') return answer;
  if (flags['json'] === true) printJson(world, answer.data);
  else if (action === 'history')
    world.stdout.write(toText(historyLines(answer.data as GenerationView[])));
  else world.stdout.write(toText((answer.data as Comparison[]).flatMap(comparisonLines)));
  return exitCodes.done;
}

function historyLines(all: readonly GenerationView[]): readonly string[] {
  if (all.length === 0) {
    return [
      'there is no configuration version yet, because the nodes have never had identical ' +
        'files. To create the first one, run: ha apply',
    ];
  }
  const rows = all.map(({number, at, author, node, what}) => [
    String(number),
    at.slice(0, 19).replace('T', ' '),
    `${author} on ${node}`,
    what,
  ]);
  const table = [['VERSION', 'TIME (UTC)', 'AUTHOR', 'WHAT'], ...rows];
  const widths = table[0]!.map((_, at) => Math.max(...table.map((row) => row[at]!.length)));
  return table.map((row) =>
    row
      .map((cell, at) => cell.padEnd(widths[at]!))
      .join('  ')
      .trimEnd(),
  );
}

function comparisonLines({from, to, files, fault}: Comparison): readonly string[] {
  if (fault !== undefined) return [`${to} cannot be compared with ${from}: ${fault}`];
  if (files.length === 0) return [`${to} has the same files as ${from}`];
  return [`from ${from} to ${to}:`, ...files.flatMap(fileLines).map((line) => `  ${line}`)];
}
