/**
 * Converts the exit code of a status command to up, down or unknown. Not every non-zero code means
 * down. For example, 126 and 127 mean that the command could not be run, so a takeover must not be
 * based on them.
 */

import type {OutcomeCode} from '../../failover/outcome-codes.ts';
import type {ProbeOutcome} from '../../failover/types.ts';
import {codeOf, sentence, type Ran} from './outcome.ts';

/**
 * How exit codes are interpreted:
 * - `lsb`: 0 is up, 1 and 3 are down, all others are unknown.
 * - `launcher`: 0 is up, 126 and 127 are unknown, all others are down.
 */
export type CodeTable = 'lsb' | 'launcher';

/**
 * The LSB status code for "dead, but the lock file exists". It does not count as down, because the
 * lock file suggests that a part of the program may still be running. The other codes in LSB 3.1,
 * "Init Script Actions", are 1 (dead, but the pid file exists), 3 (not running) and 4 (unknown).
 */
const deadCode = 2;
const lsbTexts: Readonly<Record<number, string>> = {
  2: 'the status command says that the program is dead, but its lock file exists (LSB code 2)',
  4: 'the status command says that the state is unknown (LSB code 4)',
};

/**
 * Matches the usage message that a script prints if it does not support `status`. The exit code of
 * such a script (1, 2 or 3) must not be taken to mean that the program is down.
 */
const usagePattern = /^\s*usage\b.*\b(?:start|stop)\b/im;

/**
 * Matches what dash, Python and Perl print if their script is missing, for example because its
 * directory has just been renamed. They then exit with 2, which says nothing about the program.
 */
const missingScriptPattern =
  /^\S+: 0: (?:cannot|Can't) open |^\S+: can't open file |^Can't open perl script /;

/** Returns the result of a probe whose command was never executed, or null if it was. */
function notRun({code, stderr}: Ran, text: string): ProbeOutcome | null {
  const isMissing = code === 127 || (code === 2 && missingScriptPattern.test(stderr));
  if (!isMissing && code !== 126) return null;
  const detail = `${text} (the command was not found or not executable)`;
  return {...answer('unknown', detail, 'not-run'), ...(isMissing && {missing: true})};
}

/** The result of a probe with one status command. */
export function verdictOf(program: string, result: Ran, table: CodeTable): ProbeOutcome {
  const text = sentence(program, result);
  const {code} = result;
  if (result.kind !== 'exited' || code === null) return unanswered(result, text);
  if (code === 0) return answer('up', text);
  const unrun = notRun(result, text);
  if (unrun !== null) return unrun;
  if (usagePattern.test(`${result.stdout}\n${result.stderr}`)) {
    return answer('unknown', `${text}: the script does not support status`, 'unsupported');
  }
  if (table === 'launcher' || code === 1 || code === 3) return answer('down', text);
  const means = lsbTexts[code] ?? `exit code ${code} means neither up nor down`;
  const unclear = answer('unknown', `${text}: ${means}`, 'exited');
  return code === deadCode ? {...unclear, broken: true} : unclear;
}

/**
 * Converts an exit code to a state, using the configured table `retcodes`. If a code is not in the
 * table, or the command could not be run, the state is unknown.
 */
export function verdictByCodes(
  program: string,
  result: Ran,
  codes: ReadonlyMap<number, ProbeOutcome['state']>,
): ProbeOutcome {
  const text = sentence(program, result);
  const {kind, code} = result;
  if (kind !== 'exited' || code === null) return unanswered(result, text);
  const unrun = notRun(result, text);
  if (unrun !== null) return unrun;
  const state = codes.get(code);
  if (state !== undefined) return answer(state, text);
  const detail = `${text}: exit code ${code} is not listed in the key "retcodes"`;
  return answer('unknown', detail, 'exited');
}

/** The result of a probe whose command has no exit code. */
export function unanswered(result: Ran, text: string): ProbeOutcome {
  const outcome = answer('unknown', text, codeOf(result));
  const hadTime = result.began && result.durationMs >= result.limitMs / 2;
  if (result.kind === 'timed-out' && !hadTime) return {...outcome, waited: true};
  return result.missing === true ? {...outcome, missing: true} : outcome;
}

export function answer(
  state: ProbeOutcome['state'],
  detail: string,
  code?: OutcomeCode,
): ProbeOutcome {
  return {state, ...(code && {code}), verifiable: true, detail};
}

/** `ha status` shows this text for a resource that can not be probed. */
export const lastActionCounts = 'it is assumed to be up after a start, and down after a stop';

/**
 * The probe result of a resource that is neither up nor down. It does not affect the state of the
 * service.
 */
export function neutral(detail: string): ProbeOutcome {
  return {state: 'n/a', verifiable: true, detail};
}

/** The probe result of a resource that can not be probed. It never counts as down. */
export function unverifiable(detail: string): ProbeOutcome {
  return {state: 'unknown', verifiable: false, detail};
}
