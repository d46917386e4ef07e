/**
 * The kernel's freezer, for a cgroup and those below it (cgroups(7)). With version 1 only the
 * hierarchy `freezer` has one. Nothing here waits for a process.
 */

import {existsSync, readdirSync, readFileSync, writeFileSync} from 'node:fs';
import type {KillTarget, ProcessSet} from '../common/kill-target.ts';

/** The file that orders it, and its words. Version 2 comes first. */
const switches = [
  {file: 'cgroup.freeze', on: '1', off: '0'},
  {file: 'freezer.state', on: 'FROZEN', off: 'THAWED'},
] as const;

export function hasFreezer(group: string): boolean {
  return switches.some(({file}) => existsSync(`${group}/${file}`));
}

/**
 * For a whole kill target whose processes are in this set: it is suspended if they can be frozen.
 */
export function byFreezing(set: ProcessSet | undefined): Pick<KillTarget, 'suspend'> {
  return set !== undefined && 'group' in set && hasFreezer(set.group) ? {suspend: 'freeze'} : {};
}

/** Does nothing if the group is gone, or has no freezer. Only `isFrozen` tells the result. */
export function setFrozen(group: string, isOn: boolean): void {
  try {
    writeFrozen(group, isOn);
  } catch {
    // The check that follows finds the processes that still run.
  }
}

/** The same, but throws if the order is not taken. */
export function writeFrozen(group: string, isOn: boolean): void {
  const {file, on, off} = switches.find((one) => existsSync(`${group}/${one.file}`)) ?? switches[0];
  writeFileSync(`${group}/${file}`, isOn ? on : off, {flag: 'r+'});
}

/** Also thaws the groups below it that were frozen by themselves. */
export function thawTree(group: string): void {
  setFrozen(group, false);
  try {
    for (const one of readdirSync(group, {withFileTypes: true})) {
      if (one.isDirectory()) thawTree(`${group}/${one.name}`);
    }
  } catch {
    // The group is gone.
  }
}

/** True if the group was ordered to freeze, whether or not all its processes have obeyed. */
export function isToldToFreeze(group: string): boolean {
  return ['cgroup.freeze', 'freezer.self_freezing'].some((file) => read(group, file) === '1');
}

/** True if all its processes stand still. One that waits for a device does not yet. */
export function isFrozen(group: string): boolean {
  return (
    /^frozen 1$/m.test(read(group, 'cgroup.events')) || read(group, 'freezer.state') === 'FROZEN'
  );
}

/** True if a group of version 2, or one below it, has a process. */
export function isPopulated(group: string): boolean {
  return /^populated 1$/m.test(read(group, 'cgroup.events'));
}

function read(group: string, file: string): string {
  const path = `${group}/${file}`;
  try {
    // Each probe asks for files that are missing, and an exception costs more than a look.
    return existsSync(path) ? readFileSync(path, 'latin1').trim() : '';
  } catch {
    return '';
  }
}
