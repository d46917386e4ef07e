/**
 * koffi on an emulated FreeBSD machine. reboot(2) and the ioctl(2) of /dev/fido never reach Linux:
 * they write a line for the machine's board (board.ts), which is outside of the machine.
 */

import {appendFileSync, fstatSync, renameSync, statSync, writeFileSync} from 'node:fs';

const tell = (line) => appendFileSync('/run/logs/board.log', `${line}\n`);

/** sys/sys/watchdog.h: WDIOCPATPAT, WDIOC_SETSOFT, WD_ACTIVE and WD_INTERVAL. */
const [pat, setSoft, active, interval] = [0x8004572a, 0x80045731, 0x8000000, 0xff];

/** sys/kern/kern_shutdown.c: sys_reboot() does not return. */
function reboot(howto) {
  tell(`reset reboot(${howto})`);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
}

/** sys/dev/watchdog/watchdog.c: wd_ioctl(). The soft timer is off, as by default. */
function ioctl(fd, request, data) {
  if (fstatSync(fd).ino !== statSync('/dev/fido').ino) return -1;
  const value = data.readUInt32LE();
  if (request === setSoft) return value === 0 ? 0 : -1;
  const asked = value & interval;
  if (request !== pat || (value !== 0 && value !== (active | asked))) return -1;
  // wdog_kern_pat_sbt() since FreeBSD 15: flsl() of 2^N ns is N + 1, and the drivers get that.
  const power = asked === 0 ? 0 : asked + 1;
  writeFileSync('/run/kernel/new', `${power}\n`);
  renameSync('/run/kernel/new', '/run/kernel/hw.watchdog.wd_last_u');
  tell(`pat ${power}`);
  return 0;
}
ioctl.async = (fd, request, data, done) => setImmediate(() => done(null, ioctl(fd, request, data)));

const calls = {reboot, ioctl};

/** Other calls are not emulated: Linux would read the numbers of FreeBSD differently. */
function func(prototype) {
  const name = /(\w+)\(/.exec(prototype)[1];
  if (name in calls) return calls[name];
  throw new Error(`Cannot find function '${name}' in shared library`);
}

export const load = () => ({func});
