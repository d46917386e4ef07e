/** Reports the state of the daemon to systemd. Does nothing if systemd did not start the daemon. */

import {openNotify} from '../../drivers/host/notify-socket.ts';
import type {Notify} from '../../drivers/host/notify-socket.ts';

export interface ServiceManager {
  ready(status: string): void;
  /**
   * Sends a status text to systemd, at most once a second, because a thousand services may start at
   * the same time. If there are several texts within a second, only the last one is sent.
   */
  status(text: string): void;
  stopping(): void;
  close(): void;
}

const statusMs = 1_000;

/**
 * Connects to systemd. If the unit has a watchdog, a timer reports regularly that the daemon is
 * alive (sd_notify(3)). If the event loop is blocked, these reports stop, and systemd kills the
 * daemon and starts it again.
 */
export async function openServiceManager(
  env: Readonly<Record<string, string | undefined>>,
): Promise<ServiceManager> {
  const path = env['NOTIFY_SOCKET'];
  const notify: Notify =
    path === undefined || path === '' ? () => undefined : await openNotify(path);
  const feedMs = watchdogMs(env) / 2;
  const feeder = feedMs > 0 ? setInterval(() => notify('WATCHDOG=1'), feedMs) : null;
  let latest = '';
  let pause: NodeJS.Timeout | null = null;
  return {
    ready: (status) => notify(`READY=1\nSTATUS=${oneLine(status)}`),
    status: (text) => {
      latest = text;
      pause ??= setTimeout(() => {
        pause = null;
        notify(`STATUS=${oneLine(latest)}`);
      }, statusMs);
    },
    stopping: () => notify('STOPPING=1'),
    close: () => {
      if (feeder !== null) clearInterval(feeder);
      if (pause !== null) clearTimeout(pause);
    },
  };
}

/** Returns systemd's watchdog timeout for this process in ms, or 0 if there is none. */
export function watchdogMs(env: Readonly<Record<string, string | undefined>>): number {
  const pid = env['WATCHDOG_PID'];
  if (pid !== undefined && pid !== String(process.pid)) return 0;
  const micros = Number(env['WATCHDOG_USEC'] ?? '0');
  return Number.isFinite(micros) && micros > 0 ? micros / 1_000 : 0;
}

function oneLine(text: string): string {
  return text.replaceAll('\n', ' ').slice(0, 200);
}
