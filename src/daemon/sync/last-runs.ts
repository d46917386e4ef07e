/**
 * Remembers for each service with copied data where it ran last, which is who wrote last. The
 * owner of the latest epoch need not be that node, because a refused start takes an epoch too.
 * The nodes tell each other their records, since a node that was off has not seen a run.
 */

import {join} from 'node:path';
import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import {apart} from '../../base/host/faults.ts';
import {SavedMap} from '../../base/host/saved-map.ts';
import type {LastRun} from '../../base/common/copy-readiness.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {moveRecords, type NewNames} from '../../base/common/new-names.ts';

type Run = Pick<LastRun, 'node' | 'epoch'>;
export type ToldRuns = Readonly<Record<string, Run>>;

export interface RunPorts {
  readonly state: string;
  readonly config: () => ClusterConfig;
  /** Null unless the service is up on a node that is heard. */
  readonly runOf: (service: ServiceName) => (Run & Pick<LastRun, 'isAhead'>) | null;
  /** Has the readiness of the service measured anew. */
  readonly recheck: (service: ServiceName) => void;
}

const fileName = 'writers.json';
const copyTypes = /\.(?:handover|origin|subvolume|drbd|hast|hp3par|symsrdfs|postgresql)$/;

export class LastRuns {
  readonly #ports: RunPorts;
  readonly #runs: SavedMap<Run>;
  /** When this daemon first saw each run, by the monotonic clock. */
  readonly #seenMs = new WeakMap<Run, number>();
  #found: {readonly all: unknown; readonly copied: readonly ServiceConfig[]} | null = null;

  constructor(ports: RunPorts) {
    this.#ports = ports;
    const print = (): string => `${JSON.stringify(this.told())}\n`;
    // The configuration limits what is written.
    const format = {most: Infinity, read: readRun, print, isDurable: true};
    this.#runs = new SavedMap(join(ports.state, fileName), format);
  }

  load(): Promise<void> {
    return this.#runs.load();
  }

  /** Null if the service is not known to have run anywhere. */
  of(service: ServiceName): LastRun | null {
    const live = this.#look(service);
    const run = this.#runs.get(service);
    if (run === undefined) return null;
    const upMs = live === null ? null : performance.now() - this.#seenMs.get(run)!;
    return {...run, upMs, isAhead: live?.isAhead ?? false};
  }

  /** Call this when a service has changed its state on any node. */
  heard(): void {
    for (const {name} of this.#copied()) this.#look(name);
  }

  /** What this node tells the others. */
  told(): ToldRuns {
    const names = new Set<string>(this.#copied().map(({name}) => name));
    return Object.fromEntries([...this.#runs].filter(([name]) => names.has(name)));
  }

  /** Takes the later runs that another node has told. */
  take(told: unknown): void {
    for (const {name, nodes} of this.#copied()) {
      const run = readRun((told as ToldRuns | null | undefined)?.[name]);
      if (run === null || !nodes.includes(run.node) || this.#look(name) !== null) continue;
      if (run.epoch <= (this.#runs.get(name)?.epoch ?? 0)) continue;
      this.#runs.set(name, run);
      this.#save();
      this.#ports.recheck(name);
    }
  }

  rename(names: NewNames): void {
    if (moveRecords(this.#runs, names)) this.#save();
  }

  close(): Promise<void> {
    return this.#runs.close();
  }

  #look(service: ServiceName): ReturnType<RunPorts['runOf']> {
    const live = this.#ports.runOf(service);
    if (live === null) return null;
    const {node, epoch} = live;
    const known = this.#runs.get(service);
    const run = known?.node === node && known.epoch === epoch ? known : {node, epoch};
    if (!this.#seenMs.has(run)) this.#seenMs.set(run, performance.now());
    this.#runs.set(service, run);
    if (run !== known) this.#save();
    return live;
  }

  #copied(): readonly ServiceConfig[] {
    const {services: all} = this.#ports.config();
    if (this.#found?.all !== all) {
      const copied = all.filter(({resources}) => resources.some(({type}) => copyTypes.test(type)));
      this.#found = {all, copied};
    }
    return this.#found.copied;
  }

  #save(): void {
    apart('saving where services ran last', () => this.#runs.save());
  }
}

function readRun(value: unknown): Run | null {
  const {node, epoch} = (value ?? {}) as Partial<Run>;
  return typeof node === 'string' && Number.isSafeInteger(epoch) ? {node, epoch: epoch!} : null;
}
