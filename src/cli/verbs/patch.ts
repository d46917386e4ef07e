/**
 * `ha patch`. The daemons do the work, so this only gives the order and watches. It asks again and
 * again instead of keeping a connection, because the command may restart the daemon that it asks.
 */

import {statSync} from 'node:fs';
import {setTimeout as sleep} from 'node:timers/promises';
import type {PatchRequest} from '../../operator/control/parse-patch.ts';
import {formatDuration, parseDuration} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {
  commandCharsMax,
  holderOf,
  isOpen,
  patchActions,
  patchMsMax,
} from '../../base/common/patch.ts';
import {patchText, stateOf} from '../../base/common/patch.ts';
import type {Patch, PatchOrder, PatchReport} from '../../base/common/patch.ts';
import {printableLines} from '../../operator/status/text.ts';
import {ask, explainFailure, nodeFlag} from '../ask-daemon/ask.ts';
import {limitOf, patienceOf, type Patience} from '../ask-daemon/wait-options.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {pathsOf} from '../terminal/paths.ts';
import {printJson} from '../terminal/print.ts';

type Wish = Extract<PatchRequest, {readonly op: 'patch'}>;
type Plan = readonly {readonly node: string; readonly services: readonly string[]}[];

const defaultsMs = {'timeout': 3_600_000, 'ready-timeout': 1_800_000};
const lookMs = 500;
/** An order may ask all nodes twice, and the one whose turn it is. */
const silenceMs = 30_000;

const exits = {
  done: exitCodes.done,
  running: exitCodes.running,
  stopped: exitCodes.failed,
  aborted: exitCodes.failed,
};

export async function patch(typed: Invocation): Promise<number> {
  const {world, flags} = typed;
  // Here `--run` is the command, and not the directory of the socket.
  const invocation = {...typed, paths: pathsOf(world, {...flags, run: undefined})};
  const wish = wishOf(invocation);
  if (typeof wish === 'string') return misuse(world, typed.command, wish);
  const patience = patienceOf(invocation);
  if (typeof patience === 'number') return patience;
  const node = nodeFlag(invocation);
  if (node !== null && wish.action !== 'show') {
    return misuse(
      world,
      typed.command,
      'a patch applies to all nodes, so --node can only be used to show its progress',
    );
  }
  const answer = await ask(invocation, {...wish, node}, {silenceMs});
  if (!answer.ok) return explainFailure(invocation, answer.error);
  const {exit, text, data} = answer.value;
  if (text !== '') world.stderr.write(`ha: ${printableLines(text)}\n`);
  if (exit !== exitCodes.done) {
    if (flags['json'] === true) printJson(world, {exit, text});
    return exit;
  }
  if (wish.action === 'plan') return printPlan(invocation, wish.order, data as Plan);
  const isWatched = wish.action === 'show' ? flags['wait'] !== undefined : patience.wait;
  const first = data as PatchReport;
  const last = isWatched ? await follow(invocation, first, patience) : first;
  if (flags['json'] === true) printJson(world, reportJson(last));
  else world.stdout.write(`${printableLines(reportLines(last).join('\n'))}\n`);
  if (last.patch === null || wish.action === 'abort') return exitCodes.done;
  return exits[stateOf(last.patch)];
}

/** Returns what is wrong with the command line as text. */
function wishOf({flags, operands: [word]}: Invocation): Wish | string {
  const command = flags['run'];
  if (typeof command !== 'string') {
    const own = ['reboot', 'dry-run', 'yes', ...Object.keys(defaultsMs)];
    const stray = own.find((name) => flags[name] !== undefined);
    if (stray !== undefined) return `--${stray} needs --run COMMAND`;
    const action = word === undefined ? 'show' : patchActions.find((one) => one === word);
    if (action === undefined) return `expected ${patchActions.join(', ')}, found "${word}"`;
    return {op: 'patch', action};
  }
  if (word !== undefined) return `extra operand "${word}"; put the command in quotes`;
  if (command.trim() === '' || command.length > commandCharsMax || /\p{Cc}/u.test(command)) {
    return (
      `--run needs one line of at most ${commandCharsMax} characters; put longer commands ` +
      'into a script'
    );
  }
  if (isDirectory(command))
    return 'for ha patch, --run is the command to run; set the socket directory with HA_RUN';
  const [commandMs, readyMs] = Object.entries(defaultsMs).map(([name, otherwise]) => {
    const text = flags[name];
    const spanMs = typeof text === 'string' ? Math.round(parseDuration(text) ?? 0) : otherwise;
    if (spanMs >= 1 && spanMs <= patchMsMax) return spanMs;
    return `--${name} must be a duration such as 20m, at most 24h, but is "${String(text)}"`;
  }) as [number | string, number | string];
  if (typeof commandMs === 'string') return commandMs;
  if (typeof readyMs === 'string') return readyMs;
  const consent = flags['yes'] === true && {acceptsLoss: true};
  const order = {command, reboot: flags['reboot'] === true, commandMs, readyMs, ...consent};
  return {op: 'patch', action: flags['dry-run'] === true ? 'plan' : 'start', order};
}

