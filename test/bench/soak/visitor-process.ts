/**
 * What stands around a cluster: `PORT FILE HOST...`. It receives alerts, and reads the HTTP port of
 * each host as a load balancer, Prometheus and a browser do. Each outcome is a line in the file.
 */

import {appendFileSync, writeSync} from 'node:fs';
import {createServer} from 'node:http';
import {setTimeout as delay} from 'node:timers/promises';

const [port, file = '', ...hosts] = process.argv.slice(2);
const note = (line: string): void => appendFileSync(file, `${line}\n`);
const routes = [
  ['/', '/page.js', '/metrics', '/node', '/service/db?standby'],
  ['/v1/status', '/v1/events', '/v1/copies', '/v1/services/db/explain'],
].flat();
const pauseMs = 2_000;
const streamMs = 100_000;

async function read(host: string, route: string): Promise<void> {
  try {
    const signal = AbortSignal.timeout(30_000);
    const response = await fetch(`http://${host}:7780${route}`, {signal});
    await response.arrayBuffer();
    const isHealthCheck = route.startsWith('/service/');
    note(response.ok || (isHealthCheck && response.status === 503) ? 'answers' : 'failed reads');
  } catch {
    note('failed reads');
  }
}

async function visit(host: string): Promise<never> {
  for (let count = 0; ; count += 1) {
    await read(host, '/service/db');
    await read(host, routes[count % routes.length]!);
    await delay(pauseMs);
  }
}

/** A browser that is closed in the middle of the stream, again and again. */
async function follow(host: string): Promise<never> {
  for (;;) {
    const how = {headers: {accept: 'text/event-stream'}, signal: AbortSignal.timeout(streamMs)};
    await fetch(`http://${host}:7780/v1/events?limit=1`, how)
      .then((response) => {
        note(response.ok ? 'streams' : 'failed reads');
        return response.arrayBuffer();
      })
      .catch(() => undefined);
    await delay(pauseMs);
  }
}

createServer((request, response) => {
  request.resume().on('end', () => {
    note('alerts');
    response.end();
  });
}).listen(Number(port), () => {
  writeSync(1, 'up\n');
  void Promise.all(hosts.flatMap((host) => [visit(host), follow(host)]));
});
