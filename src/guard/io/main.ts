/** The guard's program: process.ts with real sockets, processes and signals. */

import {truncate, unlinkSync, writeFile} from 'node:fs';
import {createServer, type Socket} from 'node:net';
import {grantName, type ServingGrant} from '../../base/common/serving.ts';
import {openDeadMan} from '../../base/host/dead-man.ts';
import {prepareRemoval} from '../../base/host/remove-address.ts';
import {startHelper, type Helper} from '../../base/host/start-helper.ts';
import {urgency} from '../../base/os/urgency.ts';
import type {ChildListener, ToGuard} from '../messages.ts';
import {GuardProcess, type Connection} from '../process.ts';
import {guardHost} from './last-steps.ts';
import {DeadlinesFile} from './saved-deadlines.ts';
import {createShared} from './shared-memory.ts';
import {hearStartupNotices} from './startup-notice.ts';
import {lineOf, machineMs, readLines, socketPrefix, type GuardSetup} from './wire.ts';

/** A daemon that hangs reads nothing. Lines for it are left out beyond this many bytes. */
const unreadBytesMax = 1_000_000;
const watcherFlags = ['--v8-pool-size=1', '--max-semi-space-size=1'];

const setup = JSON.parse(process.argv[2]!) as GuardSetup;
const socketPath = `${setup.run}/${socketPrefix}${process.pid}`;

function start<From>(
  {url, argument}: GuardSetup['stopper'],
  flags: readonly string[],
  listener: ChildListener<From>,
): Helper {
  return startHelper({
    script: new URL(url),
    flags: ['--disable-sigusr1', ...flags],
    argument,
    isUrgent: true,
    onText: readLines((message) => listener.hear(message as From)),
    onEnd: () => listener.ended(),
  });
}

/** In place, because the port has the file open. */
function publish(grant: ServingGrant): void {
  writeFile(`${setup.run}/${grantName}`, JSON.stringify(grant), {mode: 0o600}, () => undefined);
}

function accept(socket: Socket): void {
  const daemon: Connection = {
    say(message) {
      if (socket.writableLength < unreadBytesMax) socket.write(lineOf(message));
    },
    close: () => socket.destroy(),
  };
  socket.setEncoding('utf8').on(
    'data',
    readLines((message) => guard.hear(message as ToGuard)),
  );
  socket.on('error', () => undefined); // `close` follows.
  socket.on('close', () => guard.closed(daemon));
  guard.accept(daemon);
}

await prepareRemoval();
const deadMan = await openDeadMan();
await urgency.hardenGuard();
const guard = new GuardProcess({
  host: guardHost(setup.state, new DeadlinesFile(setup.run, setup.bootId), machineMs),
  version: setup.version,
  shared: createShared([setup.run, '/dev/shm']),
  deadMan,
  startStopHelper(listener) {
    const helper = start(setup.stopper, [], listener);
    return {...helper, tell: (message) => helper.tell(lineOf(message))};
  },
  startLeaseWatcher(listener) {
    // The order contains the cluster's keys, and everybody can read an argument.
    const helper = start({url: setup.lookout, argument: ''}, watcherFlags, listener);
    return {...helper, tell: (order) => helper.tell(`${order as string}\n`)};
  },
  publish: ({askedMs, atMs, untilMs}) => publish({askedMs, atMs, untilMs: untilMs.service}),
  exit() {
    try {
      unlinkSync(socketPath);
    } finally {
      process.exit(0);
    }
  },
});
process.title = 'ha-guard';
// Whatever goes wrong with one service, and whoever says "terminate": the deadlines must hold.
process.on('uncaughtException', () => setTimeout(guard.wake, 100));
for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) process.on(signal, guard.wake);
process.umask(0o077);
// A run directory may outlast a boot, and with it the times of another clock.
truncate(`${setup.run}/${grantName}`, () => undefined);
hearStartupNotices(setup.run, () => guard.hearStartupNotice());
const server = createServer(accept);
server.on('error', (error) => {
  if (server.listening) return;
  process.stderr.write(`${String(error)}\n`);
  process.exit(1);
});
server.listen(socketPath, () => process.stdout.write('\n'));
