/**
 * Marks this node's replica as outdated, because another node continues to write without it. DRBD
 * refuses this if the local replica is primary or has reconnected.
 */

import type {DrbdDisk} from './type.ts';
import type {CopyFate} from '../../../base/common/copy-fate.ts';
import {call} from '../../kit/call.ts';
import {sentence} from '../../kit/outcome.ts';
import type {Act} from '../../kit/act.ts';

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

export async function outdate(act: Act<DrbdDisk>): Promise<CopyMark> {
  const argv = ['drbdadm', 'outdate', act.resource.name];
  const result = await call({...act, action: 'stop', argv});
  const fate = result.kind === 'exited' ? (fates[result.code ?? -1] ?? null) : null;
  const detail = sentence(argv.join(' '), result);
  return {fate, detail};
}
