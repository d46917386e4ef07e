/** Carries out the decisions of the engine in a simulated daemon, and returns their results. */

import type {ServiceConfig} from '../../config/types.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {Input} from '../../state/inputs.ts';
import type {OutwardEffect} from '../../engine/executor.ts';
import {unrecordedAnswer} from '../../engine/commands/unrecorded.ts';
import type {ActionPlan} from '../../failover/types.ts';
import type {DaemonPorts} from './daemon-ports.ts';
import type {SharedDisk} from './disk.ts';
import {SimFencer} from './fencer.ts';
import {SimProcess} from './guard/process.ts';
import type {Life} from './life.ts';
import {LocalServices, type Helpers} from './local-services.ts';
import type {Roughness} from './rough.ts';
import {Helper} from './disk-helper.ts';
import {storesOf} from '../../lease/groups.ts';

/** The duration of a call to the watchdog's driver, ms. */
const deviceMs = 5;
/** How long it takes to read all received packets, ms. */
const drainMs = 2;

/** The simulated process in which the decisions are carried out. */
export interface ShellProcess extends Life {
  readonly dead: boolean;
  give(input: Input): void;
  /** The configuration of the service now, also if a reload has added or removed it. */
  service(name: ServiceName): ServiceConfig | undefined;
}

export class SimShell {
  readonly runner: LocalServices;
  readonly #process: ShellProcess;
  readonly #ports: DaemonPorts;
  readonly #rough: Roughness;
  readonly #supervisor: Helpers['supervisor'];
  readonly #fencer: SimFencer;
  readonly #helpers: ReadonlyMap<string, Helper>;

  constructor(process: ShellProcess, ports: DaemonPorts, own: Helpers) {
    this.#process = process;
    this.#ports = ports;
    this.#rough = own.rough;
    this.#supervisor = own.supervisor;
    this.runner = new LocalServices(process, ports, own);
    this.#fencer = this.#createFencer();
    const stores = storesOf<SharedDisk>({disks: ports.disks, witness: ports.etcd});
    this.#helpers = new Map(stores.map((store) => [store.config.id, this.#createHelper(store)]));
  }

  /** Call this when the process has ended. */
  close(): void {
    for (const helper of this.#helpers.values()) helper.close();
    this.#supervisor.close();
  }

  perform(effect: OutwardEffect): void {
    if (this.#process.dead) return;
    const {send, onReply, onExit} = this.#ports;
    switch (effect.type) {
      case 'send':
        if (!this.#rough.losesFrame()) send(effect.link, effect.bytes);
        return;
      case 'send-beside':
        return send(effect.link.id, effect.bytes, effect.link);
      case 'use-config':
        return this.#ports.useConfig(effect.digest);
      case 'write-slot':
        return this.#helpers.get(effect.disk)?.write(effect.bytes);
      case 'read-slots':
        return this.#helpers.get(effect.disk)?.read();
      case 'probe':
        return this.#probe(effect);
      case 'check-ready':
        return this.#checkReady(effect);
      case 'run-command':
        return this.#runCommand(effect);
      case 'try-transfers':
      case 'pause-poolers':
        return this.#prepareMove(effect);
      case 'run-plan': {
        const {plan} = effect;
        const service = this.#process.service(plan.service);
        if (plan.kind === 'start' && this.#rough.refusesStart()) this.#refuse(plan);
        else if (service !== undefined) this.runner.run(plan, service);
        return;
      }
      case 'abort-plan':
        return this.runner.abort(effect.plan);
      case 'give-record':
        return this.runner.giveRecord(effect.plan, effect.record);
      case 'arm-watchdog':
      case 'feed-watchdog':
      case 'release-watchdog':
        return this.#tendWatchdog(effect);
      case 'fence':
      case 'fence-word':
      case 'switch-on':
      case 'look-power':
        return this.#callDevice(effect);
      case 'self-fence':
        return this.#ports.onFence();
      case 'drain':
        this.#process.later(drainMs, () => this.#process.give({type: 'drained'}));
        return;
      case 'confirm-saved':
        return this.#process.give({...effect, type: 'saved'});
      case 'reply':
        return onReply(effect.id, effect.answer);
      case 'exit':
        return onExit();
      case 'guard':
        this.#supervisor.order(effect.order);
        return;
      case 'adopt':
      case 'open-beside':
      case 'learn-address':
      case 'notice':
      case 'progress':
      // The clients' network and their poolers are not simulated.
      case 'expect-start':
      case 'release-poolers':
    }
  }

  #checkReady(effect: OutwardEffect & {type: 'check-ready'}): void {
    const service = this.#process.service(effect.service);
    if (service !== undefined) this.runner.checkReady({...effect, service});
  }

  /** Scheduled transfers and poolers are not simulated, so the preparation of a move succeeds. */
  #prepareMove(effect: OutwardEffect & {type: 'try-transfers' | 'pause-poolers'}): void {
    const input: Input =
      effect.type === 'try-transfers'
        ? {type: 'transfers', service: effect.service, faults: []}
        : {...effect, type: 'poolers-paused', result: {obstacle: null, warnings: []}};
    this.#process.later(0, () => this.#process.give(input));
  }

  /** Sends a request to etcd. If the response arrives while the daemon is paused, it is queued. */
  /**
   * Arms, feeds or releases the watchdog. As in the real daemon, a feed request is ignored once its
   * deadline (`untilMs`) has passed.
   */
  #tendWatchdog(
    effect: OutwardEffect & {type: 'arm-watchdog' | 'feed-watchdog' | 'release-watchdog'},
  ): void {
    const {machine} = this.#ports;
    switch (effect.type) {
      case 'arm-watchdog': {
        const report = machine.watchdog.arm(effect.config.timeoutMs);
        this.#process.later(deviceMs, () => this.#process.give({type: 'watchdog', report}));
        return;
      }
      case 'feed-watchdog':
        if (this.#process.nowMs() < effect.untilMs) machine.watchdog.feed();
        return;
      case 'release-watchdog':
        machine.watchdog.release();
        this.#process.later(deviceMs, () =>
          this.#process.give({type: 'watchdog', report: {state: 'released'}}),
        );
    }
  }

  /**
   * Handles a decision whose journal record could not be written:
   * - A start or a fencing is refused.
   * - A heartbeat is not sent.
   * - A waiting client still gets a response.
   * - Any other decision, such as a stop, is carried out anyway.
   */
  dropped(effect: OutwardEffect): void {
    switch (effect.type) {
      case 'fence': {
        const {node, attempt} = effect;
        const report = {off: false, level: null, detail: 'not begun', durationMs: 0};
        this.#process.give({type: 'fence-result', node, attempt, report});
        return;
      }
      case 'run-plan':
        if (effect.plan.kind === 'stop' || effect.plan.resumes === true) this.perform(effect);
        else this.#refuse(effect.plan);
        return;
      case 'reply': {
        const error = {
          code: 'HA_STORAGE_IO',
          message: 'cannot write to the state directory',
        } as const;
        this.#ports.onReply(effect.id, unrecordedAnswer(effect, error));
        return;
      }
      case 'send':
      case 'send-beside':
      case 'use-config':
      case 'write-slot':
      case 'read-slots':
      case 'confirm-saved':
        return;
      case 'abort-plan':
      case 'give-record':
      case 'arm-watchdog':
      case 'feed-watchdog':
      case 'guard':
      case 'release-watchdog':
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
      case 'adopt':
      case 'open-beside':
      case 'learn-address':
      case 'notice':
      case 'progress':
      case 'exit':
      case 'self-fence':
        this.perform(effect);
    }
  }

  #probe(effect: Extract<OutwardEffect, {readonly type: 'probe'}>): void {
    const service = this.#process.service(effect.service);
    if (service !== undefined) this.runner.probe(service, effect);
  }

