/**
 * The entry point of the unprivileged HTTP process. It talks to its gate over stdin and stdout. The
 * daemon's port outlives the daemon, and answers health checks until the next one listens.
 */

import {followServing} from '../../control/io/serving-file.ts';
import type {ServingList} from '../../../base/common/serving.ts';
import {Front} from './front.ts';
import {GateClient} from './gate-client.ts';
import {readPage} from './page-files.ts';
import {linger, retireSignal} from './succession.ts';

process.title = 'ha-web';

/** A daemon that hangs reads nothing. Questions beyond so many bytes are left unanswered. */
const unsentBytesMax = 1_024 * 1_024;

const page = await readPage();
process.stdout.on('error', () => undefined); // The gate may end first.
const write = (text: string): void => {
  const isQuestion = text.startsWith('{"id"');
  if (!isQuestion || process.stdout.writableLength < unsentBytesMax) process.stdout.write(text);
};

let serving = (): ServingList => ({services: [], closeMs: 0});
let front: Front | null = null;
const client: GateClient = new GateClient(write, {
  begin(settings) {
    if (settings.run !== null) serving = followServing(settings.run);
    front = new Front(settings, {
      page,
      serving,
      ask: (question, isFresh) => client.ask(question, isFresh),
      tell: (message) => client.tell(message),
    });
    front.open().catch((error: unknown) => {
      process.stderr.write(`${String(error)}\n`);
      process.exit(1);
    });
  },
  renew: (tls) => front?.renew(tls),
  record: (record) => front?.record(record),
  lost: (why) => front?.lost(why),
});

process.stdin.on('data', (bytes: Buffer) => client.hear(bytes));
process.stdin.on('error', () => undefined);
process.stdin.on('close', () => {
  client.close();
  void linger(serving).then(() => process.exit(0));
});
process.on(retireSignal, () => front?.retire());
