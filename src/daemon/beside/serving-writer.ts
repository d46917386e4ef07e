/** Writes down for the HTTP port which services are healthy, at each heartbeat and each change. */

import {statfs} from 'node:fs/promises';
import {setTimeout as sleep} from 'node:timers/promises';
import type {ClusterConfig} from '../../config/types.ts';
import {leftServing, writeServing} from '../../operator/control/io/serving-file.ts';
import {apart} from '../../base/host/faults.ts';
import {isTmpfs} from '../../base/os/tmpfs.ts';
import type {Effect, Engine} from '../../engine/index.ts';
import {keepEndMs, servingNow, shortestDeadMs} from '../../engine/serving.ts';
import type {Serving} from '../../base/common/serving.ts';

export interface ServingPorts {
  readonly run: string;
  readonly bootId: string;
  readonly engine: () => Engine;
  readonly warn: (line: string) => void;
}

/** A port waits this long for the next daemon, or until the end of `--keep`. */
const stayMs = 600_000;
/** The pause between two writes, ms. */
const pauseMs = 20;
/** A list that has not changed is written again after this time, ms. */
const sameMs = 5_000;

export class ServingWriter {
  readonly #ports: ServingPorts;
  #services: readonly Serving[] = [];
  #isOn = false;
  #isDue = false;
  #hasFailed = false;
  #isTmpfs = false;
  #beatMs = 0;
  #written = {text: '', atMs: -Infinity};
  #work = Promise.resolve();

  constructor(ports: ServingPorts) {
    this.#ports = ports;
  }

  /** Call this before the first heartbeat, because that ends the wait which `--keep` asked for. */
  async open(config: ClusterConfig): Promise<void> {
    if (this.#isOn) return;
    this.#isTmpfs = await statfs(this.#ports.run).then(isTmpfs, () => false);
    this.#written = {text: '', atMs: -Infinity};
    this.#services = (await leftServing(this.#ports.run, this.#ports.bootId)).services;
    const lastMs = performance.now() + shortestDeadMs(config);
    const cut = this.#services.map((one) => ({...one, untilMs: Math.min(one.untilMs, lastMs)}));
    await this.#write(cut, null);
    this.#isOn = true;
  }

  /** Call this after each step of the engine. */
  heed(effects: readonly Effect[]): void {
    if (!this.#isOn || this.#isDue) return;
    const {nextBeatMs} = this.#ports.engine();
    const isNews = effects.some(({type}) => ['record', 'guard', 'exit'].includes(type));
    if (!isNews && nextBeatMs === this.#beatMs) return;
    this.#beatMs = nextBeatMs;
    this.#isDue = true;
    const work = this.#work.then(() => this.#renew());
    this.#work = work.catch(() => undefined);
    apart('listing the healthy services', () => work);
  }

  /** Leaves the file to the port and the next daemon. */
  async leave(): Promise<void> {
    this.#isOn = false;
    await this.#work;
  }

  async #renew(): Promise<void> {
    const restMs = this.#written.atMs + pauseMs - performance.now();
    if (restMs > 0) await sleep(restMs);
    this.#isDue = false;
    const engine = this.#ports.engine();
    this.#services = servingNow(engine, this.#services, performance.now());
    await this.#write(this.#services, keepEndMs(engine));
  }

  async #write(services: readonly Serving[], keptMs: number | null): Promise<void> {
    const {run, bootId, warn} = this.#ports;
    const [text, nowMs] = [JSON.stringify([services, keptMs]), performance.now()];
    const isSame = text === this.#written.text && nowMs < this.#written.atMs + sameMs;
    if (isSame && !this.#hasFailed) return;
    this.#written = {text, atMs: nowMs};
    const closeMs = Math.max(keptMs ?? 0, nowMs + stayMs);
    try {
      await writeServing(run, bootId, {services, closeMs}, this.#isTmpfs);
      this.#hasFailed = false;
    } catch (error) {
      if (!this.#hasFailed)
        warn(`the HTTP port will stop when this daemon stops: ${String(error)}`);
      this.#hasFailed = true;
    }
  }
}
