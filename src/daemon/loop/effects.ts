/**
 * Dispatches each decision of the engine to the component that carries it out.
 *
 * A decision that can not be written to the journal is normally dropped, and the client is told.
 * Decisions that only reduce risk are carried out anyway: a full disk must not prevent a service
 * from stopping.
 */

import type {ServiceConfig, WatchdogConfig} from '../../config/types.ts';
import {apart, attempt, settled} from '../../base/host/faults.ts';
import type {Effect, NoticeLevel, RunCommand} from '../../state/effects.ts';
import type {Input} from '../../state/inputs.ts';
import {unrecordedAnswer} from '../../engine/commands/unrecorded.ts';
import type {Runner} from '../../failover/io/runner.ts';
import type {ActionPlan, ServiceProbe} from '../../failover/types.ts';
import type {DeadlineMessage} from '../../guard/types.ts';
import {assert, unreachable} from '../../base/common/assert.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {DiskId, LinkId, NodeName, ServiceName} from '../../base/common/ids.ts';
import type {HaError} from '../../base/common/result.ts';
import type {OutwardEffect} from './executor.ts';
import type {Log} from '../log/log.ts';
import type {Orders} from './waiting-clients.ts';
import type {OwnLink} from '../../config/cluster/own-link.ts';
import type {Check} from '../../base/common/readiness.ts';

export interface EffectPorts {
  readonly log: Log;
  readonly orders: Orders;
  readonly runner: Runner;
  readonly media: {
    send(link: LinkId, bytes: Uint8Array): void;
    openBeside(links: readonly OwnLink[]): void;
    sendBeside(link: OwnLink, bytes: Uint8Array): void;
    learn(link: LinkId, node: NodeName, address: string): void;
    writeSlot(disk: DiskId, bytes: Uint8Array): void;
    readSlots(disk: DiskId): void;
  };
  readonly watchdog: {
    arm(order: WatchdogConfig): void;
    feed(untilMs: number): void;
    release(): void;
  };
  readonly guard: {order(message: DeadlineMessage): void};
  readonly fencer: {
    /**
     * Fences a node, trying its fence devices in order. The engine gets the result as the input
     * `fence-result`.
     */
    begin(order: Extract<Effect, {readonly type: 'fence'}>): void;
    hear(word: Extract<Effect, {readonly type: 'fence-word'}>): void;
    switchOn(node: NodeName, level: number): void;
    /** Queries the power state of a node. The engine gets the result as the input `power`. */
    look(node: NodeName, attempt: number, level: number): void;
  };
  selfFence(method: WatchdogConfig['selfFence']): void;
  /**
   * Returns the last known configuration of the service. This configuration is needed to stop the
   * service, even after the service was removed from the configuration files.
   */
  service(name: ServiceName): ServiceConfig | undefined;
  adopt(effect: Extract<Effect, {readonly type: 'adopt'}>): void;
  expectStart(effect: Extract<Effect, {readonly type: 'expect-start'}>): void;
  tryTransfers(effect: Extract<Effect, {readonly type: 'try-transfers'}>): void;
  poolers(effect: Extract<Effect, {readonly type: `${string}-poolers`}>): void;
  runCommand(effect: RunCommand): void;
  useConfig(digest: string): void;
  give(input: Input): void;
  drain(): void;
  exit(code: number): void;
  /** Called after a change that the status must show at once. */
  changed(text: string): void;
}

/**
 * The pause before a retry if disarming the watchdog has failed, ms. It is much shorter than any
 * watchdog timeout.
 */
const releaseAgainMs = 100;

/**
 * Carries out a decision of the engine. Never throws: a failure is reported to whoever is waiting
 * for the result.
 */
export function performEffect(effect: OutwardEffect, ports: EffectPorts): void {
  within(effect, ports, () => carryOut(effect, ports));
}

function within(effect: OutwardEffect, ports: EffectPorts, work: () => void): void {
  attempt(`the effect ${effect.type}`, work, (why) =>
    apart('reporting a failed effect', () => failEffect(effect, why, ports)),
  );
}

