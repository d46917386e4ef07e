/**
 * Brings a remote copy group to the requested state. It repeats three steps: read the arrays'
 * state, decide, and send one command. The next read shows whether the command worked, so a lost
 * response does not abort the operation.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {Result} from '../../../base/common/result.ts';
import type {CopyCommand, CopyCommandKind} from '../rules/copy-commands.ts';
import type {CopyDecision, CopyOrder, CopySight, GroupAt, GroupSight} from '../rules/copy-types.ts';
import {decideCopy} from '../rules/decide-copy.ts';
import type {CopyGroup, LinkState} from '../rules/remote-copy.ts';
import {groupIn} from '../rules/find-group.ts';
import {linkStateOf} from '../rules/read-links.ts';
import type {ArrayReply} from './attempt.ts';
import {lastLineOf, type ArrayQuestions} from './array-questions.ts';

/** Returns the connection to a group's array. Null if that array is not configured. */
export type ArrayFinder = (at: GroupAt) => ArrayQuestions | null;

export interface Reconciliation {
  readonly order: Omit<CopyOrder, 'ran' | 'nowMs'>;
  readonly arrays: ArrayFinder;
  readonly wallMs: () => number;
  /** The timeout for the whole operation, in ms. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
  readonly log: (line: string) => void;
  /** Returns why this command may not be sent, or null if it may. */
  readonly forbids?: (command: CopyCommand) => string | null;
  /** True to read the state and decide, but send nothing. */
  readonly dryRun?: boolean;
  /** Pause between two checks while a change is in progress, ms. */
  readonly pauseMs?: number;
}

export interface Reconciled {
  readonly kind: 'done' | 'failed' | 'unknown';
  readonly detail: string;
  /** True if no command was sent. */
  readonly untouched: boolean;
}

const pauseMsDefault = 5_000;

export async function reconcile(task: Reconciliation): Promise<Reconciled> {
  const sinceMs = performance.now();
  const ran: CopyCommandKind[] = [];
  const end = (kind: Reconciled['kind'], detail: string): Reconciled => ({
    kind,
    detail,
    untouched: ran.length === 0,
  });
  for (;;) {
    const restMs = task.deadlineMs - (performance.now() - sinceMs);
    const {decision, other} = await decideNow(task, ran);
    const over = task.signal.aborted ? 'cancelled' : restMs <= 0 ? 'timed out' : null;
    if (decision.kind === 'done') return end('done', decision.text);
    const said = `${decision.text} (${decision.reason})`;
    if (decision.kind === 'refused') return end('failed', said);
    if (decision.kind === 'unknown') {
      return end(ran.length === 0 ? 'failed' : 'unknown', said);
    }
    if (over !== null) {
      return end(ran.length === 0 ? 'failed' : 'unknown', `${over}: ${said}`);
    }
    if (decision.kind === 'wait') {
      task.log(decision.text);
      await pause(Math.min(restMs, task.pauseMs ?? pauseMsDefault), task.signal);
      continue;
    }
    const {command} = decision;
    const place = command.at === 'local' ? task.order.here : other;
    const why = task.forbids?.(command) ?? null;
    if (why !== null) return end('failed', `${decision.text}: ${why}`);
    if (task.dryRun === true) {
      return end('done', `would send ${lineOf(command, place)}: ${decision.text}`);
    }
    task.log(decision.text);
    const failure = await send({command, place}, task, restMs);
    // Record the command even if its response was lost, so that it is never sent twice.
    if (failure?.kind !== 'unsent') ran.push(command.kind);
    if (failure !== null && failure.kind !== 'look') {
      return end(failure.kind === 'unknown' ? 'unknown' : 'failed', failure.text);
    }
  }
}

/**
 * Reads the arrays' state and decides the next step. Also returns `other`, the remote group that
 * the local group replicates to. It is looked up by the name of the remote array, because groups on
 * different arrays can have the same name.
 */
async function decideNow(
  task: Reconciliation,
  ran: readonly CopyCommandKind[],
): Promise<{readonly decision: CopyDecision; readonly other: GroupAt | undefined}> {
  const order: CopyOrder = {...task.order, ran, nowMs: task.wallMs()};
  const sight = await look(task);
  const target = sight.local.kind === 'group' ? sight.local.group.target : null;
  const other = order.others.find(({array}) => array === target);
  return {decision: decideCopy(sight, order), other};
}

const notAsked: GroupSight = {kind: 'unreadable', why: 'this array was not queried'};

