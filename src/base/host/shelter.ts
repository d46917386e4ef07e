/**
 * Keeps the processes of a cgroup frozen while the group itself is not: in a frozen group below it,
 * the shelter. A manager may then use its own group. systemd 257 creates each command of a unit
 * inside the unit's group, and process 1 hangs until that command runs. Other managers thaw a group
 * when they stop it.
 *
 * The shelter has a copy of each group that had processes, so whoever finds it can put them back.
 * Processes move only while the whole group is frozen. A move waits for the kernel, usually some
 * milliseconds, but not for the process. All this needs cgroup v2.
 */

import {existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync} from 'node:fs';
import {isUnbornCommand} from '../os/linux/foreign-group.ts';
import {meansGone} from '../os/parts/processes.ts';
import {isFrozen, isPopulated, isToldToFreeze, setFrozen, thawTree} from './freezer.ts';
import {membersOf, pidsInGroup} from './process-set.ts';

export const shelterName = 'ha-frozen';
const shelterOf = (group: string): string => `${group}/${shelterName}`;

/** How often a move looks for processes that were forked while the group froze. */
const roundsMax = 8;

/** With version 1 a frozen process can not be killed, so its manager would wait for it. */
const isVersion2 = (group: string): boolean => existsSync(`${group}/cgroup.freeze`);

/** True for the group of a service of systemd. */
export function isUnitGroup(group: string): boolean {
  return group.endsWith('.service') && isVersion2(group);
}

/** The group if it was told to freeze, else its shelter if that holds processes, else null. */
export function frozenPart(group: string): string | null {
  if (isToldToFreeze(group)) return group;
  const inside = shelterOf(group);
  return isToldToFreeze(inside) && isPopulated(inside) ? inside : null;
}

/** True if the frozen processes of the group stand still, and can be killed like that. */
export function canShelter(group: string): boolean {
  return isVersion2(group) && isFrozen(frozenPart(group) ?? group);
}

/** Moves all processes into the shelter, and thaws the group. If it throws, all stays frozen. */
export function shelter(group: string): void {
  const inside = shelterOf(group);
  if (isToldToFreeze(inside) && outsiders(group).length === 0) return setFrozen(group, false);
  writeFileSync(`${group}/cgroup.freeze`, '1');
  mkdirSync(inside, {recursive: true});
  writeFileSync(`${inside}/cgroup.freeze`, '1');
  moveTree(group, inside);
  setFrozen(group, false);
}

/** Lets the processes of a group run again, each in the group that it had. */
export function release(group: string): void {
  const inside = shelterOf(group);
  if (existsSync(inside)) {
    setFrozen(group, true);
    try {
      moveTree(inside, group);
      removeTree(inside);
    } catch {
      thawTree(inside); // They run where they are, and still belong to the group.
    }
  }
  setFrozen(group, false);
}

/**
 * Call it when the group of a unit was told to freeze. The result lists the processes that are not
 * held. Once all have stood still, its next call shelters them.
 *
 * What systemd starts later, such as a reload, runs until the next call, and then waits in the
 * shelter too. But if one of the first processes has ended, it may be a new server, and is listed.
 */
export function watchUnit(group: string): () => readonly number[] {
  const inside = shelterOf(group);
  let first: readonly number[] | null = null;
  return () => {
    if (first === null) {
      const isStill = isFrozen(group) || (isFrozen(inside) && outsiders(group).length === 0);
      if (!isStill) return membersOf({group});
      first = pidsInGroup(group).filter((pid) => !isUnbornCommand(pid));
      return [];
    }
    if (!isToldToFreeze(group)) {
      if (!isToldToFreeze(inside)) return membersOf({group});
      const others = outsiders(group);
      if (others.length === 0) return [];
      const held = new Set(pidsInGroup(inside));
      if (first.length === 0 || first.some((pid) => !held.has(pid))) return others;
    }
    shelter(group);
    return [];
  };
}

/** The processes of the group that belong into its shelter, and are not there. */
function outsiders(group: string): readonly number[] {
  const below = groupsIn(group).flatMap((name) => pidsInGroup(`${group}/${name}`));
  return [...ownPids(group), ...below].filter((pid) => !isUnbornCommand(pid));
}

function moveTree(source: string, target: string): void {
  for (let round = 0; ; round += 1) {
    const pids = ownPids(source).filter((pid) => !isUnbornCommand(pid));
    if (pids.length === 0) break;
    // 0 is a process of another pid namespace, but to write it would move this process.
    if (pids.includes(0) || round === roundsMax) {
      throw new Error(`${source} has processes that cannot be moved`);
    }
    mkdirSync(target, {recursive: true});
    for (const pid of pids) unlessGone(() => writeFileSync(`${target}/cgroup.procs`, `${pid}`));
  }
  for (const name of groupsIn(source)) moveTree(`${source}/${name}`, `${target}/${name}`);
}

function removeTree(group: string): void {
  for (const name of groupsIn(group)) removeTree(`${group}/${name}`);
  rmdirSync(group);
}

/** The names of the groups directly below, without the shelter. */
function groupsIn(group: string): readonly string[] {
  const entries = unlessGone(() => readdirSync(group, {withFileTypes: true})) ?? [];
  return entries
    .filter((one) => one.isDirectory() && one.name !== shelterName)
    .map(({name}) => name);
}

function ownPids(group: string): readonly number[] {
  const text = unlessGone(() => readFileSync(`${group}/cgroup.procs`, 'latin1')) ?? '';
  return text.split('\n').filter(Boolean).map(Number);
}

/** Null if the process or group has ended, or if the group is threaded and so lists no process. */
function unlessGone<Value>(step: () => Value): Value | null {
  try {
    return step();
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException;
    if (meansGone(error) || code === 'ENOTSUP') return null;
    throw error;
  }
}
