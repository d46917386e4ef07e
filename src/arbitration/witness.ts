/**
 * Defines what the witness tells a node besides its slots. The witness is an etcd server, and is a
 * store like a heartbeat disk or a bucket. Its slots are etcd keys (io/etcd-objects.ts).
 */

import type {ReplicationRecord} from '../replica/record.ts';

/**
 * Why there is no usable answer.
 * - `unreachable`: no etcd server gives a valid answer.
 * - `credentials`: etcd refuses the user of this node.
 * - `tls`: there is no secure connection, for example because of a wrong certificate.
 */
export type WitnessFault = 'unreachable' | 'credentials' | 'tls';

export const witnessTopics = ['space', 'certificate', 'version'] as const;
export type WitnessTopic = (typeof witnessTopics)[number];
/** What a witness reports about itself: troubles that will keep it from working. */
export type WitnessWarnings = Readonly<Partial<Record<WitnessTopic, string>>>;

/** The state of the witness at the last request. Only the status uses it. */
export interface WitnessHealth {
  /** The etcd revision in the last response. */
  readonly revision: number;
  readonly warnings: WitnessWarnings;
  /** True if the last request has failed for a reason that only an operator can remove. */
  readonly isRefused: boolean;
}

/**
 * What a peer of release 0.6 has stored on the witness. That release has no slot there, and holds
 * an etcd lease instead (daemon/migration/witness-entries.ts).
 */
export interface OldWitnessEntry {
  /** The etcd revision at which the entry was written. */
  readonly revision: number;
  readonly incarnation: number;
  readonly holdsLease: boolean;
  /** Set if release 0.5 or an older one has written the entry. */
  readonly isTooOld?: true;
  readonly services: readonly {
    readonly name: string;
    readonly record: ReplicationRecord | null;
    /** True if the peer was about to start the service, or was starting it. */
    readonly isStarting: boolean;
  }[];
}