async function look(task: Reconciliation): Promise<CopySight> {
  const {order, signal, arrays} = task;
  const {here} = order;
  const own = arrays(here);
  const targets = order.others.map(({array}) => array);
  const local = groupIn(await groupsOf(own, here.array, signal), {name: here.group, targets});
  const alone = {
    local,
    remote: notAsked,
    link: 'unknown',
    linkWhy: 'the state of the links between the arrays was not queried',
  } as const;
  if (own === null || local.kind !== 'group' || !needsBoth(order, local.group)) return alone;
  const {target} = local.group;
  const other = order.others.find(({array}) => array === target);
  if (other === undefined) return alone;
  const [there, links] = await Promise.all([
    groupsOf(arrays(other), target, signal),
    linkOf(own, {here: here.array, target}, signal),
  ]);
  const remote = groupIn(there, {name: other.group, targets: [here.array]});
  return {local, remote, ...links};
}

/**
 * True if the request needs the remote array's state too. Other requests skip that query, so that a
 * slow remote array does not delay them.
 */
function needsBoth({intent}: Reconciliation['order'], {role, status}: CopyGroup): boolean {
  if (intent === 'update' || intent === 'break' || intent === 'quiesce') return false;
  return !(intent === 'start' && role.known === 'Primary' && status.known === 'Started');
}

function groupsOf(
  array: ArrayQuestions | null,
  name: string,
  signal: AbortSignal,
): Promise<Result<readonly CopyGroup[], string>> {
  if (array !== null) return array.groups(0, signal);
  return Promise.resolve({ok: false, error: `cluster.conf has no section [array#${name}]`});
}

async function linkOf(
  own: ArrayQuestions,
  names: {readonly here: string; readonly target: string},
  signal: AbortSignal,
): Promise<{readonly link: LinkState; readonly linkWhy: string}> {
  const links = await own.links(signal);
  if (!links.ok) return {link: 'unknown', linkWhy: `${names.here}: ${links.error}`};
  const link = linkStateOf(links.value, names.target);
  const linkWhy = `${names.here} does not report whether its links to ${names.target} are up`;
  return {link, linkWhy: link === 'unknown' ? linkWhy : ''};
}

/**
 * The command as written to the log. If it goes to the other array, the name of that array is
 * added.
 */
function lineOf({words, at}: CopyCommand, place: GroupAt | undefined): string {
  const line = words.join(' ');
  return at === 'local' ? line : `${line} (on ${place?.array ?? '?'})`;
}

type Failure =
  | {readonly kind: 'unsent' | 'failed' | 'unknown'; readonly text: string}
  /**
   * The response does not say whether the command worked, so the arrays' state must be read again.
   */
  | {readonly kind: 'look'};

/** Sends a command. Returns null if the array reported success and printed no error. */
async function send(
  {command, place}: {readonly command: CopyCommand; readonly place: GroupAt | undefined},
  task: Reconciliation,
  deadlineMs: number,
): Promise<Failure | null> {
  const {order, arrays, signal, log} = task;
  const array = place === undefined ? null : arrays(place);
  const line = lineOf(command, place);
  if (array === null) return {kind: 'unsent', text: `${line}: the array is not in cluster.conf`};
  log(line);
  const reply = await array.accessor.ask(command.words, {deadlineMs, signal, table: false});
  // The command may have changed either side, so the cached answers of both arrays are discarded.
  for (const one of [order.here, ...order.others]) arrays(one)?.forget();
  logOutput(reply, log);
  return failureOf(reply, command.kind, `${line}: `);
}

function logOutput(reply: ArrayReply, log: (line: string) => void): void {
  if (reply.kind !== 'answered') return;
  for (const text of [reply.stdout, reply.stderr]) {
    const lines = text.split('\n').map(lastLineOf);
    for (const line of lines.filter((one) => one !== '').slice(0, outputLinesMax)) log(line);
  }
}

const outputLinesMax = 20;

/**
 * Interprets the response to a command, and returns null on success. If the response does not show
 * whether the command worked, the result is `look`: the caller must read the arrays' state to find
 * out. That does not work for a `sync` command, whose effect is not visible in the state. So an
 * unclear response to `sync` gives `unknown` or `failed` instead.
 */
function failureOf(reply: ArrayReply, kind: CopyCommandKind, head: string): Failure | null {
  if (reply.kind === 'unsent') return {kind: 'unsent', text: `${head}not sent: ${reply.why}`};
  if (reply.kind === 'unknown') {
    return kind === 'sync' ? {kind: 'unknown', text: `${head}${reply.why}`} : {kind: 'look'};
  }
  const said = lastLineOf(reply.stderr);
  if (reply.code !== 0) {
    const text = said === '' ? lastLineOf(reply.stdout) : said;
    return {
      kind: 'failed',
      text: `${head}exited with ${reply.code}${text === '' ? '' : `: ${text}`}`,
    };
  }
  // An array may print an error and still exit with 0. So a success also needs an empty stderr.
  if (said === '') return null;
  return kind === 'sync' ? {kind: 'failed', text: `${head}${said}`} : {kind: 'look'};
}

async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await sleep(Math.max(0, ms), undefined, {signal}).catch(() => undefined);
}
