/**
 * The watchdog of FreeBSD (sys/sys/watchdog.h, sys/dev/watchdog/watchdog.c). One device stands for
 * all drivers. Each feed sets a timeout of 2^N ns, and closing the device changes nothing.
 */

import {open} from 'node:fs/promises';
import type {Ask} from '../parts/machine.ts';
import {loadIoctl, type WatchdogDevice, type Watchdogs} from '../parts/watchdog.ts';

/** WDIOCPATPAT, WDIOC_SETSOFT, WD_ACTIVE and WD_TO_1SEC. */
const [pat, setSoft, active, oneSecond] = [0x8004572a, 0x80045731, 0x8000000, 30];
/** In the terms of Linux: it stays armed if the daemon is killed. */
const nature = {options: 0x0100, nowayout: false, action: null};
const chips = ['amdsbwd', 'wbwd', 'itwd', 'viawd', 'wdatwd', 'ichwd'];

export const watchdog: Watchdogs = {
  lack: null,
  pathOf: (path) => (path === '/dev/watchdog' ? '/dev/fido' : path),
  open: async (path, timeoutMs, ask) => {
    const ioctl = await loadIoctl();
    if (ioctl === null) throw new Error('the Node.js package koffi is not installed');
    const handle = await open(path, 'r+');
    const call = (request: number, value: number) =>
      ioctl(handle.fd, request, Buffer.from(Uint32Array.of(value).buffer));
    return arm({call, close: () => handle.close()}, timeoutMs, ask).catch(
      async (error: unknown) => {
        await handle.close();
        throw error;
      },
    );
  },
  facts: async (_, ask) => ({...nature, identity: await identityOf(ask), limitsMs: [0, 0]}),
  isCounting: async (_, ask) => (await powerOf(ask)) > 0,
  isVirtual: async (ask) => {
    const guest = await ask(['sysctl', '-n', 'kern.vm_guest']);
    return guest === null ? null : guest.trim() !== 'none';
  },
};

interface Fido {
  readonly call: (request: number, value: number) => Promise<boolean>;
  readonly close: () => Promise<void>;
}

export async function arm(
  {call, close}: Fido,
  wantedMs: number,
  ask: Ask,
): Promise<WatchdogDevice> {
  const [programs, identity] = await Promise.all([ask(['ps', '-axo', 'comm']), identityOf(ask)]);
  if (programs === null) throw new Error('ps cannot tell whether watchdogd runs');
  // Any number of programs may feed this device. Another one would keep it from resetting the node.
  if (/^watchdogd\s*$/m.test(programs)) throw new Error('watchdogd feeds it: stop watchdogd');
  // The header allows a fifth more or less. Intel's timer may run out twice before it resets.
  const late = identity === 'ichwd' ? 2 : 1.2;
  const msOf = (power: number): number => 2 ** power / 1e6;
  let power = oneSecond;
  while (msOf(power + 1) * late <= 2 * wantedMs) power += 1;
  const send = async (request: number, value: number): Promise<void> => {
    if (!(await call(request, value))) throw new Error('the kernel has refused the ioctl');
  };
  // A soft timer would only write to the log.
  await send(setSoft, 0);
  await send(pat, active | power);
  // Since FreeBSD 15 the drivers get the next higher power: wdog_kern_pat_sbt().
  const added = (await powerOf(ask)) - power;
  if (added !== 0 && added !== 1) {
    await send(pat, 0);
    throw new Error('hw.watchdog.wd_last_u does not show the timeout that was set');
  }
  const feed = (wanted: number): Promise<void> => send(pat, active | (wanted - added));
  if (added > 0) await feed(power);
  const timeoutMs = Math.ceil(msOf(power) * late);
  return {
    ...nature,
    identity,
    isDriver: true,
    timeoutMs,
    earlyMs: Math.ceil(timeoutMs - msOf(power) * 0.8),
    feed: () => feed(power),
    shorten: () => feed(oneSecond),
    async release() {
      try {
        await send(pat, 0);
      } finally {
        await close();
      }
    },
    abandon: () => void close().catch(() => undefined),
  };
}

/** N of the timeout that the drivers last got. 0 if they are not armed. */
async function powerOf(ask: Ask): Promise<number> {
  return Number(await ask(['sysctl', '-n', 'hw.watchdog.wd_last_u']));
}

/** The driver that resets the machine. Without one the kernel uses a timer of its own. */
async function identityOf(ask: Ask): Promise<string> {
  const names = [...chips, 'ipmi'].map((name) => `dev.${name}.0.%driver`);
  const text =
    (await ask(['sysctl', '-i', ...names, 'hw.ipmi.on', 'hw.ipmi.wd_timer_actions'])) ?? '';
  const has = (name: string): boolean => text.includes(`dev.${name}.0.`);
  const action = Number(/wd_timer_actions: (\d+)/.exec(text)?.[1]) & 7;
  if (has('ipmi') && text.includes('hw.ipmi.on: 1') && action !== 0) return 'ipmi';
  return chips.find(has) ?? 'the software watchdog';
}
