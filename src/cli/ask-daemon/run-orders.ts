/**
 * Runs a command as a sequence of steps, each sent to one daemon, and shows the progress. `--wait`
 * limits the wait for each step. After that time or after Ctrl-C, the step is reported as still
 * running, and the daemon continues with it.
 */

import type {Command} from '../../state/commands.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {plainStates} from '../../base/common/words.ts';
import {stepWords} from '../../replica/roles.ts';
import {withoutRepeatedTries} from '../../operator/status/fencing.ts';
import {printable, printableLines} from '../../operator/status/text.ts';
import {ask, explainFailure, askPart, viewOf} from './ask.ts';
import {awaitClaims, type Claimants} from './await-claims.ts';
import {confirm} from './confirm.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {limitOf, patienceOf, type Patience} from './wait-options.ts';
import {ownNames} from '../terminal/own-names.ts';
import {printJson} from '../terminal/print.ts';
import {WaitLine} from './wait-line.ts';
import {isMoving} from '../../operator/status/model.ts';
import {limitText} from '../../operator/status/progress.ts';

export interface Step {
  /**
   * The node that runs the step. Null means the local node. Without a node and without `on`, the
   * daemon sends `stop`, `freeze` and `unfreeze` to all nodes.
   */
  readonly node: NodeName | null;
  readonly command: Command;
  /** A description of the step, such as `stop web on node1`, for progress and error messages. */
  readonly title: string;
  /**
   * How the step's failure affects the command, and whether the step runs after an earlier failure:
   * - `needed`: fails the command; skipped after a failure
   * - `each`: fails the command; always runs
   * - `finally`: only prints a warning; always runs
   * - `unless-failed`: like `finally`, but skipped after a failure
   */
  readonly duty: 'needed' | 'each' | 'finally' | 'unless-failed';
  /**
   * True if the step shuts the daemon down. If the connection then closes without a response, the
   * step counts as successful.
   */
  readonly endsDaemon?: boolean;
  /**
   * True for a step that is sent together with a start, such as an unfreeze. For such a step,
   * `--dry-run` prints only the title and does not ask the daemon for a plan, because the plan of
   * the start already shows what would happen.
   */
  readonly toldByStart?: boolean;
  /**
   * For an order that `node` should carry out, because it can report the progress. If that node is
   * not reached over TCP, this node gives the order, and the heartbeats carry it.
   */
  readonly orHere?: boolean;
  /** What a start by force may lose, for `--json`. */
  readonly loss?: readonly string[];
  /** Sentences that say what follows if the service can not be stopped. */
  readonly ifStuck?: readonly string[];
  /** Set if the command succeeds only once a provider has moved the service's addresses. */
  readonly claimants?: Claimants;
}

interface StepEnd {
  readonly title: string;
  readonly node: string | null;
  readonly exit: number;
  readonly text: string;
  readonly data: unknown;
  /** The command to type after a failure. */
  readonly hints?: readonly string[];
  /** The loss that was accepted, or that a dry run would ask for. */
  readonly loss?: readonly string[];
}

/** How long `ha` waits for another node to say why it has failed, ms. */
const whyMs = 2_000;

/** Builds the last message of a successful command, such as how to undo it. */
export type Afterword = () => string;

/**
 * After Ctrl-C, the steps that must always run (such as cleanup) are still sent. This is how long
 * `ha` waits for each of them, in ms: just long enough for a live node to accept the request.
 */
const restMs = 1_000;

/**
 * Runs the steps in order, and returns the exit code. If the command succeeds, it prints the text
 * that `after` returns.
 */
