/** The guard's supervisor in a simulated daemon. */

import type {DiskId, NodeName} from '../../../base/common/ids.ts';
import {err, ok} from '../../../base/common/result.ts';
import type {ClusterConfig} from '../../../config/types.ts';
import type {Engine} from '../../../engine/index.ts';
import {
  heartbeatIn,
  isSameHeartbeat,
  slotKey,
  watchOf,
  type WatchInstructions,
} from '../../../guard/lease-watcher.ts';
import {Supervisor} from '../../../guard/supervisor.ts';
import type {SupervisorPorts} from '../../../guard/supervisor-ports.ts';
import type {Life} from '../life.ts';
import {version} from './guard.ts';
import type {Guards} from './guards.ts';
import {killTargetOf} from './last-steps.ts';

export interface SimSupervisorPorts extends Pick<SupervisorPorts, 'service' | 'report'> {
  readonly life: Life;
  readonly guards: Guards;
  engine(): Engine;
}

/** How long the start of a guard takes, and the drivers to tell their kill targets, ms. */
const startMs = 100;
const askMs = 1;

export class SimSupervisor extends Supervisor {
  readonly #ports: SimSupervisorPorts;
  readonly #slots = new Map<string, Uint8Array>();
  #watch: WatchInstructions | null = null;
  #isOpen = false;

  constructor(ports: SimSupervisorPorts) {
    const {life, guards} = ports;
    super({
      ...ports,
      host: guards.hostOf(life),
      offsetMs: 0,
      version,
      ask: ({name}, resources, done) =>
        life.later(askMs, () =>
          done(resources.map((one) => killTargetOf(guards.machine, name, one))),
        ),
      pack: (order) => order,
      watch: () => this.#watchOrder(),
      request: () => ({node: ports.engine().node, config: ports.engine().config}),
      packRequest: (order) => order,
      prepare: () => undefined,
      start: (done) => {
        const start = (): void => {
          const line = guards.start()?.connect(life, this);
          done(line === undefined ? err('it has ended at once') : ok(line));
        };
        if (this.#isOpen) life.later(startMs, start);
        else start();
      },
      resetFault: () => null,
      dropNotes: () => guards.takeNotes(),
      saved: () => guards.saved,
    });
    this.#ports = ports;
  }

  /** Finds or starts the guard. That takes no time, because the daemon's start takes none. */
  begin(config: ClusterConfig): void {
    const {life, guards} = this.#ports;
    for (const note of guards.takeNotes()) this.#ports.report(note);
    this.open(
      config,
      guards.running.map((guard) => guard.connect(life, this)),
    );
    this.#isOpen = true;
  }

  /** Call this for each slot that the daemon reads. */
  read(disk: DiskId, node: NodeName, slot: Uint8Array): void {
    this.#slots.set(slotKey(disk, node), heartbeatIn(slot));
  }

  #watchOrder(): WatchInstructions {
    const instructions = watchOf(this.#ports.engine(), this.#slots);
    if (this.#watch === null || !isSame(instructions, this.#watch)) this.#watch = instructions;
    return this.#watch;
  }
}

function isSame(one: WatchInstructions, other: WatchInstructions): boolean {
  return (
    one.config === other.config &&
    String([...one.left]) === String([...other.left]) &&
    [...one.slots].every(([key, bytes]) => isSameHeartbeat(bytes, other.slots.get(key)))
  );
}
