/**
 * Puts files in force on every node or on none. `ha apply` uses it for the files as they are, and
 * other commands for their edits.
 */

import {randomBytes} from 'node:crypto';
import {pieceCharsMax, whatCharsMax} from '../../operator/control/apply-types.ts';
import type {ApplyReport, Edits, WrittenFile} from '../../operator/control/apply-types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {printable, printableLines} from '../../operator/status/text.ts';
import {ask, explainFailure, type Question} from '../ask-daemon/ask.ts';
import {confirm} from '../ask-daemon/confirm.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {printJson} from '../terminal/print.ts';
import {outcomeText, previewText} from './report-text.ts';
import {encodeEditOf} from '../../config/io/encode-edit.ts';

/**
 * Edits on top of the files of this node. They reach no configuration directory unless every node
 * accepts them. Paths are relative to the configuration directory.
 */
export interface Change {
  /** What the change does, for `ha config history`. Empty: the names of the changed files. */
  readonly what: string;
  /** The node whose files count, if it is another one. No edits travel to it. */
  readonly node?: NodeName | null;
  /** Null removes a file or a folder. `secret.key` travels only if it is named here. */
  readonly write?: ReadonlyMap<string, WrittenFile | null>;
  /** Renames files and folders, before `write`. */
  readonly move?: ReadonlyMap<string, string>;
  /** Takes the files of this generation instead; 0 for the previous one. */
  readonly back?: number;
  /** True if the command has already asked about the protection that is lost. */
  readonly areLossesAgreed?: true;
}

export interface Answer {
  readonly exit: number;
  readonly report: ApplyReport;
}

/** Longer than all steps of a change together, each of which has its own deadline. */
const silenceMs = 600_000;

/** Prints and asks, and obeys `--dry-run`, `--json`, `--yes` and `--force`. */
export async function applyChange(invocation: Invocation, change: Change): Promise<number> {
  const {world, flags} = invocation;
  const isJson = flags['json'] === true;
  const asks = world.canAsk && !isJson && change.areLossesAgreed !== true;
  let answer = await send(invocation, change, flags['yes'] === true ? 'yes' : asks ? 'ask' : null);
  if (typeof answer === 'number') return answer;
  if (!isJson) world.stdout.write(previewText(answer.report));
  if (answer.report.result === 'unconfirmed') {
    const {services, losses = []} = answer.report;
    const dangers = services.filter((one) => one.isDangerous);
    const lines = [...dangers.map(({service, text}) => `${service}: ${text}`), ...losses];
    const warning = printable(lines.join('. '));
    if ((await confirm(invocation, {flag: 'yes', warning})) === null) {
      answer = await send(invocation, change, answer.report.digest);
      if (typeof answer === 'number') return answer;
    } else if (!isJson) return answer.exit;
  }
  const {exit, report} = answer;
  if (isJson) printJson(world, report);
  else (exit === exitCodes.done ? world.stdout : world.stderr).write(outcomeText(report));
  return exit;
}

/** Lets all nodes check the change, without making it. Prints only why there is no answer. */
export function tryChange(invocation: Invocation, change: Change): Promise<Answer | number> {
  const flags = {...invocation.flags, 'dry-run': true};
  return send({...invocation, flags}, change, invocation.flags['yes'] === true ? 'yes' : null);
}

async function send(
  invocation: Invocation,
  {what, write = new Map(), move = new Map(), back, node = null}: Change,
  agreed: string | null,
): Promise<Answer | number> {
  const {flags} = invocation;
  const change = randomBytes(8).toString('hex');
  const edits = await editsOf(invocation.paths.conf, {write, move});
  if (typeof edits === 'string') {
    invocation.world.stderr.write(`ha: ${printable(edits)}\n`);
    if (flags['json'] === true) printJson(invocation.world, {result: 'refused', error: edits});
    return exitCodes.configuration;
  }
  const text =
    write.size + move.size === 0 ? '' : Buffer.from(JSON.stringify(edits)).toString('base64');
  const pieces = Math.ceil(text.length / pieceCharsMax);
  for (let at = 0; at < text.length; at += pieceCharsMax) {
    const piece = text.slice(at, at + pieceCharsMax);
    const sent = await askFor(invocation, {op: 'apply-edits', node: null, change, piece});
    if (typeof sent === 'number') return sent;
  }
  const answer = await askFor(invocation, {
    op: 'apply',
    node,
    change,
    pieces,
    what: what === '' ? null : printable(what).slice(0, whatCharsMax),
    back: back ?? null,
    dryRun: flags['dry-run'] === true,
    force: flags['force'] === true,
    agreed,
  });
  return typeof answer === 'number'
    ? answer
    : {exit: answer.exit, report: answer.data as ApplyReport};
}

/** Returns the edits with the stored bytes of each comment, or why those would be damaged. */
async function editsOf(
  conf: string,
  {write, move}: Required<Pick<Change, 'write' | 'move'>>,
): Promise<Edits | string> {
  const files = new Map(write);
  for (const [path, file] of write) {
    if (file === null || !('text' in file) || !file.text.includes('\uFFFD')) continue;
    const {text, ...rest} = file;
    const [stored = path] = [...move].find(([, to]) => to === path) ?? [];
    const bytes = await encodeEditOf(`${conf}/${stored}`, text);
    if (!bytes.ok) return bytes.error;
    files.set(path, {...rest, base64: bytes.value.toString('base64')});
  }
  return {move: [...move], write: [...files]};
}

/** Returns the answer of the daemon. If there is none, prints why and returns the exit code. */
export async function askFor(
  invocation: Invocation,
  question: Question,
): Promise<{readonly exit: number; readonly data: unknown} | number> {
  const {world, flags} = invocation;
  const answer = await ask(invocation, question, {
    silenceMs: question.op === 'apply' ? silenceMs : 60_000,
  });
  if (!answer.ok) return explainFailure(invocation, answer.error);
  const {exit, text, data} = answer.value;
  if (exit === exitCodes.done || data !== null) return {exit, data};
  world.stderr.write(`ha: ${printableLines(text)}\n`);
  if (flags['json'] === true) printJson(world, {result: 'refused', error: text});
  return exit;
}
