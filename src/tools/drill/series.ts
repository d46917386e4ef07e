/**
 * `ha drill --all` causes one fault after the other. It simulates each fault first, and skips those
 * that would leave a service down or running on two nodes. After each real fault, the drill waits
 * until the cluster has recovered. If a result differs from the simulation, the drill ends.
 */

import {writeFile} from 'node:fs/promises';
import {performance} from 'node:perf_hooks';
import {setTimeout as sleep} from 'node:timers/promises';
import {isDeepStrictEqual} from 'node:util';
import {messageOf} from '../../base/common/result.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {formatDuration} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {plural} from '../../base/common/plural.ts';
import type {Rehearsal, Standing} from '../sim/rehearsal.ts';
import {headline} from '../../operator/status/headline.ts';
import {printable, printableLines} from '../../operator/status/text.ts';
import {askView} from '../../cli/ask-daemon/ask.ts';
import {confirm} from '../../cli/ask-daemon/confirm.ts';
import type {Invocation} from '../../cli/command-line/invocation.ts';
import type {Output} from '../../cli/terminal/process-context.ts';
import {carryOut} from './carry-out.ts';
import type {Fault} from './fault-options.ts';
import {forecastDrill, forecastWithoutRestart} from './forecast.ts';
import {planDrill, type DrillPlan} from './order.ts';
import {printJson} from '../../cli/terminal/print.ts';
import {isPassed, reportHtml, reportText, type DrillReport, type Entry} from './series-report.ts';
import {standingOf} from './standing.ts';
import {expectedFateOf, fateOf, isWell, judgeDrill} from './verdict.ts';

/**
 * The timeout in ms for the cluster to recover from a fault. A takeover normally takes less time.
 */
const recoverMs = 180_000;
const stepMs = 500;
/** The estimated time until all nodes hear each other again after a fault, ms. */
const afterwardsMs = 15_000;

interface Trial {
  readonly title: string;
  readonly plan: DrillPlan;
}

/**
 * Every fault that `ha drill` can cause without the help of a person. Each fault lasts long enough
 * for the other nodes to notice it.
 */
function trialsOf(config: ClusterConfig, view: DaemonView): readonly Trial[] {
  const {nodes, links, disks, timing} = config;
  const forMs = 3 * Math.max(timing.deadMs, ...links.map(({deadMs}) => deadMs));
  const span = formatDuration(forMs);
  const others = nodes.filter((name) => name !== view.node);
  const fault = (option: Fault['option'], id: string): Fault => ({
    option,
    id,
    node: '*',
    atMs: 0,
    forMs: option === 'kill' ? null : forMs,
  });
  const faults: readonly (readonly [string, Fault])[] = [
    ...links.map(({id}) => [`link ${id} is cut for ${span}`, fault('cut', id)] as const),
    ...disks.map(({id}) => [`disk ${id} fails for ${span}`, fault('disk-fail', id)] as const),
    [`all links are cut for ${span}`, fault('cut', 'all')],
    ...others.flatMap((node) => [
      [`the daemon of ${node} dies`, fault('kill', node)] as const,
      [`${node} receives no heartbeats for ${span}`, fault('deafen', node)] as const,
      [`the daemon of ${node} hangs for ${span}`, fault('pause', node)] as const,
    ]),
  ];
  return faults.flatMap(([title, one]) => {
    const plan = planDrill([one], {nodes, local: view.node});
    return plan.ok ? [{title, plan: plan.value}] : [];
  });
}

/**
 * Returns why a drill must not begin, or null if it may. A freeze prevents a drill too, because a
 * frozen service would not fail over.
 */
function illness(view: DaemonView): string | null {
  const {level, text} = headline(view, null);
  const isDamped = view.takeover.damping !== undefined;
  return level === 'OK' || (level === 'UNPROTECTED' && !isDamped) ? null : `${level} - ${text}`;
}

interface Preview {
  /**
   * The state of the cluster when the forecast was made. If it changes, the forecast is made again.
   */
  readonly standing: Standing;
  readonly forecast: Rehearsal;
  readonly entry: Entry;
}

