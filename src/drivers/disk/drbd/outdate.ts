/**
 * Marks this node's replica as outdated, because another node continues to write without it. DRBD
 * refuses this if the local replica is primary or has reconnected.
 */

import type {DrbdDisk} from './type.ts';
import type {DriverContext} from '../../../failover/types.ts';
import type {CopyFate} from '../../../base/common/copy-fate.ts';
import {call, type DriverHost} from '../../kit/call.ts';
import {sentence} from '../../kit/outcome.ts';

/**
 * The state of the local replica for each exit code of `drbdadm outdate`. With any other exit code,
 * the state is unknown.
 */
const fates: Readonly<Record<number, CopyFate>> = {0: 'outdated', 5: 'inconsistent', 17: 'primary'};

export interface CopyMark {
  /**
   * The state of the local replica after the command. Null if it is unknown. In that case the other
   * node is not allowed to continue writing alone.
   */
  readonly fate: CopyFate | null;
  readonly detail: string;
}

export async function outdate(
  host: DriverHost,
  resource: DrbdDisk,
  context: DriverContext,
): Promise<CopyMark> {
  const argv = ['drbdadm', 'outdate', resource.name];
  const result = await call({host, resource, context, action: 'stop', argv});
  const fate = result.kind === 'exited' ? (fates[result.code ?? -1] ?? null) : null;
  const detail = sentence({program: argv.join(' '), result, deadlineMs: context.deadlineMs});
  return {fate, detail};
}
