/**
 * The entry point of the unprivileged HTTP process. It is started by the privileged process of `ha
 * web` (the "gate"), and talks to the gate over stdin and stdout. It exits when the gate exits.
 */

import {Front} from './front.ts';
import {GateClient} from './gate-client.ts';
import {readPage} from './page-files.ts';

const page = await readPage();

let front: Front | null = null;
const client: GateClient = new GateClient((text) => process.stdout.write(text), {
  begin(settings) {
    front = new Front(settings, {
      page,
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
process.stdin.on('end', () => process.exit(0));
