/**
 * Sends requests to the daemon. If no daemon answers, `ha status` and other read commands show the
 * last stored status and its age.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {call, type CallEnd} from '../../operator/control/io/client.ts';
import {controlSocketPath} from '../../operator/control/paths.ts';
import {protocolVersion, type Operation, type Request} from '../../operator/control/types.ts';
import {aboutCharsMax} from '../../operator/control/text-limits.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {HaError, Result} from '../../base/common/result.ts';
import type {Invocation} from '../command-line/invocation.ts';
import type {Paths} from '../terminal/paths.ts';
import type {SeenView, ViewQuestion} from '../terminal/seen-view.ts';
import type {World} from '../terminal/process-context.ts';

/**
 * A request times out if the daemon sends nothing for this many ms. There is one limit for the
 * local daemon, which normally answers in milliseconds, and one for the daemon of another node.
 */
const localSilenceMs = 5_000;
const remoteSilenceMs = 15_000;
/**
 * How long to wait for the answer to a reload, ms. A reload takes longer if files or devices hang,
 * because the daemon waits up to 5 s for each of them.
 */
const reloadSilenceMs = 60_000;

/**
 * A request without the fields that are added to every request: the version, the id and the
 * operator.
 */
export type Question = Operation & Pick<Request, 'node'>;

export interface AskOptions {
  readonly onProgress?: (text: string, share?: number | null) => void;
  readonly onEvent?: (record: unknown) => void;
  /** The request fails if the daemon sends nothing for this many ms. Null for no limit. */
  readonly silenceMs?: number | null;
  readonly signal?: AbortSignal;
}

/** Returns the default of `silenceMs` for a request. */
export function silenceOf({op, node}: Pick<Question, 'op' | 'node'>): number {
  if (op === 'reload') return reloadSilenceMs;
  return node === null ? localSilenceMs : remoteSilenceMs;
}

export async function ask(
  {paths, world}: Pick<Invocation, 'paths' | 'world'>,
  question: Question,
  options: AskOptions = {},
): Promise<Result<CallEnd>> {
  const {silenceMs = silenceOf(question), ...rest} = options;
  // Requests that change something carry the operator's name for the journal. Read requests need no
  // name.
  const orders = ['command', 'reload', 'run-task', 'sync', 'trial', 'drill', 'apply', 'patch'];
  const actor = orders.includes(question.op) ? await world.actor() : 'reader';
  const request: Request = {v: protocolVersion, id: 1, actor, ...question};
  return call({socketPath: controlSocketPath(paths.run), request, silenceMs, ...rest});
}

/** The exit code of a failure. The reason was already printed on stderr. */
export type Failed = number;

/**
 * Requests only a part of the cluster status. If `about` is a name, the part is that service. If it
 * is null, the part is a summary of all services without their resources. If it is undefined, the
 * full status is requested.
 */
export async function askPart(
  place: Pick<Invocation, 'paths' | 'world'>,
  {node, about, allAlarms = false, withChecks = false}: ViewQuestion,
  options: AskOptions = {},
): Promise<Result<CallEnd>> {
  const {heard} = place.world;
  if (heard !== undefined) {
    return heard.part({node, about, allAlarms}, () => ask(place, {op: 'view', node}, options));
  }
  if (about === undefined) return ask(place, {op: 'view', node}, options);
  const question = {op: 'view', node, about: about?.slice(0, aboutCharsMax) ?? null} as const;
  const more = {...(allAlarms && {allAlarms}), ...(withChecks && {withChecks})};
  return ask(place, {...question, ...more}, options);
}

/**
 * Returns the status from the local daemon, or from the one named by `--node`. On a failure, prints
 * the reason and returns the exit code. `about` selects what is returned:
 * - the name of a service: that service
 * - null or an unknown name: all services, without their resources
 * - undefined: the full status
 */
export async function askView(
  invocation: Pick<Invocation, 'paths' | 'world' | 'flags'>,
  about?: string | null,
  more: Pick<ViewQuestion, 'allAlarms' | 'withChecks'> = {},
): Promise<SeenView | Failed> {
  const node = nodeFlag(invocation);
  const answer = await askPart(invocation, {node, about, ...more});
  if (answer.ok) {
    const view = viewOf(answer.value);
    if (view === null) return refuse(invocation.world, answer.value);
    const lacks = typeof about === 'string' && view.services.every(({name}) => name !== about);
    return lacks ? askView(invocation, null) : {view, stale: null};
  }
  const {error} = answer;
  if (error.code === 'HA_DAEMON_DENIED' || node !== null) {
    return explainFailure(invocation, error);
  }
  const {readLastView} = await import('./last-view.ts');
  const read = (): Promise<SeenView | null> => readLastView(invocation, error);
  const last = await (invocation.world.heard?.last(read) ?? read());
  return last ?? explainFailure(invocation, error);
}

export function nodeFlag({flags}: Pick<Invocation, 'flags'>): NodeName | null {
  const name = flags['node'];
  return typeof name === 'string' && name !== '' ? (name as NodeName) : null;
}

/** Extracts the cluster status from a response. Null if the daemon refused the request. */
export function viewOf(end: CallEnd): DaemonView | null {
  const data = end.data as Partial<DaemonView> | null;
  const whole = typeof data === 'object' && data !== null && Array.isArray(data.services);
  return end.exit === exitCodes.done && whole ? (data as DaemonView) : null;
}

async function refuse(world: World, end: CallEnd): Promise<Failed> {
  const {printable} = await import('../../operator/status/text.ts');
  world.stderr.write(`ha: ${printable(end.text)}\n`);
  return end.exit === exitCodes.done ? exitCodes.failed : end.exit;
}

/** Prints on stderr why the daemon did not answer, and how to fix that. Returns the exit code. */
export async function explainFailure(
  {paths, world}: {readonly paths: Paths; readonly world: World},
  error: HaError,
): Promise<Failed> {
  const {unreachableText} = await import('./unreachable.ts');
  const {text, exit} = unreachableText({paths, world, error});
  world.stderr.write(text);
  return exit;
}
