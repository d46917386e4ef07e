/**
 * The simulated fence agent, which follows the same rules as src/drivers/fence. It tries the
 * fencing levels in order. An attempt succeeds only if the fence device has reported the node as
 * "on" at some earlier time, accepts the power-off request, and then reports "off". The agent is a
 * separate process, so it keeps running while the daemon is paused. It does not sleep after `off`,
 * so there is no need to query the device during that action, as the driver does for IPMI agents.
 */

import {SeenOn} from '../../config/times/fence-seen.ts';
import {powerPollMs} from '../../base/common/fence-seconds.ts';
import type {FenceConfig} from '../../config/types.ts';
import type {Effect} from '../../state/effects.ts';
import type {Input} from '../../state/inputs.ts';
import type {FenceReport, PowerState} from '../../failover/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {BmcAction, BmcAnswer, SimBmc} from './bmc.ts';
import type {Life} from './life.ts';
import {drive, wait, type Work} from '../../base/common/work.ts';

export interface FencerPorts {
  readonly life: Life;
  /** The node that runs the agent. */
  readonly node: NodeName;
  fences(node: NodeName): readonly FenceConfig[];
  bmc(node: NodeName): SimBmc;
  /** Called with the result of the agent, before the daemon receives it. */
  onReport(node: NodeName, report: FenceReport): void;
  /** The same for a reading of the power that says "off". */
  onReadOff(node: NodeName): void;
  readonly give: (input: Input) => void;
}

/** How many ms an agent needs to start and log in to the device. */
const loginMs = 60;
/** An agent repeats a request after this many ms without an answer, as ipmitool does. */
const repeatMs = 1_000;

type Order = Extract<Effect, {readonly type: 'fence'}>;

/** One fencing. */
interface Shot extends Order {
  isRecalled: boolean;
  /** The last device to which `off` was sent. */
  sent: FenceConfig | null;
  before?: 'on' | 'off';
  /** When the last request began. */
  askedMs: number;
  /** Ends the wait for the engine's word. */
  wake: (isPermitted: boolean) => void;
}

interface Try {
  readonly off: boolean;
  readonly detail: string;
}

/** Until when a request is repeated, and what ends it before. */
interface Span {
  readonly untilMs: number;
  readonly isEnded?: () => boolean;
  readonly shot?: Shot;
}

export class SimFencer {
  readonly #ports: FencerPorts;
  readonly #shots = new Map<NodeName, Shot>();
  readonly #seenOn = new SeenOn();

  constructor(ports: FencerPorts) {
    this.#ports = ports;
  }

  /**
   * Starts fencing `node`. A fence device is trusted only after it has reported the node as "on" at
   * least once. Without such a report, the device might be controlling the wrong machine.
   */
  begin(order: Order): void {
    const {node, attempt, known = false} = order;
    const shot: Shot = {...order, isRecalled: false, sent: null, askedMs: 0, wake: () => {}};
    this.#shots.set(node, shot);
    const {life} = this.#ports;
    const [first] = this.#ports.fences(node);
    if (known && first !== undefined) this.#seenOn.note(first, 'on');
    const begunMs = life.nowMs();
    drive(this.#ports.life, this.#run(shot), ({off, level, detail}) => {
      const before = off && shot.before !== undefined && {before: shot.before};
      const after = off && {offAfterMs: shot.askedMs - begunMs};
      const report = {off, level, detail, ...before, ...after, durationMs: life.nowMs() - begunMs};
      this.#ports.onReport(node, report);
      life.event(() => this.#ports.give({type: 'fence-result', node, attempt, report}));
    });
  }

