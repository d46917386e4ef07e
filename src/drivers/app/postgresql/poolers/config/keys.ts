/** Defines the keys with which a `type = postgresql` section lists its PgBouncer poolers. */

import {mustBe} from '../../../../../config/declare/kind.ts';
import {key} from '../../../../../config/read/key.ts';

const poolersMax = 32;
const usualPort = 6432;
const defaultTimeoutMs = 5_000;

/** The address of one pooler. `name` is its text in the configuration. */
export interface Pooler {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

export interface PoolerSettings {
  readonly all: readonly Pooler[];
  readonly user: string;
  readonly passwordFile: string;
  /** If this is empty, the databases are recognised by the service address (see rules.ts). */
  readonly databases: readonly string[];
  readonly timeoutMs: number;
}

const wordsOf = (text: string): readonly string[] => [...new Set(text.match(/[^\s,]+/g))];

/** Reads `HOST`, `HOST:PORT` or `[IPV6]:PORT`. Returns null for any other text. */
export function poolerOf(name: string): Pooler | null {
  const [, plain, bracketed, digits] =
    /^(?:(\w[\w.-]*)|\[([\da-f:.]+)\])(?::(\d{1,5}))?$/i.exec(name) ?? [];
  const [host, port] = [plain ?? bracketed, Number(digits ?? usualPort)];
  return host === undefined || port < 1 || port > 65_535 ? null : {name, host, port};
}

function checkPoolers(text: string): ReturnType<typeof mustBe> | null {
  const words = wordsOf(text);
  if (words.length > poolersMax)
    return mustBe('poolers', `at most ${poolersMax} addresses`, `${words.length}`);
  // The rejected word is not repeated, because it may be a URL that contains a password.
  const position = words.findIndex((word) => poolerOf(word) === null) + 1;
  if (position === 0) return null;
  return {
    message: `entry ${position} of "poolers" must be HOST, HOST:PORT or [IPV6]:PORT`,
    hint: 'Write for example poolers = app1 10.0.0.22:6432.',
  };
}

export const poolerKeys = {
  poolers: key.text(
    'The PgBouncer instances that `ha` pauses during a switchover or restart, each as `HOST` or ' +
      '`HOST:PORT`. The default port is 6432.',
    {check: checkPoolers},
  ),
  pooler_user: key.word("The user for the poolers' admin console. It must be in `admin_users`.", {
    otherwise: '`ha`',
  }),
  pooler_password_file: key.path(
    'The file that contains the password of `pooler_user`. It must have mode 0600, and is ' +
      'required with `poolers`.',
  ),
  pooler_databases: key.text(
    "The entries of the poolers' `[databases]` section that lead to the primary.",
    {otherwise: 'those whose `host` is a service address and whose `port` is `port`'},
  ),
  pooler_timeout: key.duration(
    'How long a pause waits for open transactions to end. New transactions are held meanwhile.',
    {range: ['100ms', '1m'], otherwise: '`5s`'},
  ),
};

export const noPoolerPassword = {
  message: '"poolers" needs "pooler_password_file", because ha logs in to their admin console',
  hint: 'Write pooler_password_file = /etc/ha/pooler.password.',
};

interface PoolerValues {
  readonly poolers: string | null;
  readonly poolerUser: string | null;
  readonly poolerPasswordFile: string | null;
  readonly poolerDatabases: string | null;
  readonly poolerTimeoutMs: number | null;
}

/**
 * Replaces the values of `poolerKeys` with the field `poolers`, which is absent if the section
 * lists none. Returns null if the password file is missing.
 */
export function withPoolerSettings<Values extends PoolerValues>(
  values: Values,
): (Omit<Values, keyof PoolerValues> & {readonly poolers?: PoolerSettings}) | null {
  const {poolers, poolerUser, poolerPasswordFile, poolerDatabases, poolerTimeoutMs, ...rest} =
    values;
  const all = wordsOf(poolers ?? '').flatMap((word) => poolerOf(word) ?? []);
  if (all.length === 0) return rest;
  if (poolerPasswordFile === null) return null;
  const settings = {
    all,
    user: poolerUser ?? 'ha',
    passwordFile: poolerPasswordFile,
    databases: wordsOf(poolerDatabases ?? ''),
    timeoutMs: poolerTimeoutMs ?? defaultTimeoutMs,
  };
  return {...rest, poolers: settings};
}
