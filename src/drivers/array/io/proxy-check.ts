/** `ha proxy check`: the steps of a start that change nothing, and the rights of the user. */

import {dirname} from 'node:path';
import type {ProxyConfig} from '../config/proxy/proxy-file.ts';
import {launchFault, wordsBefore} from '../../../base/host/run-as.ts';
import {run} from '../../../base/host/run.ts';
import {datesFault, identityOf} from '../../../base/host/tls-identity.ts';
import {commandLine} from '../../../base/common/shell-word.ts';
import {groupsFor} from './proxy-process.ts';
import {Deadline} from '../../../base/os/deadline.ts';

export interface ProxyCheck {
  /** Why this process could not start the proxy, or why no client would accept it. */
  readonly errors: readonly string[];
  /** What would make its commands fail, and what could not be tried. */
  readonly warnings: readonly string[];
}

const deadlineMs = 10_000;
const plain = {group: null, cwd: null, umask: null, environment: new Map(), limits: new Map()};

/** `secrets` are the keys and password files of its arrays. */
export async function checkProxy(
  config: ProxyConfig,
  secrets: readonly string[],
): Promise<ProxyCheck> {
  const groups = await groupsFor(config);
  if (!groups.ok) return {errors: [groups.error], warnings: []};
  const identity = await identityOf(config);
  const tlsFault = identity.ok ? datesFault(identity.value, Date.now()) : identity.error;
  if (tlsFault !== null) return {errors: [tlsFault], warnings: []};
  // Only root changes to the configured user.
  const user = process.getuid?.() === 0 ? config.user : null;
  const [errors, warnings] = [new Set<string>(), new Set<string>()];
  try {
    for (const path of [config.accessLog, config.errorLog]) {
      const fault = await logFault(user, path);
      if (fault !== null) errors.add(fault);
    }
    for (const path of new Set(secrets)) {
      if (!(await holds(null, '-e', path))) warnings.add(`${path} is missing`);
      else if (!(await holds(user, '-r', path))) warnings.add(lacking(user, 'read', path));
    }
  } catch (error) {
    warnings.add(`the rights of the user were not checked: ${(error as Error).message}`);
  }
  return {errors: [...errors], warnings: [...warnings]};
}

async function logFault(user: string | null, path: string): Promise<string | null> {
  const folder = dirname(path);
  if (!(await holds(null, '-d', folder))) {
    const make = ['install', '-d', ...(user === null ? [] : ['-o', user]), folder];
    return `the directory of the logs is missing. To create it, run: ${commandLine(make)}`;
  }
  const target = (await holds(null, '-e', path)) ? path : folder;
  return (await holds(user, '-w', target)) ? null : lacking(user, 'write to', target);
}

function lacking(user: string | null, what: string, path: string): string {
  if (user === null) return `this user cannot ${what} ${path}`;
  const chown = commandLine(['chown', user, path]);
  return `${user} cannot ${what} ${path}. If only the proxy uses it, run: ${chown}`;
}

/** Whether `test OPTION PATH` holds for that user. Throws if this can not be tried. */
async function holds(user: string | null, option: string, path: string): Promise<boolean> {
  const limits = {deadlineMs, signal: AbortSignal.timeout(deadlineMs)};
  const before = await wordsBefore(
    {...plain, user},
    {...limits, deadline: Deadline.in(deadlineMs)},
  );
  if (!before.ok) throw new Error(before.error);
  const result = await run({argv: ['test', option, path], before: before.value, ...limits});
  const fault = result.kind === 'exited' ? launchFault(result) : result.fault || result.kind;
  if (fault !== null) throw new Error(fault);
  return result.code === 0;
}
