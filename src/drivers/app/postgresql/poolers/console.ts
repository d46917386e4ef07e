/** Connects to the admin console of a PgBouncer, and explains why that fails. */

import {printable} from '../../../../base/host/output.ts';
import {readSecret} from '../../../../base/host/secret-file.ts';
import {Deadline} from '../../../../base/os/deadline.ts';
import {Session, stateOf} from '../session.ts';
import type {Pooler, PoolerSettings} from './config/keys.ts';
import type {Row} from './rules.ts';

/** The time limit of a login together with a few commands that do not wait for clients. */
export const visitMs = 3_000;
const earlyMsMax = 30_000;

/** A problem with a pooler, with its remedy. */
export class PoolerFault extends Error {
  readonly hint: string;

  constructor({name}: Pooler, what: string, hint: string) {
    super(`the pooler ${name} ${what}`);
    this.hint = hint;
  }
}

/** How to reach one pooler. Aborting `signal` closes the connection. */
export interface Access {
  readonly pooler: Pooler;
  readonly settings: PoolerSettings;
  readonly signal: AbortSignal;
  /** The result of `logInEarly`, which saves the time of a login. */
  readonly early?: EarlyLogin | undefined;
}

export type EarlyLogin = Promise<Session | null>;

export interface Console {
  show(what: string): Promise<readonly Row[]>;
  /** Runs a command such as `PAUSE` for one database. Returns false if that does not exist. */
  run(command: string, database: string): Promise<boolean>;
}

/** Logs in, runs `work`, and closes the connection. Every failure becomes a `PoolerFault`. */
export async function visit<Value>(
  access: Access,
  work: (admin: Console) => Promise<Value>,
  withinMs = visitMs,
): Promise<Value | PoolerFault> {
  const end = new AbortController();
  const signal = AbortSignal.any([access.signal, end.signal]);
  const late = faultOf(access, new Error('it does not respond'));
  const done = logInAndRun({...access, signal}, work).catch((error: Error) =>
    faultOf(access, error),
  );
  return Deadline.in(withinMs)
    .race(done, late)
    .finally(() => end.abort());
}

/** Logs in for a `visit` that is expected soon. The connection is closed if it stays unused. */
export function logInEarly(access: Access): EarlyLogin {
  const signal = AbortSignal.any([access.signal, AbortSignal.timeout(visitMs)]);
  const early = logIn({...access, signal}).catch(() => null);
  setTimeout(() => void early.then((session) => session?.close()), earlyMsMax).unref();
  return early;
}

async function logIn({pooler, settings: {user, passwordFile}, signal}: Access): Promise<Session> {
  const secret = await readSecret(passwordFile);
  if (!secret.ok) {
    const hint = `Write the password of ${user} into that file, with mode 0600.`;
    throw new PoolerFault(pooler, `cannot be used, because ${secret.fault}`, hint);
  }
  const place = {...pooler, user, password: () => secret.text, identity: () => ''};
  return Session.open(place, 'pooler', signal);
}

async function logInAndRun<Value>(
  access: Access,
  work: (admin: Console) => Promise<Value>,
): Promise<Value> {
  const {signal} = access;
  const early = await access.early;
  const session = early?.isOpen === true ? early : await logIn(access);
  const run = async (command: string, database: string): Promise<boolean> => {
    try {
      await session.rows(`${command} "${database.replaceAll('"', '""')}"`, signal);
      return true;
    } catch (error) {
      const {message} = error as Error;
      if (message.startsWith('no such database')) return false;
      // Another node may have resumed the database a moment ago, or an operator paused the pooler.
      if (/is not paused$|^already (?:suspended\/)?paused$/.test(message)) return true;
      throw error;
    }
  };
  try {
    return await work({show: (what) => session.rows(`SHOW ${what}`, signal), run});
  } finally {
    session.close();
  }
}

function faultOf({pooler, settings: {user, passwordFile}}: Access, error: Error): PoolerFault {
  if (error instanceof PoolerFault) return error;
  const cause = printable(error.message, 150);
  if (stateOf(error) === null) {
    const hint = 'Start it and check its listen_addr, or remove it from "poolers".';
    return new PoolerFault(pooler, `is unreachable (${cause})`, hint);
  }
  const hint = `Its admin_users must list ${user}, and its auth_file must match ${passwordFile}.`;
  return new PoolerFault(pooler, `refuses the user ${user} (${cause})`, hint);
}

/** Throws unless this user can pause the pooler, and can be sure to resume it afterwards. */
export async function requirePausable({pooler, settings}: Access, admin: Console): Promise<void> {
  const config = new Map((await admin.show('CONFIG')).map(({key, value}) => [key, value]));
  // A user in `stats_users` can log in, but only run `SHOW`.
  if (!(config.get('admin_users') ?? '').split(/[\s,]+/).includes(settings.user)) {
    const hint = `Add ${settings.user} to its admin_users.`;
    throw new PoolerFault(pooler, `does not let the user ${settings.user} pause it`, hint);
  }
  // The kernel chooses a process for each connection, so a `RESUME` could miss the paused one.
  if (config.get('so_reuseport') === '1') {
    const hint = 'Give each of its processes a port of its own, or remove it from "poolers".';
    throw new PoolerFault(pooler, 'may share its port with other processes (so_reuseport)', hint);
  }
}
