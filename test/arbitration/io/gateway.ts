/** A proxy in front of a real etcd, which records all requests and may answer them by itself. */

import {once} from 'node:events';
import {createServer} from 'node:http';
import type {AddressInfo} from 'node:net';
import {text} from 'node:stream/consumers';
import {onTestFinished} from 'vitest';

export interface Answer {
  readonly status: number;
  readonly text: string;
}

export interface Passed {
  readonly path: string;
  readonly body: string;
  readonly answer: Answer;
}

/** Returns the gateway's own answer, undefined to pass the request on, or null to hang up. */
export type Lie = (path: string, body: string) => Answer | null | undefined;

export const honest: Lie = () => undefined;

export interface Gateway {
  readonly url: string;
  readonly passed: Passed[];
  lie: Lie;
}

export async function deliver(url: string, path: string, body: string): Promise<Answer> {
  const response = await fetch(url + path, {method: 'POST', body});
  return {status: response.status, text: await response.text()};
}

/** The gateway closes when the test ends. */
export async function openGateway(etcdUrl: string): Promise<Gateway> {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const gateway: Gateway = {url, passed: [], lie: honest};
  const answerTo = async (path: string, body: string): Promise<Answer | null> => {
    const lie = gateway.lie(path, body);
    if (lie !== undefined) return lie;
    const answer = await deliver(etcdUrl, path, body);
    gateway.passed.push({path, body, answer});
    return answer;
  };
  server.on('request', (request, response) => {
    void text(request)
      .then((body) => answerTo(request.url!, body))
      .catch(() => null)
      .then((answer) =>
        answer === null ? response.destroy() : response.writeHead(answer.status).end(answer.text),
      );
  });
  return gateway;
}
