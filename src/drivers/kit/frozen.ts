/**
 * A resource whose processes are frozen. The guard has suspended it, and may have died since. The
 * service may run on another node by now, so a driver never lets these processes run again.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {DriverContext, ProbeOutcome} from '../../failover/types.ts';
import {unkillableMs} from '../../base/common/ending.ts';
import type {KillTarget} from '../../base/common/kill-target.ts';
import {pidsInGroup} from '../../base/host/process-set.ts';
import {kill} from '../../base/host/kill.ts';
import {frozenPart} from '../../base/host/shelter.ts';
import {answer} from './verdict.ts';
import {Deadline} from '../../base/os/deadline.ts';

type Held = Pick<KillTarget, 'commands' | 'processes'>;

/** Longer than `kill` lets a command run. */
const endMsMax = 3_000 + unkillableMs;
const pollMs = 10;

function frozenGroups({processes = []}: Held): readonly string[] {
  const groups = processes.flatMap((set) => ('group' in set ? set.group : []));
  return groups.filter((group) => frozenPart(group) !== null);
}

/** What a probe says of frozen processes: no check could reach them. Null if there are none. */
export function frozenVerdict(held: Held): ProbeOutcome | null {
  const isThere = frozenGroups(held).some((group) => pidsInGroup(group).length > 0);
  return isThere ? {...answer('unknown', 'its processes are frozen', 'busy'), frozen: true} : null;
}

/**
 * Call it before a start or a stop, which would hang or thaw. It kills the frozen processes and
 * thaws their empty groups. What survives is left to the action and its probe.
 */
export async function endFrozen(
  held: Held,
  {log, signal}: Pick<DriverContext, 'log' | 'signal'>,
): Promise<void> {
  const processes = frozenGroups(held).map((group) => ({group}));
  if (processes.length === 0) return;
  log('its processes are frozen: sending SIGKILL');
  const left = kill({commands: held.commands ?? [], processes, isWhole: true});
  const deadline = Deadline.in(endMsMax);
  while (left() !== null && !deadline.isOver && !signal.aborted) await sleep(pollMs);
}
