/** Reports running transfers to clients that follow the events. The reports are not stored. */

import type {EventRecord} from '../../operator/status/events.ts';

export interface CopyNews {
  readonly service: string;
  readonly rid: string;
  readonly to: string;
  /** The progress of the transfer, or how it ended. */
  readonly text: string;
  readonly phase: 'running' | 'done' | 'failed';
}

/**
 * The interval between the first two progress reports, ms. Each later interval is twice as long.
 */
const firstMs = 10_000;

interface Pace {
  readonly dueMs: number;
  readonly restMs: number;
}

export class CopyFeed {
  readonly #node: string;
  readonly #wallMs: () => number;
  readonly #tell: (record: EventRecord) => void;
  readonly #paces = new Map<string, Pace>();

  constructor(node: string, wallMs: () => number, tell: (record: EventRecord) => void) {
    this.#node = node;
    this.#wallMs = wallMs;
    this.#tell = tell;
  }

  /** Call this whenever the progress changes. Reports are sent at growing intervals. */
  take({service, rid, to, text, phase}: CopyNews): void {
    const key = `${service}/${rid}@${to}`;
    const nowMs = this.#wallMs();
    const pace = this.#paces.get(key);
    if (phase !== 'running') this.#paces.delete(key);
    else if (pace !== undefined && nowMs < pace.dueMs) return;
    else {
      const restMs = pace === undefined ? firstMs : 2 * pace.restMs;
      this.#paces.set(key, {dueMs: nowMs + restMs, restMs});
    }
    this.#tell({
      kind: 'copy',
      service,
      node: this.#node,
      at: new Date(nowMs).toISOString(),
      cause: {reason: phase === 'running' ? 'copy-running' : 'copy-ended', detail: text},
      data: {service, rid, to, phase},
    });
  }
}