export async function runSteps(
  invocation: Invocation,
  steps: readonly Step[],
  after: Afterword = () => '',
): Promise<number> {
  const patience = patienceOf(invocation);
  if (typeof patience === 'number') return patience;
  if (invocation.flags['dry-run'] === true) return planSteps(invocation, steps);
  const json = invocation.flags['json'] === true;
  const ends: StepEnd[] = [];
  const left: Step[] = [];
  const line = new WaitLine(invocation.world, {quiet: json});
  const interrupt = new AbortController();
  const release = invocation.world.onInterrupt(() => interrupt.abort());
  const note = (step: Step, end: StepEnd): void => {
    ends.push(end);
    if (!json) say(invocation, step, {...end, alone: steps.length === 1});
  };
  let claimExit: number = exitCodes.done;
  try {
    for (const step of steps) {
      // With `--no-wait`, a step that is still running does not count as failed, so the next step
      // is sent.
      const known = patience.wait ? ends : ends.filter(({exit}) => exit !== exitCodes.running);
      if (isSkipped(step, worstExit(steps, known))) left.push(step);
      else note(step, await runStep(invocation, step, {line, patience, signal: interrupt.signal}));
    }
    const claiming = steps.find(({claimants}) => claimants !== undefined);
    if (claiming !== undefined && patience.wait && worstExit(steps, ends) === exitCodes.done) {
      const end = await claimEnd(invocation, claiming, {line, patience, signal: interrupt.signal});
      if (end !== null) note({...claiming, title: end.title}, end);
      claimExit = end?.exit ?? claimExit;
    }
  } finally {
    line.close();
    release();
  }
  // If `--wait` timed out or the user pressed Ctrl-C during a step, the remaining steps were never
  // sent. Report them as skipped.
  const isCut = left.length > 0 && worstExit(steps, ends) === exitCodes.running;
  for (const step of isCut ? left : []) note(step, notOrdered(step));
  const exit = isCut ? exitCodes.failed : worstExit(steps, ends) || claimExit;
  const afterword = exit === exitCodes.done ? after() : '';
  if (json) printJson(invocation.world, {exit, ...lossOf(steps), steps: ends});
  else if (afterword !== '') invocation.world.stdout.write(`${afterword}\n`);
  return exit;
}

function lossOf(steps: readonly Step[]): Pick<Step, 'loss'> {
  const loss = steps.flatMap((step) => step.loss ?? []);
  return loss.length === 0 ? {} : {loss};
}

/** `exit` is the result of the steps so far. */
function isSkipped({duty}: Step, exit: number): boolean {
  if (exit === exitCodes.done || duty === 'each' || duty === 'finally') return false;
  return duty !== 'unless-failed' || exit !== exitCodes.running;
}

function notOrdered({title, node}: Step): StepEnd {
  const text = 'skipped, because the previous step is still running';
  return {title, node, exit: exitCodes.failed, text, data: null};
}

interface StepContext {
  readonly line: WaitLine;
  readonly patience: Patience;
  readonly signal: AbortSignal;
}

/** Waits for the provider. Returns null if it has moved the service's addresses. */
async function claimEnd(
  invocation: Invocation,
  {claimants}: Step,
  {line, patience, signal}: StepContext,
): Promise<StepEnd | null> {
  const title = `claim the addresses of ${claimants!.service}`;
  line.begin(title, () => Promise.resolve(null));
  const verdict = await awaitClaims(invocation, claimants!, limitOf(patience, signal));
  line.end();
  return verdict && {title, ...verdict, data: null};
}

async function runStep(
  invocation: Invocation,
  step: Step,
  {line, patience, signal}: StepContext,
): Promise<StepEnd> {
  const {wait} = patience;
  line.begin(step.title, () => whereIsIt(invocation, step.command));
  const answer = await ask(
    invocation,
    {op: 'command', node: step.node, command: step.command, wait},
    {
      // While waiting for the result, disable the idle timeout: the daemon sends nothing while it
      // runs a long script. The daemon enforces the script's own timeout.
      ...(wait ? {silenceMs: null} : {}),
      onProgress: (text) => line.progress(text),
      onEvent: (record) => line.log(record),
      signal: signal.aborted ? AbortSignal.timeout(restMs) : limitOf(patience, signal),
    },
  );
  line.end();
  const {title, node} = step;
  if (answer.ok && answer.value.exit === exitCodes.unreachable && step.orHere === true) {
    return runStep(invocation, {...step, node: null, orHere: false}, {line, patience, signal});
  }
  const loss = answer.ok ? lossesIn(answer.value) : [];
  if (loss.length > 0 && (await accepts(invocation, loss)))
    return {...(await runStep(invocation, accepting(step), {line, patience, signal})), loss};
  if (answer.ok) {
    const text = answer.value.text + (await whyElsewhere(invocation, step, answer.value));
    return {title, node, ...answer.value, text, ...hintsAfter(step, answer.value)};
  }
  if (step.endsDaemon === true && answer.error.code === 'HA_DAEMON_GONE') {
    return {title, node, exit: exitCodes.done, text: `${title}: the daemon has exited`, data: null};
  }
  if (answer.error.code !== 'HA_DETACHED') {
    const {paths, world} = invocation;
    const failure = {paths, world, error: answer.error};
    const {exit, text, commands: hints} = (await import('./unreachable.ts')).unreachable(failure);
    return {title, node, exit, text, data: null, hints};
  }
  const follow = 'service' in step.command ? ` --service ${step.command.service}` : '';
  const text = `${title} is still in progress. To follow it, run: ha events -f${follow}`;
  return {title, node, exit: exitCodes.running, text, data: null};
}

