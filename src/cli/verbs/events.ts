/**
 * `ha events` and `ha history` show the journal. If no daemon answers, they read the files of the
 * journal.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';
import {onOneClock} from '../../operator/status/history/one-clock.ts';
import {eventLine, isEventRecord, type EventRecord} from '../../operator/status/events.ts';
import {presentOf} from '../../operator/status/history/lanes.ts';
import {storyLines} from '../../operator/status/history/story.ts';
import {isPresent} from '../../operator/status/model.ts';
import {ask, askPart, explainFailure, nodeFlag, viewOf, type Question} from '../ask-daemon/ask.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {askJournal} from '../output/journals.ts';
import {printLines} from '../terminal/print.ts';
import {misuse} from '../command-line/usage.ts';
import {repairs} from '../../operator/status/history/episodes.ts';

/** The folder of the journal, below the state directory. */
const journalFolder = 'journal';
const limitDefault = 50;
const limitMax = limits.running.events.most;

interface Wish {
  readonly service: ServiceName | null;
  readonly limit: number;
  readonly follow: boolean;
  /** A filter for the records to show, or null to show all. */
  readonly wanted: ((record: EventRecord) => boolean) | null;
}

export async function events(invocation: Invocation): Promise<number> {
  const {service, follow} = invocation.flags;
  const limit = limitOf(invocation);
  if (limit === null) return badLimit(invocation);
  const name = typeof service === 'string' ? (service as ServiceName) : null;
  return show(invocation, {service: name, limit, follow: follow === true, wanted: null});
}

/**
 * Selects the journal records for `ha history`: state changes, decisions, commands and alarms. The
 * journal also records each "plan", a sequence of start or stop actions. Most plans are too
 * detailed for the history, so only two kinds are shown:
 * - a plan that restarts a resource locally, because no state change would show that restart
 * - the end of a plan that did not succeed
 */
function isHistory({kind, cause, data}: EventRecord): boolean {
  if (cause.reason === 'service-renamed') return true;
  if (kind === 'plan') return repairs.has(cause.reason);
  if (kind === 'plan-end') return data['kind'] !== 'done';
  return ['transition', 'verdict', 'judged', 'command', 'failback', 'alarm'].includes(kind);
}

/** Hooks ask for a probe after each event of the system. It changes nothing. */
function isProbe({kind, data}: EventRecord): boolean {
  const {verb} = (data['command'] ?? {}) as EventRecord['data'];
  return kind === 'command' && verb === 'probe';
}

export async function history(invocation: Invocation): Promise<number> {
  const limit = limitOf(invocation);
  if (limit === null) return badLimit(invocation);
  const service = invocation.operands[0]! as ServiceName;
  const {json, node} = invocation.flags;
  const wanted = (one: EventRecord): boolean => isHistory(one) && (json === true || !isProbe(one));
  const exit = await show(invocation, {service, limit, follow: false, wanted});
  if (exit === exitCodes.done && json !== true && node === undefined) {
    await tellStory(invocation, service, limit);
  }
  return exit;
}

/** The cause of a move is in the journal of one node and its end in another, so all are read. */
async function tellStory(invocation: Invocation, service: string, limit: number): Promise<void> {
  const answer = await askPart(invocation, {node: null, about: null});
  const view = answer.ok ? viewOf(answer.value) : null;
  if (view === null) return;
  const journals = await Promise.all(
    view.nodes.map(async (one) => {
      const wish = {node: one.local ? null : one.name, limit: limitMax};
      return one.local || isPresent(one) ? askJournal(invocation, wish, {}) : null;
    }),
  );
  const mute = view.nodes.filter((_, index) => journals[index] === null).map(({name}) => name);
  const records = onOneClock(
    journals.flatMap((journal) => journal ?? []),
    view.node,
  );
  printLines(
    invocation.world,
    storyLines(service, {records, present: presentOf(view), mute}, limit),
  );
}

function limitOf({flags}: Invocation): number | null {
  const text = flags['limit'];
  if (typeof text !== 'string') return limitDefault;
  const limit = Number(text);
  return Number.isInteger(limit) && limit >= 1 && limit <= limitMax ? limit : null;
}

function badLimit({world, command, flags}: Invocation): number {
  const text = `--limit must be a number from 1 to ${limitMax}, but is "${String(flags['limit'])}"`;
  return misuse(world, command, text);
}

async function show(invocation: Invocation, wish: Wish): Promise<number> {
  const {service, follow, wanted} = wish;
  // `ha history` filters the records, so it must read more than it will show.
  const limit = wanted === null ? wish.limit : limitMax;
  const node = nodeFlag(invocation);
  const question: Question = {op: 'events', node, service, sinceSeq: 0, limit, follow};
  const printer = new Printer(invocation, wish);
  const interrupt = new AbortController();
  const release = invocation.world.onInterrupt(() => interrupt.abort());
  const answer = await ask(invocation, question, {
    ...(follow ? {silenceMs: null} : {}),
    onEvent: (record) => printer.take(record),
    signal: interrupt.signal,
  });
  release();
  printer.flush();
  if (answer.ok) {
    const {exit, text} = answer.value;
    // Print the daemon's text after a success too, because it may warn of damaged journal lines.
    if (exit !== exitCodes.done || text !== '') invocation.world.stderr.write(`ha: ${text}\n`);
    return exit;
  }
  if (answer.error.code === 'HA_DETACHED') return exitCodes.done;
  if (answer.error.code === 'HA_DAEMON_UNREACHABLE' && node === null) {
    await readFiles(invocation, {service, limit}, printer);
  }
  return explainFailure(invocation, answer.error);
}

async function readFiles(
  {paths}: Invocation,
  query: {readonly service: ServiceName | null; readonly limit: number},
  printer: Printer,
): Promise<void> {
  const {readJournal} = await import('../../journal/io/read-journal.ts');
  const tail = await readJournal(`${paths.state}/${journalFolder}`, {sinceSeq: 0, ...query});
  if (!tail.ok) return;
  for (const record of tail.value.records) printer.take(record);
  printer.flush();
}

/**
 * `ha events` prints each record at once. `ha history` first collects its records, and then prints
 * only the newest ones.
 */
class Printer {
  readonly #invocation: Invocation;
  readonly #wish: Wish;
  #kept: unknown[] = [];

  constructor(invocation: Invocation, wish: Wish) {
    this.#invocation = invocation;
    this.#wish = wish;
  }

  take(record: unknown): void {
    if (!isEventRecord(record)) return;
    const {wanted} = this.#wish;
    if (wanted === null) this.#print(record);
    else if (wanted(record)) this.#kept.push(record);
  }

  flush(): void {
    for (const record of this.#kept.slice(-this.#wish.limit)) this.#print(record);
    this.#kept = [];
  }

  #print(record: unknown): void {
    const {world, flags} = this.#invocation;
    if (flags['json'] === true) world.stdout.write(`${JSON.stringify(record)}\n`);
    else if (isEventRecord(record)) printLines(world, [eventLine(record)]);
  }
}
