/**
 * The guard's process. A daemon starts it, and any later daemon may connect to it. It ends when no
 * daemon is connected and no deadline is left.
 */

import {unlinkSync} from 'node:fs';
import {createServer, type Socket} from 'node:net';
import {openDeadMan} from '../../base/host/dead-man.ts';
import {prepareRemoval} from '../../base/host/remove-address.ts';
import {urgency} from '../../base/os/urgency.ts';
import {checkMs, noteMs} from '../../base/common/ending.ts';
import {Guard} from '../guard.ts';
import type {GuardNews} from '../types.ts';
import {hearStartupNotices} from './startup-notice.ts';
import {drive, freeze, note, reset, kill, thaw} from './last-steps.ts';
import {LeaseWatcher} from './lease-watcher.ts';
import {StopHelper} from './stop-helper.ts';
import {lineOf, machineMs, readLines, socketPrefix} from './wire.ts';
import type {FromGuard, GuardSetup, ToGuard} from './wire.ts';

/** How long a new guard waits for its daemon to connect, ms. */
const firstMsMax = 10_000;
/** How long the guard's end waits for a note or a reset, ms. */
const pendingMsMax = 10_000;
/** A daemon that hangs reads nothing. Lines for it are left out beyond this many bytes. */
const unreadBytesMax = 1_000_000;

const setup = JSON.parse(process.argv[2]!) as GuardSetup;
const socketPath = `${setup.run}/${socketPrefix}${process.pid}`;
let daemon: Socket | null = null;
let pendingCount = 0;

const guard: Guard = new Guard({
  stop: (service) => inTime(() => stopHelper.stop(service)),
  release: (service) => stopHelper.release(service),
  kill: (killTarget) => stepInTime(() => kill(killTarget)),
  freeze: (killTarget) => stepInTime(() => freeze(killTarget)),
  thaw,
  reset: (news) => stayFor(reset(setup.state, news).then(tell), pendingMsMax),
  tell,
});
const wake = drive(guard, machineMs, endIfIdle);
const stopHelper = new StopHelper(setup.stopper, {
  stepDone: (service, rid) => guard.stepDone(service, rid),
  stopEnded: (service, isClean) => guard.stopEnded(service, isClean),
  wake,
});
const leaseWatcher = new LeaseWatcher(setup.lookout, (keptMs) => {
  guard.keep(keptMs);
  if (!guard.isDaemonAbsent(machineMs())) say({keptMs});
  wake();
});

/** A call into a kernel that hangs must not put off the reset that is due after a deadline. */
function inTime<Value>(call: () => Value): Value {
  return deadMan(Math.max(0, guard.resettableMs - machineMs()) + checkMs + noteMs, call);
}

function stepInTime(step: () => () => string | null): () => string | null {
  const check = inTime(step);
  return () => inTime(check);
}

function say(message: FromGuard): void {
  if (daemon !== null && daemon.writableLength < unreadBytesMax) daemon.write(lineOf(message));
}

function tell(news: GuardNews): void {
  say({news, atMs: machineMs()});
  if (guard.isDaemonAbsent(machineMs())) stayFor(note(setup.state, news), pendingMsMax);
}

function hear(message: ToGuard): void {
  if ('order' in message) {
    guard.order(message.order);
    if (guard.keptMs > machineMs()) say({keptMs: guard.keptMs});
    say({alive: true});
  } else if ('watch' in message) {
    leaseWatcher.watch(message.watch);
  } else {
    guard.killTarget(message.service, message.killTargets);
    if (message.stop !== undefined) stopHelper.describe(message.service, message.stop);
  }
  wake();
}

function accept(socket: Socket): void {
  daemon?.destroy();
  daemon = socket;
  socket.setEncoding('utf8');
  socket.on(
    'data',
    readLines((message) => hear(message as ToGuard)),
  );
  socket.on('error', () => undefined); // `close` follows.
  socket.on('close', () => {
    if (daemon !== socket) return;
    daemon = null;
    guard.daemonGone();
    wake();
  });
  say({hello: {version: setup.version, found: guard.found()}});
}

/** Keeps the process until `work` has ended, but at most for `ms`. */
function stayFor(work: Promise<unknown>, ms: number): void {
  pendingCount += 1;
  void Promise.race([work, new Promise((done) => setTimeout(done, ms))]).then(() => {
    pendingCount -= 1;
    wake();
  });
}

function endIfIdle(): void {
  stopHelper.rest();
  if (daemon !== null || pendingCount > 0 || stopHelper.isBusy || !guard.isIdle) return;
  try {
    unlinkSync(socketPath);
  } finally {
    process.exit(0);
  }
}

await prepareRemoval();
const deadMan = await openDeadMan();
await urgency.hardenGuard();
process.title = 'ha-guard';
// Whatever goes wrong with one service, and whoever says "terminate": the deadlines must hold.
process.on('uncaughtException', () => setTimeout(wake, 100));
for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) process.on(signal, wake);
process.umask(0o077);
hearStartupNotices(setup.run, () => {
  guard.expectDaemon();
  wake();
});
const server = createServer(accept);
stayFor(new Promise((done) => server.once('connection', done)), firstMsMax);
server.on('error', (error) => {
  if (server.listening) return;
  process.stderr.write(`${String(error)}\n`);
  process.exit(1);
});
server.listen(socketPath, () => process.stdout.write('\n'));
