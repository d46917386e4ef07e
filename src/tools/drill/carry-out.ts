/** Causes the fault, and watches every node until the cluster is stable again. */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {performance} from 'node:perf_hooks';
import {setTimeout as sleep} from 'node:timers/promises';
import {formatDuration} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {habitsOf} from '../../base/os/habits.ts';
import {platform} from '../../base/os/platform.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {Tallied} from '../sim/tally.ts';
import {printable} from '../../operator/status/text.ts';
import {ask, explainFailure, viewOf} from '../../cli/ask-daemon/ask.ts';
import type {Invocation} from '../../cli/command-line/invocation.ts';
import {Poller} from './poller.ts';
import type {DrillPlan} from './order.ts';
import {drillMsMax} from '../../base/common/drill.ts';

/** How long the cluster must be stable before the drill ends, in ms. */
const calmMs = 5_000;
/**
 * How long to wait until a person has caused the fault, ms. The person may have to walk to the
 * machine.
 */
const powerMsMax = 600_000;
const silenceMs = 2_000;

export interface Setting {
  readonly view: DaemonView;
  readonly nodes: readonly NodeName[];
  readonly plan: DrillPlan;
  /** The longest time to keep watching the cluster after the fault has ended, in ms. */
  readonly afterMs: number;
  /**
   * When this signal is aborted, the drill stops watching the cluster. The fault is not cancelled:
   * it still ends at its planned time.
   */
  readonly signal?: AbortSignal;
}

/** Waits for `forMs`, or until the signal aborts the wait. */
async function pause(forMs: number, signal?: AbortSignal): Promise<void> {
  await sleep(forMs, undefined, signal === undefined ? {} : {signal}).catch(() => undefined);
}

/**
 * Injects the fault of a drill, watches the services, and returns what happened to each. If the
 * fault could not be injected, prints the reason and returns an exit code instead.
 */
export async function carryOut(
  invocation: Invocation,
  setting: Setting,
): Promise<readonly Tallied[] | number> {
  const {plan, afterMs, signal} = setting;
  await announce(invocation, setting, plan.dark === null ? plan.forMs + afterMs : powerMsMax);
  const result = await causeAndWatch(invocation, setting);
  // The fault of an interrupted drill continues, so its exemption is left to expire.
  if (signal?.aborted !== true) await announce(invocation, setting, 0);
  return result;
}

/**
 * Tells all nodes for how long the drill runs at most, so that its fault causes no damping. Errors
 * are ignored, because the drill may have powered a node off.
 */
async function announce(
  invocation: Invocation,
  {view, nodes}: Setting,
  longestMs: number,
): Promise<void> {
  const notice = {op: 'drill-notice', forMs: Math.min(longestMs, drillMsMax)} as const;
  await Promise.all(
    nodes.map((node) =>
      ask(invocation, {...notice, node: node === view.node ? null : node}, {silenceMs}),
    ),
  );
}

async function causeAndWatch(
  invocation: Invocation,
  setting: Setting,
): Promise<readonly Tallied[] | number> {
  const {view, nodes, plan} = setting;
  const {world} = invocation;
  const beganMs = world.wallMs();
  const say = (text: string): void => {
    const passed = formatDuration(Math.round((world.wallMs() - beganMs) / 100) * 100);
    world.stderr.write(`${passed.padStart(8)}  ${printable(text)}\n`);
  };
  // Watch only services that are running and not frozen. A frozen service that the fault stops is
  // not restarted, so the drill would wait in vain for the cluster to become stable.
  const services = view.services
    .filter(({owner, flex, frozen}) => (owner !== null || (flex?.up ?? 0) > 0) && !frozen)
    .map(({name}) => name);
  const arrivedMs = new Map<ServiceName, number>();
  const onChange = (service: ServiceName, on: readonly NodeName[]): void => {
    say(`${service} runs on ${on.join(' and ') || 'no node'}`);
    if (on.some((node) => node !== plan.fault.id) && !arrivedMs.has(service))
      arrivedMs.set(service, performance.now());
  };
  const poller = new Poller(
    {services, clones: view.services.filter(({flex}) => flex), dark: plan.dark},
    {look: (node) => look(invocation, {node, local: view.node}), onChange},
  );
  await poller.begin(nodes);
  for (const {node, ...order} of plan.orders) {
    const answer = await ask(invocation, {
      op: 'drill',
      node: node === view.node ? null : node,
      ...order,
    });
    if (!answer.ok || answer.value.exit !== exitCodes.done) {
      poller.end();
      if (!answer.ok) return explainFailure(invocation, answer.error);
      world.stderr.write(`ha: ${node}: ${printable(answer.value.text)}\n`);
      return answer.value.exit;
    }
    say(`${node}: ${answer.value.text}`);
  }
  const faultMs = performance.now();
  if (plan.dark !== null) say(byHand(plan.fault.option, plan.dark));
  if (plan.dark !== null && !(await fallsSilent(poller, plan.dark))) {
    poller.end();
    world.stderr.write(
      `ha: ${plan.dark} still answers, so the fault was not caused. The drill is cancelled.\n`,
    );
    return exitCodes.failed;
  }
  await watch(poller, setting);
  return poller.end().map((one) => {
    const atMs = arrivedMs.get(one.service);
    const wasPaused = plan.fault.option === 'pause' && String(one.before) === plan.fault.id;
    const hasMoved = atMs !== undefined && one.after.some((node) => node !== plan.fault.id);
    return wasPaused && hasMoved ? {...one, movedMs: atMs - faultMs} : one;
  });
}

/** Waits until the fault has ended and the cluster is stable. */
async function watch(poller: Poller, {plan, afterMs, signal}: Setting): Promise<void> {
  await pause(plan.forMs, signal);
  const limitMs = performance.now() + afterMs;
  while (poller.calmMs() < calmMs && performance.now() < limitMs) {
    await pause(calmMs / 10, signal);
    if (signal?.aborted === true) break;
  }
}

function byHand(option: string, node: NodeName): string {
  if (option !== 'panic') return `now cut the power of ${node}, by hand`;
  const {panic} = habitsOf(platform);
  return `now end the kernel of ${node}, which loses what it has not written. Run there: ${panic}`;
}

/** False if the node still answers after `powerMsMax`. */
async function fallsSilent(poller: Poller, node: NodeName): Promise<boolean> {
  const limitMs = performance.now() + powerMsMax;
  while (!poller.isSilent(node) && performance.now() < limitMs) await sleep(calmMs / 10);
  return poller.isSilent(node);
}

async function look(
  invocation: Invocation,
  {node, local}: {readonly node: NodeName; readonly local: NodeName},
): Promise<DaemonView | null> {
  const question = {op: 'view', node: node === local ? null : node} as const;
  const answer = await ask(invocation, question, {silenceMs});
  return answer.ok ? viewOf(answer.value) : null;
}
