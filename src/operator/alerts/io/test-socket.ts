/**
 * How `ha alert test` lets the alert process send its message. The shell of an operator has other
 * variables, limits and rights than the daemon, so a test from there proves less.
 */

import {once} from 'node:events';
import {rmSync} from 'node:fs';
import {createServer, request, type IncomingMessage} from 'node:http';
import {json} from 'node:stream/consumers';
import type {AlertConfig} from '../../../config/options/alert.ts';
import type {Answer} from '../answer.ts';
import type {Message} from '../message.ts';
import {deliver} from './deliver.ts';

const pathIn = (run: string): string => `${run}/alerts.sock`;
/** How much longer than the section's timeout the process may need for its answer, ms. */
const beyondMs = 10_000;
const connectionsMax = 64;

/** The process only compares this. It sends to no receiver that the daemon has not given to it. */
const settingsOf = (alert: AlertConfig): string => JSON.stringify({...alert, place: null});

export function serveTests(
  run: string,
  alerts: () => readonly AlertConfig[],
  say: (line: string) => void,
): void {
  const answer = async (question: IncomingMessage): Promise<Answer | null> => {
    const {settings, message} = (await json(question)) as {settings: string; message: Message};
    const alert = alerts().find((one) => settingsOf(one) === settings);
    return alert === undefined ? null : deliver(alert, {...message, what: 'test'}, 0);
  };
  const server = createServer((question, response) => {
    answer(question).then(
      (found) => response.end(JSON.stringify(found)),
      () => response.destroy(),
    );
  });
  server.maxConnections = connectionsMax;
  const fail = ({message}: Error): void => say(`alerts: no socket for "ha alert test": ${message}`);
  const umask = process.umask(0o177);
  try {
    rmSync(pathIn(run), {force: true});
    server.on('error', fail).listen(pathIn(run));
  } catch (error) {
    fail(error as Error);
  } finally {
    process.umask(umask);
  }
}

/** Null if nothing was sent, because no process with these settings can be reached. */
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
    return {ok: false, text: 'the alert process has not answered; see the log of the daemon'};
  }
}