function isDirectory(path: string): boolean {
  try {
    return path.includes('/') && statSync(path).isDirectory();
  } catch {
    return false;
  }
}

/** Prints each new step, and returns the last report of this patch. */
async function follow(
  invocation: Invocation,
  first: PatchReport,
  patience: Patience,
): Promise<PatchReport> {
  const {world, flags} = invocation;
  const interrupt = new AbortController();
  const release = world.onInterrupt(() => interrupt.abort());
  const signal = limitOf(patience, interrupt.signal);
  const show = {op: 'patch', action: 'show', node: nodeFlag(invocation)} as const;
  let last = first;
  let said = '';
  let heardMs = performance.now();
  while (last.patch !== null && stateOf(last.patch) === 'running' && !signal.aborted) {
    const line = patchText(last.patch, last.waiting);
    if (line !== said && flags['json'] !== true) world.stdout.write(`${printableLines(line)}\n`);
    said = line;
    await sleep(lookMs);
    const answer = await ask(invocation, show, {signal});
    const isAnswered = answer.ok && answer.value.exit === exitCodes.done;
    const report = isAnswered ? (answer.value.data as PatchReport) : null;
    if (report?.patch) {
      if (report.patch.id !== last.patch.id) {
        world.stderr.write('ha: another patch has replaced this one. To see it, run: ha patch\n');
        last = {patch: {...last.patch, isAborted: true}, waiting: ''};
        break;
      }
      [last, heardMs] = [report, performance.now()];
    } else if (performance.now() - heardMs > last.patch.order.readyMs) {
      world.stderr.write(
        'ha: the daemon is not responding. This is the last state that it reported:\n',
      );
      break;
    }
  }
  release();
  return last;
}

function reportLines({patch: one, waiting}: PatchReport): readonly string[] {
  if (one === null) return ['no patch has been started. To start one, run: ha patch --run COMMAND'];
  const {order, nodes, turn, stop} = one;
  const width = Math.max(...nodes.map((node) => node.length));
  const now = stateOf(one) === 'running' ? one.step : `${stateOf(one)} at the step ${one.step}`;
  const placeOf = (at: number): string => (at < turn ? 'done' : at > turn ? 'not begun' : now);
  return [
    patchText(one, waiting),
    ...(stop?.lines ?? []).map((line) => `  | ${line}`),
    '',
    `command: ${order.command}${order.reboot ? '   (then a reboot)' : ''}`,
    `ordered by ${one.by} at ${one.since}`,
    ...nodes.map((node, at) => `  ${node.padEnd(width)}  ${placeOf(at)}`),
    ...waysOn(one),
  ];
}

function waysOn(one: Patch): readonly string[] {
  const node = holderOf(one);
  if (stateOf(one) === 'running')
    return ['', 'The patch continues in the background. To follow it, run: ha patch --wait'];
  if (stateOf(one) === 'aborted' && one.step !== 'wait' && one.step !== 'ready') {
    const run = one.step === 'run' ? ' A command that is still running is not interrupted.' : '';
    return [
      '',
      `${node} may still be drained.${run} When the node is healthy, run: ha undrain ${node}`,
    ];
  }
  if (!isOpen(one)) return [];
  const isCommand = one.stop?.reason === 'command';
  const again = isCommand ? `run the command on ${node} again` : 'try this step again';
  return [
    '',
    'Fix the cause, then run one of these commands:',
    `  ha patch continue   ${again}, and continue`,
    ...(isCommand
      ? [`  ha patch skip       continue, if you have finished the work on ${node} by hand`]
      : []),
    '  ha patch abort      cancel the patch for the remaining nodes',
    ...(one.step === 'wait' || one.step === 'ready'
      ? []
      : [`If a service is down and ${node} is able to run it, run: ha undrain ${node}`]),
  ];
}

function reportJson({patch: one, waiting}: PatchReport): unknown {
  if (one === null) return {state: 'none'};
  const {order, by, since, nodes, turn, step, stop} = one;
  const state = stateOf(one);
  const place = state === 'done' ? {node: null, step: null} : {node: holderOf(one), step};
  const summary = patchText(one, waiting);
  return {state, summary, ...order, by, since, nodes, done: nodes.slice(0, turn), ...place, stop};
}

function printPlan({world, flags}: Invocation, order: PatchOrder, plan: Plan): number {
  if (flags['json'] === true) {
    printJson(world, {state: 'planned', ...order, nodes: plan.map(({node}) => node)});
    return exitCodes.done;
  }
  const lines = [
    'Nothing was done. The nodes would be patched in this order:',
    ...plan.map(({node, services}, at) => {
      return `  ${at + 1}. ${node}, which now runs ${services.join(', ') || 'no service'}`;
    }),
    'Each node waits until the others are ready, is drained, and runs this command as root:',
    `  ${order.command}   (at most ${formatDuration(order.commandMs)})`,
    `Then it ${order.reboot ? 'reboots, ' : ''}is undrained, and waits until it is ready again.`,
  ];
  world.stdout.write(`${printableLines(lines.join('\n'))}\n`);
  return exitCodes.done;
}
