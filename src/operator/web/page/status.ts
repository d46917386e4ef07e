/** The part of `/v1/status` that the page uses. docs/status.md describes the keys. */

import type {AgedCheck, ReadyWord} from '../../../base/common/readiness.ts';
import type {GuardView, HoldView} from '../../status/guard.ts';

export interface Status {
  readonly cluster: string;
  readonly node: string;
  readonly at: string;
  readonly level: string;
  readonly summary: string;
  readonly joining: boolean;
  readonly guard?: GuardView | null;
  readonly nodes: Readonly<Record<string, NodeStatus>>;
  readonly links: readonly LinkStatus[];
  readonly services: Readonly<Record<string, ServiceStatus>>;
  readonly problems: readonly Problem[];
  readonly copies: readonly CopyStatus[];
}

export interface NodeStatus {
  readonly state: string;
  readonly local: boolean;
  readonly incarnation: number;
  readonly frozen: boolean;
  readonly drained: boolean;
  readonly since: string | null;
  readonly addresses?: Readonly<Record<string, string>>;
}

export interface LinkStatus {
  readonly id: string;
  readonly kind: string;
  readonly label: string;
  readonly fault: string | null;
  readonly peers: readonly PeerLink[];
}

export interface PeerLink {
  readonly node: string;
  readonly rx: string;
  readonly tx: string;
  readonly state: string;
  readonly ageMs: number | null;
  readonly deadMs: number;
}

export interface ServiceStatus {
  readonly class: string;
  readonly owner: string | null;
  readonly frozen: boolean;
  readonly avail: string;
  readonly nodes: readonly string[];
  readonly instances: Readonly<Record<string, InstanceStatus>>;
}

export interface InstanceStatus {
  readonly hold?: HoldView | null;
  readonly state: string;
  readonly readiness?: {readonly word: ReadyWord; readonly checks: readonly AgedCheck[]} | null;
  readonly since?: string | null;
  readonly reason?: string;
  readonly detail?: string;
  readonly waiting?: {readonly reason: string; readonly detail: string} | null;
  readonly waitMs?: number | null;
  readonly progress?: {readonly step: number; readonly steps: number} | null;
  readonly freeze?: FreezeStatus | null;
  readonly resources?: readonly {readonly rid: string; readonly state: string}[] | null;
}

interface FreezeStatus {
  readonly by: string;
  readonly why: string;
  /** Null if the freeze has no end. */
  readonly until: string | null;
}

export interface Problem {
  readonly severity: 'critical' | 'warning' | 'note';
  readonly title: string;
  readonly ageMs: number | null;
  readonly sentences: readonly string[];
  readonly commands: readonly {readonly command: string; readonly onlyIf: string | null}[];
}

export interface CopyStatus {
  readonly service: string;
  readonly rid: string;
  readonly label: string;
  readonly lags?: readonly {
    readonly node: string;
    readonly ageMs: number | null;
    readonly maxMs: number;
    readonly fault: string | null;
  }[];
}

/** A node that is proved to be off reports nothing, and yet the state of its services is known. */
export function shownState({nodes}: Status, node: string, state = 'UNKNOWN'): string {
  return nodes[node]?.state === 'dead' ? 'off' : state;
}