function preview(config: ClusterConfig, view: DaemonView, {title, plan}: Trial): Preview {
  const watched = {plan, afterMs: recoverMs};
  const asPlanned = forecastDrill(config, view, watched);
  const isKill = plan.fault.option === 'kill' && isWell(asPlanned);
  const worst = (isKill && forecastWithoutRestart(config, view, watched)) || asPlanned;
  const mayBegin = isWell(worst);
  const forecast = mayBegin ? asPlanned : worst;
  const expected = forecast.services
    .filter(({before}) => before.length > 0)
    .map((one) => `${one.service}: ${expectedFateOf(one)}`);
  const result = mayBegin ? 'not made' : 'left out';
  const late = isKill ? ' if the killed daemon is not restarted in time' : '';
  const seen = mayBegin ? [] : [`left out, because a service would stay down or run twice${late}`];
  return {standing: standingOf(view), forecast, entry: {title, expected, seen, result, log: []}};
}

export async function drillAll(
  invocation: Invocation,
  config: ClusterConfig,
  view: DaemonView,
): Promise<number> {
  const {world, flags} = invocation;
  const trials = trialsOf(config, view);
  const previews = trials.map((trial) => {
    const one = preview(config, view, trial);
    const {title, expected, result} = one.entry;
    const fate =
      result === 'not made'
        ? expected.join('; ')
        : 'left out, because with this fault a service would stay down or run twice';
    world.stderr.write(`${printable(`${title}: ${fate}`)}\n`);
    return one;
  });
  const played = trials.filter((_, at) => previews[at]!.entry.result === 'not made');
  const allMs = played.reduce((sum, {plan}) => sum + plan.forMs + afterwardsMs, 0);
  world.stderr.write(`${plural(played.length, 'fault')}, about ${formatDuration(allMs)}.\n`);
  if (flags['dry-run'] === true) return exitCodes.done;
  const ill = illness(view);
  if (ill !== null) {
    world.stderr.write(`ha: refused: the cluster is not healthy: ${printable(ill)}\n`);
    return exitCodes.unsafe;
  }
  const warning =
    `This causes ${plural(played.length, 'real fault')} on the cluster ${view.cluster}, ` +
    'one by one. Ctrl-C stops the drill, but the current fault lasts until its planned end.';
  const refused = await confirm(invocation, {flag: 'yes', warning});
  if (refused !== null) return refused;
  const beganMs = world.wallMs();
  const stop = new AbortController();
  const release = world.onInterrupt(() => stop.abort());
  try {
    const end = await series(invocation, {config, trials, previews, signal: stop.signal});
    const report: DrillReport = {
      cluster: view.cluster,
      nodes: config.nodes,
      by: await world.actor(),
      beganMs,
      endedMs: world.wallMs(),
      ...end,
      interrupted: end.stopped === interrupted,
    };
    return await saveReport(invocation, report);
  } finally {
    release();
  }
}

interface Series {
  readonly config: ClusterConfig;
  readonly trials: readonly Trial[];
  readonly previews: readonly Preview[];
  readonly signal: AbortSignal;
}

/**
 * Injects the faults of the drill one after the other. A fault is skipped if its preview has left
 * it out. Returns a report entry for every fault, skipped or not. `stopped` says why the series
 * ended early, or is null.
 */
async function series(
  invocation: Invocation,
  {config, trials, previews, signal}: Series,
): Promise<Pick<DrillReport, 'entries' | 'stopped'>> {
  const done = previews.map(({entry}) => entry);
  for (const [at, trial] of trials.entries()) {
    if (done[at]!.result !== 'not made') continue;
    const view = await untilWell(invocation, signal);
    if (typeof view === 'string') return {entries: done, stopped: view};
    const first = previews[at]!;
    const isSame = isDeepStrictEqual(standingOf(view), first.standing);
    const {entry, forecast} = isSame ? first : preview(config, view, trial);
    done[at] = entry;
    if (entry.result !== 'not made') continue;
    invocation.world.stderr.write(`\n${printable(trial.title)}\n`);
    done[at] = await play(invocation, {config, view, plan: trial.plan, forecast, entry, signal});
    if (done[at].result !== 'as forecast') return {entries: done, stopped: whyStopped(done[at])};
  }
  const last = await untilWell(invocation, signal);
  return {entries: done, stopped: typeof last === 'string' ? last : null};
}