  /** No fault of the simulator makes such a command fail. */
  #runCommand({service, id}: Extract<OutwardEffect, {readonly type: 'run-command'}>): void {
    const result = {type: 'command-result', service, id, fault: null} as const;
    this.#process.later(0, () => this.#process.give(result));
  }

  #refuse(plan: ActionPlan): void {
    const outcome = {kind: 'failed', clean: true, detail: 'not run', durationMs: 0} as const;
    this.#process.give({type: 'plan-result', plan: plan.id, service: plan.service, outcome});
  }

  #createHelper(disk: SharedDisk): Helper {
    const {clock, machine, inForce} = this.#ports;
    return new Helper({
      life: this.#process,
      disk,
      node: machine.node,
      peers: () => inForce().nodes.filter((node) => node !== machine.node),
      process: new SimProcess(clock, machine),
      give: (input) => {
        if (input.type === 'slot') this.#supervisor.read(input.disk, input.node, input.bytes);
        this.#process.give(input);
      },
      onHeard: (news) => this.#ports.onSlotHeard(disk.config.id, news),
    });
  }

  #callDevice(
    effect: Extract<
      OutwardEffect,
      {readonly type: 'fence' | 'fence-word' | 'switch-on' | 'look-power'}
    >,
  ): void {
    const {observer, machine, clock} = this.#ports;
    if (effect.type === 'fence-word') return this.#fencer.hear(effect);
    if (effect.type === 'switch-on') return this.#fencer.switchOn(effect.node, effect.level);
    if (effect.type === 'look-power')
      return this.#fencer.look(effect.node, effect.attempt, effect.level);
    observer.onFenceBegin(machine.node, effect.node, effect.attempt, clock.nowMs());
    this.#fencer.begin(effect);
  }

  #createFencer(): SimFencer {
    const {machine, inForce, observer, clock, bmc} = this.#ports;
    return new SimFencer({
      life: this.#process,
      node: machine.node,
      fences: (node) => inForce().fences.filter((fence) => fence.node === node),
      bmc,
      onReport: (node, report) => observer.onFenceEnd(machine.node, node, report, clock.nowMs()),
      onReadOff: (node) => observer.onReadOff(machine.node, node, clock.nowMs()),
      give: (input) => this.#process.give(input),
    });
  }
}
