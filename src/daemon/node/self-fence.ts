/**
 * Resets this node if it fails to stop a service that it is no longer allowed to run. The
 * configured method is tried first. If the daemon survives it, the next method is tried.
 */

import type {Watchdog, WatchdogCommand} from '../../arbitration/io/watchdog.ts';
import {attempt, settled} from '../../base/host/faults.ts';
import {resetByCommand} from '../../base/host/reset.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {Log} from '../log/log.ts';
import type {Reset} from '../../base/os/parts/machine.ts';
import {system} from '../../base/os/system.ts';

const methods = ['watchdog', 'sysrq', 'reboot', 'exit'] as const;
type Method = (typeof methods)[number];

export interface SelfFencePorts {
  readonly watchdog: Pick<Watchdog, 'fence'>;
  /** The settings with which the watchdog is armed if it is not armed yet. */
  readonly order: WatchdogCommand;
  readonly say: (text: string) => void;
  /** Exits this process immediately. Its child processes keep running. */
  readonly exit: () => void;
  readonly reset: Pick<Reset, 'byKernel' | 'command'>;
}

/** Resets this node, as the engine has decided. Returns before the reset. */
export function endNode(
  method: Method,
  {log, onEnd, watchdog, order: command = orderDefault}: NodeEnd,
): void {
  const say = (text: string): void => log.error({reason: 'self-fenced'}, text);
  const exit = (): void => onEnd(exitCodes.failed);
  const {reset} = system.machine;
  void settled(
    'self-fencing',
    () => selfFence(method, {watchdog, order: command, say, exit, reset}),
    exit,
  );
}

interface NodeEnd extends Pick<SelfFencePorts, 'watchdog'> {
  readonly log: Log;
  readonly onEnd: (code: number) => void;
  /** The settings of the watchdog. Undefined if the node has none. */
  readonly order: WatchdogCommand | undefined;
}

/**
 * Fallback settings for the watchdog. They are needed if a reload has removed the watchdog from the
 * configuration while running services still rely on it.
 */
const orderDefault = {device: '/dev/watchdog', timeoutMs: 5_000, assume: 'nothing'} as const;

/**
 * Extra time that a self-fence method gets beyond its expected delay, ms. If the daemon is still
 * running after that, the method counts as failed.
 */
const aliveMsMax = 3_000;

/**
 * Tries the methods one after the other, beginning with `first`. Returns only if all of them have
 * failed.
 */
export async function selfFence(first: Method, ports: SelfFencePorts): Promise<void> {
  // An error while logging must not prevent the reset.
  const say = (text: string): void =>
    attempt(
      'reporting the self-fence',
      () => ports.say(text),
      () => undefined,
    );
  for (const method of methods.slice(methods.indexOf(first))) {
    say(`self-fence by ${method}`);
    try {
      await wait((await carryOut(method, ports)) + aliveMsMax);
      say(`self-fence by ${method} failed: the daemon is still running`);
    } catch (error) {
      say(`self-fence by ${method} failed: ${String(error)}`);
    }
  }
}

/** Carries out the method. Returns how many ms the method may need to take effect. */
async function carryOut(method: Method, ports: SelfFencePorts): Promise<number> {
  switch (method) {
    case 'watchdog':
      return ports.watchdog.fence(ports.order);
    case 'sysrq':
      await ports.reset.byKernel();
      return 0;
    case 'reboot':
      return resetByCommand(ports.reset);
    case 'exit':
      ports.exit();
      return 0;
  }
}

function wait(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms);
  });
}