/** What a planned move would lose, if the daemon has refused it for that. */
function lossesIn({data}: {readonly data: unknown}): readonly string[] {
  const {losses} = (data ?? {}) as {readonly losses?: unknown};
  return Array.isArray(losses) ? losses.map((one) => printable(String(one))) : [];
}

/** Returns the step again, with the operator's consent to the loss that the daemon has named. */
function accepting(step: Step): Step {
  return {...step, command: {...step.command, acceptsLoss: true} as Command};
}

/** Where nobody can be asked, the refusal of the daemon says what to add. */
async function accepts(invocation: Invocation, loss: readonly string[]): Promise<boolean> {
  const {flags, world} = invocation;
  const warning = loss.map((one) => `A${one.slice(1)}.`).join('\n');
  if (flags['yes'] === true) world.stderr.write(`${warning}\n`);
  else if (!world.canAsk || flags['json'] === true) return false;
  return (await confirm(invocation, {flag: 'yes', warning})) === null;
}

/** The old node of a switch only hears that the new one has failed. This asks that one why. */
async function whyElsewhere(
  invocation: Invocation,
  {command}: Step,
  {exit, text}: Pick<StepEnd, 'exit' | 'text'>,
): Promise<string> {
  const isBack = exit === exitCodes.failed && text.includes(' did not start on ');
  if (command.verb !== 'switch' || !isBack) return '';
  const instancesAt = async (node: NodeName | null) => {
    const signal = AbortSignal.timeout(whyMs);
    const answer = await askPart(invocation, {node, about: command.service}, {signal});
    const view = answer.ok ? viewOf(answer.value) : null;
    return view?.services.find(({name}) => name === command.service)?.instances ?? [];
  };
  const failed = (await instancesAt(null)).filter(({state}) => state === 'START_FAILED');
  const lines = failed.map(async ({node, local}) => {
    const own = local ?? (await instancesAt(node)).find((one) => one.node === node)?.local;
    return !own || text.includes(own.cause.detail) ? '' : `\n   On ${node}: ${own.cause.detail}`;
  });
  return (await Promise.all(lines)).join('');
}

/**
 * After a refusal or failure, suggests `ha explain`. No command that fixes the problem is suggested
 * here, because the right one depends on the state of the nodes.
 */
function hintsAfter(
  {command}: Step,
  {exit, text}: Pick<StepEnd, 'exit' | 'text'>,
): Pick<StepEnd, 'hints'> {
  // Suggest `ha explain` whenever the command failed for lack of proof. After another failure or
  // refusal, suggest it only if the daemon's message does not already name an `ha` command.
  const isRefused = exit === exitCodes.failed || exit === exitCodes.unsafe;
  const isOpen = isRefused && !/\bha [a-z]|--yes$/.test(text);
  if ((exit !== exitCodes.noProof && !isOpen) || !('service' in command)) return {};
  return {hints: [`ha explain ${command.service}`]};
}

/** Prints results on stdout. Prints errors on stderr, with a suggested next command. */
function say(invocation: Invocation, step: Step, end: StepEnd & {readonly alone: boolean}): void {
  const {world} = invocation;
  const text = end.text === '' ? 'done' : printableLines(inOurWords(invocation, end.text));
  if (end.exit === exitCodes.done || end.exit === exitCodes.running) {
    world.stdout.write(end.alone && end.text !== '' ? `${text}\n` : `${step.title}: ${text}\n`);
    return;
  }
  const warning = counts(step) ? '' : 'warning: ';
  world.stderr.write(`ha: ${warning}${step.title}: ${withoutRepeatedTries(text)}\n`);
  const follows = text.includes(' could not be stopped here') ? (step.ifStuck ?? []) : [];
  for (const sentence of follows) world.stderr.write(`   ${sentence}\n`);
  for (const hint of end.hints ?? []) world.stderr.write(`   -> ${hint}\n`);
}

