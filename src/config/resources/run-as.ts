/**
 * The user, working directory and limits for a resource's commands: OpenSVC's `user`, `group`,
 * `cwd`, `environment` and `limit_*`.
 */

import type {RunAs} from '../../base/common/run-as.ts';
import {reservedNames} from '../../base/common/stored-values.ts';
import {quote, type Report} from '../findings/findings.ts';
import type {KeyTable} from '../read/key-spec.ts';
import {splitVariables} from '../language/variables.ts';
import {splitWords} from '../read/words.ts';
import type {Values} from './values.ts';

/** The settings of a command that runs as the daemon's user, in `/`, without additional limits. */
export const asDaemon: RunAs = {
  user: null,
  group: null,
  cwd: null,
  umask: null,
  environment: new Map(),
  limits: new Map(),
};

const size = {type: 'size', fallback: '-', scoped: true} as const;
const count = {
  type: 'integer',
  min: 0,
  max: 1_000_000_000,
  fallback: '-',
  scoped: true,
} as const;

export const runAsKeys = {
  user: {type: 'name', fallback: 'as the daemon', scoped: true},
  group: {type: 'name', fallback: 'the primary group of `user`', scoped: true},
  cwd: {type: 'path', fallback: '`/`', scoped: true},
  environment: {type: 'text', fallback: '-', scoped: true},
  umask: {type: 'word', fallback: 'as the daemon', scoped: true},
  limit_as: size,
  limit_core: size,
  limit_cpu: {...count, unit: 'seconds'},
  limit_data: size,
  limit_fsize: size,
  limit_memlock: size,
  limit_nofile: {...count, unit: 'many'},
  limit_nproc: {...count, unit: 'many'},
  limit_rss: size,
  limit_stack: size,
  limit_vmem: size,
} as const satisfies KeyTable;

type LimitKey = Extract<keyof typeof runAsKeys, `limit_${string}`>;

const limitKeys = Object.keys(runAsKeys).filter((key): key is LimitKey => key.startsWith('limit_'));

/**
 * Reads the user, working directory and limits from a section. Returns null if an error was
 * reported.
 */
export function readRunAs(values: Values<typeof runAsKeys>, report: Report): RunAs | null {
  const environment = environmentOf(values, report);
  const limits = limitsOf(values, report);
  const umask = umaskOf(values, report);
  if (environment === null || limits === null || umask === undefined) return null;
  return {
    user: values.get('user'),
    group: values.get('group'),
    cwd: values.get('cwd'),
    umask,
    environment,
    limits,
  };
}

export interface Commands extends Readonly<
  Record<'start' | 'stop' | 'check', readonly string[] | null>
> {
  readonly readyCommand?: readonly string[];
}

/** The program of each command, without duplicates. */
export function programsOf({start, stop, check, readyCommand}: Commands): readonly string[] {
  return [...new Set([start, stop, check, readyCommand].flatMap((one) => one?.slice(0, 1) ?? []))];
}

/** A program, and the user, working directory and limits that it runs with. */
export interface Launch {
  readonly runAs: RunAs;
  readonly program: string;
}

/**
 * Returns the programs of an application's start, stop and check commands, each with the user,
 * working directory and limits that it runs with. The host check tests whether they can be started
 * that way. Programs without an absolute path are left out. So are the launchers in `SERVICE.d`,
 * which always run as the daemon's user.
 */
export function launchesOf({
  runAs,
  ...verbs
}: Commands & {readonly runAs: RunAs}): readonly Launch[] {
  return programsOf(verbs)
    .filter((program) => program.startsWith('/'))
    .map((program) => ({runAs, program}));
}

/** The settings are tried even if no program has an absolute path: then with the shell. */
export function triedWith(runAs: RunAs, launches: readonly Launch[]): readonly Launch[] {
  const {user, group, cwd, umask, limits} = runAs;
  const isPlain = (user ?? group ?? cwd ?? umask) === null && limits.size === 0;
  return isPlain || launches.length > 0 ? launches : [{runAs, program: '/bin/sh'}];
}

/** Reads octal digits, as umask(1) does. Undefined if an error was reported. */
function umaskOf(values: Values<typeof runAsKeys>, report: Report): number | null | undefined {
  const text = values.get('umask');
  if (text === null) return values.has('umask') ? undefined : null;
  if (/^0?[0-7]{3}$/.test(text)) return Number.parseInt(text, 8);
  const message = `"umask" must be three octal digits, but is ${quote(text)}`;
  report('HA_CONF_BAD_VALUE', values.placeOf('umask'), message, 'Write umask = 027.');
  return undefined;
}

function environmentOf(
  values: Values<typeof runAsKeys>,
  report: Report,
): ReadonlyMap<string, string> | null {
  const text = values.get('environment');
  if (text === null) return values.has('environment') ? null : new Map();
  const words = splitWords(text);
  const variables = splitVariables(words.ok ? words.value : []);
  // A `NAME from ...` reference is invalid. `readStored` reports this error.
  if (typeof variables === 'number') return null;
  const pairs = variables.plain.map((word) => /^([A-Za-z_]\w*)=(.*)$/s.exec(word));
  if (words.ok && pairs.every((pair) => pair !== null)) {
    const refused = pairs.find((pair) => reservedNames.test(pair[1] ?? ''))?.[1];
    if (refused === undefined) return new Map(pairs.map((pair) => [pair[1] ?? '', pair[2] ?? '']));
    const message = `the key "environment" must not set the reserved variable ${refused}`;
    report(
      'HA_CONF_BAD_VALUE',
      values.placeOf('environment'),
      message,
      'Remove the variable from "environment", and set it inside the script instead.',
    );
    return null;
  }
  const found = `but is ${quote(text)}`;
  const message = `"environment" must be NAME=VALUE pairs separated by blanks, ${found}`;
  report(
    'HA_CONF_BAD_VALUE',
    values.placeOf('environment'),
    message,
    'If a value contains blanks, write it in quotes: NAME="A VALUE".',
  );
  return null;
}

function limitsOf(
  values: Values<typeof runAsKeys>,
  report: Report,
): ReadonlyMap<string, number> | null {
  const limits = new Map<string, number>();
  for (const key of limitKeys) {
    const value = values.get(key);
    if (value === null) continue;
    const number = Number(value);
    // `50%FREE` is a valid size for a volume, but not for a limit.
    if (!Number.isSafeInteger(number)) {
      const message = `"${key}" must be a number of bytes, but is ${quote(String(value))}`;
      report('HA_CONF_BAD_VALUE', values.placeOf(key), message, `Write ${key} = 1g.`);
      return null;
    }
    limits.set(key === 'limit_vmem' ? 'as' : key.slice('limit_'.length), number);
  }
  return limits;
}
