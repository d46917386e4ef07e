/**
 * A client outside of the cluster: writes 1, 2, 3 ... through the service, one at a time, and each
 * until it is acknowledged. Its last acknowledged number stands in FILE. Arguments: FILE ADDRESS
 * PORT.
 */

import {writeFileSync} from 'node:fs';
import {connect} from 'node:net';
import {setTimeout as sleep} from 'node:timers/promises';

const [path = '', address = '', port = ''] = process.argv.slice(2);
/** Without an answer for this long it connects anew, ms. */
const answerMsMax = 1_000;
const pauseMs = 20;

/** Writes on one connection, until that fails. Returns the last number that was acknowledged. */
function writeFrom(acknowledged: number): Promise<number> {
  return new Promise((resolve) => {
    let last = acknowledged;
    const socket = connect({host: address, port: Number(port), noDelay: true});
    const ask = (): unknown => socket.write(`${last + 1}\n`);
    socket.setTimeout(answerMsMax, () => socket.destroy());
    socket.on('connect', ask);
    socket.setEncoding('utf8').on('data', (answer: string) => {
      if (Number(answer) !== last + 1) return;
      last += 1;
      writeFileSync(path, String(last), {flag: 'r+'}); // A reader must never find it empty.
      setTimeout(ask, pauseMs);
    });
    socket.on('error', () => undefined);
    socket.on('close', () => resolve(last));
  });
}

writeFileSync(path, '0');
process.stdout.write('up\n');
for (let acknowledged = 0; ; await sleep(pauseMs)) acknowledged = await writeFrom(acknowledged);
