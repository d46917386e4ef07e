/** The server of the service: it echoes, and notes in a file on which machine it was started. */

import {appendFileSync} from 'node:fs';
import {createServer} from 'node:net';
import {hostname} from 'node:os';

const [port = '', starts = ''] = process.argv.slice(2);
appendFileSync(starts, `${hostname()}\n`);
createServer((socket) => socket.on('error', () => undefined).pipe(socket)).listen(Number(port));
