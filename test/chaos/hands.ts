/**
 * What keeps the nodes of a cluster going, as a supervisor and somebody at the power switch do. A
 * daemon that ends without having been told to is remembered: that is a finding.
 */

import {existsSync, rmSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import type {Pair} from '../cluster/kit/pair.ts';
import {askView} from '../cluster/kit/status.ts';
import type {FaultyMedium} from './medium/faulty-medium.ts';
import type {Writes} from './writes/writes.ts';
import type {NodeProcess} from '../cluster/harness/node.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';

/** Longer than an order waits at most, ms. */
const orderMsMax = 240_000;

/** More than a small state directory takes. */
const fillerBytes = 8_000_000;
/** The state directory may be filled again between two starts. */
const startsMax = 3;

export type Role = 'daemon' | 'guard';

/** A node that runs another version, and the program of that version. */
export interface OldNode {
  readonly name: string;
  readonly program: string;
}

/** It has refused to start: one that ran has logged first. A service manager tries again. */
const foundNoRoom = (daemon: NodeProcess): boolean =>
  daemon.hasEnded() && /^ha daemon: .*\(HA_STORAGE_FULL\)/.test(daemon.output());

export class Hands {
  readonly pair: Pair;
  readonly writes: Writes;
  readonly old: OldNode | null;
  /** Null unless the stage has a medium that misbehaves. */
  readonly medium: FaultyMedium | null;
  readonly findings: string[] = [];
  /** How often a node was found off that no trouble had switched off: it was reset, or fenced. */
  resets = 0;
  readonly #switchedOff = new Set<string>();
  readonly #orders: Promise<void>[] = [];
  readonly #told = new WeakSet<NodeProcess>();
  readonly #turns = new Map<string, Promise<void>>();
  readonly #daemons = new Map<string, NodeProcess>();

  constructor(pair: Pair, writes: Writes, old: OldNode | null, medium: FaultyMedium | null) {
    this.medium = medium;
    this.old = old;
    this.pair = pair;
    this.writes = writes;
  }

  get names(): readonly string[] {
    return this.pair.cluster.nodes.map(({name}) => name);
  }

  isOn(name: string): boolean {
    return this.pair.node(name).isUp;
  }

  /** A daemon that runs, or null. */
  daemonOf(name: string): NodeProcess | null {
    if (!this.isOn(name)) return null;
    const daemon = this.#daemons.get(name) ?? null;
    return daemon === null || daemon.hasEnded() ? null : daemon;
  }

  /** Types a command there; what it waits for may come only when all is mended. */
  order(name: string, words: readonly string[]): void {
    if (this.daemonOf(name) === null) return;
    const answer = this.pair
      .node(name)
      .exec([this.#programOf(name), ...words], {deadlineMs: orderMsMax});
    this.#orders.push(
      answer.then(
        () => undefined,
        (error: unknown) => void this.findings.push(String(error)),
      ),
    );
  }

  /** Runs `ha daemon reload` there, unless the node has no daemon. */
  async reload(name: string): Promise<void> {
    this.order(name, ['daemon', 'reload']);
    await this.untilAnswered();
  }

  async untilAnswered(): Promise<void> {
    await Promise.all(this.#orders.splice(0));
  }

  /** Power and a daemon, where they are missing. */
  revive(name: string): Promise<void> {
    return this.#inTurn(name, () => this.#revive(name));
  }

  powerOff(name: string): Promise<void> {
    return this.#inTurn(name, async () => {
      if (!this.isOn(name)) return;
      this.#switchedOff.add(name);
      await this.pair.powerOff(name);
    });
  }

  async #revive(name: string, starts = 1): Promise<void> {
    if (!this.isOn(name)) {
      if (!this.#switchedOff.delete(name)) this.resets += 1;
      await this.pair.node(name).untilOff();
      await this.#switchOn(name);
    }
    if (this.daemonOf(name) !== null) return;
    try {
      await this.pair.startAs(name, [this.#programOf(name), 'daemon']);
    } catch (error) {
      if (this.isOn(name)) throw error;
      return this.#revive(name); // It was reset meanwhile.
    }
    const daemon = this.pair.daemon(name);
    if (foundNoRoom(daemon) && starts < startsMax) {
      await waitFor(`${name} has room again`, () => !existsSync(this.#filler(name)));
      return this.#revive(name, starts + 1);
    }
    this.#daemons.set(name, daemon);
    this.#watch(name, daemon);
  }

  /** Ends the daemon alone, and waits for its end. */
  async end(name: string, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const daemon = this.daemonOf(name);
    if (daemon === null) return;
    this.#told.add(daemon);
    this.signal(name, 'daemon', signal);
    await daemon.ended;
  }

  /** Returns a function that sends signals to the process that has this role now, if any. */
  aim(name: string, role: Role): (signal: NodeJS.Signals) => void {
    const daemon = role === 'daemon' ? this.daemonOf(name) : null;
    const guards = role === 'guard' ? this.pair.node(name).pidsOf('ha-guard') : [];
    return (signal) => {
      try {
        if (daemon?.hasEnded() === false) daemon.signal(signal);
        for (const pid of guards) process.kill(pid, signal);
      } catch {
        // It has ended meanwhile.
      }
    };
  }

  signal(name: string, role: Role, signal: NodeJS.Signals): void {
    this.aim(name, role)(signal);
  }

  /** Waits until the daemon, if there is one, has a guard that lives. */
  async untilGuarded(name: string): Promise<void> {
    await waitFor(`${name} has a guard`, async () => {
      if (this.daemonOf(name) === null) return true;
      const node = this.pair.node(name);
      const {guard} = await askView(node);
      return (
        guard === undefined ||
        (await node.exec(['test', '-e', `/proc/${guard.pid}/exe`])).code === 0
      );
    });
  }

  /** Waits until the daemon, if there is one, has probed its services or its guard has acted. */
  async untilProbed(name: string): Promise<void> {
    await waitFor(`${name} has probed its services`, async () => {
      if (this.daemonOf(name) === null) return true;
      const {guard, services} = await askView(this.pair.node(name));
      const own = services.flatMap(({instances}) => instances.flatMap(({local}) => local ?? []));
      return (guard?.last ?? null) !== null || own.every(({probe}) => probe !== null);
    });
  }

  fillState(name: string): void {
    try {
      writeFileSync(this.#filler(name), Buffer.alloc(fillerBytes), {flag: 'a'});
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
    }
  }

  freeState(name: string): void {
    rmSync(this.#filler(name), {force: true});
  }

  #programOf(name: string): string {
    return name === this.old?.name ? this.old.program : 'ha';
  }

  #filler(name: string): string {
    return join(this.pair.node(name).directory, 'state', 'filler');
  }

  /** Another node may still have a shot at it on the way: then it is off again. */
  async #switchOn(name: string): Promise<void> {
    try {
      await this.pair.node(name).powerOn();
    } catch (error) {
      if (this.isOn(name)) throw error;
      await this.pair.node(name).powerOn();
    }
  }

  /** Troubles overlap: nobody starts a daemon on a machine that another one switches off. */
  #inTurn(name: string, work: () => Promise<void>): Promise<void> {
    const turn = (this.#turns.get(name) ?? Promise.resolve()).then(work);
    this.#turns.set(
      name,
      turn.catch(() => undefined),
    );
    return turn;
  }

  #watch(name: string, daemon: NodeProcess): void {
    void daemon.ended.then((code) => {
      // Null: a signal, which a power cut is as well. A broken file is a trouble of ours.
      if (code === null || code === exitCodes.configuration || this.#told.has(daemon)) return;
      if (!this.isOn(name)) return; // It was started into a reset.
      const said = daemon.output().trimEnd().split('\n').slice(-3).join('\n');
      this.findings.push(`the daemon of ${name} ended by itself, exit ${code}:\n${said}`);
    });
  }
}