function carryOut(effect: OutwardEffect, ports: EffectPorts): void {
  switch (effect.type) {
    case 'send':
      return ports.media.send(effect.link, effect.bytes);
    case 'send-beside':
      return ports.media.sendBeside(effect.link, effect.bytes);
    case 'open-beside':
      return ports.media.openBeside(effect.links);
    case 'use-config':
      return ports.useConfig(effect.digest);
    case 'adopt':
      return ports.adopt(effect);
    case 'learn-address':
      return ports.media.learn(effect.link, effect.node, effect.address);
    case 'write-slot':
      return ports.media.writeSlot(effect.disk, effect.bytes);
    case 'read-slots':
      return ports.media.readSlots(effect.disk);
    case 'probe':
      return probe(effect, ports);
    case 'check-ready':
      return checkReady(effect, ports);
    case 'expect-start':
      return ports.expectStart(effect);
    case 'run-command':
      return ports.runCommand(effect);
    case 'try-transfers':
      return ports.tryTransfers(effect);
    case 'pause-poolers':
    case 'release-poolers':
      return ports.poolers(effect);
    case 'run-plan':
      return runPlan(effect.plan, ports);
    case 'abort-plan':
      return void ports.runner.abort(effect.plan);
    case 'give-record':
      return ports.runner.giveRecord(effect.plan, effect.record);
    case 'arm-watchdog':
    case 'feed-watchdog':
    case 'release-watchdog':
      return tendWatchdog(effect, ports);
    case 'guard':
      return ports.guard.order(effect.order);
    case 'fence':
    case 'fence-word':
    case 'switch-on':
    case 'look-power':
      return callFencer(effect, ports);
    case 'drain':
      return ports.drain();
    case 'confirm-saved':
      return ports.give({...effect, type: 'saved'});
    case 'notice':
      return notice(effect, ports);
    case 'progress':
      return ports.orders.progress(effect.id, effect.text);
    case 'reply':
      return ports.orders.end(effect.id, effect.answer);
    case 'exit':
      return ports.exit(effect.code);
    case 'self-fence':
      notice({...effect, type: 'notice', level: 'alarm', service: null}, ports);
      ports.selfFence(effect.method);
      return;
    default:
      unreachable(effect);
  }
}

function callFencer(
  effect: Extract<Effect, {readonly type: 'fence' | 'fence-word' | 'switch-on' | 'look-power'}>,
  {fencer}: EffectPorts,
): void {
  if (effect.type === 'fence') fencer.begin(effect);
  else if (effect.type === 'fence-word') fencer.hear(effect);
  else if (effect.type === 'switch-on') fencer.switchOn(effect.node, effect.level);
  else fencer.look(effect.node, effect.attempt, effect.level);
}

function tendWatchdog(
  effect: Effect & {readonly type: `${string}-watchdog`},
  {watchdog}: EffectPorts,
): void {
  if (effect.type === 'arm-watchdog') watchdog.arm(effect.config);
  else if (effect.type === 'feed-watchdog') watchdog.feed(effect.untilMs);
  else watchdog.release();
}

/**
 * Handles a decision whose record could not be written to the state directory. Starts and fencing
 * are refused, and everybody who waits for them is informed. Stops, the end of a suspension, which
 * needs no new epoch, and decisions that need no record, are still carried out.
 */
export function dropEffect(effect: OutwardEffect, error: HaError, ports: EffectPorts): void {
  within(effect, ports, () => drop(effect, error, ports));
}

function drop(effect: OutwardEffect, error: HaError, ports: EffectPorts): void {
  switch (effect.type) {
    case 'run-plan':
      if (effect.plan.kind === 'stop' || effect.plan.resumes === true) runPlan(effect.plan, ports);
      else
        refusePlan(
          effect.plan,
          `the start was refused, because it could not be recorded on disk: ${error.message}`,
          ports,
        );
      return;
    case 'reply':
      ports.orders.end(effect.id, unrecordedAnswer(effect, error));
      return;
    case 'fence': {
      const {node} = effect;
      const why = `the attempt could not be recorded on disk: ${error.message}`;
      const detail = `fencing was not started, because ${why}`;
      const report = {off: false, level: null, detail, durationMs: 0};
      ports.give({type: 'fence-result', node, attempt: effect.attempt, report});
      return;
    }
    case 'send':
    case 'send-beside':
    case 'write-slot':
      return; // The heartbeat is dropped. The next one has the current state of this node.
    case 'read-slots':
    case 'use-config':
    case 'confirm-saved':
      return; // The engine asks again.
    case 'open-beside':
    case 'adopt':
    case 'learn-address':
    case 'abort-plan':
    case 'give-record':
    case 'arm-watchdog':
    case 'feed-watchdog':
    case 'release-watchdog':
    case 'guard':
    case 'fence-word':
    case 'switch-on':
    case 'look-power':
    case 'probe':
    case 'expect-start':
    case 'check-ready':
    case 'run-command':
    case 'try-transfers':
    case 'pause-poolers':
    case 'release-poolers':
    case 'drain':
    case 'notice':
    case 'progress':
    case 'exit':
    case 'self-fence':
      performEffect(effect, ports);
      return;
    default:
      unreachable(effect);
  }
}

/**
 * Handles a decision that could not be carried out because of an internal error. Everybody who
 * waits for the result is informed. A start or stop gets the result `unknown`, because a part of
 * the service may be running.
 */