  switchOn(node: NodeName, level: number): void {
    const {life, give} = this.#ports;
    const fence = this.#ports.fences(node).find((one) => one.level === level);
    if (fence === undefined) return;
    const untilMs = life.nowMs() + (fence.retries + 1) * fence.timeoutMs;
    drive(life, this.#ask(fence, 'on', {untilMs}), (answer) => {
      const detail = `on: ${answer ?? 'no answer'}`;
      if (answer !== 'done') life.event(() => give({type: 'fence-tried', node, level, detail}));
    });
  }

  hear({node, attempt, word}: Extract<Effect, {readonly type: 'fence-word'}>): void {
    const shot = this.#shots.get(node);
    if (shot?.attempt !== attempt) return;
    shot.isRecalled ||= word === 'stop';
    shot.wake(word === 'go');
  }

  look(node: NodeName, attempt: number, level: number): void {
    const {life, give} = this.#ports;
    const fence = this.#ports.fences(node).find((one) => one.level === level);
    const tell = (answer: BmcAnswer | null): void => {
      const state = powerOf(answer);
      if (fence !== undefined) this.#seenOn.note(fence, state);
      if (state === 'off' && node !== this.#ports.node) this.#ports.onReadOff(node);
      const said = {
        detail: `status: ${answer ?? 'no answer'}`,
        ...(answer === null && {isLate: true as const}),
      };
      life.event(() => give({type: 'power', node, attempt, state, ...said}));
    };
    if (fence === undefined) tell(null);
    else drive(life, this.#ask(fence, 'status', {untilMs: life.nowMs() + fence.timeoutMs}), tell);
  }

  *#run(shot: Shot): Work<Omit<FenceReport, 'durationMs'>> {
    let said = 'no fence device is configured';
    let justOn = shot.rechecks?.justOn;
    for (const fence of this.#ports.fences(shot.node)) {
      for (let count = 0; count <= fence.retries && !shot.isRecalled; count += 1) {
        const outcome = yield* this.#try(fence, shot, justOn === fence.level);
        justOn = undefined;
        said = `level ${fence.level}: ${outcome.detail}`;
        if (outcome.off) return {off: true, level: fence.level, detail: said};
      }
    }
    if (!shot.isRecalled || shot.sent === null) return {off: false, level: null, detail: said};
    const {level, timeoutMs} = shot.sent;
    const untilMs = this.#ports.life.nowMs() + timeoutMs;
    const isEnded = (): boolean => this.#shots.get(shot.node) !== shot;
    const {off, detail} = yield* this.#awaitOff(shot.sent, {untilMs, isEnded, shot});
    return {off, level: off ? level : null, detail: `level ${level}: ${detail}`};
  }

  *#try(fence: FenceConfig, shot: Shot, isJustOn: boolean): Work<Try> {
    const untilMs = this.#ports.life.nowMs() + fence.timeoutMs;
    const span = {untilMs, isEnded: () => shot.isRecalled, shot};
    if (isJustOn && this.#seenOn.knows(fence)) shot.before = 'on';
    else if (shot.rechecks !== undefined || !this.#seenOn.knows(fence)) {
      const before = powerOf(yield* this.#ask(fence, 'status', span));
      this.#seenOn.note(fence, before);
      if (shot.sent === null && before !== 'unknown') shot.before = before;
      const detail = `status: ${before}`;
      if (!this.#seenOn.knows(fence)) {
        const doubt =
          'the device has never reported the node as "on", so the device is not trusted';
        return {off: false, detail: `${detail}; ${doubt}`};
      }
      const off = before === 'off' && shot.rechecks?.trusted.includes(fence.level) === true;
      if (off || before === 'unknown') return {off, detail};
    }
    if (shot.rechecks !== undefined && !(yield* this.#isPermitted(fence, shot, untilMs))) {
      return {off: false, detail: 'no off was sent'};
    }
    shot.sent = fence;
    const ordered = yield* this.#ask(fence, 'off', span);
    if (ordered !== 'done') return {off: false, detail: `off: ${ordered ?? 'no answer'}`};
    return yield* this.#awaitOff(fence, span);
  }

  *#isPermitted({level}: FenceConfig, shot: Shot, untilMs: number): Work<boolean> {
    const {life, give} = this.#ports;
    if (shot.isRecalled) return false;
    return yield* wait<boolean>((resume) => {
      let isOpen = true;
      const settle = (isPermitted: boolean): void => {
        if (isOpen) life.outside(0, () => resume(isPermitted));
        isOpen = false;
      };
      shot.wake = settle;
      life.outside(Math.max(0, untilMs - life.nowMs()), () => settle(false));
      life.event(() => give({type: 'fence-ready', node: shot.node, attempt: shot.attempt, level}));
    });
  }

  *#awaitOff(fence: FenceConfig, span: Span): Work<Try> {
    for (;;) {
      const state = yield* this.#ask(fence, 'status', span);
      if (state === 'off') return {off: true, detail: 'status: off'};
      if (state !== 'on') return {off: false, detail: `status: ${state ?? 'no answer'}`};
      if (this.#ports.life.nowMs() + 2 * powerPollMs >= span.untilMs) {
        return {off: false, detail: 'status: it is still on'};
      }
      yield* this.#rest(powerPollMs);
    }
  }

  /** Sends a request to the fence device. Returns its response, or null on a timeout. */
  *#ask(fence: FenceConfig, action: BmcAction, span: Span): Work<BmcAnswer | null> {
    const {untilMs, isEnded, shot} = span;
    const {life, node} = this.#ports;
    if (shot !== undefined) shot.askedMs = life.nowMs();
    yield* this.#rest(loginMs);
    return yield* wait<BmcAnswer | null>((resume) => {
      let isOpen = true;
      const settle = (answer: BmcAnswer | null): void => {
        if (!isOpen) return;
        isOpen = false;
        life.outside(0, () => resume(answer));
      };
      life.outside(Math.max(0, untilMs - life.nowMs()), () => settle(null));
      const send = (): void => {
        if (isEnded?.() === true) settle(null);
        if (!isOpen) return;
        const bmc = this.#ports.bmc(fence.node);
        bmc.ask(node, action, settle);
        // A slow device has got the request, and ignores its copies.
        if (bmc.mode !== 'slow') life.outside(repeatMs, send);
      };
      send();
    });
  }

  *#rest(ms: number): Work<void> {
    yield* wait<void>((resume) => {
      this.#ports.life.outside(ms, () => resume());
    });
  }
}

function powerOf(answer: BmcAnswer | null): PowerState {
  return answer === 'on' || answer === 'off' ? answer : 'unknown';
}
