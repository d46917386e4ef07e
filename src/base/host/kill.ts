/** Applies a kill target. Only its commands need a disk, and nothing waits for one. */

import type {KillTarget, ProcessSet} from '../common/kill-target.ts';
import {killAll, membersOf} from './process-set.ts';
import {hasAddress, removeAddress} from './remove-address.ts';
import {launch} from './reset.ts';
import {canShelter, frozenPart, shelter} from './shelter.ts';

/** Says what is not yet as it should be, or null. */
export type Check = () => string | null;

/** See `GuardPorts.kill`. What can not be checked counts as left. */
export function kill({addresses = [], commands = [], processes = []}: KillTarget): Check {
  const removals = addresses.map((one) =>
    begin(() => {
      removeAddress(one);
      return () => (hasAddress(one) ? `the address ${one.address} is still up` : null);
    }),
  );
  return firstLeft([...removals, endPrograms(commands, processes)]);
}

/**
 * A manager must have its order before the kill, or it may start the program again. But for that
 * order it thaws the group, or needs it thawed. So frozen processes are sheltered, or else killed
 * first.
 */
function endPrograms(
  commands: NonNullable<KillTarget['commands']>,
  sets: readonly ProcessSet[],
): Check {
  const groups = sets.flatMap((set) => ('group' in set ? set.group : []));
  const killSets = (): Check => firstLeft(sets.map((set) => begin(() => killed(set))));
  const frozen = commands.length > 0 ? groups.filter((one) => frozenPart(one) !== null) : [];
  if (frozen.length === 0) return firstLeft([order(commands), killSets()]);
  if (!frozen.every(isSheltered)) return firstLeft([killSets(), order(commands)]);
  let rest: Check | null = null;
  return firstLeft([order(commands, () => (rest = killSets())), () => rest?.() ?? null]);
}

/** Shelters the processes of the group, if that can be done. */
function isSheltered(group: string): boolean {
  try {
    if (!canShelter(group)) return false;
    shelter(group);
    return true;
  } catch {
    return false;
  }
}

/** Runs the commands side by side. `after` is called when all have ended, in whichever way. */
function order(commands: NonNullable<KillTarget['commands']>, after = (): unknown => null): Check {
  const open = new Set(commands);
  const faults: string[] = [];
  for (const argv of commands) {
    const ended = (fault: string | null): void => {
      if (fault !== null) faults.push(fault);
      if (open.delete(argv) && open.size === 0) after();
    };
    orFault(() => launch(argv, ended), ended);
  }
  return () => faults[0] ?? [...open].map((argv) => `${argv.join(' ')} has not ended`)[0] ?? null;
}

/** The check kills again, because a process may have forked since the last time. */
function killed(set: ProcessSet): Check {
  killAll(set);
  return () => {
    const pids = membersOf(set);
    if (pids.length === 0) return null;
    killAll(set);
    return `process ${pids.slice(0, 5).join(', ')} has survived SIGKILL`;
  };
}

function begin(step: () => Check): Check {
  return orFault(step, (fault) => () => fault);
}

/** Each of the checks runs every time. One that throws has found something. */
export function firstLeft(checks: readonly Check[]): Check {
  return () => checks.map((check) => orFault(check, String)).find((left) => left !== null) ?? null;
}

function orFault<Value>(work: () => Value, otherwise: (fault: string) => Value): Value {
  try {
    return work();
  } catch (error) {
    return otherwise(String(error));
  }
}
