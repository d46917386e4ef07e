/**
 * Defines the input and the refusals that are shared by the checks before a replica is promoted.
 *
 * A refusal has the reason `copy-behind` if the local replica is not known to be up to date, and
 * `copy-unheard` if another node may have newer data that this node knows nothing about.
 */

import {exitCodes} from '../base/common/exit-codes.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {ReplicationScheme} from '../state/replication.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {Engine} from '../state/state.ts';
import {no, asLocalRefusal, type Refusal} from './refusal.ts';

/** The service whose promotion is being checked, and how it replicates its data. */
export interface PromotionCheck {
  readonly engine: Engine;
  readonly service: ServiceRuntime;
  readonly scheme: ReplicationScheme;
}

/** Builds the refusal for a start that could lose data. */
export function dataLossRefusal(reason: 'copy-behind' | 'copy-unheard', detail: string): Refusal {
  return asLocalRefusal({...no(reason, detail), exit: exitCodes.unsafe});
}

/** Builds the refusal that asks the operator to bring node `name` back. */
export function bringBackRefusal(name: NodeName, why: string): Refusal {
  return dataLossRefusal(
    'copy-unheard',
    `${why}, and its replica might have newer data: bring ${name} back`,
  );
}
