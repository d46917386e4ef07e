/**
 * Opens the ports while the process still runs as root, and then switches to an unprivileged user.
 */

import {once} from 'node:events';
import {Server as TcpServer, type AddressInfo} from 'node:net';
import {becomeUser} from '../../../base/host/become-user.ts';
import type {FrontSettings, TlsTexts} from '../messages.ts';
import {HttpServers, type PortHandler} from './http-servers.ts';
import {mark, otherMarks} from './succession.ts';

export interface OpenPorts {
  readonly addresses: string[];
  /** Replaces the certificate. Only new connections are affected. */
  readonly renew: (tls: TlsTexts) => void;
  /** Accepts no more connections. Requests that have begun are answered. */
  readonly close: () => void;
}

/** Opens the ports and drops root privileges. The promise is rejected if either step fails. */
export async function openPorts(
  settings: Pick<FrontSettings, 'listen' | 'user' | 'tls' | 'alsoPlain' | 'run'>,
  handler: PortHandler,
): Promise<OpenPorts> {
  const {listen, user, run} = settings;
  const predecessors = run === null ? [] : await otherMarks(run);
  const servers: TcpServer[] = [];
  const http = new HttpServers(settings, handler);
  for (const {host, port} of listen) {
    const server = new TcpServer({allowHalfOpen: true, noDelay: true}, (one) => http.accept(one));
    const address = {port, ...(host === null ? {} : {host})};
    const isInherited = predecessors.some((one) => one.port === port);
    if (run === null || port === 0) await once(server.listen(address), 'listening');
    else await listenBeside(server, address, isInherited);
    if (run !== null) await mark(run, port);
    server.on('error', (error) => handler.log(error.message));
    servers.push(server);
  }
  if (user !== null) becomeUser(user.name, user.groups);
  return {
    addresses: servers.map(addressOf),
    close() {
      for (const server of servers) server.close();
      http.retire();
    },
    renew: (next) => http.renew(next),
  };
}

/**
 * Listens so that a successor can listen at the same time. Where the system can not do that, the
 * successor fails once, and listens after this process was ended.
 */
async function listenBeside(
  server: TcpServer,
  address: {readonly port: number; readonly host?: string},
  isInherited: boolean,
): Promise<void> {
  if (!isInherited) {
    // This fails if another program listens there, also one that would share the port.
    const trial = new TcpServer((socket) => socket.destroy());
    await once(trial.listen(address), 'listening');
    await once(trial.close(), 'close');
  }
  try {
    await once(server.listen({...address, reusePort: true}), 'listening');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOTSUP') throw error;
    await once(server.listen(address), 'listening');
  }
}

function addressOf(server: TcpServer): string {
  const {address, family, port} = server.address() as AddressInfo;
  return family === 'IPv6' ? `[${address}]:${port}` : `${address}:${port}`;
}
