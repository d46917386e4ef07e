/**
 * The entry point of `ha-guard`, the process that suspends or stops services when the node's lease
 * expires, even if the daemon hangs. This file connects the logic in ../process.ts to real sockets,
 * child processes and signals.
 */

import {truncate, unlinkSync, writeFile} from 'node:fs';
import {createServer, type Socket} from 'node:net';
import {grantName, type ServingGrant} from '../../base/common/serving.ts';
import {openDeadMan} from '../../base/host/dead-man.ts';
import {prepareRemoval} from '../../base/host/remove-address.ts';
import {startHelper, type Helper} from '../../base/host/start-helper.ts';
import {urgency} from '../../base/os/urgency.ts';
import type {ChildListener, ToGuard} from '../messages.ts';
import {GuardProcess} from '../process.ts';
import type {Connection} from '../process-ports.ts';
import {guardHost} from './last-steps.ts';
import {DeadlinesFile} from './saved-deadlines.ts';
import {createShared} from './shared-memory.ts';
import {hearStartupNotices} from './startup-notice.ts';
import {lineOf, machineMs, readLines, socketPrefix, type GuardSetup} from './wire.ts';

/** Messages to the daemon are dropped once this many bytes are unread, as happens if it hangs. */
const unreadBytesMax = 1_000_000;
const watcherFlags = ['--v8-pool-size=1', '--max-semi-space-size=1'];

const setup = JSON.parse(process.argv[2]!) as GuardSetup;
const socketPath = `${setup.run}/${socketPrefix}${process.pid}`;

/** Starts a helper process, which reports to `listener` in lines of JSON. */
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

/**
 * Tells the HTTP server, which answers health checks without the daemon, about a lease extension.
 * The file is overwritten in place, because that server keeps it open.
 */
function publish(grant: ServingGrant): void {
  writeFile(`${setup.run}/${grantName}`, JSON.stringify(grant), {mode: 0o600}, () => undefined);
}

/** Connects a daemon to the guard. */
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
  socket.on('error', () => undefined); // The event `close` follows, and is handled below.
  socket.on('close', () => guard.closed(daemon));
  guard.accept(daemon);
}

// Load now what the removal of an IP address needs, so that it needs no disk at the deadline.
await prepareRemoval();
// `deadMan` runs a call under a kernel timer, which resets the node if the call hangs.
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
    // The watcher's instructions contain the cluster's keys. They are therefore not passed as an
    // argument, which every user could read.
    const helper = start({url: setup.lookout, argument: ''}, watcherFlags, listener);
    return {...helper, tell: (order) => helper.tell(`${order as string}\n`)};
  },
  startSuspensionWatcher(listener) {
    const helper = start({url: setup.suspensionWatcher, argument: ''}, watcherFlags, listener);
    return {...helper, tell: (message) => helper.tell(lineOf(message))};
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
// The deadlines must be enforced in any case, so neither an exception nor a termination signal
// makes the guard exit.
process.on('uncaughtException', () => setTimeout(guard.wake, 100));
for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) process.on(signal, guard.wake);
process.umask(0o077);
// The run directory may have survived a reboot, and the times in the old file would then belong to
// another monotonic clock.
truncate(`${setup.run}/${grantName}`, () => undefined);
hearStartupNotices(setup.run, () => guard.hearStartupNotice());
const server = createServer(accept);
server.on('error', (error) => {
  if (server.listening) return;
  process.stderr.write(`${String(error)}\n`);
  process.exit(1);
});
// The empty line tells the daemon that has started this process that it can connect.
server.listen(socketPath, () => process.stdout.write('\n'));
