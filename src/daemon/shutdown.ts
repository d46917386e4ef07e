/**
 * Shuts the daemon down: stops the services, then closes the daemon's sockets and files. Each step
 * has a timeout.
 */

import type {ServiceConfig} from '../config/types.ts';
import {apart} from '../base/host/faults.ts';
import {exitCodes} from '../base/common/exit-codes.ts';
import type {Log} from './log/log.ts';
import {inTurn} from './process/in-turn.ts';
import {orderEnd, type EndPorts} from './requests/order-end.ts';
import type {ServiceManager} from './start/service-manager.ts';
import {shutdownMs} from './start/shutdown-time.ts';
import {Deadline} from '../base/os/deadline.ts';

/** Maximum time to close sockets and files at the end, ms. */
const closeMsMax = 5_000;

export interface ShutdownPorts extends EndPorts {
  readonly log: Log;
  readonly manager: Pick<ServiceManager, 'stopping'>;
  readonly services: () => Iterable<ServiceConfig>;
  readonly closeAll: () => Promise<void>;
  /** Called when the shutdown is complete and the process can exit. */
  readonly onEnd: (code: number) => void;
}

export interface Shutdown {
  /** Tells the engine to stop the services. Once they have stopped, the engine triggers `end`. */
  begin(actor: string): void;
  /** Closes the daemon's sockets and files, and lets the process end. It stops no service. */
  end(code: number): Promise<void>;
}

export function createShutdown(ports: ShutdownPorts): Shutdown {
  const {log, manager} = ports;
  let hasBegun = false;
  let hasEnded = false;

  function begin(actor: string): void {
    if (hasBegun) {
      log.warn(`${actor}: the daemon is already shutting down and is stopping its services`);
      return;
    }
    hasBegun = true;
    apart('notifying the service manager', () => manager.stopping());
    log.info(`${actor}: stopping the services, then informing the other nodes`);
    orderEnd(actor, ports);
    const deadlineMs = shutdownMs(ports.services());
    setTimeout(() => {
      log.error(
        `shutdown timed out after ${deadlineMs} ms: exiting, but services might still be running`,
      );
      void end(exitCodes.failed);
    }, deadlineMs).unref();
  }

  async function end(code: number): Promise<void> {
    if (hasEnded) return;
    hasEnded = true;
    apart('notifying the service manager', () => manager.stopping());
    await inTurn({
      'closing everything': () => Deadline.in(closeMsMax).race(ports.closeAll()),
      'reporting the end': () => log.info(`this daemon exited with code ${code}`),
    });
    ports.onEnd(code);
  }

  return {begin, end};
}
