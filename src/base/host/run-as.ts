/**
 * Sets the user, working directory, umask and limits of a command. To do this, it puts wrapper
 * programs before the command. Each program starts the next one.
 */

import type {RunAs} from '../common/run-as.ts';
import {err, ok, type Result} from '../common/result.ts';
import {system} from '../os/system.ts';
import {lastLine} from './output.ts';
import {run, type RunResult} from './run.ts';
import {Deadline} from '../os/deadline.ts';

/** Timeout for looking up a group, ms. The lookup may query a directory server on the network. */
const lookUpMs = 5_000;

/**
 * Returns the wrapper programs, with their arguments, to put before the command. The list is empty
 * if no wrapper is needed. On failure, returns why the command can not run.
 */
export async function wordsBefore(
  runAs: RunAs,
  {deadline, signal}: {readonly deadline: Deadline; readonly signal: AbortSignal},
): Promise<Result<readonly string[], string>> {
  return system.runningAs.wordsBefore(runAs, async (option, user) => {
    const argv = ['id', option, '--', user];
    const result = await run({argv, deadlineMs: Math.min(lookUpMs, deadline.leftMs), signal});
    const ids = result.stdout.trim().split(' ');
    const isGood = result.kind === 'exited' && result.code === 0;
    if (isGood && ids.every((id) => /^\d+$/.test(id))) return ok(ids);
    const how = result.kind === 'exited' ? `exit code ${result.code}` : result.kind;
    return err(result.fault || `id ${option} ${user}: ${lastLine(result.stderr, 200) || how}`);
  });
}

/**
 * Detects that a wrapper has failed, so that its exit code is not mistaken for that of the wrapped
 * command. Returns an error message in that case, otherwise null.
 */
export function launchFault(result: RunResult): string | null {
  if (result.kind !== 'exited' || result.code === 0) return null;
  const said = lastLine(result.stderr, 200);
  return system.runningAs.complaint.test(said) ? `the command was not started: ${said}` : null;
}

/**
 * Checks in advance whether the program can be started with the configured user and limits, by
 * running `test -x PROGRAM` with these settings. Returns an error message if the settings would
 * prevent the start. Returns null if they would not, or if the check is inconclusive.
 */
export async function launchRefusal(
  {runAs, program}: {readonly runAs: RunAs; readonly program: string},
  limits: {readonly deadlineMs: number; readonly signal: AbortSignal},
): Promise<string | null> {
  const before = await wordsBefore(runAs, {...limits, deadline: Deadline.in(limits.deadlineMs)});
  if (!before.ok) return before.error;
  if (before.value.length === 0) return null;
  const result = await run({argv: ['test', '-x', program], before: before.value, ...limits});
  const fault = launchFault(result);
  if (fault !== null) return fault;
  // Run `test -x` again, this time as the daemon's user. If that fails too, the program is missing
  // and the configured user is not the problem. Another check reports a missing program.
  const isThere = (await run({argv: ['test', '-x', program], ...limits})).code === 0;
  if (result.kind !== 'exited' || result.code !== 1 || !isThere) return null;
  return `${program} cannot be executed by ${runAs.user ?? `the group ${runAs.group}`}`;
}
