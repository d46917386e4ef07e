/** Finds free ports, so that two demos, or a demo and a daemon, do not collide. */

import {createServer, type Server} from 'node:net';
import {system} from '../../base/os/system.ts';

const attemptsMax = 64;

/** Returns `count` different ports that are free for TCP. On Linux they are also free for UDP. */
export async function freePorts(count: number): Promise<readonly number[]> {
  // Where they are not listed, the daemon reports a conflict.
  const udp = new Set(await system.network.files?.boundUdpPorts());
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