/** The other programs are those of OpenHA and OpenSVC, whose users know the names of the states. */
function inOurWords({world, command}: Invocation, text: string): string {
  if (!ownNames.has(world.programName)) return text;
  const isStop = command.name === 'stop';
  return plainStates(isStop ? text.replaceAll(' is FROZEN_STOP', ' is stopped') : text);
}

function counts({duty}: Step): boolean {
  return duty === 'needed' || duty === 'each';
}

/**
 * Returns the exit code of the whole command. This is the code of the first failed step, or else of
 * the first step that is still running. Optional steps are ignored.
 */
function worstExit(steps: readonly Step[], ends: readonly StepEnd[]): number {
  const needed = new Set(steps.filter(counts).map(({title}) => title));
  const open = ends.filter((end) => end.exit !== exitCodes.done && needed.has(end.title));
  const failed = open.find(({exit}) => exit !== exitCodes.running) ?? open[0];
  return failed?.exit ?? exitCodes.done;
}

/** For `--dry-run`: the daemon only reports what it would do and which commands it would run. */
async function planSteps(invocation: Invocation, steps: readonly Step[]): Promise<number> {
  const {world, flags} = invocation;
  const ends: StepEnd[] = [];
  for (const step of steps) {
    const {title, node, command, toldByStart = false} = step;
    if (toldByStart) {
      ends.push({title, node, exit: exitCodes.done, text: '', data: {plans: []}});
      if (flags['json'] !== true) world.stdout.write(`would ${title}\n`);
      continue;
    }
    let answer = await ask(invocation, {op: 'plan', node, command});
    const loss = answer.ok ? lossesIn(answer.value) : [];
    if (loss.length > 0)
      answer = await ask(invocation, {op: 'plan', node, command: accepting(step).command});
    if (!answer.ok) return explainFailure(invocation, answer.error);
    ends.push({title, node, ...answer.value, ...(loss.length > 0 && {loss})});
    if (flags['json'] === true) continue;
    for (const text of loss) world.stdout.write(`would ask first: ${text}\n`);
    world.stdout.write(`would ${title}:\n`);
    const lines = inOurWords(invocation, answer.value.text).split('\n');
    for (const text of lines) world.stdout.write(`  ${printable(text)}\n`);
  }
  const exit = worstExit(steps, ends);
  if (flags['json'] === true) printJson(world, {exit, dryRun: true, ...lossOf(steps), steps: ends});
  return exit;
}

// Asks the daemon how far a running command has got: state, current step and timeout. `WaitLine`
// shows this while the user waits.

/**
 * Returns for example `node2 STARTING: start app#1 (1/4) (start_timeout 55 s)`. Returns null if
 * nothing is in progress or the progress is unknown.
 */
export async function whereIsIt(
  invocation: Pick<Invocation, 'paths' | 'world'>,
  command: Command,
): Promise<string | null> {
  if (!('service' in command)) return null;
  const {service: name} = command;
  const answer = await askPart(invocation, {node: null, about: name});
  const view = answer.ok ? viewOf(answer.value) : null;
  const service = view?.services.find((candidate) => candidate.name === name);
  const moving = service?.instances.filter(isMoving) ?? [];
  if (service === undefined || moving.length === 0) return null;
  const states = moving.map((instance) => `${instance.node} ${instance.state}`);
  const local = service.instances.find((instance) => instance.local !== null)?.local ?? null;
  const waiting = moving.find((instance) => instance.local !== null)?.local?.waiting;
  if (waiting?.reason === 'children-first' || waiting?.reason === 'parent-first') {
    return `${states.join(', ')}: ${waiting.detail}`;
  }
  if (local === null || local.progress === null) return states.join(', ');
  const {action, rid, step: at, steps, phase, detail} = local.progress;
  if (phase === 'settling' || (phase === 'working' && detail !== ''))
    return `${states.join(', ')}: ${rid}: ${detail}`;
  return `${states.join(', ')}: ${stepWords(action, rid)} (${at}/${steps})${limitText(local)}`;
}
