/**
 * The main function of `ha proxy`. The steps that need root come first: the process reads its
 * private key and opens the port. Then it changes to the configured user and opens the logs. Client
 * requests are read only after all these steps.
 */

import {err, messageOf, ok, type Result} from '../../../base/common/result.ts';
import type {ProxyConfig} from '../config/proxy/proxy-file.ts';
import {becomeUser} from '../../../base/host/become-user.ts';
import {groupsOf, numberOf} from '../../../base/host/user-numbers.ts';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import {shellWord} from '../../../base/common/shell-word.ts';
import {LogFile} from './log-file.ts';
import {datesFault, identityOf} from '../../../base/host/tls-identity.ts';
import {ProxyServer} from './proxy-server.ts';

export interface ProxyProcess {
  /** Reads the configuration, or returns an error message. */
  readonly load: () => Promise<Result<ProxyConfig, string>>;
  readonly say: (text: string) => void;
  readonly complain: (text: string) => void;
}

/**
 * The options that a reload can not change. They are applied only at startup, while the process
 * still runs as root.
 */
const onlyAtStart = ['address', 'port', 'user', 'accessLog', 'errorLog'] as const;

export async function runProxy({load, say, complain}: ProxyProcess): Promise<number> {
  const loaded = await load();
  if (!loaded.ok) {
    complain(loaded.error);
    return exitCodes.configuration;
  }
  const config = loaded.value;
  const opened = await open(config, complain);
  if (!opened.ok) {
    complain(opened.error);
    return exitCodes.failed;
  }
  const {server, port, access, error} = opened.value;
  const reload = async (): Promise<void> => {
    for (const log of [access, error]) log.reopen();
    const next = await load();
    if (!next.ok) {
      error.write({text: `${next.error}; the previous rules still apply`});
      return;
    }
    const identity = await identityOf(next.value);
    if (!identity.ok)
      error.write({text: `${identity.error}; the previous certificate is still used`});
    server.update(next.value, identity.ok ? identity.value : null);
    if (onlyAtStart.some((key) => next.value[key] !== config[key])) {
      error.write({text: 'restart the proxy if you changed its address, port, user or log file'});
    }
    error.write({text: 'the configuration was reloaded'});
  };
  let turn = Promise.resolve();
  const onHangUp = (): void => {
    turn = turn.then(reload);
  };
  process.on('SIGHUP', onHangUp);
  const {promise, resolve} = Promise.withResolvers<void>();
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, resolve);
  say(`listens on port ${port} with ${config.rules.length} rules`);
  await promise;
  process.off('SIGHUP', onHangUp);
  await server.close();
  await Promise.all([access.close(), error.close()]);
  return exitCodes.done;
}

interface Opened {
  readonly server: ProxyServer;
  readonly port: number;
  readonly access: LogFile;
  readonly error: LogFile;
}

/** The groups of the user to switch to, or why the proxy would not start as this process. */
export async function groupsFor({user}: ProxyConfig): Promise<Result<readonly number[], string>> {
  if (process.getuid?.() !== 0) return ok([]);
  if (user === null) {
    return err(
      'the proxy was started as root, but has no unprivileged user to switch to: ' +
        'add "user = NAME" to the section [proxy]',
    );
  }
  const groups = await groupsOf(user);
  if (typeof groups === 'string') {
    const create = `Create this user, on Linux with: useradd --system ${shellWord(user)}`;
    return err(`user = ${user}: ${groups}. ${create}`);
  }
  return (await numberOf(user)) === 0 ? err(`user = ${user}: its user id is 0`) : ok(groups);
}

async function open(
  config: ProxyConfig,
  complain: (text: string) => void,
): Promise<Result<Opened, string>> {
  const {user} = config;
  const isRoot = process.getuid?.() === 0;
  const groups = await groupsFor(config);
  if (!groups.ok) return groups;
  const identity = await identityOf(config);
  if (!identity.ok) return identity;
  const dates = datesFault(identity.value, Date.now());
  if (dates !== null) complain(`${dates}: clients will refuse this proxy`);
  let server: ProxyServer | null = null;
  try {
    server = new ProxyServer(config, identity.value);
    const port = await server.listen();
    if (isRoot) becomeUser(user!, groups.value);
    const [access, error] = [config.accessLog, config.errorLog].map(
      (path) => new LogFile(path, complain),
    ) as [LogFile, LogFile];
    server.open({access, error});
    return ok({server, port, access, error});
  } catch (error) {
    await server?.close();
    return err(messageOf(error));
  }
}
