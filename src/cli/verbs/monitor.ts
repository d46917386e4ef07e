/**
 * `ha monitor` shows the overview, and which node ran which service in the last hours. It redraws
 * the screen once per second, and at every event. It uses the alternate screen, so the text that
 * was on the terminal returns at the end.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {fold} from '../../operator/status/fold.ts';
import {incidentsOf, outageStretches} from '../../operator/status/history/incidents.ts';
import {laneLines, presentOf} from '../../operator/status/history/lanes.ts';
import {stretchesOf, usefulHours} from '../../operator/status/history/stretches.ts';
import {blank, dim, toText, type Line} from '../../operator/status/lines.ts';
import {ask, askView, nodeFlag} from '../ask-daemon/ask.ts';
import type {Invocation, Verb} from '../command-line/invocation.ts';
import {Journals} from '../output/journals.ts';
import {overview} from '../../operator/status/overview.ts';
import {colourOf} from '../terminal/print.ts';
import {misuse} from '../command-line/usage.ts';
import {isName} from '../../base/common/ids.ts';

/**
 * The interval between screen redraws, in ms. The ages on the screen change once per second. An
 * event redraws the screen at once.
 */
const redrawMs = 1_000;

/**
 * `enter` switches to the alternate screen, hides the cursor, and lets the terminal cut long lines.
 * `leave` undoes this.
 */
const enter = '\u001b[?1049h\u001b[?25l\u001b[?7l';
const leave = '\u001b[?7h\u001b[?25h\u001b[?1049l';
const home = '\u001b[H';
const eraseLineEnd = '\u001b[K';
const eraseBelow = '\u001b[J';

export async function monitor(invocation: Invocation): Promise<number> {
  const {world, command} = invocation;
  if (!world.stdout.isTerminal || !world.canAsk) {
    return misuse(world, command, 'this command needs a terminal; without one, use "ha status"');
  }
  const waker = new Waker();
  const end = new AbortController();
  const journals = new Journals(invocation, end.signal);
  const orders: string[] = [];
  const stop = (): void => {
    end.abort();
    waker.wake();
  };
  const onKey = (key: string): void => {
    if (key === 'q' || key === 'Q' || key === '\u0003') stop();
    else if (isOrderKey(key)) orders.push(key);
    waker.wake();
  };
  let releaseKeys = world.onKey(onKey);
  const releaseSignals = world.onInterrupt(stop);
  world.stdout.write(enter);
  const following = follow(invocation, end.signal, () => {
    journals.outdate();
    waker.wake();
  });
  try {
    while (!end.signal.aborted) {
      world.stdout.write(await frame(invocation, journals));
      await waker.sleep(redrawMs);
      const order = orders.shift();
      if (order === undefined) continue;
      // Leave the alternate screen, because the command asks its questions on the normal one.
      releaseKeys();
      world.stdout.write(leave);
      await giveOrder(invocation, order);
      world.stdout.write(enter);
      releaseKeys = world.onKey(onKey);
    }
  } finally {
    world.stdout.write(leave);
    releaseKeys();
    releaseSignals();
    await following;
  }
  return exitCodes.done;
}

/** Calls `onEvent` at every event, so that the screen is redrawn at once. */
async function follow(
  invocation: Invocation,
  signal: AbortSignal,
  onEvent: () => void,
): Promise<void> {
  const question = {
    op: 'events',
    node: nodeFlag(invocation),
    service: null,
    sinceSeq: 0,
    limit: 1,
    follow: true,
  } as const;
  const pause = new Waker();
  signal.addEventListener('abort', () => pause.wake(), {once: true});
  while (!signal.aborted) {
    await ask(invocation, question, {silenceMs: null, signal, onEvent});
    // The event stream has ended, because the daemon is down or has too many subscribers. Subscribe
    // again after a pause. Until then, the screen is still redrawn by the timer.
    if (!signal.aborted) await pause.sleep(redrawMs);
  }
}

async function frame(invocation: Invocation, journals: Journals): Promise<string> {
  const {world, flags} = invocation;
  let complaint = '';
  const stderr = {...world.stderr, write: (text: string) => void (complaint += text)};
  const seen = await askView({...invocation, world: {...world, stderr}});
  const body: readonly Line[] =
    typeof seen === 'number'
      ? complaint.split('\n').map((text): Line => [text])
      : overview(seen.view, {stale: seen.stale, all: flags['all'] === true});
  const when = new Date(world.wallMs()).toISOString().slice(11, 19);
  const {columns, rows} = world.stdout;
  const past = typeof seen === 'number' ? [] : pastLines(seen.view, journals, columns - 1);
  // Leave the last column empty, because the "erase to end of line" escape sequence would delete a
  // character there.
  const folded = fold([...body, ...past, blank, [dim(`${when} UTC  ${keyHelp}`)]], columns - 1);
  const lines = cut(folded, rows);
  const text = toText(lines, {colour: colourOf(world)}).trimEnd();
  return [home, text.replaceAll('\n', `${eraseLineEnd}\n`), eraseLineEnd, eraseBelow].join('');
}

