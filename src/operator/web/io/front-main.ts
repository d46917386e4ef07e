/**
 * The entry point of the unprivileged HTTP process. It is started by the privileged process of `ha
 * web` (the "gate"), and talks to the gate over stdin and stdout. The daemon's port outlives its
 * gate for a while, and answers health checks until the next one listens.
 */

import {followServing} from '../../control/io/serving-file.ts';
import {beginPulse} from '../../../base/host/kept-helper.ts';
import type {ServingList} from '../../../base/common/serving.ts';
import {Front} from './front.ts';
import {GateClient} from './gate-client.ts';
import {readPage} from './page-files.ts';
import {linger, retireSignal} from './succession.ts';

const withoutGateMs = 30_000;

const page = await readPage();
beginPulse();

let serving = (): ServingList => ({services: [], closeMs: 0});
let front: Front | null = null;
const client: GateClient = new GateClient((text) => process.stdout.write(text), {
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
process.stdin.on('end', () => void linger(serving, withoutGateMs).then(() => process.exit(0)));
process.on(retireSignal, () => front?.retire());
