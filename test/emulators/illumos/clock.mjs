/** The wall clock of an emulated machine. A test sets it forward with the ms in `/etc/ahead`. */

import {readFileSync} from 'node:fs';

const {now} = Date;
// Only root can reach the folder of the test. The account for copies needs no clock.
const shifted = () => now() + (process.getuid() === 0 ? Number(readFileSync('/etc/ahead')) : 0);

Date.now = shifted;
globalThis.Date = new Proxy(Date, {
  construct: (real, words) => new real(...(words.length === 0 ? [shifted()] : words)),
});
