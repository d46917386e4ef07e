/**
 * The fence device of a simulated node. Depending on its mode, the device works normally, is slow,
 * hangs, refuses requests or gives false answers. It may also depend on the power or network of the
 * node. Once a request is sent, it is executed even if the sender then crashes.
 */

import type {Chance} from '../../base/common/chance.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';

/**
 * How a simulated fence device can misbehave:
 * - `hang`: the device does not respond.
 * - `fed`: the device shares the node's power supply, so it is dead whenever the node has no power.
 * - `inband`: the device can only be reached over the node's first network link.
 * - `lie`: the device reports "off" but leaves the node running. The daemons can not detect this,
 *   so a resulting split brain does not fail the run.
 * - `stranger`: the device is not connected to this node at all, and reports "off" while the node
 *   keeps running. The daemons must detect this, so a split brain fails the run.
 */
export const bmcModes = [
  ...(['ok', 'slow', 'hang', 'refuse', 'lie', 'fed', 'inband'] as const),
  'stranger',
] as const;
export type BmcMode = (typeof bmcModes)[number];

export type BmcAction = 'off' | 'on' | 'status';
/**
 * A response of the fence device. `done` and `refused` are the responses to a request to switch the
 * power. `on` and `off` are the responses to a `status` request.
 */
export type BmcAnswer = 'done' | 'refused' | 'on' | 'off';

export interface OffOrder {
  readonly by: NodeName;
  readonly sentMs: number;
}

export interface BmcPorts {
  readonly clock: VirtualClock;
  readonly chance: Chance;
  isPowered(): boolean;
  /** `order`: the request that has cut the power. */
  powerOff(order: OffOrder): void;
  powerOn(): void;
  /**
   * True if the first network link works in both directions between the node `from` and the node
   * that this device controls.
   */
  hasLink(from: NodeName): boolean;
}

/** The normal one-way latency between a node and the device, in ms. */
const travelMs = 20;
/** In mode `slow`, a request takes up to this many ms to reach the device. */
const slowMsMax = 8_000;
/** The power supply needs this many ms to go off. */
const supplyMs = 1_000;

export class SimBmc {
  mode: BmcMode = 'ok';
  /** True once it has reported a running node as off. */
  hasLied = false;
  /** True if the device has switched the node off, and the node has not booted since. */
  hasSwitchedOff = false;
  readonly #ports: BmcPorts;

  constructor(ports: BmcPorts) {
    this.#ports = ports;
  }

  /**
   * Sends a request to the device. `reply` is called once with the response, or never if the device
   * does not respond.
   */
  ask(from: NodeName, action: BmcAction, reply: (answer: BmcAnswer) => void): void {
    const {chance, clock} = this.#ports;
    const order = {by: from, sentMs: clock.nowMs()};
    const wayMs = this.mode === 'slow' ? chance.between(travelMs, slowMsMax) : travelMs;
    this.#after(wayMs, () => {
      if (!this.#isReached(from)) return;
      const answer = this.#obey(action, order);
      this.#after(travelMs, () => {
        if (this.#isReached(from)) reply(answer);
      });
    });
  }

  #after(ms: number, run: () => void): void {
    const {clock} = this.#ports;
    clock.at(clock.nowMs() + ms, run);
  }

  #isReached(from: NodeName): boolean {
    switch (this.mode) {
      case 'hang':
        return false;
      case 'fed':
        return this.#ports.isPowered();
      case 'inband':
        return this.#ports.hasLink(from);
      default:
        return true;
    }
  }

  #obey(action: BmcAction, order: OffOrder): BmcAnswer {
    if (this.mode === 'refuse') return 'refused';
    if (this.mode === 'lie' || this.mode === 'stranger') {
      this.hasLied ||= action === 'status' && this.#ports.isPowered();
      return action === 'status' ? 'off' : 'done';
    }
    if (action === 'status') return this.#ports.isPowered() ? 'on' : 'off';
    if (action === 'on') this.#ports.powerOn();
    else if (this.#ports.isPowered()) this.#after(supplyMs, () => this.#switchOff(order));
    else this.hasSwitchedOff = true;
    return 'done';
  }

  #switchOff(order: OffOrder): void {
    this.hasSwitchedOff = true;
    this.#ports.powerOff(order);
  }
}
