/**
 * Opens the control socket. Until the daemon has started, every request gets the answer that the
 * daemon is starting.
 */

import {listenUnix, type UnixServer} from '../../operator/control/io/unix-server.ts';
import {controlSocketPath} from '../../operator/control/paths.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {alreadyRunning, pidFilePath} from '../start/instance-lock.ts';
import type {Requests} from './requests.ts';
import {failure, type StartFailure} from '../process/start-failure.ts';

/** How long a request waits for the daemon to finish starting. Clients give up after 5 s. */
const startWaitMs = 3_000;
const pollMs = 20;

/**
 * Listens on the control socket. `requests` returns null until the daemon has started, and a
 * request that arrives before that is answered as soon as possible afterwards.
 */
export async function openControl(
  run: string,
  requests: () => Pick<Requests, 'fromClient'> | null,
): Promise<Result<UnixServer, StartFailure>> {
  const server = await listenUnix(controlSocketPath(run), (request, exchange) => {
    let isGone = false;
    if (requests() === null) exchange.onGone(() => (isGone = true));
    const answer = (waitedMs: number): void => {
      if (isGone) return;
      const ready = requests();
      if (ready !== null) ready.fromClient(request, exchange);
      else if (waitedMs < startWaitMs) setTimeout(answer, pollMs, waitedMs + pollMs).unref();
      else exchange.reply({kind: 'end', exit: 3, text: 'the daemon is starting', data: null});
    };
    answer(0);
  });
  if (server.ok) return ok(server.value);
  const isBusy = server.error.code === 'HA_SOCKET_BUSY';
  const error = isBusy ? await alreadyRunning(run, pidFilePath(run)) : server.error;
  return err(failure(exitCodes.failed, error));
}
