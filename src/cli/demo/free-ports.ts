/** Finds free ports, so that two demos, or a demo and a daemon, do not collide. */

import {readFile} from 'node:fs/promises';
import {createServer, type Server} from 'node:net';

const attemptsMax = 64;

/** Returns `count` different ports that are free for TCP. On Linux they are also free for UDP. */
export async function freePorts(count: number): Promise<readonly number[]> {
  const udp = await boundUdpPorts();
  const held: Server[] = [];
  const ports: number[] = [];
  try {
    // Keep each port bound until all are found, so that the kernel can not hand out a port twice.
    for (let attempt = 0; ports.length < count && attempt < attemptsMax; attempt += 1) {
      const {server, port} = await listenAnywhere();
      held.push(server);
      if (!udp.has(port)) ports.push(port);
    }
  } finally {
    await Promise.all(held.map(close));
  }
  if (ports.length < count) throw new Error(`found only ${ports.length} of ${count} free ports`);
  return ports;
}

function listenAnywhere(): Promise<{readonly server: Server; readonly port: number}> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', reject);
    server.listen(0, '127.0.0.1', () => {
      const address = server.address();
      resolve({server, port: typeof address === 'object' && address !== null ? address.port : 0});
    });
  });
}

function close(server: Server): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
  });
}

/**
 * Returns the UDP ports that are in use. Only Linux lists them, so on other systems the result is
 * empty. There the demo might pick a port that is in use, and the daemon then reports the conflict.
 */
async function boundUdpPorts(): Promise<ReadonlySet<number>> {
  const ports = new Set<number>();
  for (const path of ['/proc/net/udp', '/proc/net/udp6']) {
    const text = await readFile(path, 'utf8').catch(() => '');
    for (const match of text.matchAll(/^\s*\d+: [0-9A-F]+:([0-9A-F]{4}) /gm)) {
      ports.add(Number.parseInt(match[1] ?? '0', 16));
    }
  }
  return ports;
}
