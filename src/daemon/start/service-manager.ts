/** Reports the state of the daemon to systemd. Does nothing if systemd did not start the daemon. */

import {performance} from 'node:perf_hooks';
import {hangTime} from '../../config/times/hang-time.ts';
import {feedsPerTimeout} from '../../config/times/inequalities.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {openNotify, type Notify} from '../../base/host/notify-socket.ts';

export interface ServiceManager {
  ready(status: string): void;
  /**
   * Sends a status text to systemd, at most once a second, because a thousand services may start at
   * the same time. If there are several texts within a second, only the last one is sent.
   */
  status(text: string): void;
  /**
   * Fits the timeout of systemd's watchdog to the lease. Call it when the start or a reload is
   * COMPLETE, because these may block the event loop for longer.
   */
  follow(config: ClusterConfig): void;
  /** Keeps systemd from ending the pause of a drill, which is to last as long as was forecast. */
  allowPause(forMs: number): void;
  /** Also restores the timeout of the unit: nothing replaces a daemon that is killed in a stop. */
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
  const unitMs = watchdogMs(env);
  const feeder = createFeeder(notify);
  let isFollowing = unitMs > 0;
  let latest = '';
  let pause: NodeJS.Timeout | null = null;
  return {
    ready: (status) => {
      notify(`READY=1\nSTATUS=${oneLine(status)}`);
      // Not earlier: the first feed starts the watchdog, and a slow start has `TimeoutStartSec`.
      if (isFollowing) feeder.set(unitMs);
    },
    status: (text) => {
      latest = text;
      pause ??= setTimeout(() => {
        pause = null;
        notify(`STATUS=${oneLine(latest)}`);
      }, statusMs);
    },
    follow: (config) => {
      if (isFollowing) feeder.set(hangTime(config, unitMs).timeoutMs);
    },
    allowPause: (forMs) => {
      if (isFollowing) feeder.extend(forMs);
    },
    stopping: () => {
      if (isFollowing) feeder.set(Math.max(unitMs, feeder.timeoutMs()));
      isFollowing = false;
      notify('STOPPING=1');
    },
    close: () => {
      isFollowing = false;
      feeder.stop();
      if (pause !== null) clearTimeout(pause);
    },
  };
}

interface Feeder {
  set(timeoutMs: number): void;
  /** Adds this much to the timeout, until a pause of that length would be over. */
  extend(byMs: number): void;
  timeoutMs(): number;
  stop(): void;
}

function createFeeder(notify: Notify): Feeder {
  let timer: NodeJS.Timeout | undefined;
  let currentMs = 0;
  let extra = {byMs: 0, untilMs: 0};
  // Each feed repeats the timeout. If the message with a longer one were lost, systemd would kill a
  // daemon that feeds it less often.
  const feed = (): void => {
    const totalMs = currentMs + (performance.now() < extra.untilMs ? extra.byMs : 0);
    notify(`WATCHDOG_USEC=${Math.round(totalMs * 1_000)}\nWATCHDOG=1`);
  };
  return {
    set: (timeoutMs) => {
      clearInterval(timer);
      currentMs = timeoutMs;
      timer = setInterval(feed, timeoutMs / feedsPerTimeout);
      feed();
    },
    extend: (byMs) => {
      extra = {byMs, untilMs: performance.now() + byMs + currentMs};
      feed();
    },
    timeoutMs: () => currentMs,
    stop: () => clearInterval(timer),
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