const interrupted = 'An operator ended the drill. Any fault still in progress ends as planned.';

function whyStopped({title, result}: Entry): string {
  if (result === 'interrupted') return interrupted;
  if (result === 'failed') return `The fault "${title}" could not be injected.`;
  return `"${title}" did not go as forecast.`;
}

/**
 * Waits until the cluster is healthy, and returns its status. Returns a message instead if this
 * takes too long, or if the operator interrupts the drill.
 */
async function untilWell(
  invocation: Invocation,
  signal: AbortSignal,
): Promise<DaemonView | string> {
  const endMs = performance.now() + recoverMs;
  for (;;) {
    if (signal.aborted) return interrupted;
    const seen = await askView(invocation);
    const isFresh = typeof seen !== 'number' && seen.stale === null;
    const ill = isFresh ? illness(seen.view) : 'the daemon of this node does not answer';
    if (isFresh && ill === null) return seen.view;
    if (performance.now() > endMs) {
      return `The cluster did not recover within ${formatDuration(recoverMs)}: ${ill}.`;
    }
    await sleep(stepMs, undefined, {signal}).catch(() => undefined);
  }
}

interface Scene {
  readonly config: ClusterConfig;
  readonly view: DaemonView;
  readonly plan: DrillPlan;
  readonly forecast: Rehearsal;
  readonly entry: Entry;
  readonly signal: AbortSignal;
}

async function play(
  invocation: Invocation,
  {config, view, plan, forecast, entry, signal}: Scene,
): Promise<Entry> {
  const {world} = invocation;
  const log: string[] = [];
  const stderr: Output = {
    isTerminal: world.stderr.isTerminal,
    columns: world.stderr.columns,
    rows: world.stderr.rows,
    write(text) {
      log.push(text.trimEnd());
      world.stderr.write(text);
    },
  };
  const setting = {view, nodes: config.nodes, plan, afterMs: recoverMs, signal};
  const seen = await carryOut({...invocation, world: {...world, stderr}}, setting);
  if (typeof seen === 'number') return {...entry, log, result: 'failed', seen: log.slice(-1)};
  const services = judgeDrill(forecast.services, seen);
  const asForecast = services.every((one) => one.asForecast);
  const result = signal.aborted ? 'interrupted' : asForecast ? 'as forecast' : 'otherwise';
  const fates = seen.filter(({before}) => before.length > 0);
  return {...entry, log, result, seen: fates.map((one) => `${one.service}: ${fateOf(one)}`)};
}

// Prints the report of a series of drills, and saves it as text and as HTML.

/** Returns 0 if every fault went as forecast and both files were written. */
async function saveReport({world, flags}: Invocation, report: DrillReport): Promise<number> {
  const date = new Date(report.beganMs).toISOString().slice(0, 19).replaceAll(':', '');
  const typed = flags['save'];
  const base =
    typeof typed === 'string'
      ? typed.replace(/\.(?:html|txt)$/, '')
      : `drill-${report.cluster}-${date}`;
  const text = reportText(report);
  if (flags['json'] === true) printJson(world, {isPassed: isPassed(report), ...report});
  else world.stdout.write(printableLines(text));
  try {
    await writeFile(`${base}.txt`, text);
    await writeFile(`${base}.html`, reportHtml(report));
  } catch (error) {
    const why = messageOf(error);
    world.stderr.write(`ha: the report was not saved: ${printable(why)}\n`);
    return exitCodes.failed;
  }
  world.stderr.write(`saved as ${printable(base)}.txt and ${printable(base)}.html\n`);
  return isPassed(report) ? exitCodes.done : exitCodes.failed;
}
