/** Dropping the packets of clients for a while, so that they send them again. */

import type {Hold} from '../../common/hold.ts';

export interface FilterCommand {
  readonly argv: readonly string[];
  readonly input: string;
}

export interface Holds {
  /**
   * Replaces the holds of a service in one step. The kernel ends them after `forMs`, whatever
   * becomes of this process. Packets of this host itself always pass.
   */
  hold(service: string, holds: readonly Hold[], forMs: number): FilterCommand;
  /** Also succeeds if nothing is held. */
  release(service: string): FilterCommand;
  /** Changes nothing. It succeeds if the kernel would accept a hold. */
  readonly trial: FilterCommand;
}
