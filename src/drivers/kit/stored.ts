/**
 * Reads a resource's environment variables from files. The files are read again for each command.
 * The values are passed to the command only in its environment.
 */

import type {WithStored} from '../../config/declare/stored.ts';
import {secretsAmong} from '../../base/common/secret-names.ts';
import {storedPath} from '../../base/common/stored-values.ts';
import {inTime} from '../../base/host/in-time.ts';
import {readStoredFiles, type Variable} from '../../base/host/stored-files.ts';
import {Deadline} from '../../base/os/deadline.ts';

export interface StoredVariables {
  /** The variables that could be read. */
  readonly environment: Readonly<Record<string, string>>;
  /** The values that must not appear in a log. */
  readonly hidden: readonly string[];
  /** An error message if a variable could not be read, otherwise null. */
  readonly fault: string | null;
}

const readMsMax = 5_000;
/**
 * Reading the files is limited to this fraction of the action's time limit. If a read hangs, the
 * action (a stop, for example) then still has time to run.
 */
const readShare = 1 / 4;

/** Reads the variables from their files. Never rejects. */
export async function storedVariables(
  {stored = []}: WithStored,
  {deadline}: {readonly deadline: Deadline},
): Promise<StoredVariables> {
  const reading = Deadline.in(Math.min(readMsMax, deadline.leftMs * readShare));
  const variables: Variable[] = [];
  const hidden: string[] = [];
  let fault: string | null = null;
  for (const value of stored) {
    const deadlineMs = reading.leftMs;
    const what = {name: `value ${JSON.stringify(value)}`, deadlineMs, late: null};
    const read = await inTime(what, () => readStoredFiles(value));
    if (read === null) {
      fault ??= `${storedPath(value)}: its file system does not answer`;
      break;
    }
    if (!read.ok) fault ??= read.error.text;
    const found = read.ok ? read.value : [];
    variables.push(...found);
    if (value.store === 'secrets') hidden.push(...found.map(([, text]) => text));
  }
  return {
    environment: Object.fromEntries(variables),
    hidden,
    fault: fault === null ? null : `an environment variable cannot be read: ${fault}`,
  };
}

/** Merges the variables from files into `others`. If a name is in both, the file's value wins. */
export function withStored(
  others: ReadonlyMap<string, string>,
  {environment, hidden}: StoredVariables,
): Pick<StoredVariables, 'environment' | 'hidden'> {
  return {
    environment: {...Object.fromEntries(others), ...environment},
    hidden: [...hidden, ...secretsAmong(others)],
  };
}
