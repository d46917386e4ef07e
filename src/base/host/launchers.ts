/**
 * Reads the folder `SERVICE.d`, which contains the scripts of a service (launchers, as in OpenSVC
 * 1.5). A start calls `S10web start`, a stop calls `K90web stop`, and a probe calls `C10web
 * status`. The scripts are called in the order of their numbers. Scripts with the same number are
 * called in the order of their names.
 */

import {readdir, stat} from 'node:fs/promises';
import {isMeantAsLauncher, launcherNameFault, launcherNumber} from '../common/launcher-name.ts';
import {oneAtATime} from './inspection-lanes.ts';

export interface Launchers {
  /** The file names, in the order in which they are called. */
  readonly start: readonly string[];
  readonly stop: readonly string[];
  readonly check: readonly string[];
  /** Warnings about files that look like launchers but are not called, with the reason. */
  readonly findings: readonly string[];
}

/** The launchers, or an error message (`fault`) if the folder can not be read. */
export type LaunchersRead =
  | {readonly ok: true; readonly launchers: Launchers}
  | {readonly ok: false; readonly fault: string; readonly missing?: true};

/** Maximum number of entries in the folder. If there are more, it is probably the wrong folder. */
const entriesMax = 256;
const findingsMax = 16;

/**
 * Lists the launchers in the folder. Nothing is cached, because the folder may be on a disk that
 * moves with the service.
 */
export async function readLaunchers(folder: string): Promise<LaunchersRead> {
  return oneAtATime(`launchers ${folder}`, () => read(folder));
}

async function read(folder: string): Promise<LaunchersRead> {
  try {
    const names = await readdir(folder);
    if (names.length > entriesMax) {
      const found = `the directory has ${names.length} entries`;
      return {ok: false, fault: `${folder}: ${found}, but at most ${entriesMax} are allowed`};
    }
    return {ok: true, launchers: await sort(folder, names)};
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException;
    const why = code === 'ENOENT' ? 'no such directory' : (code ?? String(error));
    const fault = `${folder}: the launchers cannot be read: ${why}`;
    return {ok: false, fault, ...(code === 'ENOENT' && {missing: true})};
  }
}

async function sort(folder: string, names: readonly string[]): Promise<Launchers> {
  const findings: string[] = [];
  const callable: string[] = [];
  for (const name of names.toSorted()) {
    if (!isMeantAsLauncher(name)) continue;
    const reason = await reasonAgainst(folder, name);
    if (reason === null) callable.push(name);
    else findings.push(`${JSON.stringify(name)} ${reason}, so it is skipped`);
  }
  return {
    start: ordered(callable, 'S'),
    stop: ordered(callable, 'K'),
    check: ordered(callable, 'C'),
    findings: findings.slice(0, findingsMax),
  };
}

async function reasonAgainst(folder: string, name: string): Promise<string | null> {
  const fault = launcherNameFault(name);
  if (fault !== null) return fault;
  try {
    const stats = await stat(`${folder}/${name}`);
    if (!stats.isFile()) return 'is not a regular file';
    return (stats.mode & 0o111) === 0 ? 'is not executable' : null;
  } catch {
    // An entry that can not be read is usually a link whose target does not exist.
    return 'is a broken link or cannot be read';
  }
}

function ordered(names: readonly string[], letter: 'S' | 'K' | 'C'): readonly string[] {
  return names
    .filter((name) => name.startsWith(letter))
    .map((name) => ({name, number: launcherNumber(name)}))
    .sort((a, b) => a.number - b.number || (a.name < b.name ? -1 : 1))
    .map((launcher) => launcher.name);
}