function pastLines(view: DaemonView, journals: Journals, width: number): readonly Line[] {
  void journals.refresh(view);
  const {records} = journals;
  const present = presentOf(view);
  const toMs = present.atMs;
  const outages = outageStretches(incidentsOf(records, present), toMs);
  const stretches = [...stretchesOf(records, present), ...outages];
  const fromMs = toMs - usefulHours(records, toMs) * 3_600_000;
  const lanes = laneLines(stretches, {fromMs, toMs, width: Math.min(width, 100), rowsMax: 8});
  return lanes.length === 0 ? [] : [blank, ...lanes];
}

/** Cuts the lines to the height of the screen, and says how many are missing. */
function cut(lines: readonly Line[], rows: number): readonly Line[] {
  if (lines.length <= rows) return lines;
  const shown = lines.slice(0, Math.max(1, rows - 1));
  return [...shown, [dim(`${lines.length - shown.length} more lines: ha status`)]];
}

/** Sleeps for a time, or until an event wakes it. */
class Waker {
  #resolve: (() => void) | null = null;
  #woken = false;

  wake(): void {
    this.#woken = true;
    this.#resolve?.();
  }

  async sleep(durationMs: number): Promise<void> {
    if (!this.#woken) {
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, durationMs);
        this.#resolve = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
    this.#resolve = null;
    this.#woken = false;
  }
}

// The commands that can be given from `ha monitor`. The user presses a key, types a name, sees the
// result of `--dry-run`, and confirms.

interface KeyOrder {
  readonly verb: string;
  readonly subject: 'service' | 'node';
  /** True if the user is also asked for a reason and a time limit, as for a freeze. */
  readonly withReason: boolean;
  readonly load: () => Promise<Verb>;
}

const orders: Readonly<Record<string, KeyOrder>> = {
  s: {
    verb: 'switch',
    subject: 'service',
    withReason: false,
    load: async () => (await import('./change.ts')).switchOver,
  },
  f: {
    verb: 'freeze',
    subject: 'service',
    withReason: true,
    load: async () => (await import('./freeze.ts')).freeze,
  },
  u: {
    verb: 'unfreeze',
    subject: 'service',
    withReason: false,
    load: async () => (await import('./freeze.ts')).unfreeze,
  },
  d: {
    verb: 'drain',
    subject: 'node',
    withReason: true,
    load: async () => (await import('./node.ts')).drain,
  },
};

const keyHelp = 's switch  f freeze  u unfreeze  d drain  q quit';

function isOrderKey(key: string): boolean {
  return Object.hasOwn(orders, key);
}

/**
 * Asks for the name of the service or node, and runs the command. An empty answer returns to the
 * monitor.
 */
async function giveOrder(invocation: Invocation, key: string): Promise<void> {
  const {world} = invocation;
  const {verb, subject, withReason, load} = orders[key]!;
  const name = (await world.ask(`${subject} to ${verb} (Enter: back): `))?.trim() ?? '';
  if (name === '') return;
  if (!isName(name)) {
    world.stderr.write(`ha: there is no ${subject} named "${name}"\n`);
  } else {
    const told = withReason ? await askReason(invocation) : {};
    // `ha monitor` may have been started with `--all` or `--node`, to select what it shows. Remove
    // these options, because they would also change what the chosen command acts on.
    const flags = {...invocation.flags, all: undefined, node: undefined, ...told};
    const command = {name: verb, examples: []};
    await previewAndDo({...invocation, command, operands: [name], flags}, await load());
  }
  await world.ask('Press Enter to go back: ');
}

async function askReason({world}: Invocation): Promise<Readonly<Record<string, string>>> {
  const why = (await world.ask('reason: '))?.trim() ?? '';
  const end = (await world.ask('duration, such as 2h (Enter: no time limit): '))?.trim() ?? '';
  return {...(why === '' ? {} : {why}), ...(end === '' ? {} : {for: end})};
}

async function previewAndDo(line: Invocation, verb: Verb): Promise<void> {
  const {world, flags} = line;
  const exit = await verb({...line, flags: {...flags, 'dry-run': true}});
  if (exit !== exitCodes.done) return;
  const answer = await world.ask('Type yes to do it: ');
  if (answer?.trim().toLowerCase() === 'yes') await verb(line);
  else world.stderr.write('Nothing was done.\n');
}
