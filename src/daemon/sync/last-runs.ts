/**
 * Where each service with copied data ran last, for its drivers. The record of its copies says
 * that. Release 0.3 kept a file instead, which counts until the service has a newer record.
 */

import {join} from 'node:path';
import {SavedMap} from '../../base/host/saved-map.ts';
import type {LastRun} from '../../base/common/copy-readiness.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {NewNames} from '../../base/common/new-names.ts';

type Run = Pick<LastRun, 'node' | 'epoch'>;

export interface RunPorts {
  readonly state: string;
  /** Null if the service has no record. */
  readonly runOf: (service: ServiceName) => LastRun | null;
}

export class LastRuns {
  readonly #ports: RunPorts;
  readonly #old: SavedMap<Run>;

  constructor(ports: RunPorts) {
    this.#ports = ports;
    // The configuration has limited what was written.
    this.#old = new SavedMap(join(ports.state, 'writers.json'), {most: Infinity, read: readRun});
  }

  load(): Promise<void> {
    return this.#old.load();
  }

  /** Null if the service is not known to have run anywhere. */
  of(service: ServiceName): LastRun | null {
    const [run, old] = [this.#ports.runOf(service), this.#old.get(service)];
    if (old === undefined || (run !== null && (run.upMs !== null || run.epoch >= old.epoch)))
      return run;
    return {...old, upMs: null, isAhead: false};
  }

  rename(names: NewNames): void {
    void this.#old.rename(names);
  }

  close(): Promise<void> {
    return this.#old.close();
  }
}

function readRun(value: unknown): Run | null {
  const {node, epoch} = (value ?? {}) as Partial<Run>;
  return typeof node === 'string' && Number.isSafeInteger(epoch) ? {node, epoch: epoch!} : null;
}
