/**
 * Finds out whether a filter of system calls or a security module denies reboot(2), although the
 * process has the capability. The call is made without its magic numbers, so it resets nothing: the
 * kernel checks the permission, and then answers EINVAL.
 */

import {execFile} from 'node:child_process';
import {readFileSync} from 'node:fs';
import {createRequire} from 'node:module';
import {readOr} from './file-text.ts';

const callNumbers: Readonly<Partial<Record<string, number>>> = {x64: 169, arm64: 142};
const trialMsMax = 10_000;
const deniedCode = 77;

/** A filter may kill the caller, so this runs in a process of its own. Without koffi it can not. */
const script = `let koffi;
try { koffi = require(process.argv[1]); } catch { process.exit(0); }
koffi.load(null).func('long syscall(long, long, long, long, long)')(+process.argv[2], 0, 0, 0, 0);
process.exit(koffi.errno() === koffi.os.errno.EINVAL ? 0 : ${deniedCode});`;

/** Why the call would fail, or null. A process that nothing confines is not tried. */
export async function rebootDenial(): Promise<string | null> {
  const number = callNumbers[process.arch];
  const koffi = isConfined() ? readOr(() => createRequire(import.meta.url).resolve('koffi')) : '';
  if (number === undefined || koffi === '') return null;
  const limit = {timeout: trialMsMax, killSignal: 'SIGKILL', env: {}} as const;
  return new Promise((resolve) => {
    execFile(process.execPath, ['-e', script, koffi, `${number}`], limit, (error) => {
      if (error === null) resolve(null);
      else if (error.code === deniedCode || error.signal === 'SIGSYS') {
        resolve('the system denies the daemon the call reboot(2)');
      } else resolve(`a test of the reboot(2) call ended with ${error.signal ?? error.code}`);
    });
  });
}

function isConfined(): boolean {
  const read = (name: string): string => readOr(() => readFileSync(`/proc/self/${name}`, 'latin1'));
  return (
    /^Seccomp:\s*[^0\s]/m.test(read('status')) ||
    !/^$|^kernel|unconfined/.test(read('attr/current'))
  );
}
