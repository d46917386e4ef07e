/**
 * The application of the service under stress: takes `NUMBER` from a client, writes it to the log,
 * and answers with the number once it is on the disk. Arguments: FILE TURN ADDRESS PORT.
 * Like pulse.sh, it records for how long it runs after another node has started the service.
 */

import {appendFileSync, constants, readFileSync} from 'node:fs';
import {open} from 'node:fs/promises';
import {createServer} from 'node:net';
import {uptime} from 'node:os';
import {createInterface} from 'node:readline';
import {blockBytes, formatBlock, parseLog} from './log-format.ts';

const [path = '', turnPath = '', address = '', port = ''] = process.argv.slice(2);
const {HA_EPOCH: epoch, HA_NODE: node = ''} = process.env;

let overlapFrom: string | null = null;

function checkTurn(): void {
  if (readFileSync(turnPath, 'utf8').trim() === node) {
    overlapFrom = null;
    return;
  }
  const now = uptime().toFixed(2);
  overlapFrom ??= now;
  appendFileSync(`${turnPath}.overlaps`, `${node} ${overlapFrom} ${now}\n`);
}
setInterval(checkTurn, 20);

const file = await open(path, constants.O_RDWR | constants.O_CREAT | constants.O_DSYNC);
const writes = parseLog(await file.readFile());
let end = writes.length * blockBytes;
let last = writes.at(-1)?.number ?? 0;

let turn: Promise<void> = Promise.resolve();

/** One at a time: a client that got no answer has asked again on another connection. */
function take(number: number): Promise<void> {
  turn = turn.then(() => write(number));
  return turn;
}

/** What is there is not written twice. */
async function write(number: number): Promise<void> {
  if (number <= last) return;
  checkTurn();
  await file.write(formatBlock({number, epoch: Number(epoch), node}), 0, blockBytes, end);
  end += blockBytes;
  last = number;
}

const server = createServer((socket) => {
  socket.on('error', () => socket.destroy());
  void (async () => {
    for await (const line of createInterface({input: socket})) {
      await take(Number(line));
      socket.write(`${line}\n`);
    }
  })().catch(() => socket.destroy());
});
server.listen(Number(port), address, () => process.stdout.write('up\n'));
