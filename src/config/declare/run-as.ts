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
import {key} from '../read/key.ts';

const size = key.size(
  'Resource limits, as in setrlimit(2). `limit_vmem` is another name for `limit_as`. ' +
    '`limit_rss` has no effect on Linux, and illumos does not support `memlock`, `rss` or ' +
    '`nproc`.',
  {scoped: true},
);
const count = key.integer(
  "The limits on CPU time in seconds, on open files, and on the number of the user's " +
    'processes.',
  {range: [0, 1_000_000_000], scoped: true},
);

export const runAsKeys = {
  user: key.name('The user that the commands run as.', {
    otherwise: "the daemon's user",
    scoped: true,
  }),
  group: key.name('The group that the commands run as.', {
    otherwise: 'the primary group of `user`',
    scoped: true,
  }),
  cwd: key.path('The working directory of the commands.', {otherwise: '`/`', scoped: true}),
  environment: key.text(
    'Environment variables, as a list of `NAME=VALUE` words. `PATH`, `LD_*` and the ' +
      'variables that `ha` sets are rejected.',
    {scoped: true},
  ),
  umask: key.word('The umask, as three octal digits such as `027`.', {
    otherwise: "the daemon's umask",
    scoped: true,
  }),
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

const limitKeys = Object.keys(runAsKeys).filter((one): one is LimitKey => one.startsWith('limit_'));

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

/** The plain variables of the key `environment`. Null if an error was reported. */
export function environmentOf(
  values: Values<Pick<typeof runAsKeys, 'environment'>>,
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
  for (const name of limitKeys) {
    const value = values.get(name);
    if (value === null) continue;
    const number = Number(value);
    // `50%FREE` is a valid size for a volume, but not for a limit.
    if (!Number.isSafeInteger(number)) {
      const message = `"${name}" must be a number of bytes, but is ${quote(String(value))}`;
      report('HA_CONF_BAD_VALUE', values.placeOf(name), message, `Write ${name} = 1g.`);
      return null;
    }
    limits.set(name === 'limit_vmem' ? 'as' : name.slice('limit_'.length), number);
  }
  return limits;
}
