/**
 * The simulated fence agent, which follows the same rules as src/drivers/fence. It tries the
 * fencing levels in order. An attempt succeeds only if the fence device has reported the node as
 * "on" at some earlier time, accepts the power-off request, and then reports "off". The agent is a
 * separate process, so it keeps running while the daemon is paused.
 */

import {SeenOn} from '../config/cluster/fence-seen.ts';
import {powerPollMs} from '../base/common/fence-agent.ts';
import type {FenceConfig} from '../config/types.ts';
import type {Input} from '../engine/state/types.ts';
import type {FenceReport, PowerState} from '../failover/types.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {BmcAction, BmcAnswer, SimBmc} from './bmc.ts';
import type {Life} from './life.ts';
import {drive, wait, type Work} from '../base/common/work.ts';

export interface FencerPorts {
  readonly life: Life;
  /** The node that runs the agent. */
  readonly node: NodeName;
  fences(node: NodeName): readonly FenceConfig[];
  bmc(node: NodeName): SimBmc;
  /** Called with the result of the agent, before the daemon receives it. */
  onReport(node: NodeName, report: FenceReport): void;
  readonly give: (input: Input) => void;
}

/** How many ms an agent needs to start and log in to the device. */
const loginMs = 60;

export class SimFencer {
  readonly #ports: FencerPorts;
  readonly #seenOn = new SeenOn();

  constructor(ports: FencerPorts) {
    this.#ports = ports;
  }

  /**
   * Starts fencing `node`. A fence device is trusted only after it has reported the node as "on" at
   * least once. Without such a report, the device might be controlling the wrong machine. Set
   * `known` to true if the node's first fence device reported "on" before this daemon started.
   */
  begin(node: NodeName, attempt: number, known = false): void {
    const {life} = this.#ports;
    const [first] = this.#ports.fences(node);
    if (known && first !== undefined) this.#seenOn.note(first, 'on');
    const begunMs = life.nowMs();
    drive(this.#ports.life, this.#run(node), ({off, level, detail}) => {
      const report = {off, level, detail, durationMs: life.nowMs() - begunMs};
      this.#ports.onReport(node, report);
      life.event(() => this.#ports.give({type: 'fence-result', node, attempt, report}));
      const isReboot = this.#ports.fences(node).find((one) => one.level === level);
      // With `action = reboot`, power the node on again once it is confirmed off. The agent reports
      // its result without waiting for the power-on.
      if (off && isReboot?.action === 'reboot') {
        life.outside(loginMs, () => this.#ports.bmc(node).ask(this.#ports.node, 'on', () => {}));
      }
    });
  }

  look(node: NodeName, attempt: number, level: number): void {
    const {life, give} = this.#ports;
    const fence = this.#ports.fences(node).find((one) => one.level === level);
    const tell = (answer: BmcAnswer | null): void => {
      const state = powerOf(answer);
      if (fence !== undefined) this.#seenOn.note(fence, state);
      const said = {
        detail: `status: ${answer ?? 'no answer'}`,
        ...(answer === null && {isLate: true as const}),
      };
      life.event(() => give({type: 'power', node, attempt, state, ...said}));
    };
    if (fence === undefined) tell(null);
    else drive(this.#ports.life, this.#ask(fence, 'status', life.nowMs() + fence.timeoutMs), tell);
  }

  *#run(node: NodeName): Work<Omit<FenceReport, 'durationMs'>> {
    let said = 'no fence device is configured';
    for (const fence of this.#ports.fences(node)) {
      for (let count = 0; count <= fence.retries; count += 1) {
        const outcome = yield* this.#try(fence);
        said = `level ${fence.level}: ${outcome.detail}`;
        if (outcome.off) return {off: true, level: fence.level, detail: said};
      }
    }
    return {off: false, level: null, detail: said};
  }

  *#try(fence: FenceConfig): Work<{readonly off: boolean; readonly detail: string}> {
    const untilMs = this.#ports.life.nowMs() + fence.timeoutMs;
    if (!this.#seenOn.knows(fence)) {
      const before = powerOf(yield* this.#ask(fence, 'status', untilMs));
      this.#seenOn.note(fence, before);
      if (!this.#seenOn.knows(fence))
        return {
          off: false,
          detail:
            `status: ${before}; the device has never reported the node as "on", ` +
            'so the device is not trusted',
        };
    }
    const ordered = yield* this.#ask(fence, 'off', untilMs);
    if (ordered !== 'done') return {off: false, detail: `off: ${ordered ?? 'no answer'}`};
    for (;;) {
      const state = yield* this.#ask(fence, 'status', untilMs);
      if (state === 'off') return {off: true, detail: 'status: off'};
      if (state !== 'on') return {off: false, detail: `status: ${state ?? 'no answer'}`};
      if (this.#ports.life.nowMs() + 2 * powerPollMs >= untilMs) {
        return {off: false, detail: 'status: it is still on'};
      }
      yield* this.#rest(powerPollMs);
    }
  }

  /** Sends a request to the fence device. Returns its response, or null on a timeout. */
  *#ask(fence: FenceConfig, action: BmcAction, untilMs: number): Work<BmcAnswer | null> {
    const {life, node} = this.#ports;
    yield* this.#rest(loginMs);
    return yield* wait<BmcAnswer | null>((resume) => {
      let isOpen = true;
      const settle = (answer: BmcAnswer | null): void => {
        if (!isOpen) return;
        isOpen = false;
        life.outside(0, () => resume(answer));
      };
      life.outside(Math.max(0, untilMs - life.nowMs()), () => settle(null));
      this.#ports.bmc(fence.node).ask(node, action, settle);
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