function failEffect(effect: OutwardEffect, why: string, ports: EffectPorts): void {
  switch (effect.type) {
    case 'run-plan': {
      const {id, service} = effect.plan;
      const outcome = {kind: 'unknown', clean: false, detail: why, durationMs: 0} as const;
      ports.give({type: 'plan-result', plan: id, service, outcome});
      return;
    }
    case 'probe':
      ports.give({type: 'probe-result', service: effect.service, probe: unseen});
      return;
    case 'check-ready':
      ports.give({type: 'ready-result', service: effect.service, checks: []});
      return;
    case 'try-transfers': {
      const faults = effect.nodes.map((node) => ({node, text: why}));
      ports.give({type: 'transfers', service: effect.service, faults});
      return;
    }
    case 'fence':
    case 'switch-on':
    case 'look-power':
      return ports.give(failedCall(effect, why));
    case 'drain':
      return ports.give({type: 'drained'});
    case 'reply':
      ports.orders.end(effect.id, {exit: exitCodes.failed, text: why, askNode: null});
      return;
    // The engine has decided that this daemon must not go on, but the self-fence or the orderly
    // exit has failed. So end the process directly.
    case 'self-fence':
    case 'exit':
      ports.exit(exitCodes.failed);
      return;
    case 'arm-watchdog':
      ports.give({type: 'watchdog', report: {state: 'failed', detail: why}});
      return;
    // Retry disarming the watchdog. The daemon no longer feeds it, so it would reset the node if it
    // stayed armed.
    case 'release-watchdog':
      setTimeout(() => performEffect(effect, ports), releaseAgainMs);
      return;
    case 'fence-word':
    case 'send':
    case 'send-beside':
    case 'open-beside':
    case 'confirm-saved': // The peers merely stay bound by their promise.
    case 'run-command': // The engine's wait for its result has a limit.
    case 'pause-poolers': // So has this wait.
    case 'release-poolers': // The driver limits the length of a pause.
    case 'use-config':
    case 'write-slot':
    case 'read-slots':
    case 'adopt':
    case 'learn-address':
    case 'expect-start':
    case 'feed-watchdog':
    case 'guard':
    case 'abort-plan':
    case 'give-record':
    case 'notice':
    case 'progress':
      // Nothing waits for the result of these actions. Their failure shows up in the status.
      return;
    default:
      unreachable(effect);
  }
}

/** The result that is reported if a probe could not run. */
const unseen: ServiceProbe = {state: 'unknown', partial: false, verifiable: true, resources: []};

function probe(effect: Effect & {readonly type: 'probe'}, ports: EffectPorts): void {
  const {service: name} = effect;
  const service = ports.service(name);
  assert(service !== undefined, `cannot probe ${name}: this service was never configured`);
  const looking = settled(
    `the check of ${name}`,
    () => ports.runner.probe(service, effect),
    () => unseen,
  );
  void looking.then((result) => ports.give({type: 'probe-result', service: name, probe: result}));
}

/** The engine always gets an answer. A resource that it does not name counts as unknown. */
function checkReady(effect: Effect & {readonly type: 'check-ready'}, ports: EffectPorts): void {
  const {service: name} = effect;
  const service = ports.service(name);
  assert(
    service !== undefined,
    `cannot check whether ${name} can start: this service was never configured`,
  );
  const checking = settled<readonly Check[]>(
    `checking whether ${name} can start`,
    () => ports.runner.ready({...effect, service}),
    () => [],
  );
  void checking.then((checks) => ports.give({type: 'ready-result', service: name, checks}));
}

function runPlan(plan: ActionPlan, ports: EffectPorts): void {
  const service = ports.service(plan.service);
  assert(
    service !== undefined,
    `cannot start or stop ${plan.service}: this service was never configured`,
  );
  ports.runner.run(plan, service);
}

function refusePlan(plan: ActionPlan, detail: string, ports: EffectPorts): void {
  const outcome = {kind: 'failed', clean: true, detail, durationMs: 0} as const;
  ports.give({type: 'plan-result', plan: plan.id, service: plan.service, outcome});
}

const levels = {info: 'info', warning: 'warn', alarm: 'error'} as const satisfies Record<
  NoticeLevel,
  string
>;

function notice(effect: Extract<Effect, {readonly type: 'notice'}>, ports: EffectPorts): void {
  const {service, cause, level} = effect;
  const fields = service === null ? {} : {service};
  ports.log[levels[level]]({...fields, reason: cause.reason}, cause.detail);
  ports.changed(service === null ? cause.detail : `${service}: ${cause.detail}`);
}

function failedCall(
  effect: Extract<Effect, {readonly type: 'fence' | 'switch-on' | 'look-power'}>,
  detail: string,
): Input {
  const {node} = effect;
  if (effect.type === 'switch-on') return {type: 'fence-tried', node, level: effect.level, detail};
  const asked = {node, attempt: effect.attempt};
  if (effect.type === 'look-power') return {type: 'power', ...asked, state: 'unknown', detail};
  const report = {off: false, level: null, detail, durationMs: 0};
  return {type: 'fence-result', ...asked, report};
}
