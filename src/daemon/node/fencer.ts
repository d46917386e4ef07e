/** Calls the fence devices of other nodes for the engine, and reports the results. */

import {isBlind, SeenOn} from '../../config/times/fence-seen.ts';
import {powerDeviceOf} from '../../config/times/fence-time.ts';
import type {ClusterConfig, FenceConfig} from '../../config/types.ts';
import type {FencePorts} from '../../drivers/fence/fence.ts';
import {settled} from '../../base/host/faults.ts';
import type {Effect} from '../../state/effects.ts';
import type {Input} from '../../state/inputs.ts';
import type {FenceReport, PowerReport} from '../../failover/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {fenceCode} from '../process/optional-code.ts';

export interface FencerPorts {
  readonly config: () => Pick<ClusterConfig, 'fences'>;
  readonly log: (line: string) => void;
  readonly give: (input: Input) => void;
}

type Order = Omit<Extract<Effect, {readonly type: 'fence'}>, 'type'>;
type Word = Omit<Extract<Effect, {readonly type: 'fence-word'}>, 'type'>;

interface Shot {
  readonly attempt: number;
  readonly recall: AbortController;
  /** Fires when the next fencing of the node begins, if this one was recalled. */
  readonly replaced: AbortController;
  go: () => void;
}

export class Fencer {
  readonly #ports: FencerPorts;
  readonly #closing = new AbortController();
  /** The last power query of each node, so that it can be cancelled. */
  readonly #looks = new Map<NodeName, AbortController>();
  /** The last fencing of each node. */
  readonly #shots = new Map<NodeName, Shot>();
  readonly #seenOn = new SeenOn();

  constructor(ports: FencerPorts) {
    this.#ports = ports;
  }

  /**
   * Fences the node. A running power query is cancelled first, because some devices accept only one
   * connection.
   */
  begin(order: Order): void {
    const {node, attempt} = order;
    this.#looks.get(node)?.abort();
    const last = this.#shots.get(node);
    if (last?.recall.signal.aborted === true) last.replaced.abort();
    const [recall, replaced] = [new AbortController(), new AbortController()];
    const shot = {attempt, recall, replaced, go: () => {}};
    this.#shots.set(node, shot);
    const sinceMs = performance.now();
    const fencing = settled<FenceReport>(
      `fencing ${node}`,
      () => this.#fence(order, shot),
      (detail) => ({off: false, level: null, detail, durationMs: performance.now() - sinceMs}),
    );
    void fencing.then((report) => this.#ports.give({type: 'fence-result', node, attempt, report}));
  }

  switchOn(node: NodeName, level: number): void {
    const device = this.#deviceOf(node, level);
    if (device === undefined) return;
    const switching = settled<string | null>(
      `switching ${node} on again`,
      async () => fenceCode.get().switchOn(device, this.#portsUntil(this.#closing.signal)),
      (detail) => detail,
    );
    void switching.then((detail) => {
      if (detail !== null) this.#ports.give({type: 'fence-tried', node, level, detail});
    });
  }

  hear({node, attempt, word}: Word): void {
    const shot = this.#shots.get(node);
    if (shot?.attempt !== attempt) return;
    if (word === 'go') shot.go();
    else shot.recall.abort();
  }

  /** Asks one device whether the node has power. An earlier query about that node is cancelled. */
  look(node: NodeName, attempt: number, level: number): void {
    this.#looks.get(node)?.abort();
    const ending = new AbortController();
    this.#looks.set(node, ending);
    const signal = AbortSignal.any([this.#closing.signal, ending.signal]);
    const looking = settled<PowerReport>(
      `reading the power status of ${node}`,
      () => this.#look(node, level, signal),
      (detail) => ({state: 'unknown', detail}),
    );
    void looking.then((report) => this.#ports.give({type: 'power', node, attempt, ...report}));
  }

  /**
   * Cancels all running power queries and fencing attempts. A cancelled attempt may already have
   * switched its node off, but it gives no proof.
   */
  close(): void {
    this.#closing.abort();
  }

  async #fence({node, attempt, known, rechecks}: Order, shot: Shot): Promise<FenceReport> {
    const config = this.#ports.config();
    const device = known === true ? powerDeviceOf(config, node) : null;
    if (device !== null) this.#seenOn.note(device, 'on');
    const levels = config.fences.filter((fence) => fence.node === node);
    const permit = (level: number): Promise<void> =>
      new Promise((resolve) => {
        shot.go = resolve;
        this.#ports.give({type: 'fence-ready', node, attempt, level});
      });
    return fenceCode.get().fenceNode(levels, {
      ...this.#portsUntil(AbortSignal.any([this.#closing.signal, shot.replaced.signal])),
      failed: (level, detail) => this.#ports.give({type: 'fence-tried', node, level, detail}),
      ...(rechecks && {secondLook: {...rechecks, permit, recall: shot.recall.signal}}),
    });
  }

  async #look(node: NodeName, level: number, signal: AbortSignal): Promise<PowerReport> {
    const device = this.#deviceOf(node, level);
    if (device === undefined || isBlind(device))
      return {state: 'unknown', detail: 'it cannot report the power status'};
    return fenceCode.get().powerOf(device, this.#portsUntil(signal));
  }

  #deviceOf(node: NodeName, level: number): FenceConfig | undefined {
    return this.#ports.config().fences.find((one) => one.node === node && one.level === level);
  }

  #portsUntil(signal: AbortSignal): FencePorts {
    return {log: this.#ports.log, signal, seenOn: this.#seenOn};
  }
}
