/** The guard's supervisor (src/guard/supervisor.ts) with real processes, clocks and drivers. */

import {performance} from 'node:perf_hooks';
import type {NodeName} from '../../base/common/ids.ts';
import {err} from '../../base/common/result.ts';
import {apart, settled} from '../../base/host/faults.ts';
import {prepareRemoval} from '../../base/host/remove-address.ts';
import {resetFault} from '../../base/host/reset.ts';
import {programUrl} from '../../base/host/start-helper.ts';
import type {ClusterConfig, ResourceConfig} from '../../config/types.ts';
import type {Driver, PlanProgress} from '../../failover/types.ts';
import {guardHost} from '../../guard/io/last-steps.ts';
import {dropNotes, readNotes} from '../../guard/io/notes.ts';
import {DeadlinesFile} from '../../guard/io/saved-deadlines.ts';
import {machineMs, type GuardSetup} from '../../guard/io/wire.ts';
import {watchOf, type WatchInstructions} from '../../guard/lease-watcher.ts';
import type {LookoutInstructions} from '../../guard/takeover-lookout.ts';
import type {ClusterKey} from '../../base/host/key-file.ts';
import type {PeerAddress} from '../../operator/control/io/peer-path.ts';
import type {Engine} from '../../state/state.ts';
import {Supervisor} from '../../guard/supervisor.ts';
import type {SupervisorPorts} from '../../guard/supervisor-ports.ts';
import type {DeadlineMessage, SavedDeadlines} from '../../guard/types.ts';
import {askKillTarget} from './ask-kill-target.ts';
import {GuardLine} from './line.ts';
import {pack, type HelperInstructions, type StopHelperSetup} from './parcel.ts';

export interface SupervisorOptions extends Pick<SupervisorPorts, 'service' | 'report'> {
  readonly driverFor: (resource: ResourceConfig) => Driver;
  readonly setup: Omit<GuardSetup, 'stopper' | 'lookout' | 'suspensionWatcher' | 'bootId'>;
  readonly bootId: string;
  readonly stopHelper: StopHelperSetup;
  /** What the orders for the guard's helper are made of. */
  lease(): {
    readonly engine: Engine;
    readonly slots: WatchInstructions['slots'];
    readonly keys: readonly ClusterKey[];
  };
  /** Where the daemon of another node accepts requests. */
  addressesOf(node: NodeName): readonly PeerAddress[];
}

export class GuardSupervisor {
  readonly #options: SupervisorOptions;
  readonly #supervisor: Supervisor;
  readonly #deadlines: DeadlinesFile;
  #saved: SavedDeadlines | null = null;
  /** The lookout's last instructions, and what they were made of. */
  #lookout: {readonly sources: readonly unknown[]; readonly packed: string} | null = null;
  #resetFault: string | null = 'the daemon has not tried yet';

  constructor(options: SupervisorOptions) {
    const {run, state, version} = options.setup;
    const start = () => GuardLine.start(setupOf(options), this.#supervisor);
    const packed = (order: HelperInstructions): string => {
      const {name, nodes, timing, disks, witness} = order.config;
      const {keys} = options.lease();
      return pack({...order, keys, state, config: {name, nodes, timing, disks, witness}});
    };
    this.#options = options;
    this.#deadlines = new DeadlinesFile(run, options.bootId);
    this.#supervisor = new Supervisor({
      host: guardHost(state, this.#deadlines, () => performance.now()),
      offsetMs: machineMs() - performance.now(),
      version,
      service: (name) => options.service(name),
      ask(config, resources, done) {
        const order = {config, epoch: options.service(config.name)?.epoch ?? 0};
        const asked = resources.map((one) => askKillTarget(options.driverFor, one, order));
        void Promise.all(asked).then(done);
      },
      pack,
      watch() {
        const {engine, slots} = options.lease();
        return packed(watchOf(engine, slots));
      },
      request() {
        const {node, config} = options.lease().engine;
        return {node, config};
      },
      packRequest: packed,
      lookout: () => this.#lookoutInstructions(packed),
      prepare: () => apart('preparing the removal of addresses', prepareRemoval),
      start: (done) => void settled('starting the guard', start, err).then(done),
      resetFault: () => this.#resetFault,
      dropNotes: () => dropNotes(state),
      saved: () => this.#saved,
      report: (report) => options.report(report),
    });
  }

  /** This is called for each order, so the instructions are packed only after a change. */
  #lookoutInstructions(packed: (order: LookoutInstructions) => string): string {
    const {engine, keys} = this.#options.lease();
    const {node, config} = engine;
    const peers = [...engine.peers.keys()].map(
      (one) => [one, this.#options.addressesOf(one)] as const,
    );
    const sources = [config, keys, JSON.stringify(peers)];
    if (this.#lookout?.sources.every((one, at) => one === sources[at]) !== true) {
      const clones = config.services.flatMap(({name, flex}) =>
        flex === undefined ? [] : [[name, flex.max] as const],
      );
      const order = {node, config, clones: new Map(clones), peers: new Map(peers)};
      this.#lookout = {sources, packed: packed(order)};
    }
    return this.#lookout.packed;
  }

  /** Reports what the guard has noted while no daemon listened, and finds or starts the guard. */
  async open(config: ClusterConfig): Promise<void> {
    const {state, run} = this.#options.setup;
    this.#resetFault = await resetFault();
    const notes = await readNotes(state);
    if (notes !== null) dropNotes(state);
    for (const note of notes ?? []) this.#options.report({kind: 'news', ...note});
    const lines = await GuardLine.adopt(run, this.#supervisor);
    this.#saved = await this.#deadlines.read();
    await new Promise<void>((done) => this.#supervisor.open(config, lines, done));
  }

  apply(config: ClusterConfig): Promise<void> {
    return new Promise((done) => this.#supervisor.apply(config, done));
  }

  order(message: DeadlineMessage): void {
    this.#supervisor.order(message);
  }

  step(progress: PlanProgress): void {
    this.#supervisor.step(progress);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#supervisor.close(), this.#deadlines.written]);
  }
}

function setupOf({setup, bootId, stopHelper}: SupervisorOptions): GuardSetup {
  const url = programUrl(new URL('./stop-helper-main.js', import.meta.url)).href;
  const lookout = programUrl(new URL('./lease-watcher-main.js', import.meta.url)).href;
  const watcher = programUrl(new URL('./suspension-watcher-main.js', import.meta.url)).href;
  const stopper = {url, argument: JSON.stringify(stopHelper)};
  return {...setup, bootId, lookout, suspensionWatcher: watcher, stopper};
}
