/**
 * How `ha alert test` lets the daemon send its message. The shell of an operator has other
 * variables, limits and rights than the daemon, so a test from there proves less.
 */

import {once} from 'node:events';
import {chmodSync, rmSync} from 'node:fs';
import type {IncomingMessage} from 'node:http';
import {json} from 'node:stream/consumers';
import type {AlertConfig} from '../../../config/options/alert.ts';
import type {Answer} from '../answer.ts';
import type {Message} from '../message.ts';
import type {WatchPorts} from './watch.ts';

// An `import` would also load Node's whole client for `fetch`.
const {createServer, request} = process.getBuiltinModule('node:http');

const pathIn = (run: string): string => `${run}/alerts.sock`;
/** How much longer than the section's timeout the daemon may need for its answer, ms. */
const beyondMs = 35_000;
const connectionsMax = 64;

/** The daemon only compares this. It sends to no receiver that its configuration lacks. */
const settingsOf = (alert: AlertConfig): string => JSON.stringify({...alert, place: null});

interface TestPorts extends Pick<WatchPorts, 'deliver' | 'say'> {
  readonly alerts: () => readonly AlertConfig[];
}

/** Returns the function that closes the socket. */
export function serveTests(run: string, {alerts, deliver, say}: TestPorts): () => void {
  const answer = async (question: IncomingMessage): Promise<Answer | null> => {
    const {settings, message} = (await json(question)) as {settings: string; message: Message};
    const alert = alerts().find((one) => settingsOf(one) === settings);
    return alert === undefined ? null : deliver(alert, {...message, what: 'test'}, 0);
  };
  const server = createServer({connectionsCheckingInterval: 600_000}, (question, response) => {
    answer(question).then(
      (found) => response.end(JSON.stringify(found)),
      () => response.destroy(),
    );
  });
  server.maxConnections = connectionsMax;
  const fail = ({message}: Error): void => say(`alerts: no socket for "ha alert test": ${message}`);
  try {
    rmSync(pathIn(run), {force: true});
    server.on('error', fail).listen(pathIn(run));
    chmodSync(pathIn(run), 0o600);
  } catch (error) {
    fail(error as Error);
  }
  return () => server.close().closeAllConnections();
}

/** Null if nothing was sent, because no daemon with these settings can be reached. */
export async function askForTest(
  run: string,
  alert: AlertConfig,
  message: Message,
): Promise<Answer | null> {
  const signal = AbortSignal.timeout(alert.timeoutMs + beyondMs);
  try {
    const question = request({socketPath: pathIn(run), method: 'POST', agent: false, signal});
    question.on('error', () => undefined);
    question.end(JSON.stringify({settings: settingsOf(alert), message}));
    const [response] = (await once(question, 'response')) as [IncomingMessage];
    return (await json(response)) as Answer | null;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === 'connect') return null;
    return {ok: false, text: 'the daemon has not answered; see its log'};
  }
}
